//! `cargo xtask bench cache`: the proxy beside HAProxy, nutcracker, Envoy and a direct connection.
//!
//! All use one server without cluster mode. Orlop's proxy finds it through a Sentinel, as with `mode:
//! Replicated`. The contestants take turns in short runs, and each figure is the median of the rounds.

#![allow(clippy::unwrap_used)]

mod delay;
mod envoy;
mod load;
#[path = "../../tests/support/mod.rs"]
mod support;
mod tables;

use std::{
    fs,
    net::{SocketAddr, TcpStream},
    path::Path,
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

/// Variables for a shorter or longer benchmark. With the defaults it takes four minutes.
const ROUNDS: (&str, usize) = ("ORLOP_BENCH_ROUNDS", 5);
const RUN_MILLIS: (&str, usize) = ("ORLOP_BENCH_RUN_MILLIS", 500);
const NETWORK_DELAY: Duration = Duration::from_millis(1);

/// Result of one run.
#[derive(Clone, Copy)]
struct Run {
    requests: f64,
    cpu_micros: f64,
    rate: f64,
}

const CONTESTANTS: [&str; 6] = [
    "direct",
    "HAProxy",
    "nutcracker",
    "Envoy",
    "orlop",
    "with near cache",
];
/// Positions in [`CONTESTANTS`].
const DIRECT: usize = 0;
const HAPROXY: usize = 1;
const PLAIN: usize = 4;
const NEAR: usize = 5;

/// One run of each contestant.
struct Round {
    runs: [Run; CONTESTANTS.len()],
    /// Requests that the near cache has answered.
    hits: f64,
}

struct Measurement {
    load: Load,
    rounds: Vec<Round>,
}

fn main() {
    let envoy = envoy::program();
    let version = Command::new(&envoy).arg("--version").output().unwrap();
    println!("{}", String::from_utf8_lossy(&version.stdout).trim());
    let server = Server::standalone();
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
    let local = measure(&server, server.address, &envoy, loads.as_flattened());
    tables::contestants("requests on loopback", &local, "/s", |run| run.rate);
    tables::ratios("ratios on loopback", &local);
    tables::contestants("CPU time of one request", &local, "ns", |run| {
        run.cpu_micros * 1e3
    });

    let loads = [
        load(0, true, 50, 1),
        load(0, true, 50, 16),
        load(0, true, 10, 1),
        load(0, true, 10, 16),
        load(0, true, 4, 1),
        load(10, true, 50, 1),
    ];
    let delayed = delay::start(server.address, NETWORK_DELAY);
    let remote = measure(&server, delayed, &envoy, &loads);
    tables::contestants("requests with 1 ms to the server", &remote, "/s", |run| {
        run.rate
    });
    tables::ratios("ratios with 1 ms to the server", &remote);
}

fn measure(server: &Server, address: SocketAddr, envoy: &Path, loads: &[Load]) -> Vec<Measurement> {
    let mut peers = [
        haproxy(address),
        nutcracker(address),
        envoy::start(envoy, address),
    ];
    for (process, address) in &mut peers {
        until("the other proxy listens", || {
            assert!(!process.has_ended());
            TcpStream::connect_timeout(address, DEADLINE).is_ok()
        });
    }
    let sentinel = Server::sentinel(address, 1);
    let [plain, near] = [json!({}), near_cache(1000)].map(|mut config| {
        config["sentinels"] = json!([sentinel.address]);
        Proxy::start(address, config)
    });
    let [haproxy, nutcracker, envoy] = peers
        .each_ref()
        .map(|(process, address)| (process, *address));
    let contestants = [
        (&server.process, address),
        haproxy,
        nutcracker,
        envoy,
        (&plain.process, plain.address),
        (&near.process, near.address),
    ];
    let results = loads.iter().map(|load| {
        load::read_keys(near.address);
        let sequence = Sequence::new(*load);
        let rounds = (0..number(ROUNDS.0, ROUNDS.1)).map(|_| {
            let hits = near.reads("Hit");
            Round {
                runs: contestants.map(|(process, address)| run(&sequence, process, address)),
                hits: u32::try_from(near.reads("Hit") - hits).unwrap().into(),
            }
        });
        Measurement {
            load: *load,
            rounds: rounds.collect(),
        }
    });
    results.collect()
}

/// Opening and closing the connections is not measured.
fn run(sequence: &Sequence, process: &Process, address: SocketAddr) -> Run {
    let duration = Duration::from_millis(number(RUN_MILLIS.0, RUN_MILLIS.1).try_into().unwrap());
    let mut clients = sequence.connect(address);
    let (cpu, start) = (cpu_time(process), Instant::now());
    let requests = f64::from(sequence.run(&mut clients, duration));
    Run {
        requests,
        rate: requests / start.elapsed().as_secs_f64(),
        cpu_micros: cpu_time(process).saturating_sub(cpu).as_secs_f64() * 1e6 / requests,
    }
}

/// The usual way to one address for a primary: TCP mode, with a check of the role. It has one thread, as
/// the other proxies have.
fn haproxy(server: SocketAddr) -> (Process, SocketAddr) {
    let (directory, address) = (
        Directory::new(),
        SocketAddr::from(([127, 0, 0, 1], free_port())),
    );
    let config = format!(
        "global\n nbthread 1\n maxconn 400\nlisten cache\n mode tcp\n bind {address}\n timeout connect 60s\n timeout client 60s\n \
         timeout server 60s\n option tcp-check\n tcp-check send \"AUTH {PASSWORD}\\r\\nROLE\\r\\n\"\n \
         tcp-check expect string master\n server primary {server} check inter 1s\n"
    );
    fs::write(directory.0.join("haproxy.cfg"), config).unwrap();
    let mut command = Command::new("/usr/sbin/haproxy");
    (
        Process::start(command.args(["-db", "-f", "haproxy.cfg"]), directory),
        address,
    )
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
    (Process::start(&mut command, directory), address)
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
