//! The program `orlop-worker`.

use std::process::ExitCode;

use clap::Parser as _;
use orlop_telemetry::program;
use orlop_worker::{Args, Jobs, RabbitMq, Worker};

// One thread is enough: jobs wait for the handler, and lapin reads and writes the broker's sockets
// in threads of its own.
#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let Args {
        amqp_url,
        amqp_ca,
        worker,
    } = Args::parse();
    program::run(worker.log_format, &worker.log_filter, async |stop| {
        let broker = RabbitMq::new(&amqp_url, amqp_ca)?;
        let consume = async |jobs: Jobs| {
            jobs.consume(&broker, stop).await;
            Ok(())
        };
        Worker::new(&worker)?.run(consume).await
    })
    .await
}
