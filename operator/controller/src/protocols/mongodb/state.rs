//! Reads what a node knows about the replica set.

use std::collections::BTreeSet;

use bson::{DateTime, doc, oid::ObjectId};
use orlop_contract::mongodb::RESTORES;
use orlop_plan::mongodb::{Node, PrimaryView, Role, USER};
use serde::{Deserialize, de::IgnoredAny};

use super::connection::{Connection, Error};

pub(super) const PRIMARY: i32 = 1;
pub(super) const SECONDARY: i32 = 2;
/// An idle primary writes every 10 s, so a healthy secondary can seem that far behind for a moment.
const LAG_MILLIS_MAX: i64 = 15_000;

/// Answer of `replSetGetStatus`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Status {
    pub(super) my_state: i32,
    #[serde(default)]
    pub(super) term: i64,
    #[serde(default)]
    too_stale: bool,
    members: Vec<Member>,
    #[serde(rename = "initialSyncStatus")]
    copy: Option<DataCopy>,
}

/// The figures are missing until the member has chosen its source.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct DataCopy {
    approx_total_data_size: u64,
    approx_total_bytes_copied: u64,
}

impl DataCopy {
    fn percent(&self) -> Option<u8> {
        let tenths =
            (self.approx_total_bytes_copied * 10).checked_div(self.approx_total_data_size)?;
        (tenths.min(10) * 10).try_into().ok()
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Member {
    #[serde(rename = "_id")]
    id: u8,
    state: i32,
    /// Time of the last change that it has applied.
    optime_date: Option<DateTime>,
    election_date: Option<DateTime>,
}

/// Answer of `replSetGetConfig`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Configured<T> {
    pub(super) config: T,
    #[serde(default)]
    commitment_status: bool,
}

#[derive(Deserialize)]
struct Config {
    version: i64,
    members: Vec<IgnoredAny>,
    settings: Settings,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Settings {
    replica_set_id: ObjectId,
}

/// Answer of `usersInfo`.
#[derive(Deserialize)]
struct Users {
    users: Vec<User>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct User {
    custom_data: Option<CustomData>,
}

#[derive(Deserialize)]
struct CustomData {
    credentials: Option<String>,
}

/// Answer of `listDatabases`.
#[derive(Deserialize)]
struct Databases {
    databases: Vec<IgnoredAny>,
}

/// An entry of `listCollections` for a collection of a fixed size.
#[derive(Deserialize)]
struct Capped {
    options: CappedOptions,
}

#[derive(Deserialize)]
struct CappedOptions {
    /// In bytes.
    size: u64,
}

/// Answer of `distinct`.
#[derive(Deserialize)]
struct Distinct {
    values: BTreeSet<String>,
}

pub(super) async fn read(connection: &mut Connection) -> Result<Node, Error> {
    let status = match connection.ask::<Status>(doc! {"replSetGetStatus": 1}).await {
        Err(error) if error.is("NotYetInitialized") => return Ok(Node::Empty),
        Err(error) if error.is("InvalidReplicaSetConfig") => None,
        status => Some(status?),
    };
    // Only a primary accepts the question whether the configuration is committed.
    let is_primary = status.as_ref().is_some_and(|it| it.my_state == PRIMARY);
    let question = doc! {"replSetGetConfig": 1, "commitmentStatus": is_primary};
    let Configured::<Config> {
        config,
        commitment_status,
    } = connection.ask(question).await?;
    let role = match status {
        None => Role::Removed,
        Some(status) if is_primary => {
            let identity = doc! {"find": "system.version", "filter": {"_id": "shardIdentity"}};
            let of_clients = doc! {"name": {"$nin": ["admin", "config", "local"]}};
            let databases = doc! {"listDatabases": 1, "nameOnly": true, "filter": of_clients};
            let elected = status.primary().and_then(|it| it.election_date);
            let followers = status.members.iter().filter(|it| {
                it.state == SECONDARY
                    && status
                        .lag_millis(it.id)
                        .is_some_and(|it| it <= LAG_MILLIS_MAX)
            });
            Role::Primary(PrimaryView {
                term: status.term,
                since: elected
                    .map(DateTime::try_to_rfc3339_string)
                    .transpose()?
                    .unwrap_or_default(),
                version: config.version,
                is_committed: commitment_status,
                followers: followers.map(|it| it.id).collect(),
                credentials: credentials(connection).await?,
                was_shard: !connection.rows::<IgnoredAny>(identity).await?.is_empty(),
                restores: restores(connection).await?,
                has_data: !connection
                    .ask::<Databases>(databases)
                    .await?
                    .databases
                    .is_empty(),
            })
        }
        Some(status) if status.too_stale => Role::TooStale,
        Some(status) if status.my_state == SECONDARY => Role::Secondary,
        Some(status) => status
            .copy
            .and_then(|copy| copy.percent())
            .map_or(Role::Joining, Role::Copying),
    };
    Ok(Node::Configured {
        set_id: config.settings.replica_set_id.to_hex(),
        members: config.members.len().try_into().unwrap_or(u8::MAX),
        role,
    })
}

/// Fingerprint of the password of the clients. `None` without their user, and empty if the operator has not
/// made that user.
pub(super) async fn credentials(connection: &mut Connection) -> Result<Option<String>, Error> {
    let Users { mut users } = connection.ask(doc! {"usersInfo": USER}).await?;
    Ok(users.pop().map(|user| {
        user.custom_data
            .and_then(|it| it.credentials)
            .unwrap_or_default()
    }))
}

/// Whether clients can log in with a password. They cannot on a node that was started for a restore, and such a
/// node would store a user without the password.
pub(super) async fn accepts_passwords(connection: &mut Connection) -> Result<bool, Error> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Parameters {
        authentication_mechanisms: Vec<String>,
    }
    let found: Parameters = connection
        .ask(doc! {"getParameter": 1, "authenticationMechanisms": 1})
        .await?;
    Ok(found
        .authentication_mechanisms
        .iter()
        .any(|name| name.starts_with("SCRAM")))
}

async fn restores(connection: &mut Connection) -> Result<BTreeSet<String>, Error> {
    let question = doc! {"distinct": RESTORES, "key": "_id", "$db": "config"};
    Ok(connection.ask::<Distinct>(question).await?.values)
}

/// Size of this member's log of changes.
pub(super) async fn log_mebibytes(connection: &mut Connection) -> Result<Option<u32>, Error> {
    let question = doc! {
        "listCollections": 1,
        "filter": {"name": "oplog.rs"},
        "$db": "local",
        "$readPreference": {"mode": "nearest"},
    };
    let log = connection.rows::<Capped>(question).await?.pop();
    Ok(log.and_then(|log| (log.options.size >> 20).try_into().ok()))
}

/// Whether a client is connected to this member. `runBy` marks the operations that a router has forwarded.
pub(super) async fn has_clients(connection: &mut Connection) -> Result<bool, Error> {
    let question = doc! {
        "aggregate": 1,
        "pipeline": [
            {"$currentOp": {"allUsers": true, "idleConnections": true}},
            {"$match": {"effectiveUsers.user": USER, "runBy": {"$exists": false}, "client": {"$exists": true}}},
            {"$limit": 1},
            {"$project": {"client": 1}},
        ],
        "cursor": {},
        "$readPreference": {"mode": "nearest"},
    };
    Ok(!connection.rows::<IgnoredAny>(question).await?.is_empty())
}

impl Status {
    /// How far a member is behind the primary. `None` if this node knows no primary.
    pub(super) fn lag_millis(&self, id: u8) -> Option<i64> {
        let applied = |member: &Member| Some(member.optime_date?.timestamp_millis());
        let member = self.members.iter().find(|it| it.id == id)?;
        Some((applied(self.primary()?)? - applied(member)?).max(0))
    }

    fn primary(&self) -> Option<&Member> {
        self.members.iter().find(|it| it.state == PRIMARY)
    }
}
