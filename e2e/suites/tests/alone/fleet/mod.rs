//! One operator with the chart's defaults holds a thousand applications.
//!
//! The applications have three services and no pods, because this machine could not run 3,000 pods. The
//! API server, its controllers and the operator are real. The fleet grows in three steps, and the operator
//! is measured after each. Then it is restarted, and the namespace is deleted. During the last step, and
//! during the restart, [`urgent`] checks that a real application in another namespace is not kept waiting.

mod operators;
mod silent;
mod urgent;

use std::{ops::Range, time::Duration};

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams, PostParams},
    runtime::wait::await_condition,
};
use orlop_crds::AppPlatform;
use orlop_suites::{
    Operator, TestNamespace, WAIT_MAX, eventually, figure, figure_seconds, in_namespace,
    observe_for, readiness,
};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use self::urgent::Urgent;

const SIZES: [u32; 3] = [100, 300, 1000];
/// For one step, and for the deletion. Each controller of Kubernetes makes 20 requests in a second, and
/// that of Deployments needs about four for each of the 3,000.
const STEP_WITHIN: Duration = Duration::from_mins(45);
/// Contains the renewal of each watch.
const REST: Duration = Duration::from_mins(1);
/// Requests in a second that the fleet may add at rest. It needs none, but those for the Secrets of the
/// application in [`urgent`] vary.
const REST_REQUESTS_MAX: f64 = 3.0;
/// What an application may cost in a later step, as a multiple of its cost in the first one. Growth with
/// the square of the size would give 11.
const GROWTH_MAX: f64 = 2.0;
/// An application has one series, and each of its services has five.
const SERIES_OF_ONE_MAX: u32 = 16;
/// Most are the buckets of the histograms of each controller.
const SERIES_WITHOUT_FLEET_MAX: u32 = 2000;
/// Changes whose median counts.
const CHANGES: u32 = 7;
const REQUESTS_AT_ONCE: usize = 4;
const CPU_SECONDS: &str = "process_cpu_seconds_total";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes half an hour: cargo xtask soak fleet"]
async fn a_thousand_applications_fit_the_defaults_and_delay_no_urgent_work() -> Result<()> {
    in_namespace("urgent", async |namespace| {
        // The memory that earlier tests have used would hide the growth.
        let operator = Operator::of(&namespace.cluster);
        operator.restart().await?;
        let urgent = Urgent::start(namespace).await?;
        in_namespace("fleet", async |namespace| {
            let fleet = Fleet {
                namespace,
                applications: namespace.api(),
                operator,
            };
            fleet.grows(&urgent).await?;
            fleet.a_restart_writes_nothing(&urgent).await?;
            fleet.is_deleted().await
        })
        .await
    })
    .await
}

struct Fleet<'a> {
    namespace: &'a TestNamespace,
    applications: Api<AppPlatform>,
    operator: Operator,
}

/// What the operator has used so far, or for each application of a step.
#[derive(Clone, Copy, Debug)]
struct Use {
    memory_kib: f64,
    cpu_millis: f64,
}

impl Fleet<'_> {
    async fn grows(&self, urgent: &Urgent<'_>) -> Result<()> {
        let container = self.operator.container().await?;
        let (mut size, mut first) = (0, None);
        let requests_without_fleet = rest(self.namespace, &self.operator, "0").await?;
        for next in SIZES {
            let (before, began) = (self.used().await?, Instant::now());
            let created = self.create(size..next);
            if next == SIZES[SIZES.len() - 1] {
                tokio::try_join!(created, urgent.is_done_during("flood"))?;
            } else {
                created.await?;
            }
            self.are_ready(size..next).await?;
            figure_seconds(&format!("fleet.{next}.until-ready"), began.elapsed());
            let (after, added) = (self.used().await?, f64::from(next - size));
            let each = Use {
                memory_kib: (after.memory_kib - before.memory_kib) / added,
                cpu_millis: (after.cpu_millis - before.cpu_millis) / added,
            };
            let name = |metric| format!("fleet.{next}.{metric}");
            figure(&name("memory"), (after.memory_kib / 1024.0).round(), "MiB");
            figure(&name("memory-of-one"), each.memory_kib.round(), "KiB");
            figure(&name("cpu-to-create-one"), each.cpu_millis.round(), "ms");
            let first = *first.get_or_insert(each);
            ensure!(
                each.memory_kib <= first.memory_kib * GROWTH_MAX
                    && each.cpu_millis <= first.cpu_millis * GROWTH_MAX,
                "an application costs {each:?} with {next} of them, and {first:?} at first"
            );
            let requests = rest(self.namespace, &self.operator, &next.to_string()).await?
                - requests_without_fleet;
            ensure!(
                requests <= REST_REQUESTS_MAX,
                "{requests} more requests in a second"
            );
            self.changes(next).await?;
            self.the_tools_keep_up(next).await?;
            size = next;
        }
        figure(
            "fleet.memory-peak",
            self.operator.memory().await?.peak >> 20,
            "MiB",
        );
        self.still_runs(&container).await
    }

    async fn create(&self, numbers: Range<u32>) -> Result<()> {
        let create = async |number| {
            let application = serde_json::from_value(json!({
                "apiVersion": "orlop.dev/v1alpha1",
                "kind": "AppPlatform",
                "metadata": {"name": name(number)},
                "spec": {"services": services()},
            }))?;
            let parameters = PostParams::default();
            self.applications.create(&parameters, &application).await?;
            Ok(())
        };
        let created = stream::iter(numbers).map(create);
        created
            .buffer_unordered(REQUESTS_AT_ONCE)
            .try_collect()
            .await
    }

    /// Reads one application at a time, because repeated lists would take the machine's processors.
    async fn are_ready(&self, mut numbers: Range<u32>) -> Result<()> {
        eventually(STEP_WITHIN, "all applications are ready", async || {
            while !numbers.is_empty() {
                let name = name(numbers.start);
                let state = readiness(&self.applications.get(&name).await?)?;
                ensure!(state.ready, "{name}: {state}");
                numbers.start += 1;
            }
            Ok(())
        })
        .await
    }

    /// The time from a new variable of a service until its application is ready with the new revision.
    async fn changes(&self, size: u32) -> Result<()> {
        let mut times = Vec::new();
        for name in (size - CHANGES..size).map(name) {
            let mut services = services();
            services[0]["env"] = json!([{"name": "CHANGED", "value": "yes"}]);
            let change = Patch::Merge(json!({"spec": {"services": services}}));
            let (parameters, began) = (PatchParams::default(), Instant::now());
            self.applications.patch(&name, &parameters, &change).await?;
            let is_ready = |application: Option<&AppPlatform>| {
                application.is_some_and(|application| {
                    application.metadata.generation == Some(2)
                        && readiness(application).is_ok_and(|state| state.ready)
                })
            };
            let ready = await_condition(self.applications.clone(), &name, is_ready);
            timeout(WAIT_MAX, ready).await??;
            times.push(began.elapsed());
        }
        times.sort();
        let median = times[times.len() / 2].as_millis();
        figure(&format!("fleet.{size}.change"), median, "ms");
        Ok(())
    }

    /// Measures `orlop status` for all namespaces, and a request for the operator's metrics.
    async fn the_tools_keep_up(&self, size: u32) -> Result<()> {
        let (cluster, began) = (&self.namespace.cluster, Instant::now());
        let table = cluster
            .orlop_succeeds(&["status", "--all-namespaces"])
            .await?;
        figure_seconds(&format!("fleet.{size}.status"), began.elapsed());
        let own = table
            .lines()
            .filter(|row| row.starts_with(self.namespace.name()));
        let shown = u32::try_from(own.count())?;
        ensure!(shown == size, "`orlop status` shows {shown} applications");

        let began = Instant::now();
        let metrics = self.operator.metrics().await?;
        figure(
            &format!("fleet.{size}.scrape"),
            began.elapsed().as_millis(),
            "ms",
        );
        let series = u32::try_from(metrics.series())?;
        figure(&format!("fleet.{size}.series"), series, "series");
        ensure!(
            series <= SERIES_WITHOUT_FLEET_MAX + size * SERIES_OF_ONE_MAX,
            "the operator has {series} series"
        );
        Ok(())
    }

    async fn a_restart_writes_nothing(&self, urgent: &Urgent<'_>) -> Result<()> {
        self.namespace.settled().await?;
        let (since, began) = (Timestamp::now(), Instant::now());
        self.operator.restart().await?;
        figure_seconds("fleet.restart.until-leader", began.elapsed());
        let container = self.operator.container().await?;
        let all_passes = async {
            // Each application and each of its three services gets one.
            let objects = f64::from(SIZES[SIZES.len() - 1] * 4);
            eventually(WAIT_MAX, "each object has had a pass", async || {
                let passes = self.operator.metrics().await?;
                let passes = passes.sum("controller_runtime_reconcile_total");
                ensure!(passes >= objects, "{passes} passes were made");
                Ok(began.elapsed())
            })
            .await
        };
        let (passed, ()) = tokio::try_join!(all_passes, urgent.is_done_during("restart"))?;
        figure_seconds("fleet.restart.until-all-passes", passed);
        self.namespace.settled().await?;
        let writes = self.namespace.operator_writes(since).await?;
        ensure!(writes.is_empty(), "the operator wrote {writes:#?}");
        let memory = self.operator.memory().await?;
        figure("fleet.restart.memory", memory.anonymous >> 20, "MiB");
        self.still_runs(&container).await
    }

    async fn is_deleted(&self) -> Result<()> {
        let (container, began) = (self.operator.container().await?, Instant::now());
        let namespaces = Api::<Namespace>::all(self.namespace.client());
        let name = self.namespace.name();
        namespaces.delete(name, &DeleteParams::default()).await?;
        eventually(STEP_WITHIN, "the namespace is gone", async || {
            let left = namespaces.get_opt(name).await?;
            ensure!(left.is_none(), "it is still there");
            Ok(())
        })
        .await?;
        figure_seconds("fleet.until-deleted", began.elapsed());
        self.still_runs(&container).await
    }

    /// The memory is heap and stacks. The rest is the program's own code, which does not grow.
    async fn used(&self) -> Result<Use> {
        let memory_kib = u32::try_from(self.operator.memory().await?.anonymous >> 10)?;
        Ok(Use {
            memory_kib: memory_kib.into(),
            cpu_millis: self.operator.metrics().await?.sum(CPU_SECONDS) * 1000.0,
        })
    }

    async fn still_runs(&self, container: &str) -> Result<()> {
        let now = self.operator.container().await;
        let now = now.context("the operator has ended")?;
        ensure!(now == container, "the operator has restarted");
        Ok(())
    }
}

/// Returns the operator's requests in a second at rest. `case` names the figures.
async fn rest(namespace: &TestNamespace, operator: &Operator, case: &str) -> Result<f64> {
    namespace.settled().await?;
    let before = operator.metrics().await?;
    observe_for(REST, "an operator at rest").await;
    let after = operator.metrics().await?;
    let each_second = |name| after.rate(name, &before, REST);
    let requests = each_second("rest_client_requests_total");
    let cpu = (each_second(CPU_SECONDS) * 1000.0).round();
    figure(&format!("fleet.{case}.cpu-at-rest"), cpu, "millicores");
    figure(
        &format!("fleet.{case}.requests-at-rest"),
        format!("{requests:.1}"),
        "requests/s",
    );
    Ok(requests)
}

fn services() -> [Value; 3] {
    ["web", "api", "admin"].map(|name| {
        json!({"name": name, "image": "orlop.dev/fixture-page:1", "port": 3000, "replicas": 0})
    })
}

fn name(number: u32) -> String {
    format!("fleet-{number}")
}
