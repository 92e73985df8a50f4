//! The binary `orlop-api`.

use std::process::ExitCode;

use clap::Parser as _;
use orlop_api::{
    Service,
    config::{Args, Config},
    events::Brokers,
};
use orlop_telemetry::program;

#[tokio::main(flavor = "multi_thread")]
async fn main() -> ExitCode {
    let args = Args::parse();
    program::run(args.log_format, &args.log, async |stop| {
        let config = Config::read(&args.config)?;
        let brokers = Brokers {
            queues: args.broker()?,
            topics: None,
        };
        let service = Service::bind(config, &args.addresses(), brokers).await?;
        service.run(stop).await
    })
    .await
}
