//! The collector of logs and traces. `cargo xtask soak logs` runs it.

use serde_json::{Value, json};

use super::{objects, of_kind, rendered};

const ENABLED: &str = "collector.enabled=true";

#[test]
fn every_target_gets_logs_and_traces_and_credentials_stay_in_secrets() {
    let objects = objects(&[
        ENABLED,
        "crds.enabled=false",
        r#"operator.watchNamespaces=["bay"]"#,
        r#"collector.opensearch={"url":"https://search.example/$x","authorizationSecret":"key"}"#,
        r#"collector.otlp={"url":"https://otlp.example:4317","protocol":"grpc","caSecret":"ca"}"#,
    ]);
    let config = of_kind(&objects, "ConfigMap")[0]["data"]["config.yaml"].as_str();
    let config: Value = serde_json::from_str(config.unwrap()).unwrap();
    for pipeline in ["logs/export", "traces/export"] {
        let exporters = &config["service"]["pipelines"][pipeline]["exporters"];
        assert_eq!(*exporters, json!(["opensearch", "otlp_grpc"]));
    }
    let client = json!({
        "endpoint": "https://search.example/$$x",
        "headers": {"Authorization": "${env:OPENSEARCH_AUTHORIZATION}"},
    });
    assert_eq!(config["exporters"]["opensearch"]["http"], client);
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
