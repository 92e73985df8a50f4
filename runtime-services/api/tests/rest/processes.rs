//! The program `orlop-api`.

use std::{
    fs,
    path::PathBuf,
    process::{Child, Command, ExitStatus},
    time::Duration,
};

use futures::{StreamExt as _, stream};
use orlop_contract::api::ApiConfig;
use serde_json::{Value, json};

use crate::{
    client::Client,
    migrations::revisions,
    support::{free_addresses, postgres::Postgres, redis::Redis, until},
    test_server::{TestServer, config, count, database, types},
};

/// Maximum memory of the program, in bytes.
const MEMORY_MAX: u64 = 60_000_000;

struct Program {
    child: Child,
    api: Client,
    health: Client,
    config: PathBuf,
}

impl Program {
    fn start(postgres: &Postgres) -> Self {
        Self::start_with(&postgres.url(), types())
    }

    fn start_with(database: &str, types: Value) -> Self {
        Self::start_as(&config(types), &[("DATABASE_URL", database)])
    }

    fn start_as(settings: &ApiConfig, variables: &[(&str, &str)]) -> Self {
        let [api, health] = free_addresses();
        let name = format!("orlop-api-{}-{}.json", std::process::id(), api.port());
        let file = std::env::temp_dir().join(name);
        fs::write(&file, serde_json::to_vec(settings).unwrap()).unwrap();
        let child = Command::new(env!("CARGO_BIN_EXE_orlop-api"))
            .arg("--config")
            .arg(&file)
            .args(["--listen", &api.to_string()])
            .args(["--listen-health", &health.to_string()])
            .envs(variables.iter().copied())
            .env("AMQP_URL", "amqp://127.0.0.1:1")
            .spawn()
            .unwrap();
        Self {
            child,
            api: Client(api),
            health: Client(health),
            config: file,
        }
    }

    async fn until_ready(&mut self) {
        until("the program is ready", async || {
            assert_eq!(self.child.try_wait().unwrap(), None, "the program ended");
            let answer = self.health.try_send("GET", "/readyz", &[], "").await;
            answer.is_ok_and(|answer| answer.status.is_success())
        })
        .await;
    }

    fn terminate(&self) {
        let id = self.child.id().to_string();
        let sent = Command::new("kill").args(["-TERM", &id]).status().unwrap();
        assert!(sent.success());
    }

    async fn until_ended(&mut self) -> ExitStatus {
        let mut status = None;
        until("the program ends", async || {
            status = self.child.try_wait().unwrap();
            status.is_some()
        })
        .await;
        status.unwrap()
    }

    fn resident(&self) -> u64 {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id())).unwrap();
        let line = status
            .lines()
            .find(|line| line.starts_with("VmRSS:"))
            .unwrap();
        let kilobytes: u64 = line.split_whitespace().nth(1).unwrap().parse().unwrap();
        kilobytes * 1024
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        // The program may have ended already.
        drop(self.child.kill());
        drop(self.child.wait());
        drop(fs::remove_file(&self.config));
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn several_processes_can_start_at_the_same_time() {
    let postgres = Postgres::start().await;
    let mut programs: Vec<_> = (0..3).map(|_| Program::start(&postgres)).collect();
    for (number, program) in programs.iter_mut().enumerate() {
        program.until_ready().await;
        let warehouse = json!({"number": number});
        program
            .api
            .post("/api/warehouses", &warehouse)
            .await
            .expect(201);
    }
    let database = database(&postgres).await;
    assert_eq!(count(&database, "warehouse").await, 3);
    assert_eq!(count(&database, "orlop_catalogue").await, 1);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_stopping_program_completes_its_requests() {
    let postgres = Postgres::start().await;
    let mut program = Program::start(&postgres);
    program.until_ready().await;
    let api = program.api;
    let warehouse = json!({"number": 1});
    api.post("/api/warehouses", &warehouse).await.expect(201);
    let mut holder = database(&postgres).await;
    let transaction = holder.transaction().await.unwrap();
    transaction
        .batch_execute("lock table warehouse in share mode")
        .await
        .unwrap();

    let waiting =
        tokio::spawn(async move { api.post("/api/warehouses", &json!({"number": 2})).await });
    let watcher = database(&postgres).await;
    until("the second warehouse waits for the table", async || {
        count(&watcher, "pg_stat_activity where wait_event_type = 'Lock'").await == 1
    })
    .await;
    program.terminate();
    until("no connection is accepted", async || {
        api.try_send("GET", "/api/warehouses", &[], "")
            .await
            .is_err()
    })
    .await;
    assert_eq!(
        program.child.try_wait().unwrap(),
        None,
        "it waits for the request"
    );
    program.health.get("/readyz").await.expect(503);
    transaction.rollback().await.unwrap();
    waiting.await.unwrap().expect(201);
    assert!(program.until_ended().await.success());
}

/// The program reads the URL only at its start, so it must end to be restarted with a correct one.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_program_that_the_database_rejects_ends() {
    let postgres = Postgres::start().await;
    let right = postgres.url();
    for wrong in [
        right.replace("//postgres@", "//unknown@"),
        format!("{right}-unknown"),
    ] {
        assert_ne!(wrong, right);
        let mut program = Program::start_with(&wrong, types());
        assert!(!program.until_ended().await.success(), "{wrong}");
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_memory_of_a_program_under_load_is_limited() {
    let postgres = Postgres::start().await;
    let mut program = Program::start(&postgres);
    program.until_ready().await;
    let api = program.api;
    let clients = (0..32).map(|client| async move {
        for number in 0..20 {
            let product =
                json!({"sku": format!("{client}-{number}"), "price": "1", "note": "n".repeat(900)});
            let created = api.post("/api/products", &product).await.expect(201);
            api.get(created.header("location")).await.expect(200);
            api.get("/api/products?limit=200&sort=-price")
                .await
                .expect(200);
        }
    });
    let all = futures::future::join_all(clients);
    tokio::time::timeout(Duration::from_mins(2), all)
        .await
        .unwrap();
    let resident = program.resident();
    assert!(resident < MEMORY_MAX, "{resident} bytes");
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_migration_that_was_killed_at_any_step_is_completed() {
    let postgres = Postgres::start().await;
    let (old, new) = revisions();
    let first = TestServer::start(&postgres, config(old)).await;
    first.until_ready().await;
    for name in ["a", "b"] {
        let object = json!({"name": name});
        first.api.post("/api/products", &object).await.expect(201);
        first.api.post("/api/suppliers", &object).await.expect(201);
    }
    drop(first);
    let watcher = database(&postgres).await;
    let mut other = database(&postgres).await;
    // Each lock stops the migration at another step.
    for lock in [
        "update supplier set name = name",
        "lock table product in access share mode",
        "lock table supplier in row exclusive mode",
        "update product set name = name",
    ] {
        let transaction = other.transaction().await.unwrap();
        transaction.batch_execute(lock).await.unwrap();
        let program = Program::start_with(&postgres.url(), new.clone());
        until("the migration waits for the lock", async || {
            let waiting = "pg_stat_activity \
                           where application_name = 'orlop-api' and wait_event_type = 'Lock'";
            count(&watcher, waiting).await > 0
        })
        .await;
        drop(program);
        transaction.rollback().await.unwrap();
    }
    let mut program = Program::start_with(&postgres.url(), new);
    program.until_ready().await;
    assert_eq!(count(&watcher, "pg_index where not indisvalid").await, 0);
    assert_eq!(
        count(&watcher, "pg_constraint where not convalidated").await,
        0
    );
    let indexes = "pg_indexes where indexdef like '%(stock, id)' \
                   or indexname in ('supplier_name_key_prefix', 'product_supplier_id_ref')";
    assert_eq!(count(&watcher, indexes).await, 3);
    let products = program.api.get("/api/products").await.expect(200);
    assert_eq!(products.json()["items"][1]["stock"], 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs postgresql and redis-server"]
async fn a_rate_holds_over_three_replicas_of_which_one_is_killed() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    let mut settings = config(types());
    let rates = json!([{"name": "client", "requests": 1000, "window": "1h"}]);
    settings.limits.rates = serde_json::from_value(rates).unwrap();
    let (database, cache) = (postgres.url(), redis.url());
    let variables = [("DATABASE_URL", &*database), ("REDIS_URL", &*cache)];
    let mut programs = [(); 3].map(|()| Program::start_as(&settings, &variables));
    for program in &mut programs {
        program.until_ready().await;
    }
    let apis = programs.each_ref().map(|program| program.api);
    let requests = stream::iter(0..3000).map(|at| async move {
        let answer = apis[at % 3]
            .try_send("GET", "/api/warehouses", &[], "")
            .await;
        answer.map(|answer| answer.status.as_u16()).ok()
    });
    let mut statuses = requests.buffer_unordered(9);
    let (mut served, mut refused) = (0, 0);
    while let Some(status) = statuses.next().await {
        served += u32::from(status == Some(200));
        refused += u32::from(status == Some(429));
        if served == 500 {
            programs[0].child.kill().unwrap();
        }
    }
    // The requests that end with the replica were counted, but not answered.
    assert!(
        (990..=1010).contains(&served) && refused > 1000,
        "{served} served, {refused} refused"
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_descriptions_of_a_large_api_fit_into_the_memory_of_its_pods() {
    let postgres = Postgres::start().await;
    let fields: Value = (0..48)
        .map(|at| json!({"name": format!("f{at}"), "type": "Text"}))
        .collect();
    let access = json!([{"name": "all", "roles": ["anonymous"], "allow": ["Read", "Write"]}]);
    let types =
        (0..64).map(|at| json!({"name": format!("T{at}"), "fields": fields, "access": access}));
    let mut settings = config(types.collect());
    settings.graphql = serde_json::from_value(json!({})).unwrap();
    let mut program = Program::start_as(&settings, &[("DATABASE_URL", &postgres.url())]);
    program.until_ready().await;
    let document = program.api.get("/api/openapi.json").await.expect(200);
    assert!(document.body.len() > 5_000_000);
    // Half of the default limit.
    assert!(
        program.resident() < 128 << 20,
        "{} bytes",
        program.resident()
    );
}
