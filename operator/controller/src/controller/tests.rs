use std::sync::atomic::{AtomicU64, Ordering};

use orlop_crds::AppService;
use orlop_plan::{Images, Reconciler};
use serde_json::{Value, json};

use super::*;
use crate::{
    fake_api_server::{self as fake, Call, Reply, failure},
    informers::division::tests as division,
    observe::observe,
};

fn key() -> ObjectKey {
    ObjectKey::new("test", "web")
}

fn service(extra: &Value) -> AppService {
    let mut metadata = json!({
        "namespace": "test", "name": "web", "uid": "uid-1", "generation": 1,
        "resourceVersion": "5"
    });
    let fields = extra.as_object().cloned().unwrap_or_default();
    metadata.as_object_mut().unwrap().extend(fields);
    serde_json::from_value(json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppService",
        "metadata": metadata,
        "spec": {"image": "web:1", "port": 80},
    }))
    .unwrap()
}

/// A service that reads the Secret `keys`.
fn service_with_secret() -> AppService {
    let variable = json!([{"name": "KEY", "secretKeyRef": {"name": "keys", "key": "key"}}]);
    let spec = json!({"image": "web:1", "port": 80, "env": variable});
    AppService {
        spec: serde_json::from_value(spec).unwrap(),
        ..service(&json!({}))
    }
}

/// A controller with a fake API server.
struct Setup {
    controller: Arc<Controller<AppService>>,
    calls: Arc<Mutex<Vec<Call>>>,
}

impl Setup {
    fn new(answer: impl Fn(&Call) -> Reply + Send + Sync + 'static) -> Self {
        Self::with(Arc::default(), answer)
    }

    fn with(
        informers: Arc<Informers>,
        answer: impl Fn(&Call) -> Reply + Send + Sync + 'static,
    ) -> Self {
        let calls = Arc::new(Mutex::new(Vec::new()));
        let received = Arc::clone(&calls);
        let client = fake::client(move |call| {
            let reply = answer(&call);
            received.lock().unwrap().push(call);
            reply
        });
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: Images {
                edge: "edge:1".to_owned(),
                ..Images::default()
            },
        };
        let context = Context::new(client, settings, Metrics::new(), "test".to_owned());
        Self {
            controller: Controller::new(&Context {
                informers,
                ..context
            }),
            calls,
        }
    }

    /// The API server accepts every write and assigns versions from 100.
    fn accepting() -> Self {
        let version = AtomicU64::new(100);
        Self::new(move |call| {
            if call.line.starts_with("GET") {
                return failure(404, "not found");
            }
            let version = version.fetch_add(1, Ordering::Relaxed).to_string();
            fake::metadata(&json!({"resourceVersion": version}))
        })
    }

    /// Makes the object known to the informers.
    fn inform(&self, service: AppService) {
        self.controller.context.informers.store().apply(service);
    }

    /// Methods of the calls since the last use of this function.
    fn methods(&self) -> Vec<String> {
        let calls = std::mem::take(&mut *self.calls.lock().unwrap());
        let method = |call: Call| call.line.split(' ').next().unwrap_or_default().to_owned();
        calls.into_iter().map(method).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn missing_and_terminating_objects_are_ignored() {
    let setup = Setup::accepting();
    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert!(matches!(outcome, Outcome::Done), "{outcome:?}");
    setup.inform(service(
        &json!({"deletionTimestamp": "2026-01-01T00:00:00Z"}),
    ));
    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert!(matches!(outcome, Outcome::Done), "{outcome:?}");
    assert!(setup.methods().is_empty());
}

#[tokio::test(start_paused = true)]
async fn the_next_pass_waits_until_the_informers_have_the_last_writes() {
    let setup = Setup::accepting();
    setup.inform(service(&json!({})));
    Box::pin(setup.controller.pass(&key())).await;
    assert!(setup.methods().contains(&"PATCH".to_owned()));

    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert!(matches!(outcome, Outcome::Wait { .. }), "{outcome:?}");
    assert!(setup.methods().is_empty());

    setup.inform(service(&json!({"resourceVersion": "1000"})));
    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert!(!matches!(outcome, Outcome::Wait { .. }), "{outcome:?}");
}

#[tokio::test(start_paused = true)]
async fn a_busy_object_reads_its_secrets_again_before_it_changes_anything() {
    let (setup, service) = (Setup::accepting(), service_with_secret());
    let (context, reader) = (&setup.controller.context, (AppService::KIND, key()));
    let reconciler = Reconciler::new(&service, &context.settings);
    let observed = async |earlier| {
        let observed = Box::pin(observe(&service, &reconciler, context, earlier)).await;
        observed.unwrap().1
    };
    // Two passes at rest make it busy, and a third one reuses what they have read.
    for is_reused in [false, false, true] {
        let read = observed(context.unwatched.reusable(&reader)).await;
        assert_eq!(read.is_reused, is_reused);
        context.unwatched.next_pass(context, &reader, read, true);
    }
    setup.methods();
    setup.inform(service.clone());
    Box::pin(setup.controller.pass(&key())).await;
    let calls = setup.calls.lock().unwrap();
    assert!(calls[0].line.contains("/secrets/keys"), "{calls:?}");
    assert!(calls.iter().any(|call| call.line.starts_with("PATCH")));
}

#[tokio::test(start_paused = true)]
async fn an_unavailable_api_server_causes_a_retry_without_an_event() {
    let setup = Setup::new(|_| failure(503, "unavailable"));
    setup.inform(service(&json!({})));
    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert_eq!(outcome.result(), "error", "{outcome:?}");
    assert!(
        !setup.methods().contains(&"POST".to_owned()),
        "an event without a written status"
    );
}

#[tokio::test(start_paused = true)]
async fn a_running_pass_ends_before_the_controller_stops() {
    let setup = Setup::accepting();
    setup.inform(service(&json!({})));
    let controller = Arc::clone(&setup.controller);
    controller.queue.add(key());
    let stop = CancellationToken::new();
    let heartbeat = orlop_telemetry::Health::default().heartbeat("test", HEARTBEAT_TIMEOUT);
    let running = tokio::spawn(Arc::clone(&controller).run(1, stop.clone(), heartbeat));
    let queue = &controller.queue;
    while queue.snapshot().depth > 0 {
        tokio::task::yield_now().await;
    }
    stop.cancel();
    running.await.unwrap();
    assert_eq!(queue.snapshot().unfinished, Duration::ZERO);
    assert!(setup.methods().contains(&"PATCH".to_owned()));
}

/// Runs the controller with one pass at a time until it has called the API server. Returns that call.
async fn first_call(setup: &Setup) -> String {
    let heartbeat = orlop_telemetry::Health::default().heartbeat("test", HEARTBEAT_TIMEOUT);
    let running = Arc::clone(&setup.controller).run(1, CancellationToken::new(), heartbeat);
    let called = async {
        while setup.calls.lock().unwrap().is_empty() {
            sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::select! { () = running => (), () = called => () }
    setup.calls.lock().unwrap()[0].line.clone()
}

#[tokio::test(start_paused = true)]
async fn after_a_start_an_object_with_a_new_spec_goes_before_those_that_are_ready() {
    let setup = Setup::accepting();
    let ready = json!({"type": "Ready", "status": "True", "reason": "Available", "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z"});
    let status = json!({"observedGeneration": 1, "conditions": [ready]});
    for (name, generation) in [("first", 1), ("second", 1), ("changed", 2)] {
        let mut service = service(&json!({"name": name, "generation": generation}));
        service.status = Some(serde_json::from_value(status.clone()).unwrap());
        setup.inform(service);
        setup.controller.queue.add(ObjectKey::new("test", name));
    }
    let call = first_call(&setup).await;
    assert!(call.contains("/changed"), "{call}");
}

#[tokio::test(start_paused = true)]
async fn no_pass_starts_during_the_pause_that_the_api_server_has_asked_for() {
    let (setup, start) = (Setup::accepting(), Instant::now());
    let refusal = http::Response::builder()
        .status(429)
        .header("retry-after", "3");
    let overload = &setup.controller.context.overload;
    overload.notice(&refusal.body(()).unwrap());
    setup.inform(service(&json!({})));
    setup.controller.queue.add(key());
    first_call(&setup).await;
    assert_eq!(start.elapsed().as_secs(), 3);
}

#[tokio::test(start_paused = true)]
async fn a_pass_writes_nothing_if_its_namespace_moves_away_while_it_observes() {
    let informers = Arc::new(Informers::new(division::main()));
    division::label(&informers.division, "test", None);
    let setup = Setup::with(Arc::clone(&informers), move |_| {
        division::label(&informers.division, "test", Some("second"));
        failure(404, "not found")
    });
    setup.inform(service_with_secret());
    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert!(matches!(outcome, Outcome::Stale), "{outcome:?}");
    let methods = setup.methods();
    assert!(methods.iter().all(|method| method == "GET"), "{methods:?}");

    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert!(matches!(outcome, Outcome::Done), "{outcome:?}");
    let informers = &setup.controller.context.informers;
    division::label(&informers.division, "test", None);
    let outcome = Box::pin(setup.controller.pass(&key())).await;
    assert!(matches!(outcome, Outcome::Wait { .. }), "{outcome:?}");
    assert!(setup.methods().is_empty());
}
