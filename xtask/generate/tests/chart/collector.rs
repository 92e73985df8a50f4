//! The collector of logs and traces. `cargo xtask soak logs` runs it.

use serde_json::{Value, json};

use super::{objects, of_kind, rendered};

const ENABLED: &str = "collector.enabled=true";

fn config(objects: &[Value]) -> Value {
    let mut maps = of_kind(objects, "ConfigMap").into_iter();
    let text = maps.find_map(|map| map["data"]["config.yaml"].as_str());
    serde_json::from_str(text.unwrap()).unwrap()
}

#[test]
fn every_target_gets_logs_and_traces_and_credentials_stay_in_secrets() {
    let objects = objects(&[
        ENABLED,
        "crds.enabled=false",
        r#"operator.watchNamespaces=["bay"]"#,
        r#"collector.opensearch={"url":"https://search.example/$x","authorizationSecret":"key"}"#,
        r#"collector.otlp={"url":"https://otlp.example:4317","protocol":"grpc","caSecret":"ca"}"#,
    ]);
    let config = config(&objects);
    let pipelines = &config["service"]["pipelines"];
    for (origin, queue) in [("pods", "pods"), ("otlp", "programs")] {
        let expected = json!([format!("otlp_http/opensearch_{queue}"), "otlp_grpc"]);
        assert_eq!(pipelines[format!("traces/{origin}")]["exporters"], expected);
        let logs = pipelines[format!("logs/{origin}")]["exporters"].as_array();
        assert!(logs.unwrap().ends_with(expected.as_array().unwrap()));
    }
    assert!(!config.to_string().contains("elasticsearch"));
    let client = json!({
        "endpoint": "https://search.example/$$x",
        "headers": {"Authorization": "${env:OPENSEARCH_AUTHORIZATION}"},
    });
    assert_eq!(config["exporters"]["opensearch"]["http"], client);
    assert_eq!(config["exporters"]["opensearch/fallback"]["http"], client);
    let files = ["bay", "orlop-system"].map(|it| format!("/var/log/pods/{it}_*/*/*.log*"));
    assert_eq!(config["receivers"]["filelog"]["include"], json!(files));

    let pod = &of_kind(&objects, "DaemonSet")[0]["spec"]["template"]["spec"];
    let key = &pod["containers"][0]["env"][2];
    assert_eq!(key["name"], "OPENSEARCH_AUTHORIZATION");
    assert_eq!(key["valueFrom"]["secretKeyRef"]["name"], "key");
    let mounted = pod["containers"][0]["volumeMounts"][3]["mountPath"].as_str();
    let authority = &config["exporters"]["otlp_grpc"]["tls"]["ca_file"];
    assert_eq!(*authority, format!("{}/ca.crt", mounted.unwrap()));
    assert_eq!(pod["volumes"][3]["secret"]["secretName"], "ca");
}

#[test]
fn a_missing_target_and_a_password_in_an_address_are_refused() {
    let error = rendered(&[ENABLED]).unwrap_err();
    assert!(error.contains("set collector.opensearch.url"), "{error}");
    let url = r#"collector.opensearch.url="https://admin:secret@search.example""#;
    let error = rendered(&[ENABLED, url]).unwrap_err();
    assert!(error.contains("opensearch"), "{error}");
}

#[test]
fn the_scheme_of_a_grpc_address_decides_about_tls() {
    for (url, tls) in [
        ("http://otlp.example:4317", json!({"insecure": true})),
        ("https://[2001:db8::1]:443", Value::Null),
    ] {
        let target = format!(r#"collector.otlp={{"url":"{url}/","protocol":"grpc"}}"#);
        let config = config(&objects(&[ENABLED, "crds.enabled=false", &target]));
        assert_eq!(config["exporters"]["otlp_grpc"]["endpoint"], url);
        assert_eq!(config["exporters"]["otlp_grpc"]["tls"], tls);
    }
}

#[test]
fn a_grpc_target_that_cannot_work_is_refused() {
    for (url, authority, cause) in [
        ("https://otlp.example", "", "needs a port"),
        ("https://otlp.example:4317/v1/logs", "", "no path"),
        ("http://otlp.example:4317", "ca", "caSecret needs TLS"),
    ] {
        let target = json!({"url": url, "protocol": "grpc", "caSecret": authority});
        let error = rendered(&[ENABLED, &format!("collector.otlp={target}")]).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
}
