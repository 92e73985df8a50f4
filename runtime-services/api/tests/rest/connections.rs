//! Lost connections to the database.

use std::time::Duration;

use futures::future::join_all;
use serde_json::json;

use crate::{
    client::Client,
    support::{postgres::Postgres, proxy::Proxy, until},
    test_server::{TestServer, config, count, database, types},
};

/// Number of connections in the pool of the requests.
const CONNECTIONS: i64 = 10;
/// Ends the connections of the API when it is counted. `and` does not guarantee the order, and the function must not
/// end the connection of the test.
const TERMINATE: &str = "pg_stat_activity where case when application_name = 'orlop-api' \
                         then pg_terminate_backend(pid) else false end";

/// Creates as many objects at the same time as the pool has connections, so that all are opened.
async fn use_all_connections(api: Client) {
    let posts = (0..CONNECTIONS).map(|number| async move {
        let warehouse = json!({"number": number});
        api.post("/api/warehouses", &warehouse).await.expect(201)
    });
    join_all(posts).await;
}

/// As after a network failure of some minutes: no side has closed the connections.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn requests_do_not_use_connections_that_were_lost_while_they_were_idle() {
    let postgres = Postgres::start().await;
    let proxy = Proxy::open(postgres.address()).await;
    let url = Postgres::url_through(&proxy);
    let server = TestServer::start_with(&url, None, config(types())).await;
    server.until_ready().await;
    use_all_connections(server.api).await;
    proxy.freeze();
    // The connections must be idle for some time.
    tokio::time::sleep(Duration::from_millis(1100)).await;
    for number in 0..=CONNECTIONS {
        let warehouse = json!({"number": number});
        server
            .api
            .post("/api/warehouses", &warehouse)
            .await
            .expect(201);
        server.api.get("/api/warehouses").await.expect(200);
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn requests_succeed_after_the_server_has_closed_all_connections() {
    let postgres = Postgres::start().await;
    let server = TestServer::open(&postgres).await;
    let admin = database(&postgres).await;
    for _ in 0..5 {
        use_all_connections(server.api).await;
        assert!(count(&admin, TERMINATE).await > 0);
        use_all_connections(server.api).await;
        server.api.get("/api/warehouses").await.expect(200);
    }
}

/// As for the new pods of a release on a busy server. The first login gets two seconds.
#[tokio::test]
#[ignore = "needs postgresql"]
async fn requests_succeed_although_each_login_takes_seconds() {
    let postgres = Postgres::start().await;
    let proxy = Proxy::open(postgres.address()).await;
    let url = Postgres::url_through(&proxy);
    let server = TestServer::start_with(&url, None, config(types())).await;
    server.until_ready().await;
    proxy.delay_logins(Duration::from_millis(2100));
    assert!(count(&database(&postgres).await, TERMINATE).await > 0);
    use_all_connections(server.api).await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_server_that_is_slow_to_answer_a_check_keeps_its_connections() {
    let postgres = Postgres::start().await;
    let proxy = Proxy::open(postgres.address()).await;
    let url = Postgres::url_through(&proxy);
    let server = TestServer::start_with(&url, None, config(types())).await;
    server.until_ready().await;
    use_all_connections(server.api).await;
    let admin = database(&postgres).await;
    let remember = "create table seen as select pid from pg_stat_activity where query = 'COMMIT'
        and application_name = 'orlop-api'";
    admin.batch_execute(remember).await.unwrap();
    let connections = count(&admin, "seen").await;
    assert!(connections > 0);
    let recently_used =
        "seen join pg_stat_activity using (pid) where state_change > now() - interval '1 second'";
    until("the connections need a check", async || {
        count(&admin, recently_used).await == 0
    })
    .await;
    proxy.delay_requests(Duration::from_millis(350));
    // One request for each connection, so that all are checked at once and none needs a slow login.
    let reads = (0..connections).map(|_| server.api.get("/api/warehouses"));
    for answer in join_all(reads).await {
        answer.expect(200);
    }
    let kept = count(&admin, "seen join pg_stat_activity using (pid)").await;
    assert_eq!(kept, connections);
}
