//! `orlop release`, and waiting for releases.

use serde_json::{Value, json};

use crate::{
    NEW, OLD,
    api_server::{ApiServer, Cluster, Operator},
    ended, gated, held, service,
};

fn pool(name: &str) -> Value {
    json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "WorkerPool",
        "metadata": {"name": name, "namespace": "test", "uid": "u-pool", "generation": 1},
        "spec": {
            "source": {"rabbitmq": {"broker": "mq", "queue": "emails"}},
            "handler": {"http": {"service": "mailer", "path": "/jobs"}},
        },
        "status": {"observedGeneration": 1, "activeRevision": OLD, "summary": "1/1"},
    })
}

fn kept(revision: &str, number: i64) -> Value {
    json!({
        "apiVersion": "apps/v1",
        "kind": "ControllerRevision",
        "metadata": {
            "name": format!("shop-web-{revision}"), "namespace": "test",
            "creationTimestamp": "2026-01-01T00:00:00Z",
            "labels": {"orlop.dev/owner": "u-web", "orlop.dev/revision": revision},
        },
        "revision": number,
        "data": {"template": {"spec": {"containers": [{"name": "web", "image": format!("web:{number}")}]}}},
    })
}

fn history() -> Vec<Value> {
    vec![kept("0a0000000c", 1), kept(OLD, 2), kept(NEW, 3)]
}

/// A cluster with the objects and the kept revisions of the service.
fn cluster(objects: impl IntoIterator<Item = Value>) -> Cluster {
    Cluster::new(objects.into_iter().chain(history()))
}

#[test]
fn each_command_names_its_revision() {
    for (arguments, object, command) in [
        (&["promote", "shop-web"][..], gated(), "promote@0b0b0b0b0b"),
        (
            &["promote", "shop-web", "--full"],
            gated(),
            "promote-full@0b0b0b0b0b",
        ),
        (&["promote", "shop-web"], held(), "promote@0b0b0b0b0b"),
        (&["abort", "shop-web"], gated(), "abort@0b0b0b0b0b"),
        (&["pause", "shop-web"], gated(), "pause@0b0b0b0b0b"),
        (&["resume", "shop-web"], gated(), "resume@0b0b0b0b0b"),
        (&["undo", "shop-web"], gated(), "undo@0a0a0a0a0a"),
        (&["undo", "shop-web"], held(), "undo@0c0c0c0c0c"),
        (
            &["undo", "shop-web", "--to", "0a00"],
            held(),
            "undo@0a0000000c",
        ),
        (
            &["undo", "shop-web", "--to", "1"],
            held(),
            "undo@0a0000000c",
        ),
    ] {
        let server = ApiServer::start(cluster([object]));
        let printed = ended(&server.release(arguments), 0);
        assert_eq!(printed, format!("AppService/shop-web: did {command}\n"));
        assert_eq!(server.command("shop-web"), command);
    }
}

#[test]
fn a_component_is_found_with_and_without_the_name_of_its_application() {
    for name in [
        "shop/web",
        "web",
        "appservice/shop-web",
        "AppServices/shop-web",
    ] {
        let server = ApiServer::start(cluster([gated()]));
        ended(&server.release(&["abort", name]), 0);
        assert_eq!(server.command("shop-web"), "abort@0b0b0b0b0b", "{name}");
    }
}

#[test]
fn names_of_several_objects_and_of_applications_are_refused() {
    let server = ApiServer::start(cluster([gated(), pool("shop-web")]));
    let printed = ended(&server.release(&["abort", "shop-web"]), 2);
    assert!(
        printed.contains("AppService/shop-web, WorkerPool/shop-web"),
        "{printed}"
    );
    let printed = ended(&server.release(&["abort", "shop"]), 2);
    assert!(
        printed.contains("component by component: shop/web"),
        "{printed}"
    );
    let printed = ended(&server.release(&["abort", "missing"]), 1);
    assert!(
        printed.contains("no AppService or WorkerPool 'missing'"),
        "{printed}"
    );
    assert_eq!(server.writes(), 0);
}

#[test]
fn a_command_without_a_fitting_revision_is_refused_with_the_present_state() {
    let idle = || service(&json!({"activeRevision": OLD}));
    for (arguments, object, expected) in [
        (
            &["promote", "shop-web"][..],
            idle(),
            "nothing to promote: AppService/shop-web serves revision 0a0a0a0a0a and releases no other",
        ),
        (&["undo", "shop-web"], idle(), "nothing to undo"),
        (
            &["abort", "shop-web"],
            held(),
            "nothing to abort: AppService/shop-web serves revision 0a0a0a0a0a and releases no other; revision 0b0b0b0b0b is held back",
        ),
        (
            &["undo", "shop-web", "--to", "0a0"],
            held(),
            "at least 4 digits; kept are 0b0b0b0b0b, 0a0a0a0a0a, 0a0000000c",
        ),
        (&["undo", "shop-web", "--to", "9"], held(), "no number 9"),
        (
            &["undo", "shop-web", "--to", "ffff"],
            held(),
            "no revision 'ffff'; kept are",
        ),
    ] {
        let server = ApiServer::start(cluster([object]));
        let printed = ended(&server.release(arguments), 2);
        assert!(printed.contains(expected), "{arguments:?}: {printed}");
        assert_eq!(server.writes(), 0, "{arguments:?}");
    }
}

#[test]
fn a_second_undo_does_not_release_the_revision_that_the_first_holds_back() {
    let mut undone = held();
    undone["status"]["previousRevision"] = NEW.into();
    let mut returning = gated();
    returning["status"]["hold"] = undone["status"]["hold"].clone();
    returning["status"]["release"]["from"] = NEW.into();
    returning["status"]["release"]["to"] = OLD.into();
    for object in [undone, returning] {
        let server = ApiServer::start(cluster([object]));
        let printed = ended(&server.release(&["undo", "shop-web"]), 2);
        assert!(printed.contains("nothing to undo"), "{printed}");
        assert!(printed.contains("0b0b0b0b0b is held back"), "{printed}");
        assert_eq!(server.writes(), 0);
    }
}

#[test]
fn the_first_digits_of_two_revisions_are_refused() {
    let mut objects = history();
    objects.extend([kept("0a0a000000", 4), held()]);
    let server = ApiServer::start(Cluster::new(objects));
    let printed = ended(&server.release(&["undo", "shop-web", "--to", "0a0a"]), 2);
    assert!(printed.contains("0a0a000000, 0a0a0a0a0a"), "{printed}");
}

#[test]
fn a_repeated_command_has_another_text() {
    let server = ApiServer::start(cluster([gated()]));
    for command in [
        "abort@0b0b0b0b0b",
        "abort@0b0b0b0b0b#2",
        "abort@0b0b0b0b0b#3",
    ] {
        ended(&server.release(&["abort", "shop-web"]), 0);
        assert_eq!(server.command("shop-web"), command);
    }
}

#[test]
fn a_command_is_chosen_again_if_the_object_has_changed() {
    let mut cluster = cluster([gated()]);
    cluster.before_write = Some(Box::new(|object| {
        object["status"]["release"]["to"] = "0d0d0d0d0d".into();
    }));
    let server = ApiServer::start(cluster);
    ended(&server.release(&["promote", "shop-web"]), 0);
    assert_eq!(server.command("shop-web"), "promote@0d0d0d0d0d");
}

#[test]
fn a_refusal_is_an_error_with_the_message_of_the_operator() {
    let mut cluster = cluster([gated()]);
    cluster.operator = Operator::Refuses("it has been promoted already");
    let server = ApiServer::start(cluster);
    let printed = ended(&server.release(&["promote", "shop-web"]), 1);
    assert!(
        printed.contains("'promote@0b0b0b0b0b' is refused: it has been promoted already"),
        "{printed}"
    );
}

#[test]
fn without_an_answer_the_error_says_what_to_check_and_how_to_cancel() {
    let mut cluster = cluster([gated()]);
    cluster.operator = Operator::DoesNotRun;
    let server = ApiServer::start(cluster);
    let printed = ended(&server.release(&["promote", "shop-web"]), 1);
    assert!(printed.contains("waiting for the operator"), "{printed}");
    assert!(printed.contains("did not answer within 15 s"), "{printed}");
    assert!(
        printed.contains("app.kubernetes.io/name=orlop-operator"),
        "{printed}"
    );
    assert!(
        printed.contains("kubectl annotate appservice shop-web -n test release.orlop.dev/command-"),
        "{printed}"
    );
}

#[test]
fn the_status_has_the_phase_what_the_release_waits_for_and_the_next_step() {
    let server = ApiServer::start(cluster([gated()]));
    let printed = ended(&server.release(&["status", "shop-web"]), 0);
    for line in [
        "AppService/shop-web: revision 0a0a0a0a0a is served, 2/2 ready",
        "  phase     Starting > Checking > [Gated] > Scaling > Switching > Verifying > Draining > Keeping",
        "  waits for a user to promote it",
        "  next      the switch",
    ] {
        assert!(
            printed.lines().any(|printed| printed == line),
            "{line}\n{printed}"
        );
    }
    assert!(
        printed.contains("\n  since     2026-01-01T00:00:00Z ("),
        "{printed}"
    );
    assert!(
        printed.contains("\n  release   0a0a0a0a0a -> 0b0b0b0b0b, begun "),
        "{printed}"
    );

    let json = server.release(&["status", "shop-web", "-o", "json"]);
    let json: Value = serde_json::from_slice(&json.stdout).unwrap();
    assert_eq!(json["kind"], "AppService");
    assert_eq!(json["declaredRevision"], NEW);
    assert_eq!(json["activeRevision"], OLD);
    assert_eq!(json["release"]["phase"], "Gated");
}

#[test]
fn the_status_of_a_revision_held_back_has_the_cause_and_how_to_end_it() {
    let server = ApiServer::start(cluster([held()]));
    let printed = ended(&server.release(&["status", "shop-web"]), 0);
    for line in [
        "  release   none is under way",
        "  hold      revision 0b0b0b0b0b is held back",
        "  because   its release was aborted",
        "  to end it `orlop release promote shop-web -n test`, or declare another",
    ] {
        assert!(
            printed.lines().any(|printed| printed == line),
            "{line}\n{printed}"
        );
    }
}

#[test]
fn the_status_of_workers_has_no_phases_of_services() {
    let mut mail = pool("mail");
    mail["status"]["release"] = json!({
        "phase": "Starting", "from": OLD, "to": NEW, "fromReplicas": 1,
        "begun": "2026-01-01T00:00:00.000000Z", "since": "2026-01-01T00:00:00Z",
    });
    let server = ApiServer::start(cluster([mail]));
    let printed = ended(&server.release(&["status", "mail"]), 0);
    assert!(
        printed.contains("  phase     Gated > [Starting] > Switching > Draining\n"),
        "{printed}"
    );
}

#[test]
fn watching_ends_with_the_result_of_the_release() {
    let after = |record: Value| {
        let mut cluster = cluster([gated()]);
        cluster.after_reads = Some((
            3,
            Box::new(move |object| object["status"] = service(&record)["status"].take()),
        ));
        ApiServer::start(cluster)
    };
    let served = after(json!({"activeRevision": NEW, "previousRevision": OLD}));
    let printed = ended(&served.release(&["status", "-w", "shop-web"]), 0);
    assert!(printed.contains("[Gated]"), "{printed}");
    assert!(
        printed.contains("revision 0b0b0b0b0b is served"),
        "{printed}"
    );

    let hold = held()["status"]["hold"].take();
    let aborted = after(json!({"activeRevision": OLD, "hold": hold}));
    let printed = ended(&aborted.release(&["status", "-w", "shop-web"]), 4);
    assert!(
        printed.contains(
            "revision 0b0b0b0b0b is held back, 0a0a0a0a0a is served: its release was aborted"
        ),
        "{printed}"
    );
}

#[test]
fn the_history_has_the_kept_revisions_with_their_states() {
    let server = ApiServer::start(cluster([gated()]));
    let printed = ended(&server.release(&["history", "shop-web"]), 0);
    let words: Vec<Vec<&str>> = printed
        .lines()
        .map(|line| line.split_whitespace().collect())
        .collect();
    assert_eq!(words[0], ["NUMBER", "REVISION", "AGE", "STATE", "IMAGE"]);
    assert_eq!(words[1][..2], ["3", NEW]);
    assert!(
        printed.contains("declared, being released  web:3"),
        "{printed}"
    );
    assert_eq!(words[2][..2], ["2", OLD]);
    assert_eq!(words[2][3..], ["served", "web:2"]);
    assert_eq!(words[3][..2], ["1", "0a0000000c"]);

    let json = server.release(&["history", "shop-web", "-o", "json"]);
    let json: Value = serde_json::from_slice(&json.stdout).unwrap();
    assert_eq!(json["items"][0]["revision"], NEW);
    assert_eq!(json["items"][0]["number"], 3);
    assert_eq!(json["items"][0]["images"], json!(["web:3"]));
    assert_eq!(json["items"][1]["states"], json!(["Served"]));
}

/// Returns the service with a `Ready` condition of the present spec.
fn not_ready(mut object: Value, reason: &str, promote: &Value) -> Value {
    object["spec"]["release"] = json!({"promote": promote});
    object["status"]["readyReplicas"] = 2.into();
    object["status"]["conditions"] = json!([{
        "type": "Ready", "status": "False", "reason": reason, "message": reason,
        "observedGeneration": 3, "lastTransitionTime": "2026-01-01T00:00:00Z",
    }]);
    object
}

const MANIFEST: &str = "
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: shop-web, namespace: test}
spec: {image: 'web:3', port: 80}
";

#[test]
fn waiting_ends_if_a_release_needs_a_decision() {
    let manual = json!({"mode": "Manual"});
    for (object, expected) in [
        (
            not_ready(gated(), "AwaitingPromotion", &manual),
            "fix    `orlop release promote shop-web -n test`, or `orlop release abort shop-web -n test`",
        ),
        (
            not_ready(held(), "ReleaseHeld", &manual),
            "users  nothing: revision 0a0a0a0a0a answers, 0b0b0b0b0b is held back",
        ),
    ] {
        let server = ApiServer::start(cluster([object]));
        let printed = ended(&server.apply(MANIFEST, &["--wait", "--timeout", "10m"]), 4);
        assert!(printed.contains(expected), "{printed}");
        assert!(
            printed.contains("a release waits for your decision"),
            "{printed}"
        );
    }
}

#[test]
fn waiting_continues_if_a_revision_is_promoted_after_a_time() {
    let later = json!({"after": "1m"});
    let server = ApiServer::start(cluster([not_ready(gated(), "AwaitingPromotion", &later)]));
    let printed = ended(&server.apply(MANIFEST, &["--wait", "--timeout", "2s"]), 4);
    assert!(printed.contains("not ready within 2 s"), "{printed}");
}
