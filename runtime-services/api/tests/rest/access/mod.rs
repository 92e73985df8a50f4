//! Access rules: each kind of caller asks in each way, and the answers must be those of a model.

mod model;
mod parts;
mod reads;
mod writes;

use orlop_contract::types::Action;
use serde_json::{Value, json};

use crate::{
    client::Client,
    issuer::Issuer,
    support::{postgres::Postgres, redis::Redis, until},
    test_server::{TestServer, protected},
    user::User,
};
use model::{World, items, text};

/// Each type with its collection, and with its list in GraphQL.
const TYPES: [(&str, &str, &str); 4] = [
    ("User", "/users", "users"),
    ("Product", "/products", "products"),
    ("Order", "/orders", "orders"),
    ("OrderItem", "/order-items", "orderItems"),
];
/// Id of no object.
const GHOST: &str = "00000000-0000-7000-8000-000000000000";

/// An API with rows that meet and miss each condition.
struct Shop {
    postgres: Postgres,
    issuer: Issuer,
    server: TestServer,
    world: World,
}

impl Shop {
    async fn open(redis: Option<&Redis>) -> Self {
        let (postgres, issuer) = (Postgres::start().await, Issuer::start().await);
        let classes = json!([{"name": "product", "prefix": "product:", "ttlSeconds": 300}]);
        let limits = json!({"transactionWrites": 1});
        let mut settings = protected(
            &json!({"auth": issuer.auth(), "cacheClasses": classes, "cdn": {"keyPrefix": "shop"}, "limits": limits}),
        );
        let search = json!({"name": "words", "fields": ["name"], "kind": "Search"});
        settings.types[1]
            .indexes
            .push(serde_json::from_value(search).unwrap());
        // Insiders can order a product that they cannot read, but add no part to a foreign order.
        for (at, conditions) in [
            (1, json!([{"field": "cost", "values": ["2"]}])),
            (2, json!([])),
        ] {
            let rule = json!({"name": "refer", "roles": ["insider"], "allow": ["Refer"], "where": conditions});
            settings.types[at]
                .access
                .push(serde_json::from_value(rule).unwrap());
        }
        // Whoever can create an object can import it, so both must get the same answers.
        for rule in settings
            .types
            .iter_mut()
            .flat_map(|declared| &mut declared.access)
        {
            if rule.allow.contains(&Action::Write) {
                rule.allow.push(Action::Import);
            }
        }
        let types = items(&json!(settings.types)).to_vec();
        let server = TestServer::ready(&postgres, redis, settings).await;
        let admin = User::with(server.api, &issuer.token(&json!({"roles": ["admin"]})));
        let mut products = Vec::new();
        for (name, cost, published) in [("b", 1, true), ("a", 2, false), ("c", 0, true)] {
            products.push(
                admin
                    .create(
                        "/products",
                        &json!({"name": name, "cost": cost, "published": published}),
                    )
                    .await,
            );
        }
        for (at, team) in [Some("north"), Some("south"), None].into_iter().enumerate() {
            let customer = admin
                .create("/users", &json!({"email": at.to_string(), "team": team}))
                .await;
            for (state, other) in [("new", at), ("paid", (at + 1) % 3)] {
                let order = json!({"customer": customer, "state": state, "gift": products[at], "items": [{"product": products[other]}]});
                admin.create("/orders", &order).await;
            }
        }
        let mut world = World {
            types,
            rows: [].into(),
        };
        for (kind, path, _) in TYPES {
            let rows = admin.get(path).await.expect(200).json();
            world
                .rows
                .insert(kind.to_owned(), items(&rows["items"]).to_vec());
        }
        Self {
            postgres,
            issuer,
            server,
            world,
        }
    }

    /// The claims of each kind of caller. The most privileged is first, so that it fills the caches.
    fn callers(&self) -> Vec<Value> {
        let user = |at: usize| &self.world.rows["User"][at]["id"];
        vec![
            json!({"sub": user(2), "roles": ["admin"]}),
            json!({"sub": user(2), "roles": ["staff"], "team": "north"}),
            json!({"sub": user(2), "roles": ["staff"], "team": ["south", "north", 7]}),
            json!({"sub": user(2), "roles": ["staff"]}),
            json!({"sub": user(1), "roles": ["staff", "customer"], "team": "north"}),
            json!({"sub": user(2), "roles": ["reviewer"]}),
            json!({"sub": user(0), "roles": ["customer"]}),
            json!({"sub": user(1), "roles": ["customer"], "team": "north"}),
            json!({"sub": user(0), "roles": ["Admin"]}),
            Value::Null,
            json!({"sub": user(0), "roles": ["customer", "insider"]}),
        ]
    }

    fn user(&self, claims: &Value) -> User {
        let api: Client = self.server.api;
        if claims.is_null() {
            User::anonymous(api)
        } else {
            User::with(api, &self.issuer.token(claims))
        }
    }
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn nobody_reads_or_infers_what_the_rules_deny() {
    let redis = Redis::start().await;
    let shop = Shop::open(Some(&redis)).await;
    // Reviewers read all products, but no hidden field. So their answers can be shared.
    let reviewer = shop.user(&json!({"roles": ["reviewer"]}));
    for product in &shop.world.rows["Product"] {
        let path = format!("/products/{}", text(&product["id"]));
        until("the product is cached", async || {
            reviewer.get(&path).await.header("cache-status") == "orlop; hit"
        })
        .await;
    }
    for claims in shop.callers() {
        reads::check(&shop, &claims).await;
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn nobody_changes_what_the_rules_deny() {
    let shop = Shop::open(None).await;
    let statuses = writes::check(&shop).await;
    assert_eq!(Vec::from_iter(statuses), [200, 401, 403, 404, 422]);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_idempotency_key_gives_a_response_only_to_its_own_caller() {
    let shop = Shop::open(None).await;
    let create = async |at: usize, role: &str| {
        let user = shop.user(&json!({"sub": shop.world.rows["User"][at]["id"], "roles": [role]}));
        user.send(
            "POST",
            "/orders",
            &[("idempotency-key", "same")],
            &json!({}),
        )
        .await
    };
    let first = create(0, "admin").await.expect(201).json();
    assert_eq!(create(0, "admin").await.expect(201).json(), first);
    let other = create(1, "customer").await.expect(201).json();
    assert_eq!(other["customer"], shop.world.rows["User"][1]["id"]);
    assert_eq!(
        (first.get("gift"), other.get("gift")),
        (Some(&Value::Null), None)
    );
    // The stored response has a field that this user can no longer read.
    assert_eq!(
        create(0, "customer").await.expect(422).problem(),
        "key-reused"
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn parts_refer_only_to_what_their_creator_can_read() {
    let shop = Shop::open(None).await;
    let customer =
        shop.user(&json!({"sub": shop.world.rows["User"][0]["id"], "roles": ["customer"]}));
    let [public, draft, _] = &shop.world.rows["Product"][..] else {
        panic!()
    };
    let order = async |second: &Value| {
        customer
            .post(
                "/orders",
                &json!({"items": [{"product": public["id"]}, {"product": second}]}),
            )
            .await
    };
    assert_eq!(
        items(&order(&public["id"]).await.expect(201).json()["items"]).len(),
        2
    );
    let [hidden, missing] = [order(&draft["id"]).await, order(&json!(GHOST)).await];
    assert_eq!(
        hidden.expect(422).json()["detail"],
        missing.expect(422).json()["detail"]
    );

    // A response that depends on other types is purged with them.
    let keys = customer.get("/order-items").await.expect(200);
    assert_eq!(
        keys.header("surrogate-key"),
        "shop shop:order shop:order_item"
    );
}
