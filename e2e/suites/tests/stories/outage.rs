//! The shop while one of its data services does not respond.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context as _, Result, bail, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use orlop_suites::{
    Response, TestNamespace, WAIT_MAX, document, eventually, eventually_intact, figure,
    figure_seconds, get, in_namespace, observe_for, process::Paused, send, soak_value,
};
use serde_json::json;
use tokio::{task::JoinHandle, time::Instant};

/// Length of each outage, in seconds. The nodes of a cache suspect each other after 5 s.
const OUTAGE_SECS: &str = "ORLOP_OUTAGE_SECS";
/// Interval of each client's requests. All orders together are fewer than the 1,000 that the mailer
/// remembers.
const REQUEST_EVERY: Duration = Duration::from_millis(250);

const SERVED: &str = "served";
/// Status 503 with `Retry-After`.
const POSTPONED: &str = "postponed";

#[tokio::test]
async fn no_acknowledged_order_is_lost_while_a_data_service_does_not_respond() -> Result<()> {
    in_namespace("outage", async |namespace| {
        let outage = Duration::from_secs(soak_value(OUTAGE_SECS, 15)?);
        namespace
            .start(&document("examples/shop/app.yaml")?)
            .await?;
        let shop = Shop::create(namespace.edge_address("shop").await?).await?;
        for (component, is_needed) in [("cache", false), ("mq", false), ("db", true)] {
            pause(namespace, &shop, component, is_needed, outage).await?;
        }
        shop.has_every_order().await
    })
    .await
}

/// Stops all pods of a component while clients order and read. Without a component that is not
/// needed the shop must serve nearly all requests.
async fn pause(
    namespace: &TestNamespace,
    shop: &Shop,
    component: &str,
    is_needed: bool,
    outage: Duration,
) -> Result<()> {
    let pods = ListParams::default().labels(&format!("app.kubernetes.io/name={component}"));
    let pods = namespace.api::<Pod>().list(&pods).await?.items;
    ensure!(!pods.is_empty(), "{component} has no pods");
    let clients = Clients::start(shop);
    {
        let _paused = Paused::all(&pods)?;
        observe_for(outage, &format!("{component} does not respond")).await;
    }
    let ended = Instant::now();
    let what = format!("the shop works again after the outage of {component}");
    eventually(WAIT_MAX, what, async || {
        for _ in 0..3 {
            shop.order().await?;
            shop.read().await?;
        }
        Ok(())
    })
    .await?;
    figure_seconds(&format!("outage.{component}.recovery"), ended.elapsed());
    let responses = clients.stop().await?;
    println!("during the outage of {component}: {responses:?}");
    let count = |response: &str| responses.get(response).copied().unwrap_or_default();
    let (served, postponed) = (count(SERVED), count(POSTPONED));
    figure(&format!("outage.{component}.served"), served, "requests");
    figure(
        &format!("outage.{component}.postponed"),
        postponed,
        "requests",
    );
    let all: u32 = responses.values().sum();
    ensure!(
        all == served + postponed,
        "responses during the outage of {component}: {responses:?}"
    );
    ensure!(
        is_needed || served > 10 * postponed,
        "{postponed} requests were postponed during the outage of {component}"
    );
    Ok(())
}

/// One client that orders and one that reads.
struct Clients {
    stopped: Arc<AtomicBool>,
    tasks: [JoinHandle<BTreeMap<String, u32>>; 2],
}

impl Clients {
    fn start(shop: &Shop) -> Self {
        let stopped = Arc::new(AtomicBool::new(false));
        let tasks = [true, false].map(|orders| {
            let (shop, stopped) = (shop.clone(), Arc::clone(&stopped));
            tokio::spawn(async move {
                let mut counts = BTreeMap::new();
                let mut ticks = tokio::time::interval(REQUEST_EVERY);
                while !stopped.load(Ordering::Relaxed) {
                    ticks.tick().await;
                    let result = if orders {
                        shop.order().await
                    } else {
                        shop.read().await
                    };
                    let outcome = match result {
                        Ok(()) => SERVED.to_owned(),
                        Err(error) => format!("{error:#}"),
                    };
                    *counts.entry(outcome).or_default() += 1;
                }
                counts
            })
        });
        Self { stopped, tasks }
    }

    /// Number of each response.
    async fn stop(self) -> Result<BTreeMap<String, u32>> {
        self.stopped.store(true, Ordering::Relaxed);
        let mut all = BTreeMap::new();
        for task in self.tasks {
            for (response, number) in task.await? {
                *all.entry(response).or_default() += number;
            }
        }
        Ok(all)
    }
}

/// The shop's API, with a product and a customer.
#[derive(Clone)]
struct Shop {
    edge: SocketAddr,
    product: String,
    customer: String,
    /// Ids of the orders that the API has acknowledged.
    orders: Arc<Mutex<Vec<String>>>,
}

impl Shop {
    async fn create(edge: SocketAddr) -> Result<Self> {
        let product = json!({"sku": "pen", "name": "pen", "price": "3.00"});
        let customer = json!({"name": "Ida", "email": "ida@shop.example"});
        Ok(Self {
            edge,
            product: create(edge, "products", &product.to_string()).await?,
            customer: create(edge, "customers", &customer.to_string()).await?,
            orders: Arc::default(),
        })
    }

    async fn order(&self) -> Result<()> {
        let item = json!({"product": self.product, "quantity": 1, "unitPrice": "3.00"});
        let order = json!({"customer": self.customer, "items": [item]});
        let id = create(self.edge, "orders", &order.to_string()).await?;
        self.orders().push(id);
        Ok(())
    }

    async fn read(&self) -> Result<()> {
        let path = format!("/api/products/{}", self.product);
        successful(get(self.edge, &path).await?).map(drop)
    }

    /// Checks that every acknowledged order is stored, and that its receipt was sent.
    async fn has_every_order(&self) -> Result<()> {
        let orders = self.orders().clone();
        for order in &orders {
            successful(get(self.edge, &format!("/api/orders/{order}")).await?)?;
        }
        eventually_intact(WAIT_MAX, "every receipt was sent", async || {
            let mails = get(self.edge, "/mails").await?.body;
            let missing = orders.iter().filter(|order| !mails.contains(*order));
            let missing = missing.count();
            ensure!(missing == 0, "{missing} of {} are missing", orders.len());
            Ok(())
        })
        .await?;
        figure("outage.orders", orders.len(), "orders kept");
        Ok(())
    }

    fn orders(&self) -> std::sync::MutexGuard<'_, Vec<String>> {
        // No code panics while it holds the lock.
        self.orders.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Creates an object of the API and returns its id.
async fn create(edge: SocketAddr, collection: &str, body: &str) -> Result<String> {
    let request = Request::post(format!("/api/{collection}"))
        .header("content-type", "application/json")
        .body(body.to_owned())?;
    let response = successful(send(edge, request).await?)?;
    let id = response.header("location").rsplit('/').next();
    Ok(id.context("the location has no id")?.to_owned())
}

fn successful(response: Response) -> Result<Response> {
    if response.status.is_success() {
        return Ok(response);
    }
    let has_retry_after = !response.header("retry-after").is_empty();
    ensure!(response.status != 503 || !has_retry_after, POSTPONED);
    bail!("{}: {}", response.status, response.body)
}
