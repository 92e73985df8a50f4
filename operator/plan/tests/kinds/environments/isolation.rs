//! The NetworkPolicies of applications, judged as a network plugin does.

use std::collections::BTreeMap;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{api::core::v1::Pod, apimachinery::pkg::apis::meta::v1::LabelSelector};
use kube::core::{Selector, SelectorExt as _};
use orlop_crds::{ConditionType, Reason};
use orlop_plan::{Answer, Kind, Object, Snapshot};
use serde_json::{Value, json};

use super::world::{World, pod};

fn service(name: &str, uses: &[&str]) -> Value {
    let uses: Vec<_> = uses.iter().map(|it| json!({"name": it})).collect();
    json!({"name": name, "image": "web:1", "port": 3000, "uses": uses})
}

fn application() -> Value {
    let mut web = service("web", &["inner"]);
    web["routes"] = json!([{"name": "root", "path": "/"}]);
    web["release"] = json!({"promote": {"mode": "Manual"}});
    json!({"services": [web, service("inner", &[]), service("other", &[])]})
}

fn selects(selector: &Value, pod: &Pod) -> bool {
    let selector: LabelSelector = serde_json::from_value(selector.clone()).unwrap();
    Selector::try_from(selector)
        .unwrap()
        .matches(pod.metadata.labels.as_ref().unwrap())
}

/// Whether the policies let one pod of the namespace connect to another.
fn connects(policies: &[Value], from: &Pod, to: &Pod, port: u16) -> bool {
    let ends = [
        ("Egress", "egress", "to", from, to),
        ("Ingress", "ingress", "from", to, from),
    ];
    ends.into_iter()
        .all(|(direction, list, peers, own, other)| {
            let specs = policies.iter().map(|it| &it["spec"]);
            let specs: Vec<_> = specs
                .filter(|it| it["policyTypes"][0] == direction && selects(&it["podSelector"], own))
                .collect();
            let any = |list: &Value, is_match: &dyn Fn(&Value) -> bool| {
                list.as_array()
                    .is_none_or(|it| it.is_empty() || it.iter().any(is_match))
            };
            let is_peer = |it: &Value| {
                it["namespaceSelector"].is_null()
                    && it["ipBlock"].is_null()
                    && selects(&it["podSelector"], other)
            };
            let mut rules = specs.iter().flat_map(|it| it[list].as_array().unwrap());
            specs.is_empty()
                || rules.any(|rule| {
                    any(&rule[peers], &is_peer) && any(&rule["ports"], &|it| it["port"] == port)
                })
        })
}

/// All pairs of pods that connect at the port of the services, by their components: `edge>web`.
fn connections(policies: &[Value], pods: &[Pod]) -> Vec<String> {
    let name = |pod: &Pod| pod.metadata.labels.as_ref().unwrap()["app.kubernetes.io/name"].clone();
    let pairs = pods
        .iter()
        .flat_map(|from| pods.iter().map(move |to| (from, to)));
    let pairs = pairs.filter(|(from, to)| from != to && connects(policies, from, to, 3000));
    let mut all: Vec<_> = pairs
        .map(|(from, to)| format!("{}>{}", name(from), name(to)))
        .collect();
    all.sort();
    all
}

fn present(world: &World) -> Vec<String> {
    connections(&world.all(Kind::NetworkPolicy), &world.pods())
}

/// Starts a release in which `web` uses `other` instead of `inner`. Returns the old pod and the new one.
fn release(world: &mut World, spec: &mut Value) -> (Pod, Pod) {
    let web = |world: &World| {
        let pods = world.pods().into_iter();
        pods.filter(|it| it.metadata.name.as_ref().unwrap().starts_with("shop-web"))
            .collect::<Vec<_>>()
    };
    let old = web(world).remove(0);
    spec["services"][0]["uses"] = json!([{"name": "other"}]);
    world.set_application(spec);
    let new = web(world).into_iter().find(|it| *it != old).unwrap();
    (old, new)
}

#[test]
fn each_revision_has_only_its_own_flows() {
    let (mut world, mut spec) = (World::with_environment(&json!({})), application());
    world.set_application(&spec);
    assert_eq!(present(&world), ["edge>web", "web>inner"]);
    let (old, new) = release(&mut world, &mut spec);
    let (policies, mut pods) = (world.all(Kind::NetworkPolicy), world.pods());
    pods.retain(|it| *it != new);
    assert_eq!(connections(&policies, &pods), ["edge>web", "web>inner"]);
    pods.retain(|it| *it != old);
    pods.push(new);
    assert_eq!(connections(&policies, &pods), ["edge>web", "web>other"]);

    world.set_application(&application());
    world.delete(Kind::AppService, "shop-web");
    world.settle();
    assert_eq!(present(&world), ["edge>web", "web>inner"]);
}

#[test]
fn no_declared_flow_is_refused_at_any_write_while_the_isolation_begins_and_ends() {
    for by_environment in [true, false] {
        let (mut world, mut spec) = (World::default(), application());
        world.set_application(&spec);
        release(&mut world, &mut spec);
        for is_isolated in [true, false] {
            if by_environment {
                world.set_environment(
                    &json!({"network": if is_isolated { "Isolated" } else { "Open" }}),
                );
            } else {
                spec["isolated"] = is_isolated.into();
                world.set_application(&spec);
            }
            let count = present(&world).len();
            assert_eq!(count, if is_isolated { 4 } else { 20 });
        }
        let pods = world.pods();
        assert!(world.policy_history.len() > 10);
        for policies in &world.policy_history {
            let mut allowed = connections(policies, &pods);
            for flow in ["edge>web", "edge>web", "web>inner", "web>other"] {
                let at = allowed.iter().position(|it| it == flow);
                allowed.remove(at.unwrap_or_else(|| panic!("{flow}: {policies:#?}")));
            }
        }
    }
}

#[test]
fn an_isolated_application_admits_its_declared_users_and_leaves_other_pods_open() {
    let (mut world, mut spec) = (World::default(), application());
    spec["isolated"] = true.into();
    world.set_application(&spec);
    let uses = json!([{"name": "inner", "service": {"name": "shop-inner"}}]);
    world.declare(
        "AppService",
        "alone",
        &json!({"image": "a:1", "port": 3000, "uses": uses}),
    );
    let mut guest = service("guest", &[]);
    guest["egress"] = json!([{"application": "shop", "component": "other"}]);
    world.declare("AppPlatform", "second", &json!({"services": [guest]}));
    let expected = [
        "alone>guest",
        "alone>inner",
        "edge>web",
        "guest>alone",
        "guest>other",
        "web>inner",
    ];
    assert_eq!(present(&world), expected);
}

#[test]
fn the_pods_of_a_deleted_object_and_of_a_changed_job_keep_their_flows_until_they_end() {
    let (mut world, mut spec) = (World::with_environment(&json!({})), application());
    spec["jobs"] = json!([{"name": "report", "image": "a:1", "schedule": "@daily", "uses": [{"name": "other"}]}]);
    world.set_application(&spec);
    let uses = json!([{"name": "inner", "service": {"name": "shop-inner"}}]);
    world.declare(
        "AppService",
        "alone",
        &json!({"image": "a:1", "port": 80, "uses": uses}),
    );
    let run = pod(
        &world.get(Kind::CronJob, "shop-report"),
        "/spec/jobTemplate/spec/template",
    );
    world.further_pods = vec![world.pods().remove(0), run];
    world.delete(Kind::AppService, "alone");
    spec["jobs"][0]["uses"] = json!([]);
    world.set_application(&spec);
    assert_eq!(
        present(&world),
        ["alone>inner", "edge>web", "report>other", "web>inner"]
    );

    let ended = std::mem::take(&mut world.further_pods);
    world.settle();
    let policies = world.all(Kind::NetworkPolicy);
    assert_eq!(
        connections(&policies, &[world.pods(), ended].concat()),
        ["edge>web", "web>inner"]
    );
}

#[test]
fn external_services_and_egress_are_allowed_by_address_or_by_port() {
    let mut world = World::with_environment(&json!({}));
    let secrets = [
        (
            "cache",
            json!({"uri": "rediss://:secret@cache.example.com:6380"}),
        ),
        (
            "mq",
            json!({"uri": "amqps://u:secret@203.0.113.9/a", "management-uri": "https://203.0.113.9"}),
        ),
        (
            "bus",
            json!({"bootstrap-servers": "192.0.2.1:9096,192.0.2.2:9096", "security-protocol": "SSL"}),
        ),
    ];
    for (name, texts) in secrets {
        let texts = texts.as_object().unwrap().iter();
        let data: BTreeMap<_, _> = texts
            .map(|(key, it)| (key, STANDARD.encode(it.as_str().unwrap())))
            .collect();
        world.apply(&json!({"kind": "Secret", "metadata": {"name": name}, "data": data}));
    }
    let mut web = service("web", &["cache", "mq", "bus"]);
    web["egress"] = json!([
        {"network": "Internet", "ports": [443]},
        {"network": "198.51.100.7/24", "ports": [123], "protocol": "UDP"},
        {"network": "ApiServer"},
        {"namespace": "vault", "ports": [8200]},
        {"application": "billing", "namespace": "finance"},
    ]);
    world.set_application(&json!({
        "caches": [{"name": "cache", "external": {"secretName": "cache"}, "proxy": {}}],
        "brokers": [
            {"name": "mq", "external": {"secretName": "mq"}},
            {"name": "bus", "kafka": {}, "external": {"secretName": "bus"}},
        ],
        "services": [web],
    }));
    let policies = world.all(Kind::NetworkPolicy);
    assert!(!json!(policies).to_string().contains("secret"));
    let egress = policies
        .iter()
        .filter(|it| it["spec"]["policyTypes"][0] == "Egress");
    let lines = egress.flat_map(|it| {
        let rules = it["spec"]["egress"].as_array().unwrap().iter();
        [it["metadata"]["name"].to_string()]
            .into_iter()
            .chain(rules.map(|rule| format!("  {rule}")))
    });
    insta::assert_snapshot!(lines.collect::<Vec<_>>().join("\n"));
}

#[test]
fn a_field_that_is_added_to_a_policy_by_hand_is_removed() {
    let mut world = World::with_environment(&json!({}));
    world.set_application(&application());
    for (name, pointer, field, value) in [
        ("environment-in", "/spec", "ingress", json!([{}])),
        (
            "environment-in",
            "/spec/podSelector",
            "matchLabels",
            json!({"a": "b"}),
        ),
        (
            "environment-in.appservice.shop-inner",
            "/spec/ingress/0/from/0",
            "namespaceSelector",
            json!({}),
        ),
        (
            "environment-in.appservice.shop-inner",
            "/spec/ingress/0/ports/0",
            "endPort",
            json!(9000),
        ),
    ] {
        let right = world.get(Kind::NetworkPolicy, name);
        let mut edited = right.clone();
        edited.pointer_mut(pointer).unwrap()[field] = value;
        world.apply(&edited);
        assert_eq!(
            world.get(Kind::NetworkPolicy, name)["spec"],
            right["spec"],
            "{field}"
        );
    }
}

#[test]
fn the_isolation_restarts_no_pod_and_new_pods_wait_for_their_policies() {
    let waits = |world: &World| {
        let all = world.all(Kind::Deployment).into_iter();
        all.filter(|it| it["spec"]["template"]["spec"]["initContainers"][0]["name"] == "orlop-wait")
            .count()
    };
    let (mut world, mut spec) = (World::default(), application());
    world.set_application(&spec);
    let before = world.all(Kind::Deployment);
    world.set_environment(&json!({}));
    spec["services"][1]["egress"] = json!([{"network": "Internet"}]);
    world.set_application(&spec);
    assert_eq!(world.all(Kind::Deployment), before);
    release(&mut world, &mut spec);
    assert_eq!(waits(&world), 1);
    world.set_environment(&json!({"network": "Open"}));
    assert_eq!(waits(&world), 1);
}

#[test]
fn the_isolation_does_not_begin_while_running_pods_have_reported_no_flows() {
    let mut world = World::default();
    world.declare("AppService", "old", &json!({"image": "a:1", "port": 80}));
    let mut invalid = world.get(Kind::AppService, "old");
    invalid["spec"]["egress"] = json!([{"network": "300.0.0.1"}]);
    invalid["status"]["flows"] = json!([]);
    *world.object_mut(Kind::AppService, "old") =
        Object::from_value(Kind::AppService, invalid).unwrap();
    world.set_environment(&json!({}));
    assert!(
        world
            .message(Kind::AppService, "old")
            .contains("`spec.egress[].network` must be")
    );
    assert_eq!(world.names(Kind::NetworkPolicy), [""; 0]);
    assert!(
        world
            .message(Kind::Environment, "live")
            .contains("when AppService/old has reported")
    );
    world.declare("AppService", "old", &json!({"image": "a:1", "port": 80}));
    assert_eq!(world.names(Kind::NetworkPolicy).len(), 3);
}

#[test]
fn a_denied_connection_that_still_succeeds_after_half_a_minute_is_reported() {
    let mut world = World::with_environment(&json!({}));
    world.set_application(&application());
    for (secs, is_connected, expected) in [
        (20, true, Reason::Progressing),
        (40, true, Reason::NotEnforced),
        (50, false, Reason::Available),
    ] {
        let answer = Answer {
            at: Timestamp::UNIX_EPOCH + SignedDuration::from_secs(secs),
            value: is_connected,
        };
        world.snapshots.denied_port = Some(Snapshot {
            answer: Some(answer),
            failure: None,
        });
        world.settle();
        assert_eq!(
            world
                .condition(Kind::Environment, "live", ConditionType::Isolated)
                .0,
            expected
        );
        let is_named = world
            .message(Kind::Environment, "live")
            .contains("it is not isolated");
        assert_eq!(is_named, expected == Reason::NotEnforced);
    }
}
