//! A database with standbys and backups, as its clients and its administrator see it.

pub mod bucket;
mod ledger;
pub mod small;
mod small_volume;

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Pod, Secret};
use kube::{
    ResourceExt as _,
    api::{DeleteParams, ListParams, Patch, PatchParams},
};
use orlop_contract::postgres::{DATABASE, SOCKET_DIR, USER};
use orlop_crds::{
    CommonStatus as _, ConditionType, DatabaseTier, DatabaseTierStatus, Restore, RestoreStatus,
    database_tier::Primary, database_tier::RestoreStep, restore::RestorePhase,
};
use serde_json::{Value, json};
use tokio::time::timeout;
use tokio_postgres::{Client, Config, NoTls};

pub use self::{
    ledger::{Ledger, Moment, Writer},
    small_volume::SmallVolume,
};
use crate::{TestNamespace, WAIT_MAX, eventually, process, readiness};

/// A Service without endpoints may leave a connection unanswered. A client tries again soon.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// Limit of the login that follows.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Database {
    pub namespace: TestNamespace,
    pub name: String,
}

impl Database {
    #[must_use]
    pub fn of(namespace: &TestNamespace, name: &str) -> Self {
        Self {
            namespace: namespace.clone(),
            name: name.to_owned(),
        }
    }

    /// # Errors
    /// When it has none.
    pub async fn status(&self) -> Result<DatabaseTierStatus> {
        let object = self.namespace.api::<DatabaseTier>().get(&self.name).await?;
        object.status.context("the database has no status")
    }

    /// Waits until it is ready with this number of nodes.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn has_nodes(&self, nodes: u8) -> Result<()> {
        eventually(WAIT_MAX, format!("{nodes} nodes are ready"), async || {
            let object = self.namespace.api::<DatabaseTier>().get(&self.name).await?;
            let readiness = readiness(&object)?;
            ensure!(readiness.ready, "{readiness}");
            let summary = object.status.and_then(|status| status.summary);
            ensure!(summary == Some(format!("{nodes}/{nodes}")), "{summary:?}");
            Ok(())
        })
        .await
    }

    /// Waits until `DataProtected` has this reason, and a message with `fact`.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn reports_protection(&self, reason: &str, fact: &str) -> Result<()> {
        eventually(WAIT_MAX, format!("DataProtected is {reason}"), async || {
            let status = self.status().await?;
            let condition = status.condition(ConditionType::DataProtected);
            let is_reported =
                condition.is_some_and(|it| it.reason == reason && it.message.contains(fact));
            ensure!(is_reported, "{condition:?}");
            Ok(())
        })
        .await
    }

    /// Entry of its binding.
    ///
    /// # Errors
    /// When there is no such entry.
    pub async fn binding(&self, key: &str) -> Result<String> {
        let name = format!("{}-binding", self.name);
        let entries = self.namespace.api::<Secret>().get(&name).await?.data;
        let value = entries.and_then(|mut entries| entries.remove(key));
        Ok(String::from_utf8(
            value.with_context(|| format!("{name} has no '{key}'"))?.0,
        )?)
    }

    /// How a client reaches the address in this entry of the binding. This machine cannot resolve
    /// the names of Services.
    ///
    /// # Errors
    /// When the entry or its Service does not exist.
    pub async fn access(&self, key: &str) -> Result<Config> {
        let uri = self.binding(key).await?;
        let host = uri
            .split(['@', ':'])
            .nth(3)
            .context("the URI has no host")?;
        let service = host.split('.').next().unwrap_or(host);
        let address = self.namespace.service_ip(service).await?;
        let address = match address {
            std::net::IpAddr::V4(address) => address.to_string(),
            std::net::IpAddr::V6(address) => format!("[{address}]"),
        };
        Ok(uri.replace(host, &address).parse()?)
    }

    /// Connects to the address in this entry of the binding, as soon as that works.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn connect(&self, key: &str) -> Result<Client> {
        let what = format!("a client connects to '{key}'");
        eventually(WAIT_MAX, what, async || {
            connect(&self.access(key).await?).await
        })
        .await
    }

    /// The pod whose label says that it is the primary. This needs no operator.
    ///
    /// # Errors
    /// When no single pod has the label in time.
    pub async fn primary(&self) -> Result<Pod> {
        eventually(WAIT_MAX, "one pod is the primary", async || {
            let mut pods = self.pods("primary").await?;
            ensure!(pods.len() == 1, "{} pods are", pods.len());
            Ok(pods.remove(0))
        })
        .await
    }

    /// The ready pods with a role.
    ///
    /// # Errors
    /// When the API server does not answer.
    pub async fn pods(&self, role: &str) -> Result<Vec<Pod>> {
        let selector = format!("orlop.dev/owner-name={},orlop.dev/role={role}", self.name);
        ready_pods(&self.namespace, &selector).await
    }

    /// Waits until each of this number of standbys can take over. This needs no operator.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn has_quorum(&self, standbys: usize) -> Result<()> {
        // The voters of a lost primary stay recorded until a standby has taken over.
        self.primary().await?;
        let name = format!("{}-patroni-sync", self.name);
        eventually(WAIT_MAX, "all standbys confirm commits", async || {
            let ready: Vec<_> = self
                .pods("standby")
                .await?
                .iter()
                .map(Pod::name_any)
                .collect();
            ensure!(ready.len() == standbys, "{ready:?} are ready");
            let sync = self.namespace.api::<ConfigMap>().get(&name).await?;
            let voters = sync.annotations().get("sync_standby");
            ensure!(
                voters == Some(&ready.join(",")),
                "the voters are {voters:?}"
            );
            Ok(())
        })
        .await
    }

    /// Kills all processes of the primary, and waits until a writer gets an answer from the next one.
    /// Returns the time between both.
    ///
    /// # Errors
    /// When no other node takes over.
    pub async fn kill_primary(&self, ledger: &Ledger) -> Result<Duration> {
        let primary = self.primary().await?;
        let paused = ledger
            .pause_around(async || process::kill(&primary))
            .await?;
        self.namespace.replace_killed(&primary).await?;
        Ok(paused)
    }

    /// Asks for a switchover, as `orlop db switchover` does.
    ///
    /// # Errors
    /// When the status has no primary.
    pub async fn request_switchover(&self) -> Result<()> {
        let since = self
            .status()
            .await?
            .primary
            .and_then(|primary| primary.since);
        let since = since.context("the status has no primary with standbys")?;
        let patch = json!({"metadata": {"annotations": {Primary::SWITCHOVER_ANNOTATION: since}}});
        let databases = self.namespace.api::<DatabaseTier>();
        databases
            .patch(&self.name, &PatchParams::default(), &Patch::Merge(patch))
            .await?;
        Ok(())
    }

    /// Deletes a DatabaseTier with `deletion: Delete`, and waits until its pods and their claims are gone.
    /// `cascade` is kubectl's option.
    ///
    /// # Errors
    /// When they stay.
    pub async fn delete_with_volumes(&self, cascade: &str) -> Result<()> {
        let name = &self.name;
        self.namespace
            .kubectl(&format!("delete databasetier {name} --cascade={cascade}"))
            .await?;
        eventually(WAIT_MAX, "the pods and the claims are gone", async || {
            let list = format!("get pods,pvc --output=name --selector=orlop.dev/owner-name={name}");
            let left = self.namespace.kubectl(&list).await?;
            ensure!(!left.contains("pod/") && !left.contains("/data-"), "{left}");
            Ok(())
        })
        .await
    }

    /// Applies a Backup of this database, and waits until it is complete.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn back_up(&self, name: &str) -> Result<()> {
        let backup = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "Backup", "metadata": {"name": name},
            "spec": {self.field(): self.name},
        });
        self.namespace.start(&backup).await.map(drop)
    }

    /// The field of a Backup or a Restore for this name. Both also work for a volume, whose name has a dot.
    #[must_use]
    pub fn field(&self) -> &'static str {
        if self.name.contains('.') {
            "volume"
        } else {
            "database"
        }
    }

    /// Applies a Restore of this database. `spec` has its further fields.
    ///
    /// # Errors
    /// When the API server rejects it.
    pub async fn request_restore(&self, name: &str, mut spec: Value) -> Result<()> {
        spec[self.field()] = json!(self.name);
        let restore = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "Restore", "metadata": {"name": name}, "spec": spec,
        });
        self.namespace.apply(&restore).await.map(drop)
    }

    /// Waits until the status records this step of the Restore.
    ///
    /// # Errors
    /// When it does not get there in time.
    pub async fn reaches_step(&self, restore: &str, step: RestoreStep) -> Result<()> {
        eventually(WAIT_MAX, format!("'{restore}' is {step:?}"), async || {
            let record = self.status().await?.restore.context("it has no record")?;
            ensure!(record.name == restore && record.step == step, "{record:?}");
            Ok(())
        })
        .await
    }

    /// Applies a Restore, and waits until it ends in this phase. Returns its result.
    ///
    /// # Errors
    /// When it ends in another phase, or not in time.
    pub async fn restore(&self, name: &str, spec: Value, wanted: RestorePhase) -> Result<String> {
        self.request_restore(name, spec).await?;
        let what = format!("the Restore '{name}' ends");
        let RestoreStatus { phase, result, .. } = eventually(WAIT_MAX, what, async || {
            let restore = self.namespace.api::<Restore>().get(name).await?;
            let readiness = readiness(&restore)?;
            let status = restore.status.unwrap_or_default();
            ensure!(
                status.phase.is_some_and(|it| it != RestorePhase::Accepted),
                "{readiness}"
            );
            Ok(status)
        })
        .await?;
        ensure!(phase == Some(wanted), "'{name}' is {phase:?}: {result:?}");
        Ok(result.unwrap_or_default())
    }
}

impl TestNamespace {
    /// Deletes a pod whose processes were killed, and waits until it is gone. The kubelet would wait
    /// longer before each further restart.
    ///
    /// # Errors
    /// When it stays.
    pub async fn replace_killed(&self, killed: &Pod) -> Result<()> {
        let (pods, name) = (self.api::<Pod>(), killed.name_any());
        pods.delete(&name, &DeleteParams::default().grace_period(1))
            .await?;
        self.killed_pod_is_gone(killed).await
    }

    /// Waits until no pod has the UID of this one. Its successor can have the same name.
    ///
    /// # Errors
    /// When it stays.
    pub async fn killed_pod_is_gone(&self, killed: &Pod) -> Result<()> {
        let (pods, name) = (self.api::<Pod>(), killed.name_any());
        eventually(WAIT_MAX, "the killed pod is gone", async || {
            let pod = pods.get_opt(&name).await?;
            ensure!(pod.and_then(|pod| pod.uid()) != killed.uid(), "it is there");
            Ok(())
        })
        .await
    }
}

/// Whether a pod is ready, and is not being deleted.
#[must_use]
pub fn is_ready(pod: &Pod) -> bool {
    let mut conditions = pod
        .status
        .iter()
        .flat_map(|status| &status.conditions)
        .flatten();
    pod.metadata.deletion_timestamp.is_none()
        && conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True")
}

/// The ready pods with these labels.
///
/// # Errors
/// When the API server does not answer.
pub async fn ready_pods(namespace: &TestNamespace, selector: &str) -> Result<Vec<Pod>> {
    let pods = namespace
        .api::<Pod>()
        .list(&ListParams::default().labels(selector))
        .await?;
    Ok(pods.into_iter().filter(is_ready).collect())
}

/// How the superuser reaches a node without the network, through the socket in its container.
///
/// # Errors
/// When the pod does not run.
pub fn socket_of(pod: &Pod) -> Result<Config> {
    let mut config = Config::new();
    config.host_path(process::path(pod, SOCKET_DIR)?);
    config
        .user("postgres")
        .dbname(DATABASE)
        .options(format!("-c role={USER}"));
    Ok(config)
}

/// Makes one attempt to connect.
///
/// # Errors
/// When it fails.
pub async fn connect(config: &Config) -> Result<Client> {
    let mut config = config.clone();
    let connecting = config.connect_timeout(CONNECT_TIMEOUT).connect(NoTls);
    let (client, connection) = timeout(LOGIN_TIMEOUT, connecting).await??;
    // The task ends with the client. An error reaches the statement that runs.
    tokio::spawn(connection);
    Ok(client)
}
