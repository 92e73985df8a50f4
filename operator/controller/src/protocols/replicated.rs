//! A cache without shards: reads its nodes and Sentinels, and sends commands to one of them.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context as _, ensure};
use orlop_plan::{
    ReadFailure, ReplicatedSource, ReplicatedTask, ValkeySource,
    cache::{
        reading::State,
        replicated::{self, Action, NodeView, Reading, SentinelView},
    },
};
use redis::{cmd, pipe};
use tokio::time::timeout;

use super::{
    Perform,
    valkey::{
        connection::{Connection, REFUSED, connect},
        nodes::{self, Asked, Connections, NODE_DEADLINE, Nodes},
    },
};
use crate::pollers::{Last, Poll, Repeat};

impl Poll for ReplicatedSource {
    type Kept = Connections;

    const INTERVAL: Duration = ValkeySource::INTERVAL;
    const TIMEOUT: Duration = ValkeySource::TIMEOUT;
    const REPEAT: Repeat = ValkeySource::REPEAT;

    fn has_gone_silent(&self, last: Option<&Reading>, new: &Reading) -> bool {
        nodes::has_gone_silent(last.map(|last| &last.nodes), &new.nodes)
            || nodes::has_gone_silent(last.map(|last| &last.sentinels), &new.sentinels)
    }

    async fn read(
        &self,
        kept: &mut Self::Kept,
        _last: impl Last<Reading>,
    ) -> Result<Reading, ReadFailure> {
        Ok(read(self, kept).await)
    }
}

impl Perform for ReplicatedTask {
    /// Sends the command only if a new reading leads to it too.
    async fn perform(&self) -> anyhow::Result<()> {
        let Self {
            source,
            shape,
            formation,
            action,
        } = self;
        let fresh = read(source, &Connections::default()).await;
        let step = replicated::step(shape, &fresh, formation.as_ref());
        if !step.actions.contains(action) {
            tracing::debug!(%action, "the command is no longer due");
            return Ok(());
        }
        let sent = timeout(NODE_DEADLINE, send(source, action)).await;
        sent.context("no answer in time")
            .flatten()
            .with_context(|| format!("failed to {action}"))?;
        tracing::info!(%action, "sent a command");
        Ok(())
    }
}

async fn read(source: &ReplicatedSource, kept: &Connections) -> Reading {
    let (nodes, sentinels) = futures::join!(
        nodes::read(&source.nodes, kept, ask_node),
        nodes::read(&source.sentinels, kept, ask_sentinel)
    );
    Reading {
        nodes: note_ends(nodes),
        sentinels: note_ends(sentinels),
    }
}

/// A refused connection shows that no process runs, unlike silence.
fn note_ends<View>(mut all: Nodes<View>) -> Nodes<View> {
    for node in all.values_mut() {
        if matches!(&node.state, State::Unreachable(why) if why == REFUSED) {
            node.state = State::Absent;
        }
    }
    all
}

async fn ask_node(mut connection: Connection) -> Asked<NodeView> {
    let mut info = cmd("INFO");
    info.arg(&["server", "memory", "persistence", "replication", "keyspace"]);
    let info: String = info.query_async(&mut connection).await?;
    let view = NodeView::parse(&info).transpose();
    Ok((connection, view.map_or(State::Loading, nodes::state)))
}

async fn ask_sentinel(mut connection: Connection) -> Asked<SentinelView> {
    let mut requests = pipe();
    requests
        .cmd("INFO")
        .arg("server")
        .cmd("SENTINEL")
        .arg("MASTERS");
    let (info, primaries): (String, Vec<BTreeMap<String, String>>) =
        requests.query_async(&mut connection).await?;
    let view = SentinelView::parse(&info, &primaries);
    Ok((connection, nodes::state(view)))
}

async fn send(source: &ReplicatedSource, action: &Action) -> anyhow::Result<()> {
    let servers = if action.command.is_for_sentinel() {
        &source.sentinels
    } else {
        &source.nodes
    };
    let mut connection = connect(servers, action.address).await?;
    let info: String = cmd("INFO")
        .arg("server")
        .query_async(&mut connection)
        .await?;
    ensure!(
        info.contains(&action.run_id),
        "another process has its address"
    );
    let mut requests = pipe();
    for words in action.command.requests(source) {
        requests.add_command(redis::Cmd::new()).arg(words);
    }
    Ok(requests.exec_async(&mut connection).await?)
}
