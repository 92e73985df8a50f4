//! How soon consumers of RabbitMQ and of Kafka reach their size beside KEDA, and how soon a worker goes on
//! after the loss of a RabbitMQ node beside a plain client.

mod burst;
mod keda;
mod node_loss;

use std::path::PathBuf;

use anyhow::{Result, ensure};
use orlop_suites::{Cluster, fixture, in_namespace, with};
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
}

impl Engine {
    /// The name for people, and the fields of the engine, of its list and of a source.
    fn names(self) -> [&'static str; 4] {
        match self {
            Self::RabbitMq => ["RabbitMQ", "rabbitmq", "queues", "queue"],
            Self::Kafka => ["Kafka", "kafka", "topics", "topic"],
        }
    }

    /// An application with a broker, the ledger and these pools. `partitions` is only for Kafka.
    fn application(
        self,
        (nodes, partitions): (u8, usize),
        queues: &[String],
        pools: Value,
    ) -> Result<Value> {
        let [_, engine, list, _] = self.names();
        let declare = |name| match self {
            Self::RabbitMq => json!({"name": name}),
            Self::Kafka => json!({"name": name, "partitions": partitions}),
        };
        let declared: Value = queues.iter().map(declare).collect();
        let app = with(
            fixture(&format!("ledger-{engine}"))?,
            "/spec/workers",
            pools,
        )?;
        let broker = json!({"nodes": nodes, list: declared});
        with(app, &format!("/spec/brokers/0/{engine}"), broker)
    }

    fn source(self, queue: &str) -> Value {
        let [_, engine, _, field] = self.names();
        json!({engine: {"broker": "mq", field: queue}})
    }
}

pub(crate) async fn run(args: &Args) -> Result<Vec<Row>> {
    const ENGINES: [Engine; 2] = [Engine::RabbitMq, Engine::Kafka];
    ensure!(args.rounds > 0, "`--rounds` must be at least 1");
    let (cluster, mut rows) = (Cluster::connect().await?, Vec::new());
    let bursts = async {
        keda::install(&cluster, &args.keda, &args.keda_image).await?;
        for engine in ENGINES {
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
    // Kafka has no peer for this, because kafkajs does not always go on by itself.
    in_namespace("node-loss", async |namespace| {
        rows.extend(node_loss::measure(namespace, Engine::RabbitMq).await?);
        Ok(())
    })
    .await?;
    Ok(rows)
}
