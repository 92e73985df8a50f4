//! Fields for JSON, dates and lists, and the groups of objects.

use serde_json::{Value, json};

use crate::{
    support::postgres::Postgres,
    test_server::{TestServer, count, database, execute, open_config},
    user::{User, code},
};

async fn start(postgres: &Postgres, fields: Value, indexes: Value) -> (TestServer, User) {
    let mut settings =
        open_config(json!([{"name": "Event", "fields": fields, "indexes": indexes}]));
    settings.graphql = serde_json::from_value(json!({})).unwrap();
    let server = TestServer::ready(postgres, None, settings).await;
    let user = User::anonymous(server.api);
    (server, user)
}

fn fields() -> Value {
    json!([
        {"name": "day", "type": "Date", "optional": true},
        {"name": "extra", "type": "Json", "default": "{}", "maxLength": 200},
        {"name": "tags", "type": "Text", "list": true, "maxLength": 20, "default": "[]"},
        {"name": "rooms", "type": "Int", "list": true, "max": "9", "optional": true},
        {"name": "moods", "type": "Enum", "values": ["calm", "loud"], "list": true, "default": "[]"},
        {"name": "guests", "type": "Uuid", "list": true, "default": "[]"},
    ])
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn dates_json_and_lists_return_as_they_were_sent_and_are_filtered() {
    let postgres = Postgres::start().await;
    let (_before, user) = start(&postgres, json!([]), json!([])).await;
    user.create("/events", &json!({})).await;
    let (server, user) = start(
        &postgres,
        fields(),
        json!([{"name": "tags", "fields": ["tags"]}]),
    )
    .await;
    let guest = "01980000-0000-7000-8000-00000000000a";
    let sent = json!({
        "day": "2024-02-29", "extra": {"a": [1.5, null, {"b": "'\u{0}\"ä"}]}, "tags": ["a,b", "{\"}", "NULL", ""],
        "rooms": [9, -1], "moods": ["loud"], "guests": [guest],
    });
    let id = user.create("/events", &sent).await;
    let through_graphql = "mutation($new: NewEvent!) { createEvent(input: $new) { day extra tags rooms moods guests } }";
    assert_eq!(
        user.graphql(through_graphql, &json!({"new": sent})).await["data"]["createEvent"],
        sent
    );
    let all = server.api.all("/api/events?sort=-day&limit=1").await;
    assert_eq!(all[1], user.get(&format!("/events/{id}")).await.json());
    let defaults =
        json!({"day": null, "extra": {}, "tags": [], "rooms": null, "moods": [], "guests": []});
    for (object, expected) in [(&all[1], &sent), (&all[2], &defaults)] {
        for (name, value) in expected.as_object().unwrap() {
            assert_eq!(&object[name], value, "{name}");
        }
    }

    for (filter, expected) in [
        ("day.gte=2024-02-29", 2),
        ("day.lt=2024-02-29", 0),
        ("day.isNull=true", 1),
        ("rooms.isNull=false", 2),
        ("tags.has=a,b&tags.has=NULL", 2),
        ("tags.has=a", 0),
        ("rooms.has=-1", 2),
        ("moods.has=calm", 0),
        (&format!("guests.has={guest}"), 2),
    ] {
        assert_eq!(
            user.get(&format!("/events/count?{filter}"))
                .await
                .expect(200)
                .json()["count"],
            expected,
            "{filter}"
        );
    }
    let filter = r#"{ events(where: {moods: {has: loud}, day: {eq: "2024-02-29"}, extra: {isNull: false}}) { count } }"#;
    assert_eq!(user.data(filter).await["events"]["count"], 2);
    // Released versions read the record, and know only their own types of columns.
    let unknown = "orlop_catalogue, jsonb_path_query(recorded, '$.tables.*.columns.*.type') as kind where kind <> '\"text\"'";
    assert_eq!(count(&database(&postgres).await, unknown).await, 0);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn values_and_filters_that_do_not_fit_their_kind_are_refused() {
    let postgres = Postgres::start().await;
    let (_server, user) = start(&postgres, fields(), json!([])).await;
    let deep = (0..33).fold(json!(0), |inner, _| json!([inner]));
    for (name, values) in [
        (
            "day",
            json!([
                "2023-02-29",
                "20240229",
                "2024-02-29T00:00:00Z",
                "0000-01-01",
                1
            ]),
        ),
        ("extra", json!([null, "a".repeat(199), deep])),
        (
            "tags",
            json!(["a", [null], [1], ["a".repeat(21)], vec![""; 201]]),
        ),
        ("rooms", json!([[10], ["1"]])),
        ("moods", json!([["sad"]])),
    ] {
        for value in values.as_array().unwrap() {
            let refused = user
                .post("/events", &json!({name: value}))
                .await
                .expect(422);
            assert_eq!(refused.json()["errors"][0]["pointer"], format!("/{name}"));
        }
    }
    for query in [
        "?sort=tags",
        "?sort=extra",
        "?tags=a",
        "?extra={}",
        "?day.has=1",
        "?day.isNull=1",
        "/groups?by=tags",
        "/groups?sum=day",
        &format!("/groups?by={}tags", "day,".repeat(100)),
    ] {
        user.get(&format!("/events{query}")).await.expect(400);
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn groups_have_exact_sums_and_too_many_are_refused() {
    let postgres = Postgres::start().await;
    let fields = json!([
        {"name": "day", "type": "Date", "optional": true}, {"name": "seats", "type": "Int"}, {"name": "price", "type": "Decimal", "optional": true},
    ]);
    let (_server, user) = start(&postgres, fields, json!([])).await;
    let largest = (1_i64 << 53) - 1;
    for (day, price) in [
        (json!("2026-01-02"), json!("0.1")),
        (json!("2026-01-02"), json!("0.2")),
        (Value::Null, Value::Null),
    ] {
        user.create(
            "/events",
            &json!({"day": day, "seats": largest, "price": price}),
        )
        .await;
    }
    let expected = json!([
        {"key": {"day": "2026-01-02"}, "count": 2, "sum": {"price": "0.3", "seats": (2 * largest).to_string()}},
        {"key": {"day": null}, "count": 1, "sum": {"price": "0", "seats": largest.to_string()}},
    ]);
    assert_eq!(
        user.get("/events/groups?by=day&sum=price,seats")
            .await
            .expect(200)
            .json()["items"],
        expected
    );
    assert_eq!(
        user.data("{ events { groups { sum { price seats } count key { day } } } }")
            .await["events"]["groups"],
        expected
    );
    assert_eq!(
        user.get("/events/groups?seats=0&sum=price").await.json()["items"],
        json!([{"key": {}, "count": 0, "sum": {"price": "0"}}])
    );

    execute(
        &postgres,
        "insert into event (id, seats) select gen_random_uuid(), n from generate_series(1, 1000) n",
    )
    .await;
    assert_eq!(
        user.get("/events/groups?by=seats")
            .await
            .expect(400)
            .problem(),
        "too-complex"
    );
    assert_eq!(
        code(
            &user
                .graphql("{ events { groups { key { seats } } } }", &Value::Null)
                .await
        ),
        "TOO_COMPLEX"
    );
    let allowed = user
        .get("/events/groups?by=seats&seats.lte=1000")
        .await
        .expect(200)
        .json();
    assert_eq!(allowed["items"].as_array().unwrap().len(), 1000);
}
