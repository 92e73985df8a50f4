//! Fields that a user edits in objects that the operator has created.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use kube::{ResourceExt as _, api::DynamicObject};
use orlop_suites::{
    Identity, TestNamespace, WAIT_MAX, differences, eventually,
    field_edits::{FieldEdits, without_history},
    figure_seconds, fixture, in_namespace, normalised, operator_objects, ready_object, soak_value,
};
use serde_json::Value;
use tokio::time::Instant;

/// Edits that are stored in one write. With 1, the operator notices each field by itself.
const EDITS_PER_WRITE: &str = "ORLOP_EDITS_PER_WRITE";
/// How often a field is edited that several objects of one kind have. Once is not enough,
/// because the first Secret with a password is immutable.
const EDITS_PER_FIELD: &str = "ORLOP_EDITS_PER_FIELD";
const DATA_KINDS: [&str; 4] = ["BrokerTier", "CacheTier", "DatabaseTier", "WorkerPool"];

type Objects = BTreeMap<Identity, DynamicObject>;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_edited_field_of_an_application_is_restored() -> Result<()> {
    in_namespace("edited-fields", async |namespace| {
        let platform = fixture("every-service-field")?;
        namespace.start(&platform).await?;
        let edits = FieldEdits {
            name: "edited-fields.services",
            edits_per_write: soak_value(EDITS_PER_WRITE, 8)?,
            edits_per_field: soak_value(EDITS_PER_FIELD, 2)?,
            objects_at_once: 4,
        };
        let objects = operator_objects(namespace).await?;
        let report = edits.run(namespace, objects).await?;
        report.ensure_covers(&[
            ("AppService", "spec/image"),
            ("AppService", "spec/replicas"),
            ("ConfigMap", "data/nginx.conf"),
            ("Deployment", "spec/replicas"),
            ("Deployment", "spec/template/spec/containers/image"),
            (
                "Deployment",
                "spec/template/spec/containers/resources/limits/memory",
            ),
            ("Deployment", "metadata/ownerReferences"),
            ("PodDisruptionBudget", "spec/maxUnavailable"),
            ("Service", "spec/selector"),
            ("Service", "spec/ports/targetPort"),
            ("Service", "metadata/labels/orlop.dev~1owner"),
            ("Service", "metadata/ownerReferences"),
        ])?;
        ready_object(namespace, &platform, WAIT_MAX).await?;
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_edited_field_of_data_services_and_workers_is_restored() -> Result<()> {
    in_namespace("edited-data", async |namespace| {
        let platform = fixture("data-platform")?;
        namespace.start(&platform).await?;
        let (owners, parts) = owners_and_parts(namespace).await?;
        let kinds: Vec<_> = owners.keys().map(Identity::kind).collect();
        ensure!(kinds == DATA_KINDS, "the components are {kinds:?}");

        let edits = FieldEdits {
            name: "edited-fields.data",
            edits_per_write: soak_value(EDITS_PER_WRITE, usize::MAX)?,
            edits_per_field: soak_value(EDITS_PER_FIELD, 2)?,
            objects_at_once: 8,
        };
        let report = edits.run(namespace, owners).await?;
        report.ensure_covers(&[
            ("BrokerTier", "spec/rabbitmq/queues/retry/attempts"),
            ("CacheTier", "spec/valkey/memory"),
            ("DatabaseTier", "spec/postgres/resources/limits/memory"),
            ("DatabaseTier", "spec/deletion"),
            ("DatabaseTier", "metadata/ownerReferences"),
            ("WorkerPool", "spec/concurrency"),
            ("WorkerPool", "spec/handler/http/path"),
        ])?;
        // The operator has applied the edited specs, and must apply the restored ones.
        are_restored(namespace, &parts).await?;

        let (_, now) = owners_and_parts(namespace).await?;
        let now = now.into_iter().filter(|(it, _)| parts.contains_key(it));
        let report = edits.run(namespace, now.collect()).await?;
        report.ensure_covers(&[
            ("ConfigMap", "data/postgresql.conf"),
            ("ConfigMap", "metadata/ownerReferences"),
            ("Deployment", "spec/replicas"),
            ("Deployment", "spec/template/spec/containers/image"),
            ("PodDisruptionBudget", "spec/maxUnavailable"),
            ("Secret", "data/password"),
            ("Secret", "data/uri"),
            ("Secret", "metadata/labels/orlop.dev~1owner-kind"),
            ("Secret", "metadata/ownerReferences"),
            ("Service", "spec/selector"),
            ("Service", "spec/ports/targetPort"),
            ("StatefulSet", "spec/persistentVolumeClaimRetentionPolicy"),
            ("StatefulSet", "spec/replicas"),
            ("StatefulSet", "spec/template/spec/containers/image"),
            ("StatefulSet", "spec/updateStrategy/rollingUpdate/partition"),
            ("StatefulSet", "metadata/labels/orlop.dev~1owner"),
        ])?;
        // Credentials that a data service has stored at its start cannot be edited.
        for key in ["superuser-password", "erlang-cookie", "replica-password"] {
            let path = format!("data/{key}");
            ensure!(!report.covers("Secret", &path), "{key} could be edited");
        }
        are_restored(namespace, &parts).await?;
        let began = Instant::now();
        ready_object(namespace, &platform, WAIT_MAX).await?;
        figure_seconds("edited-fields.data.ready-again", began.elapsed());
        Ok(())
    })
    .await
}

/// The data services and workers, and the objects that the operator has created for them.
async fn owners_and_parts(namespace: &TestNamespace) -> Result<(Objects, Objects)> {
    let objects = operator_objects(namespace).await?.into_iter();
    let (owners, others): (Objects, Objects) =
        objects.partition(|(identity, _)| DATA_KINDS.contains(&identity.kind()));
    let parts = others.into_iter().filter(|(_, object)| {
        let owner = object.labels().get("orlop.dev/owner-kind");
        owner.is_some_and(|kind| DATA_KINDS.contains(&kind.as_str())) && is_applied(object)
    });
    Ok((owners, parts.collect()))
}

/// Whether the operator has applied an object. ControllerRevisions of a StatefulSet have its
/// labels.
fn is_applied(object: &DynamicObject) -> bool {
    let mut entries = object.metadata.managed_fields.iter().flatten();
    entries.any(|entry| {
        let manager = entry.manager.as_deref();
        manager.is_some_and(|manager| manager.starts_with("orlop-"))
    })
}

/// Waits until objects are as they were before.
async fn are_restored(namespace: &TestNamespace, before: &Objects) -> Result<()> {
    eventually(WAIT_MAX, "all objects are restored", async || {
        let now = operator_objects(namespace).await?;
        for (identity, object) in before {
            let now = now.get(identity);
            let now = now.with_context(|| format!("{identity} does not exist"))?;
            let differences = differences(&comparable(object)?, &comparable(now)?);
            ensure!(differences.is_empty(), "{identity}: {differences:#?}");
        }
        Ok(())
    })
    .await
}

fn comparable(object: &DynamicObject) -> Result<Value> {
    Ok(without_history(&normalised(object)?))
}
