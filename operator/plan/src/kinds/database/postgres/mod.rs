//! PostgreSQL as the engine of a database.
//!
//! Each node is a StatefulSet with one pod, in which `orlop-postgres-agent` runs PostgreSQL. With
//! standbys, Patroni elects the primary. A backup server beside the nodes archives the log and makes
//! the backups. None of that needs the operator, which only changes the set of nodes, restarts them
//! in a safe order, and executes Restores.

mod binding;
mod build;
mod catch_up;
mod entry_point;
pub(super) mod external;
mod first_node;
mod flows;
mod login;
mod names;
mod nodes;
mod pass;
mod patroni;
mod plan;
mod restoring;
mod runner;
mod settings;
mod shared_parameters;
mod stage;
mod status;
mod validate;

pub use self::{login::DatabaseLogin, names::Names};
pub(super) use self::{
    pass::Pass,
    plan::plan,
    validate::{ValidatedPostgres, validate},
};
use super::{
    backup::{Backups, server},
    keys::Keys,
    lasting_records,
};
use crate::{AgentsSource, Needs, ObjectName, Sources, kube::pod_status};

/// The Secrets and the claims of the nodes and of the backups.
pub(super) fn unwatched(pass: Pass<'_>) -> Vec<ObjectName> {
    let own = [
        pass.tier.object_name(entry_point::STATEMENTS),
        pass.names().keys(),
        pass.tier.auth_copy(),
    ];
    let stores = pass.postgres.backup.iter().map(|backup| &backup.store);
    let mut all = ObjectName::secrets(own.into_iter().chain(stores.flat_map(server::secrets)));
    let nodes = (0..=pass.postgres.standbys).chain(pass.existing());
    let pods = nodes.map(|node| pass.names().pod(node));
    all.extend(pass.postgres.volumes.claims(pods, pass.observed));
    all.extend(first_node::claims(pass));
    let possible = Names::indices().map(|node| pass.names().pod(node));
    all.extend(lasting_records::claims_to_read(
        possible,
        &pass.postgres.recorded,
        pass.observed,
    ));
    all.extend(restoring::claim(pass));
    all.extend(pass.backups().and_then(Backups::claim_name));
    all
}

pub(super) fn needs(pass: Pass<'_>) -> Needs {
    let (tier, names) = (pass.tier, pass.names());
    let services = [tier.name.clone(), names.read(), names.backup()];
    let domain = &pass.postgres.cluster_domain;
    let address = |node| Some((node, pod_status::address(pass.pod(node)?)?));
    let agents = runner::agent_image(pass).map(|_| AgentsSource {
        nodes: pass.with_pods().filter_map(address).collect(),
        store: pass.backups().map(|_| pass.host(&names.backup())),
        ..AgentsSource::default()
    });
    Needs {
        certificate: Keys::missing_certificate(
            tier,
            &names.keys(),
            &services,
            domain,
            pass.observed,
        ),
        ..Sources {
            agents,
            ..Sources::default()
        }
        .into()
    }
}
