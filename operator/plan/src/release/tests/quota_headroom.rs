//! Releases in namespaces with a ResourceQuota.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::{PodTemplateSpec, ResourceQuota};
use orlop_crds::release::{HoldReason, Promotion, ReleasePhase, ReleaseRecord};
use serde_json::json;

use super::{
    super::{Decision, DesiredRelease, Gate, HandoverMode, QuotaHeadroom, Traffic, step},
    desired, policies, run_until_stable,
    simulated_cluster::{DECLARED, Faults, REPLICAS, SimulatedCluster, at},
    states::{only_running, policy, recorded_release, revision},
};

/// A quota of 10 pods, of which this number is free.
fn free_pods(free: i32) -> QuotaHeadroom {
    let quota: ResourceQuota = serde_json::from_value(json!({
        "metadata": {"name": "pod-quota"}, "spec": {},
        "status": {"hard": {"pods": "10"}, "used": {"pods": (10 - free).to_string()}},
    }))
    .unwrap();
    let template: PodTemplateSpec =
        serde_json::from_value(json!({"spec": {"containers": []}})).unwrap();
    QuotaHeadroom::of(&[quota], &template)
}

/// The first decision that is equal to the record, so that the operator would apply it.
fn applied_decision(
    desired: &DesiredRelease,
    record: &mut ReleaseRecord,
    cluster: &SimulatedCluster,
    second: i64,
) -> Decision {
    loop {
        let observation = cluster.observe(record, desired);
        let decision = step(desired, &observation, record, at(second));
        if decision.record == *record {
            return decision;
        }
        *record = decision.record;
    }
}

#[test]
fn a_revision_without_free_quota_is_never_started_and_is_held_back_at_the_deadline() {
    for policy in policies() {
        let (record, mut cluster) = only_running('a', Faults::NONE);
        cluster.quota_headroom = free_pods(0);
        let desired = desired(policy, REPLICAS);
        let end = run_until_stable(&desired, &record, &cluster);
        let hold = end.decision.record.hold.unwrap();
        assert_eq!(hold.reason, HoldReason::DeadlineExceeded, "{desired:?}");
        let cause = "ResourceQuota 'pod-quota' leaves 0 of 10";
        assert!(hold.message.contains(cause), "{}", hold.message);
        assert_eq!(end.decision.record.shortage, None, "{desired:?}");
        assert_eq!(end.decision.select, revision('a'), "{desired:?}");
        let was_started = end.cluster.revisions.contains_key(&revision(DECLARED));
        assert!(!was_started, "{desired:?}");
    }
}

#[test]
fn a_waiting_revision_causes_no_writes_and_starts_when_enough_quota_is_free() {
    let desired = desired(policy(), 3);
    let (mut record, mut cluster) = only_running('a', Faults::NONE);
    cluster.quota_headroom = free_pods(1);
    let waiting = applied_decision(&desired, &mut record, &cluster, 0);
    assert_eq!(waiting.run.get(&revision(DECLARED)), None);
    for free in [0, 2, 1] {
        cluster.quota_headroom = free_pods(free);
        let observation = cluster.observe(&record, &desired);
        let decision = step(&desired, &observation, &record, at(500));
        assert_eq!(decision.record, record, "{free} free");
    }
    cluster.quota_headroom = free_pods(3);
    let starting = applied_decision(&desired, &mut record, &cluster, 500);
    assert_eq!(starting.run[&revision(DECLARED)], 3);
    // The deadline of the phase counts from the end of the shortage.
    assert_eq!(starting.wake_at, Some(at(500) + policy().deadline));
    // The revision's own pods use the quota now. That is no shortage.
    cluster.apply(&starting, &desired);
    cluster.quota_headroom = free_pods(0);
    let end = run_until_stable(&desired, &record, &cluster);
    assert_eq!(end.decision.select, revision(DECLARED));
}

#[test]
fn a_preview_needs_quota_only_for_its_own_replicas() {
    let mut policy = policy();
    (policy.gate, policy.preview_replicas) = (Gate::Manual, Some(1));
    let mut desired = desired(policy, REPLICAS);
    let (mut record, mut cluster) = only_running('a', Faults::NONE);
    cluster.quota_headroom = free_pods(1);
    let preview = applied_decision(&desired, &mut record, &cluster, 0);
    assert_eq!(preview.run[&revision(DECLARED)], 1);
    cluster.apply(&preview, &desired);
    applied_decision(&desired, &mut record, &cluster, 0);

    cluster.quota_headroom = free_pods(0);
    desired.command = Some(format!("promote@{}", desired.revision));
    let waiting = applied_decision(&desired, &mut record, &cluster, 0);
    let release = record.release.clone().unwrap();
    assert_eq!(release.phase, ReleasePhase::Scaling);
    assert_eq!(record.shortage.clone().unwrap().pods, 1);
    assert_eq!(waiting.run[&revision(DECLARED)], 1);

    cluster.quota_headroom = free_pods(1);
    let scaling = applied_decision(&desired, &mut record, &cluster, 0);
    assert_eq!(scaling.run[&revision(DECLARED)], REPLICAS);
}

#[test]
fn the_quota_must_have_room_for_the_replicas_that_must_be_ready() {
    let mut policy = policy();
    policy.ready_at_least = 50;
    let desired = desired(policy, 4);
    for (free, starts) in [(1, false), (2, true)] {
        let (mut record, mut cluster) = only_running('a', Faults::NONE);
        cluster.quota_headroom = free_pods(free);
        let decision = applied_decision(&desired, &mut record, &cluster, 0);
        let replicas = decision.run.get(&revision(DECLARED));
        assert_eq!(replicas, starts.then_some(&4), "{free} free");
    }
}

#[test]
fn a_revision_starts_with_room_for_one_pod_if_no_other_revision_is_ready() {
    let desired = desired(policy(), 3);
    let (_, cluster) = only_running(DECLARED, Faults::NONE);
    let new_service = SimulatedCluster {
        revisions: [].into(),
        ..cluster
    };
    let (record, mut unready) = only_running('a', Faults::NONE);
    unready.revisions.get_mut(&revision('a')).unwrap().ready = 0;
    for (record, cluster) in [(ReleaseRecord::default(), new_service), (record, unready)] {
        for (free, replicas) in [(0, None), (1, Some(3))] {
            let mut record = record.clone();
            let cluster = SimulatedCluster {
                quota_headroom: free_pods(free),
                ..cluster.clone()
            };
            let decision = applied_decision(&desired, &mut record, &cluster, 0);
            let started = decision.run.get(&revision(DECLARED)).copied();
            assert_eq!(started, replicas, "{free} free, {record:?}");
            assert_eq!(record.shortage.is_some(), replicas.is_none());
        }
    }
}

#[test]
fn rollbacks_and_forced_promotions_do_not_wait_for_quota() {
    let desired = desired(policy(), REPLICAS);
    let (_, mut cluster) = only_running('a', Faults::NONE);
    cluster.quota_headroom = free_pods(0);
    let mut forced = recorded_release(ReleasePhase::Starting, 'a', DECLARED, REPLICAS);
    forced.release.as_mut().unwrap().promoted = Some(Promotion::Full);
    let decision = applied_decision(&desired, &mut forced, &cluster, 0);
    assert_eq!(decision.run[&revision(DECLARED)], REPLICAS);

    let mut cluster = cluster.with_running('b', 0);
    cluster.selected = Some(revision('a'));
    let mut record = recorded_release(ReleasePhase::Starting, 'a', DECLARED, REPLICAS);
    let mut undo = desired;
    undo.command = Some(format!("undo@{}", revision('b')));
    let decision = applied_decision(&undo, &mut record, &cluster, 0);
    assert_eq!(decision.run[&revision('b')], REPLICAS);
}

#[test]
fn workers_wait_for_quota_after_their_promotion() {
    let mut policy = policy();
    policy.set_traffic(Traffic::Jobs(HandoverMode::Handover));
    policy.gate = Gate::After(SignedDuration::from_secs(30));
    let desired = desired(policy, REPLICAS);
    let (mut record, mut cluster) = only_running('a', Faults::NONE);
    cluster.quota_headroom = free_pods(1);
    applied_decision(&desired, &mut record, &cluster, 0);
    assert_eq!(record.shortage, None);
    let waiting = applied_decision(&desired, &mut record, &cluster, 30);
    assert!(record.shortage.is_some());
    assert_eq!(waiting.run.get(&revision(DECLARED)), None);
    assert_eq!(waiting.run[&revision('a')], REPLICAS);
}
