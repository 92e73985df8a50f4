//! Several writes in one transaction, upserts and imports.

use futures::future::join_all;
use serde_json::{Value, json};

use crate::{
    cached::{cached, until_hit},
    support::{postgres::Postgres, redis::Redis},
    test_server::{TestServer, count, database},
    user::{User, code},
};

const ID: &str = "5a0c9d1e-2f3b-4c5d-8e7f-001122334455";

async fn start(postgres: &Postgres, redis: Option<&Redis>) -> (TestServer, User) {
    let mut settings = cached();
    settings.limits.transaction_writes = Some(5);
    settings.graphql = serde_json::from_value(json!({})).unwrap();
    for declared in settings
        .types
        .iter_mut()
        .filter(|declared| ["Product", "Shipment"].contains(&declared.name.as_str()))
    {
        declared.access[0]
            .allow
            .push(orlop_contract::types::Action::Import);
    }
    let server = TestServer::ready(postgres, redis, settings).await;
    let user = User::anonymous(server.api);
    (server, user)
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn the_writes_of_a_transaction_take_effect_together_and_once_or_not_at_all() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    let (server, user) = start(&postgres, Some(&redis)).await;
    let product = user
        .create("/products", &json!({"sku": "rope", "price": "1"}))
        .await;
    let old = user
        .create("/products", &json!({"sku": "old", "price": "1"}))
        .await;
    let path = format!("/products/{product}");
    until_hit(server.api, &format!("/api{path}")).await;
    let writes = |version: u8| {
        json!({"writes": [
            {"action": "create", "collection": "warehouses", "body": {"number": 7}},
            {"action": "upsert", "collection": "products", "index": "sku", "body": {"sku": "rope", "price": "2"}},
            {"action": "create", "collection": "shipments", "body": {"product": product, "items": [{"quantity": 1, "warehouse": "$0"}]}},
            {"action": "delete", "collection": "products", "id": old},
            {"action": "update", "collection": "products", "id": product, "version": version, "body": {"stock": 1}},
        ]})
    };
    let database = database(&postgres).await;
    let state = async || {
        let read = user.get(&path).await.json();
        json!([
            read["price"],
            read["stock"],
            count(&database, "product").await,
            count(&database, "warehouse").await,
            count(&database, "orlop_outbox").await
        ])
    };
    let refused = user
        .post("/transaction", &writes(1))
        .await
        .expect(412)
        .json();
    assert_eq!(refused["errors"][0]["pointer"], "/writes/4");
    assert_eq!(state().await, json!(["1", 2, 2, 0, 0]));

    let once = async || {
        user.send(
            "POST",
            "/transaction",
            &[("idempotency-key", "k")],
            &writes(2),
        )
        .await
        .expect(200)
        .json()
    };
    let results = once().await["results"].take();
    assert_eq!(
        json!([
            results[2]["items"][0]["warehouse"],
            results[3],
            results[4]["version"]
        ]),
        json!([results[0]["id"], old, 3])
    );
    assert_eq!(once().await["results"], results);
    assert_eq!(state().await, json!(["2", 1, 1, 1, 1]));
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_transaction_names_the_place_of_a_fault_and_exists_only_on_request() {
    let postgres = Postgres::start().await;
    let (_server, user) = start(&postgres, None).await;
    let valid = json!({"action": "create", "collection": "warehouses", "body": {"number": 7}});
    for (second, status, pointer) in [
        (
            json!({"action": "create", "collection": "shipments", "body": {"product": "$1"}}),
            422,
            "/writes/1/body/product",
        ),
        (
            json!({"action": "create", "collection": "shipments", "body": {"product": "$0"}}),
            422,
            "/writes/1",
        ),
        (
            json!({"action": "create", "collection": "Shipment", "body": {}}),
            400,
            "/writes/1/collection",
        ),
        (
            json!({"action": "delete", "collection": "warehouses", "id": ID}),
            403,
            "/writes/1",
        ),
        (
            json!({"action": "delete", "collection": "products", "id": ID, "verison": 1}),
            422,
            "/writes/1",
        ),
    ] {
        let refused = user
            .post("/transaction", &json!({"writes": [valid, second]}))
            .await
            .expect(status);
        assert_eq!(refused.json()["errors"][0]["pointer"], pointer, "{second}");
    }
    user.post("/transaction", &json!({"writes": vec![&valid; 6]}))
        .await
        .expect(422);
    assert_eq!(count(&database(&postgres).await, "warehouse").await, 0);
    let without = TestServer::open(&postgres).await;
    without
        .api
        .post("/api/transaction", &json!({"writes": [valid]}))
        .await
        .expect(404);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_mutations_of_a_marked_operation_are_one_transaction() {
    let postgres = Postgres::start().await;
    let (_server, user) = start(&postgres, None).await;
    let mutation = |last: &str| {
        format!(
            r#"mutation @transaction {{ __typename
            first: createProduct(input: {{sku: "a", price: "1"}}) {{ sku }}
            createShipment(input: {{product: "$0"}}) {{ product {{ sku }} }}
            last: {last} {{ price version }} }}"#
        )
    };
    let failed = user
        .graphql(
            &mutation(r#"createProduct(input: {sku: "a", price: "2"})"#),
            &Value::Null,
        )
        .await;
    assert_eq!(
        failed["data"],
        json!({"__typename": "Mutation", "first": null, "createShipment": null, "last": null})
    );
    assert_eq!(
        (code(&failed), &failed["errors"][0]["path"]),
        ("CONFLICT", &json!(["last"]))
    );
    let data = user
        .data(&mutation(
            r#"upsertProduct(index: sku, input: {sku: "a", price: "2"})"#,
        ))
        .await;
    assert_eq!(
        json!([data["createShipment"]["product"]["sku"], data["last"]]),
        json!(["a", {"price": "2", "version": 2}])
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn simultaneous_upserts_create_one_object_and_keep_what_they_do_not_send() {
    let postgres = Postgres::start().await;
    let (_server, user) = start(&postgres, None).await;
    let upsert = async |body: Value| user.post("/products/upsert?index=sku", &body).await;
    let answers =
        join_all((0..8).map(|_| upsert(json!({"sku": "rope", "price": "1", "stock": 9})))).await;
    let mut statuses: Vec<_> = answers
        .iter()
        .map(|answer| answer.status.as_u16())
        .collect();
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 200, 200, 200, 200, 200, 200, 201]);
    let last = upsert(json!({"sku": "rope", "price": "2"}))
        .await
        .expect(200)
        .json();
    assert_eq!(
        json!([last["price"], last["stock"], last["version"]]),
        json!(["2", 9, 9])
    );
    let (guard, rope) = (
        [("if-match", "\"1-0\"")],
        json!({"sku": "rope", "price": "3"}),
    );
    user.send("POST", "/products/upsert?index=sku", &guard, &rope)
        .await
        .expect(400);
    for query in ["", "?index=price", "?index=sku&index=sku"] {
        user.post(
            &format!("/products/upsert{query}"),
            &json!({"sku": "a", "price": "1"}),
        )
        .await
        .expect(400);
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn an_import_keeps_ids_and_times_publishes_nothing_and_needs_its_own_rule() {
    let postgres = Postgres::start().await;
    let (_server, user) = start(&postgres, None).await;
    let time = "2019-05-06T07:08:09.000000Z";
    let old = json!({"id": ID, "createdAt": time, "sku": "old", "price": "1"});
    user.post("/products", &old).await.expect(422);
    user.post("/warehouses/import", &json!({"items": [{"number": 1}]}))
        .await
        .expect(403);
    let others = (1..500).map(|number| json!({"sku": number.to_string(), "price": "1"}));
    let mut items: Vec<_> = others.chain([old.clone()]).collect();
    assert_eq!(
        user.post("/products/import", &json!({"items": items}))
            .await
            .expect(200)
            .json()["count"],
        500
    );
    let stored = user
        .get(&format!("/products/{ID}"))
        .await
        .expect(200)
        .json();
    assert_eq!(
        json!([stored["createdAt"], stored["updatedAt"]]),
        json!([time, time])
    );
    items.push(old);
    user.post("/products/import", &json!({"items": items}))
        .await
        .expect(422);

    let again =
        json!({"items": [{"sku": "new", "price": "1"}, {"id": ID, "sku": "other", "price": "1"}]});
    let refused = user
        .post("/products/import", &again)
        .await
        .expect(409)
        .json();
    assert_eq!(
        json!([refused["detail"], refused["errors"][0]["pointer"]]),
        json!(["Another Product has the same id.", "/items/1"])
    );
    let shipment = format!(
        r#"mutation {{ importShipment(input: {{id: "{ID}", updatedAt: "{time}", product: "{ID}"}}) {{ id updatedAt }} }}"#
    );
    assert_eq!(
        user.data(&shipment).await["importShipment"],
        json!({"id": ID, "updatedAt": time})
    );
    let database = database(&postgres).await;
    assert_eq!(
        [
            count(&database, "product").await,
            count(&database, "orlop_outbox").await
        ],
        [500, 0]
    );
}
