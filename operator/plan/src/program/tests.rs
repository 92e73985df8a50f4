use serde_json::{Value, json};

use super::{probes::probed, *};

/// The pod of a program with these options, as JSON.
fn rendered(options: &Value, extensions: &Value) -> Value {
    let options: ProgramOptions = serde_json::from_value(options.clone()).unwrap();
    let program = Program {
        owner: "shop-web",
        options: &options,
        extensions: extensions_of(extensions),
        copies: &Copies::default(),
        bindings: Bindings {
            env: vec![variable("DATABASE_URL", "bound"), variable("HOME", "bound")],
            ..Bindings::default()
        },
    };
    let main = Container {
        name: "web".to_owned(),
        security_context: Some(pods::restricted_container()),
        ..pods::container()
    };
    serde_json::to_value(pod(&program, main)).unwrap()
}

fn extensions_of(extensions: &Value) -> PodExtensions {
    serde_json::from_value(extensions.clone()).unwrap()
}

fn variable(name: &str, value: &str) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value: Some(value.to_owned()),
        ..EnvVar::default()
    }
}

#[test]
fn the_environment_is_that_of_a_deployment() {
    let declared = json!([
        {"name": "HOME", "value": "/data"},
        {"name": "spring.config.location", "value": "$(HOME)/app.yaml"},
        {"name": "node-name", "fieldRef": {"fieldPath": "spec.nodeName"}},
        {"name": "MEMORY", "resourceFieldRef": {"resource": "limits.memory", "divisor": "1Mi"}},
    ]);
    let pod = rendered(&json!({"env": declared}), &json!({}));
    let expected = json!([
        {"name": "DATABASE_URL", "value": "bound"},
        {"name": "HOME", "value": "/data"},
        {"name": "spring.config.location", "value": "$(HOME)/app.yaml"},
        {"name": "node-name", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
        {"name": "MEMORY", "valueFrom": {"resourceFieldRef": {
            "resource": "limits.memory", "divisor": "1Mi",
        }}},
    ]);
    assert_eq!(pod["containers"][0]["env"], expected);
}

#[test]
fn a_key_is_mounted_as_one_file_and_an_object_as_a_directory() {
    let pod = rendered(
        &json!({}),
        &json!({"volumes": [
            {"name": "page", "path": "/srv/index.html", "configMap": {"name": "site", "key": "index"}},
            {"name": "keys", "path": "/keys", "secret": {"name": "tls"}},
        ]}),
    );
    let volumes = json!([
        {"name": "volume-page", "configMap": {
            "name": "site", "items": [{"key": "index", "path": "index"}],
        }},
        {"name": "volume-keys", "secret": {"secretName": "tls"}},
    ]);
    let mounts = json!([
        {"name": "volume-page", "mountPath": "/srv/index.html", "subPath": "index", "readOnly": true},
        {"name": "volume-keys", "mountPath": "/keys", "readOnly": true},
    ]);
    assert_eq!(pod["volumes"], volumes);
    assert_eq!(pod["containers"][0]["volumeMounts"], mounts);
}

#[test]
fn scratch_space_and_claims_are_writable() {
    let pod = rendered(
        &json!({}),
        &json!({"volumes": [
            {"name": "cache", "path": "/tmp", "scratch": {"size": "64Mi", "memory": true}},
            {"name": "data", "path": "/data", "claim": {"size": "1Gi"}},
            {"name": "old", "path": "/old", "existingClaim": {"name": "archive"}},
        ]}),
    );
    let volumes = json!([
        {"name": "volume-cache", "emptyDir": {"medium": "Memory", "sizeLimit": "64Mi"}},
        {"name": "volume-data", "persistentVolumeClaim": {"claimName": "shop-web-data"}},
        {"name": "volume-old", "persistentVolumeClaim": {"claimName": "archive"}},
    ]);
    assert_eq!(pod["volumes"], volumes);
    for mount in pod["containers"][0]["volumeMounts"].as_array().unwrap() {
        assert_eq!(mount.get("readOnly"), None, "{mount}");
    }
    assert_eq!(pod["securityContext"]["fsGroup"], 65_532);
    let without = rendered(&json!({}), &json!({}));
    assert_eq!(without["securityContext"].get("fsGroup"), None);
}

#[test]
fn sidecars_start_before_init_containers() {
    let pod = rendered(
        &json!({"env": [{"name": "ONLY_MAIN", "value": "1"}]}),
        &json!({
            "runAsUser": 1001,
            "volumes": [{"name": "feed", "scratch": {}}],
            "initContainers": [{
                "name": "fetch", "image": "acme/fetch:1", "args": ["all"],
                "mounts": [{"volume": "feed", "path": "/feed"}],
            }],
            "sidecars": [{"name": "proxy", "image": "acme/proxy:1"}],
        }),
    );
    let before = pod["initContainers"].as_array().unwrap();
    let order: Vec<_> = before
        .iter()
        .map(|it| (&it["name"], &it["restartPolicy"]))
        .collect();
    let expected = [
        (&json!("proxy"), &json!("Always")),
        (&json!("fetch"), &Value::Null),
    ];
    assert_eq!(order, expected);
    assert_eq!(
        before[1]["volumeMounts"],
        json!([{"name": "volume-feed", "mountPath": "/feed"}])
    );
    for container in before {
        let names: Vec<_> = container["env"].as_array().unwrap().iter().collect();
        assert_eq!(names.len(), 2, "only the bindings: {names:?}");
        assert_eq!(container["securityContext"].get("runAsUser"), None);
    }
    let main = &pod["containers"][0];
    assert_eq!(main["securityContext"]["runAsUser"], 1001);
    assert_eq!(main.get("volumeMounts"), None, "the volume has no path");
}

/// The startup probe of a container with these probes.
fn startup(probes: &Value) -> Option<k8s_openapi::api::core::v1::Probe> {
    let probes = serde_json::from_value(probes.clone()).unwrap();
    probed(Container::default(), &probes, Some("http")).startup_probe
}

#[test]
fn liveness_does_not_judge_a_container_that_starts() {
    let liveness = json!({"httpGet": {"path": "/alive"}, "periodSeconds": 30});
    let readiness = json!({"httpGet": {"path": "/ready"}, "initialDelaySeconds": 60});
    for (probes, path, period) in [
        (json!({"liveness": liveness}), "/alive", 10),
        (
            json!({"liveness": liveness, "readiness": readiness}),
            "/ready",
            2,
        ),
    ] {
        let startup = startup(&probes).unwrap();
        assert_eq!(startup.http_get.unwrap().path.as_deref(), Some(path));
        assert_eq!(startup.initial_delay_seconds, None);
        assert_eq!(startup.period_seconds, Some(period));
        assert_eq!(startup.failure_threshold, Some(600 / period));
    }
    for (threshold, expected) in [(json!({}), 300), (json!({"failureThreshold": 5}), 5)] {
        let mut declared = threshold;
        declared["exec"] = json!({"command": ["/started"]});
        let own = startup(&json!({"liveness": liveness, "startup": declared})).unwrap();
        assert_eq!(own.failure_threshold, Some(expected));
    }
    assert_eq!(
        startup(&json!({"readiness": readiness})),
        None,
        "nothing stops the container"
    );
}

#[test]
fn later_containers_wait_for_a_sidecar_with_any_probe() {
    let sidecar = |probes: Value| {
        let sidecar = json!({"name": "proxy", "image": "acme/proxy:1", "probes": probes});
        rendered(&json!({}), &json!({"sidecars": [sidecar]}))["initContainers"][0].take()
    };
    let listens = json!({"port": 5432});
    for (declared, others) in [
        ("startup", &["readiness", "liveness"][..]),
        ("readiness", &["liveness"]),
        ("liveness", &["readiness"]),
    ] {
        let sidecar = sidecar(json!({declared: {"tcpSocket": listens}}));
        assert_eq!(sidecar["startupProbe"]["tcpSocket"], listens, "{declared}");
        assert_eq!(sidecar["startupProbe"]["failureThreshold"], 300);
        assert_eq!(sidecar[format!("{declared}Probe")]["tcpSocket"], listens);
        for other in others {
            assert_eq!(sidecar.get(format!("{other}Probe")), None, "{declared}");
        }
    }
    assert_eq!(sidecar(Value::Null).get("startupProbe"), None);
}

/// The hash of a revision covers this JSON.
#[test]
fn a_sidecar_without_probes_is_stored_without_the_field() {
    let declared = json!({"sidecars": [{"name": "proxy", "image": "acme/proxy:1"}]});
    assert_eq!(json!(extensions_of(&declared)), declared);
}

#[test]
fn contradictions_within_a_pod_are_refused() {
    let container = |name: &str| json!({"name": name, "image": "acme/tool:1"});
    let mut unknown = container("tool");
    unknown["mounts"] = json!([{"volume": "missing", "path": "/x"}]);
    let claim = |modes: Value| {
        let claim = json!({"size": "1Gi", "accessModes": modes});
        json!({"volumes": [{"name": "data", "claim": claim}]})
    };
    for (extensions, replicas, expected) in [
        (json!({"sidecars": [container("tool")]}), 3, None),
        (
            json!({"sidecars": [container("web")]}),
            1,
            Some("spec.sidecars[].name"),
        ),
        (
            json!({"sidecars": [container("tool")], "initContainers": [container("tool")]}),
            1,
            Some("spec.sidecars[].name"),
        ),
        (
            json!({"initContainers": [unknown]}),
            1,
            Some("spec.initContainers[].mounts[].volume"),
        ),
        (claim(json!([])), 1, None),
        (
            claim(json!([])),
            2,
            Some("spec.volumes[].claim.accessModes"),
        ),
        (claim(json!(["ReadWriteMany"])), 2, None),
    ] {
        let refused = check(
            (&ProgramOptions::default(), &extensions_of(&extensions)),
            "web",
            replicas,
        )
        .err();
        let field = refused.map(|refused| refused.field);
        assert_eq!(field.as_deref(), expected, "{extensions}");
    }
}
