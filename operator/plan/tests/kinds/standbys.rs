//! DatabaseTier with standbys: the order in which its nodes start, restart and leave.

use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{DatabaseTier, Reason};
use orlop_plan::{DatabaseNames, Kind, Object, Write};
use serde_json::{Value, json};

use crate::tier::Simulation;

const NAMES: DatabaseNames<'static> = DatabaseNames("hold");
const PASSES_MAX: usize = 40;
const RENEWED: &str = "2026-11-22T11:59:58.700000+00:00";

/// A database whose pods follow their StatefulSets at once, with a Patroni that always succeeds.
pub(crate) struct Nodes {
    pub(crate) simulation: Simulation<DatabaseTier>,
    pub(crate) leader: u8,
    /// Nodes whose pods do not become ready.
    pub(crate) unready: Vec<u8>,
    /// What has happened to the nodes since the last [`Self::settle`].
    events: Vec<String>,
}

impl Nodes {
    pub(crate) fn new(spec: &Value) -> Self {
        let mut simulation = Simulation::<DatabaseTier>::new(spec);
        "acme/orlop-postgres:1".clone_into(&mut simulation.images.postgres);
        Self {
            simulation,
            leader: 0,
            unready: Vec::new(),
            events: Vec::new(),
        }
    }

    pub(crate) fn settled(spec: &Value) -> Self {
        let mut nodes = Self::new(spec);
        nodes.settle();
        assert_eq!(nodes.simulation.ready().0, Reason::Available);
        nodes
    }

    /// Changes the field `postgres`, and returns what happens until nothing changes any more.
    fn change(&mut self, postgres: &Value) -> Vec<String> {
        self.simulation.tier.spec.postgres = serde_json::from_value(postgres.clone()).unwrap();
        self.settle()
    }

    pub(crate) fn settle(&mut self) -> Vec<String> {
        for _ in 0..PASSES_MAX {
            let before = (
                self.simulation.observed.clone(),
                self.simulation.tier.status.clone(),
            );
            self.pass();
            if before
                == (
                    self.simulation.observed.clone(),
                    self.simulation.tier.status.clone(),
                )
            {
                return std::mem::take(&mut self.events);
            }
        }
        panic!("the database does not come to rest: {:?}", self.events);
    }

    fn pass(&mut self) {
        let before: Vec<_> = (0..9).map(|node| self.template(node)).collect();
        let plan = self.simulation.pass();
        let mut events = Vec::new();
        for (node, before) in (0..).zip(before) {
            match (before, self.template(node)) {
                (None, Some(_)) => events.push(format!("start {node}")),
                (Some(_), None) => events.push(format!("stop {node}")),
                (before, after) if before != after => events.push(format!("restart {node}")),
                _ => (),
            }
        }
        for write in &plan.writes {
            match (write, write.target()) {
                (Write::Create(_), name) if name.kind == Kind::Job => events.push("job".to_owned()),
                (Write::Delete { .. }, name) if name.name == "hold-patroni-sync" => {
                    events.push("reset Patroni".to_owned());
                }
                _ => (),
            }
        }
        self.run_pods();
        if self.annotate("failover", "leader", None).is_some() {
            self.leader = self.ready_standbys()[0];
            events.push(format!("switch to {}", self.leader));
        }
        self.run_patroni();
        self.events
            .extend((!events.is_empty()).then(|| events.join(", ")));
    }

    /// `None` if the node has no pod.
    fn template(&self, node: u8) -> Option<Value> {
        let mut spec = self
            .simulation
            .child(Kind::StatefulSet, &NAMES.node(node))?["spec"]
            .take();
        (spec["replicas"] == 1).then(|| spec["template"].take())
    }

    fn run_pods(&mut self) {
        let pod = |node: u8| -> Option<Pod> {
            let ready = if self.unready.contains(&node) {
                "False"
            } else {
                "True"
            };
            let labels = self.template(node)?["metadata"]["labels"].take();
            let mut pods = self.simulation.observed.pods.iter();
            let before = json!(pods.find(|pod| pod.metadata.name == Some(NAMES.pod(node))));
            let mut condition = before["status"]["conditions"][0].clone();
            if condition["status"] != ready {
                condition = json!({"type": "Ready", "status": ready, "lastTransitionTime": self.simulation.now});
            }
            let pod = json!({
                "metadata": {"name": NAMES.pod(node), "labels": labels},
                "status": {"conditions": [condition]},
            });
            Some(serde_json::from_value(pod).unwrap())
        };
        self.simulation.observed.pods = (0..9).filter_map(pod).collect();
        let ready: Vec<_> = self
            .ready_nodes()
            .map(|node| Some(NAMES.node(node)))
            .collect();
        for object in &mut self.simulation.observed.children {
            if let Object::StatefulSet(set) = object {
                let is_ready = ready.contains(&set.metadata.name);
                set.status.get_or_insert_default().ready_replicas = Some(is_ready.into());
            }
        }
    }

    fn ready_nodes(&self) -> impl Iterator<Item = u8> {
        (0..9).filter(|node| self.template(*node).is_some() && !self.unready.contains(node))
    }

    fn ready_standbys(&self) -> Vec<u8> {
        self.ready_nodes()
            .filter(|node| *node != self.leader)
            .collect()
    }

    fn run_patroni(&mut self) {
        if !self.ready_nodes().any(|node| node == self.leader) {
            return;
        }
        let voters: Vec<_> = self
            .ready_standbys()
            .into_iter()
            .map(|it| NAMES.pod(it))
            .collect();
        for (config_map, name, value) in [
            ("leader", "leader", NAMES.pod(self.leader)),
            ("leader", "acquireTime", format!("term of {}", self.leader)),
            ("leader", "renewTime", RENEWED.to_owned()),
            ("sync", "leader", NAMES.pod(self.leader)),
            ("sync", "sync_standby", voters.join(",")),
        ] {
            self.annotate(config_map, name, Some(value));
        }
    }

    /// Sets or removes an annotation of Patroni, and returns its last value.
    pub(crate) fn annotate(
        &mut self,
        config_map: &str,
        name: &str,
        value: Option<String>,
    ) -> Option<String> {
        let mut children = self.simulation.observed.children.iter_mut();
        let object = children.find(|it| it.name().name == format!("hold-patroni-{config_map}"))?;
        let annotations = object.metadata_mut().annotations.get_or_insert_default();
        match value {
            Some(value) => annotations.insert(name.to_owned(), value),
            None => annotations.remove(name),
        }
    }

    fn read_role(&self) -> Value {
        let mut service = self
            .simulation
            .child(Kind::Service, "hold-pg-read")
            .unwrap();
        service["spec"]["selector"]["orlop.dev/role"].take()
    }
}

#[test]
fn a_database_with_standbys_and_backups_is_rendered() {
    let spec = json!({
        "postgres": {
            "standbys": 1, "parameters": {"max_connections": "300", "search_path": "\"$user\", $(POD_IP)"},
            "extensions": ["vector"], "pooler": {},
        },
        "backup": {"keep": "25h", "restoreDrill": {"schedule": "@weekly"}},
    });
    insta::assert_snapshot!(Nodes::new(&spec).simulation.rendered());
}

#[test]
fn a_database_on_another_image_gets_standbys_with_its_volume_and_its_address() {
    let mut nodes = Nodes::settled(&json!({"postgres": {"image": "postgres:17"}}));
    let fixed = |nodes: &Nodes| {
        let set = nodes.simulation.child(Kind::StatefulSet, "hold").unwrap();
        let parts = ["selector", "volumeClaimTemplates", "serviceName"];
        (
            parts.map(|it| set["spec"][it].clone()),
            nodes.simulation.secret("hold-binding", "uri"),
        )
    };
    let before = fixed(&nodes);
    let events = nodes.change(&json!({"standbys": 2}));
    assert_eq!(events, ["restart 0", "start 1, start 2"]);
    assert_eq!(fixed(&nodes), before);
    assert_eq!(nodes.read_role(), "standby");
    assert_eq!(nodes.simulation.ready().0, Reason::Available);
}

#[test]
fn a_new_default_image_waits_for_a_change_that_restarts_the_standbys_first() {
    let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 2}}));
    "acme/orlop-postgres:2".clone_into(&mut nodes.simulation.images.postgres);
    assert_eq!(nodes.settle(), [""; 0]);
    let events = nodes.change(&json!({"standbys": 2, "resources": {"limits": {"memory": "1Gi"}}}));
    assert_eq!(
        events,
        ["restart 1", "restart 2", "switch to 1", "restart 0"]
    );
    let effective = nodes.simulation.tier.status.unwrap().effective.unwrap();
    assert_eq!(effective.image, "acme/orlop-postgres:2");
}

#[test]
fn no_ready_node_restarts_while_another_one_is_missing() {
    let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 2}}));
    nodes.unready = vec![2];
    nodes.settle();
    let events = nodes.change(&json!({"standbys": 2, "pooler": {}}));
    assert_eq!(events, ["restart 2"]);
    assert_eq!(nodes.simulation.ready().0, Reason::Degraded);
    nodes.unready = vec![1, 2];
    nodes.settle();
    assert_eq!(nodes.read_role(), "primary");
}

#[test]
fn standbys_leave_only_when_node_0_is_the_primary_again() {
    let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 2}}));
    (nodes.leader, nodes.unready) = (2, vec![0]);
    nodes.settle();
    assert_eq!(nodes.change(&json!({})), [""; 0]);
    nodes.unready.clear();
    assert_eq!(
        nodes.settle(),
        [
            "switch to 0",
            "stop 1, stop 2",
            "restart 0",
            "reset Patroni"
        ]
    );
    assert_eq!(nodes.simulation.ready().0, Reason::Available);
    assert_eq!(nodes.simulation.child(Kind::Role, "hold-patroni"), None);
    assert_eq!(
        nodes.simulation.child(Kind::ConfigMap, "hold-patroni-sync"),
        None
    );
}

#[test]
fn the_account_of_patroni_stays_without_rights_while_the_template_names_it() {
    let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 1}}));
    nodes.change(&json!({}));
    assert_eq!(
        nodes.simulation.child(Kind::ServiceAccount, "hold-patroni"),
        None
    );

    // A real API server has kept the name.
    for object in &mut nodes.simulation.observed.children {
        if let Object::StatefulSet(set) = object {
            let pod = set.spec.as_mut().unwrap().template.spec.as_mut().unwrap();
            pod.service_account_name = Some("hold-patroni".to_owned());
        }
    }
    assert_eq!(nodes.settle(), [""; 0]);
    assert!(
        nodes
            .simulation
            .child(Kind::ServiceAccount, "hold-patroni")
            .is_some()
    );
    assert_eq!(nodes.simulation.child(Kind::Role, "hold-patroni"), None);
}

#[test]
fn a_database_that_is_created_again_without_standbys_gets_the_data_of_its_last_primary() {
    let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 1}}));
    nodes.leader = 1;
    nodes.settle();
    let children = &mut nodes.simulation.observed.children;
    children.retain(|it| it.metadata().owner_references.is_none());
    nodes.simulation.observed.pods.clear();
    nodes.simulation.tier.status = None;
    let events = nodes.change(&json!({}));
    assert_eq!(
        events,
        [
            "start 0, start 1",
            "switch to 0",
            "stop 1",
            "restart 0",
            "reset Patroni"
        ]
    );
}

#[test]
fn the_annotation_asks_for_one_switchover() {
    let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 1}}));
    let primary = nodes
        .simulation
        .tier
        .status
        .clone()
        .unwrap()
        .primary
        .unwrap();
    let annotation = ("orlop.dev/switchover".to_owned(), primary.since.unwrap());
    nodes.simulation.tier.metadata.annotations = Some([annotation].into());
    assert_eq!(nodes.settle(), ["switch to 1"]);
}

#[test]
fn the_lock_is_released_only_if_its_holder_has_ended_since_it_renewed_it() {
    for (ended, lock) in [
        ("2026-11-22T11:59:57Z", None),
        ("2026-11-22T11:59:58Z", Some("")),
    ] {
        let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 1}}));
        let status = json!({"containerStatuses": [{
            "name": "hold", "image": "", "imageID": "", "ready": false, "restartCount": 1,
            "state": {"running": {}}, "lastState": {"terminated": {"exitCode": 137, "finishedAt": ended}},
        }]});
        nodes.simulation.observed.pods[0].status = serde_json::from_value(status).unwrap();
        let written = nodes
            .simulation
            .plan()
            .writes
            .into_iter()
            .find_map(|write| match write {
                Write::Update { object, .. } if object.name().name == "hold-patroni-leader" => {
                    object
                        .metadata()
                        .annotations
                        .as_ref()?
                        .get("leader")
                        .cloned()
                }
                _ => None,
            });
        assert_eq!(written.as_deref(), lock, "{ended}");
    }
}

#[test]
fn parameters_that_would_break_the_database_are_refused() {
    for (name, value) in [
        ("Archive_Command", "true"),
        ("include_dir", "/"),
        ("wal_level", "MINIMAL"),
        ("work_mem = 1\nfsync", "off"),
    ] {
        let mut nodes = Nodes::new(&json!({"postgres": {"parameters": {name: value}}}));
        assert_eq!(nodes.settle(), [""; 0]);
        let (reason, message) = nodes.simulation.ready();
        assert_eq!(reason, Reason::InvalidSpec);
        assert!(message.contains(name), "{message}");
    }
}

#[test]
fn a_limit_that_patroni_cannot_apply_is_named_and_stops_no_node() {
    for (value, is_passed_on) in [("20", true), ("500000", false)] {
        let parameters = json!({"max_connections": value});
        let mut nodes = Nodes::new(&json!({"postgres": {"standbys": 1, "parameters": parameters}}));
        nodes.settle();
        let cause = nodes.simulation.plan().status.cause.unwrap();
        assert!(cause.detail.contains("'max_connections'"), "{cause}");
        assert_eq!(
            cause.remedy.unwrap().field.unwrap(),
            "spec.postgres.parameters"
        );
        let settings = nodes.annotate("config", "config", None).unwrap();
        assert_eq!(
            settings.contains(&format!("\"{value}\"")),
            is_passed_on,
            "{settings}"
        );
    }
}
