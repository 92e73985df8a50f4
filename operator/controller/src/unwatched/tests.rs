use std::sync::atomic::{AtomicU32, Ordering};

use orlop_crds::AppService;
use orlop_plan::{Images, Settings};
use serde_json::json;
use tokio::time::{advance, sleep};

use super::*;
use crate::{
    fake_api_server::{self as fake, failure},
    key::ObjectKey,
    metrics::Metrics,
};

/// An API server with the Secrets `binding` of Orlop and `keys` of a user, in every namespace.
struct Setup {
    context: Context,
    requests: Arc<AtomicU32>,
    version_of_keys: Arc<AtomicU32>,
}

impl Setup {
    fn new() -> Self {
        let (requests, version_of_keys) =
            (Arc::<AtomicU32>::default(), Arc::<AtomicU32>::default());
        let (count, version) = (Arc::clone(&requests), Arc::clone(&version_of_keys));
        let client = fake::client(move |call| {
            count.fetch_add(1, Ordering::Relaxed);
            let version = version.load(Ordering::Relaxed).to_string();
            if call.line.contains("/secrets/binding") {
                let labels = json!({"app.kubernetes.io/managed-by": "orlop"});
                fake::metadata(&json!({"name": "binding", "labels": labels}))
            } else if call.line.contains("/secrets/keys") {
                fake::metadata(&json!({"name": "keys", "resourceVersion": version}))
            } else {
                failure(404, "not found")
            }
        });
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: Images::default(),
        };
        Self {
            context: Context::new(client, settings, Metrics::new(), "test".to_owned()),
            requests,
            version_of_keys,
        }
    }

    /// Returns the time until the routine pass.
    async fn pass(&self, service: u32, secrets: &[&str], is_at_rest: bool) -> Duration {
        let (context, name) = (&self.context, service.to_string());
        let reader = (Kind::AppService, ObjectKey::new("test", &name));
        let names = secrets
            .iter()
            .map(|name| ObjectName::new(Kind::Secret, name));
        let earlier = context.unwatched.reusable(&reader);
        let read = Read::of(&context.client, "test", names.collect(), earlier);
        let read = read.await.unwrap();
        let next = context
            .unwatched
            .next_pass(context, &reader, read, is_at_rest);
        next.unwrap() - Instant::now()
    }

    /// Since the last call.
    fn requests(&self) -> u32 {
        self.requests.swap(0, Ordering::Relaxed)
    }

    /// Spends the budget of the next minute.
    async fn fill(&self) {
        for service in 1000..7000 {
            self.pass(service, &["binding"], true).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_busy_object_reads_twice_in_an_interval_and_never_plans_with_an_older_read() {
    let setup = Setup::new();
    let mut last_read = Instant::now();
    let mut reads = 0;
    for _ in 0..160 {
        let next = setup.pass(1, &["keys"], true).await;
        if setup.requests() > 0 {
            (last_read, reads) = (Instant::now(), reads + 1);
        }
        assert!(last_read.elapsed() + next <= INTERVAL);
        advance(Duration::from_secs(1)).await;
    }
    assert_eq!(reads, 20);
}

#[tokio::test(start_paused = true)]
async fn a_read_is_reused_only_at_rest_and_for_the_same_names() {
    let setup = Setup::new();
    for _ in 0..3 {
        assert_eq!(setup.pass(1, &["keys"], false).await, INTERVAL);
    }
    assert_eq!(setup.requests(), 3);
    for _ in 0..3 {
        setup.pass(1, &["keys"], true).await;
    }
    assert_eq!(setup.requests(), 2);
    setup.pass(1, &["binding", "keys"], false).await;
    setup.pass(1, &["binding", "keys"], true).await;
    assert_eq!(setup.requests(), 4);
}

#[tokio::test(start_paused = true)]
async fn routine_passes_of_ready_objects_wait_only_beyond_the_budget() {
    let setup = Setup::new();
    for service in 1..=3000 {
        let expected = INTERVAL.max(TIME_FOR_ONE_READ * service);
        assert_eq!(setup.pass(service, &["binding"], true).await, expected);
    }
    assert_eq!(setup.pass(0, &["binding"], false).await, INTERVAL);
    // Further passes of one object take no further places.
    for _ in 0..100 {
        setup.pass(3000, &["binding"], true).await;
    }
    let next = setup.pass(3001, &["binding"], true).await;
    assert_eq!(next, TIME_FOR_ONE_READ * 3001);
}

#[tokio::test(start_paused = true)]
async fn an_object_that_was_busy_gets_no_two_routine_passes_in_one_interval() {
    let setup = Setup::new();
    // Its place in the budget is two seconds after the usual time.
    for service in 1000..2700 {
        setup.pass(service, &["binding"], true).await;
    }
    setup.pass(1, &["binding"], true).await;
    for _ in 0..5 {
        let next = setup.pass(1, &["binding"], true).await;
        assert_eq!(next, INTERVAL);
        advance(next).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_secret_of_a_user_is_polled_while_the_routine_pass_is_late() {
    let setup = Setup::new();
    setup.fill().await;
    let next = setup.pass(1, &["binding", "keys", "optional"], true).await;
    assert!(next > Duration::from_mins(1), "{next:?}");
    let queue = setup.context.queues.of::<AppService>();
    // The first poll causes a pass, because the Secret may have changed since the last one.
    let key = queue.next().await.unwrap();
    queue.done(&key);
    setup.requests();

    sleep(INTERVAL + Duration::from_secs(1)).await;
    assert_eq!((setup.requests(), queue.snapshot().depth), (2, 0));
    setup.version_of_keys.store(7, Ordering::Relaxed);
    sleep(INTERVAL).await;
    assert_eq!((setup.requests(), queue.snapshot().depth), (2, 1));

    // Shortly before the routine pass, another pass leaves the poller as it is.
    sleep(Duration::from_secs(20)).await;
    let next = setup.pass(1, &["binding", "keys", "optional"], true).await;
    assert_eq!(next, INTERVAL);
    setup.requests();
    sleep(INTERVAL).await;
    assert_eq!(setup.requests(), 2);

    setup.context.unwatched.forget(&(Kind::AppService, key));
    sleep(INTERVAL * 2).await;
    assert_eq!(setup.requests(), 0);
}
