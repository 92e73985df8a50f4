//! The search for words and the order of a language. The database of the tests has the locale `C`.

use serde_json::{Value, json};

use crate::{
    issuer::Issuer,
    support::{postgres::Postgres, until},
    test_server::{TestServer, count, database, execute, open_config},
    user::User,
};

async fn titles(user: &User, parameter: &str, value: &str) -> Vec<String> {
    let query = form_urlencoded::Serializer::new(String::new())
        .append_pair(parameter, value)
        .finish();
    let found = user.api.all(&format!("/api/books?limit=2&{query}")).await;
    found
        .iter()
        .map(|book| book["title"].as_str().unwrap().to_owned())
        .collect()
}

fn books(title: &Value, indexes: &Value) -> orlop_contract::api::ApiConfig {
    open_config(
        json!([{"name": "Book", "fields": [title, {"name": "blurb", "type": "Text", "optional": true, "maxLength": 100_000}], "indexes": indexes}]),
    )
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_search_finds_the_beginnings_of_words_in_any_case_by_its_index() {
    let postgres = Postgres::start().await;
    let settings = books(
        &json!({"name": "title", "type": "Text"}),
        &json!([{"name": "words", "fields": ["title", "blurb"], "kind": "Search"}]),
    );
    let server = TestServer::ready(&postgres, None, settings).await;
    let user = User::anonymous(server.api);
    let (school, war, long) = ("L'École “bleue”", "Война и мир", "Long");
    for (title, blurb) in [
        (school, json!("<b>Ask</b> me@shop.example")),
        (war, json!("Straße Łódź Œuvre ΟΔΟΣΤΡΩΜΑ")),
        (long, json!("ﷺ".repeat(80_000))),
    ] {
        user.create("/books", &json!({"title": title, "blurb": blurb}))
            .await;
    }
    for (words, expected) in [
        ("ecole", &[school][..]),
        ("BLEU écol", &[school]),
        ("shop ask", &[school]),
        ("ВОЙН", &[war]),
        ("STRASSE lodz oeuvre ΟΔΟΣ", &[war]),
        ("lon", &[long]),
        ("l", &[school, war, long]),
        ("cole", &[]),
        ("école мир", &[]),
        ("", &[]),
        ("' | !:* \\", &[]),
        ("мир' & !(война", &[war]),
    ] {
        assert_eq!(titles(&user, "search", words).await, expected, "{words}");
    }
    user.get(&format!("/books?search={}", "a".repeat(201)))
        .await
        .expect(400);
    user.get("/books?search=%00").await.expect(400);

    let fill = "insert into book (id, title) select gen_random_uuid(), md5(n::text) from generate_series(1, 5000) n";
    execute(&postgres, fill).await;
    execute(&postgres, "vacuum analyze book").await;
    let database = database(&postgres).await;
    let scans = async || {
        let select = "select sum(idx_scan)::bigint from pg_stat_user_indexes where relname = 'book' and indexrelname <> 'book_pkey'";
        database
            .query_one(select, &[])
            .await
            .unwrap()
            .get::<_, i64>(0)
    };
    // Each session reports its statistics when it ends.
    let end_sessions = "pg_stat_activity where case when application_name = 'orlop-api' then pg_terminate_backend(pid, 5000) end";
    count(&database, end_sessions).await;
    let before = scans().await;
    assert_eq!(titles(&user, "search", "ecole").await, [school]);
    count(&database, end_sessions).await;
    until("the index was used", async || scans().await > before).await;
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn nobody_searches_a_field_that_they_cannot_read() {
    let (postgres, issuer) = (Postgres::start().await, Issuer::start().await);
    let title = json!({"name": "title", "type": "Text", "readRoles": ["staff"]});
    let mut settings = books(
        &title,
        &json!([{"name": "words", "fields": ["blurb", "title"], "kind": "Search"}]),
    );
    settings.auth = serde_json::from_value(issuer.auth()).unwrap();
    let server = TestServer::ready(&postgres, None, settings).await;
    for (role, status) in [("staff", 200), ("customer", 403)] {
        User::with(server.api, &issuer.token(&json!({"roles": [role]})))
            .get("/books?search=a")
            .await
            .expect(status);
    }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_locale_sorts_as_its_people_do_and_keeps_a_unique_index() {
    let postgres = Postgres::start().await;
    let unique = json!([{"name": "title", "fields": ["title"], "kind": "Unique"}]);
    let mut servers = Vec::new();
    for (locale, expected) in [
        (
            Value::Null,
            ["Band 10", "Band 2", "Zebra", "apfel", "Äpfel"],
        ),
        (
            json!("de"),
            ["apfel", "Äpfel", "Band 2", "Band 10", "Zebra"],
        ),
        (
            json!("sv-SE"),
            ["apfel", "Band 2", "Band 10", "Zebra", "Äpfel"],
        ),
    ] {
        let server = TestServer::ready(
            &postgres,
            None,
            books(
                &json!({"name": "title", "type": "Text", "locale": locale}),
                &unique,
            ),
        )
        .await;
        let user = User::anonymous(server.api);
        for title in expected {
            user.post("/books", &json!({"title": title}))
                .await
                .expect(if servers.is_empty() { 201 } else { 409 });
        }
        assert_eq!(titles(&user, "sort", "title").await, expected);
        assert!(
            titles(&user, "sort", "-title")
                .await
                .iter()
                .rev()
                .eq(expected)
        );
        assert_eq!(titles(&user, "title", "apfel").await, ["apfel"]);
        assert_eq!(titles(&user, "title.lt", expected[1]).await, [expected[0]]);
        servers.push(server);
    }
}
