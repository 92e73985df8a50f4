//! Changes of the types of an API that has data.

use std::net::SocketAddr;

use anyhow::{Result, ensure};
use http::Request;
use orlop_suites::{WAIT_MAX, eventually, fixture, get, in_namespace, send, wait_for_reason};
use serde_json::{Value, json};

#[tokio::test]
async fn renames_wait_for_an_answer_and_a_refused_change_is_named_while_the_api_serves()
-> Result<()> {
    in_namespace("api-changes", async |namespace| {
        let mut blog = fixture("blog")?;
        namespace.start(&blog).await?;
        let edge = namespace.edge_address("blog").await?;
        shows(edge, "/posts", 0).await?;
        for hidden in [false, true] {
            let request = Request::post("/posts").header("content-type", "application/json");
            let created = send(
                edge,
                request.body(json!({"title": "twin", "hidden": hidden}).to_string())?,
            )
            .await?;
            ensure!(created.status == 201, "{created:?}");
        }

        let post = &mut blog["spec"]["apis"][0]["types"][0];
        post["fields"][1]["name"] = json!("isHidden");
        post["access"][1]["where"][0]["field"] = json!("isHidden");
        namespace.apply(&blog).await?;
        wait_for_reason(
            namespace,
            &blog,
            "InvalidSpec",
            &["fields[isHidden].column` must be set"],
            WAIT_MAX,
        )
        .await?;

        let post = &mut blog["spec"]["apis"][0]["types"][0];
        post["fields"][1]["column"] = json!("hidden");
        post["indexes"] = json!([{"name": "title", "fields": ["title"], "kind": "Unique"}]);
        namespace.apply(&blog).await?;
        wait_for_reason(
            namespace,
            &blog,
            "TypesRefused",
            &["have the same title"],
            WAIT_MAX,
        )
        .await?;
        shows(edge, "/posts", 1).await?;

        let api = &mut blog["spec"]["apis"][0];
        (api["name"], api["schema"]) = (json!("backend"), json!("api"));
        let post = &mut api["types"][0];
        (post["name"], post["table"], post["indexes"]) =
            (json!("Article"), json!("post"), json!([]));
        namespace.start(&blog).await?;
        shows(edge, "/articles", 1).await
    })
    .await
}

/// A node may learn the edge's address later than the application is ready.
async fn shows(edge: SocketAddr, collection: &str, objects: usize) -> Result<()> {
    eventually(
        WAIT_MAX,
        format!("{collection} has {objects} objects"),
        async || {
            let answer = get(edge, &format!("{collection}/count")).await?;
            ensure!(
                serde_json::from_str::<Value>(&answer.body)?["count"] == objects,
                "{answer:?}"
            );
            Ok(())
        },
    )
    .await
}
