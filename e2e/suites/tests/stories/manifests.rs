//! Good and bad manifests, which the API server and `orlop` must judge equally.

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use orlop_schema::{
    corpus::{Case, Fields, cases},
    validate,
};
use orlop_suites::{TestNamespace, figure, in_namespace};
use serde_json::Value;

/// Requests at the same time. More would slow down the tests that run beside this one.
const REQUESTS_AT_ONCE: usize = 2;

#[tokio::test]
async fn the_api_server_and_orlop_accept_and_reject_the_same_manifests() -> Result<()> {
    in_namespace("manifests", async |namespace| {
        let cases = cases(Fields::of_this_run());
        let results: Vec<(Case, Result<(), String>)> = stream::iter(cases)
            .map(|case| async {
                let result = create(namespace, &case).await?;
                anyhow::Ok((case, result))
            })
            .buffered(REQUESTS_AT_ONCE)
            .try_collect()
            .await?;

        let mut different = Vec::new();
        for (case, result) in &results {
            let offline = validate(&case.manifest);
            if result.is_ok() != case.is_accepted() || result.is_ok() != offline.is_empty() {
                different.push(format!(
                    "{}: expected an error at {:?}; orlop: {offline:?}; API server: {result:?}",
                    case.name, case.refused_at
                ));
            }
        }
        let accepted = results.iter().filter(|(_, result)| result.is_ok()).count();
        figure("manifests.accepted", accepted, "cases");
        figure("manifests.rejected", results.len() - accepted, "cases");
        ensure!(different.is_empty(), "{}", different.join("\n"));
        Ok(())
    })
    .await
}

/// Creates an object by a dry run with strict validation. A rejection is returned as its message.
async fn create(namespace: &TestNamespace, case: &Case) -> Result<Result<(), String>> {
    let place = match case.plural {
        "environments" => "environments".to_owned(),
        plural => format!("namespaces/{}/{plural}", namespace.name()),
    };
    let path = format!("/apis/orlop.dev/v1alpha1/{place}?dryRun=All&fieldValidation=Strict");
    let request = http::Request::post(path)
        .header("content-type", "application/json")
        .body(serde_json::to_vec(&case.manifest)?)?;
    match namespace.client().request::<Value>(request).await {
        Ok(_) => Ok(Ok(())),
        // 400: another kind or unknown fields. 422: all other errors.
        Err(kube::Error::Api(status)) if matches!(status.code, 400 | 422) => {
            Ok(Err(status.message.clone()))
        }
        Err(error) => Err(error).with_context(|| format!("no response to '{}'", case.name)),
    }
}
