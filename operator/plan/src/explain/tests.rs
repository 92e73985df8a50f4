use jiff::SignedDuration;
use serde_json::{Value, json};

use super::*;

const SINCE: &str = "2026-01-01T00:00:00Z";

/// An application `shop` with the service `web`.
struct Shop {
    platform: Value,
    objects: Vec<Value>,
    pods: Vec<Value>,
    cause: Blamed<'static>,
    minutes: i64,
}

fn owned(kind: &str, name: &str, owner: &str) -> Value {
    let labels = json!({labels::OWNER: owner});
    json!({"kind": kind, "metadata": {"name": name, "namespace": "test", "uid": name, "labels": labels}})
}

impl Shop {
    /// `record`: the releases of `web`. Its Service selects the revision `a`.
    fn new(reason: Reason, record: Value) -> Self {
        let condition = |kind: &str| {
            json!({
                "type": kind, "status": "False", "reason": reason, "message": "",
                "observedGeneration": 1, "lastTransitionTime": SINCE,
            })
        };
        let platform = json!({
            "kind": "AppPlatform",
            "metadata": {"name": "shop", "namespace": "test", "uid": "shop", "generation": 1},
            "spec": {},
            "status": {"conditions": [condition("Ready"), condition("Reconciling")]},
        });
        let mut web = owned("AppService", "shop-web", "shop");
        (web["spec"], web["status"]) = (json!({"image": "web", "port": 80}), record);
        let mut service = owned("Service", "shop-web", "shop-web");
        service["spec"] = json!({"selector": {labels::REVISION: "a"}});
        let mut stored = owned("ControllerRevision", "shop-web-a", "shop-web");
        stored["revision"] = 1.into();
        Self {
            platform,
            objects: vec![web, service, stored],
            pods: Vec::new(),
            cause: Blamed {
                component: "web",
                ..Blamed::default()
            },
            minutes: 1,
        }
    }

    fn with_ready_pod(mut self, revision: &str) -> Self {
        let labels = json!({
            labels::OWNER_KIND: self.objects[0]["kind"],
            labels::OWNER_NAME: "shop-web",
            labels::REVISION: revision,
        });
        let status = json!({"conditions": [{"type": "Ready", "status": "True"}]});
        let pod = json!({"metadata": {"labels": labels}, "status": status});
        self.pods.push(pod);
        self
    }

    /// Fix, effect on users, and undo.
    fn explained(&self) -> [String; 3] {
        let object = |value: &Value| {
            let kind = Kind::parse(value["kind"].as_str().unwrap()).unwrap();
            Object::from_value(kind, value.clone()).unwrap()
        };
        let objects: Vec<_> = self.objects.iter().map(object).collect();
        let pods: Vec<Pod> = serde_json::from_value(json!(self.pods)).unwrap();
        let facts = Facts {
            object: &object(&self.platform),
            cause: self.cause,
            objects: objects.iter().collect(),
            pods: Some(pods.iter().collect()),
            now: SINCE.parse::<Timestamp>().unwrap() + SignedDuration::from_mins(self.minutes),
        };
        let Explanation {
            subject: _,
            fix,
            users,
            undo,
        } = facts.explain();
        [fix.unwrap(), users.to_string(), undo.to_string()]
    }
}

fn release(phase: &str, from: &str, to: &str) -> Value {
    let release =
        json!({"phase": phase, "from": from, "to": to, "fromReplicas": 1, "since": SINCE});
    json!({"activeRevision": from, "release": release})
}

#[test]
fn a_first_installation_has_no_revision_in_use_and_no_way_back() {
    for record in [
        json!({"activeRevision": "a"}),
        release("Migrating", "a", "a"),
    ] {
        let [_, users, undo] = Shop::new(Reason::Migrating, record).explained();
        assert_eq!(users, Users::NotAnswered.to_string());
        assert_eq!(undo, Undo::Nothing.to_string());
    }
}

#[test]
fn the_old_revision_is_in_use_only_while_the_service_selects_a_ready_pod_of_it() {
    let shop = Shop::new(Reason::ImagePullFailed, release("Starting", "a", "b"));
    let shop = shop.with_ready_pod("b");
    let [_, users, undo] = shop.explained();
    assert_eq!(users, Users::NotAnswered.to_string());
    assert!(undo.ends_with("but is not in use now"), "{undo}");

    let [_, users, undo] = shop.with_ready_pod("a").explained();
    assert_eq!(users, "nothing: revision a answers, b waits for its pods");
    assert_eq!(
        undo,
        "take back the change, or run `orlop release abort shop-web -n test`: revision a is still in use"
    );
}

#[test]
fn a_service_without_a_port_is_not_said_to_answer_requests() {
    let mut shop = Shop::new(Reason::CrashLooping, json!({"activeRevision": "a"}));
    shop.objects[0]["spec"] = json!({"image": "web"});
    assert_eq!(shop.explained()[1], Users::NotRunning.to_string());
    shop.objects[0]["spec"]["replicas"] = json!(0);
    assert_eq!(shop.explained()[1], Users::NotApplied.to_string());
    shop.objects[0]["spec"]["replicas"] = json!(1);
    assert_eq!(
        shop.with_ready_pod("a").explained()[1],
        "jobs go to 1 ready worker of revision a"
    );
}

#[test]
fn nothing_is_claimed_of_an_object_that_has_another_owner() {
    let mut shop = Shop::new(Reason::NameTaken, json!({"activeRevision": "a"})).with_ready_pod("a");
    shop.objects[1]["metadata"]["labels"] = json!({});
    assert_eq!(shop.explained()[1], Users::NoService.to_string());

    let mut shop = Shop::new(Reason::NameTaken, release("Starting", "a", "b")).with_ready_pod("a");
    shop.objects[0]["metadata"]["labels"] = json!({});
    (shop.cause.component, shop.cause.object) = ("shop", "AppService/shop-web");
    let [_, users, undo] = shop.explained();
    assert!(
        users.ends_with("shop-web belongs to another owner"),
        "{users}"
    );
    assert_eq!(undo, Undo::Nothing.to_string());
}

#[test]
fn a_way_back_needs_a_stored_revision_or_a_changed_spec() {
    let record = json!({"activeRevision": "b", "previousRevision": "a"});
    let mut shop = Shop::new(Reason::CrashLooping, record);
    let undo = &shop.explained()[2];
    assert!(
        undo.ends_with("`orlop release undo shop-web -n test` returns to revision a"),
        "{undo}"
    );
    shop.objects.pop();
    assert_eq!(shop.explained()[2], Undo::Nothing.to_string());
    shop.platform["metadata"]["generation"] = 2.into();
    assert_eq!(shop.explained()[2], Undo::EarlierManifest.to_string());
}

#[test]
fn a_decision_about_a_release_is_explained_with_its_commands() {
    let gated = Shop::new(Reason::AwaitingPromotion, release("Gated", "a", "b"));
    assert_eq!(
        gated.explained()[0],
        "`orlop release promote shop-web -n test`, or `orlop release abort shop-web -n test`"
    );
    let mut paused = release("Starting", "a", "b");
    paused["release"]["pausedSince"] = SINCE.into();
    assert_eq!(
        Shop::new(Reason::Starting, paused).explained()[0],
        "`orlop release resume shop-web -n test`"
    );
    let hold = json!({"revision": "b", "instead": "a", "reason": "Aborted", "message": "", "since": SINCE});
    let shop = Shop::new(
        Reason::ReleaseHeld,
        json!({"activeRevision": "a", "hold": hold}),
    );
    assert_eq!(
        shop.with_ready_pod("a").explained(),
        [
            "declare another revision, or release this one: `orlop release promote shop-web -n test`",
            "nothing: revision a answers, b is held back",
            "revision a replaces the declared one; take back the change to keep it",
        ]
    );
}

#[test]
fn waiting_is_the_only_advice_for_a_limited_time_and_while_the_operator_works() {
    let mut shop = Shop::new(Reason::Starting, json!({"activeRevision": "a"}));
    assert_eq!(shop.explained()[0], "wait");
    shop.minutes = 10;
    assert!(shop.explained()[0].contains("`kubectl events -n test`"));
    shop.platform["metadata"]["generation"] = 2.into();
    assert!(shop.explained()[0].contains("check that the operator runs"));
}

#[test]
fn jobs_go_to_workers_only_if_one_is_ready() {
    let mut shop = Shop::new(Reason::CrashLooping, release("Starting", "a", "b"));
    shop.objects[0]["kind"] = "WorkerPool".into();
    shop.objects[0]["spec"] = json!({
        "source": {"rabbitmq": {"broker": "mq", "queue": "mail"}},
        "handler": {"http": {"service": "mailer", "path": "/"}},
    });
    assert_eq!(shop.explained()[1], Users::NotWorked.to_string());
    assert_eq!(
        shop.with_ready_pod("a").explained()[1],
        "jobs go to 1 ready worker of revision a; b waits for its pods"
    );
}

#[test]
fn parts_without_an_object_of_their_own_have_their_effect() {
    for (component, object, expected) in [
        ("edge", "Deployment/shop-edge", Users::Edge { ready: 0 }),
        ("seed", "Job/shop-seed-0a", Users::JobNotDone),
        ("shop", "AppPlatform/shop", Users::NotApplied),
    ] {
        let mut shop = Shop::new(Reason::JobFailed, json!({})).with_ready_pod("a");
        (shop.cause.component, shop.cause.object) = (component, object);
        assert_eq!(shop.explained()[1], expected.to_string());
    }
}
