//! GraphQL over the declared types.

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::{
    support::postgres::Postgres,
    test_server::{TestServer, config, protected, types},
    user::{User, code},
};

async fn start(changes: &Value) -> (Postgres, TestServer, User) {
    let postgres = Postgres::start().await;
    let server = TestServer::ready(&postgres, None, protected(changes)).await;
    let user = User::administrator(server.api).await;
    (postgres, server, user)
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_nested_query_is_one_statement_and_has_the_order_of_the_document() {
    let (_postgres, server, user) = start(&json!({})).await;
    let product = user
        .create("/products", &json!({"name": "\"a\" \\ é", "price": "1.50"}))
        .await;
    let items = json!([{"product": product, "quantity": 2}, {"product": product, "quantity": 3}]);
    let order = user.create("/orders", &json!({"items": items})).await;
    let query = "query($id: ID!, $hide: Boolean! = true) {
        z: order(id: $id) { __typename ...Parts state note @skip(if: $hide) customer { email } }
        missing: order(id: \"none\") { id }
        __typename
        products { count ... @include(if: $hide) { a: items { name } b: items { price } } __typename }
        z: order(id: $id) { gift { id } }
    }
    fragment Parts on Order { items(sort: {quantity: DESC}, limit: 1) { items { quantity product { name } } count } }";
    let before = server.reads("Primary").await;
    let answer = user
        .post(
            "/graphql",
            &json!({"query": query, "variables": {"id": order}}),
        )
        .await;
    assert_eq!(server.reads("Primary").await, before + 1);
    let expected = [
        r#"{"data":{"z":{"__typename":"Order","items":{"items":[{"quantity":3,"product":{"name":"\"a\" \\ é"}}],"count":2},"#,
        r#""state":"new","customer":{"email":"admin@shop.example"},"gift":null},"missing":null,"__typename":"Query","#,
        r#""products":{"count":1,"a":[{"name":"\"a\" \\ é"}],"b":[{"price":"1.5"}],"__typename":"ProductPage"}}}"#,
    ];
    assert_eq!(answer.expect(200).body, expected.concat());
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn filters_and_pages_select_the_expected_objects() {
    let (_postgres, _server, user) = start(&json!({})).await;
    let time = Some("2026-01-01T00:00:00Z");
    for (name, price, released) in [
        ("a", "3", time),
        ("b", "1", None),
        ("c", "3", None),
        ("d", "2", time),
    ] {
        let id = user
            .create(
                "/products",
                &json!({"name": name, "price": price, "released": released}),
            )
            .await;
        if name == "c" {
            user.create("/orders", &json!({"items": [{"product": id}]}))
                .await;
        }
    }
    let query = "query($where: ProductFilter, $after: String) {
        products(where: $where, sort: [{released: ASC}, {price: DESC}], limit: 1, after: $after) { items { name } next }
    }";
    for (filter, expected) in [
        (json!(null), "adcb"),
        (json!({"price": {"gte": "2", "lt": "3"}}), "d"),
        (
            json!({"or": [{"name": {"eq": "b"}}, {"released": {"isNull": false}, "price": {"ne": "2"}}]}),
            "ab",
        ),
        (json!({"not": {"released": {"eq": time}}}), "cb"),
        (json!({"name": {"in": ["c", "d", "'; --"]}}), "dc"),
        (json!({"name": {"in": []}}), ""),
        (json!({"or": []}), ""),
        (
            json!({"orderItems": {"order": {"state": {"eq": "new"}}}}),
            "c",
        ),
        (json!({"not": {"orderItems": {}}}), "adb"),
    ] {
        let (mut names, mut after) = (String::new(), Value::Null);
        for _ in 0..4 {
            let page = user
                .graphql(query, &json!({"where": filter, "after": after}))
                .await["data"]["products"]
                .take();
            names.extend(
                page["items"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .filter_map(|it| it["name"].as_str()),
            );
            after = page["next"].clone();
            if after.is_null() {
                break;
            }
        }
        assert_eq!((&*names, after), (expected, Value::Null), "{filter}");
    }
    for filter in [
        json!({"name": {"eq": null}}),
        json!({"name": null}),
        json!({"price": {"eq": "x"}}),
    ] {
        assert_eq!(
            code(&user.graphql(query, &json!({"where": filter})).await),
            "QUERY",
            "{filter}"
        );
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn mutations_run_in_order_and_one_that_fails_stops_no_other() {
    let (_postgres, _server, user) = start(&json!({})).await;
    let id = user
        .create(
            "/products",
            &json!({"name": "a", "released": "2026-01-01T00:00:00Z"}),
        )
        .await;
    let mutation = "mutation($id: ID!, $unset: Timestamp) {
        twice: createProduct(input: {name: \"a\"}) { id }
        kept: updateProduct(id: $id, version: 1, changes: {cost: 9, released: $unset}) { version cost released }
        stale: updateProduct(id: $id, version: 1, changes: {cost: 1}) { id }
        cleared: updateProduct(id: $id, changes: {released: null}) { released }
        createOrder(input: {items: {product: $id}}) { state items { items { quantity product { cost } } } }
        deleteProduct(id: $id)
    }";
    let response = user.graphql(mutation, &json!({"id": id})).await;
    let expected = json!({
        "twice": null,
        "kept": {"version": 2, "cost": 9, "released": "2026-01-01T00:00:00.000000Z"},
        "stale": null,
        "cleared": {"released": null},
        "createOrder": {"state": "new", "items": {"items": [{"quantity": 1, "product": {"cost": 9}}]}},
        "deleteProduct": null,
    });
    assert_eq!(response["data"], expected);
    let errors = response["errors"].as_array().unwrap().iter();
    let errors: Value = errors
        .map(|it| json!([it["path"][0], it["extensions"]["code"]]))
        .collect();
    assert_eq!(
        errors,
        json!([
            ["twice", "CONFLICT"],
            ["stale", "CHANGED"],
            ["deleteProduct", "CONFLICT"]
        ])
    );

    // Nothing runs if one mutation is not valid.
    let invalid = "mutation { a: createProduct(input: {name: \"b\"}) { id } b: createProduct(input: {name: \"c\", price: \"-1\"}) { id } }";
    assert_eq!(code(&user.graphql(invalid, &Value::Null).await), "BODY");
    user.get("/graphql?query=mutation%7B__typename%7D")
        .await
        .expect(405);
    assert_eq!(
        user.data("{ products { count } }").await["products"]["count"],
        1
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_request_beyond_a_limit_is_refused_before_it_reaches_the_database() {
    let (_postgres, server, user) = start(&json!({})).await;
    let aliases = |count: usize, field: &str| {
        (0..count)
            .map(|at| format!("a{at}: {field} "))
            .collect::<Vec<_>>()
            .concat()
    };
    let doubling = (0..30).map(|at| {
        format!(
            "fragment F{at} on __Type {{ a: ofType {{ ...F{0} }} b: ofType {{ ...F{0} }} }}",
            at + 1
        )
    });
    let before = server.reads("Primary").await;
    for query in [
        "{ users(limit: 200) { items { orders(limit: 200) { items { items { items { id } } } } } } }".to_owned(),
        format!("{{ order(id: \"\") {{ {} id {} }} }}", "customer { orders(limit: 1) { items { ".repeat(4), "} } }".repeat(4)),
        format!("{{ orders(where: {} {{}} {}) {{ count }} }}", "{customer: {orders: ".repeat(4), "}}".repeat(4)),
        format!("{{ orders(where: {{or: [{}]}}) {{ count }} }}", "{note: {eq: \"\"}} ".repeat(101)),
        format!("{{ {} }}", aliases(101, "products { count }")),
        format!("{{ products {{ items {{ {} }} }} }}", aliases(2001, "id")),
        format!("{{ __schema {{ types {{ fields {{ {} }} }} }} }}", aliases(17, "name")),
        format!("mutation {{ {} }}", aliases(21, "__typename")),
        format!("{{ __type(name: \"Query\") {{ ...F0 }} }} {} fragment F30 on __Type {{ name }}", doubling.collect::<Vec<_>>().concat()),
    ] {
        assert_eq!(code(&user.graphql(&query, &Value::Null).await), "TOO_COMPLEX", "{query:.100}");
    }
    for query in [
        "{a".repeat(5000),
        "{ a ".to_owned() + &"b ".repeat(20_000) + "}",
    ] {
        assert_eq!(
            code(&user.graphql(&query, &Value::Null).await),
            "GRAPHQL_PARSE_FAILED"
        );
    }
    assert_eq!(server.reads("Primary").await, before);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_document_can_be_named_by_its_hash() {
    const QUERY: &str = "{ products { count } }";
    let extensions =
        json!({"persistedQuery": {"version": 1, "sha256Hash": hex::encode(Sha256::digest(QUERY))}});
    let encoded =
        form_urlencoded::byte_serialize(extensions.to_string().as_bytes()).collect::<String>();
    let by_hash = format!("/graphql?extensions={encoded}");
    let (postgres, _server, user) = start(&json!({"cdn": {"keyPrefix": "shop"}})).await;
    assert_eq!(
        user.get(&by_hash).await.json()["errors"][0]["message"],
        "PersistedQueryNotFound"
    );
    let poisoned = json!({"query": "{ __typename }", "extensions": extensions});
    assert_eq!(
        code(&user.post("/graphql", &poisoned).await.json()),
        "HASH_DIFFERS"
    );
    user.post(
        "/graphql",
        &json!({"query": QUERY, "extensions": extensions}),
    )
    .await
    .expect(200);
    let public = User::anonymous(user.api).get(&by_hash).await.expect(200);
    assert_eq!(public.json(), json!({"data": {"products": {"count": 0}}}));
    assert_eq!(
        (
            public.header("surrogate-key"),
            public.header("cache-control")
        ),
        ("shop shop:product", "no-cache")
    );
    user.get("/graphql").await.expect(400);

    let only = |query: &str| {
        protected(&json!({"graphql": {"persistedQueries": [query], "explorer": true}}))
    };
    let server = TestServer::ready(&postgres, None, only(&format!("{QUERY}\n"))).await;
    let user = User::anonymous(server.api);
    assert_eq!(user.get(&by_hash).await.json(), public.json());
    assert_eq!(user.data(QUERY).await["products"]["count"], 0);
    assert_eq!(
        code(
            &user
                .graphql("{ __schema { types { name } } }", &Value::Null)
                .await
        ),
        "NOT_PERSISTED"
    );
    assert!(
        user.get("/graphql")
            .await
            .expect(200)
            .header("content-type")
            .starts_with("text/html")
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn every_kind_of_declaration_gives_a_valid_schema() {
    let postgres = Postgres::start().await;
    let mut declared = types();
    let all = json!([{"name": "all", "roles": ["anonymous"], "allow": ["Read", "Write"]}]);
    let size = json!({"name": "size", "type": "Enum", "values": ["1.5", "x-large", "true"]});
    declared.as_array_mut().unwrap().extend([
        json!({"name": "Empty", "access": all}),
        json!({"name": "Mark", "partOf": {"type": "Empty", "inverse": "marks"}}),
        json!({"name": "Box", "fields": [size, {"name": "type", "type": "Int"}], "access": all}),
    ]);
    let mut settings = config(declared);
    let plain = TestServer::ready(&postgres, None, settings.clone()).await;
    plain.api.get("/api/graphql").await.expect(404);
    settings.graphql = serde_json::from_value(json!({})).unwrap();
    let server = TestServer::ready(&postgres, None, settings).await;
    let user = User::anonymous(server.api);
    let created = "mutation { createEmpty { marks { count } } createBox(input: {size: \"x-large\", type: 9007199254740991}) { size type } }";
    let expected = json!({"createEmpty": {"marks": {"count": 0}}, "createBox": {"size": "x-large", "type": 9_007_199_254_740_991_i64}});
    assert_eq!(user.data(created).await, expected);
    let fields = user
        .data("{ __type(name: \"Query\") { fields { name } } boxes { count } }")
        .await
        .to_string();
    assert!(
        fields.contains("shipmentItems") && !fields.contains("secret"),
        "{fields}"
    );
}
