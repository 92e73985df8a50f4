//! The program `orlop-kafka-runtime`: all parts of Orlop that need a Kafka client.
//!
//! The client is librdkafka, which takes minutes to compile. So it is in this program only, and
//! applications without Kafka never build or pull it.

mod agent;
mod client;
mod copier;
mod events;
mod replaceable;
#[cfg(test)]
mod scripted_node;
mod worker;

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use orlop_api::{Service, config::Config, events::Brokers};
use orlop_telemetry::program;
use orlop_worker::{Worker, WorkerArgs};

use crate::client::Cluster;

/// The parts of Orlop that connect to Kafka.
#[derive(Parser)]
#[command(version)]
struct Args {
    #[command(flatten)]
    cluster: Cluster,
    #[command(subcommand)]
    role: Role,
}

#[derive(Subcommand)]
enum Role {
    /// Answer the operator's questions about the cluster, and create its topics
    Agent(agent::Args),
    /// Serve an API whose events go to topics
    Api(Box<orlop_api::config::Args>),
    /// Take jobs from a topic and post each job to a handler
    Worker {
        /// Consumer group
        #[arg(long, env = orlop_contract::worker::GROUP_VARIABLE)]
        group: String,
        #[command(flatten)]
        args: WorkerArgs,
    },
}

#[tokio::main(flavor = "multi_thread")]
async fn main() -> ExitCode {
    let Args { cluster, role } = Args::parse();
    match role {
        Role::Agent(args) => {
            let serve = async |stop| agent::serve(&args, cluster, stop).await;
            program::run(args.log_format, &args.log_filter, serve).await
        }
        Role::Api(args) => {
            let serve = async |stop| {
                let config = Config::read(&args.config)?;
                let brokers = Brokers {
                    queues: args.broker()?,
                    topics: Some(Box::new(events::Topics(cluster))),
                };
                let service = Service::bind(config, &args.addresses(), brokers).await?;
                service.run(stop).await
            };
            program::run(args.log_format, &args.log, serve).await
        }
        Role::Worker { group, args } => {
            let work = async |stop| {
                let consume = async |jobs| worker::consume(cluster, group, jobs, stop).await;
                Worker::new(&args)?.run(consume).await
            };
            program::run(args.log_format, &args.log_filter, work).await
        }
    }
}
