//! Cases for rules between the fields of a cache.

use serde_json::{Value, json};

use super::objects::Relation;

/// For a seed with `mode: Replicated` and `proxy.tls` at `pointer`. `fields` are the paths of the
/// cache, of its `valkey` and of its `proxy`.
pub(super) fn modes<'a>(pointer: &str, [cache, valkey, proxy]: [&'a str; 3]) -> Vec<Relation<'a>> {
    let (access, none) = (json!({"secretName": "access"}), Value::Null);
    [
        (
            "a cache without an engine",
            vec![("valkey", none.clone())],
            cache,
        ),
        (
            "an own and an external cache",
            vec![("external", access.clone())],
            cache,
        ),
        (
            "an external cache with a deletion policy",
            vec![
                ("valkey", none.clone()),
                ("external", access),
                ("deletion", json!("Keep")),
            ],
            cache,
        ),
        (
            "shards without the mode",
            vec![("valkey/shards", json!(3))],
            valkey,
        ),
        (
            "keyspace events with shards",
            vec![("valkey/mode", json!("Sharded"))],
            valkey,
        ),
        (
            "one primary without a proxy",
            vec![("proxy", json!({"replicas": 0}))],
            cache,
        ),
        (
            "TLS without a proxy",
            vec![("valkey", json!({})), ("proxy/replicas", json!(0))],
            proxy,
        ),
    ]
    .map(|(what, edits, field)| {
        let edits = edits
            .into_iter()
            .map(|(path, value)| (format!("{pointer}/{path}"), value));
        (what.to_owned(), edits.collect(), Some(field))
    })
    .into()
}
