//! The ways to a cache: its mode, TLS, and a cache that runs elsewhere.

use k8s_openapi::api::core::v1::Secret;
use orlop_contract::cache::Conflict;
use orlop_crds::{Reason, cache_tier::CacheMode};
use orlop_plan::{Images, Kind};
use serde_json::{Value, json};

use super::Simulation;
use crate::tier::answer;

pub(super) fn cache(spec: &Value) -> Simulation {
    let mut simulation = Simulation::of("test", "cache", spec);
    simulation.images = Images {
        valkey: "valkey:9".to_owned(),
        cache: "proxy:1".to_owned(),
        ..Images::default()
    };
    simulation
}

fn set_secret(simulation: &mut Simulation, name: &str, entries: &[(&str, &str)]) {
    let data = entries.iter().map(|(key, value)| {
        (
            (*key).to_owned(),
            k8s_openapi::ByteString(value.as_bytes().to_vec()),
        )
    });
    let mut secret = Secret {
        data: Some(data.collect()),
        ..Secret::default()
    };
    secret.metadata.name = Some(name.to_owned());
    simulation.observed.secrets = vec![secret];
}

#[test]
fn a_cache_without_shards_has_sentinels_and_nodes_that_start_as_replicas() {
    let mut simulation = cache(&json!({"valkey": {"mode": "Replicated", "keyspaceEvents": "Ex"}}));
    insta::assert_snapshot!(simulation.rendered());
    simulation.pass();
    assert_eq!(simulation.stateful_sets(), ["cache-0-0"]);
}

#[test]
fn a_change_of_the_mode_is_refused_with_the_steps_and_changes_nothing() {
    let mut simulation = Simulation::complete();
    simulation.tier.spec.valkey.as_mut().unwrap().mode = Some(CacheMode::Replicated);
    assert_eq!(simulation.pass().writes, []);
    let (reason, message) = simulation.ready();
    assert_eq!(reason, Reason::InvalidSpec);
    assert!(
        message.contains("add a cache with another name"),
        "{message}"
    );
}

#[test]
fn the_status_names_commands_that_need_a_cache_without_shards() {
    let mut simulation = Simulation::complete();
    let conflicts = [Conflict::CrossSlot, Conflict::Database];
    simulation.observed.snapshots.cache_proxies = Some(answer(conflicts.into(), simulation.now));
    simulation.pass();
    let (reason, message) = simulation.ready();
    assert_eq!(reason, Reason::Available);
    for part in ["`CROSSSLOT`", "another database", "`mode: Replicated`"] {
        assert!(message.contains(part), "{message}");
    }
}

#[test]
fn the_proxy_keeps_its_certificate_while_the_secret_is_damaged() {
    let mut simulation = cache(&json!({"valkey": {}, "proxy": {"tls": {"secretName": "issued"}}}));
    let issued = rcgen::generate_simple_self_signed(["cache".to_owned()]).unwrap();
    let (chain, key) = (issued.cert.pem(), issued.signing_key.serialize_pem());
    set_secret(
        &mut simulation,
        "issued",
        &[("tls.crt", &chain), ("tls.key", &key), ("ca.crt", &chain)],
    );
    simulation.pass();
    assert!(
        simulation
            .secret("cache-binding", "uri")
            .starts_with("rediss://app:")
    );
    assert_eq!(simulation.secret("cache-binding", "ca.crt"), chain);
    let proxy = simulation.child(Kind::Deployment, "cache-proxy");
    set_secret(
        &mut simulation,
        "issued",
        &[("tls.crt", &chain), ("tls.key", "damaged")],
    );
    simulation.pass();
    assert_eq!(simulation.secret("cache-certificate", "tls.crt"), chain);
    assert_eq!(simulation.child(Kind::Deployment, "cache-proxy"), proxy);
}

#[test]
fn the_binding_of_an_external_cache_leads_to_it_or_to_a_proxy() {
    let uri = "rediss://:p%40ss@cache.example:6380/2";
    let mut simulation = cache(&json!({"external": {"secretName": "access"}}));
    set_secret(
        &mut simulation,
        "access",
        &[("uri", &format!("\u{feff}{uri}\r\n"))],
    );
    simulation.pass();
    assert_eq!(simulation.ready().0, Reason::Available);
    let entries =
        ["uri", "host", "port", "password"].map(|key| simulation.secret("cache-binding", key));
    assert_eq!(entries, [uri, "cache.example", "6380", "p@ss"]);
    assert_eq!(simulation.observed.children.len(), 1);

    simulation.tier.spec.proxy = Some(serde_json::from_value(json!({})).unwrap());
    simulation.pass();
    let own = simulation.secret("cache-binding", "uri");
    assert!(
        own.ends_with("@cache.test.svc.cluster.local:6379/2"),
        "{own}"
    );
    assert_eq!(simulation.secret("cache-binding", "direct-uri"), uri);

    set_secret(&mut simulation, "access", &[("uri", "cache.example:6380")]);
    assert_eq!(simulation.pass().writes, []);
    let (reason, message) = simulation.ready();
    assert_eq!(reason, Reason::ConfigMissing);
    assert!(
        message.contains("rediss://user:password@host:port"),
        "{message}"
    );
}
