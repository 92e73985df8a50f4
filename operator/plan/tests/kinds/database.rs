//! DatabaseTier: its objects and its status.

use orlop_crds::{DatabaseTier, Reason};
use orlop_plan::{Entropy, Kind, ObjectName, PodEvent};
use serde_json::{Value, json};

use crate::tier::{self, Tier};

type Simulation = tier::Simulation<DatabaseTier>;

impl Tier for DatabaseTier {
    const KIND: &'static str = "DatabaseTier";
    type Server = ();
}

impl Simulation {
    pub(crate) fn new(spec: &Value) -> Self {
        let mut simulation = Self::of("harbour", "hold", spec);
        simulation.observed.entropy = Entropy::new([1; 32]);
        "acme/postgres:17".clone_into(&mut simulation.images.postgres);
        simulation
    }

    /// A database that is ready.
    pub(crate) fn settled() -> Self {
        let mut simulation = Self::new(&json!({"postgres": {}}));
        simulation.pass();
        simulation.run_pods();
        assert_eq!(simulation.pass().writes, []);
        assert_eq!(simulation.ready().0, Reason::Available);
        simulation
    }
}

#[test]
fn a_database_that_uses_every_field_is_rendered() {
    let spec = json!({
        "postgres": {
            "version": "17",
            "storage": "20Gi",
            "resources": {"requests": {"cpu": "500m"}, "limits": {"memory": "1Gi"}},
        },
        "deletion": "Delete",
        "imagePullSecrets": [{"name": "registry"}],
        "tolerations": [{"key": "disks", "operator": "Exists"}],
        "nodeSelector": {"disks": "fast"},
    });
    insta::assert_snapshot!(Simulation::new(&spec).rendered());
}

#[test]
fn a_ready_database_gets_no_further_writes() {
    let mut simulation = Simulation::settled();
    simulation.observed.entropy = Entropy::new([2; 32]);
    let plan = simulation.plan();
    assert_eq!(plan.status.summary.as_deref(), Some("1/1"));
    assert_eq!(
        (plan.writes, Some(plan.status)),
        (Vec::new(), simulation.tier.status)
    );
    assert_eq!((plan.wake_at, plan.notices), (None, Vec::new()));
}

#[test]
fn a_database_that_is_created_again_keeps_its_credentials() {
    let before = Simulation::settled();
    let left = before.child(Kind::Secret, "hold-auth").unwrap();
    assert_eq!(left["metadata"].get("ownerReferences"), None);
    assert_eq!(left["immutable"], true);
    let mut after = before.clone();
    after.tier.status = None;
    after
        .observed
        .children
        .retain(|it| it.name().name == "hold-auth");
    after.observed.entropy = Entropy::new([2; 32]);
    after.pass();
    for name in ["hold-binding", "hold-statements"] {
        let data = |it: &Simulation| it.child(Kind::Secret, name).unwrap()["data"].take();
        assert_eq!(data(&after), data(&before));
    }
}

#[test]
fn every_start_sets_the_password_of_the_binding() {
    let simulation = Simulation::settled();
    let password = simulation.secret("hold-binding", "password");
    assert_eq!(password.len(), 32);
    assert_eq!(
        simulation.secret("hold-statements", "20-password.sql"),
        format!("ALTER ROLE \"app\" PASSWORD '{password}';\n")
    );
    assert_eq!(
        simulation.secret("hold-binding", "uri"),
        format!("postgresql://app:{password}@hold.harbour.svc.cluster.local:5432/app")
    );
}

#[test]
fn an_existing_database_keeps_its_image() {
    let mut simulation = Simulation::settled();
    "acme/postgres:18".clone_into(&mut simulation.images.postgres);
    assert_eq!(simulation.plan().writes, []);
}

#[test]
fn a_missing_volume_is_the_root_cause() {
    let mut simulation = Simulation::new(&json!({"postgres": {}}));
    simulation.pass();
    simulation.set_pods(&json!({"conditions": [{
        "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
        "message": "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.",
    }]}));
    let cause = simulation.pass().status.cause.unwrap();
    assert_eq!(
        simulation.ready(),
        (Reason::VolumePending, cause.to_string())
    );
    assert_eq!(cause.reason, Reason::VolumePending);
    assert_eq!(
        (&*cause.component, &*cause.object),
        ("hold", "StatefulSet/hold")
    );
    let fix = "check the storage class and its capacity, and that the pod's volumes are in one zone that has nodes";
    assert!(cause.fix.ends_with(fix), "{cause}");
}

#[test]
fn a_server_that_replays_its_log_is_starting() {
    let mut simulation = Simulation::new(&json!({"postgres": {}}));
    simulation.pass();
    simulation.set_pods(&json!({"containerStatuses": [{
        "name": "hold", "image": "acme/postgres:17", "imageID": "", "ready": false,
        "restartCount": 0, "state": {"running": {}}, "lastState": {},
    }]}));
    for (answer, reason) in [
        ("127.0.0.1:5432 - rejecting connections", Reason::Starting),
        ("127.0.0.1:5432 - no response", Reason::ProbeFailing),
    ] {
        simulation.observed.probe_failures = vec![PodEvent {
            pod: "hold-0".to_owned(),
            message: format!("Readiness probe failed: {answer}"),
        }];
        assert_eq!(simulation.next_ready().0, reason);
    }
}

#[test]
fn an_external_database_needs_a_complete_secret() {
    let mut simulation = Simulation::new(&json!({"external": {"secretName": "external"}}));
    let secrets = simulation.reconciler().unwatched(&simulation.observed);
    assert!(secrets.contains(&ObjectName::new(Kind::Secret, "external")));
    assert_eq!(simulation.pass().writes, []);
    let message = "hold/Secret/external: does not exist; create what is missing, or correct `external.secretName`";
    assert_eq!(
        simulation.ready(),
        (Reason::ConfigMissing, message.to_owned())
    );

    let set = |simulation: &mut Simulation, key: &str, text: &str| {
        let data = simulation.observed.secrets[0].data.get_or_insert_default();
        data.insert(key.to_owned(), k8s_openapi::ByteString(text.into()));
    };
    let secret = json!({"metadata": {"name": "external"}});
    simulation.observed.secrets = vec![serde_json::from_value(secret).unwrap()];
    for (key, text) in [
        ("type", "postgresql"),
        ("host", "db.example"),
        ("port", "5433"),
        ("database", "shop"),
        ("username", "app"),
        ("uri", "postgresql://db.example"),
    ] {
        set(&mut simulation, key, text);
    }
    assert!(simulation.next_ready().1.contains("has no 'password';"));

    set(&mut simulation, "password", "secret");
    let plan = simulation.pass();
    assert_eq!(plan.writes.len(), 2);
    let read_url = simulation.secret("hold-binding-env", "READ_URL");
    assert_eq!(read_url, "postgresql://db.example");
    assert_eq!(simulation.secret("hold-binding", "username"), "app");
    assert_eq!(
        plan.status.endpoint.as_deref(),
        Some("postgresql://db.example:5433/shop")
    );
    assert_eq!(simulation.ready().0, Reason::Available);
}
