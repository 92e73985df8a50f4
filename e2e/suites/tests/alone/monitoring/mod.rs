//! The dashboards and the alerts of the chart, with a real Prometheus.

mod chart;
mod databases;
mod discovery;
mod faults;
mod prometheus;

use std::{
    collections::BTreeSet,
    fs,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use futures::future::join;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Pod, ResourceQuota};
use kube::api::{DeleteParams, ListParams};
use orlop_crds::{AppService, release::Verb};
use orlop_suites::{
    Cache, Cluster, Load, OPERATOR_NAMESPACE, Operator, ReleaseTarget, RequestStream, Shop,
    TestNamespace, WAIT_MAX, document, eventually, figure, fixture, in_namespace,
    kubeconfig_of_account, observe_for, process::Paused, with,
};
use rcgen::{CertificateParams, KeyPair, date_time_ymd};
use serde_json::{Value, json};
use tokio::process::Command;

use self::{
    chart::Chart,
    prometheus::{INTERVAL_SECS, Prometheus},
};

const SHOP: &str = "examples/shop/app.yaml";
const PAGES_PER_SECOND: u32 = 4;
/// Longer than any alert needs to fire with the settings of [`monitor`].
const HEALTHY: Duration = Duration::from_secs(90);
/// Limit of a release if it is not the subject of the test.
const LONG_RELEASE_SECS: u32 = 600;
/// Orders take longer than the limit of the latency, and less than the API's timeout of 4 s.
const SLOW_ORDERS: &str = "
    create function slow() returns trigger language plpgsql
    as $$ begin perform pg_sleep(2.6); return null; end $$;
    create trigger slow after insert on api.order execute function slow()";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn every_panel_has_data_and_no_alert_fires_while_the_shop_is_used_and_released() -> Result<()>
{
    in_namespace("panels", async |namespace| {
        let manifest = with(
            document(SHOP)?,
            "/spec/databases/0/postgres/standbys",
            json!(1),
        )?;
        let mut manifest = with(manifest, "/spec/databases/0/backup", json!({}))?;
        let databases = manifest["spec"]["databases"].as_array_mut();
        let mongodb = fixture("ledger-mongodb")?["spec"]["databases"][0].take();
        databases.context("the shop has no database")?.push(mongodb);
        namespace.start(&manifest).await?;
        let shop = Shop::open(namespace).await?;
        let (chart, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;
        let since = Timestamp::now();
        under_load(&shop, async {
            let memory = "/spec/apis/0/resources/limits/memory";
            let changed = with(manifest, memory, json!("160Mi"))?;
            namespace.apply(&changed).await?;
            observe_for(HEALTHY, "the shop under load, with a release of its API").await;
            releases_end(namespace).await?;
            panels_have_data(namespace, &chart, &prometheus, since).await
        })
        .await?;
        let fired = faults::fired_since(&prometheus, since).await?;
        ensure!(fired.is_empty(), "{fired:?} fired without a fault");
        faults::no_alert_is_left(&prometheus).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn alerts_fire_while_a_component_does_not_respond() -> Result<()> {
    let test = in_namespace("stopped", async |namespace| {
        let shop = open_shop(namespace).await?;
        let (_, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;
        for (component, fault) in [
            ("mq", faults::BROKER),
            ("db", faults::DATABASE),
            ("cache", faults::CACHE),
            ("page", faults::SERVICE),
        ] {
            let pause = async {
                if component == "cache" {
                    // Only the nodes stop. A stopped proxy would also be a target that is down.
                    return Paused::all(&Cache::of(namespace, "shop-cache").node_pods().await?);
                }
                let label = format!("app.kubernetes.io/name={component}");
                let pods = namespace.api::<Pod>();
                let pods = pods.list(&ListParams::default().labels(&label)).await?;
                Paused::all(&pods.items)
            };
            let resume = async |paused| {
                drop(paused);
                Ok(())
            };
            Box::pin(under_load(
                &shop,
                fault.check(namespace, &prometheus, pause, resume),
            ))
            .await?;
        }
        Ok(())
    });
    Box::pin(test).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn alerts_fire_while_jobs_wait_or_fail_or_queries_are_slow() -> Result<()> {
    let test = in_namespace("failing-jobs", async |namespace| {
        let shop = open_shop(namespace).await?;
        let (_, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;
        let answer = async |status: &str| {
            let variables = json!([
                {"name": "FAIL_ATTEMPTS", "value": "100"},
                {"name": "FAIL_STATUS", "value": status},
            ]);
            let failing = with(document(SHOP)?, "/spec/services/0/env", variables)?;
            namespace.apply(&failing).await.map(drop)
        };
        let restore = async |()| {
            namespace.start(&document(SHOP)?).await?;
            releases_end(namespace).await
        };
        let waiting = faults::HANDLER.check(namespace, &prometheus, answer("503"), restore);
        Box::pin(under_load(&shop, waiting)).await?;

        let requeue = async |()| {
            restore(()).await?;
            let kubeconfig = namespace.cluster.kubeconfig().display().to_string();
            let connection = ["--namespace", namespace.name(), "--kubeconfig", &kubeconfig];
            let arguments = [&connection[..], &["queue", "requeue", "emails"]].concat();
            namespace.cluster.orlop_succeeds(&arguments).await.map(drop)
        };
        let failing = faults::JOBS.check(namespace, &prometheus, answer("400"), requeue);
        Box::pin(under_load(&shop, failing)).await?;

        let sql = async |statements| {
            let psql = ["psql", "-U", "postgres", "-d", "app", "-c", statements];
            namespace.exec("shop-db-0", &psql).await.map(drop)
        };
        let speed_up = async |()| sql("drop function slow cascade").await;
        let slow = faults::QUERIES.check(namespace, &prometheus, sql(SLOW_ORDERS), speed_up);
        Box::pin(under_load(&shop, slow)).await
    });
    Box::pin(test).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn alerts_fire_while_a_release_waits_or_has_failed() -> Result<()> {
    in_namespace("release-alerts", async |namespace| {
        let quick = json!({"drain": "3s", "keepOld": "0s"});
        let target = ReleaseTarget::start(namespace, &quick).await?;
        let (_, prometheus) = monitor(namespace, 60).await?;

        let manual = with(quick.clone(), "/promote", json!({"mode": "Manual"}))?;
        let gate = target.declare("second", &[], &manual);
        let abort = async |()| {
            let release = target.record().await?.release;
            let release = release.context("there is no release")?;
            target.command(Verb::Abort, &release.to).await?;
            observe_for(HEALTHY / 2, "a revision that a user holds back").await;
            Ok(())
        };
        let fault = faults::GATE;
        fault.check(namespace, &prometheus, gate, abort).await?;

        let checks = json!([{"name": "home", "http": {"path": "/"}}]);
        let checked = with(quick.clone(), "/checks", checks)?;
        let fail = target.declare("third", &[("ANSWER_STATUS", "500")], &checked);
        let revert = async |()| target.declare("first", &[], &quick).await;
        let fault = faults::CHECK;
        fault.check(namespace, &prometheus, fail, revert).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn alerts_fire_while_the_operator_cannot_write_or_does_not_run() -> Result<()> {
    in_namespace("operator-alerts", async |namespace| {
        let (_, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;
        let forbid = async {
            let quota = json!({
                "apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "no-services"},
                "spec": {"hard": {"services": "0"}},
            });
            namespace.apply(&quota).await?;
            let quotas = namespace.api::<ResourceQuota>();
            eventually(WAIT_MAX, "the quota applies", async || {
                let status = quotas.get("no-services").await?.status;
                status.and_then(|it| it.used).context("it has no status")
            })
            .await?;
            namespace.apply(&fixture(ReleaseTarget::NAME)?).await?;
            Ok(quotas)
        };
        let allow = async |quotas: kube::Api<ResourceQuota>| {
            let deletion = DeleteParams::default();
            quotas.delete("no-services", &deletion).await?;
            Ok(())
        };
        let fault = faults::WRITES;
        fault.check(namespace, &prometheus, forbid, allow).await?;

        let cluster = &namespace.cluster;
        let scale = async |replicas| {
            let scale = ["scale", "deployment/orlop-operator", "--replicas", replicas];
            let arguments = [&scale[..], &["--namespace", OPERATOR_NAMESPACE]].concat();
            cluster.kubectl(&arguments).await.map(drop)
        };
        let start = async |()| {
            scale("1").await?;
            Operator::of(cluster).leads().await
        };
        let fault = faults::OPERATOR;
        fault.check(namespace, &prometheus, scale("0"), start).await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn an_alert_and_the_doctor_warn_while_the_operator_uses_most_of_its_memory() -> Result<()> {
    in_namespace("memory-alert", async |namespace| {
        let (_, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;
        let (cluster, operator) = (&namespace.cluster, Operator::of(&namespace.cluster));
        let doctor_says = async |words: &str| {
            eventually(WAIT_MAX, format!("the doctor says '{words}'"), async || {
                let report = cluster.orlop_succeeds(&["doctor"]).await?;
                ensure!(report.contains(words), "{report}");
                Ok(())
            })
            .await
        };
        let metrics = operator.metrics().await?;
        let limit = metrics.sum("orlop_memory_limit_bytes");
        let resident = metrics.sum("process_resident_memory_bytes");
        let lower = operator.limit_memory(resident * 1.7);
        let raise = async |()| {
            let warned = doctor_says("warning  memory    the operator uses").await;
            operator.limit_memory(limit).await?;
            warned.and(doctor_says("ok       memory    the operator uses").await)
        };
        let fault = faults::MEMORY;
        fault.check(namespace, &prometheus, lower, raise).await?;

        let report = doctor_of_a_viewer(cluster, namespace.name()).await?;
        let is_left_out = report.contains("pods/portforward") && !report.contains(" memory ");
        ensure!(is_left_out, "{report}");
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn an_alert_fires_while_a_certificate_is_not_renewed() -> Result<()> {
    in_namespace("certificate-alert", async |namespace| {
        let store = async |days_left: u64| {
            let key = KeyPair::generate()?;
            let mut certificate = CertificateParams::new(["shop.example.com".to_owned()])?;
            let end = u64::try_from(Timestamp::now().as_second())? + days_left * 86_400;
            certificate.not_after = date_time_ymd(1970, 1, 1) + Duration::from_secs(end);
            let chain = certificate.self_signed(&key)?.pem();
            let secret = json!({
                "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "certificate"},
                "stringData": {"tls.crt": chain, "tls.key": key.serialize_pem()},
            });
            namespace.apply(&secret).await.map(drop)
        };
        store(90).await?;
        let edge = json!({"tls": [{"secretName": "certificate"}]});
        let manifest = with(fixture("two-services")?, "/spec/edge", edge)?;
        namespace.start(&manifest).await?;
        let (_, prometheus) = monitor(namespace, LONG_RELEASE_SECS).await?;
        let renew = async |()| store(90).await;
        let fault = faults::CERTIFICATE;
        fault.check(namespace, &prometheus, store(1), renew).await
    })
    .await
}

#[tokio::test]
#[ignore = "needs Prometheus: cargo xtask soak monitoring"]
async fn every_alert_has_a_fault_and_the_default_rules_pass_their_cases() -> Result<()> {
    let chart = Chart::render(&Cluster::connect().await?, &[]).await?;
    let rules = chart.rules()?["groups"][0]["rules"].as_array();
    let rules = rules.context("there are no rules")?.iter();
    let alerts: BTreeSet<_> = rules.filter_map(|rule| rule["alert"].as_str()).collect();
    let fired = faults::ALL.iter().flat_map(|fault| fault.fires);
    let fired: BTreeSet<_> = fired.copied().collect();
    ensure!(alerts == fired, "faults fire {fired:?} of {alerts:?}");

    let directory = prometheus::write_rules("default-rules", &chart)?;
    let cases: Value = fixture("alert-cases")?;
    fs::write(directory.join("cases.json"), cases.to_string())?;
    let mut promtool = Command::new("promtool");
    promtool.args(["test", "rules", "cases.json"]);
    let status = promtool.current_dir(directory).kill_on_drop(true).status();
    let status = tokio::time::timeout(WAIT_MAX, status).await??;
    ensure!(status.success(), "promtool has failed");
    Ok(())
}

/// The report for an account with the role `view`, which may read pods and may not forward their ports.
async fn doctor_of_a_viewer(cluster: &Cluster, binding: &str) -> Result<String> {
    let kubeconfig = kubeconfig_of_account(cluster, "default").await?;
    let account = format!("--serviceaccount={OPERATOR_NAMESPACE}:default");
    let kind = "clusterrolebinding";
    let create = ["create", kind, binding, "--clusterrole=view", &account];
    cluster.kubectl(&create).await?;
    let as_viewer = format!("--kubeconfig={}", kubeconfig.display());
    let report = eventually(WAIT_MAX, "the viewer sees the operator", async || {
        let report = cluster.orlop_succeeds(&["doctor", &as_viewer]).await?;
        ensure!(report.contains("orlop-operator runs"), "{report}");
        Ok(report)
    })
    .await;
    cluster.kubectl(&["delete", kind, binding]).await?;
    fs::remove_file(kubeconfig)?;
    report
}

async fn open_shop(namespace: &TestNamespace) -> Result<Shop> {
    namespace.start(&document(SHOP)?).await?;
    Shop::open(namespace).await
}

/// Monitors the namespace with short times. The limit of the latency suits unoptimised images.
async fn monitor(namespace: &TestNamespace, release_secs: u32) -> Result<(Chart, Prometheus)> {
    let settings = [
        format!("operator.watchNamespaces={}", json!([namespace.name()])),
        format!(r#"metrics.serviceMonitor.interval="{INTERVAL_SECS}s""#),
        format!(r#"metrics.podMonitor.interval="{INTERVAL_SECS}s""#),
        format!("metrics.prometheusRule.releaseSeconds={release_secs}"),
        "metrics.prometheusRule.forSeconds=30".to_owned(),
        "metrics.prometheusRule.backlogSeconds=30".to_owned(),
        "metrics.prometheusRule.latencySeconds=2.5".to_owned(),
    ];
    let chart = Chart::render(&namespace.cluster, &settings).await?;
    let prometheus = Prometheus::start(namespace, &chart).await?;
    Ok((chart, prometheus))
}

/// Runs `work` while customers order and load the page. Their requests may fail.
async fn under_load(shop: &Shop, work: impl Future<Output = Result<()>>) -> Result<()> {
    let pages = Load::start(shop.edge, &RequestStream::plain(PAGES_PER_SECOND));
    let is_over = AtomicBool::new(false);
    let work = async {
        let done = Box::pin(work).await;
        is_over.store(true, Ordering::Relaxed);
        done
    };
    let (_, done) = join(shop.visit(&is_over), work).await;
    done.and(pages.stop().await.map(drop))
}

/// Waits until all requests and jobs go to the declared revisions.
async fn releases_end(namespace: &TestNamespace) -> Result<()> {
    let services = namespace.api::<AppService>();
    eventually(WAIT_MAX, "every release has ended", async || {
        for service in services.list(&ListParams::default()).await? {
            let release = service.status.and_then(|status| status.record.release);
            ensure!(release.is_none(), "{release:?}");
        }
        Ok(())
    })
    .await
}

/// Checks that each query of each panel returns a number. The variables have the values that
/// Grafana offers.
async fn panels_have_data(
    namespace: &TestNamespace,
    chart: &Chart,
    prometheus: &Prometheus,
    since: Timestamp,
) -> Result<()> {
    let rate_interval = format!("{}s", 4 * INTERVAL_SECS);
    let variables = [
        ("$__rate_interval", rate_interval.as_str()),
        ("$job", "orlop-operator-metrics"),
        ("$namespace", namespace.name()),
        ("$application", "shop"),
    ];
    let queries = chart.panel_queries()?;
    ensure!(!queries.is_empty(), "there are no panels");
    eventually(WAIT_MAX, "every panel has data", async || {
        let mut empty = Vec::new();
        for query in &queries {
            let expression = query.expression.clone();
            let replace = |text: String, (name, value): &(&str, &str)| text.replace(name, value);
            let expression = variables.iter().fold(expression, replace);
            let series = prometheus.query(&expression, since).await;
            let series = series.with_context(|| query.panel.clone())?;
            let mut points = series.iter().flat_map(|series| &series.values);
            if !points.any(|(_, value)| value.parse().is_ok_and(f64::is_finite)) {
                empty.push(&query.panel);
            }
        }
        ensure!(empty.is_empty(), "{empty:?} are empty");
        Ok(())
    })
    .await?;
    figure("panels.with-data", queries.len(), "queries");
    Ok(())
}
