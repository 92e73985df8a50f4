//! Reads everything that the plan for an object needs, without interpretation.

use std::sync::Arc;

use anyhow::Context as _;
use futures::future::join3;
use k8s_openapi::api::core::v1::Pod;
use kube::{Client, api::ListParams};
use orlop_crds::Restore;
use orlop_plan::{
    Entropy, Kind, ObjectName, Observed, Owner, Reconcile as _, Reconciler, Surroundings,
    application_of, pod_owners,
};

use crate::{
    certificate,
    client::{CallError, call},
    controller::Context,
    events::{mount_failures, probe_events, refusals},
    informers::{Informers, Watched},
    key::{ObjectKey, Reader},
    kinds::Primary,
    untyped,
    unwatched::Read,
};

/// Pods in one answer of the API server, which is less than one megabyte.
const PODS_PER_PAGE: u32 = 100;

/// Reads the state for one pass.
///
/// The informers have most of it, and the pollers have the state of data services. Only events,
/// Secrets, PersistentVolumeClaims, the ConfigMaps of users, the pods of other owners and nodes are
/// read from the API server. The Secrets, claims and ConfigMaps come from `earlier` if it has them.
///
/// # Errors
/// An object that cannot be read. Without a Secret the plan would create new credentials.
pub(crate) async fn observe<K: Primary>(
    object: &K,
    reconciler: &Reconciler<'_, K>,
    context: &Context,
    earlier: Option<Read>,
) -> anyhow::Result<(Observed, Read)> {
    let Context {
        client,
        informers,
        queues,
        pollers,
        ..
    } = context;
    let reader = (K::KIND, ObjectKey::of(object.meta()));
    let namespace = &reader.1.namespace;
    let owner = Owner {
        kind: K::KIND.as_str(),
        name: &reader.1.name,
        namespace,
        uid: object.meta().uid.as_deref().unwrap_or_default(),
    };

    let mut references = reconciler.references();
    queues.set_references(&reader, references.clone());
    let children = K::CHILDREN.iter();
    let children = children.flat_map(|kind| informers.of_owner(*kind, &owner));
    let quotas = informers.store().in_namespace(namespace);
    let mut observed = Observed {
        pods: of_owner(informers, &owner),
        endpoint_slices: of_owner(informers, &owner),
        quotas: quotas.into_iter().map(Arc::unwrap_or_clone).collect(),
        restores: restores(informers, &reader),
        entropy: Entropy::new(rand::random()),
        ..Observed::of_owner(children, &owner)
    };
    add_surroundings(&mut observed, object, informers);
    observed.cluster = context.cluster.read(&observed).await?;
    for name in &references {
        if let Some(object) = informers.get(name.kind, &ObjectKey::named(name, namespace)) {
            observed.add(object, &owner);
        }
    }
    let mut unwatched = reconciler.unwatched(&observed);
    unwatched.extend(reconciler.recorded_secrets());
    // The passes that write them wake their readers.
    references.extend(unwatched.iter().cloned());
    queues.set_references(&reader, references);
    let read = Read::of(client, namespace, unwatched, earlier).await?;
    for object in &read.objects {
        observed.add(object.clone(), &owner);
    }
    let needs = reconciler.needs(&observed);
    let certificate = needs.certificate.map(certificate::generate).transpose();
    observed.certificate = certificate.context("failed to generate a certificate")?;
    if needs.pods_with_claims {
        observed.pods_with_claims = pods_with_claims(client, namespace).await?;
    }
    (
        (observed.probe_failures, observed.probe_kills),
        observed.mount_failures,
        observed.refusals,
    ) = join3(
        probe_events(client, namespace, &observed.pods),
        mount_failures(client, namespace, &observed.pods),
        refusals(client, namespace, &observed.children, &observed.pods),
    )
    .await;
    observed.snapshots = pollers.snapshots(&reader, needs.sources);
    Ok((observed, read))
}

fn add_surroundings<K: Primary>(observed: &mut Observed, object: &K, informers: &Informers) {
    let ObjectKey { namespace, name } = &ObjectKey::of(object.meta());
    let application = application_of(K::KIND, object.meta());
    observed.surroundings = Surroundings {
        environment: informers.store().get(&ObjectKey::new(namespace, namespace)),
        application: application
            .and_then(|it| informers.store().get(&ObjectKey::new(namespace, &it))),
        ..Surroundings::default()
    };
    if !object.needs_neighbours() {
        return;
    }
    observed.surroundings.neighbours = informers.neighbours(namespace);
    let owners = if K::KIND == Kind::AppPlatform {
        pod_owners(name, observed)
    } else {
        observed.surroundings.deployments = informers.store().in_namespace(namespace);
        None
    };
    let pods_of = |ObjectName { kind, name }: &ObjectName| {
        informers.store().of_owner(&Owner {
            kind: kind.as_str(),
            name,
            namespace,
            uid: "",
        })
    };
    observed.surroundings.pods = match owners {
        Some(owners) => owners.iter().flat_map(pods_of).collect(),
        None => informers.store().in_namespace(namespace),
    };
}

/// The Restores that this object executes.
fn restores(informers: &Informers, (kind, key): &Reader) -> Vec<Restore> {
    let target = Some(ObjectName::new(*kind, &key.name));
    let restores = informers.store::<Restore>().in_namespace(&key.namespace);
    let own = restores.into_iter().filter(|it| it.target() == target);
    own.map(Arc::unwrap_or_clone).collect()
}

/// Lists the pods of the namespace that have not ended, and keeps those with a claim.
async fn pods_with_claims(client: &Client, namespace: &str) -> Result<Vec<Pod>, CallError> {
    let api = untyped::api_of::<Pod>(client, namespace);
    let parameters = ListParams::default().fields("status.phase!=Succeeded,status.phase!=Failed");
    let mut parameters = parameters.limit(PODS_PER_PAGE);
    let has_claim = |pod: &Pod| {
        let mut volumes = pod.spec.iter().flat_map(|pod| &pod.volumes).flatten();
        volumes.any(|volume| volume.persistent_volume_claim.is_some())
    };
    let mut pods = Vec::new();
    loop {
        let page = call(api.list(&parameters)).await?;
        for pod in page.items {
            pods.extend(Some(untyped::decode(pod)?).filter(has_claim));
        }
        match page.metadata.continue_.filter(|token| !token.is_empty()) {
            Some(token) => parameters = parameters.continue_token(&token),
            None => return Ok(pods),
        }
    }
}

fn of_owner<T: Watched>(informers: &Informers, owner: &Owner<'_>) -> Vec<T> {
    let objects = informers.store().of_owner(owner);
    objects.into_iter().map(Arc::unwrap_or_clone).collect()
}
