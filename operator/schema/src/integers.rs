//! Finds integers that are written with a fraction where the API server does not accept that.
//!
//! The API server accepts `1.0` as an integer, with two exceptions. It reads the field for the number
//! of replicas as Go's `int64`. And it passes the number as it is written to rules: a rule fails when
//! it reads a float instead of an integer.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value};

use super::{
    Kind, Violation, messages,
    schema::{Schema, Shape, join},
};

/// Checks the manifest as it was written.
pub(super) fn check(kind: &Kind, manifest: &Value) -> Vec<Violation> {
    let mut violations = Vec::new();
    visit(kind, &kind.schema, manifest, "", &mut violations);
    violations
}

/// The Rust types bound the depth: none of them is recursive.
fn visit(kind: &Kind, schema: &Schema, found: &Value, path: &str, out: &mut Vec<Violation>) {
    match (&schema.shape, found) {
        (Shape::Object(object), Value::Object(found)) => {
            for (name, field) in &object.fields {
                let Some(value) = found.get(name) else {
                    continue;
                };
                let path = join(path, name);
                if !matches!(field.shape, Shape::Integer(_)) {
                    visit(kind, field, value, &path, out);
                } else if is_whole_float(value)
                    && (kind.replicas_path.as_ref() == Some(&path)
                        || field.rules.iter().any(|it| is_for_new_objects(&it.rule))
                        || schema.rules.iter().any(|it| reads(&it.rule, name, found)))
                {
                    out.push(Violation::invalid(&path, messages::fraction(value)));
                }
            }
        }
        (Shape::List(list), Value::Array(found)) => {
            for (index, found) in found.iter().enumerate() {
                visit(kind, &list.items, found, &format!("{path}[{index}]"), out);
            }
        }
        _ => {}
    }
}

/// `1.5` is no integer at all, which the check of the field reports.
fn is_whole_float(value: &Value) -> bool {
    value.is_f64() && value.as_f64().is_some_and(|float| float.fract() == 0.0)
}

fn is_for_new_objects(rule: &str) -> bool {
    !rule.contains("oldSelf")
}

/// Whether the result of a rule for this object depends on its field `name`.
///
/// `has(self.field)` reads the field too. But on one side of `&&` or `||` CEL ignores its failure if
/// the other side decides, as it does in all rules of the kinds for a valid object. A valid object
/// with the field also never reaches the branch `? !has(self.field)`.
fn reads(rule: &str, name: &str, object: &Map<String, Value>) -> bool {
    static GUARD: LazyLock<Regex> = LazyLock::new(|| pattern(r"^!has\(self\.(\w+)\)\s*\|\|"));
    static LEFT: LazyLock<Regex> = LazyLock::new(|| pattern(r"\bhas\(self\.\w+\)\s*(&&|\|\|)"));
    static RIGHT: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"(&&|\|\|)\s*!?has\(self\.\w+\)|\?\s*!has\(self\.\w+\)"));
    static FIELD: LazyLock<Regex> = LazyLock::new(|| pattern(r"\bself\.(\w+)"));
    // `!has(self.tls) || ...` holds for an object without `tls`, whatever follows.
    let lacks = |field: &str| object.get(field).is_none_or(Value::is_null);
    if !is_for_new_objects(rule) || GUARD.captures(rule).is_some_and(|it| lacks(&it[1])) {
        return false;
    }
    let read = LEFT.replace_all(rule, "$1");
    let read = RIGHT.replace_all(&read, "$1");
    FIELD.captures_iter(&read).any(|found| &found[1] == name)
}

#[expect(clippy::expect_used, reason = "the patterns are constants")]
fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("valid pattern")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Each result is that of the API server.
    #[test]
    fn a_float_is_refused_only_if_a_rule_or_the_scale_subresource_reads_it() {
        let tls = json!({"secretName": "certificate"});
        for (kind, spec, refused) in [
            ("AppService", json!({"replicas": 2.0}), "spec.replicas"),
            (
                "BrokerTier",
                json!({"kafka": {"nodes": 3.0}}),
                "spec.kafka.nodes",
            ),
            ("CacheTier", json!({"valkey": {"shards": 3.0}}), ""),
            ("CacheTier", json!({"proxy": {"replicas": 2.0}}), ""),
            (
                "CacheTier",
                json!({"proxy": {"replicas": 2.0, "tls": tls}}),
                "spec.proxy.replicas",
            ),
            (
                "CacheTier",
                json!({"proxy": {"replicas": 2, "tls": tls}}),
                "",
            ),
        ] {
            let kind = crate::kinds().iter().find(|it| it.name == kind).unwrap();
            let violations = check(kind, &json!({"spec": spec}));
            let fields: Vec<_> = violations.iter().map(|it| it.field.as_str()).collect();
            assert_eq!(fields.join(" "), refused, "{spec}");
        }
    }
}
