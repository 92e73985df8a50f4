//! Restores and backups: what a DatabaseTier does for them, and what it reports.

use k8s_openapi::api::batch::v1::JobCondition;
use orlop_contract::{
    backup::{Answer, BackupInfo, Recovery, Space, StoreProblem, StoreStatus, restore_key},
    postgres::{NodeState, Role},
};
use orlop_crds::{
    Backup, CommonStatus as _, ConditionType, Reason, Restore, database_tier::RestoreRecord,
};
use orlop_plan::{AgentsReading, Object, Reconcile as _};
use serde_json::{Value, json};

use crate::{
    standbys::Nodes,
    tier::{Simulation, Tier, answer},
};

impl Tier for Backup {
    const KIND: &'static str = "Backup";
    type Server = ();
}

impl Tier for Restore {
    const KIND: &'static str = "Restore";
    type Server = ();
}

impl Nodes {
    pub(crate) fn add_restore(&mut self, phase: &Value) {
        let recovery = json!({"backup": "20261122-000000F", "timeline": 1, "lastTimeline": 1});
        let route = json!({"server": "server", "secretName": "keys", "recovery": recovery});
        let restore = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "Restore",
            "metadata": {"name": "back", "uid": "uid-1", "creationTimestamp": self.simulation.now},
            "spec": {"database": "hold"}, "status": {"phase": phase, "route": route},
        });
        self.simulation.observed.restores = vec![serde_json::from_value(restore).unwrap()];
    }

    /// Lets the primary and the backup server answer.
    fn answer(&mut self, change: impl FnOnce(&mut NodeState, &mut StoreStatus)) {
        let mut primary = NodeState {
            role: Role::Primary,
            has_archive: true,
            ..NodeState::default()
        };
        let now = self.simulation.now;
        let backup = BackupInfo {
            label: "20261122-000000F".to_owned(),
            ended_at: now,
            bytes: 1,
            request: None,
        };
        let mut store = StoreStatus {
            is_read: true,
            backups: vec![backup],
            until: Some(now),
            ..StoreStatus::default()
        };
        change(&mut primary, &mut store);
        let reading = AgentsReading {
            nodes: [(self.leader, primary)].into(),
            store: Some(store),
            ..AgentsReading::default()
        };
        self.simulation.observed.snapshots.agents = Some(answer(reading, now));
    }

    /// The next pass sees a container that has crashed.
    fn crash(&mut self, name: &str, restarts: u8) {
        let crashing = json!([{
            "name": "postgres", "ready": false, "restartCount": restarts,
            "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": {"exitCode": 1}},
        }]);
        let mut pods = self.simulation.observed.pods.iter_mut();
        let pod = pods.find(|pod| pod.metadata.name.as_deref() == Some(name));
        pod.unwrap().status.as_mut().unwrap().container_statuses =
            serde_json::from_value(crashing).unwrap();
    }

    fn end_job(&mut self, condition: &str) {
        for object in &mut self.simulation.observed.children {
            if let Object::Job(job) = object {
                job.status.get_or_insert_default().conditions = Some(vec![JobCondition {
                    type_: condition.to_owned(),
                    status: "True".to_owned(),
                    ..JobCondition::default()
                }]);
            }
        }
    }

    fn record(&self) -> RestoreRecord {
        self.simulation
            .tier
            .status
            .clone()
            .unwrap()
            .restore
            .unwrap()
    }

    /// A single node, with an undo to old data on the volume of the removed node 2, which is not ready yet.
    fn undoing() -> Self {
        let mut nodes = Self::settled(&json!({"postgres": {}}));
        nodes.answer(|_, _| ());
        nodes.add_restore(&json!("Accepted"));
        nodes.unready = vec![2];
        let simulation = &mut nodes.simulation;
        simulation.claims = vec![json!({"metadata": {"name": "data-hold-pg2-0"}})];
        simulation.tier.status.as_mut().unwrap().old_data =
            serde_json::from_value(json!([{"restore": "first", "node": 2}])).unwrap();
        simulation.observed.restores[0].spec.from =
            serde_json::from_value(json!({"oldData": "first"})).unwrap();
        assert_eq!(nodes.settle(), ["restart 0", "start 2"]);
        nodes
    }

    /// A database whose node 1 is the primary, with the Job of a Restore.
    fn replacing() -> Self {
        let mut nodes = Self::settled(&json!({"postgres": {"standbys": 2}}));
        nodes.leader = 1;
        nodes.settle();
        nodes.answer(|_, _| ());
        nodes.add_restore(&json!("Accepted"));
        assert_eq!(nodes.settle(), ["stop 0, stop 2", "stop 1", "job"]);
        assert_eq!(nodes.simulation.ready().0, Reason::Restoring);
        nodes
    }
}

#[test]
fn the_restored_node_starts_alone_and_without_the_state_of_patroni() {
    let mut nodes = Nodes::replacing();
    nodes.end_job("Complete");
    assert_eq!(
        nodes.settle(),
        ["reset Patroni", "start 1", "start 0, start 2"]
    );
    assert_eq!(nodes.record().failure, None);
    assert_eq!(nodes.simulation.ready().0, Reason::Available);
}

#[test]
fn data_from_another_store_waits_for_the_own_store_and_gets_a_later_timeline() {
    let mut nodes = Nodes::settled(&json!({"postgres": {}, "backup": {}}));
    nodes.add_restore(&json!("Accepted"));
    let unreadable = StoreProblem::Unreadable("no route to the bucket".to_owned());
    for (is_read, problem) in [(false, None), (true, Some(unreadable))] {
        nodes.answer(|_, store| (store.is_read, store.problem) = (is_read, problem));
        assert_eq!(nodes.settle(), [""; 0]);
        let message = nodes.simulation.ready().1;
        assert!(message.contains("the database's own store"), "{message}");
    }

    nodes.answer(|_, store| store.last_timeline = 5);
    assert_eq!(nodes.settle(), ["stop 0", "job"]);
    let mut children = nodes.simulation.observed.children.iter();
    let job = children.find(|child| matches!(child, Object::Job(_)));
    let job = job.unwrap().to_value().unwrap().to_string();
    assert!(job.contains(r#"lastTimeline\":5"#), "{job}");
}

#[test]
fn a_restore_is_not_accepted_from_a_server_that_keeps_the_store_of_another_database_closed() {
    let mut restore = Simulation::<Restore>::of("harbour", "back", &json!({"database": "hold"}));
    let database = Nodes::settled(&json!({"postgres": {}, "backup": {}}));
    restore.observed.referenced = vec![database.simulation.tier.into()];
    for (problem, phase) in [
        (StoreProblem::OtherTier("earlier/hold".to_owned()), None),
        (StoreProblem::EarlierDatabase, Some("Accepted")),
    ] {
        let reading = AgentsReading {
            store: Some(StoreStatus {
                problem: Some(problem),
                ..StoreStatus::default()
            }),
            answer: Some(Answer::Found(Recovery::default())),
            ..AgentsReading::default()
        };
        restore.observed.snapshots.agents = Some(answer(reading, restore.now));
        let message = restore.next_ready().1;
        assert_eq!(
            json!(restore.plan().status.phase),
            json!(phase),
            "{message}"
        );
        assert_eq!(
            message.contains("`from.store`"),
            phase.is_none(),
            "{message}"
        );
    }
}

#[test]
fn a_restore_speaks_of_replaced_data_only_if_the_database_has_some() {
    let mut restore = Simulation::<Restore>::of("harbour", "back", &json!({"database": "hold"}));
    restore.tier.status = serde_json::from_value(json!({"phase": "Succeeded"})).unwrap();
    let mut database = Nodes::settled(&json!({"postgres": {}})).simulation.tier;
    for (replaced_by, is_mentioned) in [("earlier", false), ("back", true)] {
        database.status.as_mut().unwrap().old_data =
            serde_json::from_value(json!([{"restore": replaced_by, "node": 0}])).unwrap();
        restore.observed.referenced = vec![database.clone().into()];
        let message = restore.next_ready().1;
        assert_eq!(message.contains("replaced data"), is_mentioned, "{message}");
    }
}

#[test]
fn a_removed_standby_catches_up_before_its_old_data_comes_back() {
    let mut nodes = Nodes::undoing();
    assert_eq!(nodes.simulation.ready().0, Reason::Degraded);
    nodes.unready.clear();
    assert_eq!(nodes.settle(), ["stop 0", "stop 2", "job"]);
}

#[test]
fn an_undo_waits_for_a_long_copy_and_a_restart_but_not_for_a_primary_that_never_starts() {
    let mut nodes = Nodes::undoing();
    nodes.simulation.now += jiff::SignedDuration::from_hours(1);
    nodes.answer(|primary, _| primary.copy_percent = Some(90));
    assert_eq!(nodes.settle(), [""; 0]);
    nodes.answer(|_, _| ());
    assert_eq!(nodes.settle(), [""; 0]);
    nodes.unready.push(0);
    assert_eq!(nodes.settle(), [""; 0]);
    nodes.crash("hold-0", 5);
    assert_eq!(nodes.settle(), [""; 0]);
    nodes.simulation.now += jiff::SignedDuration::from_mins(3);
    assert_eq!(nodes.settle(), ["stop 0", "stop 2", "job"]);
}

#[test]
fn an_undo_does_not_wait_for_a_node_that_crashes_again_and_again() {
    for pod in ["hold-0", "hold-pg2-0"] {
        let mut nodes = Nodes::undoing();
        nodes.simulation.now += jiff::SignedDuration::from_mins(3);
        nodes.answer(|_, _| ());
        nodes.unready.push(0);
        assert_eq!(nodes.settle(), [""; 0], "{pod}");
        nodes.crash(pod, 1);
        assert_eq!(nodes.settle(), [""; 0], "{pod}");
        nodes.crash(pod, 3);
        assert_eq!(nodes.settle(), ["stop 0", "stop 2", "job"], "{pod}");
    }
}

#[test]
fn restarts_before_the_last_progress_do_not_end_the_wait_of_an_undo() {
    let mut nodes = Nodes::undoing();
    nodes.crash("hold-pg2-0", 7);
    nodes.answer(|primary, _| primary.copy_percent = Some(10));
    nodes.simulation.tier.status = Some(nodes.simulation.plan().status);
    nodes.simulation.now += jiff::SignedDuration::from_mins(10);
    nodes.answer(|_, _| ());
    for (restarts, begins) in [(9, false), (10, true)] {
        nodes.crash("hold-pg2-0", restarts);
        let status = nodes.simulation.plan().status;
        assert_eq!(status.restore.is_some(), begins, "{restarts}");
    }
}

#[test]
fn an_undo_waits_for_an_hour_after_the_furthest_copy() {
    let mut nodes = Nodes::undoing();
    // The first copy fails, and the second one does not get as far.
    for (minutes, percent) in [(90, Some(80)), (59, None), (1, Some(20))] {
        nodes.simulation.now += jiff::SignedDuration::from_mins(minutes);
        nodes.answer(|primary, _| primary.copy_percent = percent);
        assert_eq!(nodes.settle(), [""; 0], "{percent:?}");
    }
    // A missing answer of the primary delays the undo, but starts no new hour.
    nodes.simulation.observed.snapshots.agents = None;
    assert_eq!(nodes.settle(), [""; 0]);
    nodes.answer(|_, _| ());
    assert_eq!(nodes.settle(), ["stop 0", "stop 2", "job"]);
    assert_eq!(nodes.simulation.plan().status.catch_up, None);
}

#[test]
fn after_a_failed_or_deleted_restore_the_nodes_start_as_they_were() {
    let ends: [fn(&mut Nodes); 2] = [
        |nodes| nodes.end_job("Failed"),
        |nodes| nodes.simulation.observed.restores.clear(),
    ];
    for end in ends {
        let mut nodes = Nodes::replacing();
        end(&mut nodes);
        assert_eq!(nodes.settle(), ["start 0, start 1, start 2"]);
        assert!(nodes.record().failure.is_some());
    }
}

#[test]
fn a_deleted_restore_has_not_failed_if_its_job_has_exchanged_the_data() {
    let mut nodes = Nodes::replacing();
    nodes.simulation.observed.restores.clear();
    nodes.settle();
    nodes.answer(|primary, _| primary.restores = vec![restore_key("harbour", "hold", "back")]);
    assert_eq!(nodes.settle(), [""; 0]);
    assert_eq!(nodes.record().failure, None);
    assert!(
        nodes
            .record()
            .result
            .unwrap()
            .contains("the data comes from it")
    );
}

#[test]
fn a_restore_from_which_the_data_comes_stops_nothing() {
    let mut nodes = Nodes::settled(&json!({"postgres": {}}));
    nodes.add_restore(&json!("Accepted"));
    assert_eq!(
        nodes.settle(),
        [""; 0],
        "it waits for the answer of the primary"
    );
    nodes.answer(|primary, _| primary.restores = vec![restore_key("harbour", "hold", "back")]);
    assert_eq!(nodes.settle(), [""; 0]);
    assert!(nodes.record().result.unwrap().contains("has run before"));
}

#[test]
fn a_new_database_starts_only_with_the_data_of_its_restore() {
    let mut nodes = Nodes::new(&json!({"postgres": {}}));
    for (phase, reason) in [
        (json!(null), Reason::Restoring),
        (json!("Refused"), Reason::RestoreRefused),
    ] {
        nodes.add_restore(&phase);
        assert_eq!(nodes.settle(), [""; 0]);
        assert_eq!(nodes.simulation.ready().0, reason);
    }
    nodes.add_restore(&json!("Accepted"));
    assert_eq!(nodes.settle(), ["job"]);
    nodes.end_job("Complete");
    assert_eq!(nodes.settle(), ["start 0"]);
}

#[test]
fn a_database_that_is_applied_again_waits_for_a_restore_only_if_it_has_no_data() {
    let metadata = json!({"name": "data-hold-0", "labels": {"orlop.dev/owner-name": "hold"}});
    let claim = json!({"metadata": metadata, "status": {"phase": "Bound"}});
    for phase in [json!(null), json!("Refused"), json!("Failed")] {
        for (has_served, has_volume) in [(true, true), (true, false), (false, true)] {
            let mut nodes = Nodes::new(&json!({"postgres": {}}));
            if !has_served {
                nodes.add_restore(&phase);
            }
            nodes.settle();
            nodes.add_restore(&phase);
            nodes.simulation.delete_and_apply_again();
            nodes.simulation.claims = Vec::from_iter(has_volume.then(|| claim.clone()));
            let has_data = has_served && has_volume;
            assert_eq!(nodes.settle() == ["start 0"], has_data, "{phase}");
            // The claim that a failed Restore creates has no data.
            nodes.simulation.claims = vec![claim.clone()];
            assert_eq!(nodes.settle(), [""; 0], "{phase}");
            assert_eq!(
                nodes.simulation.ready().0 == Reason::Available,
                has_data,
                "{phase}"
            );
        }
    }
}

#[test]
fn the_volume_of_a_standby_keeps_a_database_from_waiting_for_a_restore() {
    let mut nodes = Nodes::new(&json!({"postgres": {"standbys": 1}}));
    nodes.settle();
    nodes.add_restore(&json!("Refused"));
    nodes.simulation.delete_and_apply_again();
    let metadata = json!({"name": "data-hold-pg1-0", "labels": {"orlop.dev/owner-name": "hold"}});
    nodes.simulation.claims = vec![json!({"metadata": metadata, "status": {"phase": "Bound"}})];
    assert_eq!(nodes.settle(), ["start 0, start 1"]);
    assert_eq!(nodes.simulation.ready().0, Reason::Available);
}

#[test]
fn an_undo_from_before_the_database_was_applied_again_waits_for_the_node_with_its_data() {
    let mut nodes = Nodes::new(&json!({"postgres": {}}));
    nodes.add_restore(&json!("Accepted"));
    nodes.simulation.observed.restores[0].spec.from =
        serde_json::from_value(json!({"oldData": "first"})).unwrap();
    assert_eq!(nodes.settle(), ["start 0"]);
    nodes.answer(|primary, _| primary.old_data = vec!["first".to_owned()]);
    assert_eq!(nodes.settle(), ["stop 0", "job"]);
}

#[test]
fn a_database_that_is_deleted_while_its_restored_node_starts_does_not_restore_again() {
    for (has_volumes, expected) in [
        (true, &["start 1", "start 0, start 2"][..]),
        (false, &["job"]),
    ] {
        let mut nodes = Nodes::replacing();
        nodes.unready = vec![1];
        nodes.end_job("Complete");
        assert_eq!(nodes.settle(), ["reset Patroni", "start 1"]);
        nodes.simulation.delete_and_apply_again();
        let claim = json!({"metadata": {"name": "data-hold-pg1-0"}});
        nodes.simulation.claims.extend(has_volumes.then_some(claim));
        nodes.unready.clear();
        assert_eq!(nodes.settle(), expected);
        let old_data = nodes.simulation.tier.status.unwrap().old_data;
        assert_eq!(old_data.len(), usize::from(has_volumes));
    }
}

#[test]
fn an_undo_that_is_applied_with_its_database_waits_for_its_records_and_never_holds_it() {
    let spec = json!({"database": "hold", "from": {"oldData": "first"}});
    let mut undo = Simulation::<Restore>::of("harbour", "undo", &spec);
    let mut nodes = Nodes::new(&json!({"postgres": {}}));
    for (phase, events) in [(json!(null), &["start 0"][..]), (json!("Refused"), &[])] {
        undo.observed.referenced = vec![nodes.simulation.tier.clone().into()];
        assert_eq!(json!(undo.pass().status.phase), phase);
        nodes.simulation.observed.restores = vec![undo.tier.clone()];
        assert_eq!(nodes.settle(), events);
    }
}

#[test]
fn a_restart_of_the_operator_keeps_what_the_status_says_about_the_volumes() {
    for (space, text) in [
        (Space::NearlyFull, "is nearly full"),
        (Space::Full, "is full"),
    ] {
        let mut nodes = Nodes::settled(&json!({"postgres": {}}));
        nodes.answer(|node, _| node.space = space);
        let status = nodes.simulation.plan().status;
        let ready = status.condition(ConditionType::Ready).unwrap();
        assert!(ready.message.contains(text), "{ready:?}");
        nodes.simulation.tier.status = Some(status.clone());
        nodes.simulation.observed.snapshots.agents = None;
        assert_eq!(nodes.simulation.plan().status, status);
    }
}

#[test]
fn the_condition_names_why_the_data_is_not_protected() {
    type Change = fn(&mut NodeState, &mut StoreStatus);
    let cases: [(Change, Reason, bool); 6] = [
        (|_, _| (), Reason::Available, true),
        (|_, it| it.backups.clear(), Reason::Starting, true),
        (
            |_, it| it.failure = Some("no".to_owned()),
            Reason::BackupFailed,
            true,
        ),
        (|_, it| it.space = Space::Full, Reason::DiskFull, true),
        (
            |it, _| it.is_archive_late = true,
            Reason::ArchiveFailing,
            false,
        ),
        (
            |_, it| it.problem = Some(StoreProblem::EarlierDatabase),
            Reason::DataConflict,
            false,
        ),
    ];
    for (change, reason, reaches_the_present) in cases {
        let mut nodes = Nodes::settled(&json!({"postgres": {}, "backup": {}}));
        let server = json!({
            "metadata": {"name": "server", "labels": {"orlop.dev/role": "backup"}},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        });
        nodes
            .simulation
            .observed
            .pods
            .push(serde_json::from_value(server).unwrap());
        nodes.answer(change);
        let status = nodes.simulation.plan().status;
        let condition = status.condition(ConditionType::DataProtected).unwrap();
        assert_eq!(condition.reason, reason.as_str(), "{}", condition.message);
        assert!(status.is_ready(), "{reason}");
        let cause = status
            .protection_cause
            .inspect(crate::fixes::assert_is_executable);
        assert_eq!(
            cause.map_or(Reason::Available, |cause| cause.reason),
            reason
        );
        let until = status.backup.and_then(|backup| backup.reachable_until);
        assert_eq!(until.is_none(), reaches_the_present, "{reason}");
    }
}

#[test]
fn a_claim_for_backups_that_waits_with_an_earlier_class_has_a_command_as_its_fix() {
    for (class, has_command) in [("misspelled", true), ("local", false)] {
        let spec = json!({"postgres": {"storageClassName": "local"}, "backup": {}});
        let mut nodes = Nodes::settled(&spec);
        let unbound = json!({
            "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
            "message": "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.",
        });
        let server = json!({
            "metadata": {"name": "server", "labels": {"orlop.dev/role": "backup"}},
            "status": {"conditions": [unbound]},
        });
        let simulation = &mut nodes.simulation;
        simulation
            .observed
            .pods
            .push(serde_json::from_value(server).unwrap());
        simulation.claims = vec![json!({
            "metadata": {"name": "hold-pg-backup", "labels": {"orlop.dev/role": "backup"}},
            "spec": {"storageClassName": class, "resources": {"requests": {"storage": "1Gi"}}},
        })];
        let status = simulation.plan().status;
        let message = &status
            .condition(ConditionType::DataProtected)
            .unwrap()
            .message;
        let command = "`kubectl delete pvc/hold-pg-backup --wait=false`";
        assert_eq!(message.contains(command), has_command, "{message}");
    }
}

#[test]
fn a_backup_expires_as_soon_as_the_store_begins_after_it() {
    let mut nodes = Nodes::settled(&json!({"postgres": {}, "backup": {}}));
    let mut backup = Simulation::<Backup>::of("harbour", "first", &json!({"database": "hold"}));
    let made = json!({"label": "20261122-000000F", "endedAt": nodes.simulation.now, "store": {}});
    backup.tier.status = serde_json::from_value(made).unwrap();
    for reason in [Reason::Available, Reason::BackupExpired] {
        let before = nodes.simulation.tier.clone();
        nodes.answer(|_, _| ());
        nodes.settle();
        assert!(nodes.simulation.tier.has_news_for_readers(&before));
        backup.observed.referenced = vec![nodes.simulation.tier.clone().into()];
        assert_eq!(backup.pass().wake_at, None);
        assert_eq!(backup.ready().0, reason);
        nodes.simulation.now += jiff::SignedDuration::from_hours(24);
    }
}
