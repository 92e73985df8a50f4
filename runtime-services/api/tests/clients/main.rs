//! Clients and conformance suites in front of the API. `cargo xtask soak api` runs these tests.
//!
//! They need Node.js, Python, the registries of both, and the program `orlop` in `ORLOP_CLI`.

#![allow(clippy::unwrap_used, clippy::panic)]

#[allow(dead_code)]
#[path = "../rest/client.rs"]
mod client;
#[path = "../support/mod.rs"]
mod support;
#[allow(dead_code)]
#[path = "../rest/test_server.rs"]
mod test_server;

use std::{fs, path::Path, time::Duration};

use orlop_contract::api::ApiConfig;
use serde_json::json;
use tokio::{process::Command, time::timeout};

use support::{free_addresses, postgres::Postgres};
use test_server::{ADMINISTRATOR, TestServer, config, protected, types};

/// Limit of one installation with its program.
const LIMIT: Duration = Duration::from_mins(20);
const NPM: &str = "test -d node_modules || npm ci --ignore-scripts --no-audit --no-fund";

#[tokio::test]
async fn the_audit_of_graphql_http_passes() {
    check(
        "node",
        &format!("{NPM}; node audit.mjs"),
        protected(&json!({})),
    )
    .await;
}

#[tokio::test]
async fn generated_clients_pass_the_type_check_and_work() {
    let script = format!(
        r#"{NPM}
        "$ORLOP_CLI" client ts -f api.json --out generated/rest
        npx graphql-codegen
        npx tsc
        node build/rest.js
        node build/graphql.js"#
    );
    check("node", &script, protected(&json!({}))).await;
}

#[tokio::test]
async fn jose_verifies_the_tokens_of_the_api_and_the_api_those_of_jose() {
    let [service] = free_addresses();
    let (url, algorithms) = (
        format!("http://{service}"),
        [
            "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "EdDSA",
        ],
    );
    let issuer = json!({"name": "jose", "url": url, "audience": "shop", "algorithms": algorithms, "subjectPrefix": "jose:"});
    let field = json!({"of": "User", "name": "verifiedAs", "type": "Text", "remote": {"service": "express", "path": "/verified"}});
    let settings = protected(&json!({
        "auth": {"users": "User", "signUp": true, "issuers": [issuer]},
        "graphql": {"fields": [field]},
        "services": {"express": url},
    }));
    check(
        "node",
        &format!("{NPM}; PORT={} node jose.mjs", service.port()),
        settings,
    )
    .await;
}

#[tokio::test]
async fn schemathesis_finds_no_difference_between_document_and_api() {
    let script = "test -d packages || python3 -m venv packages
        packages/bin/pip install --quiet --requirement requirements.txt
        packages/bin/python check.py";
    check("python", script, config(types())).await;
    check("python", script, protected(&json!({}))).await;
}

/// Runs a script in a copy of a folder below `target`. `api.json` is a manifest of the API.
async fn check(name: &str, script: &str, settings: ApiConfig) {
    let source = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/clients")
        .join(name);
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join("api-clients")
        .join(name);
    fs::create_dir_all(&folder).unwrap();
    for file in fs::read_dir(source).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), folder.join(file.file_name())).unwrap();
    }
    let api = json!({"database": "db", "basePath": settings.base_path, "types": settings.types, "auth": settings.auth});
    let manifest = json!({"apiVersion": "orlop.dev/v1alpha1", "kind": "AppService", "metadata": {"name": "shop"}, "spec": {"api": api}});
    fs::write(folder.join("api.json"), manifest.to_string()).unwrap();

    let postgres = Postgres::start().await;
    let server = TestServer::ready(&postgres, None, settings).await;
    let status = Command::new("bash")
        .args(["-euo", "pipefail", "-c", script])
        .current_dir(folder)
        .env("API", format!("http://{}/api", server.api.0))
        .envs([("EMAIL", ADMINISTRATOR.0), ("PASSWORD", ADMINISTRATOR.1)])
        .kill_on_drop(true)
        .status();
    assert!(
        timeout(LIMIT, status).await.unwrap().unwrap().success(),
        "{script}"
    );
}
