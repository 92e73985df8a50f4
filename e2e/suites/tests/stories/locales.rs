//! A new database searches and sorts text as a plain PostgreSQL with the same locale does.

use anyhow::{Context as _, Result, ensure};
use orlop_suites::{
    TestNamespace, WAIT_MAX, database::Database, fixture, in_namespace, wait_for_reason, with,
};
use serde_json::{Value, json};

/// Each is true in every locale except `C`.
const SEARCHES: [&str; 5] = [
    "'Äpfel' ilike 'äpfel'",
    "to_tsvector('french', 'École') @@ to_tsquery('french', 'école')",
    "to_tsvector('russian', 'Река') @@ to_tsquery('russian', 'река')",
    "to_tsvector('english', 'the “blue” boat') @@ to_tsquery('english', 'blue')",
    "similarity('река', 'река') = 1",
];

#[tokio::test]
async fn words_beyond_ascii_are_found_by_default() -> Result<()> {
    in_namespace("search", async |namespace| {
        let database = start(namespace, &manifest("with-agent", &json!({}))?).await?;
        handles_text(&database, "Z a b É", "english").await?;

        // A declared image starts through its entry point, as the official one does.
        let effective = database.status().await?.effective;
        let image = json!({"image": effective.context("the status has no image")?.image});
        let database = start(namespace, &manifest("without-agent", &image)?).await?;
        handles_text(&database, "Z a b É", "english").await
    })
    .await
}

#[tokio::test]
async fn a_declared_locale_applies_to_a_new_database_and_then_stays() -> Result<()> {
    in_namespace("locale", async |namespace| {
        let german = manifest("database", &json!({"locale": "de_DE.UTF-8"}))?;
        let database = start(namespace, &german).await?;
        handles_text(&database, "a b É Z", "german").await?;

        let parameters = json!({"default_text_search_config": "pg_catalog.french"});
        let french = manifest(
            "database",
            &json!({"locale": "fr", "parameters": parameters}),
        )?;
        namespace.apply(&french).await?;
        let facts = ["'fr'", "created with 'de-DE'"];
        wait_for_reason(namespace, &french, "InvalidSpec", &facts, WAIT_MAX).await?;
        handles_text(&database, "a b É Z", "french").await?;

        start(namespace, &manifest("database", &json!({}))?).await?;
        handles_text(&database, "a b É Z", "german").await
    })
    .await
}

/// A small database with further fields in `postgres`.
fn manifest(name: &str, fields: &Value) -> Result<Value> {
    let mut manifest = with(fixture("database")?, "/metadata/name", json!(name))?;
    for (field, value) in fields.as_object().into_iter().flatten() {
        manifest["spec"]["postgres"][field] = value.clone();
    }
    Ok(manifest)
}

async fn start(namespace: &TestNamespace, manifest: &Value) -> Result<Database> {
    let name = namespace.start(manifest).await?.metadata.name;
    Ok(Database::of(namespace, &name.context("it has no name")?))
}

/// `order`: how four letters are sorted. `language`: that of a search that names none.
async fn handles_text(database: &Database, order: &str, language: &str) -> Result<()> {
    let client = database.connect("uri").await?;
    client
        .batch_execute("create extension if not exists pg_trgm")
        .await?;
    for search in SEARCHES {
        let row = client.query_one(&format!("select {search}"), &[]).await?;
        ensure!(row.try_get::<_, bool>(0)?, "{search} is false");
    }
    let sorted = "select string_agg(letter, ' ' order by letter), get_current_ts_config()::text
        from unnest(array['b', 'Z', 'É', 'a']) as letter";
    let row = client.query_one(sorted, &[]).await?;
    let found: (&str, &str) = (row.try_get(0)?, row.try_get(1)?);
    ensure!(found == (order, language), "{found:?}");
    Ok(())
}
