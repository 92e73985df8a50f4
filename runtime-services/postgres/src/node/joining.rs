//! What a node does with its volume before Patroni gets it.
//!
//! Patroni makes every standby follow the primary, and discards whatever differs. That is safe while
//! its ConfigMap `<scope>-sync` records which nodes have all confirmed commits. But that record can be
//! lost or replaced, for example when only the claims move to another cluster. So a node whose data is
//! not from the time of the present record does not start Patroni at once:
//!
//! - While the record names no primary, the node reports what its volume has. The operator names the
//!   node with the newest data as the first one, and the others wait for it.
//! - When a primary answers, the node deletes its data if the primary has all of it, and otherwise
//!   moves it aside. Patroni then copies the data of the primary.

use std::{future::pending, time::Duration};

use anyhow::Result;
use orlop_agent::files;
use orlop_contract::postgres::{Patroni, Role};
use tokio::time::sleep;

use super::{
    Node,
    kubernetes::{Api, Record},
};
use crate::{
    copies::{self, DataCopy},
    volume::Volume,
};

/// File on the volume with the UID of the record under which the node got its data.
const JOINED_FILE: &str = "patroni.uid";
/// Pause between two readings of the record.
const PAUSE: Duration = Duration::from_secs(1);
/// The same while the node runs.
const PAUSE_WHILE_RUNNING: Duration = Duration::from_secs(30);

/// Waits until Patroni may start. Returns whether this node must create the database if its volume is
/// empty. It has no deadline, because the status of the database says what it waits for.
pub(super) async fn join(node: &Node, cluster: &Patroni) -> Result<bool> {
    let api = Api::new(cluster)?;
    loop {
        match api.record().await {
            Ok(record) if may_start(node, cluster, &record).await? => {
                // Both change at once, so the operator cannot miss data that was just set aside.
                let old_data = node.volume.old_data()?;
                node.status.send_modify(|status| {
                    (status.state.content, status.state.old_data) = (None, old_data);
                });
                files::write(node.volume.file(JOINED_FILE), &record.uid)?;
                return Ok(record.writer.is_none() && !record.has_database);
            }
            Ok(_) => (),
            Err(error) => {
                let error = format!("{error:#}");
                tracing::warn!(error, "failed to read Patroni's ConfigMaps");
            }
        }
        sleep(PAUSE).await;
    }
}

/// Joins a record that was created again while the node runs, as soon as it names the node in its present role.
/// Otherwise each node would copy all data at its next start, perhaps months after the ConfigMaps were deleted.
pub(super) async fn follow_record(node: &Node) -> Result<!> {
    let Some(cluster) = &node.config.patroni else {
        return pending().await;
    };
    let (api, name) = (Api::new(cluster)?, &node.config.name);
    let join_again = async || {
        let record = api.record().await?;
        let is_named = match node.role() {
            Role::Primary => record.writer.as_ref() == Some(name),
            Role::Standby => record.voters.contains(name),
            Role::Detached | Role::Down => false,
        };
        if is_named && !has_joined(&node.volume, &record)? {
            files::write(node.volume.file(JOINED_FILE), &record.uid)?;
            tracing::info!("joined Patroni's new ConfigMaps");
        }
        anyhow::Ok(())
    };
    loop {
        sleep(PAUSE_WHILE_RUNNING).await;
        if let Err(error) = join_again().await {
            let error = format!("{error:#}");
            tracing::warn!(
                error,
                "failed to compare the volume with Patroni's ConfigMaps"
            );
        }
    }
}

async fn may_start(node: &Node, cluster: &Patroni, record: &Record) -> Result<bool> {
    let (volume, name) = (&node.volume, &node.config.name);
    let Some(writer) = &record.writer else {
        let is_first = record.first.as_ref() == Some(name);
        if !is_first && node.status.borrow().state.content.is_none() {
            let content = copies::content(volume).await;
            tracing::info!(%content, "waiting for the node with the newest data");
            node.status
                .send_modify(|status| status.state.content = Some(content));
        }
        return Ok(is_first);
    };
    if !volume.has_data() || has_joined(volume, record)? {
        return Ok(true);
    }
    let Some(primary) = DataCopy::of_primary(cluster).await else {
        // A node that the record names has followed the primary since the record was made. It may be
        // the only one that can become the next primary.
        return Ok(writer == name || record.voters.contains(name));
    };
    if DataCopy::of_volume(volume)
        .await
        .is_some_and(|own| primary.replaces(&own))
    {
        tracing::info!("the data of the primary is newer, and is copied");
        volume.remove_data()?;
    } else {
        let name = volume.set_aside()?;
        tracing::warn!(
            name,
            "the primary may lack a part of this node's data, which is set aside"
        );
    }
    Ok(true)
}

fn has_joined(volume: &Volume, record: &Record) -> Result<bool> {
    let file = volume.file(JOINED_FILE);
    // Orlop 0.2.0 has written the UID of the other ConfigMap.
    Ok(file.exists() && [&record.uid, &record.config_uid].contains(&&files::read(&file)?))
}
