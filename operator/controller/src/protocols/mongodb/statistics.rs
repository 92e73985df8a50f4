//! Statistics of the members of MongoDB.

use anyhow::Context as _;
use bson::{Bson, Document, doc};
use futures::FutureExt as _;
use orlop_crds::DatabaseTier;
use orlop_plan::{
    MongoDbSource,
    mongodb::{Address, Part},
};

use super::{
    connection::{Connection, Error},
    state::{PRIMARY, SECONDARY, Status},
};
use crate::{
    controller::Context,
    statistics::{Metric, Reads, Servers, counter, gauge},
};

/// The sources are paths in the document of [`figures`].
const METRICS: [Metric; 15] = [
    gauge("primary", "1 if the member is the primary", "primary"),
    gauge("secondary", "1 if the member is a secondary", "secondary"),
    gauge(
        "lag_seconds",
        "Time behind the primary, NaN without one",
        "lag",
    ),
    gauge(
        "connections",
        "Open connections",
        "server/connections/current",
    ),
    gauge(
        "cache_bytes",
        "Data in the cache",
        "server/wiredTiger/cache/bytes currently in the cache",
    ),
    gauge(
        "cache_max_bytes",
        "Limit of the cache",
        "server/wiredTiger/cache/maximum bytes configured",
    ),
    gauge("volume_bytes", "Size of the volume", "files/fsTotalSize"),
    gauge(
        "volume_used_bytes",
        "Used part of the volume",
        "files/fsUsedSize",
    ),
    counter("queries", "Queries", "server/opcounters/query"),
    counter("inserts", "Inserted documents", "server/opcounters/insert"),
    counter("updates", "Updates", "server/opcounters/update"),
    counter("deletes", "Deletions", "server/opcounters/delete"),
    counter("commands", "Other commands", "server/opcounters/command"),
    counter(
        "commits",
        "Committed transactions",
        "server/transactions/totalCommitted",
    ),
    counter(
        "aborts",
        "Aborted transactions",
        "server/transactions/totalAborted",
    ),
];

#[derive(Debug, Default)]
pub(in crate::protocols) struct Members;

impl Servers for Members {
    fn metrics(&self) -> (&'static str, &'static [Metric]) {
        ("mongodb", &METRICS)
    }

    fn reads<'a>(&'a self, context: &'a Context) -> Reads<'a> {
        let databases = context.informers.store::<DatabaseTier>().digests(None);
        let reads = databases.into_iter().filter_map(|database| {
            let source = context.pollers.mongodb.source(&database.reader)?;
            let nodes = source.nodes.clone().into_iter();
            let members = nodes.filter(|node| node.part != Part::Routers);
            Some(members.map(move |node| {
                let own = [("member", node.pod.clone()), ("set", node.part.name())];
                (database.labels(own), read(source.clone(), node).boxed())
            }))
        });
        Box::new(reads.flatten())
    }
}

async fn read(source: MongoDbSource, node: Address) -> anyhow::Result<Vec<f64>> {
    let mut connection = Connection::to(&source, node.ip.context("the node has no pod")?).await?;
    let figures = figures(&mut connection, node.index).await?;
    connection.keep();
    let value = |metric: &Metric| {
        number(&figures, metric.source).with_context(|| format!("failed to read {}", metric.source))
    };
    METRICS.iter().map(value).collect()
}

async fn figures(connection: &mut Connection, index: u8) -> Result<Bson, Error> {
    let status: Status = connection.ask(doc! {"replSetGetStatus": 1}).await?;
    let server: Document = connection
        .ask(doc! {"serverStatus": 1, "metrics": 0})
        .await?;
    // A member that copies the data refuses this, and so counts as down.
    let files = doc! {"dbStats": 1, "$readPreference": {"mode": "nearest"}};
    let files: Document = connection.ask(files).await?;
    let lag = status.lag_millis(index).map(|it| it / 1000);
    Ok(Bson::from(doc! {
        "primary": i32::from(status.my_state == PRIMARY),
        "secondary": i32::from(status.my_state == SECONDARY),
        "lag": lag.map_or(Bson::Double(f64::NAN), Bson::Int64),
        "server": server,
        "files": files,
    }))
}

#[expect(
    clippy::cast_precision_loss,
    reason = "Prometheus stores all values as f64"
)]
fn number(figures: &Bson, path: &str) -> Option<f64> {
    match path
        .split('/')
        .try_fold(figures, |it, key| it.as_document()?.get(key))?
    {
        Bson::Double(value) => Some(*value),
        Bson::Int32(value) => Some((*value).into()),
        Bson::Int64(value) => Some(*value as f64),
        _ => None,
    }
}
