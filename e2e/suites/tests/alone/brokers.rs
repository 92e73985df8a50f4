//! No confirmed job is lost in faults and changes of a broker, and its clients go on by themselves.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::{batch::v1::Job, core::v1::Pod};
use kube::{ResourceExt as _, api::EvictParams};
use orlop_crds::{AppPlatform, BrokerTier};
use orlop_suites::{
    JobLedger, JobQueue, Operator, TestNamespace, WAIT_MAX, ZoneFault, broker_nodes,
    database::is_ready, eventually, eventually_intact, figure, figure_seconds, fixture,
    in_namespace, observe_for, process, readiness, ready_object, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

const OUTAGE: Duration = Duration::from_mins(1);
/// Messages that a stream gets at each size of its broker.
const STREAM_BATCH: usize = 200;
/// A killed operator waits for the Lease of its predecessor at each step.
const CHANGED_WITHIN: Duration = Duration::from_mins(10);

#[tokio::test]
#[ignore = "cuts a zone and kills the operator: cargo xtask soak brokers"]
async fn rabbitmq_loses_no_confirmed_job_in_any_fault() -> Result<()> {
    faults("rabbitmq").await
}

#[tokio::test]
#[ignore = "cuts a zone and kills the operator: cargo xtask soak brokers"]
async fn kafka_loses_no_confirmed_job_in_any_fault() -> Result<()> {
    faults("kafka").await
}

#[tokio::test]
#[ignore = "kills the operator: cargo xtask soak brokers"]
async fn rabbitmq_grows_and_shrinks_under_load_with_the_operator_killed_at_each_step() -> Result<()>
{
    in_namespace("broker-sizes", async |namespace| {
        let mut run = Run::start(namespace, "rabbitmq", 1).await?;
        let queue = JobQueue::of_broker(namespace, "app-mq").await?;
        let mut appended = STREAM_BATCH;
        queue.append_to_stream(0..appended).await?;
        // The last step uses the volumes of removed nodes again.
        for nodes in [3, 5, 3, 1, 3] {
            let case = format!("to-{nodes}-nodes");
            let change = run.change("nodes", json!(nodes), &case);
            if nodes == 1 {
                a_late_queue_survives(namespace, &queue, change).await?;
            } else {
                change.await?;
            }
            let pods = broker_nodes(namespace).await?;
            ensure!(pods.len() == nodes, "{} pods exist", pods.len());
            eventually(WAIT_MAX, "streams work", async || {
                queue.try_a_stream().await?;
                queue
                    .append_to_stream(appended..appended + STREAM_BATCH)
                    .await
            })
            .await?;
            appended += STREAM_BATCH;
            for pod in pods {
                let what = format!("{} delivers the whole stream", pod.name_any());
                let queue = queue.clone().on_node(&pod)?;
                eventually(WAIT_MAX, what, async || queue.stream_has(0..appended).await).await?;
            }
        }
        run.finish().await
    })
    .await
}

/// Declares a queue when the operator has already decided that the second node has none and may leave.
async fn a_late_queue_survives(
    namespace: &TestNamespace,
    queue: &JobQueue,
    shrink: impl Future<Output = Result<()>>,
) -> Result<()> {
    let jobs = namespace.api::<Job>();
    let add = async || queue.add_to_queue("late").await;
    let declare = async {
        eventually(CHANGED_WITHIN, "the second node leaves", async || {
            Ok(jobs.get("app-mq-mq1-leave").await?)
        })
        .await?;
        eventually(WAIT_MAX, "a queue is declared", add).await
    };
    tokio::try_join!(shrink, declare)?;
    let kept = eventually_intact(WAIT_MAX, "the late queue works", add).await?;
    ensure!(kept > 0, "the late queue has lost its message");
    Ok(())
}

async fn faults(engine: &'static str) -> Result<()> {
    in_namespace(engine, async |namespace| {
        let mut run = Run::start(namespace, engine, 3).await?;
        // One of them has the leader of a queue or a partition, unless that is in the zone of the ledger.
        for zone in [2, 3] {
            run.cut(zone).await?;
        }
        let before = broker_nodes(namespace).await?;
        let resources =
            json!({"requests": {"cpu": "50m", "memory": "512Mi"}, "limits": {"memory": "900Mi"}});
        run.change("resources", resources, "rolling-restart")
            .await?;
        let restarted = broker_nodes(namespace).await?;
        let kept = before
            .iter()
            .zip(&restarted)
            .filter(|(old, new)| old.uid() == new.uid());
        ensure!(kept.count() == 0, "a node was not restarted");

        run.a_drain_takes_one_node(&restarted).await?;
        broker_nodes(namespace)
            .await?
            .iter()
            .try_for_each(process::kill)?;
        run.recovers("all-killed").await?;
        run.finish().await
    })
    .await
}

/// An application whose ledger publishes all the time.
struct Run<'a> {
    namespace: &'a TestNamespace,
    engine: &'static str,
    app: Value,
    ledger: JobLedger,
}

impl<'a> Run<'a> {
    async fn start(namespace: &'a TestNamespace, engine: &'static str, nodes: u8) -> Result<Self> {
        let app = fixture(&format!("ledger-{engine}"))?;
        let app = with(
            app,
            &format!("/spec/brokers/0/{engine}/nodes"),
            json!(nodes),
        )?;
        namespace.start(&app).await?;
        let ledger = JobLedger::of(namespace).await?;
        ledger.post("/start?queue=jobs").await?;
        ledger.jobs_flow().await?;
        ledger.post("/report").await?;
        Ok(Self {
            namespace,
            engine,
            app,
            ledger,
        })
    }

    async fn cut(&self, zone: u8) -> Result<()> {
        let (began, cluster) = (Instant::now(), &self.namespace.cluster);
        cluster.zone(ZoneFault::Cut, zone).await?;
        observe_for(OUTAGE * 3 / 4, "a cut zone").await;
        let flows = tokio::time::timeout_at(began + OUTAGE, self.ledger.jobs_flow()).await;
        observe_for(
            OUTAGE.saturating_sub(began.elapsed()),
            "the rest of the outage",
        )
        .await;
        cluster.zone(ZoneFault::Heal, zone).await?;
        flows.context("no jobs flow while the zone is cut")??;
        self.recovers(&format!("cut-zone-{zone}")).await
    }

    /// Changes a field of the engine, and kills the operator whenever the broker has made a step.
    async fn change(&mut self, field: &str, value: Value, case: &str) -> Result<()> {
        let pointer = format!("/spec/brokers/0/{}/{field}", self.engine);
        self.app = with(self.app.clone(), &pointer, value)?;
        let (namespace, mut last) = (self.namespace, self.step().await?);
        let (operator, mut kills, mut most_down) = (Operator::of(&namespace.cluster), 0, 0);
        namespace.apply(&self.app).await?;
        eventually(CHANGED_WITHIN, case, async || {
            let nodes = broker_nodes(namespace).await?;
            most_down = most_down.max(nodes.iter().filter(|pod| !is_ready(pod)).count());
            let step = self.step().await?;
            if step != last {
                operator.kill().await?;
                (last, kills) = (step, kills + 1);
            }
            let readiness = readiness(&namespace.api::<AppPlatform>().get("app").await?)?;
            let is_blocked = readiness.reason == "ResizeBlocked";
            ensure!(readiness.ready || is_blocked, "{readiness}");
            Ok(readiness)
        })
        .await
        .and_then(|it| it.ready.then_some(()).with_context(|| it.to_string()))?;
        ensure!(
            most_down <= 1,
            "{most_down} nodes were not ready at the same time"
        );
        figure(
            &format!("broker.{}.{case}.operator-kills", self.engine),
            kills,
            "kills",
        );
        operator.leads().await?;
        self.recovers(case).await
    }

    /// What changes with each step: the record of the members, and the pods.
    async fn step(&self) -> Result<Value> {
        let status = self
            .namespace
            .api::<BrokerTier>()
            .get("app-mq")
            .await?
            .status;
        let status = status.context("the broker has no status")?;
        let pods: Vec<_> = broker_nodes(self.namespace)
            .await?
            .iter()
            .map(Pod::uid)
            .collect();
        Ok(json!([status.members, status.is_removing_member, pods]))
    }

    async fn a_drain_takes_one_node(&self, nodes: &[Pod]) -> Result<()> {
        let (pods, options) = (self.namespace.api::<Pod>(), EvictParams::default());
        for node in &nodes[..2] {
            // Kubernetes refuses the eviction until the disruption budget allows it.
            eventually(WAIT_MAX, "a node is evicted", async || {
                Ok(pods.evict(&node.name_any(), &options).await?)
            })
            .await?;
        }
        let first = pods.get(&nodes[0].name_any()).await?;
        let is_back = first.uid() != nodes[0].uid() && is_ready(&first);
        ensure!(is_back, "two nodes were evicted at the same time");
        eventually(WAIT_MAX, "the second node has a new pod", async || {
            let pod = pods.get(&nodes[1].name_any()).await?;
            ensure!(pod.uid() != nodes[1].uid() && is_ready(&pod), "not yet");
            Ok(())
        })
        .await?;
        self.recovers("eviction").await
    }

    /// Waits until everything works again, and prints the longest time without a job.
    async fn recovers(&self, case: &str) -> Result<()> {
        // The first jobs may be from before the fault.
        self.ledger.jobs_flow().await?;
        ready_object(self.namespace, &self.app, WAIT_MAX).await?;
        let pause = self.ledger.jobs_flow().await?.pause("jobs")?;
        figure_seconds(&format!("broker.{}.{case}.pause", self.engine), pause);
        self.ledger.post("/report").await
    }

    async fn finish(self) -> Result<()> {
        let report = self.ledger.nothing_is_lost().await?;
        for (name, jobs) in [
            ("confirmed-and-done", report.confirmed),
            ("repeated", report.repeated),
            ("published-twice", report.published_twice),
        ] {
            figure(&format!("broker.{}.{name}", self.engine), jobs, "jobs");
        }
        Ok(())
    }
}
