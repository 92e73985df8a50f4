use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tokio::time::{advance, timeout};

use super::*;
use crate::fake_api_server::{self as fake, Call, Reply, failure};

/// An API server that has one Lease.
#[derive(Clone, Default)]
struct Server {
    lease: Arc<Mutex<Option<Value>>>,
    is_down: Arc<Mutex<bool>>,
}

impl Server {
    fn answer(&self, call: Call) -> Reply {
        if *self.is_down.lock().unwrap() {
            return failure(503, "unavailable");
        }
        let mut lease = self.lease.lock().unwrap();
        let version = lease
            .as_ref()
            .map(|lease| lease["metadata"]["resourceVersion"].clone());
        let mut stored = call.body;
        match call.line.split_once(' ').unwrap().0 {
            "GET" => {
                return lease
                    .clone()
                    .map_or(failure(404, "not found"), |lease| (200, lease));
            }
            "POST" if version.is_some() => return failure(409, "exists"),
            "POST" => stored["metadata"]["resourceVersion"] = json!("1"),
            _ if version.as_ref() != Some(&stored["metadata"]["resourceVersion"]) => {
                return failure(409, "changed");
            }
            _ => {
                let version: u64 = version.unwrap().as_str().unwrap().parse().unwrap();
                stored["metadata"]["resourceVersion"] = json!((version + 1).to_string());
            }
        }
        *lease = Some(stored.clone());
        (200, stored)
    }

    fn election(&self, identity: &str) -> Election {
        let server = self.clone();
        let client = fake::client(move |call| server.answer(call));
        let (name, identity) = ("operator".to_owned(), identity.to_owned());
        Election::new(client, "test", name, identity, Gauge::default())
    }

    /// Fails if the lease is not acquired within five minutes.
    async fn acquire(&self, identity: &str) -> Held {
        timeout(Duration::from_mins(5), self.election(identity).acquire())
            .await
            .unwrap()
    }

    fn spec(&self) -> Value {
        self.lease.lock().unwrap().as_ref().unwrap()["spec"].clone()
    }
}

#[tokio::test(start_paused = true)]
async fn the_second_process_waits_while_the_first_renews() {
    let server = Server::default();
    let mut first = server.acquire("first").await;
    let renewing = tokio::spawn(async move { first.keep().await });
    let second = timeout(Duration::from_mins(5), server.election("second").acquire()).await;
    assert!(second.is_err(), "there are two leaders");
    assert!(!renewing.is_finished());
    assert_eq!(server.spec()["holderIdentity"], "first");
    assert_eq!(server.spec()["leaseTransitions"], 1);
}

#[tokio::test(start_paused = true)]
async fn a_released_lease_is_taken_immediately() {
    let server = Server::default();
    server.acquire("first").await.release().await;
    let start = Instant::now();
    server.acquire("second").await;
    assert_eq!(start.elapsed(), Duration::ZERO);
    assert_eq!(server.spec()["holderIdentity"], "second");
}

#[tokio::test(start_paused = true)]
async fn a_missing_holder_is_replaced_after_the_whole_duration() {
    let server = Server::default();
    drop(server.acquire("first").await);
    let start = Instant::now();
    server.acquire("second").await;
    assert!(start.elapsed() >= DURATION, "{:?}", start.elapsed());
    assert!(
        start.elapsed() <= DURATION + RETRY_EVERY,
        "{:?}",
        start.elapsed()
    );
    assert_eq!(server.spec()["leaseTransitions"], 2);
}

#[tokio::test(start_paused = true)]
async fn a_restarted_holder_takes_its_lease_immediately() {
    let server = Server::default();
    drop(server.acquire("first").await);
    let start = Instant::now();
    server.acquire("first").await;
    assert_eq!(start.elapsed(), Duration::ZERO);
    assert_eq!(server.spec()["leaseTransitions"], 1);
}

#[tokio::test(start_paused = true)]
async fn a_holder_without_connection_stops_before_another_takes_over() {
    let server = Server::default();
    let mut first = server.acquire("first").await;
    let renewed = Instant::now();
    *server.is_down.lock().unwrap() = true;
    first.keep().await;
    assert_eq!(renewed.elapsed(), GIVE_UP_AFTER);
    assert!(GIVE_UP_AFTER < DURATION);
}

#[tokio::test(start_paused = true)]
async fn a_short_outage_does_not_end_the_leadership() {
    let server = Server::default();
    let mut first = server.acquire("first").await;
    let renewing = tokio::spawn(async move { first.keep().await });
    advance(Duration::from_secs(4)).await;
    *server.is_down.lock().unwrap() = true;
    tokio::time::sleep(Duration::from_secs(3)).await;
    *server.is_down.lock().unwrap() = false;
    tokio::time::sleep(Duration::from_mins(1)).await;
    assert!(!renewing.is_finished());
}

#[tokio::test(start_paused = true)]
async fn a_holder_stops_if_another_has_the_lease_but_not_for_a_new_label() {
    let server = Server::default();
    let mut first = server.acquire("first").await;
    {
        let mut lease = server.lease.lock().unwrap();
        let lease = lease.as_mut().unwrap();
        lease["metadata"]["labels"] = json!({"label": "value"});
        lease["metadata"]["resourceVersion"] = json!("70");
    }
    assert!(first.renew().await);
    {
        let mut lease = server.lease.lock().unwrap();
        let lease = lease.as_mut().unwrap();
        lease["spec"]["holderIdentity"] = json!("second");
        lease["metadata"]["resourceVersion"] = json!("80");
    }
    let start = Instant::now();
    first.keep().await;
    assert_eq!(start.elapsed(), RENEW_EVERY);
    assert_eq!(server.spec()["holderIdentity"], "second");
}

/// With the real clock, because the election has another thread. The work blocks the only thread of the test.
#[tokio::test]
async fn the_lease_is_renewed_while_the_work_takes_all_time_and_is_released_after_it() {
    let server = Server::default();
    let election = server.clone();
    let election = move || Ok(election.election("busy"));
    let work = async {
        let (first, deadline) = (server.spec(), Instant::now() + DURATION * 4);
        assert_eq!(first["holderIdentity"], "busy");
        while server.spec() == first {
            assert!(Instant::now() < deadline, "the lease is not renewed");
            std::thread::park_timeout(Duration::from_millis(50));
        }
    };
    let stop = tokio_util::sync::CancellationToken::new();
    lead(election, &stop, work).await.unwrap();
    assert_eq!(server.spec()["holderIdentity"], "");
}

#[tokio::test]
async fn the_work_ends_with_an_error_when_another_process_has_the_lease() {
    let server = Server::default();
    let election = server.clone();
    let election = move || Ok(election.election("replaced"));
    let work = async {
        if let Some(lease) = server.lease.lock().unwrap().as_mut() {
            lease["spec"]["holderIdentity"] = json!("other");
            lease["metadata"]["resourceVersion"] = json!("100");
        }
        std::future::pending::<()>().await;
    };
    let stop = tokio_util::sync::CancellationToken::new();
    let led = timeout(DURATION * 4, lead(election, &stop, work)).await;
    assert_eq!(led.unwrap().unwrap_err().to_string(), "lost the lease");
    assert_eq!(server.spec()["holderIdentity"], "other");
}
