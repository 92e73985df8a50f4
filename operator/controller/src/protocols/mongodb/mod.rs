//! MongoDB: reads the state of all nodes of a database, and sends commands to one of them.

mod connection;
mod router;
mod state;
mod statistics;

use std::{net::IpAddr, time::Duration};

use anyhow::Context as _;
use bson::{Bson, Document, doc};
use futures::future::join_all;
use orlop_plan::{
    MongoDbSource, MongoDbTask, ReadFailure,
    mongodb::{Address, Command, Node, Part, Reading, Role, USER},
};
use tokio::time::timeout;

pub(super) use self::statistics::Members;
use self::{
    connection::{Connection, Error},
    state::{Configured, PRIMARY, Status},
};
use super::Perform;
use crate::pollers::{Last, Poll, Repeat};

/// For all questions to one node. It answers them from memory.
const NODE_DEADLINE: Duration = Duration::from_secs(4);
/// Time for which MongoDB may wait for other members during a command.
const WAIT_SECS: i32 = 5;
/// Longer than that wait.
const COMMAND_DEADLINE: Duration = Duration::from_secs(12);

impl Poll for MongoDbSource {
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(2);
    const TIMEOUT: Duration = Duration::from_secs(6);
    const REPEAT: Repeat = Repeat::OnceAtStart;

    fn has_gone_silent(&self, _last: Option<&Reading>, new: &Reading) -> bool {
        let mut members = new.sets.values().flat_map(|set| set.values());
        let has_routers = self.nodes.iter().any(|node| node.part == Part::Routers);
        members.any(|member| matches!(member, Node::Silent(_)))
            || (has_routers && new.cluster.is_none())
    }

    async fn read(&self, (): &mut (), _last: impl Last<Reading>) -> Result<Reading, ReadFailure> {
        let running = self.nodes.iter().filter_map(|node| Some((node, node.ip?)));
        let (routers, members): (Vec<_>, Vec<_>) =
            running.partition(|(node, _)| node.part == Part::Routers);
        let routers = routers
            .into_iter()
            .map(|(node, ip)| in_time(router::read(self, node.index, ip)));
        let states = members
            .iter()
            .map(|(node, ip)| in_time(read(self, node, *ip)));
        let (clusters, states) = tokio::join!(join_all(routers), join_all(states));
        // The pod of a router that does not answer shows the cause.
        let failed = |error: &ReadFailure| tracing::debug!(%error, "failed to poll a router");
        let cluster = clusters
            .into_iter()
            .find_map(|it| it.inspect_err(failed).ok());
        let mut reading = Reading {
            cluster,
            ..Reading::default()
        };
        for ((node, _), state) in members.into_iter().zip(states) {
            // A member that does not answer may have clients.
            let unknown = self.looks_for_clients && node.part == Part::Shard(0);
            let (state, has_clients, log_size) =
                state.unwrap_or_else(|failure| (Node::Silent(failure), unknown, None));
            reading
                .log_sizes
                .extend(log_size.map(|size| ((node.part, node.index), size)));
            reading.has_direct_clients |= has_clients;
            reading
                .sets
                .entry(node.part)
                .or_default()
                .insert(node.index, state);
        }
        Ok(reading)
    }
}

async fn in_time<T>(questions: impl Future<Output = Result<T, Error>>) -> Result<T, ReadFailure> {
    let late = |_| ReadFailure::Unreachable("no answer in time".to_owned());
    let answer = timeout(NODE_DEADLINE, questions).await.map_err(late)?;
    answer.map_err(connection::failure)
}

/// The state of a member, whether it has clients if the source asks for that, and the size of its log.
async fn read(
    source: &MongoDbSource,
    node: &Address,
    ip: IpAddr,
) -> Result<(Node, bool, Option<u32>), Error> {
    let mut connection = Connection::to(source, ip).await?;
    let state = state::read(&mut connection).await?;
    let is_asked = source.looks_for_clients && node.part == Part::Shard(0);
    let serves = matches!(
        state,
        Node::Configured {
            role: Role::Primary(_) | Role::Secondary,
            ..
        }
    );
    let has_clients = is_asked && serves && state::has_clients(&mut connection).await?;
    let log_size = if serves {
        state::log_mebibytes(&mut connection).await?
    } else {
        None
    };
    connection.keep();
    Ok((state, has_clients, log_size))
}

impl Perform for MongoDbTask {
    async fn perform(&self) -> anyhow::Result<()> {
        let Self {
            source,
            part,
            node,
            command,
        } = self;
        let address = source
            .nodes
            .iter()
            .find(|it| (it.part, it.index) == (*part, *node));
        let address = address.and_then(|it| Some((&it.pod, it.ip?)));
        let (pod, ip) =
            address.with_context(|| format!("node {node} of {} has no pod", part.name()))?;
        let sent = timeout(COMMAND_DEADLINE, async {
            let mut connection = Connection::to(source, ip).await?;
            match request(&mut connection, *part, command).await? {
                Request::Now(request) => {
                    connection.send(request).await?;
                    tracing::info!(?command, pod, "sent a command");
                }
                Request::InBackground => router::start(source.clone(), ip, command.clone()),
                Request::Outdated => tracing::debug!(?command, pod, "the command is no longer due"),
            }
            connection.keep();
            Ok::<_, Error>(())
        });
        let sent = sent
            .await
            .context("no answer in time")
            .and_then(|it| Ok(it?));
        sent.with_context(|| format!("failed to send {command:?} to {pod}"))
    }
}

/// How a command is sent.
enum Request {
    Now(Document),
    InBackground,
    /// The node is no longer in the state that the plan has seen.
    Outdated,
}

async fn request(
    connection: &mut Connection,
    part: Part,
    command: &Command,
) -> Result<Request, Error> {
    let (is_due, request) = match command {
        Command::Initiate { hosts } => {
            let is_empty = state::read(connection).await? == Node::Empty;
            (
                is_empty,
                doc! {"replSetInitiate": first_config(part, hosts)},
            )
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
            (
                is_due,
                doc! {"replSetReconfig": config, "maxTimeMS": WAIT_SECS * 1000},
            )
        }
        Command::StepDown { term } => {
            let status: Status = connection.ask(doc! {"replSetGetStatus": 1}).await?;
            // The first number is the time in which it is no candidate again.
            let request =
                doc! {"replSetStepDown": 2 * WAIT_SECS, "secondaryCatchUpPeriodSecs": WAIT_SECS};
            (status.my_state == PRIMARY && status.term == *term, request)
        }
        Command::RaiseTerm { term } => {
            let status: Status = connection.ask(doc! {"replSetGetStatus": 1}).await?;
            (status.term < *term, vote_request(part, *term))
        }
        Command::SetUser {
            password,
            fingerprint,
        } => {
            let verb = state::credentials(connection)
                .await?
                .map_or("createUser", |_| "updateUser");
            let request = doc! {
                verb: USER,
                "pwd": password.reveal(),
                // They allow everything with data and indexes, and no change of users, members or shards.
                "roles": ["readWriteAnyDatabase", "dbAdminAnyDatabase", "clusterMonitor"],
                "customData": {"credentials": fingerprint},
                "writeConcern": {"w": "majority", "wtimeout": WAIT_SECS * 1000},
            };
            (state::accepts_passwords(connection).await?, request)
        }
        Command::ResizeLog { mebibytes } => {
            let present = state::log_mebibytes(connection).await?;
            (
                present < Some(*mebibytes),
                doc! {"replSetResizeOplog": 1, "size": f64::from(*mebibytes)},
            )
        }
        Command::AddShard { .. }
        | Command::RemoveShard { .. }
        | Command::ShardCollection { .. } => {
            return Ok(Request::InBackground);
        }
    };
    Ok(if is_due {
        Request::Now(request)
    } else {
        Request::Outdated
    })
}

/// A member takes over the term of each candidate. This one has no data, so it gets no vote.
fn vote_request(part: Part, term: i64) -> Document {
    let nothing = doc! {"ts": bson::Timestamp { time: 0, increment: 0 }, "t": -1_i64};
    doc! {
        "replSetRequestVotes": 1,
        "setName": part.name(),
        "dryRun": true,
        "term": term,
        "candidateIndex": 0,
        "configVersion": 0,
        "configTerm": 0,
        "lastWrittenOpTime": &nothing,
        "lastAppliedOpTime": &nothing,
    }
}

/// With MongoDB's defaults, the members wait 10 s for a lost primary. A mistaken election costs
/// little, because a candidate first asks whether it would win.
fn first_config(part: Part, hosts: &[String]) -> Document {
    doc! {
        "_id": part.name(),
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
