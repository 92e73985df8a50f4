//! The program in a process of its own, against a fake API server.

#![allow(
    clippy::unwrap_used,
    reason = "a failed assumption of a test must end it, also in functions that are no tests"
)]

mod api_server;
mod apply;
mod cache;
mod db;
mod job;
mod lists;
mod port_forward;
mod release;

use std::process::Output;

use serde_json::{Value, json};

const OLD: &str = "0a0a0a0a0a";
const NEW: &str = "0b0b0b0b0b";

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).unwrap()
}

/// Asserts the exit code. Returns both outputs.
#[track_caller]
fn ended(output: &Output, code: i32) -> String {
    let printed = format!("{}{}", text(&output.stdout), text(&output.stderr));
    assert_eq!(output.status.code(), Some(code), "{printed}");
    printed
}

/// The service `web` of the application `shop`.
fn service(record: &Value) -> Value {
    let mut status = record.clone();
    status["observedGeneration"] = 3.into();
    status["summary"] = "2/2".into();
    json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppService",
        "metadata": {
            "name": "shop-web", "namespace": "test", "uid": "u-web", "generation": 3,
            "labels": {
                "app.kubernetes.io/name": "web",
                "orlop.dev/owner-kind": "AppPlatform",
                "orlop.dev/owner-name": "shop",
            },
        },
        "spec": {"image": "web:3", "port": 80},
        "status": status,
    })
}

/// A service with two revisions: one is served, the other one waits for its promotion.
fn gated() -> Value {
    service(&json!({
        "activeRevision": OLD,
        "release": {
            "phase": "Gated", "from": OLD, "to": NEW, "fromReplicas": 2,
            "begun": "2026-01-01T00:00:00.000000Z", "since": "2026-01-01T00:00:00Z",
            "waitsFor": "a user to promote it", "next": "the switch",
        },
    }))
}

/// A service whose newest revision was aborted.
fn held() -> Value {
    service(&json!({
        "activeRevision": OLD,
        "previousRevision": "0c0c0c0c0c",
        "hold": {
            "revision": NEW, "instead": OLD, "reason": "Aborted",
            "message": "its release was aborted", "since": "2026-01-01T00:00:00Z",
        },
    }))
}
