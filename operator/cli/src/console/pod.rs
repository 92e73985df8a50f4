//! The pod of `orlop run`, as a copy of a revision's pod.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::core::v1::{Pod, PodSpec, PodStatus, PodTemplateSpec},
    apimachinery::pkg::apis::meta::v1::OwnerReference,
};
use orlop_plan::labels;

use super::Args;

/// Returns the pod and the name of its main container.
///
/// It has the labels of a migration, so no Service and no disruption budget selects it, and it may run beside a
/// single instance. It is deleted with the service or the pool, but outlives the revision.
pub(super) fn like(
    template: PodTemplateSpec,
    owners: Vec<OwnerReference>,
    args: &Args,
    has_terminal: bool,
) -> Option<(Pod, String)> {
    let (mut metadata, mut spec) = (template.metadata?, template.spec?);
    let own = metadata.labels.as_mut()?;
    own.retain(|label, _| label != labels::REVISION && label != labels::NAME);
    empty_claims_for_one_writer(&mut spec, own);
    own.insert(labels::JOB.to_owned(), "run".to_owned());
    metadata.generate_name = Some(format!("{}-run-", own.get(labels::OWNER_NAME)?));
    metadata.owner_references = Some(owners);
    for owner in metadata.owner_references.iter_mut().flatten() {
        owner.block_owner_deletion = None;
    }
    spec.topology_spread_constraints = None;
    spec.restart_policy = Some("Never".to_owned());
    spec.active_deadline_seconds = args.timeout.as_secs().max(1).try_into().ok();

    let main = spec.containers.first_mut()?;
    // Kubernetes would replace `$(NAME)` and `$$`.
    let words = Some(
        args.command
            .iter()
            .map(|word| word.replace('$', "$$"))
            .collect(),
    );
    (main.command, main.args) = if args.keep_entrypoint {
        (None, words)
    } else {
        (words, None)
    };
    (
        main.startup_probe,
        main.readiness_probe,
        main.liveness_probe,
    ) = (None, None, None);
    (main.lifecycle, main.ports) = (None, None);
    (main.stdin, main.stdin_once, main.tty) = (Some(true), Some(true), Some(has_terminal));
    let container = main.name.clone();
    Some((
        Pod {
            metadata,
            spec: Some(spec),
            status: None,
        },
        container,
    ))
}

/// A claim for one writer gets no second one. Its folder is empty and read-only instead, so that nothing that the
/// command writes there is silently lost. Init containers would fail on it.
fn empty_claims_for_one_writer(spec: &mut PodSpec, pod_labels: &mut BTreeMap<String, String>) {
    // The anti-affinity names these claims. An affinity is for a shared one, and stays.
    let apart = spec
        .affinity
        .as_mut()
        .and_then(|affinity| affinity.pod_anti_affinity.take());
    let apart = apart.iter();
    let terms = apart
        .flat_map(|apart| &apart.required_during_scheduling_ignored_during_execution)
        .flatten();
    let guarded: Vec<_> = terms
        .filter_map(|term| term.label_selector.as_ref()?.match_labels.as_ref())
        .collect();
    for volume in spec.volumes.iter_mut().flatten() {
        let has_one_writer = |claim: &str| {
            guarded
                .iter()
                .any(|selector| selector.contains_key(&labels::writer_of(claim)))
        };
        if let Some(claim) = volume
            .persistent_volume_claim
            .take_if(|claim| has_one_writer(&claim.claim_name))
        {
            eprintln!(
                "the claim {} allows one writer and is left out: `kubectl exec` reaches its files",
                claim.claim_name
            );
            pod_labels.remove(&labels::writer_of(&claim.claim_name));
            volume.empty_dir.get_or_insert_default();
            if let Some(further) = &mut spec.init_containers {
                further.retain(|container| {
                    container
                        .volume_mounts
                        .iter()
                        .flatten()
                        .all(|mount| mount.name != volume.name)
                });
            }
            let mounts = spec
                .containers
                .iter_mut()
                .flat_map(|container| &mut container.volume_mounts)
                .flatten();
            for mount in mounts.filter(|mount| mount.name == volume.name) {
                mount.read_only = Some(true);
            }
        }
    }
}

/// What Kubernetes says about a pod that does not run.
pub(super) fn obstacle(status: &PodStatus) -> Option<String> {
    let containers = status
        .init_container_statuses
        .iter()
        .chain(&status.container_statuses)
        .flatten();
    let of_containers = containers.filter_map(|container| {
        let state = container.state.as_ref()?;
        let failed = state.terminated.as_ref().filter(|end| end.exit_code != 0);
        let failed = failed.map(|end| {
            format!(
                "'{}' has exited with code {}",
                container.name, end.exit_code
            )
        });
        failed.or_else(|| state.waiting.as_ref()?.message.clone())
    });
    let scheduled = status
        .conditions
        .iter()
        .flatten()
        .filter(|condition| condition.type_ == "PodScheduled");
    let mut others =
        of_containers.chain(scheduled.filter_map(|condition| condition.message.clone()));
    status.message.clone().or_else(|| others.next())
}
