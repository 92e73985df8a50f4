//! Tables that change under a running API: by a restore, by hand, or by the migration of another revision.

use orlop_contract::api::ApiConfig;
use serde_json::{Value, json};

use crate::{
    cached::{cached, until_hit},
    support::{postgres::Postgres, redis::Redis, until},
    test_server::{TestServer, count, database, execute, open_config},
};

fn notes(fields: &Value, indexes: &Value) -> ApiConfig {
    open_config(json!([{"name": "Note", "fields": fields, "indexes": indexes}]))
}

async fn until_status(server: &TestServer, ready: u16, list: u16) {
    until("the readiness and the list agree", async || {
        server.health.get("/readyz").await.status == ready
            && server.api.get("/api/notes").await.status == list
    })
    .await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_restore_to_before_a_field_is_repaired_and_the_revision_can_start_again() {
    let mut postgres = Postgres::start().await;
    let (text, stars) = (
        json!({"name": "text", "type": "Text"}),
        json!({"name": "stars", "type": "Int"}),
    );
    let first = TestServer::ready(&postgres, None, notes(&json!([text]), &json!([]))).await;
    first
        .api
        .post("/api/notes", &json!({"text": "yesterday"}))
        .await
        .expect(201);
    let backup = postgres.backup();
    // Two releases make the field required, which one could not.
    let with_default = json!([text, {"name": "stars", "type": "Int", "default": "3"}]);
    TestServer::ready(&postgres, None, notes(&with_default, &json!([]))).await;
    let required = notes(&json!([text, stars]), &json!([]));
    let server = TestServer::ready(&postgres, None, required.clone()).await;
    first.end(&postgres, 1).await;

    postgres.restore(&backup).await;
    until_status(&server, 200, 200).await;
    server.end(&postgres, 0).await;
    let restarted = TestServer::ready(&postgres, None, required).await;
    let stored = restarted.api.all("/api/notes?limit=1").await;
    assert_eq!(
        json!([stored[0]["text"], stored[0]["stars"]]),
        json!(["yesterday", null])
    );
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn the_cache_forgets_what_a_restore_or_a_dump_has_taken_back() {
    let (mut postgres, redis) = (Postgres::start().await, Redis::start().await);
    let server = TestServer::ready(&postgres, Some(&redis), cached()).await;
    let created = server
        .api
        .post("/api/products", &json!({"sku": "s", "price": "1"}))
        .await
        .expect(201);
    let (api, path) = (server.api, created.header("location"));
    let cache_a_newer_row = async || {
        api.patch(path, "*", &json!({"price": "2"}))
            .await
            .expect(200);
        until_hit(api, path).await;
    };
    let is_taken_back = async || {
        until("the old price is read", async || {
            api.get(path).await.json()["price"] == "1"
        })
        .await;
        // Any write ends an epoch that is no longer used.
        api.patch(path, "*", &json!({"stock": 1})).await.expect(200);
        until_hit(api, path).await;
        assert_eq!(api.get(path).await.json()["price"], "1");
    };
    until_hit(api, path).await;
    let backup = postgres.backup();
    cache_a_newer_row().await;
    postgres.restore(&backup).await;
    is_taken_back().await;

    cache_a_newer_row().await;
    let load = "update product set price = 1; create table loaded (like orlop_cache_trust including all);
        insert into loaded table orlop_cache_trust; drop table orlop_cache_trust; alter table loaded rename to orlop_cache_trust";
    execute(&postgres, load).await;
    is_taken_back().await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_api_is_not_ready_without_its_columns_and_ends_if_it_cannot_get_them() {
    let postgres = Postgres::start().await;
    let settings = notes(&json!([{"name": "stars", "type": "Int"}]), &json!([]));
    let server = TestServer::ready(&postgres, None, settings).await;
    let mut other = database(&postgres).await;
    other
        .batch_execute("alter table note drop column stars")
        .await
        .unwrap();
    let delay = other.transaction().await.unwrap();
    delay
        .batch_execute("lock table note in access share mode")
        .await
        .unwrap();
    until("the API is not ready", async || {
        server.health.get("/readyz").await.status == 503
    })
    .await;
    delay.commit().await.unwrap();
    until_status(&server, 200, 200).await;

    // As in the middle of `pg_restore`, which must not meet tables or keys that the API has made.
    let loading = "alter table orlop_catalogue drop constraint orlop_catalogue_pkey";
    execute(&postgres, loading).await;
    until_status(&server, 503, 200).await;
    execute(
        &postgres,
        "alter table orlop_catalogue add primary key (only_row)",
    )
    .await;
    until_status(&server, 200, 200).await;

    execute(&postgres, "alter table note alter column stars type text").await;
    let error = server.error().await;
    assert!(
        error.contains("column `stars` of table `note` is text and cannot become bigint"),
        "{error}"
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_revision_starts_again_while_the_next_one_builds_an_index() {
    let postgres = Postgres::start().await;
    let fields = json!([{"name": "stars", "type": "Int"}]);
    TestServer::ready(&postgres, None, notes(&fields, &json!([])))
        .await
        .end(&postgres, 0)
        .await;
    let mut other = database(&postgres).await;
    let delay = other.transaction().await.unwrap();
    delay
        .batch_execute("update note set stars = 1")
        .await
        .unwrap();
    let next = TestServer::start(
        &postgres,
        notes(&fields, &json!([{"name": "stars", "fields": ["stars"]}])),
    )
    .await;
    let watcher = database(&postgres).await;
    until("the index waits for the transaction", async || {
        count(&watcher, "pg_stat_activity where wait_event = 'virtualxid'").await == 1
    })
    .await;

    TestServer::ready(&postgres, None, notes(&fields, &json!([]))).await;
    next.health.get("/readyz").await.expect(503);
    delay.commit().await.unwrap();
    next.until_ready().await;
}

/// A revision without a slug that has stored two notes.
async fn with_two_notes(postgres: &Postgres) -> TestServer {
    let fields = json!([{"name": "text", "type": "Text"}]);
    let first = TestServer::ready(postgres, None, notes(&fields, &json!([]))).await;
    for text in ["one", "two"] {
        let note = json!({"text": text});
        first.api.post("/api/notes", &note).await.expect(201);
    }
    first
}

/// The next revision, which adds a slug and a unique index.
fn with_slug(default: &str, unique: &[&str]) -> ApiConfig {
    notes(
        &json!([{"name": "text", "type": "Text"}, {"name": "slug", "type": "Text", "default": default}]),
        &json!([{"name": "slug", "fields": unique, "kind": "Unique"}]),
    )
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_unique_index_on_a_new_default_is_refused_before_the_rows_get_that_default() {
    let postgres = Postgres::start().await;
    let _first = with_two_notes(&postgres).await;
    let refused = TestServer::start(&postgres, with_slug("wrong", &["slug"])).await;
    let error = refused.error().await;
    assert!(error.contains("have the same default"), "{error}");
    TestServer::ready(&postgres, None, with_slug("right", &["text", "slug"])).await;
    assert_eq!(
        count(&database(&postgres).await, "note where slug = 'right'").await,
        2
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn rows_that_a_restore_brings_under_a_unique_default_get_the_column_and_can_be_corrected() {
    let mut postgres = Postgres::start().await;
    let first = with_two_notes(&postgres).await;
    let backup = postgres.backup();
    execute(&postgres, "delete from note where text = 'two'").await;
    let server = TestServer::ready(&postgres, None, with_slug("none", &["slug"])).await;
    first.end(&postgres, 1).await;

    postgres.restore(&backup).await;
    let error = server.error().await;
    assert!(error.contains("have the same slug"), "{error}");
    execute(&postgres, "update note set slug = text").await;
    let restarted = TestServer::ready(&postgres, None, with_slug("none", &["slug"])).await;
    assert_eq!(restarted.api.all("/api/notes?limit=1").await.len(), 2);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_new_field_waits_for_a_dump_without_asking_for_its_table_again() {
    let postgres = Postgres::start().await;
    let text = json!({"name": "text", "type": "Text"});
    TestServer::ready(&postgres, None, notes(&json!([text]), &json!([]))).await;
    let (dump, watcher) = (database(&postgres).await, database(&postgres).await);
    dump.batch_execute("begin; lock note in access share mode")
        .await
        .unwrap();
    let fields = json!([text, {"name": "stars", "type": "Int", "default": "3"}]);
    let next = TestServer::start(&postgres, notes(&fields, &json!([]))).await;
    let waiting = "pg_stat_activity where query like 'select distinct virtualtransaction%' and backend_start < now() - interval '5 seconds'";
    until("the session of the first attempt still waits", async || {
        count(&watcher, waiting).await == 1
    })
    .await;
    assert_eq!(count(&watcher, "pg_locks where not granted").await, 0);
    dump.batch_execute("commit").await.unwrap();
    next.until_ready().await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn no_index_is_added_while_pg_restore_runs_but_a_complete_revision_starts() {
    let postgres = Postgres::start().await;
    let text = json!([{"name": "text", "type": "Text"}]);
    let plain = notes(&text, &json!([]));
    TestServer::ready(&postgres, None, plain.clone()).await;
    let restore = database(&postgres).await;
    restore
        .batch_execute("set application_name = 'pg_restore'")
        .await
        .unwrap();
    let indexes = count(&restore, "pg_indexes").await;
    let with_index = notes(&text, &json!([{"name": "text", "fields": ["text"]}]));
    let next = TestServer::start(&postgres, with_index).await;
    let has_tried = "pg_stat_activity join pg_locks using (pid)
        where locktype = 'advisory' and backend_start > (select backend_start from pg_stat_activity where pid = pg_backend_pid())
            and backend_start < now() - interval '2 seconds'";
    until("the revision has run for a while", async || {
        count(&restore, has_tried).await > 0
    })
    .await;
    TestServer::ready(&postgres, None, plain).await;
    assert_eq!(count(&restore, "pg_indexes").await, indexes);
    drop(restore);
    next.until_ready().await;
}
