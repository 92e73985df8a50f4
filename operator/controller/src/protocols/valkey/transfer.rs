//! Moves of slots that need more than one command.

use std::time::Duration;

use orlop_plan::{
    ValkeySource,
    cache::{action::Transfer, reading::NodeId},
};
use redis::{RedisResult, cmd};
use tokio::time::Instant;

use super::connection::Connection;

/// Deadline of one action. It allows for one `MIGRATE` that begins at the end of [`TURN`].
pub(super) const DEADLINE: Duration = Duration::from_secs(8);
/// Time after which no further keys are moved. The next pass continues.
const TURN: Duration = Duration::from_secs(1);
/// Longest silence of the target. The source serves no client during a `MIGRATE`, and must answer
/// other nodes within `cluster-node-timeout`.
const MIGRATE_TIMEOUT_MS: u32 = 3_000;
/// Keys of one `MIGRATE`.
const KEYS_MAX: usize = 64;

/// Connections to the two primaries of a move.
pub(super) struct Connections<'a> {
    pub(super) source: &'a mut Connection,
    pub(super) target: Connection,
}

impl Connections<'_> {
    /// Functions belong to no slot, so no move copies them.
    pub(super) async fn copy_functions(&mut self) -> RedisResult<()> {
        let functions: Vec<u8> = cmd("FUNCTION").arg("DUMP").query_async(self.source).await?;
        let mut restore = cmd("FUNCTION");
        restore.arg("RESTORE").arg(functions).arg("REPLACE");
        restore.exec_async(&mut self.target).await
    }

    /// Moves slots in the order of <https://valkey.io/commands/cluster-setslot/>. Each command can
    /// be repeated, so an interrupted move of a slot starts again with its first command.
    pub(super) async fn move_keys(
        &mut self,
        cache: &ValkeySource,
        source_id: &NodeId,
        transfer: &Transfer,
    ) -> RedisResult<()> {
        let end = Instant::now() + TURN;
        let target_id = &transfer.target.id;
        // From the end, so that the slots of the source remain one range.
        for slot in (transfer.slots.first()..=transfer.slots.last()).rev() {
            set_slot(&mut self.target, slot, "IMPORTING", source_id).await?;
            set_slot(self.source, slot, "MIGRATING", target_id).await?;
            while self.move_some_keys(cache, transfer, slot).await? {
                if Instant::now() >= end {
                    return Ok(());
                }
            }
            set_slot(&mut self.target, slot, "NODE", target_id).await?;
            set_slot(self.source, slot, "NODE", target_id).await?;
            if Instant::now() >= end {
                break;
            }
        }
        Ok(())
    }

    /// Returns whether the slot had keys on the source.
    async fn move_some_keys(
        &mut self,
        cache: &ValkeySource,
        transfer: &Transfer,
        slot: u16,
    ) -> RedisResult<bool> {
        let mut list = cmd("CLUSTER");
        list.arg("GETKEYSINSLOT").arg(slot).arg(KEYS_MAX);
        let keys: Vec<Vec<u8>> = list.query_async(self.source).await?;
        if keys.is_empty() {
            return Ok(false);
        }
        let mut migrate = cmd("MIGRATE");
        migrate
            .arg(transfer.target.address.to_string())
            .arg(cache.port);
        // After a timeout a key may be on both nodes. Clients have used that of the source since.
        migrate
            .arg("")
            .arg(0)
            .arg(MIGRATE_TIMEOUT_MS)
            .arg("REPLACE");
        migrate
            .arg("AUTH2")
            .arg(&cache.user)
            .arg(cache.password.reveal());
        migrate
            .arg("KEYS")
            .arg(keys)
            .exec_async(self.source)
            .await?;
        Ok(true)
    }
}

async fn set_slot(
    connection: &mut Connection,
    slot: u16,
    state: &str,
    node: &NodeId,
) -> RedisResult<()> {
    let mut command = cmd("CLUSTER");
    command
        .arg("SETSLOT")
        .arg(slot)
        .arg(state)
        .arg(node.as_str());
    command.exec_async(connection).await
}
