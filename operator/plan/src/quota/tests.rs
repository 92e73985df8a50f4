use k8s_openapi::api::apps::v1::Deployment;
use serde_json::{Value, json};

use super::*;

/// A quota with a status. Each limit has a resource, its hard limit and its use.
fn quota(name: &str, limits: &[(&str, &str, &str)], spec: &Value) -> ResourceQuota {
    let hard = limits
        .iter()
        .map(|(resource, hard, _)| ((*resource).to_owned(), json!(hard)));
    let used = limits
        .iter()
        .map(|(resource, _, used)| ((*resource).to_owned(), json!(used)));
    let (hard, used): (Value, Value) = (hard.collect(), used.collect());
    serde_json::from_value(json!({
        "metadata": {"name": name}, "spec": spec, "status": {"hard": hard, "used": used}
    }))
    .unwrap()
}

fn pod(resources: &[Value]) -> PodTemplateSpec {
    let containers = resources
        .iter()
        .map(|resources| json!({"name": "c", "resources": resources}));
    let containers: Vec<_> = containers.collect();
    serde_json::from_value(json!({"spec": {"containers": containers}})).unwrap()
}

fn small() -> PodTemplateSpec {
    pod(&[json!({"requests": {"cpu": "100m"}, "limits": {"memory": "64Mi"}})])
}

/// Shortage for three pods of a new revision.
fn missing(limits: &[(&str, &str, &str)], pod: &PodTemplateSpec) -> Option<Shortage> {
    let quota = quota("team", limits, &json!({}));
    QuotaHeadroom::of(&[quota], pod).shortage(3, true, None)
}

#[test]
fn pods_fit_exactly_up_to_the_limit() {
    for (resource, hard, used, fits) in [
        ("pods", "6", "3", true),
        ("pods", "5", "3", false),
        ("count/pods", "5", "3", false),
        ("requests.cpu", "1", "700m", true),
        ("requests.cpu", "1", "701m", false),
        ("cpu", "1", "0.701", false),
        // The limit counts as the request.
        ("requests.memory", "192Mi", "0", true),
        ("memory", "201326591", "0", false),
        ("limits.memory", "1Gi", "900Mi", false),
        ("count/deployments.apps", "4", "3", true),
        ("count/deployments.apps", "3", "3", false),
        // The quota was lowered below its use.
        ("pods", "1", "3", false),
    ] {
        let missing = missing(&[(resource, hard, used)], &small());
        assert_eq!(
            missing.is_none(),
            fits,
            "{resource} {hard} {used}: {missing:?}"
        );
    }
}

#[test]
fn a_shortage_names_the_quota_and_the_amounts() {
    let limits = [("pods", "10", "3"), ("requests.cpu", "1", "900m")];
    let expected = Shortage {
        quota: "team".to_owned(),
        resource: "requests.cpu".to_owned(),
        pods: 3,
        needed: "300m".to_owned(),
        left: "100m".to_owned(),
        hard: "1".to_owned(),
    };
    assert_eq!(missing(&limits, &small()), Some(expected));
}

#[test]
fn unknown_amounts_are_ignored() {
    // A LimitRange may set this limit.
    assert_eq!(missing(&[("limits.cpu", "0", "0")], &small()), None);
    let without_amounts = pod(&[json!({"requests": {"cpu": "1"}}), json!({})]);
    assert_eq!(
        missing(&[("requests.cpu", "1", "0")], &without_amounts),
        None
    );
    // Pods do not use these resources.
    assert_eq!(missing(&[("services", "0", "0")], &small()), None);
    assert_eq!(missing(&[("requests.storage", "0", "0")], &small()), None);
    assert_eq!(missing(&[("pods", "few", "0")], &small()), None);
    let mut uncounted = quota("team", &[("pods", "0", "0")], &json!({}));
    uncounted.status.as_mut().unwrap().used = None;
    assert_eq!(
        QuotaHeadroom::of(&[uncounted], &small()).shortage(1, true, None),
        None
    );
}

#[test]
fn only_quotas_with_matching_scopes_apply() {
    let selector = |scope: &str, operator: &str| {
        let expression = json!({"scopeName": scope, "operator": operator, "values": ["high"]});
        json!({"scopeSelector": {"matchExpressions": [expression]}})
    };
    for (spec, applies) in [
        (json!({"scopes": ["NotTerminating"]}), true),
        (json!({"scopes": ["NotTerminating", "NotBestEffort"]}), true),
        (json!({"scopes": ["Terminating"]}), false),
        (json!({"scopes": ["BestEffort"]}), false),
        (
            json!({"scopes": ["NotTerminating", "PriorityClass"]}),
            false,
        ),
        (selector("NotTerminating", "Exists"), true),
        (selector("PriorityClass", "In"), false),
        (selector("PriorityClass", "NotIn"), false),
    ] {
        let quota = quota("team", &[("pods", "0", "0")], &spec);
        let missing = QuotaHeadroom::of(&[quota], &small()).shortage(1, true, None);
        assert_eq!(missing.is_some(), applies, "{spec}");
    }
    let scopes = json!({"scopes": ["NotBestEffort"]});
    let quota = quota("team", &[("pods", "0", "0")], &scopes);
    assert_eq!(
        QuotaHeadroom::of(&[quota], &pod(&[json!(null)])).shortage(1, true, None),
        None
    );
}

#[test]
fn a_reported_shortage_stays_while_the_same_is_missing() {
    let headroom = |cpu: &str, pods: &str| {
        let first = quota("team", &[("requests.cpu", "1", cpu)], &json!({}));
        let second = quota("region", &[("pods", "9", pods)], &json!({}));
        QuotaHeadroom::of(&[first, second], &small())
    };
    let reported = headroom("900m", "0").shortage(3, true, None);
    assert_eq!(reported.as_ref().unwrap().resource, "requests.cpu");
    // Other pods come and go, and another quota is exhausted.
    for (cpu, pods) in [("800m", "0"), ("1", "0"), ("950m", "9")] {
        assert_eq!(
            headroom(cpu, pods).shortage(3, true, reported.as_ref()),
            reported
        );
    }
    let fewer = headroom("900m", "0")
        .shortage(2, true, reported.as_ref())
        .unwrap();
    assert_eq!((fewer.pods, fewer.needed.as_str()), (2, "200m"));
    let other = headroom("0", "9")
        .shortage(3, true, reported.as_ref())
        .unwrap();
    assert_eq!(other.quota, "region");
    assert_eq!(
        headroom("0", "0").shortage(3, true, reported.as_ref()),
        None
    );
}

#[test]
fn an_existing_revision_needs_no_further_deployment() {
    let quota = quota("team", &[("count/deployments.apps", "3", "3")], &json!({}));
    let headroom = QuotaHeadroom::of(&[quota], &small());
    assert!(headroom.shortage(1, true, None).is_some());
    assert_eq!(headroom.shortage(1, false, None), None);
}

#[test]
fn a_quota_that_requires_an_amount_is_solved_by_its_field() {
    for (refusal, expected) in [
        (
            "failed quota: compute: must specify limits.memory for: web",
            Some("set `resources.limits.memory`"),
        ),
        (
            "failed quota: compute: must specify cpu for: web; limits.cpu for: web,proxy",
            Some("set `resources.requests.cpu` and `resources.limits.cpu`"),
        ),
        (
            "failed quota: compute: must specify limits.cpu,limits.memory",
            Some("set `resources.limits.cpu` and `resources.limits.memory`"),
        ),
        (
            "exceeded quota: compute, requested: pods=1",
            Some("raise the quota, or lower `replicas` or `resources`"),
        ),
        ("violates PodSecurity", None),
    ] {
        let sentence = fix(refusal).map(|fix| fix.sentence);
        assert_eq!(sentence.as_deref(), expected, "{refusal}");
    }
}

fn cpu_limits(template: &PodTemplateSpec) -> Vec<Option<String>> {
    let containers = template.spec.iter().flat_map(|pod| &pod.containers);
    let limit = |container: &Container| {
        let limits = container.resources.as_ref()?.limits.as_ref()?;
        Some(limits.get("cpu")?.0.clone())
    };
    containers.map(limit).collect()
}

#[test]
fn containers_get_a_cpu_limit_only_if_a_quota_requires_one() {
    let resources = [
        json!({"requests": {"cpu": "20m"}, "limits": {"memory": "64Mi"}}),
        json!({"requests": {"cpu": "2"}}),
        json!({"limits": {"cpu": "100m"}}),
    ];
    let original = pod(&resources);
    let mut fitting = original.clone();
    let pods = quota("pods", &[], &json!({"hard": {"pods": "9"}}));
    add_required_limits(&mut fitting, &[pods]);
    assert_eq!(fitting, original);

    let compute = quota("compute", &[], &json!({"hard": {"limits.cpu": "4"}}));
    add_required_limits(&mut fitting, &[compute]);
    let expected = ["500m", "2", "100m"].map(|limit| Some(limit.to_owned()));
    assert_eq!(cpu_limits(&fitting), expected);
}

#[test]
fn an_existing_deployment_gets_a_limit_only_if_its_pods_are_refused_without_one() {
    let deployment = |message: &str| -> Deployment {
        let condition = json!({"type": "ReplicaFailure", "status": "True", "message": message});
        let template = json!({"spec": {"containers": [{"name": "nginx"}]}});
        serde_json::from_value(json!({
            "metadata": {"name": "edge"},
            "spec": {"selector": {}, "template": template},
            "status": {"conditions": [condition]},
        }))
        .unwrap()
    };
    let compute = quota("compute", &[], &json!({"hard": {"limits.cpu": "4"}}));
    let limit = |live: Option<Deployment>| {
        let observed = Observed {
            children: live.map(Object::from).into_iter().collect(),
            quotas: vec![compute.clone()],
            ..Observed::default()
        };
        let mut desired = [Object::from(deployment(""))];
        add_missing_limits(&mut desired, &observed);
        let [Object::Deployment(desired)] = &desired else {
            panic!("{desired:?}");
        };
        cpu_limits(&desired.spec.as_ref().unwrap().template)
    };
    let added = vec![Some("500m".to_owned())];
    assert_eq!(limit(None), added);
    let running = limit(Some(deployment("no free address")));
    assert!(running.iter().all(Option::is_none));
    let refused = "failed quota: compute: must specify limits.cpu for: nginx";
    assert_eq!(limit(Some(deployment(refused))), added);
}

#[test]
fn sidecars_and_init_containers_need_room_too() {
    let container = |policy: Option<&str>, cpu: &str| json!({"name": "c", "restartPolicy": policy, "resources": {"requests": {"cpu": cpu}}});
    let pod = |init: &str| -> PodTemplateSpec {
        serde_json::from_value(json!({"spec": {
            "containers": [container(None, "100m")],
            "initContainers": [container(Some("Always"), "50m"), container(None, init)],
        }}))
        .unwrap()
    };
    // Three pods, each with the sidecar beside the larger of the other two containers.
    for (init, needed) in [("80m", "450m"), ("250m", "900m")] {
        let shortage = missing(&[("requests.cpu", "0", "0")], &pod(init)).unwrap();
        assert_eq!(shortage.needed, needed, "{init}");
    }
}

#[test]
fn an_exceeded_amount_is_lowered_in_its_own_field() {
    for (requested, setting) in [
        ("memory=1Gi", "resources.requests.memory"),
        ("limits.cpu=2,limits.memory=1Gi", "resources.limits.cpu"),
        (
            "fast.storageclass.storage.k8s.io/requests.storage=2Gi",
            "storage",
        ),
    ] {
        let fix = fix(&format!(
            "exceeded quota: all, requested: {requested}, used: none"
        ));
        assert_eq!(fix.unwrap().remedy.field.as_deref(), Some(setting));
    }
}
