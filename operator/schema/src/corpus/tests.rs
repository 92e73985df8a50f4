use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};

use super::*;
use crate::{Schema, Shape, validate};

/// Results of the validation of the cases, which happens once for all tests.
static RESULTS: LazyLock<Results> = LazyLock::new(Results::new);

#[derive(Default)]
struct Results {
    /// Descriptions of the cases with an unexpected result.
    unexpected: Vec<String>,
    /// Messages by the name of the case.
    messages: BTreeMap<String, Vec<String>>,
}

impl Results {
    fn new() -> Self {
        let mut results = Self::default();
        for_each_case(Fields::of_this_run(), |case| results.add(&case));
        results
    }

    fn add(&mut self, case: &Case) {
        let violations = validate(&case.manifest);
        let is_expected = match &case.refused_at {
            None => violations.is_empty(),
            Some(field) => violations.iter().any(|violation| violation.field == *field),
        };
        if !is_expected {
            self.unexpected.push(format!(
                "{}: expected {:?}, but got {violations:?}",
                case.name, case.refused_at
            ));
        }
        let messages = violations.into_iter().map(|violation| violation.message);
        self.messages.insert(case.name.clone(), messages.collect());
    }
}

#[test]
fn validation_returns_the_expected_result_and_names_the_field() {
    let Results { unexpected, .. } = &*RESULTS;
    assert!(unexpected.is_empty(), "{}", unexpected.join("\n"));
}

#[test]
fn case_names_are_unique() {
    let mut seen = BTreeMap::new();
    for_each_case(Fields::All, |case| *seen.entry(case.name).or_insert(0) += 1);
    let repeated: Vec<_> = seen.iter().filter(|(_, count)| **count > 1).collect();
    assert!(repeated.is_empty(), "{repeated:?}");
    assert!(seen.len() > 5000, "only {} cases", seen.len());
}

#[test]
fn the_seeds_set_every_field_of_every_spec() {
    for kind in kinds() {
        let seeds = seeds(kind);
        let visited: BTreeSet<_> = locations(kind, &seeds)
            .iter()
            .map(Location::schema_path)
            .map(|path| path.replace(".disk", "{}"))
            .collect();
        let mut known = BTreeSet::new();
        let Shape::Object(root) = &kind.schema.shape else {
            unreachable!("a root is an object");
        };
        paths(&root.fields["spec"], "spec".to_owned(), &mut known);
        assert_eq!(visited, known, "{}", kind.name);
    }
}

/// The test against the API server uses these cases.
#[test]
fn each_rule_refuses_a_case_of_distinct_fields_with_its_message() {
    let Results { messages, .. } = &*RESULTS;
    let mut refusals = BTreeSet::new();
    for_each_case(Fields::Distinct, |case| {
        refusals.extend(&messages[&case.name]);
    });
    for kind in kinds() {
        let mut rules = Vec::new();
        collect_rules(&kind.schema, &mut rules);
        for message in rules {
            assert!(
                refusals.iter().any(|text| text.starts_with(&message)),
                "{}: no case breaks the rule '{message}'",
                kind.name
            );
        }
    }
}

fn paths(schema: &Schema, path: String, out: &mut BTreeSet<String>) {
    match &schema.shape {
        Shape::Object(object) => {
            for (name, schema) in &object.fields {
                paths(schema, format!("{path}.{name}"), out);
            }
        }
        Shape::Map { values, .. } => paths(values, format!("{path}{{}}"), out),
        Shape::List(list) => paths(&list.items, format!("{path}[]"), out),
        _ => {}
    }
    out.insert(path);
}

fn collect_rules(schema: &Schema, out: &mut Vec<String>) {
    // A rule about a change needs two manifests. It has its own test.
    let rules = schema.rules.iter();
    let rules = rules.filter(|rule| !rule.rule.contains("oldSelf"));
    out.extend(rules.map(|rule| rule.message.clone()));
    match &schema.shape {
        Shape::Object(object) => object
            .fields
            .values()
            .for_each(|schema| collect_rules(schema, out)),
        Shape::Map { values, .. } => collect_rules(values, out),
        Shape::List(list) => collect_rules(&list.items, out),
        _ => {}
    }
}
