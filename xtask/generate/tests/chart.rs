//! The objects that helm renders from the chart: access rights, the operator's pod, and invalid values.

#![allow(
    clippy::expect_used,
    clippy::unwrap_in_result,
    clippy::unwrap_used,
    reason = "helper functions of tests may fail like the tests themselves"
)]

#[path = "chart/collector.rs"]
mod collector;
#[path = "chart/monitoring.rs"]
mod monitoring;
#[path = "chart/operators.rs"]
mod operators;
#[path = "chart/size.rs"]
mod size;

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn chart() -> PathBuf {
    repository().join("charts/orlop")
}

/// Runs a command of helm for the chart, with the helm that `cargo xtask test` builds or with the installed
/// one. Returns its standard output or its error message.
fn helm(command: &[&str], arguments: &[&str]) -> Result<String, String> {
    let built = repository().join("target/cluster/bin/helm");
    let program = if built.exists() { built } else { "helm".into() };
    let output = Command::new(program)
        .args(command)
        .arg(chart())
        .args(arguments)
        .output()
        .expect("helm is missing; `cargo xtask test unit` builds it");
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() {
        Ok(text(output.stdout))
    } else {
        Err(text([output.stdout, output.stderr].concat()))
    }
}

fn rendered(settings: &[&str]) -> Result<String, String> {
    let mut arguments = vec!["--namespace", "orlop-system", "--kube-version", "1.36.0"];
    for setting in settings {
        arguments.extend(["--set-json", setting]);
    }
    helm(&["template", "orlop"], &arguments)
}

fn objects(settings: &[&str]) -> Vec<Value> {
    let text = rendered(settings).unwrap();
    let documents: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
    documents
        .into_iter()
        .filter(|document| !document.is_null())
        .collect()
}

fn of_kind<'a>(objects: &'a [Value], kind: &str) -> Vec<&'a Value> {
    objects
        .iter()
        .filter(|object| object["kind"] == kind)
        .collect()
}

/// The rules of all roles, with the names of the roles.
fn rules(objects: &[Value]) -> Vec<(String, Value)> {
    let roles = objects.iter().filter(|object| object["rules"].is_array());
    roles
        .flat_map(|role| {
            let name = role["metadata"]["name"].as_str().unwrap().to_owned();
            role["rules"]
                .as_array()
                .unwrap()
                .iter()
                .map(move |rule| (name.clone(), rule.clone()))
        })
        .collect()
}

#[test]
fn helm_accepts_the_chart() {
    helm(&["lint", "--strict"], &[]).unwrap();
}

#[test]
fn the_chart_renders_as_recorded() {
    insta::assert_snapshot!("default", rendered(&[r#"crds={"enabled":false}"#]).unwrap());
    insta::assert_snapshot!(
        "every_option",
        rendered(&[
            r#"crds={"enabled":false}"#,
            "replicas=2",
            r#"operator={"watchNamespaces":["bay","cove"]}"#,
            r#"metrics={"serviceMonitor":{"enabled":true,"labels":{"team":"sea"}}}"#,
            r#"images={"pullSecrets":["harbour"]}"#,
            r#"networkPolicy={"apiServerCIDRs":["192.0.2.0/24"],"extraEgress":[{"ports":[{"port":9090}]}]}"#,
            r#"podAnnotations={"a":"b"}"#,
            r#"podLabels={"c":"d"}"#,
            r#"nodeSelector={"deck":"lower"}"#,
            r#"tolerations=[{"operator":"Exists"}]"#,
            r#"affinity={"nodeAffinity":{}}"#,
            r#"priorityClassName="high""#,
        ])
        .unwrap()
    );
}

#[test]
fn no_rule_has_a_wildcard_and_none_lists_secrets() {
    for settings in [&[][..], &[r#"operator={"watchNamespaces":["bay"]}"#]] {
        let rules = rules(&objects(settings));
        assert!(rules.len() > 10, "{rules:?}");
        for (role, rule) in rules {
            let text = rule.to_string();
            assert!(!text.contains('*'), "{role}: {text}");
            if text.contains("secrets") {
                assert_eq!(rule["resources"], json!(["secrets"]), "{role}");
                let verbs = json!(["get", "create", "patch", "delete"]);
                assert_eq!(rule["verbs"], verbs, "{role}");
            }
        }
    }
}

#[test]
fn the_operator_cannot_give_itself_more_rights() {
    let objects = objects(&[]);
    for (role, rule) in rules(&objects) {
        for verb in ["escalate", "bind", "impersonate"] {
            assert!(
                !rule["verbs"].as_array().unwrap().contains(&json!(verb)),
                "{role}: {rule}"
            );
        }
        let groups = rule["apiGroups"].as_array().unwrap();
        let admission = json!("admissionregistration.k8s.io");
        assert!(!groups.contains(&admission), "{role}: {rule}");
        // Without these verbs, a Role or a RoleBinding can only pass on rights of its author.
        if groups.contains(&json!("rbac.authorization.k8s.io")) {
            let namespaced = json!(["roles", "rolebindings"]);
            assert_eq!(rule["resources"], namespaced, "{role}");
        }
    }
}

#[test]
fn the_readme_names_every_resource_of_kubernetes_that_the_operator_may_use() {
    let readme = std::fs::read_to_string(chart().join("README.md")).unwrap();
    for (role, rule) in rules(&objects(&[r#"crds={"enabled":false}"#])) {
        if rule["apiGroups"] != json!(["orlop.dev"]) {
            for resource in rule["resources"].as_array().unwrap() {
                let name = format!("`{}`", resource.as_str().unwrap());
                assert!(readme.contains(&name), "{role}: {name}");
            }
        }
    }
}

#[test]
fn with_a_list_of_namespaces_there_are_no_rights_in_others() {
    let objects = objects(&[r#"operator={"watchNamespaces":["bay","cove"]}"#]);
    assert_eq!(
        of_kind(&objects, "ClusterRoleBinding"),
        Vec::<&Value>::new()
    );
    let mut granted: Vec<_> = of_kind(&objects, "RoleBinding")
        .into_iter()
        .map(|binding| binding["metadata"]["namespace"].as_str().unwrap())
        .collect();
    granted.sort_unstable();
    assert_eq!(granted, ["bay", "cove", "orlop-system"]);
}

#[test]
fn the_operators_pod_is_restricted() {
    let objects = objects(&[]);
    let pod = &of_kind(&objects, "Deployment")[0]["spec"]["template"]["spec"];
    assert_eq!(pod["securityContext"]["runAsNonRoot"], true);
    assert_eq!(
        pod["securityContext"]["seccompProfile"]["type"],
        "RuntimeDefault"
    );
    let security = &pod["containers"][0]["securityContext"];
    assert_eq!(security["allowPrivilegeEscalation"], false);
    assert_eq!(security["readOnlyRootFilesystem"], true);
    assert_eq!(security["capabilities"], json!({"drop": ["ALL"]}));
    assert!(pod["volumes"].is_null(), "the operator writes no files");
}

#[test]
fn one_value_names_the_registry_of_all_default_images() {
    let images = r#"images={"registry":"registry.example:5000/team/","valkey":"valkey/valkey:9"}"#;
    let objects = objects(&[images]);
    let container =
        &of_kind(&objects, "Deployment")[0]["spec"]["template"]["spec"]["containers"][0];
    let variables = container["env"].as_array().unwrap().iter();
    let defaults = variables.filter(|it| it["name"].as_str().unwrap().ends_with("_IMAGE"));
    let images = defaults.map(|it| &it["value"]).chain([&container["image"]]);
    let (own, others): (Vec<_>, Vec<_>) = images
        .map(|image| image.as_str().unwrap())
        .partition(|image| image.starts_with("registry.example:5000/team/orlop-"));
    // MongoDB's image is the official one, which nobody pushes to that registry with Orlop's.
    let expected = vec!["docker.io/library/mongo:8.0.26", "valkey/valkey:9"];
    assert_eq!((own.len(), others), (11, expected));
}

#[test]
fn users_are_assigned_on_openshift_unless_the_values_say_otherwise() {
    let openshift = "--api-versions=security.openshift.io/v1";
    for (arguments, is_assigned) in [
        (&[][..], false),
        (&[openshift], true),
        (&[openshift, "--set=operator.userIds=fixed"], false),
        (&["--set=operator.userIds=assigned"], true),
    ] {
        let command = [
            "template",
            "--kube-version=1.33.0",
            "--set=crds.enabled=false",
            "orlop",
        ];
        let text = helm(&command, arguments).unwrap();
        assert_eq!(
            text.contains("ORLOP_ASSIGNED_USERS"),
            is_assigned,
            "{arguments:?}"
        );
        assert_eq!(text.contains("runAsUser"), !is_assigned, "{arguments:?}");
    }
}

#[test]
fn only_kubernetes_1_33_gets_definitions_without_the_rules_about_quantities() {
    let definitions = |version: &str| {
        let only = "--show-only=templates/crds.yaml";
        let text = helm(&["template", "orlop"], &[only, "--kube-version", version]).unwrap();
        let documents: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
        Value::from(documents).to_string()
    };
    let (old, new) = (definitions("v1.33.4-eks-1234"), definitions("1.34.0"));
    assert!(new.contains("quantity(") && !old.contains("quantity("));
    for part in ["self.all(", r#""maximum":"#, "has(self.image)"] {
        assert_eq!(
            old.matches(part).count(),
            new.matches(part).count(),
            "{part}"
        );
    }
}

#[test]
fn a_disruption_budget_exists_only_for_several_replicas() {
    assert_eq!(of_kind(&objects(&[]), "PodDisruptionBudget").len(), 0);
    assert_eq!(
        of_kind(&objects(&["replicas=2"]), "PodDisruptionBudget").len(),
        1
    );
}

#[test]
fn the_chart_contains_all_definitions_and_keeps_them_when_it_is_removed() {
    let objects = objects(&[]);
    let definitions = of_kind(&objects, "CustomResourceDefinition");
    let kinds: Vec<_> = definitions
        .iter()
        .map(|crd| &crd["spec"]["names"]["kind"])
        .collect();
    assert_eq!(
        kinds,
        [
            "AppPlatform",
            "AppService",
            "Backup",
            "BrokerTier",
            "CacheTier",
            "DatabaseTier",
            "EnvironmentNamespace",
            "Environment",
            "Restore",
            "WorkerPool"
        ]
    );
    for crd in definitions {
        let annotations = json!({
            "argocd.argoproj.io/sync-options": "ServerSideApply=true",
            "helm.sh/resource-policy": "keep",
        });
        assert_eq!(crd["metadata"]["annotations"], annotations);
    }
    assert_eq!(
        of_kind(
            &self::objects(&[r#"crds={"enabled":false}"#]),
            "CustomResourceDefinition"
        )
        .len(),
        0
    );
}

#[test]
fn helm_does_not_change_the_definitions() {
    let objects = objects(&[r#"crds={"keep":false}"#]);
    let directory = repository().join("crds/yaml");
    for crd in of_kind(&objects, "CustomResourceDefinition") {
        let file = directory.join(format!(
            "{}.yaml",
            crd["metadata"]["name"].as_str().unwrap()
        ));
        let generated: Value =
            serde_saphyr::from_str(&std::fs::read_to_string(&file).unwrap()).unwrap();
        let same = plain(&crd["spec"]) == plain(&generated["spec"]);
        assert!(same, "helm changed {}", file.display());
    }
}

/// Changes all numbers to one type, because helm writes `1` instead of `1.0`.
fn plain(value: &Value) -> Value {
    match value {
        Value::Number(number) => json!(number.as_f64()),
        Value::Array(items) => items.iter().map(plain).collect(),
        Value::Object(fields) => fields
            .iter()
            .map(|(name, field)| (name.clone(), plain(field)))
            .collect(),
        other => other.clone(),
    }
}

#[test]
fn unknown_and_invalid_values_are_named() {
    for (setting, named) in [
        ("replica=2", "'replica'"),
        (r#"images={"egde":"x:1"}"#, "'egde'"),
        (r#"operator={"log":{"level":"info"}}"#, "'level'"),
        ("replicas=0", "/replicas"),
        ("replicas=6", "/replicas"),
        (r#"images={"edge":"nginx"}"#, "/images/edge"),
        (r#"images={"edge":"nginx:latest:1"}"#, "/images/edge"),
        (
            r#"operator={"watchNamespaces":["Bay"]}"#,
            "/operator/watchNamespaces",
        ),
        (
            r#"networkPolicy={"apiServerPorts":[]}"#,
            "/networkPolicy/apiServerPorts",
        ),
    ] {
        let refusal = rendered(&[setting]).expect_err(setting);
        assert!(refusal.contains(named), "{setting}: {refusal}");
    }
}

#[test]
fn images_have_a_tag_a_digest_or_both() {
    let digest = format!("sha256:{}", "0a".repeat(32));
    let (tag, name) = ("registry.example:5000/orlop/edge:1.2", "orlop/edge");
    for image in [
        tag.to_owned(),
        format!("{name}@{digest}"),
        format!("{tag}@{digest}"),
    ] {
        let setting = format!(r#"images={{"edge":"{image}"}}"#);
        let rendered = rendered(&[&setting]).unwrap();
        assert!(rendered.contains(&image), "{image}");
    }
    for image in [format!("{name}@{digest}:1"), format!("{tag}@sha256:0a")] {
        let setting = format!(r#"images={{"edge":"{image}"}}"#);
        assert!(rendered(&[&setting]).is_err(), "{image}");
    }
}
