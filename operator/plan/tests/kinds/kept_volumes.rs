//! A DatabaseTier that starts from claims without the ConfigMaps in which Patroni records the primary.

use orlop_contract::postgres::{Content, DataVersion, FIRST_NODE, NodeState};
use orlop_crds::Reason;
use orlop_plan::{AgentsReading, DatabaseNames, Kind};
use serde_json::{Value, json};

use crate::{standbys::Nodes, tier::answer};

fn claim(node: u8, owner: &str) -> Value {
    let name = format!("data-{}", DatabaseNames("hold").pod(node));
    json!({
        "metadata": {"name": name, "labels": {"orlop.dev/owner-name": owner}},
        "spec": {"resources": {"requests": {"storage": "1Gi"}}},
    })
}

/// A new object that finds the claims of nodes 0 and 1. Their agents wait, and have not reported yet.
fn kept(standbys: u8) -> Nodes {
    let mut nodes = Nodes::new(&json!({"postgres": {"standbys": standbys}}));
    nodes.simulation.claims = vec![claim(0, "hold"), claim(1, "hold")];
    nodes.unready = vec![0, 1];
    assert_eq!(nodes.settle(), ["start 0, start 1"]);
    nodes
}

/// The last pair is the timeline with its end, and the others are its ancestors.
fn data(timelines: &[(u32, u64)], is_standby: bool) -> Content {
    let (&(timeline, end), ancestors) = timelines.split_last().unwrap();
    let version = DataVersion {
        system_id: 7,
        ancestors: ancestors.into(),
        timeline,
        end,
        is_standby,
    };
    let checkpoint = "Sun Nov 22 11:00:00 2026".to_owned();
    Content::Data {
        version,
        checkpoint,
    }
}

/// Lets the first nodes report these contents. Returns the pod that may start then.
fn first_after(nodes: &mut Nodes, contents: &[Content]) -> Option<String> {
    let state = |content: &Content| NodeState {
        content: Some(content.clone()),
        ..NodeState::default()
    };
    let reading = AgentsReading {
        nodes: (0..).zip(contents.iter().map(state)).collect(),
        ..AgentsReading::default()
    };
    nodes.simulation.observed.snapshots.agents = Some(answer(reading, nodes.simulation.now));
    nodes.settle();
    let sync = nodes
        .simulation
        .child(Kind::ConfigMap, "hold-patroni-sync")?;
    sync["metadata"]["annotations"][FIRST_NODE]
        .as_str()
        .map(str::to_owned)
}

#[test]
fn the_volume_that_has_the_data_of_all_others_starts_first() {
    let primary = || data(&[(1, 10), (2, 30)], false);
    for (contents, first) in [
        ([data(&[(1, 10), (2, 20)], true), primary()], "hold-pg1-0"),
        ([data(&[(1, 10), (2, 30)], true), primary()], "hold-pg1-0"),
        ([Content::Empty, primary()], "hold-pg1-0"),
        ([primary(), data(&[(1, 5)], true)], "hold-0"),
        ([Content::Empty, Content::Empty], "hold-0"),
    ] {
        let found = first_after(&mut kept(1), &contents);
        assert_eq!(found.as_deref(), Some(first), "{contents:?}");
    }
}

#[test]
fn no_node_starts_until_each_has_reported_and_one_has_everything() {
    let ahead = || data(&[(1, 11)], false);
    for (contents, expected) in [
        (vec![ahead()], Reason::Starting),
        (
            vec![ahead(), data(&[(1, 10), (2, 30)], false)],
            Reason::DataConflict,
        ),
        (vec![ahead(), Content::Unreadable], Reason::DataConflict),
        (
            vec![Content::Empty, data(&[(1, 10)], true)],
            Reason::DataConflict,
        ),
    ] {
        let mut nodes = kept(1);
        assert_eq!(first_after(&mut nodes, &contents), None);
        let (reason, message) = nodes.simulation.ready();
        assert_eq!(reason, expected, "{message}");
        assert!(
            message.contains("annotate configmap hold-patroni-sync orlop.dev/first-node=POD"),
            "{message}"
        );
        let remedy = nodes
            .simulation
            .plan()
            .status
            .cause
            .unwrap()
            .remedy
            .unwrap();
        let offers_first = remedy.commands.iter().any(|line| line.contains("=hold-0 "));
        assert!(!offers_first || contents[0] != Content::Empty, "{remedy:?}");

        nodes.annotate("sync", FIRST_NODE, Some("hold-pg1-0".to_owned()));
        assert_eq!(
            first_after(&mut nodes, &contents).as_deref(),
            Some("hold-pg1-0")
        );
        assert_eq!(nodes.simulation.ready().0, Reason::Starting);
    }
}

#[test]
fn a_restore_waits_until_the_volumes_are_compared_and_then_gets_the_newest_one() {
    let mut nodes = kept(1);
    for claim in &mut nodes.simulation.claims {
        claim["status"] = json!({"phase": "Bound"});
    }
    nodes.add_restore(&json!("Accepted"));
    assert_eq!(nodes.settle(), [""; 0]);
    first_after(&mut nodes, &[Content::Empty, data(&[(1, 10)], false)]);
    let record = nodes.simulation.tier.status.unwrap().restore;
    assert_eq!(record.unwrap().node, 1);
}

#[test]
fn a_choice_of_a_node_that_has_no_volume_starts_nothing() {
    let mut nodes = kept(1);
    nodes.annotate("sync", FIRST_NODE, Some("hold-pg2-0".to_owned()));
    assert_eq!(nodes.settle(), [""; 0]);
    let (_, message) = nodes.simulation.ready();
    assert!(message.contains("--overwrite"), "{message}");
}

#[test]
fn the_only_volume_that_is_left_does_not_start_if_it_is_that_of_a_standby() {
    for (is_standby, first) in [(true, None), (false, Some("hold-0"))] {
        let mut nodes = Nodes::new(&json!({"postgres": {"standbys": 1}}));
        (nodes.simulation.claims, nodes.unready) = (vec![claim(0, "hold")], vec![0]);
        nodes.settle();
        let found = first_after(&mut nodes, &[data(&[(1, 10)], is_standby)]);
        assert_eq!(found.as_deref(), first);
    }
}

#[test]
fn a_spec_without_standbys_gets_the_data_of_node_1_before_that_node_leaves() {
    let mut nodes = kept(0);
    first_after(&mut nodes, &[Content::Empty, data(&[(1, 10)], false)]);
    (nodes.leader, nodes.unready) = (1, Vec::new());
    assert_eq!(
        nodes.settle(),
        ["switch to 0", "stop 1", "restart 0", "reset Patroni"]
    );
}

#[test]
fn the_status_names_the_data_of_a_removed_node_until_its_claim_is_deleted() {
    let mut nodes = kept(0);
    let contents = [Content::Empty, data(&[(1, 10)], true)];
    first_after(&mut nodes, &contents);
    nodes.annotate("sync", FIRST_NODE, Some("hold-0".to_owned()));
    nodes.unready = vec![1];
    assert_eq!(nodes.settle(), [""; 0], "node 1 has not compared its data");

    let aside = NodeState {
        old_data: vec!["set-aside-20261122-110000".to_owned()],
        ..NodeState::default()
    };
    let now = nodes.simulation.now;
    let mut old_data_after = |states: Vec<(u8, NodeState)>, claims| {
        let reading = AgentsReading {
            nodes: states.into_iter().collect(),
            ..AgentsReading::default()
        };
        nodes.simulation.observed.snapshots.agents = Some(answer(reading, now));
        nodes.simulation.claims.truncate(claims);
        nodes.settle();
        assert_eq!(nodes.simulation.stateful_sets(), ["hold"]);
        nodes.simulation.plan().status.old_data.len()
    };
    assert_eq!(old_data_after(vec![(1, aside)], 2), 1);
    assert_eq!(old_data_after(Vec::new(), 2), 1);
    assert_eq!(old_data_after(Vec::new(), 1), 0);
}

#[test]
fn the_claims_of_removed_standbys_and_of_other_databases_start_no_node() {
    let mut nodes = Nodes::settled(&json!({"postgres": {}}));
    nodes.simulation.claims = vec![claim(0, "hold"), claim(1, "hold")];
    nodes.unready = vec![0];
    nodes.settle();
    assert_eq!(nodes.settle(), [""; 0]);
    assert_eq!(nodes.simulation.stateful_sets(), ["hold"]);

    let mut new = Nodes::new(&json!({"postgres": {}}));
    new.simulation.claims = vec![claim(1, "hold-pg1")];
    assert_eq!(new.settle(), ["start 0"]);
}

#[test]
fn a_standby_that_may_lack_the_last_writes_of_a_lost_primary_is_not_waited_for() {
    for (voters, reason) in [("", Reason::DataConflict), ("hold-pg1-0", Reason::Starting)] {
        let mut nodes = Nodes::settled(&json!({"postgres": {"standbys": 1}}));
        nodes.unready = vec![0, 1];
        nodes.annotate("leader", "leader", None);
        nodes.annotate("sync", "sync_standby", Some(voters.to_owned()));
        let state = |is_empty| NodeState {
            is_empty,
            ..NodeState::default()
        };
        let reading = AgentsReading {
            nodes: [(0, state(true)), (1, state(false))].into(),
            ..AgentsReading::default()
        };
        nodes.simulation.observed.snapshots.agents = Some(answer(reading, nodes.simulation.now));
        nodes.settle();
        let (found, message) = nodes.simulation.ready();
        assert_eq!(found, reason, "{message}");
    }
}

#[test]
fn a_volume_that_is_lost_before_patroni_has_recorded_a_primary_is_not_waited_for() {
    for (identifier, reason) in [
        (None, Reason::Starting),
        (Some("7727"), Reason::DataConflict),
    ] {
        let mut nodes = Nodes::new(&json!({"postgres": {"standbys": 1}}));
        nodes.unready = vec![0];
        nodes.settle();
        nodes.annotate("config", "initialize", identifier.map(str::to_owned));
        let empty = NodeState {
            is_empty: true,
            ..NodeState::default()
        };
        let reading = AgentsReading {
            nodes: [(0, empty)].into(),
            ..AgentsReading::default()
        };
        nodes.simulation.observed.snapshots.agents = Some(answer(reading, nodes.simulation.now));
        let (found, message) = nodes.simulation.next_ready();
        assert_eq!(found, reason, "{message}");
    }
}
