use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::*;

fn all<T: DeserializeOwned>(objects: impl IntoIterator<Item = Value>) -> Vec<T> {
    serde_json::from_value(objects.into_iter().collect()).unwrap()
}

/// An empty zone is a node without the label.
fn nodes(zones: &[&str]) -> Vec<Value> {
    let node = |(index, zone): (usize, &&str)| {
        let label = (!zone.is_empty()).then(|| json!({"topology.kubernetes.io/zone": zone}));
        json!({"metadata": {"name": format!("node-{index}"), "labels": label}})
    };
    zones.iter().enumerate().map(node).collect()
}

fn class(name: &str, is_default: bool) -> Value {
    let annotations =
        json!({"storageclass.kubernetes.io/is-default-class": is_default.to_string()});
    json!({
        "metadata": {"name": name, "annotations": annotations}, "provisioner": "disks.example",
        "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": true,
    })
}

fn operator(container: &Value) -> Value {
    let mut container = container.clone();
    container["name"] = "operator".into();
    let template = json!({
        "metadata": {"labels": {"app.kubernetes.io/name": "orlop-operator"}},
        "spec": {"containers": [container]},
    });
    json!({
        "metadata": {"name": "orlop-operator", "namespace": "orlop-system"},
        "spec": {"selector": {}, "template": template},
        "status": {"availableReplicas": 1},
    })
}

fn policy(spec: &Value) -> Value {
    json!({"metadata": {"name": "policy"}, "spec": spec})
}

/// A pod of the operator with a limit of 512Mi. `container` adds to the status of its container.
fn memory(resident_mib: Result<u64, &str>, container: &Value) -> memory::Memory {
    let mut container = container.clone();
    container["name"] = "operator".into();
    let declared = json!({"name": "operator", "resources": {"limits": {"memory": "512Mi"}}});
    let pod = json!({
        "metadata": {"name": "orlop-operator-a"},
        "spec": {"containers": [{"name": "mesh"}, declared]},
        "status": {"containerStatuses": [container]},
    });
    memory::Memory {
        pod: all([pod]).remove(0),
        additional: None,
        resident: Some(resident_mib.map(|mib| mib << 20).map_err(str::to_owned)),
    }
}

fn healthy() -> Facts {
    let own = json!({"metadata": {"name": "orlop-system", "labels": {"kubernetes.io/metadata.name": "orlop-system"}}});
    let api = json!({"addressType": "IPv4", "endpoints": [], "ports": [{"port": 8443}]});
    Facts {
        version: "v1.33.4-eks-1234".to_owned(),
        namespace: "shop".to_owned(),
        nodes: Some(all(nodes(&["a", "b", "c"]))),
        storage_classes: Some(all([class("slow", false), class("fast", true)])),
        api_servers: Some(all([api])),
        operators: Some(all([operator(&json!({}))])),
        operator_namespace: all([own]).pop(),
        operator_policies: Some(Vec::new()),
        policies: Some(Vec::new()),
        memory: vec![memory(Ok(256), &json!({})), memory(Ok(30), &json!({}))],
        ..Facts::default()
    }
}

/// Asserts that the change causes exactly one finding, which has this severity and these words.
#[track_caller]
fn assert_finds(change: impl FnOnce(&mut Facts), severity: Severity, words: [&str; 2]) {
    let mut facts = healthy();
    change(&mut facts);
    let mut found = findings(&facts);
    found.retain(|it| it.severity != Severity::Ok);
    let [finding] = &found[..] else {
        panic!("{found:#?}");
    };
    let [in_detail, in_fix] = words;
    assert_eq!(finding.severity, severity, "{finding:#?}");
    assert!(finding.detail.contains(in_detail), "{finding:#?}");
    assert!(
        finding.fix.as_ref().unwrap().contains(in_fix),
        "{finding:#?}"
    );
}

#[test]
fn a_healthy_cluster_has_one_line_for_each_subject() {
    assert_eq!(
        text(&findings(&healthy()), Style::PLAIN),
        "ok       version   Kubernetes v1.33.4-eks-1234\n\
         ok       zones     3 nodes in 3 zones\n\
         ok       storage   the default class is fast\n\
         ok       operator  orlop-operator runs in the namespace orlop-system\n\
         ok       images    no pod waits for an image\n\
         ok       memory    the operator uses 256.0Mi of 512.0Mi\n\
         ok       network   the API server has the port 8443\n"
    );
}

#[test]
fn one_pod_of_the_operator_that_lacks_memory_is_found() {
    let resized = json!({"resources": {"limits": {"memory": "100M"}}});
    let killed = json!({"lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}});
    for (pod, words) in [
        (
            memory(Ok(257), &json!({})),
            ["257.0Mi, which is more than half of 512.0Mi", "memory=1Gi`"],
        ),
        (
            memory(Ok(60), &resized),
            ["half of 95.3Mi", "memory=256Mi`"],
        ),
        (memory(Ok(20), &killed), ["was killed", "memory=2Gi`"]),
        (memory(Err("no answer"), &json!({})), ["no answer", "again"]),
        (
            memory::Memory {
                additional: Some("second".to_owned()),
                ..memory(Ok(257), &json!({}))
            },
            [
                "'second' uses",
                "1Gi` for 'second' in `operator.additional`",
            ],
        ),
    ] {
        assert_finds(|facts| facts.memory.push(pod), Severity::Warning, words);
    }
}

#[test]
fn an_old_version_and_too_few_zones_are_found() {
    assert_finds(
        |it| it.version = "v1.32.9+k3s1".into(),
        Severity::Problem,
        ["too old", "1.33"],
    );
    for (zones, words) in [
        (&[""][..], ["one node", "three zones"]),
        (&["", ""], ["2 nodes without zones", "label"]),
        (&["a", "a"], ["one zone", "three zones"]),
        (&["a", "b"], ["2 zones", "three zones"]),
        (&["a", "b", "c", ""], ["node-3 has no zone", "label"]),
    ] {
        assert_finds(
            |it| it.nodes = Some(all(nodes(zones))),
            Severity::Warning,
            words,
        );
    }
}

#[test]
fn storage_classes_that_data_services_cannot_use_are_found() {
    let with = |field: &str, value: Value| {
        let mut class = class("fast", true);
        class[field] = value;
        vec![class]
    };
    for (classes, severity, words) in [
        (
            Vec::new(),
            Severity::Problem,
            ["no storage class", "driver"],
        ),
        (
            vec![class("gp2", false)],
            Severity::Warning,
            ["no class is the default", "storageclass gp2"],
        ),
        (
            with("volumeBindingMode", json!("Immediate")),
            Severity::Warning,
            ["zone", "WaitForFirstConsumer"],
        ),
        (
            with("allowVolumeExpansion", json!(false)),
            Severity::Warning,
            ["cannot grow", "allowVolumeExpansion"],
        ),
    ] {
        assert_finds(
            |it| it.storage_classes = Some(all(classes)),
            severity,
            words,
        );
    }
}

/// Installs the operator `second` beside the main one. `stopped` is the position of one without pods.
fn add_second_operator(facts: &mut Facts, label: Option<&str>, stopped: Option<usize>) {
    let mut second = operator(&json!({"args": ["--operator-name=second"]}));
    second["metadata"]["name"] = "orlop-operator-second".into();
    let mut of_other_release = operator(&json!({"args": ["--watch-namespace=blog"]}));
    of_other_release["metadata"]["labels"] = json!({"app.kubernetes.io/instance": "blog"});
    of_other_release["status"] = Value::Null;
    let mut operators = [second, operator(&json!({})), of_other_release];
    if let Some(position) = stopped {
        operators[position]["status"] = Value::Null;
    }
    facts.operators = Some(all(operators));
    facts.served_by = label.map(str::to_owned);
}

#[test]
fn the_label_of_the_namespace_names_its_operator() {
    for (label, position) in [(Some("second"), 0), (None, 1), (Some("secnod"), 1)] {
        let mut facts = healthy();
        add_second_operator(&mut facts, label, None);
        let operators = facts.operators.as_ref().unwrap();
        assert_eq!(facts.operator(), operators.get(position));
    }
    assert_finds(
        |facts| add_second_operator(facts, Some("secnod"), None),
        Severity::Warning,
        ["'secnod', which is not installed", "operator.additional"],
    );
}

#[test]
fn a_running_pod_of_the_main_operator_with_an_outdated_list_of_the_others_is_found() {
    let with_pod = |facts: &mut Facts, known: &str, phase: &str| {
        add_second_operator(facts, Some("second"), None);
        let container =
            json!({"name": "operator", "args": [format!("--additional-operator={known}")]});
        facts.pods = all([json!({
            "metadata": {"name": "orlop-operator-a", "namespace": "orlop-system"},
            "spec": {"containers": [container]},
            "status": {"phase": phase},
        })]);
    };
    assert_finds(
        |facts| with_pod(facts, "other", "Running"),
        Severity::Warning,
        [
            "the pod orlop-operator-a is older",
            "deployment/orlop-operator`",
        ],
    );
    assert_finds(
        |facts| {
            with_pod(facts, "removed", "Running");
            facts.served_by = Some("removed".to_owned());
        },
        Severity::Warning,
        ["may have no operator", "remove the label"],
    );
    for (known, phase) in [("second", "Running"), ("other", "Failed")] {
        let mut facts = healthy();
        with_pod(&mut facts, known, phase);
        let found = findings(&facts);
        assert!(
            found.iter().all(|finding| finding.severity == Severity::Ok),
            "{found:#?}"
        );
    }
}

#[test]
fn each_stopped_operator_of_the_release_is_found_from_every_namespace() {
    for label in [None, Some("second")] {
        for (position, name) in ["orlop-operator-second", "orlop-operator"]
            .iter()
            .enumerate()
        {
            assert_finds(
                |facts| add_second_operator(facts, label, Some(position)),
                Severity::Problem,
                [&format!("{name} are not ready"), "kubectl logs"],
            );
        }
    }
}

#[test]
fn settings_of_the_operator_that_do_not_fit_the_cluster_are_found() {
    assert_finds(
        |it| it.is_openshift = true,
        Severity::Warning,
        ["OpenShift", "operator.userIds"],
    );
    assert_finds(
        |it| it.is_blind_to_nodes = true,
        Severity::Warning,
        ["list nodes", "rbac.listNodes"],
    );
    let elsewhere = |it: &mut Facts| {
        it.operators = Some(all([operator(
            &json!({"args": ["--watch-namespace=blog"]}),
        )]));
        it.api_servers = None;
    };
    assert_finds(
        elsewhere,
        Severity::Problem,
        ["namespace shop", "watchNamespaces"],
    );
    let stopped = |it: &mut Facts| it.operators.as_mut().unwrap()[0].status = None;
    assert_finds(stopped, Severity::Problem, ["not ready", "kubectl logs"]);
    let forbidden = |it: &mut Facts| (it.nodes, it.forbidden) = (None, ["nodes".to_owned()].into());
    assert_finds(
        forbidden,
        Severity::Warning,
        ["may not read nodes", "administrator"],
    );
}

#[test]
fn images_that_pods_cannot_get_are_found() {
    let waiting = json!({"reason": "ImagePullBackOff", "message": "401 Unauthorized"});
    let container = json!({
        "name": "web", "image": "registry.example/web:1", "imageID": "", "ready": false,
        "restartCount": 0, "state": {"waiting": waiting},
    });
    let pod = json!({"status": {"containerStatuses": [container]}});
    assert_finds(
        |it| it.pods = all([pod.clone(), pod]),
        Severity::Problem,
        ["401", "imagePullSecrets"],
    );
    assert_finds(
        |it| it.missing_secrets = vec!["login".into()],
        Severity::Warning,
        ["login", "--namespace shop"],
    );
    let default = json!({"env": [{"name": "ORLOP_EDGE_IMAGE", "value": "orlop.dev/orlop-edge:1"}]});
    let unpublished = |it: &mut Facts| it.operators = Some(all([operator(&default)]));
    assert_finds(
        unpublished,
        Severity::Warning,
        ["orlop-edge:1", "images.registry"],
    );
}

#[test]
fn policies_that_cut_off_the_operator_or_dns_are_found_and_ours_mend_them() {
    let deny_all = policy(&json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}));
    let own_pods = json!({"podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{"from": [{"podSelector": {}}]}]});
    for (policy, lacks) in [(deny_all, "DNS"), (policy(&own_pods), "from the operator")] {
        let isolate = |it: &mut Facts| it.policies = Some(all([policy.clone()]));
        assert_finds(isolate, Severity::Problem, [lacks, "isolated: true"]);
        let labels = json!({"orlop.dev/owner-kind": "AppPlatform"});
        let ours = json!({"metadata": {"name": "shop.in", "labels": labels}});
        let mended = Facts {
            policies: Some(all([ours, policy])),
            ..healthy()
        };
        let found = findings(&mended);
        assert!(
            found.iter().all(|it| it.severity == Severity::Ok),
            "{found:#?}"
        );
    }
}

#[test]
fn a_port_of_the_api_server_that_the_chart_does_not_allow_is_found_before_and_after_the_installation()
 {
    let to_pods =
        json!({"to": [{"namespaceSelector": {}, "podSelector": {"matchLabels": {"a": "b"}}}]});
    let of_chart = json!({"podSelector": {}, "policyTypes": ["Egress"], "egress": [to_pods, {"ports": [{"port": 6443}]}]});
    let words = ["port 8443", "networkPolicy.apiServerPorts"];
    assert_finds(
        |it| it.operator_policies = Some(all([policy(&of_chart)])),
        Severity::Problem,
        words,
    );
    assert_finds(|it| it.operators = None, Severity::Warning, words);
}

#[test]
fn a_network_plugin_that_ignores_policies_is_found() {
    let set = |name: &str| json!({"metadata": {"name": name}});
    for (name, words) in [
        ("kube-flannel-ds", ["Flannel", "Calico"]),
        ("aws-node", ["VPC CNI", "enableNetworkPolicy"]),
    ] {
        assert_finds(
            |it| it.daemon_sets = Some(all([set(name)])),
            Severity::Warning,
            words,
        );
        let enforced = Facts {
            daemon_sets: Some(all([set(name), set("calico-node")])),
            ..healthy()
        };
        assert!(
            findings(&enforced)
                .iter()
                .all(|it| it.severity == Severity::Ok)
        );
    }
}
