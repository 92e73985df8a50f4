//! `orlop db`, and Restores in the other verbs.

use serde_json::{Value, json};

use crate::{
    api_server::{ApiServer, Cluster},
    ended,
};

const SINCE: &str = "2026-01-01T00:00:00.5+00:00";
const REFUSAL: &str = "the time is too early; the store reaches from noon to midnight";

fn condition(kind: &str, reason: &str, message: &str) -> Value {
    json!({
        "type": kind, "status": if reason == "Available" { "True" } else { "False" },
        "reason": reason, "message": message, "lastTransitionTime": "2026-01-01T00:00:00Z",
    })
}

/// The database `db` of the application `shop`. `protection`: reason of `DataProtected`.
fn cluster(is_standby_ready: bool, protection: &str) -> Cluster {
    let pod = |name: &str, role: &str, is_ready: bool| {
        let labels = json!({
            "orlop.dev/owner-kind": "DatabaseTier", "orlop.dev/owner-name": "shop-db",
            "orlop.dev/role": role,
        });
        let ready = json!({"type": "Ready", "status": if is_ready { "True" } else { "False" }});
        let metadata = json!({"name": name, "labels": labels});
        json!({"kind": "Pod", "metadata": metadata, "status": {"conditions": [ready]}})
    };
    let database = json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "DatabaseTier",
        "metadata": {"name": "shop-db", "namespace": "test", "labels": {
            "app.kubernetes.io/name": "db",
            "orlop.dev/owner-kind": "AppPlatform", "orlop.dev/owner-name": "shop",
        }},
        "spec": {"postgres": {"standbys": 1}, "backup": {}},
        "status": {
            "conditions": [
                condition("Ready", "Available", "it runs"),
                condition("DataProtected", protection, "no backup exists"),
            ],
            "primary": {"pod": "shop-db-0", "since": SINCE},
            "oldData": [{"restore": "back", "node": 0}],
        },
    });
    let binding = json!({
        "kind": "Secret", "metadata": {"name": "shop-db-binding"}, "data": {"password": "cHc="},
    });
    Cluster::new([
        database,
        binding,
        pod("shop-db-0", "primary", true),
        pod("shop-db-pg1-0", "standby", is_standby_ready),
    ])
}

/// A server whose operator gives each Restore this phase.
fn restoring(phase: Option<&'static str>, reason: &'static str) -> ApiServer {
    let mut cluster = cluster(true, "Available");
    cluster.reconcile = Some(Box::new(move |object: &mut Value| {
        if object["kind"] == "Restore" {
            let ready = condition("Ready", reason, REFUSAL);
            object["status"] = json!({"phase": phase, "conditions": [ready]});
        }
    }));
    ApiServer::start(cluster)
}

#[track_caller]
fn orlop(server: &ApiServer, arguments: &str, code: i32) -> String {
    let output = server.orlop().args(arguments.split(' ')).output();
    ended(&output.unwrap(), code)
}

#[test]
fn a_restore_says_how_to_undo_and_to_confirm_it() {
    let server = restoring(Some("Succeeded"), "Available");
    let printed = orlop(&server, "db restore shop/db --point p --name back --yes", 0);
    assert!(printed.contains("-n test --undo back"), "{printed}");
    orlop(&server, "db restore shop-db -n test --confirm back", 0);
    assert_eq!(
        server.object("restores", "back")["spec"],
        json!({"database": "shop-db", "to": {"point": "p"}, "confirmed": true})
    );
}

#[test]
fn a_restore_without_consent_or_with_a_local_time_writes_nothing() {
    let server = restoring(Some("Succeeded"), "Available");
    assert!(orlop(&server, "db restore", 2).contains("`--yes` is required"));
    let printed = orlop(&server, "db restore --yes --time 2026-01-01T12:00:00", 2);
    assert!(printed.contains("with its offset"), "{printed}");
    assert_eq!(server.writes(), 0);
}

#[test]
fn a_refused_restore_ends_each_wait_at_once() {
    let server = restoring(Some("Refused"), "RestoreRefused");
    assert!(orlop(&server, "db restore --yes", 4).contains(REFUSAL));
    let manifest = "{apiVersion: orlop.dev/v1alpha1, kind: Restore, metadata: {name: back}, \
                    spec: {database: shop-db}}";
    let printed = ended(&server.apply(manifest, &["--wait", "--timeout", "1ms"]), 4);
    assert!(printed.contains(REFUSAL), "{printed}");
    assert!(!printed.contains("not ready within"), "{printed}");
}

#[test]
fn a_restore_that_has_not_started_in_time_is_withdrawn() {
    for (phase, stays) in [(None, false), (Some("Accepted"), true)] {
        let server = restoring(phase, "Progressing");
        orlop(&server, "db restore --name back --yes --timeout 1ms", 4);
        assert_eq!(server.object("restores", "back").is_object(), stays);
    }
}

#[test]
fn a_switchover_needs_a_ready_standby_and_waits_for_the_new_primary() {
    let server = ApiServer::start(cluster(false, "Available"));
    assert!(orlop(&server, "db switchover", 2).contains("has no ready standby"));
    assert_eq!(server.writes(), 0);

    let mut cluster = cluster(true, "Available");
    cluster.reconcile = Some(Box::new(|database: &mut Value| {
        if database["metadata"]["annotations"]["orlop.dev/switchover"] == SINCE {
            database["status"]["primary"]["pod"] = "shop-db-pg1-0".into();
        }
    }));
    assert_eq!(
        orlop(&ApiServer::start(cluster), "db switchover shop", 0),
        "the primary of DatabaseTier/shop-db is now shop-db-pg1-0, instead of shop-db-0\n"
    );
}

#[test]
fn a_client_gets_the_credentials_in_variables_and_sets_the_exit_code() {
    let server = ApiServer::start(cluster(true, "Available"));
    let script = "echo $PGUSER $PGPASSWORD $PGSERVICE ${DATABASE_URL%:$PGPORT/*}; exit 7";
    let mut command = server.orlop();
    command.env("PGSERVICE", "other");
    let output = command.args(["db", "connect", "--", "sh", "-c", script]);
    let printed = ended(&output.output().unwrap(), 7);
    assert_eq!(printed, "app pw postgresql://app:pw@127.0.0.1\n");
    let output = server
        .orlop()
        .env("PATH", "/missing")
        .args(["db", "connect"])
        .output();
    assert!(ended(&output.unwrap(), 1).contains("failed to find the program psql"));
}

#[test]
fn failing_backups_are_shown_but_not_the_wait_for_the_first_one() {
    for (reason, is_shown) in [("BackupFailed", true), ("Starting", false)] {
        let server = ApiServer::start(cluster(true, reason));
        for verb in ["status shop-db", "why shop-db"] {
            let printed = orlop(&server, verb, 0);
            assert_eq!(printed.contains("no backup exists"), is_shown, "{printed}");
        }
    }
}
