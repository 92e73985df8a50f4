//! The program under test.

use std::{fs, io::Read as _, net::SocketAddr, process::Command};

use serde_json::{Value, json};

use super::{
    PASSWORD,
    connection::Connection,
    process::{Directory, Process},
    until,
};

pub(crate) struct Proxy {
    pub(crate) process: Process,
    pub(crate) address: SocketAddr,
    http_address: SocketAddr,
}

/// A near cache for the keys that start with `near`. No entry ends during a test.
pub(crate) fn near_cache(max_age_millis: u64) -> Value {
    let classes = json!([
        {"prefix": "near", "ttlMillis": 3_600_000},
        {"prefix": "near-stale", "ttlMillis": 3_600_000, "staleMillis": 3_600_000},
    ]);
    json!({"nearCache": {"maxBytes": 16 << 20, "maxAgeMillis": max_age_millis, "classes": classes}})
}

/// A maximum age that no pause of a busy machine reaches.
pub(crate) const LONG_MILLIS: u64 = 600_000;

impl Proxy {
    /// Starts a proxy and waits until it is ready.
    pub(crate) fn start(node: SocketAddr, config: Value) -> Self {
        let is_near = config.get("nearCache").is_some();
        let proxy = Self::listen(node, config);
        until("the proxy is ready", || proxy.is_ready());
        proxy.until_metric("served_slots", 16_384);
        if is_near {
            proxy.until_metric("tracked_slots", 16_384);
        }
        proxy
    }

    pub(crate) fn listen(node: SocketAddr, config: Value) -> Self {
        let mut process = Self::spawn(node, config);
        let mut addresses = None;
        until("the proxy listens", || {
            assert!(!process.has_ended());
            addresses = process.log().lines().find_map(|line| {
                let line: Value = serde_json::from_str(line).ok()?;
                let address = |field| line.get(field)?.as_str()?.parse().ok();
                address("address").zip(address("http_address"))
            });
            addresses.is_some()
        });
        let (address, http_address) = addresses.unwrap();
        Self {
            process,
            address,
            http_address,
        }
    }

    /// Timeouts that the configuration does not set are longer than any test. Its field `files` has
    /// further files for the folder of the binding.
    pub(crate) fn spawn(node: SocketAddr, mut config: Value) -> Process {
        let directory = Directory::new();
        config["bindingPath"] = json!(".");
        let files = config.as_object_mut().unwrap().remove("files");
        for (name, content) in files.iter().flat_map(|it| it.as_object().unwrap()) {
            fs::write(directory.0.join(name), content.as_str().unwrap()).unwrap();
        }
        for name in [
            "replyMillis",
            "retryMillis",
            "slowClientMillis",
            "drainMillis",
        ] {
            if config["timeouts"][name].is_null() {
                config["timeouts"][name] = json!(LONG_MILLIS);
            }
        }
        for (name, content) in [
            ("cache.json", config.to_string()),
            ("nodes", node.to_string()),
            ("username", "app".to_owned()),
            ("password", format!("{PASSWORD}\n")),
        ] {
            fs::write(directory.0.join(name), content).unwrap();
        }
        let mut command = Command::new(env!("CARGO_BIN_EXE_orlop-cache"));
        command
            .args(["--config", "cache.json", "--log-filter", "info"])
            .args(["--address", "127.0.0.1:0", "--http-address", "127.0.0.1:0"]);
        Process::start(&mut command, directory)
    }

    pub(crate) fn connect(&self) -> Connection {
        Connection::open(self.address)
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.get("/readyz").starts_with("HTTP/1.1 200")
    }

    /// Value of a series, without the prefix `orlop_cache_`.
    pub(crate) fn metric(&self, series: &str) -> u64 {
        let (text, start) = (self.get("/metrics"), format!("orlop_cache_{series} "));
        let value = text.lines().find_map(|line| line.strip_prefix(&start));
        value
            .unwrap_or_else(|| panic!("no {series} in {text}"))
            .parse()
            .unwrap()
    }

    #[track_caller]
    pub(crate) fn until_metric(&self, series: &str, value: u64) {
        until(&format!("{series} is {value}"), || {
            self.metric(series) == value
        });
    }

    pub(crate) fn reads(&self, result: &str) -> u64 {
        self.metric(&format!("near_reads_total{{result=\"{result}\"}}"))
    }

    pub(crate) fn disconnects(&self, reason: &str) -> u64 {
        self.metric(&format!("disconnects_total{{reason=\"{reason}\"}}"))
    }

    pub(crate) fn conflicts(&self, reason: &str) -> u64 {
        self.metric(&format!("conflicts_total{{reason=\"{reason}\"}}"))
    }

    /// Reads until the reply comes from the near cache.
    #[track_caller]
    pub(crate) fn until_cached(&self, command: &str, reply: &str) {
        let mut client = self.connect();
        until(&format!("{command} is cached as {reply}"), || {
            let hits = self.reads("Hit");
            client.ask(command) == reply && self.reads("Hit") > hits
        });
    }

    fn get(&self, path: &str) -> String {
        http_get(self.http_address, path, "")
    }

    pub(crate) fn url(&self) -> String {
        format!("redis://app:{PASSWORD}@{}/0", self.address)
    }
}

/// The whole response. Each further header ends with a line break.
pub(crate) fn http_get(address: SocketAddr, path: &str, headers: &str) -> String {
    let connection = Connection::anonymous(address);
    connection.write(&format!(
        "GET {path} HTTP/1.1\r\nhost: test\r\nconnection: close\r\n{headers}\r\n"
    ));
    let mut response = String::new();
    connection.stream().read_to_string(&mut response).unwrap();
    response
}
