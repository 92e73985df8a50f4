//! Root causes of data services, APIs and workers that cannot run.
//!
//! `alone/causes.rs` has the root causes of services, and the time limit.

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, ResourceQuota};
use kube::api::{Patch, PatchParams, PostParams};
use orlop_suites::{
    EmptyRegistry, TestNamespace, WAIT_MAX, ensure_explained, eventually, figure, figure_seconds,
    fixture, in_namespace, readiness, ready_object, wait_for_reason, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

const QUOTA: &str = "pod-quota";

/// An object that cannot run.
struct Fault {
    kind: &'static str,
    name: &'static str,
    spec: Value,
    reason: &'static str,
    /// What the message must contain.
    facts: Vec<String>,
}

#[tokio::test]
async fn every_data_service_and_worker_pool_names_its_root_cause() -> Result<()> {
    in_namespace("causes", async |namespace| {
        let registry = EmptyRegistry::start(&namespace.cluster).await?;
        create_claim_without_storage_class(namespace).await?;
        let faults = faults(&registry.missing_image());
        try_join_all(faults.iter().map(|fault| fault.is_named(namespace))).await?;
        figure("causes.named", faults.len(), "faults");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_quota_that_forbids_the_pods_of_a_data_service_is_named() -> Result<()> {
    in_namespace("quota", async |namespace| {
        let quotas = namespace.api::<ResourceQuota>();
        let quota = json!({"metadata": {"name": QUOTA}, "spec": {"hard": {"pods": "0"}}});
        let quota = serde_json::from_value(quota)?;
        quotas.create(&PostParams::default(), &quota).await?;
        eventually(WAIT_MAX, "the quota is in force", async || {
            let status = quotas.get(QUOTA).await?.status;
            let used = status.and_then(|status| status.used);
            ensure!(used.is_some(), "its use is not counted yet");
            Ok(())
        })
        .await?;

        let faults = without_quota();
        try_join_all(faults.iter().map(|fault| fault.is_named(namespace))).await?;

        let raised = Patch::Merge(json!({"spec": {"hard": {"pods": "9"}}}));
        let parameters = PatchParams::default();
        quotas.patch(QUOTA, &parameters, &raised).await?;
        try_join_all(faults.iter().map(|fault| fault.is_over(namespace))).await?;
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_broker_whose_disk_is_nearly_full_names_it_and_recovers() -> Result<()> {
    in_namespace("disk", async |namespace| {
        let broker = fixture("broker")?;
        namespace.start(&broker).await?;

        // No disk has as much free space.
        require_free_space(namespace, 1 << 53).await?;
        let began = Instant::now();
        wait_for_reason(namespace, &broker, "DiskFull", &["messages"], WAIT_MAX).await?;
        figure_seconds("causes.full-disk", began.elapsed());

        require_free_space(namespace, 1 << 20).await?;
        ready_object(namespace, &broker, WAIT_MAX).await?;
        Ok(())
    })
    .await
}

#[tokio::test]
async fn an_api_whose_tables_cannot_be_migrated_names_the_column() -> Result<()> {
    in_namespace("migration", async |namespace| {
        namespace.apply(&fixture("database")?).await?;
        let amount = json!({"name": "amount", "type": "Int"});
        let types = json!([{"name": "Item", "fields": [amount]}]);
        let api = json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "AppService",
            "metadata": {"name": "items"},
            "spec": {"api": {"database": "database", "types": types}},
        });
        namespace.start(&api).await?;

        let began = Instant::now();
        let field_type = "/spec/api/types/0/fields/0/type";
        let changed = with(api, field_type, json!("Text"))?;
        namespace.apply(&changed).await?;
        let facts = ["amount", "set another `column`"];
        wait_for_reason(namespace, &changed, "TypesRefused", &facts, WAIT_MAX).await?;
        figure_seconds("causes.migration", began.elapsed());
        let explained = [&facts[..], &["nothing: revision", "is still in use"]].concat();
        ensure_explained(namespace, "items", &explained).await?;

        // The cause outlasts the pods of the refused revision.
        let mut impatient = changed;
        impatient["spec"]["release"] = json!({"deadline": "30s"});
        namespace.apply(&impatient).await?;
        wait_for_reason(namespace, &impatient, "ReleaseHeld", &facts, WAIT_MAX).await?;
        Ok(())
    })
    .await
}

/// Creates the volume claim of the database `no-volume` with a storage class that does not exist.
/// The database's pod uses the claim, because it has the right name.
async fn create_claim_without_storage_class(namespace: &TestNamespace) -> Result<()> {
    let claim = json!({
        "metadata": {"name": "data-no-volume-0"},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
            "storageClassName": "missing",
        },
    });
    let claims = namespace.api::<PersistentVolumeClaim>();
    let claim = serde_json::from_value(claim)?;
    claims.create(&PostParams::default(), &claim).await?;
    Ok(())
}

/// Sets the free disk space that the broker requires. The image has no tools except Erlang.
async fn require_free_space(namespace: &TestNamespace, bytes: u64) -> Result<()> {
    let call = format!(
        "Node = list_to_atom(os:getenv(\"RABBITMQ_NODENAME\")), \
         io:put_chars(atom_to_list(rpc:call(Node, rabbit_disk_monitor, set_disk_free_limit, [{bytes}]))), \
         halt()."
    );
    let script = "exec erl -noinput -hidden -name test@127.0.0.1 \
                  -setcookie \"$RABBITMQ_ERLANG_COOKIE\" -eval \"$1\"";
    let shell = ["sh", "-c", script, "sh", &call];
    let response = namespace.exec("broker-0", &shell).await?;
    ensure!(response.trim() == "ok", "the broker responds {response}");
    Ok(())
}

/// A data service of each kind whose pods a StatefulSet creates.
fn without_quota() -> [Fault; 3] {
    let fault = |kind, name, spec| Fault {
        kind,
        name,
        spec,
        reason: "QuotaExceeded",
        facts: vec![QUOTA.to_owned()],
    };
    [
        fault("DatabaseTier", "db", json!({"postgres": {}})),
        fault("BrokerTier", "mq", json!({"rabbitmq": {}})),
        fault(
            "CacheTier",
            "cache",
            json!({"valkey": {"shards": 3, "replicasPerShard": 0}}),
        ),
    ]
}

fn faults(missing_image: &str) -> Vec<Fault> {
    let fault = |kind, name, spec, reason, facts: &[&str]| Fault {
        kind,
        name,
        spec,
        reason,
        facts: facts.iter().map(|&fact| fact.to_owned()).collect(),
    };
    let no_node = json!({"pool": "missing"});
    vec![
        fault(
            "DatabaseTier",
            "no-image",
            json!({"postgres": {"image": missing_image}}),
            "ImagePullFailed",
            &["no-image/", missing_image],
        ),
        fault(
            "DatabaseTier",
            "no-node",
            json!({"postgres": {}, "nodeSelector": no_node}),
            "Unschedulable",
            &["no-node/", "node"],
        ),
        fault(
            "DatabaseTier",
            "no-volume",
            json!({"postgres": {}}),
            "VolumePending",
            &["no-volume/"],
        ),
        fault(
            "DatabaseTier",
            "no-secret",
            json!({"external": {"secretName": "missing-secret"}}),
            "ConfigMissing",
            &["missing-secret"],
        ),
        fault(
            "BrokerTier",
            "no-broker-image",
            json!({"rabbitmq": {"image": missing_image}}),
            "ImagePullFailed",
            &["no-broker-image/", missing_image],
        ),
        fault(
            "BrokerTier",
            "no-cpu",
            json!({"rabbitmq": {"resources": {"requests": {"cpu": "900"}}}}),
            "Unschedulable",
            &["no-cpu/", "Insufficient cpu"],
        ),
        fault(
            "CacheTier",
            "no-cache-image",
            json!({"valkey": {"shards": 3, "replicasPerShard": 0, "image": missing_image}}),
            "ImagePullFailed",
            &["no-cache-image/", missing_image],
        ),
        fault(
            "WorkerPool",
            "no-broker",
            workers("missing-broker"),
            "DependencyMissing",
            &["missing-broker"],
        ),
        fault(
            "WorkerPool",
            "no-queue",
            workers("no-cpu"),
            "QueueMissing",
            &["missing-queue", "no-cpu"],
        ),
        fault(
            "AppService",
            "no-database",
            uses(&json!({"name": "db", "database": {"name": "missing-database"}})),
            "DependencyMissing",
            &["missing-database"],
        ),
        fault(
            "AppService",
            "no-cache",
            uses(&json!({"name": "cache", "cache": {"name": "missing-cache"}})),
            "DependencyMissing",
            &["missing-cache"],
        ),
    ]
}

fn workers(broker: &str) -> Value {
    json!({
        "source": {"rabbitmq": {"broker": broker, "queue": "missing-queue"}},
        "handler": {"http": {"service": "handler", "path": "/job"}},
        "scale": {"min": 0, "max": 2},
    })
}

fn uses(used: &Value) -> Value {
    json!({"image": "orlop.dev/fixture-page:1", "port": 3000, "uses": [used]})
}

impl Fault {
    fn manifest(&self) -> Value {
        json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": self.kind,
            "metadata": {"name": self.name},
            "spec": self.spec,
        })
    }

    /// Creates the object and waits until its status and `orlop why` name the root cause.
    async fn is_named(&self, namespace: &TestNamespace) -> Result<()> {
        let Self {
            kind,
            name,
            spec: _,
            reason,
            facts,
        } = self;
        let facts: Vec<&str> = facts.iter().map(String::as_str).collect();
        let manifest = self.manifest();
        let began = Instant::now();
        namespace.apply(&manifest).await?;
        wait_for_reason(namespace, &manifest, reason, &facts, WAIT_MAX)
            .await
            .with_context(|| format!("{kind}/{name}"))?;
        figure_seconds(&format!("causes.{name}"), began.elapsed());
        ensure_explained(namespace, name, &facts).await
    }

    /// Waits until the status has another reason.
    async fn is_over(&self, namespace: &TestNamespace) -> Result<()> {
        let (api, _) = namespace.api_of(&self.manifest()).await?;
        let Self { name, reason, .. } = self;
        let what = format!("{name} does not report {reason} any more");
        eventually(WAIT_MAX, what, async || {
            let readiness = readiness(&api.get(name).await?)?;
            ensure!(readiness.reason != *reason, "{readiness}");
            Ok(())
        })
        .await
    }
}
