//! `onDelete` of relations.

use serde_json::{Value, json};

use crate::{
    cached::until_hit,
    client::Client,
    support::{postgres::Postgres, redis::Redis},
    test_server::{TestServer, count, database, execute, open_config},
};

/// Comments are declared before posts and refer to them, and authors and posts refer to each other. So no
/// order of the tables would suit the foreign keys.
async fn start(postgres: &Postgres, redis: Option<&Redis>) -> TestServer {
    let to = |name: &str, to: &str, on_delete: &str| json!({"name": name, "to": to, "optional": true, "onDelete": on_delete});
    let events = json!(["Updated", "Deleted"].map(
        |when| json!({"name": when.to_lowercase(), "when": when, "publish": {"queue": "all"}})
    ));
    let mut settings = open_config(json!([
        {"name": "Author", "relations": [to("favourite", "Post", "Refuse")]},
        {"name": "Comment", "events": events, "cache": {"class": "all"}, "relations": [
            to("author", "Author", "Delete"), to("post", "Post", "Delete"), to("answers", "Comment", "Delete"), to("mention", "Author", "Clear"),
        ]},
        {"name": "Post", "relations": [to("author", "Author", "Delete")]},
        {"name": "Line", "partOf": {"type": "Post", "inverse": "lines"}},
    ]));
    settings.cache_classes =
        serde_json::from_value(json!([{"name": "all", "prefix": "a:", "ttlSeconds": 300}]))
            .unwrap();
    TestServer::ready(postgres, redis, settings).await
}

/// Returns the id and the path.
async fn create(api: Client, collection: &str, object: Value) -> (Value, String) {
    let created = api
        .post(&format!("/api/{collection}"), &object)
        .await
        .expect(201);
    (
        created.json()["id"].take(),
        created.header("location").to_owned(),
    )
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn a_deletion_reaches_all_that_refers_to_it_with_events_and_cached_rows_or_changes_nothing() {
    let (postgres, redis) = (Postgres::start().await, Redis::start().await);
    let server = start(&postgres, Some(&redis)).await;
    let (api, database) = (server.api, database(&postgres).await);
    let (author, author_path) = create(api, "authors", json!({})).await;
    let (post, _) = create(api, "posts", json!({"author": author, "lines": [{}]})).await;
    let (_, fan) = create(api, "authors", json!({"favourite": post})).await;
    api.patch(&author_path, "*", &json!({"favourite": post}))
        .await
        .expect(200);
    let (first, first_path) = create(
        api,
        "comments",
        json!({"author": author, "post": post, "mention": author}),
    )
    .await;
    let (answer, answer_path) = create(api, "comments", json!({"answers": first})).await;
    api.patch(&first_path, "*", &json!({"answers": answer}))
        .await
        .expect(200);
    let (other, other_path) = create(api, "comments", json!({"mention": author})).await;
    execute(&postgres, "delete from orlop_outbox").await;

    let refused = api.delete(&author_path, "*").await.expect(409).json();
    assert_eq!(
        refused["detail"],
        "`favourite` of another Author refers to it."
    );
    assert_eq!(
        count(&database, "comment where mention_id is not null").await,
        2
    );
    api.delete(&fan, "*").await.expect(204);
    until_hit(api, &answer_path).await;
    until_hit(api, &other_path).await;
    api.delete(&author_path, "*").await.expect(204);

    api.get(&answer_path).await.expect(404);
    let cleared = api.get(&other_path).await.expect(200).json();
    assert_eq!(
        json!([cleared["mention"], cleared["version"]]),
        json!([null, 2])
    );
    for (table, left) in [("author", 0), ("post", 0), ("line", 0), ("comment", 1)] {
        assert_eq!(count(&database, table).await, left, "{table}");
    }
    let events = "select jsonb_agg(jsonb_build_array(body::jsonb->'on', body::jsonb#>'{data,id}') order by subject)::text from orlop_outbox";
    let events: Value =
        serde_json::from_str(database.query_one(events, &[]).await.unwrap().get(0)).unwrap();
    assert_eq!(
        events,
        json!([["Deleted", first], ["Deleted", answer], ["Updated", other]])
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_deletion_that_would_reach_too_many_objects_is_refused() {
    let postgres = Postgres::start().await;
    let server = start(&postgres, None).await;
    let (_, path) = create(server.api, "authors", json!({})).await;
    let fill = "insert into post (id, author_id) select gen_random_uuid(), id from author, generate_series(1, 20001)";
    execute(&postgres, fill).await;
    let refused = server.api.delete(&path, "*").await.expect(409).json();
    assert!(
        refused["detail"]
            .as_str()
            .unwrap()
            .starts_with("More than 20000 objects"),
        "{refused}"
    );
    assert_eq!(count(&database(&postgres).await, "post").await, 20_001);
}
