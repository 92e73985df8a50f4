//! Ordinary programs: slow starts, files, changed values, further containers, volumes, root and schedulers.

use std::{collections::BTreeSet, net::SocketAddr, process::Stdio};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::ListParams;
use orlop_crds::AppService;
use orlop_suites::{
    TestNamespace, WAIT_MAX, built, eventually, eventually_intact, fixture, get, in_namespace,
    wait_for_reason, with,
};
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::Command,
    time::timeout,
};

#[tokio::test]
async fn a_slow_program_is_not_restarted_and_gets_changed_values_by_a_release() -> Result<()> {
    in_namespace("programs", async |namespace| {
        set_level(namespace, "info").await?;
        let manifest = fixture("programs")?;
        namespace.start(&manifest).await?;
        answers_until(namespace, "programs-web", &page("info")).await?;

        set_level(namespace, "debug").await?;
        let answers = answers_until(namespace, "programs-web", &page("debug")).await?;
        let of_one_revision = BTreeSet::from([page("info"), page("debug")]);
        ensure!(answers.is_subset(&of_one_revision), "{answers:?}");

        let undo = ["release", "undo", "programs/web", "-n", namespace.name()];
        namespace.cluster.orlop(&undo).await?;
        answers_until(namespace, "programs-web", &page("info")).await?;
        has_never_restarted(namespace).await?;

        answers_until(namespace, "programs-store", "first ").await?;
        let start = "/spec/services/1/env/0/value";
        namespace
            .apply(&with(manifest, start, json!("second"))?)
            .await?;
        answers_until(namespace, "programs-store", "first second ").await?;
        keeps_its_volume(namespace).await
    })
    .await
}

/// Answer of `web`: the variable, the file, the text of the init container and of the sidecar.
fn page(level: &str) -> String {
    format!("{level} {level} news blue")
}

async fn set_level(namespace: &TestNamespace, level: &str) -> Result<()> {
    let settings = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "settings"},
        "data": {"level": level},
    });
    namespace.apply(&settings).await?;
    Ok(())
}

/// Waits until a service gives this answer. Returns all its answers until then.
async fn answers_until(
    namespace: &TestNamespace,
    service: &str,
    expected: &str,
) -> Result<BTreeSet<String>> {
    let mut answers = BTreeSet::new();
    let what = format!("{service} answers '{expected}'");
    eventually_intact(WAIT_MAX, what, async || {
        let ip = namespace.service_ip(service).await?;
        let answer = get(SocketAddr::new(ip, 80), "/").await?.body;
        answers.insert(answer.clone());
        ensure!(answer == expected, "it answers '{answer}'");
        Ok(())
    })
    .await?;
    Ok(answers)
}

async fn has_never_restarted(namespace: &TestNamespace) -> Result<()> {
    let of_web = ListParams::default().labels("app.kubernetes.io/name=web");
    for pod in namespace.api::<Pod>().list(&of_web).await? {
        let status = pod.status.unwrap_or_default();
        let containers = status.container_statuses.unwrap_or_default();
        let restarts: i32 = containers.iter().map(|it| it.restart_count).sum();
        ensure!(restarts == 0, "{restarts} restarts: {containers:?}");
    }
    Ok(())
}

/// The volume is named in the status, and the deletion of the application does not delete it.
async fn keeps_its_volume(namespace: &TestNamespace) -> Result<()> {
    let store = namespace.api::<AppService>().get("programs-store").await?;
    let effective = store.status.and_then(|status| status.effective);
    let exclusive = effective.context("there is no status")?.exclusive_volume;
    ensure!(exclusive.as_deref() == Some("data"), "{exclusive:?}");
    let claims = namespace.api::<PersistentVolumeClaim>();
    let owners = claims
        .get("programs-store-data")
        .await?
        .metadata
        .owner_references;
    ensure!(owners.is_none(), "the claim has owners: {owners:?}");
    Ok(())
}

#[tokio::test]
async fn nginx_runs_as_root_on_port_80_once_the_namespace_allows_it() -> Result<()> {
    in_namespace("root", async |namespace| {
        let variable =
            "{.items[0].spec.template.spec.containers[0].env[?(@.name=='ORLOP_EDGE_IMAGE')].value}";
        let find = format!(
            "get deployment -A -l app.kubernetes.io/name=orlop-operator -o jsonpath={variable}"
        );
        let image = namespace.kubectl(&find).await?;
        let manifest = with(
            fixture("root-nginx")?,
            "/spec/services/0/image",
            json!(image.trim()),
        )?;
        namespace.apply(&manifest).await?;
        let label = "pod-security.kubernetes.io/enforce=baseline";
        wait_for_reason(
            namespace,
            &manifest,
            "PodsForbidden",
            &["runAsUser: 0", label],
            WAIT_MAX,
        )
        .await?;

        namespace
            .kubectl(&format!(
                "label namespace {} {label} --overwrite",
                namespace.name()
            ))
            .await?;
        answers_until(namespace, "site-front", "first").await?;
        namespace
            .start(&with(
                manifest,
                "/spec/services/0/env/0/value",
                json!("second"),
            )?)
            .await?;
        answers_until(namespace, "site-front", "second")
            .await
            .map(drop)
    })
    .await
}

#[tokio::test]
async fn a_scheduler_never_runs_twice_and_gets_a_new_key_only_on_request() -> Result<()> {
    in_namespace("scheduler", async |namespace| {
        let key = async || {
            namespace
                .kubectl("get secret tasks.key -o go-template={{.data.value|base64decode}}")
                .await
        };
        let manifest = fixture("scheduler")?;
        namespace.start(&manifest).await?;
        let first = key().await?;
        ensure!(first.len() == 64, "the key is '{first}'");
        answers_until(namespace, "tasks-diary", &format!("/{first}")).await?;

        let mut logs = Command::new(built("orlop")?);
        logs.args(["logs", "tasks/clock", "-f", "-n", namespace.name()])
            .env("KUBECONFIG", namespace.cluster.kubeconfig());
        let mut logs = logs.stdout(Stdio::piped()).kill_on_drop(true).spawn()?;
        let mut lines = BufReader::new(logs.stdout.take().context("there is no output")?).lines();
        let mut is_next_line = async |event: &str| {
            let line = timeout(WAIT_MAX, lines.next_line())
                .await??
                .unwrap_or_default();
            ensure!(
                line.ends_with(event),
                "the log has '{line}' instead of '{event}'"
            );
            Ok(())
        };
        is_next_line("start").await?;

        namespace.kubectl("delete secret tasks.key").await?;
        namespace
            .kubectl("delete pod -l app.kubernetes.io/name=clock --wait=false")
            .await?;
        answers_until(namespace, "tasks-diary", &format!("/{first}/end/{first}")).await?;
        let status = wait_for_reason(
            namespace,
            &manifest,
            "ConfigMissing",
            &["Secret/tasks.key"],
            WAIT_MAX,
        )
        .await?;

        let command = status
            .message
            .split('`')
            .find_map(|part| part.strip_prefix("kubectl "));
        namespace
            .kubectl(command.context("the status has no command")?)
            .await?;
        let second = eventually(WAIT_MAX, "there is a key again", key).await?;
        ensure!(second != first, "the key is the same");
        answers_until(
            namespace,
            "tasks-diary",
            &format!("/{first}/end/{first}/end/{second}"),
        )
        .await?;
        for event in ["end", "start", "end", "start"] {
            is_next_line(event).await?;
        }
        namespace.start(&manifest).await.map(drop)
    })
    .await
}
