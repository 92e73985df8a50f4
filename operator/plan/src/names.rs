//! Names, ports and addresses that several kinds must agree on. They follow from the name of an object, so
//! that a kind can refer to another one without reading it.

use serde_json::json;

use crate::kube::stable::fingerprint;

/// Port of every Service for HTTP. With port 80, URLs need no port.
pub(crate) const SERVICE_PORT: i32 = 80;
/// Component name of the edge. No other component may have it.
pub(crate) const EDGE: &str = "edge";
/// Ports at which the pods of the edge accept requests: without TLS and with it.
pub(crate) const EDGE_PORTS: [i32; 2] = [8080, 8443];
pub(crate) const EDGE_HEALTH_PORT: i32 = 8081;
/// Role of the nodes of a Kafka, which its agent does not have.
pub(crate) const KAFKA_NODE_ROLE: &str = "node";

const HASH_CHARS: usize = 8;

/// DNS name of a Service, valid in all namespaces.
pub(crate) fn host(service: &str, namespace: &str, cluster_domain: &str) -> String {
    format!("{service}.{namespace}.svc.{cluster_domain}")
}

/// Name of the objects of an application's component, such as `shop-web`.
pub(crate) fn of_component(application: &str, component: &str) -> String {
    format!("{application}-{component}")
}

/// Name of the Service for a revision that is not promoted yet.
pub(crate) fn preview_name(service: &str) -> String {
    format!("{service}-preview")
}

/// Names of the two Services through which the edge reaches the assets of other revisions.
pub(crate) fn slot_names(service: &str) -> [String; 2] {
    ["a", "b"].map(|slot| format!("{service}-assets-{slot}"))
}

/// `<name>-<suffix>`. If that is longer than `chars`, a hash replaces the end of the name.
pub(crate) fn at_most(name: &str, chars: usize, suffix: &str) -> String {
    let whole = format!("{name}-{suffix}");
    if whole.len() <= chars {
        return whole;
    }
    let room = chars.saturating_sub(HASH_CHARS + 1 + suffix.len());
    let start: String = name.chars().take(room).collect();
    format!("{start}{}-{suffix}", hash(name))
}

pub(crate) fn hash(text: &str) -> String {
    fingerprint(&json!(text)).chars().take(HASH_CHARS).collect()
}
