//! KEDA, which is installed only during the benchmark, and the objects with which it scales a consumer.

use std::path::Path;

use anyhow::Result;
use orlop_suites::Cluster;
use serde_json::{Value, json};

use super::Engine;

/// Installs its own manifests, with an image that was made on this machine.
pub(super) async fn install(cluster: &Cluster, folder: &Path, image: &str) -> Result<()> {
    let folder = folder.display().to_string();
    let apply = ["apply", "--server-side", "--force-conflicts", "-k", &folder];
    cluster.kubectl(&apply).await?;
    for name in ["keda-operator", "keda-metrics-apiserver"] {
        let container = json!({"name": name, "image": image, "imagePullPolicy": "IfNotPresent"});
        let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}});
        let (patch, deployment) = (patch.to_string(), format!("deployment/{name}"));
        let deployment = ["--namespace=keda", &deployment];
        for verb in [
            ["patch", "--patch", &patch],
            ["rollout", "status", "--timeout=110s"],
        ] {
            cluster.kubectl(&[&verb[..], &deployment].concat()).await?;
        }
    }
    let service = "apiservice/v1beta1.external.metrics.k8s.io";
    let wait = [
        "wait",
        "--for=condition=Available",
        "--timeout=110s",
        service,
    ];
    cluster.kubectl(&wait).await.map(drop)
}

pub(super) async fn remove(cluster: &Cluster, folder: &Path) -> Result<()> {
    // Only a running KEDA removes the finalizers of its objects.
    let objects = "scaledobjects,triggerauthentications";
    let deleted = cluster
        .kubectl(&["delete", objects, "--all", "--all-namespaces"])
        .await;
    let folder = folder.display().to_string();
    let delete = [
        "delete",
        "--ignore-not-found",
        "--wait=false",
        "-k",
        &folder,
    ];
    cluster.kubectl(&delete).await.and(deleted).map(drop)
}

/// The keys of the binding that KEDA needs. For RabbitMQ it reads the URL from the pod instead.
pub(super) fn authentication(engine: Engine) -> Value {
    let keys: &[_] = match engine {
        Engine::Redis => &["host", "port", "password"],
        Engine::Kafka | Engine::RabbitMq => &["username", "password"],
    };
    let entry = |key| json!({"parameter": key, "name": "app-mq-binding", "key": key});
    json!({
        "apiVersion": "keda.sh/v1alpha1", "kind": "TriggerAuthentication", "metadata": {"name": "binding"},
        "spec": {"secretTargetRef": keys.iter().map(entry).collect::<Value>()},
    })
}

/// A Deployment without replicas that has the pod of one of Orlop's pools, for the queue `name`.
pub(super) fn deployment(name: &str, mut pod: Value) -> Value {
    let variables = pod["containers"][0]["env"].as_array_mut();
    for variable in variables.into_iter().flatten() {
        if matches!(
            variable["name"].as_str(),
            Some("ORLOP_QUEUE" | "KAFKA_GROUP_ID" | "QUEUE")
        ) {
            variable["value"] = json!(name);
        }
    }
    let labels = json!({"app.kubernetes.io/name": name});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {
            "replicas": 0, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
        },
    })
}

/// Scales that Deployment to one worker for ten jobs.
pub(super) fn scaled_object(
    engine: Engine,
    name: &str,
    workers_max: usize,
    polling_secs: u32,
) -> Value {
    let trigger = match engine {
        Engine::RabbitMq => json!({"type": "rabbitmq", "metadata": {
            "hostFromEnv": "AMQP_URL", "queueName": name, "mode": "QueueLength", "value": "10",
        }}),
        Engine::Kafka => {
            json!({"type": "kafka", "authenticationRef": {"name": "binding"}, "metadata": {
                "bootstrapServersFromEnv": "KAFKA_BROKERS", "topic": name, "consumerGroup": name,
                "sasl": "scram_sha512", "offsetResetPolicy": "earliest", "lagThreshold": "10",
            }})
        }
        Engine::Redis => {
            json!({"type": "redis", "authenticationRef": {"name": "binding"}, "metadata": {
                "listName": format!("bull:{name}:wait"), "listLength": "10",
            }})
        }
    };
    json!({
        "apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": name},
        "spec": {
            "scaleTargetRef": {"name": name}, "maxReplicaCount": workers_max,
            "pollingInterval": polling_secs, "triggers": [trigger],
        },
    })
}
