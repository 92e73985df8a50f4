//! The steps of a restore, and the objects for backups. The model is that of the shards, with volumes and Jobs.

use std::collections::{BTreeMap, BTreeSet};

use orlop_contract::{
    backup::{BackupInfo, StoreStatus},
    mongodb::VolumeTask,
};
use orlop_crds::{CommonStatus as _, ConditionType, DatabaseTierStatus, Reason};
use orlop_plan::{
    Action, AgentsReading, Kind, Object,
    mongodb::{Cluster, Part, PrimaryView},
};
use serde_json::{Value, json};

use super::shards::Shards;
use crate::tier::answer;

/// What all volumes together have.
type Data = (BTreeMap<Part, PrimaryView>, Cluster);

pub(super) struct Restores {
    pub(super) all: Shards,
    pub(super) old_data: BTreeMap<String, Data>,
    /// Condition with which the Job that loads a backup ends. `None` lets it run.
    pub(super) outcome: Option<&'static str>,
    log: Vec<String>,
}

impl Restores {
    pub(super) fn of(mut all: Shards) -> Self {
        "backup:1".clone_into(&mut all.simulation.images.mongodb_backup);
        let mut model = Self {
            all,
            old_data: BTreeMap::new(),
            outcome: Some("Complete"),
            log: Vec::new(),
        };
        model.run_pods();
        model
    }

    /// Adds an accepted Restore, whose UID is its name.
    pub(super) fn add(&mut self, name: &str, shards: Option<u8>, spec: &Value) {
        let recovery = json!({"backup": "20261122-000000", "timeline": 0, "lastTimeline": 0, "shards": shards});
        let route = json!({"server": "server", "secretName": "keys", "recovery": recovery, "store": {}, "database": "hold"});
        let mut restore = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "Restore", "metadata": {"name": name, "uid": name},
            "spec": spec, "status": {"phase": "Accepted", "route": route},
        });
        restore["spec"]["database"] = json!("hold");
        self.all.simulation.observed.restores = vec![serde_json::from_value(restore).unwrap()];
    }

    /// Makes passes until they change nothing, and returns what has happened.
    pub(super) fn settle(&mut self) -> String {
        for _ in 0..60 {
            let (status, writes, steps) = (
                self.all.simulation.tier.status.clone(),
                self.all.simulation.writes,
                self.log.len(),
            );
            // A pass whose status is lost must change nothing about the result.
            self.pass();
            self.all.simulation.tier.status.clone_from(&status);
            self.pass();
            let simulation = &self.all.simulation;
            if (&simulation.tier.status, simulation.writes, self.log.len())
                == (&status, writes, steps)
            {
                return std::mem::take(&mut self.log).join(", ");
            }
        }
        panic!("the passes do not end: {:?}", self.log);
    }

    pub(super) fn pass(&mut self) {
        for action in self.all.simulation.pass().actions {
            let Action::MongoDb(task) = action else {
                panic!("{action:?} is not for MongoDB")
            };
            self.log.extend(self.all.execute(task.part, task.command));
        }
        self.run_pods();
        let jobs = self.all.simulation.observed.children.iter();
        let jobs: Vec<_> = jobs
            .filter(|it| matches!(it, Object::Job(job) if job.status.is_none()))
            .cloned()
            .collect();
        for job in jobs {
            let value = job.to_value().unwrap();
            let pod = &value["spec"]["template"]["spec"];
            let outcome = if pod["containers"][0]["command"][1] == "restore" {
                self.load();
                self.outcome
            } else {
                Some(self.move_files(pod))
            };
            let mut children = self.all.simulation.observed.children.iter_mut();
            if let Some(Object::Job(job)) = children.find(|it| it.name() == job.name()) {
                let conditions =
                    Vec::from_iter(outcome.map(|it| json!({"type": it, "status": "True"})));
                job.status = serde_json::from_value(json!({"conditions": conditions})).unwrap();
            }
        }
        self.all.poll();
    }

    /// Gives each StatefulSet a volume, and a pod unless it is stopped.
    fn run_pods(&mut self) {
        let simulation = &mut self.all.simulation;
        simulation.run_pods();
        for mut pod in std::mem::take(&mut simulation.observed.pods) {
            let name = pod.metadata.name.clone().unwrap();
            let set = simulation
                .child(Kind::StatefulSet, name.trim_end_matches("-0"))
                .unwrap();
            // Kubernetes copies the labels of the selector to the claim, and the role is one of them.
            let labels = &set["spec"]["selector"]["matchLabels"];
            let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": format!("data-{name}"), "labels": labels}, "status": {"phase": "Bound"}});
            let exists = simulation
                .claims
                .iter()
                .any(|other| other["metadata"]["name"] == claim["metadata"]["name"]);
            if !exists && !name.contains("mongos") {
                simulation.claims.push(claim);
            }
            pod.metadata.labels =
                serde_json::from_value(set["spec"]["template"]["metadata"]["labels"].clone())
                    .unwrap();
            simulation
                .observed
                .pods
                .extend((set["spec"]["replicas"] == 1).then_some(pod));
        }
    }

    fn load(&mut self) {
        assert!(
            self.admits_no_clients() && self.all.sets.values().all(|it| it.restores.is_empty())
        );
        self.all
            .sets
            .get_mut(&Part::Shard(0))
            .unwrap()
            .restores
            .insert("loaded".to_owned());
        self.log.push("load".to_owned());
    }

    /// The Job for the first volume moves all data of the model. Returns the condition with which the Job ends.
    fn move_files(&mut self, pod: &Value) -> &'static str {
        let task: VolumeTask =
            serde_json::from_str(pod["containers"][0]["env"][0]["value"].as_str().unwrap())
                .unwrap();
        assert!(
            matches!(task, VolumeTask::Discard(_)) || self.all.simulation.observed.pods.is_empty()
        );
        let claim = pod["volumes"].as_array().unwrap().last().unwrap()["persistentVolumeClaim"]["claimName"].as_str().unwrap();
        match task {
            VolumeTask::Find(restore) => {
                // Only a claim that a test has replaced by an empty one has a time.
                let mut claims = self
                    .all
                    .simulation
                    .claims
                    .iter()
                    .map(|claim| &claim["metadata"]);
                let is_empty = claims
                    .any(|other| other["name"] == claim && !other["creationTimestamp"].is_null());
                if is_empty || !self.old_data.contains_key(&restore) {
                    return "Failed";
                }
            }
            VolumeTask::Clear => self.log.push(format!("clear {claim}")),
            _ if claim != "data-hold-0" => (),
            VolumeTask::SetAside {
                restore,
                bring_back,
            } => {
                let next = bring_back.map(|it| self.old_data.remove(&it).unwrap());
                let old = self.replace(next.unwrap_or_default());
                assert!(self.old_data.insert(restore, old).is_none());
                self.log.push("set aside".to_owned());
            }
            VolumeTask::Return(restore) => {
                let old = self.old_data.remove(&restore).unwrap();
                self.replace(old);
                self.log.push("return".to_owned());
            }
            VolumeTask::Discard(restore) => {
                self.old_data.remove(&restore).unwrap();
                self.log.push("discard".to_owned());
            }
        }
        "Complete"
    }

    fn replace(&mut self, (sets, cluster): Data) -> Data {
        (
            std::mem::replace(&mut self.all.sets, sets),
            std::mem::replace(&mut self.all.cluster, cluster),
        )
    }

    fn admits_no_clients(&self) -> bool {
        let simulation = &self.all.simulation;
        let sets = simulation
            .stateful_sets()
            .into_iter()
            .map(|it| simulation.child(Kind::StatefulSet, &it).unwrap());
        let mut running = sets.filter(|it| it["spec"]["replicas"] == 1);
        running.all(|it| {
            it.to_string()
                .contains("authenticationMechanisms=MONGODB-X509")
        })
    }

    pub(super) fn status(&self) -> DatabaseTierStatus {
        self.all.simulation.tier.status.clone().unwrap()
    }

    /// Lets the Restore read its result.
    pub(super) fn succeed(&mut self) {
        for restore in &mut self.all.simulation.observed.restores {
            restore.status = serde_json::from_value(json!({"phase": "Succeeded"})).unwrap();
        }
    }

    #[track_caller]
    pub(super) fn serves(&self, is_restored: bool) {
        self.all.reports(Reason::Available, "");
        assert!(!self.admits_no_clients());
        assert_eq!(
            self.all.sets[&Part::Shard(0)].restores.contains("loaded"),
            is_restored
        );
    }
}

#[test]
fn the_replaced_data_comes_back_or_is_deleted_when_its_restore_is_confirmed() {
    let mut model = Restores::of(Shards::plain());
    model.add("back", None, &json!({}));
    assert_eq!(
        model.settle(),
        "set aside, initiate rs0, load, raise term, set user"
    );
    model.serves(true);
    model.add("undo", None, &json!({"from": {"oldData": "back"}}));
    assert_eq!(model.settle(), "set aside, raise term");
    model.serves(false);

    model.succeed();
    assert_eq!(model.settle(), "");
    model.all.simulation.observed.restores[0].spec.confirmed = true;
    assert_eq!(model.settle(), "discard");
    assert!(model.old_data.is_empty() && model.status().old_data.is_empty());
}

#[test]
fn a_backup_is_loaded_with_its_own_shards_and_the_address_stays() {
    let two = "initiate rsconfig, initiate rs0, initiate rs1, add 0, add 1";
    for (declared, backup, expected) in [
        (1, Some(2), format!("set aside, {two}, load, set user, drain 1, remove 1")),
        (2, Some(1), "set aside, initiate rsconfig, initiate rs0, add 0, load, initiate rs1, set user, add 1".to_owned()),
        (1, None, "set aside, initiate rs0, load, initiate rsconfig, add 0, set user".to_owned()),
    ] {
        let mut model = Restores::of(Shards::with(declared));
        let uri = model.all.simulation.secret("hold-binding", "uri");
        model.add("back", backup, &json!({}));
        assert_eq!(model.settle().split(", ").collect::<BTreeSet<_>>(), expected.split(", ").collect());
        model.serves(true);
        assert_eq!(model.all.simulation.secret("hold-binding", "uri"), uri);
    }
}

#[test]
fn after_a_failed_or_deleted_restore_the_data_is_back_and_new_volumes_are_empty() {
    for outcome in [Some("Failed"), None] {
        let mut model = Restores::of(Shards::with(1));
        model.outcome = outcome;
        model.add("back", Some(2), &json!({}));
        let mut log = model.settle();
        model.all.simulation.observed.restores.clear();
        log += &model.settle();
        assert!(
            log.contains("return")
                && log.matches("clear").count() == 1
                && log.contains("clear data-hold-rs1-0"),
            "{log}"
        );
        model.serves(false);
        let status = model.status();
        assert!(status.restore.unwrap().failure.is_some() && status.old_data.is_empty());
    }
}

#[test]
fn old_data_without_one_of_its_volumes_does_not_come_back() {
    let mut model = Restores::of(Shards::with(2));
    model.add("back", Some(1), &json!({}));
    model.settle();
    model
        .all
        .simulation
        .tier
        .spec
        .mongodb
        .as_mut()
        .unwrap()
        .shards = Some(1);
    model.settle();
    model
        .all
        .simulation
        .claims
        .retain(|it| it["metadata"]["name"] != "data-hold-rs1-0");
    model.add("undo", None, &json!({"from": {"oldData": "back"}}));
    assert_eq!(model.settle(), "");
    assert!(
        model
            .status()
            .restore
            .unwrap()
            .failure
            .unwrap()
            .contains("data-hold-rs1-0")
    );
    model.serves(true);
}

#[test]
fn old_data_does_not_come_back_if_empty_volumes_have_replaced_those_of_one_shard() {
    let mut model = Restores::of(Shards::with(2));
    model.add("back", Some(2), &json!({}));
    model.settle();
    let simulation = &mut model.all.simulation;
    let later = simulation.now + jiff::SignedDuration::from_secs(5);
    let mut claims = simulation.claims.iter_mut();
    let claim = claims.find(|claim| claim["metadata"]["name"] == "data-hold-rs1-0");
    claim.unwrap()["metadata"]["creationTimestamp"] = json!(later);
    model.add("undo", None, &json!({"from": {"oldData": "back"}}));
    assert_eq!(model.settle(), "");
    let failure = model.status().restore.unwrap().failure.unwrap();
    assert!(failure.contains("data-hold-rs1-0"), "{failure}");
    model.serves(true);
}

#[test]
fn the_volume_of_a_removed_member_is_neither_needed_nor_enough_for_an_undo() {
    for (deleted, comes_back) in [("data-hold-mongo1-0", true), ("data-hold-0", false)] {
        let mut model = Restores::of(Shards::plain());
        let mut left = model.all.simulation.claims[0].clone();
        left["metadata"]["name"] = json!("data-hold-mongo1-0");
        model.all.simulation.claims.push(left);
        model.add("back", None, &json!({}));
        model.settle();
        assert_eq!(model.status().old_data[0].outdated, ["data-hold-mongo1-0"]);

        let simulation = &mut model.all.simulation;
        if comes_back {
            simulation
                .claims
                .retain(|claim| claim["metadata"]["name"] != deleted);
        } else {
            let later = simulation.now + jiff::SignedDuration::from_secs(5);
            simulation.claims[0]["metadata"]["creationTimestamp"] = json!(later);
            // The removed member is declared again, so its volume would start.
            simulation.tier.spec.mongodb = serde_json::from_value(json!({"members": 3})).unwrap();
        }
        model.add("undo", None, &json!({"from": {"oldData": "back"}}));
        for _ in 0..20 {
            model.pass();
            if model.status().restore.unwrap().failure.is_some() {
                break;
            }
        }
        let failure = model.status().restore.unwrap().failure;
        assert_eq!(failure.is_none(), comes_back, "{failure:?}");
        assert!(failure.is_none_or(|text| text.contains(deleted)));
        assert_eq!(model.old_data.contains_key("undo"), comes_back);
    }
}

#[test]
fn a_restore_from_which_the_data_comes_stops_nothing() {
    let mut model = Restores::of(Shards::plain());
    model
        .all
        .sets
        .get_mut(&Part::Shard(0))
        .unwrap()
        .restores
        .insert("harbour/hold/back".to_owned());
    model.all.poll();
    model.add("back", None, &json!({}));
    assert_eq!(model.settle(), "");
    assert!(
        model
            .status()
            .restore
            .unwrap()
            .result
            .unwrap()
            .contains("has run before")
    );
}

#[test]
fn a_new_database_starts_only_with_the_data_of_its_restore() {
    let mut model = Restores::of(Shards::plain());
    model.replace(Data::default());
    let simulation = &mut model.all.simulation;
    (simulation.tier.status, simulation.claims) = (None, Vec::new());
    simulation.observed.pods.clear();
    simulation
        .observed
        .children
        .retain(|it| it.kind() == Kind::Secret);
    model.add("back", None, &json!({}));
    let accepted = model.all.simulation.observed.restores[0].status.take();
    assert_eq!(model.settle(), "");
    model
        .all
        .reports(Reason::Restoring, "waits for this Restore");
    model.all.simulation.observed.restores[0].status = accepted;
    assert_eq!(model.settle(), "initiate rs0, load, raise term, set user");
    model.serves(true);
    assert_eq!(model.status().old_data, []);
}

#[test]
fn the_secret_of_a_removed_backup_server_is_read_until_it_is_deleted() {
    let mut simulation = Restores::of(Shards::plain()).all.simulation;
    simulation.tier.spec.backup = serde_json::from_value(json!({})).unwrap();
    simulation.pass();
    let secret = simulation.child(Kind::Secret, "hold-mongo-backup");
    let name = Object::from_value(Kind::Secret, secret.unwrap())
        .unwrap()
        .name();
    simulation.tier.spec.backup = None;
    // The first pass records the deletion, and the second one executes it.
    for _ in 0..2 {
        let read = simulation.reconciler().unwatched(&simulation.observed);
        assert!(read.contains(&name));
        simulation.pass();
    }
    assert_eq!(simulation.child(Kind::Secret, "hold-mongo-backup"), None);
}

#[test]
fn backups_restart_no_member_and_protect_only_while_one_leads_to_the_present() {
    let mut model = Restores::of(Shards::with(2));
    let simulation = &mut model.all.simulation;
    simulation.tier.spec.backup =
        serde_json::from_value(json!({"restoreDrill": {"schedule": "@weekly"}})).unwrap();
    // It also checks that the pass changes no existing object.
    insta::assert_snapshot!(simulation.rendered());
    simulation.pass();
    let server = json!({"metadata": {"labels": {"orlop.dev/role": "backup"}}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
    simulation
        .observed
        .pods
        .push(serde_json::from_value(server).unwrap());
    let now = simulation.now;
    for (awaits_backup, archive_failure, reason) in [
        (false, None, "Available"),
        (true, None, "Starting"),
        (false, Some("no primary".to_owned()), "ArchiveFailing"),
    ] {
        let backups = vec![BackupInfo {
            label: "20261122-000000".to_owned(),
            ended_at: now,
            bytes: 1,
            request: None,
        }];
        let store = StoreStatus {
            is_read: true,
            backups,
            until: Some(now),
            awaits_backup,
            archive_failure,
            ..StoreStatus::default()
        };
        let reading = AgentsReading {
            store: Some(store),
            ..AgentsReading::default()
        };
        simulation.observed.snapshots.agents = Some(answer(reading, now));
        let status = simulation.plan().status;
        assert_eq!(
            status
                .condition(ConditionType::DataProtected)
                .unwrap()
                .reason,
            reason
        );
        assert_eq!(
            status.backup.unwrap().reachable_until.is_none(),
            reason == "Available"
        );
    }
}
