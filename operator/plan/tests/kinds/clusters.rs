//! Clusters that differ from one with three zones: fewer nodes, assigned users, private registries
//! and IPv6.

use std::sync::Arc;

use orlop_crds::{BrokerTier, CacheTier, DatabaseTier, Reason};
use orlop_plan::{Cluster, Kind, ObjectName, Refusal, Write, labels};
use serde_json::{Value, json};

use crate::tier::{Simulation, Tier};

/// One node for each entry. An empty zone is a node without the label.
pub(crate) fn with_zones(zones: &[&str]) -> Cluster {
    let node = |(index, zone): (usize, &&str)| {
        let label = (!zone.is_empty()).then(|| (labels::ZONE.to_owned(), (*zone).to_owned()));
        (format!("node-{index}"), label.into_iter().collect())
    };
    Cluster {
        nodes: Some(Arc::new(zones.iter().enumerate().map(node).collect())),
        ..Cluster::default()
    }
}

fn started<K: Tier>(spec: &Value, cluster: Cluster) -> Simulation<K> {
    let mut simulation = Simulation::of("harbour", "hold", spec);
    simulation.observed.cluster = cluster;
    simulation.pass();
    simulation
}

fn template<K: Tier>(simulation: &Simulation<K>) -> Value {
    let name = &simulation.stateful_sets()[0];
    simulation.child(Kind::StatefulSet, name).unwrap()["spec"]["template"].take()
}

/// What the scheduler must do for the first pod, and what it prefers.
fn scheduling(simulation: &Simulation<CacheTier>) -> (bool, Vec<String>) {
    let pod = template(simulation)["spec"].take();
    let spread = pod["topologySpreadConstraints"].as_array().unwrap().iter();
    let (preferred, required): (Vec<_>, Vec<_>) =
        spread.partition(|it| it["whenUnsatisfiable"] == "ScheduleAnyway");
    let key = |it: &Value| it["topologyKey"].as_str().unwrap().to_owned();
    (
        pod["affinity"].is_object() || !required.is_empty(),
        preferred.into_iter().map(key).collect(),
    )
}

fn cache(zone_majority: Option<&str>) -> Value {
    json!({"valkey": {"image": "valkey:9"}, "zoneMajority": zone_majority})
}

fn broker() -> Value {
    json!({"rabbitmq": {"image": "registry.example/orlop-rabbitmq:1"}})
}

fn waits_for_image() -> Value {
    json!({"containerStatuses": [{
        "name": "hold", "image": "x", "imageID": "", "ready": false, "restartCount": 0,
        "state": {"waiting": {"reason": "ImagePullBackOff"}},
    }]})
}

#[test]
fn a_cache_requires_zones_only_where_the_cluster_has_enough_of_them() {
    let (zone, node) = (labels::ZONE, labels::HOSTNAME);
    for (zones, declared, preferred) in [
        (&[""][..], None, Some(&[node][..])),
        (&["", "", ""], None, Some(&[node])),
        (&["a", "a"], None, Some(&[zone, node])),
        (&["a", "b"], None, Some(&[zone, node])),
        (&["a"], Some("Allow"), Some(&[zone, node])),
        (&["a", "b"], Some("Allow"), None),
        (&["a"], Some("Refuse"), None),
        (&["a", "b", "c"], None, None),
    ] {
        let (is_required, found) = scheduling(&started(&cache(declared), with_zones(zones)));
        assert_eq!(is_required, preferred.is_none(), "{zones:?} {declared:?}");
        assert!(
            preferred.is_none_or(|it| found == it),
            "{zones:?} {declared:?}: {found:?}"
        );
    }
}

#[test]
fn a_cache_that_is_pending_for_lack_of_zones_starts_when_the_operator_learns_the_nodes() {
    let mut simulation = started(&cache(None), Cluster::default());
    assert!(scheduling(&simulation).0);
    simulation.observed.cluster = with_zones(&[""]);
    simulation.pass();
    assert!(!scheduling(&simulation).0);
}

#[test]
fn a_cache_keeps_its_scheduling_when_the_cluster_gains_or_loses_zones() {
    let mut small = started::<CacheTier>(&cache(None), with_zones(&[""]));
    let mut large = Simulation::<CacheTier>::complete();
    for (simulation, zones) in [(&mut small, &["a", "b", "c"][..]), (&mut large, &["a"])] {
        let before = template(simulation);
        simulation.observed.cluster = with_zones(zones);
        simulation.pass();
        assert_eq!(template(simulation), before);
    }
    small.tier.spec = serde_json::from_value(cache(Some("Refuse"))).unwrap();
    let (reason, message) = small.next_ready();
    assert_eq!(reason, Reason::InvalidSpec);
    assert!(
        message.contains("created in fewer than three zones"),
        "{message}"
    );
}

#[test]
fn the_zone_of_a_pod_without_the_label_is_that_of_its_node() {
    let mut simulation = Simulation::<CacheTier>::complete();
    simulation.observed.cluster = with_zones(&["north", "east"]);
    for pod in &mut simulation.observed.pods {
        pod.spec.get_or_insert_default().node_name = Some("node-1".to_owned());
    }
    let source = simulation
        .reconciler()
        .needs(&simulation.observed)
        .sources
        .valkey;
    let zones: Vec<_> = source
        .unwrap()
        .nodes
        .into_iter()
        .map(|it| it.zone)
        .collect();
    assert_eq!(zones, vec![Some("east".to_owned()); 6]);
}

#[test]
fn a_ready_cache_names_the_node_or_the_zone_whose_loss_would_stop_it() {
    // The nodes of the six pods, shard by shard. The first one of each shard is its primary.
    for (nodes, remark) in [
        ([0, 0, 0, 0, 0, 0], Some("node node-0")),
        ([0, 0, 2, 3, 3, 2], Some("node node-0")),
        ([2, 3, 2, 3, 0, 3], Some("node node-2")),
        ([0, 1, 2, 3, 3, 2], Some("zone a")),
        ([0, 2, 2, 3, 3, 0], None),
    ] {
        let mut simulation =
            Simulation::<CacheTier>::of("test", "cache", &cache(Some("Allow"))).formed();
        simulation.observed.cluster = with_zones(&["a", "a", "b", "c"]);
        for (position, pod) in simulation.observed.pods.iter_mut().enumerate() {
            pod.spec.get_or_insert_default().node_name = Some(format!("node-{}", nodes[position]));
            pod.metadata.labels =
                Some([(labels::SHARD.to_owned(), (position / 2).to_string())].into());
        }
        let (reason, message) = simulation.next_ready();
        assert_eq!(reason, Reason::Available, "{message}");
        let found = message.split_once("; it would not survive the loss of ");
        assert_eq!(found.map(|(_, place)| place), remark, "{nodes:?}");
    }
}

#[test]
fn new_data_services_get_assigned_users_and_existing_ones_only_if_theirs_is_refused() {
    let assigning = Cluster {
        assigns_users: true,
        ..Cluster::default()
    };
    let ids = |simulation: &Simulation<BrokerTier>| {
        let context = template(simulation)["spec"]["securityContext"].take();
        assert_eq!(context["runAsNonRoot"], true);
        ["runAsUser", "runAsGroup", "fsGroup"].map(|field| context[field].as_i64())
    };
    assert_eq!(ids(&started(&broker(), assigning.clone())), [None; 3]);

    let mut existing = started::<BrokerTier>(&broker(), Cluster::default());
    existing.observed.cluster = assigning;
    existing.tier.spec.pods.priority_class_name = Some("high".to_owned());
    existing.pass();
    assert_eq!(template(&existing)["spec"]["priorityClassName"], "high");
    assert_eq!(ids(&existing), [Some(65_532); 3]);

    existing.observed.refusals.push(Refusal {
        object: ObjectName::new(Kind::StatefulSet, "hold"),
        message: "unable to validate against any security context constraint".to_owned(),
    });
    existing.pass();
    assert_eq!(ids(&existing), [None; 3]);
    existing.observed.refusals.clear();
    assert_eq!(existing.pass().writes, []);
}

#[test]
fn a_pod_gets_the_pull_secrets_that_exist_when_it_is_new_or_lacks_its_image() {
    let private = Cluster {
        registries: ["registry.example".to_owned()].into(),
        pull_secrets: vec!["login".to_owned(), "absent".to_owned()],
        ..Cluster::default()
    };
    let login = || serde_json::from_value(json!({"metadata": {"name": "login"}})).unwrap();
    let secrets = |it: &Simulation<BrokerTier>| template(it)["spec"]["imagePullSecrets"].take();
    for (spec, wanted) in [
        (broker(), json!([{"name": "login"}])),
        (json!({"rabbitmq": {"image": "rabbitmq:4"}}), Value::Null),
    ] {
        let mut new = Simulation::of("harbour", "hold", &spec);
        (new.observed.cluster, new.observed.secrets) = (private.clone(), vec![login()]);
        new.pass();
        assert_eq!(secrets(&new), wanted);
    }

    let mut existing = started::<BrokerTier>(&broker(), private);
    existing.observed.secrets.push(login());
    existing.pass();
    assert_eq!(secrets(&existing), Value::Null);
    existing.set_pods(&waits_for_image());
    existing.pass();
    assert_eq!(secrets(&existing), json!([{"name": "login"}]));
    existing.observed.pods.clear();
    assert_eq!(existing.pass().writes, []);
}

#[test]
fn a_data_service_that_never_got_its_default_image_takes_that_of_a_corrected_installation() {
    let mut simulation = Simulation::<BrokerTier>::of("harbour", "hold", &json!({"rabbitmq": {}}));
    let mut image_after = |default: &str, pods: &Value| {
        default.clone_into(&mut simulation.images.rabbitmq);
        simulation.set_pods(pods);
        simulation.pass();
        template(&simulation)["spec"]["containers"][0]["image"].take()
    };
    let (wrong, right) = (
        "orlop.dev/orlop-rabbitmq:1",
        "registry.example/orlop-rabbitmq:1",
    );
    assert_eq!(image_after(wrong, &json!({})), wrong);
    assert_eq!(image_after(right, &json!({})), wrong);
    assert_eq!(image_after(right, &waits_for_image()), right);
}

#[test]
fn a_postgres_keeps_an_image_that_has_left_the_spec_only_while_it_starts_with_it() {
    let spec = json!({"postgres": {"image": "own:17"}});
    let mut crashing = waits_for_image();
    crashing["containerStatuses"][0]["state"]["waiting"]["reason"] = json!("CrashLoopBackOff");
    for (pods, wanted) in [
        (json!({}), "own:17"),
        (waits_for_image(), "orlop-postgres:1"),
        (crashing, "orlop-postgres:1"),
    ] {
        let mut simulation = started::<DatabaseTier>(&spec, Cluster::default());
        "orlop-postgres:1".clone_into(&mut simulation.images.postgres);
        simulation.tier.spec.postgres.as_mut().unwrap().image = None;
        simulation.set_pods(&pods);
        simulation.pass();
        assert_eq!(
            template(&simulation)["spec"]["containers"][0]["image"],
            wanted
        );
    }
}

#[test]
fn the_waiting_claim_of_kafka_gets_a_class_although_it_has_the_role_of_its_node() {
    let spec = json!({"kafka": {"image": "apache/kafka:4", "storageClassName": "local"}});
    let mut simulation = Simulation::<BrokerTier>::of("harbour", "hold", &spec);
    "orlop-kafka-runtime:1".clone_into(&mut simulation.images.kafka_runtime);
    simulation.pass();
    let selector = simulation.child(Kind::StatefulSet, "hold").unwrap()["spec"]["selector"].take();
    simulation.claims.push(json!({
        "metadata": {"name": "data-hold-0", "labels": selector["matchLabels"]},
        "spec": {"resources": {"requests": {"storage": "1Gi"}}},
    }));
    simulation.tier.status = None;
    let Some(Write::Update { object, .. }) = simulation.plan().writes.pop() else {
        panic!("the claim is not written");
    };
    assert_eq!(
        object.to_value().unwrap()["spec"]["storageClassName"],
        "local"
    );
}

#[test]
fn rabbitmq_uses_ipv6_only_in_such_a_cluster() {
    for is_ipv6 in [false, true] {
        let cluster = Cluster {
            is_ipv6,
            ..Cluster::default()
        };
        let simulation = started::<BrokerTier>(&broker(), cluster);
        let config = simulation.child(Kind::ConfigMap, "hold-config").unwrap();
        assert_eq!(config["data"]["erl_inetrc"].is_string(), is_ipv6);
        assert_eq!(
            template(&simulation).to_string().contains("inet6_tcp"),
            is_ipv6
        );
    }
}

#[test]
fn the_official_image_of_postgres_is_refused_with_settings_that_it_cannot_run() {
    for (image, standbys, is_refused) in [
        ("postgres:17", 1, true),
        ("docker.io/library/postgres:17", 1, true),
        ("postgres:17", 0, false),
        ("registry.example/postgres:17", 1, false),
    ] {
        let spec = json!({"postgres": {"image": image, "standbys": standbys}});
        let (reason, message) = started::<DatabaseTier>(&spec, Cluster::default()).ready();
        assert_eq!(
            reason == Reason::InvalidSpec,
            is_refused,
            "{image}: {message}"
        );
    }
}
