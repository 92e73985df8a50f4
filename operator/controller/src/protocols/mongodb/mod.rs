//! MongoDB: reads the state of all nodes of a replica set, and sends commands to one of them.

mod connection;
mod state;
mod statistics;

use std::{net::IpAddr, time::Duration};

use anyhow::Context as _;
use bson::{Bson, Document, doc};
use futures::future::join_all;
use orlop_plan::{
    MongoDbSource, MongoDbTask, ReadFailure,
    mongodb::{Command, Node, Reading, SET_NAME, USER},
};
use tokio::time::timeout;

pub(super) use self::statistics::Members;
use self::{
    connection::{Connection, Error},
    state::{Configured, PRIMARY, Status, Users},
};
use super::Perform;
use crate::pollers::Poll;

/// For all questions to one node. It answers them from memory.
const NODE_DEADLINE: Duration = Duration::from_secs(4);
/// Time for which MongoDB may wait for other members during a command.
const WAIT_SECS: i32 = 5;
/// Longer than that wait.
const COMMAND_DEADLINE: Duration = Duration::from_secs(12);

impl Poll for MongoDbSource {
    const INTERVAL: Duration = Duration::from_secs(2);
    const TIMEOUT: Duration = Duration::from_secs(6);

    async fn read(&self, _last: Option<Reading>) -> Result<Reading, ReadFailure> {
        let nodes = self
            .nodes
            .iter()
            .filter_map(|node| Some((node.index, node.ip?)));
        let nodes = nodes.map(|(index, ip)| async move {
            let state = match timeout(NODE_DEADLINE, read(self, ip)).await {
                Ok(state) => state.map_err(ReadFailure::from),
                Err(_) => Err(ReadFailure::Unreachable("no answer in time".to_owned())),
            };
            (index, state.unwrap_or_else(Node::Silent))
        });
        Ok(join_all(nodes).await.into_iter().collect())
    }
}

async fn read(source: &MongoDbSource, ip: IpAddr) -> Result<Node, Error> {
    let mut connection = Connection::to(source, ip).await?;
    let node = state::read(&mut connection).await?;
    connection.keep();
    Ok(node)
}

impl Perform for MongoDbTask {
    async fn perform(&self) -> anyhow::Result<()> {
        let Self {
            source,
            node,
            command,
        } = self;
        let address = source.nodes.iter().find(|it| it.index == *node);
        let ip = address
            .and_then(|it| it.ip)
            .with_context(|| format!("node {node} has no pod"))?;
        let sent = timeout(COMMAND_DEADLINE, async {
            let mut connection = Connection::to(source, ip).await?;
            let Some(request) = request(&mut connection, command).await? else {
                tracing::debug!(?command, node, "the command is no longer due");
                return Ok(());
            };
            connection.send(request).await?;
            tracing::info!(?command, node, "sent a command");
            Ok::<_, Error>(())
        });
        let sent = sent
            .await
            .context("no answer in time")
            .and_then(|it| Ok(it?));
        sent.with_context(|| format!("failed to send {command:?} to node {node} of MongoDB"))
    }
}

/// The command in MongoDB's form. `None` if the node is no longer in the state that the plan has seen.
async fn request(
    connection: &mut Connection,
    command: &Command,
) -> Result<Option<Document>, Error> {
    Ok(match command {
        Command::Initiate { hosts } => {
            let is_empty = state::read(connection).await? == Node::Empty;
            is_empty.then(|| doc! {"replSetInitiate": first_config(hosts)})
        }
        Command::Reconfigure { version, hosts } => {
            let Configured::<Document> { mut config, .. } =
                connection.ask(doc! {"replSetGetConfig": 1}).await?;
            let is_due = i64::from(config.get_i32("version")?) == *version;
            let present = config.get_array_mut("members")?;
            present.truncate(hosts.len());
            let kept = present.len();
            present.extend(members(hosts).skip(kept));
            config.insert("version", version + 1);
            // The primary writes its own term.
            config.remove("term");
            is_due.then(|| doc! {"replSetReconfig": config, "maxTimeMS": WAIT_SECS * 1000})
        }
        Command::StepDown { term } => {
            let status: Status = connection.ask(doc! {"replSetGetStatus": 1}).await?;
            // The first number is the time in which it is no candidate again.
            let request =
                doc! {"replSetStepDown": 2 * WAIT_SECS, "secondaryCatchUpPeriodSecs": WAIT_SECS};
            (status.my_state == PRIMARY && status.term == *term).then_some(request)
        }
        Command::SetUser {
            password,
            fingerprint,
        } => {
            let Users { users } = connection.ask(doc! {"usersInfo": USER}).await?;
            let verb = if users.is_empty() {
                "createUser"
            } else {
                "updateUser"
            };
            Some(doc! {
                verb: USER,
                "pwd": password.reveal(),
                // They allow everything with data and indexes, and nothing with users or members.
                "roles": ["readWriteAnyDatabase", "dbAdminAnyDatabase"],
                "customData": {"credentials": fingerprint},
                "writeConcern": {"w": "majority", "wtimeout": WAIT_SECS * 1000},
            })
        }
    })
}

/// With MongoDB's defaults, the members wait 10 s for a lost primary. A mistaken election costs
/// little, because a candidate first asks whether it would win.
fn first_config(hosts: &[String]) -> Document {
    doc! {
        "_id": SET_NAME,
        "members": members(hosts).collect::<Vec<_>>(),
        "settings": {
            "electionTimeoutMillis": 3000,
            "heartbeatIntervalMillis": 500,
            // Time in which a new primary fetches writes that no majority had. Those of a majority it has.
            "catchUpTimeoutMillis": 1000,
        },
    }
}

fn members(hosts: &[String]) -> impl Iterator<Item = Bson> {
    (0_i32..)
        .zip(hosts)
        .map(|(id, host)| doc! {"_id": id, "host": host}.into())
}
