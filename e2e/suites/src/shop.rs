//! Customers of the shop example.

use std::{
    net::SocketAddr,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use http::{Request, request::Builder};
use serde_json::{Value, json};
use tokio::time::interval;

use crate::{Response, TestNamespace, WAIT_MAX, eventually, eventually_intact, figure, get, send};

/// Interval of the orders and reads.
const VISIT_EVERY: Duration = Duration::from_millis(500);
/// The mailer stores the last thousand mails. Eight minutes are enough for an upgrade or a fault.
const VISITS_MAX: usize = 960;

/// The shop's API, with a product and a customer.
pub struct Shop {
    pub edge: SocketAddr,
    customer: String,
    product: String,
}

/// Results of the customers' requests.
#[derive(Default)]
pub struct Visits {
    /// Ids of the orders that the API has confirmed.
    orders: Vec<String>,
    /// Reads that the cache has answered.
    hits: usize,
    failures: Vec<String>,
}

impl Shop {
    pub async fn open(namespace: &TestNamespace) -> Result<Self> {
        let edge = namespace.edge_address("shop").await?;
        // A node may learn the edge's address later than the application is ready.
        eventually(WAIT_MAX, "the page responds", async || {
            let status = get(edge, "/").await?.status;
            ensure!(status == 200, "{status}");
            Ok(())
        })
        .await?;
        let customer = json!({"name": "Ada", "email": "ada@shop.example"});
        let product = json!({"sku": "L-1", "name": "lantern", "price": "19.50"});
        Ok(Self {
            edge,
            customer: create(edge, "customers", &customer).await?,
            product: create(edge, "products", &product).await?,
        })
    }

    /// Orders and reads a product again and again until `is_over` is set.
    pub async fn visit(&self, is_over: &AtomicBool) -> Visits {
        let mut visits = Visits::default();
        let mut ticks = interval(VISIT_EVERY);
        for _ in 0..VISITS_MAX {
            if is_over.load(Ordering::Relaxed) {
                return visits;
            }
            ticks.tick().await;
            match self.order().await {
                Ok(order) => visits.orders.push(order),
                Err(error) => visits.failures.push(format!("order: {error:#}")),
            }
            match self.read("products", &self.product).await {
                Ok(response) if response.header("cache-status").contains("hit") => visits.hits += 1,
                Ok(_) => (),
                Err(error) => visits.failures.push(format!("read: {error:#}")),
            }
        }
        let failure = format!("the test took longer than {VISITS_MAX} visits");
        visits.failures.push(failure);
        visits
    }

    /// Creates an order with one item. The API publishes a job for its mail.
    async fn order(&self) -> Result<String> {
        create(self.edge, "orders", &self.new_order()).await
    }

    /// Creates an order as a proxy that has given the request this id.
    pub async fn order_with_id(&self, request_id: &str) -> Result<String> {
        let request = Request::post("/api/orders").header("x-request-id", request_id);
        post(self.edge, request, &self.new_order()).await
    }

    fn new_order(&self) -> Value {
        let item = json!({"product": self.product, "quantity": 1, "unitPrice": "17.25"});
        json!({"customer": self.customer, "items": [item]})
    }

    async fn read(&self, collection: &str, id: &str) -> Result<Response> {
        let response = get(self.edge, &format!("/api/{collection}/{id}")).await?;
        let (status, body) = (response.status, &response.body);
        ensure!(status == 200, "{status} {body}");
        Ok(response)
    }

    /// Checks that no request has failed, and that each order is stored and has its mail.
    pub async fn has_everything(&self, visits: &Visits) -> Result<()> {
        let Visits {
            orders,
            hits,
            failures,
        } = visits;
        ensure!(failures.is_empty(), "failed requests: {failures:#?}");
        ensure!(*hits > 0, "the cache has answered no read");
        for order in orders {
            let stored = self.read("orders", order).await;
            stored.with_context(|| format!("order {order} is lost"))?;
        }
        eventually_intact(WAIT_MAX, "every order has its mail", async || {
            let mails = get(self.edge, "/mails").await?.body;
            let missing: Vec<_> = orders.iter().filter(|id| !mails.contains(*id)).collect();
            ensure!(missing.is_empty(), "there is no mail for {missing:?}");
            Ok(())
        })
        .await
    }
}

impl Visits {
    pub fn print(&self, name: &str) {
        figure(&format!("{name}.orders"), self.orders.len(), "orders");
        figure(&format!("{name}.cached-reads"), self.hits, "reads");
    }
}

/// Creates an object through the API and returns its id.
async fn create(edge: SocketAddr, collection: &str, object: &Value) -> Result<String> {
    post(edge, Request::post(format!("/api/{collection}")), object).await
}

async fn post(edge: SocketAddr, request: Builder, object: &Value) -> Result<String> {
    let request = request
        .header("content-type", "application/json")
        .body(object.to_string())?;
    let response = send(edge, request).await?;
    let (status, body) = (response.status, &response.body);
    ensure!(status == 201, "{status} {body}");
    let id = response.header("location").rsplit('/').next();
    let id = id.filter(|id| !id.is_empty());
    Ok(id.context("the response has no location")?.to_owned())
}
