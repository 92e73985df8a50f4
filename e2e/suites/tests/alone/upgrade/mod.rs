//! An upgrade of the operator from a released commit, while the shop example is in use.

mod services;

use std::{
    collections::BTreeMap,
    env, iter,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use futures::future::join;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use orlop_crds::restore::RestorePhase;
use orlop_suites::{
    Cache, Cluster, ClusterClient, JobQueue, Load, OPERATOR_NAMESPACE, Operator, ProxyClient,
    RequestStream, Shop, TestNamespace, Visits, WAIT_MAX,
    database::{Database, Ledger},
    document, eventually_intact, figure_seconds, fixture, in_environment, in_namespace,
    observe_for, process, ready_object, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use self::services::Services;

/// Chart of the released version in a checkout of its sources.
const RELEASED_CHART: &str = "ORLOP_RELEASED_CHART";
const RELEASED_COMMIT: &str = "ORLOP_RELEASED_COMMIT";
/// Values of the charts with the images of the released and of the current version.
const RELEASED_IMAGES: &str = "ORLOP_RELEASED_IMAGES";
const IMAGES: &str = "ORLOP_IMAGES";

/// Time for requests before the upgrade.
const BEFORE: Duration = Duration::from_secs(20);
/// Time for requests after the upgrade. The edge is replaced in it, and old connections end after
/// twenty seconds.
const AFTER: Duration = Duration::from_mins(1);
const REQUESTS_PER_SECOND: u32 = 20;
/// Jobs in a queue without workers.
const JOBS: usize = 1000;
const KEYS: u64 = 100;
const CACHE: &str = "shop-cache";
const CACHE_TIMEOUT: Duration = Duration::from_secs(20);
/// Limit of the cache's growth, for which its old nodes may restart one by one.
const GROWN_WITHIN: Duration = Duration::from_mins(10);

/// Commands of the released `orlop` that succeed for a shop that is ready. FILE is its manifest.
/// `--help` checks the other arguments and does nothing else.
const COMMANDS: [&str; 20] = [
    "init --name new --image web:1 new.yaml --help",
    "render --file FILE --output json --cluster-domain cluster.local --registry orlop.dev",
    "render -f FILE -o yaml",
    "apply --file FILE --force-conflicts --wait --timeout 1m30s",
    "apply -f FILE",
    "status --context any --help",
    "status --all-namespaces --output wide",
    "status shop -o json",
    "status shop -o yaml",
    "status shop --watch --help",
    "why --all-namespaces --help",
    "why shop --file FILE",
    "release status shop/page --output json",
    "release status appservice/shop-page --watch",
    "release history shop/page -o yaml",
    "release promote shop/page --full --help",
    "release abort shop/page --help",
    "release undo shop/page --to 1 --help",
    "release pause shop/page --help",
    "release resume shop/page --help",
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the released images: cargo xtask soak upgrade"]
async fn an_upgrade_from_a_released_commit_loses_no_request_row_key_or_job() -> Result<()> {
    let released = Version::released()?;
    let current = Version::current()?;
    in_namespace("upgrade", async |namespace| {
        let done = upgrade(namespace, &released, &current).await;
        // After a failure the released operator may still be installed.
        let restored = current.install(&namespace.cluster).await;
        done.and(restored)
    })
    .await
}

async fn upgrade(namespace: &TestNamespace, released: &Version, current: &Version) -> Result<()> {
    released.install(&namespace.cluster).await?;
    let commit = env::var(RELEASED_COMMIT).context(RELEASED_COMMIT)?;
    let Some(manifest) = services::manifest(&commit)? else {
        return Box::pin(upgrade_the_shop(namespace, released, current, None)).await;
    };
    in_environment(
        "upgrade-services",
        services::environment(),
        async |environment| {
            let services = Box::pin(Services::start(environment, manifest)).await?;
            Box::pin(upgrade_the_shop(
                namespace,
                released,
                current,
                Some(services),
            ))
            .await
        },
    )
    .await
}

/// `services` run beside the shop during the upgrade.
async fn upgrade_the_shop(
    namespace: &TestNamespace,
    released: &Version,
    current: &Version,
    services: Option<Services<'_>>,
) -> Result<()> {
    let manifest = document(&released.file("examples/shop/app.yaml"))?;
    namespace.start(&manifest).await?;
    namespace.start(&fixture("broker")?).await?;
    let jobs = JobQueue::of(namespace).await?;
    jobs.publish(iter::repeat_n(0, JOBS)).await?;
    let mut keys = cache(namespace).await?;
    for key in 0..KEYS {
        keys.set(key).await?;
    }
    let containers = data_containers(namespace).await?;
    let had_proxy = has_proxy(namespace).await?;

    let shop = Shop::open(namespace).await?;
    let load = Load::start(shop.edge, &RequestStream::plain(REQUESTS_PER_SECOND));
    let is_over = AtomicBool::new(false);
    let upgrade = async {
        observe_for(BEFORE, "requests before the upgrade").await;
        let began = Instant::now();
        let upgraded = current.install(&namespace.cluster).await;
        figure_seconds("upgrade.operator-leads", began.elapsed());
        observe_for(AFTER, "requests after the upgrade").await;
        is_over.store(true, Ordering::Relaxed);
        upgraded
    };
    let (visits, upgraded) = join(shop.visit(&is_over), upgrade).await;
    upgraded?;

    let load = load.stop().await?;
    load.print("upgrade");
    load.ensure_nothing_lost()?;
    ready_object(namespace, &manifest, WAIT_MAX).await?;
    nothing_is_lost(namespace, &shop, &visits, &jobs).await?;
    none_has_restarted(namespace, &containers).await?;
    ensure!(
        has_proxy(namespace).await? == had_proxy,
        "the upgrade has added or removed the proxy of the cache"
    );
    if let Some(services) = services {
        Box::pin(services.check()).await?;
    }
    manifests_still_work(namespace, released).await?;
    commands_still_work(namespace, released).await?;
    let manifest = Box::pin(the_database_gets_standbys_and_a_backup(namespace, manifest)).await?;
    shop.has_everything(&visits).await?;
    Box::pin(the_broker_grows_and_loses_its_old_node(namespace)).await?;
    Box::pin(the_cache_gets_a_proxy_and_grows(namespace, manifest)).await
}

/// Returns the changed manifest. The rows then come from a backup of the old volume.
async fn the_database_gets_standbys_and_a_backup(
    namespace: &TestNamespace,
    shop: Value,
) -> Result<Value> {
    let database = Database::of(namespace, "shop-db");
    let ledger = Ledger::create(&database.connect("uri").await?).await?;
    let access = database.access("uri").await?;
    let writer = ledger.writer(access.clone());
    let shop = with(shop, "/spec/databases/0/postgres/standbys", json!(2))?;
    let shop = with(shop, "/spec/databases/0/backup", json!({}))?;
    namespace.start(&shop).await?;
    database.has_quorum(2).await?;
    database.reports_protection("Available", "").await?;
    database.kill_primary(&ledger).await?;
    drop(writer);
    database
        .restore("newest", json!({}), RestorePhase::Succeeded)
        .await?;
    ledger.verify(&access).await?;
    ready_object(namespace, &shop, WAIT_MAX).await?;
    Ok(shop)
}

/// The new nodes get the old image. The jobs are then counted on them, while the old node is stopped.
async fn the_broker_grows_and_loses_its_old_node(namespace: &TestNamespace) -> Result<()> {
    let broker = with(fixture("broker")?, "/spec/rabbitmq/nodes", json!(3))?;
    let before = data_containers(namespace).await?.remove("broker-0");
    namespace.start(&broker).await?;
    let now = data_containers(namespace).await?.remove("broker-0");
    ensure!(now == before, "the growth has restarted the first node");
    let old = namespace.api::<Pod>().get("broker-0").await?;
    let _paused = process::Paused::all(&[old])?;
    eventually_intact(WAIT_MAX, "the new nodes have all jobs", async || {
        let mut ready = 0;
        for node in ["broker-mq1-0", "broker-mq2-0"] {
            let node = namespace.api::<Pod>().get(node).await?;
            ready += JobQueue::of(namespace)
                .await?
                .on_node(&node)?
                .count("messages_ready")
                .await?;
        }
        ensure!(ready == JOBS, "they have {ready}");
        Ok(())
    })
    .await
}

/// The caches of the first released commit have none.
async fn has_proxy(namespace: &TestNamespace) -> Result<bool> {
    let proxy = Cache::of(namespace, CACHE).proxy_deployment().await?;
    Ok(proxy.is_some())
}

async fn the_cache_gets_a_proxy_and_grows(namespace: &TestNamespace, shop: Value) -> Result<()> {
    let cache = Cache::of(namespace, CACHE);
    let nodes = cache.node_uids().await?;
    let shop = with(shop, "/spec/caches/0/proxy", json!({}))?;
    namespace.start(&shop).await?;
    let proxy = ProxyClient::of(&cache).await?;
    cache.reaches(3, 1, WAIT_MAX).await?;
    let now = cache.node_uids().await?;
    ensure!(
        now == nodes,
        "the proxy has restarted nodes: {nodes:#?} are now {now:#?}"
    );

    let shop = with(shop, "/spec/caches/0/valkey/shards", json!(5))?;
    let growth = async {
        namespace.apply(&shop).await?;
        cache.reaches(5, 1, GROWN_WITHIN).await
    };
    proxy
        .loses_no_write_during("upgrade.cache-growth", growth)
        .await?;
    ready_object(namespace, &shop, WAIT_MAX).await?;
    no_key_is_lost(namespace).await.context("after the growth")
}

async fn nothing_is_lost(
    namespace: &TestNamespace,
    shop: &Shop,
    visits: &Visits,
    jobs: &JobQueue,
) -> Result<()> {
    visits.print("upgrade");
    shop.has_everything(visits).await?;
    no_key_is_lost(namespace).await?;
    let left = jobs.count("messages_ready").await?;
    ensure!(left == JOBS, "{left} of {JOBS} jobs are in the queue");
    Ok(())
}

async fn no_key_is_lost(namespace: &TestNamespace) -> Result<()> {
    let mut keys = cache(namespace).await?;
    for key in 0..KEYS {
        ensure!(keys.has(key).await?, "key {key} is lost");
    }
    Ok(())
}

async fn manifests_still_work(namespace: &TestNamespace, released: &Version) -> Result<()> {
    // They contain every field of every kind.
    let folders = ["operator/schema/src/corpus", "crds/src/schema/corpus"];
    let mut folders = folders.into_iter().map(|folder| released.file(folder));
    let samples = folders.find(|folder| Path::new(folder).exists());
    let samples = samples.context("the released commit has no sample manifests")?;
    let apply = [
        "apply",
        "--server-side",
        "--dry-run=server",
        "--namespace",
        namespace.name(),
        "--filename",
        &samples,
    ];
    namespace.cluster.kubectl(&apply).await?;
    let example = document(&released.file("examples/hello/app.yaml"))?;
    namespace.start(&example).await?;
    Ok(())
}

async fn commands_still_work(namespace: &TestNamespace, released: &Version) -> Result<()> {
    let manifest = released.file("examples/shop/app.yaml");
    let kubeconfig = namespace.cluster.kubeconfig().display().to_string();
    let connection = ["--namespace", namespace.name(), "--kubeconfig", &kubeconfig];
    for command in COMMANDS {
        let words = command.split(' ');
        let words = words.map(|word| if word == "FILE" { &manifest } else { word });
        let arguments: Vec<_> = connection.into_iter().chain(words).collect();
        namespace.cluster.orlop_succeeds(&arguments).await?;
    }
    Ok(())
}

async fn none_has_restarted(
    namespace: &TestNamespace,
    before: &BTreeMap<String, String>,
) -> Result<()> {
    let now = data_containers(namespace).await?;
    ensure!(
        now == *before,
        "containers of data services were restarted: {before:#?} are now {now:#?}"
    );
    Ok(())
}

/// The containers of the data services. The pods of a proxy hold no data and belong to no StatefulSet; an
/// upgrade replaces them.
async fn data_containers(namespace: &TestNamespace) -> Result<BTreeMap<String, String>> {
    let tiers = "orlop.dev/owner-kind in (BrokerTier,CacheTier,DatabaseTier),\
                 statefulset.kubernetes.io/pod-name";
    namespace
        .containers(&ListParams::default().labels(tiers))
        .await
}

/// A client that needs no proxy, as the first released commit has none.
async fn cache(namespace: &TestNamespace) -> Result<ClusterClient> {
    let cache = Cache::of(namespace, CACHE);
    ClusterClient::connect(&cache, &cache.password().await?, CACHE_TIMEOUT).await
}

/// A version of the chart, with its images in the cluster.
struct Version {
    chart: PathBuf,
    /// Values for `helm --set-string`.
    images: String,
}

impl Version {
    /// Fails without the variables of the soak run.
    fn released() -> Result<Self> {
        Ok(Self {
            chart: env::var_os(RELEASED_CHART).context(RELEASED_CHART)?.into(),
            images: env::var(RELEASED_IMAGES).context(RELEASED_IMAGES)?,
        })
    }

    fn current() -> Result<Self> {
        Ok(Self {
            chart: orlop_suites::repository("charts/orlop"),
            images: env::var(IMAGES).context(IMAGES)?,
        })
    }

    /// Path of a file in the sources of this version.
    fn file(&self, path: &str) -> String {
        self.chart.join("../..").join(path).display().to_string()
    }

    /// Replaces the installed version, and waits until the operator leads.
    async fn install(&self, cluster: &Cluster) -> Result<()> {
        let chart = self.chart.display().to_string();
        let arguments = [
            "upgrade",
            "--install",
            "orlop",
            &chart,
            "--namespace",
            OPERATOR_NAMESPACE,
            "--set-string",
            &self.images,
            "--take-ownership",
            "--wait",
            "--timeout=4m",
        ];
        cluster.helm(&arguments).await?;
        Operator::of(cluster).leads().await
    }
}
