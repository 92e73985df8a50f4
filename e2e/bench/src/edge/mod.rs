//! The edge beside two short configurations of its nginx, and releases under load.
//!
//! All proxies lead to the same service. The speed of a shared machine changes within seconds, so
//! each round measures each for one second, and the result is the median of the rounds' ratios.

mod plain_nginx;
mod throughput;

use std::time::Duration;

use anyhow::Result;
use orlop_suites::{Load, RequestStream, TestNamespace, in_namespace, observe_for};

use self::{
    plain_nginx::{EQUIPPED, PLAIN},
    throughput::requests_per_second,
};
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
    let plain = plain_nginx::start(namespace, &PLAIN, &app.edge(), service).await?;
    let equipped = plain_nginx::start(namespace, &EQUIPPED, &app.edge(), service).await?;
    let (mut of_edge, mut of_plain, mut of_equipped) = (Vec::new(), Vec::new(), Vec::new());
    for round in 0..args.rounds {
        let mut turns = [
            (plain, &mut of_plain),
            (edge, &mut of_edge),
            (equipped, &mut of_equipped),
        ];
        // No proxy is always the first.
        turns.rotate_left(round % 3);
        for (proxy, rates) in turns {
            rates.push(requests_per_second(proxy, args.connections).await?);
        }
    }
    let share_of = |peer: &[f64], number| {
        let rounds = of_edge.iter().zip(peer);
        let shares: Vec<_> = rounds.map(|(edge, peer)| 100.0 * edge / peer).collect();
        quartile(&shares, number)
    };
    let case = format!("GET requests over {} connections", args.connections);
    let row = |tool: &str, metric: &str, value, unit| Row {
        tool: tool.to_owned(),
        case: case.clone(),
        metric: metric.to_owned(),
        value,
        unit,
    };
    let rate = |tool, rates| {
        row(
            tool,
            "requests per second, median",
            quartile(rates, 2),
            "/s",
        )
    };
    let share = |metric, peer, number| row(ORLOP, metric, share_of(peer, number), "%");
    Ok(vec![
        rate(ORLOP, &of_edge),
        rate(PLAIN.title, &of_plain),
        rate(EQUIPPED.title, &of_equipped),
        share("share of the plain nginx, median", &of_plain, 2),
        share("share, first quartile", &of_plain, 1),
        share("share, third quartile", &of_plain, 3),
        share(
            "share of the nginx with its headers and log, median",
            &of_equipped,
            2,
        ),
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
