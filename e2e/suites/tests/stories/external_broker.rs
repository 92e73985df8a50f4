//! An application uses a broker that another team runs. Here that is a BrokerTier outside the application.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Secret;
use orlop_suites::{
    JobLedger, TestNamespace, WAIT_MAX, eventually_intact, fixture, in_namespace, ready_object,
    send, wait_for_reason, with,
};
use serde_json::{Value, json};

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak brokers"]
async fn an_api_publishes_to_a_rabbitmq_with_tls_and_workers_scale_on_it() -> Result<()> {
    in_namespace("external-rabbitmq", async |namespace| {
        namespace.start(&fixture("broker")?).await?;
        let host = format!("tls.{}.svc", namespace.name());
        let certified = rcgen::generate_simple_self_signed([host.clone()])?;
        let certificate = certified.cert.pem();
        let env = json!([
            {"name": "CERTIFICATE", "value": certificate},
            {"name": "KEY", "value": certified.signing_key.serialize_pem()},
            {"name": "TARGET", "value": "broker"},
        ]);
        namespace.start(&json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "AppService", "metadata": {"name": "tls"},
            "spec": {
                "image": "orlop.dev/fixture-jobs:1", "args": ["/app/tls.js"], "env": env, "replicas": 1,
                "port": 5671, "protocol": "TCP", "ports": [{"name": "management", "port": 15671}],
            },
        })).await?;
        let password = key(namespace, "broker-auth", "admin-password").await?;
        // The line break is that of a file.
        let mut secret = json!({
            "uri": format!("amqps://orlop-admin:{password}@{host}/orlop\n"),
            "management-uri": format!("https://{host}:15671"),
        });
        let engine = json!({"queues": [{"name": "orders"}]});
        let source = json!({"rabbitmq": {"broker": "mq", "queue": "orders"}});
        let app = application(("rabbitmq", engine), &json!({"queue": "orders", "priority": 9}), source)?;
        store(namespace, &secret).await?;
        namespace.apply(&app).await?;
        wait_for_reason(namespace, &broker(), "Unreachable", &["certificate"], WAIT_MAX).await?;

        secret["ca.crt"] = json!(certificate);
        store(namespace, &secret).await?;
        ready_object(namespace, &broker(), WAIT_MAX).await?;
        // Pods read the binding when they start.
        let restart = ["delete", "pods", "-n", namespace.name(), "-l", "app.kubernetes.io/name=api"];
        namespace.cluster.kubectl(&restart).await?;
        an_event_starts_a_worker(namespace, &app).await?;

        let restrict = ["rabbitmqctl", "set_vhost_limits", "-p", "orlop", r#"{"max-queues": 1}"#];
        namespace.exec("broker-0", &restrict).await?;
        a_refusal_is_named(namespace, &app, "rabbitmq/queues", ["orders", "refunds"]).await
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak brokers"]
async fn an_api_publishes_to_an_external_kafka_and_workers_scale_on_it() -> Result<()> {
    in_namespace("external-kafka", async |namespace| {
        namespace.start(&json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "BrokerTier", "metadata": {"name": "broker"},
            "spec": {"kafka": {"storage": "512Mi", "topics": [{"name": "pay.in"}]}},
        })).await?;
        let mut secret = json!({
            "bootstrap-servers": key(namespace, "broker-binding", "bootstrap-servers").await?,
            "security-protocol": "sasl_plaintext", "sasl-mechanism": "SCRAM-SHA-256",
            "username": "app", "password": "wrong",
        });
        let engine = json!({"topics": [{"name": "shop.orders_v1", "partitions": 2}]});
        let source = json!({"kafka": {"broker": "mq", "topic": "shop.orders_v1"}});
        let app = application(("kafka", engine), &json!({"topic": "shop.orders_v1"}), source)?;
        store(namespace, &secret).await?;
        namespace.apply(&app).await?;
        wait_for_reason(namespace, &broker(), "CredentialsRefused", &["Secret 'theirs'"], WAIT_MAX).await?;

        secret["password"] = json!(key(namespace, "broker-binding", "password").await?);
        store(namespace, &secret).await?;
        ready_object(namespace, &broker(), WAIT_MAX).await?;
        let restart = ["delete", "pods", "-n", namespace.name(), "-l", "app.kubernetes.io/name=api"];
        namespace.cluster.kubectl(&restart).await?;
        an_event_starts_a_worker(namespace, &app).await?;
        a_refusal_is_named(namespace, &app, "kafka/topics", ["shop.orders_v1", "pay_in"]).await
    })
    .await
}

/// An API that publishes to the external broker, and idle workers that pass its events to the ledger.
fn application((name, engine): (&str, Value), publish: &Value, source: Value) -> Result<Value> {
    let (mut app, mut api) = (fixture("ledger-rabbitmq")?, fixture("kafka-api")?);
    api["apis"][0]["types"][0]["events"] =
        json!([{"name": "placed", "when": "Created", "publish": publish}]);
    for list in ["databases", "apis"] {
        app["spec"][list] = api[list].take();
    }
    let pool = json!({"name": "workers", "handler": app["spec"]["workers"][0]["handler"], "scale": {"max": 2}});
    let app = with(app, "/spec/workers/0", with(pool, "/source", source)?)?;
    let broker = json!({"name": "mq", "external": {"secretName": "theirs"}});
    with(
        app,
        "/spec/brokers/0",
        with(broker, &format!("/{name}"), engine)?,
    )
}

async fn an_event_starts_a_worker(namespace: &TestNamespace, app: &Value) -> Result<()> {
    ready_object(namespace, app, WAIT_MAX).await?;
    let ledger = JobLedger::of(namespace).await?;
    let api = SocketAddr::new(namespace.service_ip("app-api").await?, 80);
    let request = Request::post("/orders").header("content-type", "application/json");
    let response = send(api, request.body(json!({"step": 1}).to_string())?).await?;
    ensure!(response.status.is_success(), "{response:?}");
    eventually_intact(WAIT_MAX, "the event has arrived", async || {
        let events = ledger.report().await?.events;
        ensure!(events.len() == 1, "{events:?}");
        Ok(())
    })
    .await
}

/// Adds an entry to the broker's `list` that the broker refuses, and takes it back.
async fn a_refusal_is_named(
    namespace: &TestNamespace,
    app: &Value,
    list: &str,
    [present, refused]: [&str; 2],
) -> Result<()> {
    let both = json!([{"name": present}, {"name": refused}]);
    namespace
        .apply(&with(
            app.clone(),
            &format!("/spec/brokers/0/{list}"),
            both,
        )?)
        .await?;
    wait_for_reason(namespace, &broker(), "ApplyFailed", &[refused], WAIT_MAX).await?;
    namespace.start(app).await.map(drop)
}

/// The application's broker.
fn broker() -> Value {
    json!({"apiVersion": "orlop.dev/v1alpha1", "kind": "BrokerTier", "metadata": {"name": "app-mq"}})
}

async fn store(namespace: &TestNamespace, values: &Value) -> Result<()> {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "theirs"}, "stringData": values});
    namespace.apply(&secret).await.map(drop)
}

async fn key(namespace: &TestNamespace, secret: &str, key: &str) -> Result<String> {
    let data = namespace.api::<Secret>().get(secret).await?.data;
    let value = data.and_then(|mut data| data.remove(key));
    Ok(String::from_utf8(
        value.context("the Secret lacks the key")?.0,
    )?)
}
