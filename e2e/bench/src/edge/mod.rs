//! The edge beside a plain nginx with upstream keep-alive, and releases under load.
//!
//! Both proxies lead to the same service. The speed of a shared machine changes within seconds, so
//! each round measures both for one second, and the result is the median of the rounds' ratios.

mod plain_nginx;
mod throughput;

use std::time::Duration;

use anyhow::Result;
use orlop_suites::{Load, RequestStream, TestNamespace, in_namespace, observe_for};

use self::throughput::requests_per_second;
use crate::{
    release::{
        app::{App, Server, Tool},
        load_log::LoadLog,
    },
    result::Row,
};

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Measurements of each proxy
    #[arg(long, default_value_t = 61)]
    rounds: usize,
    /// Connections that send requests at the same time
    #[arg(long, default_value_t = 32)]
    connections: usize,
    /// Releases under load
    #[arg(long, default_value_t = 20)]
    releases: usize,
    /// Requests per second during the releases
    #[arg(long, default_value_t = 200)]
    rate: u32,
}

/// Time in which the last old revision ends.
const AFTER_THE_LAST: Duration = Duration::from_secs(30);
const ORLOP: &str = "orlop";
const PLAIN: &str = "nginx with keep-alive";

pub(crate) async fn run(args: &Args) -> Result<Vec<Row>> {
    let mut rows = Vec::new();
    in_namespace("edge", async |namespace| {
        let app = App::start(Tool::Orlop, Server::Graceful, namespace.clone()).await?;
        app.answers().await?;
        rows = compare(args, &app, namespace).await?;
        rows.extend(release(args, &app).await?);
        Ok(())
    })
    .await?;
    Ok(rows)
}

async fn compare(args: &Args, app: &App, namespace: &TestNamespace) -> Result<Vec<Row>> {
    let [service, edge] = app.addresses().await?;
    let plain = plain_nginx::start(namespace, &app.edge(), service).await?;
    let (mut of_edge, mut of_plain) = (Vec::new(), Vec::new());
    for round in 0..args.rounds {
        let mut turns = [(plain, &mut of_plain), (edge, &mut of_edge)];
        // Neither proxy is always the first.
        turns.rotate_left(round % 2);
        for (proxy, rates) in turns {
            rates.push(requests_per_second(proxy, args.connections).await?);
        }
    }
    let shares = of_edge.iter().zip(&of_plain);
    let shares: Vec<_> = shares.map(|(edge, plain)| 100.0 * edge / plain).collect();
    let (edge, plain) = (quartile(&of_edge, 2), quartile(&of_plain, 2));
    let case = format!("GET requests over {} connections", args.connections);
    let row = |tool: &str, metric: &str, value, unit| Row {
        tool: tool.to_owned(),
        case: case.clone(),
        metric: metric.to_owned(),
        value,
        unit,
    };
    Ok(vec![
        row(ORLOP, "requests per second, median", edge, "/s"),
        row(PLAIN, "requests per second, median", plain, "/s"),
        row(
            ORLOP,
            "share of the plain nginx, median",
            quartile(&shares, 2),
            "%",
        ),
        row(ORLOP, "share, first quartile", quartile(&shares, 1), "%"),
        row(ORLOP, "share, third quartile", quartile(&shares, 3), "%"),
    ])
}

async fn release(args: &Args, app: &App) -> Result<Vec<Row>> {
    let [_, edge] = app.addresses().await?;
    let load = Load::start(edge, &RequestStream::mixed(args.rate));
    let mut log = LoadLog::new(app, "edge", load)?;
    for number in 1..=args.releases {
        app.release(&format!("r{number}")).await?;
        log.update();
        eprintln!("release {number} of {}: {} lost", args.releases, log.lost());
    }
    observe_for(AFTER_THE_LAST, "losses of the last release").await;
    log.stop().await?;
    println!("{log}");
    let row = |metric: &str, count: usize| Row {
        tool: ORLOP.to_owned(),
        case: "releases under load".to_owned(),
        metric: metric.to_owned(),
        value: f64::from(u32::try_from(count).unwrap_or(u32::MAX)),
        unit: "",
    };
    Ok(vec![
        row("releases", args.releases),
        row("requests", log.requests),
        row("requests lost", log.lost()),
    ])
}

/// The second quartile is the median.
fn quartile(values: &[f64], number: usize) -> f64 {
    let mut values = values.to_vec();
    values.sort_unstable_by(f64::total_cmp);
    values
        .get(values.len() * number / 4)
        .copied()
        .unwrap_or_default()
}
