//! Additional operators, which divide the namespaces with the main one.

use serde_json::{Value, json};

use super::{objects, of_kind, rendered};

const TWO_MORE: &str = r#"operator.additional=[
    {"name":"second"}, {"name":"3","resources":{"limits":{"memory":"2Gi"}}}]"#;

fn divided(settings: &[&str]) -> Vec<Value> {
    objects(&[settings, &[TWO_MORE, "crds.enabled=false"]].concat())
}

fn container(deployment: &Value) -> &Value {
    &deployment["spec"]["template"]["spec"]["containers"][0]
}

#[test]
fn each_operator_has_its_namespaces_its_lease_and_its_resources() {
    let objects = divided(&[]);
    let found = of_kind(&objects, "Deployment")
        .into_iter()
        .map(|deployment| {
            let Value::Array(arguments) = &container(deployment)["args"] else {
                panic!("{deployment}");
            };
            let own = arguments.iter().filter_map(Value::as_str);
            let own: Vec<_> = own
                .filter(|argument| argument.contains("operator"))
                .collect();
            let resources = &container(deployment)["resources"];
            assert_eq!(resources["requests"]["memory"], "64Mi");
            format!("{} {}", own.join(" "), resources["limits"]["memory"])
        });
    let expected = [
        r#"--lease-name=orlop-operator --additional-operator=second --additional-operator=3 "768Mi""#,
        r#"--lease-name=orlop-operator-second --operator-name=second "768Mi""#,
        r#"--lease-name=orlop-operator-3 --operator-name=3 "2Gi""#,
    ];
    assert_eq!(found.collect::<Vec<_>>(), expected);
    let leases = [
        "orlop-operator",
        "orlop-operator-second",
        "orlop-operator-3",
    ];
    let role = of_kind(&objects, "Role")[0];
    assert_eq!(role["rules"][1]["resourceNames"], json!(leases));
}

#[test]
fn each_selector_matches_the_pods_of_one_operator() {
    let objects = divided(&["replicas=2"]);
    let deployments = of_kind(&objects, "Deployment");
    for (kind, path) in [
        ("Deployment", "/spec/selector/matchLabels"),
        ("NetworkPolicy", "/spec/podSelector/matchLabels"),
        ("PodDisruptionBudget", "/spec/selector/matchLabels"),
        ("Service", "/spec/selector"),
    ] {
        let selected = of_kind(&objects, kind).into_iter().map(|object| {
            let selector = object.pointer(path).unwrap().as_object().unwrap();
            let matches = |index: &usize| {
                let labels = &deployments[*index]["spec"]["template"]["metadata"]["labels"];
                selector.iter().all(|(name, value)| labels[name] == *value)
            };
            (0..deployments.len()).filter(matches).collect::<Vec<_>>()
        });
        assert_eq!(selected.collect::<Vec<_>>(), [[0], [1], [2]], "{kind}");
    }
}

#[test]
fn they_may_read_the_labels_of_namespaces_also_without_environments() {
    let objects = divided(&["operator.environments=false"]);
    let mut rules = super::rules(&objects);
    rules.retain(|(_, rule)| rule["resources"] == json!(["namespaces"]));
    assert_eq!(rules.len(), 1, "{rules:?}");
    assert_eq!(rules[0].1["verbs"], json!(["get", "list", "watch"]));
}

#[test]
fn lists_that_cannot_work_are_refused() {
    for (settings, named) in [
        (
            &[r#"operator.additional=[{"name":"a"},{"name":"a"}]"#][..],
            "the name a twice",
        ),
        (
            &[r#"operator.additional=[{"name":"Big"}]"#],
            "/operator/additional/0/name",
        ),
        (
            &[TWO_MORE, r#"operator.watchNamespaces=["bay"]"#],
            "operator.watchNamespaces",
        ),
    ] {
        let refusal = rendered(settings).expect_err(named);
        assert!(refusal.contains(named), "{refusal}");
    }
}
