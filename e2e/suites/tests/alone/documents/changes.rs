//! Planned changes, which no client may notice.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{
    ResourceExt as _,
    api::{EvictParams, ListParams},
};
use orlop_crds::AppPlatform;
use orlop_suites::{
    DocumentLedger, Operator, WAIT_MAX, eventually, figure, fixture, in_namespace, readiness, with,
};
use serde_json::{Value, json};

use super::Run;

/// A killed operator waits for the Lease of its predecessor at each step.
pub(super) const CHANGED_WITHIN: Duration = Duration::from_mins(15);

#[tokio::test]
#[ignore = "kills the operator: cargo xtask soak documents"]
async fn members_join_restart_and_leave_without_a_failed_operation() -> Result<()> {
    in_namespace("mongo-changes", async |namespace| {
        let mut run = Run::start(namespace, 1).await?;
        run.change("members", json!(3), 3, "to-3-members").await?;

        let before = run.members().await?;
        let resources =
            json!({"requests": {"cpu": "50m", "memory": "512Mi"}, "limits": {"memory": "900Mi"}});
        run.change("resources", resources, 3, "rolling-restart")
            .await?;
        let restarted = run.members().await?;
        let mut pairs = before.iter().zip(&restarted);
        ensure!(
            pairs.all(|(old, new)| old.uid() != new.uid()),
            "a member was not restarted"
        );
        run.a_drain_takes_one_member().await?;

        // The last step uses the volumes of removed members again.
        for members in [5, 1, 3] {
            run.change(
                "members",
                json!(members),
                members,
                &format!("then-{members}-members"),
            )
            .await?;
        }
        let before = run.members().await?;
        run.change("storage", json!("3Gi"), 3, "larger-volumes")
            .await?;
        let uids = |pods: &[Pod]| pods.iter().map(Pod::uid).collect::<Vec<_>>();
        ensure!(
            uids(&before) == uids(&run.members().await?),
            "a larger volume has restarted a member"
        );

        let report = run.ledger.report().await?;
        ensure!(report.failed == 0, "{report:?}");
        run.finish("changes").await
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak documents"]
async fn an_isolated_application_reaches_its_replica_set_also_after_a_kill() -> Result<()> {
    in_namespace("mongo-isolated", async |namespace| {
        let app = with(fixture("ledger-mongodb")?, "/spec/isolated", json!(true))?;
        let app = with(
            app,
            "/spec/services/0/routes",
            json!([{"name": "root", "path": "/"}]),
        )?;
        namespace.start(&app).await?;
        let ledger = DocumentLedger::at(namespace, namespace.edge_address("app").await?).await?;
        ledger.kill_primary().await?;
        namespace.start(&app).await?;
        ledger.nothing_is_lost().await.map(drop)
    })
    .await
}

impl Run<'_> {
    /// Changes a field of `mongodb`, and kills the operator whenever the database has made a step.
    pub(super) async fn change(
        &mut self,
        field: &str,
        value: Value,
        members: u8,
        case: &str,
    ) -> Result<()> {
        self.app = with(
            self.app.clone(),
            &format!("/spec/databases/0/mongodb/{field}"),
            value,
        )?;
        let (namespace, mut last) = (self.namespace, self.step().await?);
        let (operator, mut kills) = (Operator::of(&namespace.cluster), 0);
        namespace.apply(&self.app).await?;
        eventually(CHANGED_WITHIN, case, async || {
            let step = self.step().await?;
            if step != last {
                operator.kill().await?;
                (last, kills) = (step, kills + 1);
            }
            let readiness = readiness(&namespace.api::<AppPlatform>().get("app").await?)?;
            ensure!(
                readiness.ready && self.members().await?.len() == usize::from(members),
                "{readiness}"
            );
            Ok(())
        })
        .await?;
        figure(&format!("documents.{case}.operator-kills"), kills, "kills");
        operator.leads().await?;
        self.recovers(members, case).await
    }

    /// What changes with each step: the primary, the number of shards, or the pods.
    async fn step(&self) -> Result<Value> {
        let status = self.database.status().await?;
        let pods = ListParams::default().labels("orlop.dev/owner-kind=DatabaseTier");
        let pods = self.namespace.api::<Pod>().list(&pods).await?;
        Ok(json!([
            status.primary,
            status
                .sharding
                .map(|it| (it.shards, it.remaining.is_some())),
            pods.iter().map(Pod::uid).collect::<Vec<_>>()
        ]))
    }

    /// Evicts the primary, and then another member as soon as Kubernetes allows it.
    async fn a_drain_takes_one_member(&self) -> Result<()> {
        let (pods, options) = (self.namespace.api::<Pod>(), EvictParams::default());
        let first = self.ledger.primary().await?;
        let second = self
            .members()
            .await?
            .into_iter()
            .find(|it| it.uid() != first.uid());
        let second = second.context("there is no secondary")?;
        for pod in [&first, &second] {
            eventually(WAIT_MAX, "a member is evicted", async || {
                Ok(pods.evict(&pod.name_any(), &options).await?)
            })
            .await?;
        }
        let is_back = async |former: &Pod| {
            let mut ready = self.members().await?.into_iter();
            anyhow::Ok(
                ready.any(|it| it.name_any() == former.name_any() && it.uid() != former.uid()),
            )
        };
        ensure!(
            is_back(&first).await?,
            "two members were evicted at the same time"
        );
        eventually(WAIT_MAX, "the second member has a new pod", async || {
            ensure!(is_back(&second).await?, "not yet");
            Ok(())
        })
        .await?;
        self.recovers(3, "eviction").await
    }
}
