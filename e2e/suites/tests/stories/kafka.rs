//! The worker and the outbox of an API with a real Kafka.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Secret;
use orlop_contract::{
    kafka::{AGENT_PORT, Declare, State, StateRequest, TOKEN_KEY},
    queue::Setting,
};
use orlop_crds::{BrokerTier, WorkerPool};
use orlop_suites::{
    JobLedger, Operator, TestNamespace, WAIT_MAX, eventually, eventually_intact, fixture,
    in_namespace, send, with,
};
use serde_json::{Value, json};

#[tokio::test]
async fn jobs_and_events_keep_their_order_through_scaling_retries_and_a_release() -> Result<()> {
    in_namespace("kafka", async |namespace| {
        let (mut app, api) = (fixture("ledger-kafka")?, fixture("kafka-api")?);
        for list in ["databases", "apis"] {
            app["spec"][list] = api[list].clone();
        }
        app["spec"]["brokers"] = json!([app["spec"]["brokers"][0], api["broker"]]);
        let pool = app["spec"]["workers"][0].as_object_mut();
        pool.context("the fixture has no pool")?.remove("replicas");
        let scale = json!({"max": 10, "drainWithin": "5s"});
        let app = with(app, "/spec/workers/0/scale", scale)?;
        namespace.start(&app).await?;
        let ledger = JobLedger::of(namespace).await?;

        a_backlog_starts_one_worker_for_each_partition(namespace, &ledger).await?;
        // Each of these jobs fails twice, and the later jobs of its key wait for it.
        ledger
            .post("/publish?queue=jobs&count=16&failures=2")
            .await?;
        ledger
            .post("/publish?queue=jobs&count=600&millis=20")
            .await?;
        let released = with(app, "/spec/workers/0/concurrency", json!(2))?;
        namespace.start(&released).await?;
        let report = ledger.nothing_is_lost().await?;
        ensure!(
            (report.out_of_order, report.repeated) == (0, 0),
            "{report:?}"
        );

        the_metrics_count_the_jobs(namespace, 2616.0).await?;
        events_of_an_object_arrive_in_order(namespace, &ledger).await?;
        a_dead_letter_is_counted_shown_and_requeued(namespace, &ledger).await?;
        a_topic_of_another_team_keeps_its_settings(namespace).await
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak brokers"]
async fn large_dead_letters_return_or_stay_and_hold_up_no_other() -> Result<()> {
    in_namespace("kafka-large", async |namespace| {
        let app = with(
            fixture("ledger-kafka")?,
            "/spec/workers/0/replicas",
            json!(1),
        )?;
        namespace.start(&app).await?;
        let ledger = JobLedger::of(namespace).await?;
        for sort in ["count=2", "large=compressed", "large=random", "count=2"] {
            ledger
                .post(&format!("/publish?queue=jobs&failures=3&{sort}"))
                .await?;
        }
        has_dead_letters(namespace, 6).await?;
        let requeue = ["queue", "requeue", "jobs", "-n", namespace.name()];
        for moved in ["moved 5 messages", "moved 0 messages"] {
            let printed = namespace.cluster.orlop(&requeue).await?;
            let is_counted = printed.contains(moved) && printed.contains("1 messages stay");
            ensure!(is_counted, "{printed}");
        }
        let outcome = namespace.cluster.orlop_succeeds(&requeue).await;
        let has_failed = |error: &anyhow::Error| format!("{error:#}").contains("too large");
        ensure!(outcome.as_ref().is_err_and(has_failed), "{outcome:?}");
        has_dead_letters(namespace, 1).await?;
        eventually_intact(WAIT_MAX, "each other job is done once", async || {
            let report = ledger.report().await?;
            ensure!((report.missing, report.repeated) == (1, 0), "{report:?}");
            Ok(())
        })
        .await
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak brokers"]
async fn two_requeues_at_once_return_each_dead_letter_once() -> Result<()> {
    in_namespace("kafka-requeues", async |namespace| {
        namespace.start(&fixture("ledger-kafka")?).await?;
        let ledger = JobLedger::of(namespace).await?;
        ledger
            .post("/publish?queue=jobs&failures=3&count=12")
            .await?;
        has_dead_letters(namespace, 12).await?;
        let requeue = ["queue", "requeue", "jobs", "-n", namespace.name()];
        let run = || namespace.cluster.orlop_succeeds(&requeue);
        tokio::try_join!(run(), run())?;
        let report = ledger.nothing_is_lost().await?;
        ensure!(report.repeated == 0, "{report:?}");
        Ok(())
    })
    .await
}

/// The old workers stop at the same time, so some of them commit while their group changes.
#[tokio::test]
#[ignore = "takes several minutes: cargo xtask soak brokers"]
async fn twenty_releases_of_busy_workers_repeat_no_job() -> Result<()> {
    in_namespace("kafka-releases", async |namespace| {
        let app = fixture("ledger-kafka")?;
        let app = with(app, "/spec/workers/0/replicas", json!(3))?;
        namespace.start(&app).await?;
        let ledger = JobLedger::of(namespace).await?;
        for release in 0..20 {
            ledger
                .post("/publish?queue=jobs&count=1000&millis=20")
                .await?;
            let concurrency = json!(2 + release % 2);
            let released = with(app.clone(), "/spec/workers/0/concurrency", concurrency)?;
            namespace.start(&released).await?;
            let report = ledger.nothing_is_lost().await?;
            ensure!(
                (report.out_of_order, report.repeated) == (0, 0),
                "release {release}: {report:?}"
            );
        }
        Ok(())
    })
    .await
}

async fn a_backlog_starts_one_worker_for_each_partition(
    namespace: &TestNamespace,
    ledger: &JobLedger,
) -> Result<()> {
    let desired = async || -> Result<i32> {
        let status = namespace
            .api::<WorkerPool>()
            .get("app-workers")
            .await?
            .status;
        Ok(status
            .and_then(|it| it.scaling)
            .context("no decision")?
            .desired)
    };
    ensure!(desired().await? == 0, "there are workers without a job");
    ledger.post("/publish?queue=jobs&count=2000").await?;
    eventually(WAIT_MAX, "three workers start", async || {
        let desired = desired().await?;
        ensure!(desired == 3, "{desired} are decided");
        Ok(())
    })
    .await
}

async fn the_metrics_count_the_jobs(namespace: &TestNamespace, jobs: f64) -> Result<()> {
    let operator = Operator::of(&namespace.cluster);
    eventually(
        WAIT_MAX,
        "the metrics have the progress of the pool",
        async || {
            let metrics = operator.metrics().await?;
            let names = ["orlop_pool_waiting_jobs", "orlop_pool_finished_jobs_total"];
            let counts = json!(names.map(|name| metrics.sum_in(name, namespace.name())));
            ensure!(counts == json!([0.0, jobs]), "{counts}");
            Ok(())
        },
    )
    .await
}

async fn events_of_an_object_arrive_in_order(
    namespace: &TestNamespace,
    ledger: &JobLedger,
) -> Result<()> {
    let api = SocketAddr::new(namespace.service_ip("app-api").await?, 80);
    let write = async |method: &str, path: &str, step: u32| -> Result<Value> {
        let request = Request::builder().method(method).uri(path);
        let request = request
            .header("content-type", "application/json")
            .header("if-match", "*");
        let response = send(api, request.body(json!({"step": step}).to_string())?).await?;
        ensure!(response.status.is_success(), "{response:?}");
        Ok(serde_json::from_str(&response.body)?)
    };
    let order = write("POST", "/orders", 0).await?;
    let id = order["id"].as_str().context("the order has no id")?;
    for step in 1..20 {
        write("PATCH", &format!("/orders/{id}"), step).await?;
    }
    let expected: Vec<_> = (0..20).map(|step| json!([id, step])).collect();
    eventually_intact(WAIT_MAX, "all events have arrived", async || {
        let events = ledger.report().await?.events;
        let seen: Vec<_> = events
            .iter()
            .map(|it| json!([it["key"], it["data"]["step"]]))
            .collect();
        ensure!(seen == expected, "{events:?}");
        // The same API also publishes to a RabbitMQ.
        let queued = namespace.orlop_queue(&["peek", "placed"]).await?;
        ensure!(queued.to_string().matches(id).count() == 1, "{queued}");
        Ok(())
    })
    .await
}

async fn a_dead_letter_is_counted_shown_and_requeued(
    namespace: &TestNamespace,
    ledger: &JobLedger,
) -> Result<()> {
    let queue = async |arguments: &[&str]| namespace.orlop_queue(arguments).await;
    // The topic allows three attempts.
    ledger.post("/publish?queue=jobs&failures=3").await?;
    has_dead_letters(namespace, 1).await?;
    let shown = queue(&["peek", "jobs.dead"]).await?;
    let letter = &shown["items"][0];
    ensure!(
        letter["attempts"] == 3 && letter["reason"] == "attempts",
        "{shown}"
    );
    let moved = queue(&["requeue", "jobs"]).await?;
    ensure!(moved["moved"] == 1, "{moved}");
    ledger.nothing_is_lost().await?;
    eventually(WAIT_MAX, "both topics are listed as empty", async || {
        let listed = queue(&["list"]).await?;
        let items = listed["items"].as_array().into_iter().flatten();
        let topics = items.filter(|it| {
            it["queue"]
                .as_str()
                .is_some_and(|name| name.starts_with("jobs"))
        });
        let counts: Value = topics.map(|it| json!([it["queue"], it["ready"]])).collect();
        ensure!(counts == json!([["jobs", 0], ["jobs.dead", 0]]), "{listed}");
        Ok(())
    })
    .await
}

async fn has_dead_letters(namespace: &TestNamespace, count: u32) -> Result<()> {
    eventually_intact(WAIT_MAX, "the status counts the dead letters", async || {
        let status = namespace.api::<BrokerTier>().get("app-mq").await?.status;
        let counts = json!(status.context("no status")?.dead_letters);
        ensure!(
            counts == json!([{"queue": "jobs", "messages": count}]),
            "{counts}"
        );
        Ok(())
    })
    .await
}

/// The application's Kafka is the external one of a second broker, which only names the topic.
async fn a_topic_of_another_team_keeps_its_settings(namespace: &TestNamespace) -> Result<()> {
    let topic = |partitions, retention_millis| Declare {
        topic: "history".to_owned(),
        partitions,
        retention_millis,
        is_for_dead_letters: false,
    };
    let for_ever = topic(Setting::Declared(2), Setting::Declared(-1));
    ask_agent(namespace, Declare::PATH, &json!(for_ever)).await?;
    let reader = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "BrokerTier", "metadata": {"name": "reader"},
        "spec": {"external": {"secretName": "app-mq-binding"}, "kafka": {"topics": [{"name": "history"}]}},
    });
    namespace.start(&reader).await?;
    // An operator sends this if its last answer is older than the topic.
    let as_new = topic(Setting::Default(6), Setting::Default(60_000));
    ask_agent(namespace, Declare::PATH, &json!(as_new)).await?;

    let request = json!({"topics": ["history"]});
    let state = ask_agent(namespace, StateRequest::PATH, &request).await?;
    let state: State = serde_json::from_str(&state)?;
    let found = state.topics.get("history").context("the topic is gone")?;
    ensure!(
        (found.partitions, found.retention_millis) == (2, Some(-1)),
        "{found:?}"
    );
    Ok(())
}

async fn ask_agent(namespace: &TestNamespace, path: &str, body: &Value) -> Result<String> {
    let keys = namespace.api::<Secret>().get("app-mq-auth").await?.data;
    let token = keys.and_then(|mut keys| keys.remove(TOKEN_KEY));
    let token = String::from_utf8(token.context("the Secret has no token")?.0)?;
    let request = Request::post(path)
        .header("authorization", format!("Bearer {token}"))
        .header("content-type", "application/json");
    let agent = SocketAddr::new(namespace.service_ip("app-mq-mq-agent").await?, AGENT_PORT);
    let response = send(agent, request.body(body.to_string())?).await?;
    ensure!(response.status.is_success(), "{path}: {response:?}");
    Ok(response.body)
}
