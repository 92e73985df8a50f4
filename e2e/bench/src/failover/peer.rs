//! One database of the comparison, and the faults of its primary.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::{Api, ResourceExt as _, api::DeleteParams};
use orlop_suites::{
    TestNamespace, WAIT_MAX,
    database::{Database, Ledger, Writer, connect, ready_pods},
    eventually, process,
};
use serde_json::{Value, json};
use tokio_postgres::Config;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    /// The kubelet starts the container again.
    Killed,
    /// As with a node that has run out of memory.
    KilledForGood,
}

impl Fault {
    pub(super) const ALL: [Self; 2] = [Self::Killed, Self::KilledForGood];

    pub(super) const fn case(self) -> &'static str {
        match self {
            Self::Killed => "container killed, and restarted",
            Self::KilledForGood => "container killed, pod cannot return",
        }
    }
}

pub(super) struct Peer {
    pub(super) tool: &'static str,
    namespace: TestNamespace,
    /// Label selectors of its pods.
    primary: &'static str,
    standbys: &'static str,
    access: Config,
    ledger: Ledger,
    _writer: Writer,
}

impl Peer {
    pub(super) async fn start_all(namespace: &TestNamespace) -> Result<Vec<Self>> {
        let own = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "DatabaseTier",
            "metadata": {"name": "orlop"}, "spec": {"postgres": {"standbys": 2}},
        });
        namespace.start(&own).await?;
        let own = Database::of(namespace, "orlop");
        let image = own
            .status()
            .await?
            .effective
            .context("it has no image")?
            .image;
        for manifest in [
            include_str!("../../manifests/patroni.yaml"),
            include_str!("../../manifests/cloudnative-pg.yaml"),
        ] {
            let manifest = manifest
                .replace("IMAGE", &image)
                .replace("NAMESPACE", namespace.name());
            for object in serde_saphyr::from_multiple::<Value>(&manifest)? {
                // A webhook may answer a moment later than its pod is ready.
                eventually(WAIT_MAX, "an object is created", async || {
                    namespace.apply(&object).await
                })
                .await?;
            }
        }
        let access = async |service: &str, user: &str| -> Result<Config> {
            let address = eventually(WAIT_MAX, service, async || {
                namespace.service_ip(service).await
            })
            .await?;
            Ok(format!("postgresql://{user}:benchmark@{address}/{user}").parse()?)
        };
        let peers = [
            (
                "orlop",
                ["orlop.dev/role=primary", "orlop.dev/role=standby"],
                own.access("uri").await?,
            ),
            (
                "Patroni 4.0, defaults",
                ["app=patroni,role=primary", "app=patroni,role=replica"],
                access("patroni", "postgres").await?,
            ),
            (
                "CloudNativePG 1.30",
                [
                    "cnpg.io/instanceRole=primary",
                    "cnpg.io/instanceRole=replica",
                ],
                access("cnpg-rw", "app").await?,
            ),
        ];
        let mut started = Vec::new();
        for (tool, [primary, standbys], access) in peers {
            has_standbys(namespace, standbys).await?;
            let client = eventually(WAIT_MAX, tool, async || connect(&access).await).await?;
            let ledger = Ledger::create(&client).await?;
            started.push(Self {
                tool,
                namespace: namespace.clone(),
                primary,
                standbys,
                _writer: ledger.writer(access.clone()),
                access,
                ledger,
            });
        }
        Ok(started)
    }

    pub(super) async fn is_complete(&self) -> Result<()> {
        has_standbys(&self.namespace, self.standbys).await?;
        self.ledger.next_moment().await.map(drop)
    }

    /// Returns the time without writes, and the number of confirmed writes that are lost.
    pub(super) async fn suffer(&self, fault: Fault) -> Result<(Duration, usize)> {
        let (pods, nodes) = (
            self.namespace.api::<Pod>(),
            Api::<Node>::all(self.namespace.client()),
        );
        let primary = ready_pods(&self.namespace, self.primary).await?.pop();
        let primary = primary.context("no pod is the primary")?;
        let node = primary
            .spec
            .as_ref()
            .and_then(|spec| spec.node_name.clone());
        let (name, node) = (primary.name_any(), node.context("the primary has no node")?);
        let lost_before = self.ledger.lost(&self.access).await?;
        let delete = async |parameters| Ok(pods.delete(&name, &parameters).await.map(drop)?);
        let strike = async || match fault {
            Fault::Killed => process::kill(&primary),
            // The volume of the pod is on this node, so its successor waits.
            Fault::KilledForGood => {
                process::kill(&primary)?;
                nodes.cordon(&node).await?;
                delete(DeleteParams::default().grace_period(1)).await
            }
        };
        let pause = self.ledger.pause_around(strike).await;
        nodes.uncordon(&node).await?;
        let pause = pause?;
        if fault == Fault::Killed {
            // The kubelet would wait before the next restart of this container.
            delete(DeleteParams::default().grace_period(10)).await?;
        }
        let lost = self.ledger.lost(&self.access).await?;
        Ok((pause, lost.saturating_sub(lost_before)))
    }
}

async fn has_standbys(namespace: &TestNamespace, selector: &str) -> Result<()> {
    eventually(
        WAIT_MAX,
        format!("two pods with {selector} are ready"),
        async || {
            let ready = ready_pods(namespace, selector).await?.len();
            ensure!(ready == 2, "{ready} are");
            Ok(())
        },
    )
    .await
}
