//! Rate limits of routes.

use axum::response::Response;
use serde_json::json;

use crate::{application::Edge, client::Client, support::mock::Mock};

/// The statuses of requests that a proxy forwards with these values of `X-Forwarded-For`.
async fn statuses(edge: Client, path: &str, clients: &[&str]) -> Vec<u16> {
    let mut statuses = Vec::new();
    for client in clients {
        let headers = [("x-forwarded-for", *client), ("x-real-ip", "203.0.113.77")];
        let answer = edge.send("GET", path, &headers, "").await;
        let pause = if answer.status == 429 { "60" } else { "" };
        assert_eq!(answer.header("retry-after"), pause);
        statuses.push(answer.status.as_u16());
    }
    statuses
}

async fn start(proxies: &str) -> (Edge, Mock) {
    let routes = json!([
        {"name": "each", "path": "/each", "rateLimit": {"perMinute": 1, "burst": 2}},
        {"name": "all", "path": "/all", "rateLimit": {"perMinute": 1, "per": "Route"}},
        {"name": "free", "path": "/"},
    ]);
    let spec = json!({
        "edge": {"trustedProxies": [proxies]},
        "services": [{"name": "web", "image": "web", "port": 80, "routes": routes}],
    });
    let web = Mock::start(|_, _| Response::default()).await;
    (Edge::start(&spec, &[("web", web.address)]).await, web)
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn each_client_behind_a_load_balancer_has_its_own_limit() {
    let (edge, web) = start("127.0.0.1").await;
    // The load balancer appends the real address to whatever the client has sent.
    let one = [
        "192.0.2.1",
        "198.51.100.1, 192.0.2.1",
        "198.51.100.2, 192.0.2.1",
    ];
    assert_eq!(statuses(edge.client, "/each", &one).await, [200, 200, 429]);
    assert_eq!(
        statuses(edge.client, "/each/x", &["192.0.2.1", "192.0.2.2"]).await,
        [429, 200]
    );
    let networks = [
        "2001:db8:0:a::1",
        "2001:db8:0:a::2",
        "2001:db8:0:a:5::a",
        "2001:db8:0:b::1",
    ];
    assert_eq!(
        statuses(edge.client, "/each", &networks).await,
        [200, 200, 429, 200]
    );
    assert_eq!(
        statuses(edge.client, "/all", &["192.0.2.3", "192.0.2.4"]).await,
        [200, 429]
    );
    assert_eq!(statuses(edge.client, "/", &one).await, [200; 3]);
    assert_eq!(web.received().len(), 10);
}

#[tokio::test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
async fn a_client_that_reaches_the_edge_directly_cannot_choose_its_address() {
    let (edge, web) = start("10.0.0.0/8").await;
    let forged = ["192.0.2.1", "192.0.2.2", "192.0.2.3"];
    assert_eq!(
        statuses(edge.client, "/each", &forged).await,
        [200, 200, 429]
    );
    assert_eq!(web.received()[0].headers()["x-forwarded-for"], "127.0.0.1");
}
