//! Each declared index serves its sorts and cursors in both directions.
//!
//! PostgreSQL's module `auto_explain` sends the plan of each statement to the log, as `EXPLAIN ANALYZE`
//! would show it. So the test sees how many rows the real statements of the API have read.

use serde_json::{Value, json};

use crate::{
    support::{postgres::Postgres, until},
    test_server::{TestServer, database, open_config},
};

const ROWS: usize = 12_000;
const LIMIT: usize = 100;

fn articles() -> Value {
    json!([{
        "name": "Article",
        "fields": [
            {"name": "writtenAt", "type": "Timestamp"},
            {"name": "publishedAt", "type": "Timestamp", "optional": true},
            {"name": "state", "type": "Enum", "values": ["a", "b"]},
            {"name": "stars", "type": "Int", "optional": true},
            {"name": "slug", "type": "Text", "maxLength": 80, "optional": true},
            {"name": "title", "type": "Text"},
            {"name": "author", "type": "Text", "maxLength": 80, "locale": "de", "optional": true},
        ],
        "indexes": [
            {"name": "written", "fields": ["writtenAt"]},
            {"name": "published", "fields": ["publishedAt"]},
            {"name": "state", "fields": ["state"]},
            {"name": "best", "fields": ["state", "stars"]},
            {"name": "slug", "fields": ["slug"], "kind": "Unique"},
            {"name": "title", "fields": ["title"]},
            {"name": "author", "fields": ["author"]},
        ],
    }])
}

/// Rows that a node of a plan and all below it have read from a table.
fn rows_read(node: &Value) -> u64 {
    let number = |name: &str| {
        node[name].as_number().map_or(0, |number| {
            number
                .to_string()
                .split('.')
                .next()
                .unwrap()
                .parse()
                .unwrap()
        })
    };
    let own: u64 =
        (number("Actual Rows") + number("Rows Removed by Filter")) * number("Actual Loops");
    let below = node["Plans"]
        .as_array()
        .into_iter()
        .flatten()
        .map(rows_read);
    below.sum::<u64>()
        + if node["Relation Name"] == "article" {
            own
        } else {
            0
        }
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn every_page_of_an_indexed_order_reads_only_about_its_own_rows() {
    let mut postgres = Postgres::start().await;
    let admin = database(&postgres).await;
    for setting in [
        "logging_collector = on",
        "log_destination = csvlog",
        "log_filename = 'plans'",
        "session_preload_libraries = auto_explain",
    ] {
        admin
            .batch_execute(&format!("alter system set {setting}"))
            .await
            .unwrap();
    }
    let explain = "alter role postgres set auto_explain.log_min_duration = 0; alter role postgres set auto_explain.log_analyze = on;
        alter role postgres set auto_explain.log_timing = off; alter role postgres set auto_explain.log_format = json";
    admin.batch_execute(explain).await.unwrap();
    postgres.restart().await;
    let server = TestServer::ready(&postgres, None, open_config(articles())).await;
    let admin = database(&postgres).await;
    // Half of the optional values are null, and two fields have few different values.
    let fill = format!(
        "insert into article (id, written_at, published_at, state, stars, slug, title, author)
        select md5(n::text)::uuid, at, case when n % 2 = 0 then at end, chr(97 + n / 2 % 2),
            case when n % 2 = 0 then n % 3 end, case when n % 2 = 0 then n::text end, md5(n::text),
            case when n % 2 = 0 then 'no. ' || n % 12 end
        from generate_series(1, {ROWS}) n, to_timestamp(n * 7919 % {ROWS}) as at; analyze article"
    );
    admin.batch_execute(&fill).await.unwrap();

    let mut pages = 0;
    for (filter, sort, order) in [
        ("", "±writtenAt", "written_at ±"),
        ("", "±publishedAt", "published_at ± nulls last"),
        ("", "±state", "state ±"),
        ("", "±state,±stars", "state ±, stars ± nulls last"),
        ("state=a&", "±stars", "stars ± nulls last"),
        ("", "±slug", "slug ± nulls last"),
        ("", "±title", "title ±"),
        ("", "±author", "author collate orlop_de ± nulls last"),
    ] {
        for (sign, direction) in [("", "asc"), ("-", "desc")] {
            let path = format!(
                "/api/articles?{filter}limit={LIMIT}&sort={}",
                sort.replace('±', sign)
            );
            let listed = server.api.all(&path).await;
            let select = format!(
                "select id::text from article where {} or state = 'a' order by {}, article.id {direction}",
                filter.is_empty(),
                order.replace('±', direction)
            );
            let expected = admin.query(&select, &[]).await.unwrap();
            let expected = expected.iter().map(|row| row.get::<_, &str>(0));
            assert!(
                listed
                    .iter()
                    .map(|article| article["id"].as_str().unwrap())
                    .eq(expected),
                "{path}"
            );
            pages += listed.len().div_ceil(LIMIT);
        }
    }

    let mut plans = Vec::new();
    until("the log has the plan of each page", async || {
        let log = admin
            .query_one("select pg_read_file('log/plans.csv')", &[])
            .await
            .unwrap();
        let log = log.get::<_, &str>(0).replace("\"\"", "\"");
        let parsed = log.split("plan:\n").filter_map(|entry| {
            serde_json::Deserializer::from_str(entry)
                .into_iter::<Value>()
                .next()?
                .ok()
        });
        plans = parsed
            .filter(|plan| {
                plan["Query Text"]
                    .as_str()
                    .is_some_and(|text| text.starts_with("select t0."))
            })
            .collect();
        plans.len() >= pages
    })
    .await;
    for plan in plans {
        // PostgreSQL prefers to sort a rest of a few hundred rows. At least 1,000 rows have each equal value.
        assert!(rows_read(&plan["Plan"]) <= 9 * LIMIT as u64, "{plan:#}");
    }
}
