//! `cargo xtask bench cache`: the proxy beside nutcracker and a direct connection.
//!
//! nutcracker cannot follow a cluster, so all use one node that has all slots. The contestants take
//! turns in short runs, and each figure is the median of the rounds.

#![allow(clippy::unwrap_used)]

mod delay;
mod load;
#[path = "../../tests/support/mod.rs"]
mod support;

use std::{
    fs,
    net::{SocketAddr, TcpStream},
    process::Command,
    time::{Duration, Instant},
};

use load::{Load, Sequence};
use serde_json::json;
use support::{
    DEADLINE, PASSWORD, number,
    process::{Directory, Process},
    proxy::{Proxy, near_cache},
    server::{Server, free_port},
    until,
};

const RUN: Duration = Duration::from_millis(700);
const NETWORK_DELAY: Duration = Duration::from_millis(1);
const HEADER: &str = "\
| requests | keys | connections | pipeline | direct | nutcracker | orlop-cache | with near cache |
|---|---|---:|---:|---:|---:|---:|---:|";

/// Result of one run.
#[derive(Clone, Copy)]
struct Run {
    cpu_micros: f64,
    rate: f64,
}

/// Runs of the direct connection, nutcracker, and the proxy without and with its near cache.
type Round = [Run; 4];

fn main() {
    let server = Server::start(true);
    server.run("CLUSTER ADDSLOTSRANGE 0 16383");
    until("the node serves", || {
        server.ask("CLUSTER INFO").contains("cluster_state:ok")
    });
    load::store_keys(server.address);
    let load = |writes, is_zipf, connections, pipeline| Load {
        writes,
        is_zipf,
        connections,
        pipeline,
    };
    let kinds = [(0, false), (100, false), (0, true), (10, true)];
    let loads =
        kinds.map(|(writes, is_zipf)| [1, 16].map(|depth| load(writes, is_zipf, 50, depth)));
    let local = measure(&server, server.address, loads.as_flattened());
    print(
        "CPU time of one request in µs, on loopback",
        &local,
        2,
        |run| run.cpu_micros,
    );
    print("Requests per second, on loopback", &local, 0, |run| {
        run.rate
    });
    let loads = [
        load(0, true, 50, 1),
        load(10, true, 50, 1),
        load(0, true, 4, 1),
    ];
    let remote = measure(&server, delay::start(server.address, NETWORK_DELAY), &loads);
    print(
        "Requests per second, with 1 ms to the server",
        &remote,
        0,
        |run| run.rate,
    );
}

fn measure(server: &Server, address: SocketAddr, loads: &[Load]) -> Vec<(Load, Vec<Round>)> {
    let (nutcracker, nutcracker_address) = nutcracker(address);
    let plain = Proxy::start(address, json!({}));
    let near = Proxy::start(address, near_cache(1000));
    let contestants = [
        (&server.process, address),
        (&nutcracker, nutcracker_address),
        (&plain.process, plain.address),
        (&near.process, near.address),
    ];
    let results = loads.iter().map(|load| {
        let warming = Load {
            writes: 0,
            is_zipf: false,
            connections: 50,
            pipeline: 16,
        };
        Sequence::new(warming).run(near.address, RUN);
        let sequence = Sequence::new(*load);
        let rounds = (0..number("ORLOP_BENCH_ROUNDS", 5)).map(|_| {
            contestants.map(|(process, address)| {
                let (cpu, start) = (cpu_time(process), Instant::now());
                let requests = f64::from(sequence.run(address, RUN));
                Run {
                    rate: requests / start.elapsed().as_secs_f64(),
                    cpu_micros: cpu_time(process).saturating_sub(cpu).as_secs_f64() * 1e6
                        / requests,
                }
            })
        });
        (*load, rounds.collect())
    });
    results.collect()
}

fn nutcracker(server: SocketAddr) -> (Process, SocketAddr) {
    let (directory, address) = (
        Directory::new(),
        SocketAddr::from(([127, 0, 0, 1], free_port())),
    );
    let config = format!(
        "cache:\n  listen: {address}\n  redis: true\n  redis_auth: {PASSWORD}\n  servers:\n   - {server}:1\n"
    );
    fs::write(directory.0.join("nutcracker.yml"), config).unwrap();
    let mut command = Command::new("/usr/sbin/nutcracker");
    command.args(["--conf-file", "nutcracker.yml", "--stats-addr", "127.0.0.1"]);
    command.args(["--stats-port", &free_port().to_string()]);
    let process = Process::start(&mut command, directory);
    until("nutcracker listens", || {
        TcpStream::connect_timeout(&address, DEADLINE).is_ok()
    });
    (process, address)
}

/// Time that all threads of the process have run, also in the kernel.
fn cpu_time(process: &Process) -> Duration {
    let threads = fs::read_dir(format!("/proc/{}/task", process.id())).unwrap();
    // A thread can end after it was listed.
    let texts =
        threads.filter_map(|t| fs::read_to_string(t.unwrap().path().join("schedstat")).ok());
    let nanos = texts.map(|text| text.split(' ').next().unwrap().parse::<u64>().unwrap());
    Duration::from_nanos(nanos.sum())
}

/// Prints medians. The ratio to nutcracker is taken within each round.
fn print(title: &str, results: &[(Load, Vec<Round>)], digits: usize, figure: fn(Run) -> f64) {
    println!("\n{title}, with the ratio to nutcracker:\n\n{HEADER}");
    for (load, rounds) in results {
        let cells = [0, 1, 2, 3].map(|index| {
            let value = median(rounds.iter().map(|round| figure(round[index])));
            let ratio = median(
                rounds
                    .iter()
                    .map(|round| figure(round[index]) / figure(round[1])),
            );
            match index {
                1 => format!("{value:.digits$}"),
                _ => format!("{value:.digits$} ({ratio:.2})"),
            }
        });
        let requests = match load.writes {
            0 => "GET".to_owned(),
            100 => "SET".to_owned(),
            writes => format!("{writes} % SET"),
        };
        let keys = if load.is_zipf { "Zipf" } else { "uniform" };
        let (connections, pipeline, cells) = (load.connections, load.pipeline, cells.join(" | "));
        println!("| {requests} | {keys} | {connections} | {pipeline} | {cells} |");
    }
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}
