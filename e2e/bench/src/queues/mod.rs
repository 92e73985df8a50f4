//! How soon consumers of RabbitMQ, Kafka and Redis reach their size beside KEDA, and how soon a worker goes on
//! after the loss of a RabbitMQ node beside a plain client.

mod burst;
mod keda;
mod node_loss;

use std::path::PathBuf;

use anyhow::{Result, ensure};
use orlop_suites::{Cluster, fixture, in_namespace, own_consumer, with};
use serde_json::{Value, json};

use crate::result::Row;

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Bursts of jobs for each engine and tool
    #[arg(long, default_value_t = 3)]
    rounds: u32,
    /// Folder with the kustomization that installs KEDA
    #[arg(long, value_name = "FOLDER")]
    keda: PathBuf,
    /// Image with KEDA's programs `keda` and `keda-adapter`
    #[arg(long, value_name = "IMAGE")]
    keda_image: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Engine {
    RabbitMq,
    Kafka,
    /// The library Bull on a cache. It keeps all waiting jobs in one list, which is what KEDA can count.
    Redis,
}

impl Engine {
    fn name(self) -> &'static str {
        match self {
            Self::RabbitMq => "RabbitMQ",
            Self::Kafka => "Kafka",
            Self::Redis => "Bull on Valkey",
        }
    }

    /// An application with the server `mq`, the ledger and these pools. `partitions` is only for Kafka.
    fn application(
        self,
        (nodes, partitions): (u8, usize),
        queues: &[String],
        pools: Value,
    ) -> Result<Value> {
        let names = queues.iter();
        let (fixture_name, server) = match self {
            Self::RabbitMq => {
                let queues: Value = names.map(|name| json!({"name": name})).collect();
                ("rabbitmq", json!({"nodes": nodes, "queues": queues}))
            }
            Self::Kafka => {
                let topic = |name| json!({"name": name, "partitions": partitions});
                let topics: Value = names.map(topic).collect();
                ("kafka", json!({"nodes": nodes, "topics": topics}))
            }
            Self::Redis => return with(fixture("ledger-redis")?, "/spec/workers", pools),
        };
        let app = fixture(&format!("ledger-{fixture_name}"))?;
        let app = with(app, &format!("/spec/brokers/0/{fixture_name}"), server)?;
        with(app, "/spec/workers", pools)
    }

    fn source(self, queue: &str) -> Value {
        match self {
            Self::RabbitMq => json!({"rabbitmq": {"broker": "mq", "queue": queue}}),
            Self::Kafka => json!({"kafka": {"broker": "mq", "topic": queue}}),
            Self::Redis => json!({"redis": {"cache": "mq", "library": "Bull", "queues": [queue]}}),
        }
    }

    /// A pool with the name of its queue, whose program uses a usual library.
    fn consumer(self, queue: &str) -> Value {
        let mut pool = own_consumer(queue, &self.source(queue));
        if self == Self::Redis {
            pool["args"] = json!(["/app/queues.js", "Bull"]);
            pool["env"] = json!([{"name": "QUEUE", "value": queue}]);
        }
        pool
    }
}

pub(crate) async fn brokers(args: &Args) -> Result<Vec<Row>> {
    let mut rows = beside_keda(args, &[Engine::RabbitMq, Engine::Kafka]).await?;
    // Kafka has no peer for this, because kafkajs does not always go on by itself.
    in_namespace("node-loss", async |namespace| {
        rows.extend(node_loss::measure(namespace, Engine::RabbitMq).await?);
        Ok(())
    })
    .await?;
    Ok(rows)
}

pub(crate) async fn redis(args: &Args) -> Result<Vec<Row>> {
    beside_keda(args, &[Engine::Redis]).await
}

async fn beside_keda(args: &Args, engines: &[Engine]) -> Result<Vec<Row>> {
    ensure!(args.rounds > 0, "`--rounds` must be at least 1");
    let (cluster, mut rows) = (Cluster::connect().await?, Vec::new());
    let bursts = async {
        keda::install(&cluster, &args.keda, &args.keda_image).await?;
        for &engine in engines {
            in_namespace("bursts", async |namespace| {
                rows.extend(burst::measure(namespace, engine, args.rounds).await?);
                Ok(())
            })
            .await?;
        }
        Ok(())
    };
    let bursts: Result<()> = bursts.await;
    bursts.and(keda::remove(&cluster, &args.keda).await)?;
    Ok(rows)
}
