//! The files of a shared volume come back with their owner and their rights, without root.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use orlop_crds::restore::RestorePhase;
use orlop_suites::{
    TestNamespace, WAIT_MAX, ZONE,
    database::{
        Database,
        bucket::{Bucket, KEY, PASSPHRASE},
    },
    eventually, fixture, get, in_namespace, readiness, wait_for_reason,
};
use serde_json::json;

#[tokio::test]
async fn private_files_return_after_a_mistake_and_after_the_loss_of_their_claim() -> Result<()> {
    in_namespace("volume-backups", async |namespace| {
        let application = fixture("uploads")?;
        namespace.start(&application).await?;
        answers(namespace, "/add/first", "first").await?;
        volume(namespace, "backup --name early").await?;
        answers(namespace, "/add/second", "first second").await?;
        volume(namespace, "restore --backup early --name back --yes").await?;
        answers(namespace, "/", "first").await?;
        volume(namespace, "restore --undo back --yes").await?;
        answers(namespace, "/", "first second").await?;

        volume(namespace, "backup").await?;
        namespace
            .kubectl("delete pvc,pods --wait=false --selector=orlop.dev/role!=backup")
            .await?;
        wait_for_reason(
            namespace,
            &application,
            "DataConflict",
            &["is being deleted"],
            WAIT_MAX,
        )
        .await?;
        namespace
            .kubectl("delete pods --selector=orlop.dev/role=backup")
            .await?;
        wait_for_reason(
            namespace,
            &application,
            "DataConflict",
            &["orlop volume restore"],
            WAIT_MAX,
        )
        .await?;
        let too_early = json!({"to": {"time": "2020-01-01T00:00:00Z"}});
        Database::of(namespace, "app.files")
            .restore("too-early", too_early, RestorePhase::Refused)
            .await?;
        ensure!(
            namespace
                .kubectl("get pvc app.files --ignore-not-found")
                .await?
                .is_empty()
        );
        volume(namespace, "restore --yes").await?;
        let state = readiness(&namespace.start(&application).await?)?.to_string();
        ensure!(state.contains("was lost"), "{state}");
        answers(namespace, "/", "first second").await
    })
    .await
}

#[tokio::test]
async fn the_old_name_of_a_volume_has_backups_whenever_a_revision_writes_to_it() -> Result<()> {
    in_namespace("volume-renamed", async |namespace| {
        let mut application = fixture("uploads")?;
        application["spec"]["release"] = json!({"drain": "1s", "keepOld": "0s"});
        namespace.start(&application).await?;
        shows(namespace, |status| status.contains("last backup")).await?;
        answers(namespace, "/add/first", "first").await?;

        let spec = &mut application["spec"];
        spec["volumes"] = json!([{"name": "media", "size": "128Mi"}]);
        spec["services"][0]["volumes"][0]["shared"]["name"] = json!("media");
        namespace.start(&application).await?;
        volume(namespace, "restore media --from app.files --yes").await?;
        answers(namespace, "/", "first").await?;
        let without_old_name = |status: &str| !status.contains("app.files");
        shows(namespace, without_old_name).await?;

        orlop(namespace, "release undo web").await?;
        shows(namespace, |status| {
            status.contains("mounted by AppService/app-web")
        })
        .await?;
        volume(namespace, "backup files").await?;
        let log = orlop(namespace, "logs app/files-files-backup").await?;
        ensure!(log.contains("app-files-files-backup"), "{log}");
        answers(namespace, "/add/second", "first second").await?;

        application["spec"]["services"][0]["env"] = json!([{"name": "TRY", "value": "2"}]);
        namespace.start(&application).await?;
        shows(namespace, without_old_name).await?;
        namespace
            .kubectl("wait deployment/app-files-files-backup --for=delete --timeout=55s")
            .await?;
        answers(namespace, "/", "first").await?;
        volume(namespace, "restore --from app.files --name again --yes").await?;
        answers(namespace, "/", "first second").await
    })
    .await
}

#[tokio::test]
async fn a_service_returns_to_its_files_if_it_gets_a_shared_volume_of_another_zone() -> Result<()> {
    in_namespace("volume-zones", async |namespace| {
        let mut application = fixture("uploads")?;
        let spec = &mut application["spec"];
        let own = json!({"name": "media", "path": "/media", "claim": {"size": "128Mi"}});
        let (mut web, mut other) = (spec["services"][0].clone(), spec["services"][0].take());
        (web["volumes"], web["nodeSelector"]) = (json!([own]), json!({ZONE: "zone-1"}));
        (other["name"], other["nodeSelector"]) = (json!("other"), json!({ZONE: "zone-2"}));
        spec["services"] = json!([web, other]);
        spec["volumes"] = json!([{"name": "files", "size": "128Mi"}]);
        namespace.start(&application).await?;
        answers(namespace, "/add/first", "first").await?;

        let beside =
            |name| json!([own, {"name": "more", "path": "/more", "shared": {"name": name}}]);
        let web = &mut application["spec"]["services"][0];
        web["volumes"] = beside("files");
        web.as_object_mut()
            .context("the service is no object")?
            .remove("nodeSelector");
        namespace.apply(&application).await?;
        let facts = ["no node reaches all its volumes", "app.files"];
        wait_for_reason(namespace, &application, "ReleaseHeld", &facts, WAIT_MAX).await?;
        answers(namespace, "/", "first").await?;

        // A new volume is created in the right zone, even while the service has no pod.
        let spec = &mut application["spec"];
        spec["volumes"] =
            json!([{"name": "files", "size": "128Mi"}, {"name": "near", "size": "128Mi"}]);
        spec["services"][0]["volumes"] = beside("near");
        spec["services"][0]["replicas"] = json!(0);
        namespace.apply(&application).await?;
        namespace
            .kubectl(
                "wait pvc/app.near --for=create --for=jsonpath={.status.phase}=Bound --timeout=55s",
            )
            .await?;
        application["spec"]["services"][0]["replicas"] = json!(1);
        namespace.start(&application).await?;
        answers(namespace, "/", "first").await
    })
    .await
}

#[tokio::test]
#[ignore = "needs a server for buckets: cargo xtask soak database"]
async fn a_bucket_brings_the_files_to_a_new_application_before_its_first_start() -> Result<()> {
    in_namespace("volume-bucket", async |namespace| {
        let (bucket, mut application) = (Bucket::start(namespace).await?, fixture("uploads")?);
        application["spec"]["volumes"][0]["deletion"] = json!("Delete");
        application["spec"]["volumes"][0]["backup"] =
            json!({"store": bucket.store("/files"), "restoreDrill": {"schedule": "@yearly"}});
        bucket.give_keys(namespace, "wrong", PASSPHRASE).await?;
        namespace.start(&application).await?;
        shows(namespace, |status| status.contains("CredentialsRefused")).await?;
        bucket.give_keys(namespace, KEY, PASSPHRASE).await?;
        answers(namespace, "/add/first", "first").await?;
        let files = Database::of(namespace, "app.files");
        files.back_up("last").await?;
        namespace
            .kubectl("create job drill --from=cronjob/app-files-files-drill")
            .await?;
        namespace
            .kubectl("wait job/drill --for=condition=Complete --timeout=55s")
            .await?;

        namespace.kubectl("delete appplatform app").await?;
        namespace.no_pod_is_left().await?;
        files.request_restore("moved", json!({})).await?;
        namespace.start(&application).await?;
        answers(namespace, "/start", "first").await?;
        shows(namespace, |status| {
            status.contains("True") && status.contains("Restore/moved")
        })
        .await?;

        answers(namespace, "/add/second", "first second").await?;
        namespace.kubectl("delete restore moved").await?;
        volume(namespace, "restore --confirm moved").await?;
        shows(namespace, |status| !status.contains("Restore/moved")).await?;
        answers(namespace, "/", "first second").await
    })
    .await
}

async fn volume(namespace: &TestNamespace, line: &str) -> Result<String> {
    orlop(namespace, &format!("volume {line}")).await
}

async fn orlop(namespace: &TestNamespace, line: &str) -> Result<String> {
    let mut orlop = tokio::process::Command::new(orlop_suites::built("orlop")?);
    orlop.args(line.split(' ')).args(["-n", namespace.name()]);
    namespace.cluster.run(orlop, line, WAIT_MAX).await
}

async fn shows(namespace: &TestNamespace, is_expected: impl Fn(&str) -> bool) -> Result<()> {
    eventually(
        WAIT_MAX,
        "the status of the volume is as expected",
        async || {
            let status = volume(namespace, "status").await?;
            ensure!(is_expected(&status), "{status}");
            Ok(())
        },
    )
    .await
}

async fn answers(namespace: &TestNamespace, path: &str, files: &str) -> Result<()> {
    let web = SocketAddr::new(namespace.service_ip("app-web").await?, 80);
    eventually(WAIT_MAX, "the program answers", async || {
        get(web, "/").await
    })
    .await?;
    let found = get(web, path).await?.body;
    ensure!(found == files, "{path} has '{found}'");
    Ok(())
}
