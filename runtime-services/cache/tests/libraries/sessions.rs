//! Express with its usual session store.

use std::{
    net::SocketAddr,
    sync::atomic::{AtomicBool, AtomicUsize, Ordering},
    thread,
};

use serde_json::json;

use crate::{
    node_packages, start,
    support::{
        StopOnDrop,
        connection::words,
        process::Process,
        proxy::{Proxy, http_get},
        server::Cluster,
        until,
    },
};

/// With this many, each shard has a session in practically every run.
const USERS: usize = 40;

struct Application {
    _process: Process,
    address: SocketAddr,
    proxy: Proxy,
}

/// Two instances have a proxy each, and the requests of a user alternate between them. So the near
/// cache excludes sessions, as the documentation advises.
#[test]
fn sessions_slide_and_survive_a_rolling_restart() {
    let mut cluster = Cluster::start(1);
    cluster.replicate(3, 0);
    let applications = [(); 2].map(|()| Application::start(&cluster));
    let cookies: Vec<_> = (0..USERS).map(|_| applications[0].sign_in()).collect();
    expiry_slides(&applications[1], &cookies);
    let (stop, rounds) = (AtomicBool::new(false), AtomicUsize::new(0));
    thread::scope(|scope| {
        let _guard = StopOnDrop(&stop);
        let users = scope.spawn(|| {
            while !stop.load(Ordering::Relaxed) {
                let round = rounds.load(Ordering::Relaxed);
                for cookie in &cookies {
                    assert_eq!(
                        applications[round % 2].body("/visit", cookie),
                        (round + 2).to_string()
                    );
                }
                rounds.fetch_add(1, Ordering::Relaxed);
            }
        });
        for (replica, primary) in [(3, 0), (0, 3)] {
            cluster.0[replica].restart();
            cluster.until_replica(replica, primary);
            cluster.fail_over(replica, primary);
            let first = rounds.load(Ordering::Relaxed);
            until("users make progress", || {
                users.is_finished() || rounds.load(Ordering::Relaxed) > first + 2
            });
        }
    });
    println!(
        "figure: cache-proxy-session-requests {} requests",
        rounds.into_inner() * USERS
    );
}

/// A request that does not change its session still renews it.
fn expiry_slides(application: &Application, cookies: &[String]) {
    let mut client = application.proxy.connect();
    let page = client.ask("SCAN 0 COUNT 1000");
    let key = words(&page)[1];
    client.expect(&format!("EXPIRE {key} 600"), ":1");
    for cookie in cookies {
        assert_eq!(application.body("/visits", cookie), "1");
    }
    let seconds: u32 = client.ask(&format!("TTL {key}"))[1..].parse().unwrap();
    assert!(seconds > 600, "{seconds}");
}

impl Application {
    fn start(cluster: &Cluster) -> Self {
        let classes =
            json!([{"prefix": "", "ttlMillis": 60_000}, {"prefix": "sess:", "ttlMillis": 0}]);
        let config = json!({"nearCache": {"maxBytes": 1 << 20, "classes": classes}});
        let proxy = Proxy::start(cluster.0[1].address, config);
        let script = "SESSION_SECRET=test PORT=0 exec node sessions.mjs";
        let process = start(&node_packages(), script, &proxy.url());
        let address = || process.log().lines().find_map(|line| line.parse().ok());
        until("the application listens", || address().is_some());
        Self {
            address: address().unwrap(),
            _process: process,
            proxy,
        }
    }

    /// Returns the header with the cookie.
    fn sign_in(&self) -> String {
        let response = http_get(self.address, "/visit", "");
        let cookie = response
            .lines()
            .find_map(|line| line.strip_prefix("Set-Cookie: "));
        format!("cookie: {}\r\n", cookie.unwrap().split(';').next().unwrap())
    }

    fn body(&self, path: &str, cookie: &str) -> String {
        let response = http_get(self.address, path, cookie);
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        response.split_once("\r\n\r\n").unwrap().1.to_owned()
    }
}
