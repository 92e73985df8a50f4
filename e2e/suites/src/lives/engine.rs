//! What a life can do with each engine. `engines.yaml` has the manifests and the values of the fields.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, bail};
use serde::Deserialize;
use serde_json::{Value, json};

use super::Sort;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Catalog {
    /// Fields that no life changes, each with the reason. Only the test below reads them.
    #[cfg_attr(not(test), expect(dead_code))]
    left_out: BTreeMap<String, String>,
    /// Groups of fields that several engines have. `*` stands for the section of the engine.
    groups: BTreeMap<String, BTreeMap<String, Values>>,
    engines: BTreeMap<String, Engine>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Engine {
    /// The list of an AppPlatform that has its component, such as `databases`.
    pub list: String,
    /// Its section in the component, such as `postgres`.
    pub section: String,
    /// The component at the start of a life, without its name.
    pub component: Value,
    /// The field that sets the number of copies of the data.
    pub copies: String,
    /// The sections that a life removes and adds, with the values that they get.
    pub sections: BTreeMap<String, Value>,
    /// The handlers of its worker pools. Each gets every job.
    #[serde(default)]
    pub pools: Vec<String>,
    groups: Vec<String>,
    fields: BTreeMap<String, Values>,
}

/// Values of one field. `null` removes it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Values {
    usual: Vec<Value>,
    extreme: Vec<Value>,
    wrong: Vec<Value>,
}

impl Catalog {
    fn read() -> Result<Self> {
        let mut catalog: Self = serde_saphyr::from_str(include_str!("engines.yaml"))?;
        for engine in catalog.engines.values_mut() {
            for group in &engine.groups {
                let fields = catalog.groups.get(group).context("a group is unknown")?;
                for (path, values) in fields {
                    let path = path.replace('*', &engine.section);
                    engine.fields.entry(path).or_insert_with(|| values.clone());
                }
            }
        }
        Ok(catalog)
    }
}

impl Engine {
    /// # Errors
    /// When `engines.yaml` has no such engine.
    pub fn named(name: &str) -> Result<Self> {
        let engine = Catalog::read()?.engines.remove(name);
        engine.with_context(|| format!("there is no engine '{name}'"))
    }

    #[must_use]
    pub fn is_database(&self) -> bool {
        self.list == "databases"
    }

    #[must_use]
    pub fn is_volume(&self) -> bool {
        self.list == "volumes"
    }

    #[must_use]
    pub fn is_cache(&self) -> bool {
        self.list == "caches"
    }

    /// The paths of all fields and sections that a life changes.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        self.sections.keys().chain(self.fields.keys())
    }

    /// The changes that a step of this sort can make, each as `PATH=VALUE`.
    pub(super) fn changes(&self, sort: Sort) -> Vec<String> {
        let mut changes = Vec::new();
        for (path, values) in &self.fields {
            let values = match sort {
                Sort::Extreme => &values.extreme,
                Sort::Wrong => &values.wrong,
                _ => &values.usual,
            };
            // Spaces separate steps, and JSON has another spelling for them.
            let text = |value: &Value| value.to_string().replace(' ', "\\u0020");
            changes.extend(values.iter().map(|value| format!("{path}={}", text(value))));
        }
        changes
    }

    /// The application with this component. `pools` is the end of the names of the worker pools, or `None` for
    /// an application without them.
    #[must_use]
    pub fn manifest(&self, component: &Value, pools: Option<&str>) -> Value {
        let mut spec = json!({&self.list: [component]});
        if self.is_volume() {
            spec["secrets"] = json!([{"name": "key"}]);
            spec["services"] = json!([{
                "name": "files", "image": "orlop.dev/fixture-jobs:1", "port": 3000, "replicas": 1, "runAsUser": 991,
                "args": ["/app/witness.js"], "release": {"drain": "1s", "keepOld": "0s"},
                "resources": {"requests": {"cpu": "100m"}},
                "env": [{"name": "KEY", "secretKeyRef": {"name": "key", "key": "value"}}],
                "volumes": [{
                    "name": "files", "path": format!("/app.{}", component["name"].as_str().unwrap_or_default()),
                    "shared": {"name": component["name"], "folder": "numbers"},
                }],
            }]);
        }
        if let Some(suffix) = pools.filter(|_| !self.pools.is_empty()) {
            let queue = if self.section == "kafka" {
                "topic"
            } else {
                "queue"
            };
            let pool = |handler: &String| {
                json!({
                    "name": format!("{handler}-{suffix}"), "replicas": 1,
                    "source": {&self.section: {"broker": component["name"], queue: "jobs"}},
                    "handler": {"http": {"service": "handler", "path": format!("/job?pool={handler}")}},
                })
            };
            spec["workers"] = self.pools.iter().map(pool).collect();
            spec["services"] = json!([{
                "name": "handler", "image": "orlop.dev/fixture-jobs:1", "port": 3000, "replicas": 1,
                "args": ["/app/witness.js", "http://witness"],
            }]);
        }
        json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "AppPlatform", "metadata": {"name": "app"}, "spec": spec,
        })
    }
}

/// The value at a path such as `postgres.standbys`. It is `null` if the field is absent.
#[must_use]
pub fn get<'a>(component: &'a Value, path: &str) -> &'a Value {
    path.split('.').fold(component, |value, name| &value[name])
}

/// Sets the value at a path, and creates the sections on the way. `null` removes the field.
///
/// # Errors
/// When a part of the path is no section.
pub fn set(component: &mut Value, path: &str, value: Value) -> Result<()> {
    let Value::Object(fields) = component else {
        bail!("'{path}' is in no section");
    };
    match path.split_once('.') {
        Some((name, _)) if value.is_null() && !fields.contains_key(name) => (),
        Some((name, rest)) => set(fields.entry(name).or_insert(json!({})), rest, value)?,
        None if value.is_null() => drop(fields.remove(path)),
        None => drop(fields.insert(path.to_owned(), value)),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use orlop_schema::{Schema, Shape};

    use super::*;

    /// Adds the paths of the fields without further fields. Lists add nothing to a path.
    fn leaves(schema: &Schema, path: &str, all: &mut BTreeSet<String>) {
        match &schema.shape {
            Shape::Object(object) => {
                for (name, field) in &object.fields {
                    leaves(field, &format!("{path}.{name}"), all);
                }
            }
            Shape::List(list) => leaves(&list.items, path, all),
            _ => drop(all.insert(path.to_owned())),
        }
    }

    fn paths(value: &Value, path: &str, all: &mut BTreeSet<String>) {
        all.insert(path.to_owned());
        for item in value.as_array().into_iter().flatten() {
            paths(item, path, all);
        }
        for (name, field) in value.as_object().into_iter().flatten() {
            paths(field, &format!("{path}.{name}"), all);
        }
    }

    #[test]
    fn every_field_of_a_data_service_has_values_or_a_reason() {
        let catalog = Catalog::read().unwrap();
        let (mut fields, mut changed) = (BTreeSet::new(), BTreeSet::new());
        let mut kinds = orlop_schema::kinds().iter();
        let application = kinds.find(|kind| kind.name == "AppPlatform").unwrap();
        leaves(&application.schema, "", &mut fields);
        for engine in catalog.engines.values() {
            for (path, values) in &engine.fields {
                for value in [&values.usual, &values.extreme, &values.wrong]
                    .into_iter()
                    .flatten()
                {
                    paths(value, &format!("{}.{path}", engine.list), &mut changed);
                }
            }
        }
        let is_left_out = |path: &str| {
            let mut left_out = catalog.left_out.keys();
            left_out.any(|start| format!("{path}.").starts_with(&format!("{start}.")))
        };
        let fields = fields.iter().filter_map(|path| path.strip_prefix(".spec."));
        let forgotten = fields.filter(|path| {
            path.split_once('.').is_some_and(|(list, field)| {
                let has_lives = catalog.engines.values().any(|engine| engine.list == list);
                has_lives && !changed.contains(*path) && !is_left_out(field)
            })
        });
        assert_eq!(
            forgotten.collect::<Vec<_>>(),
            [""; 0],
            "add them to engines.yaml"
        );
    }

    #[test]
    fn the_schema_accepts_each_usual_and_each_extreme_value() {
        for engine in Catalog::read().unwrap().engines.values() {
            for change in [Sort::Usual, Sort::Extreme]
                .map(|sort| engine.changes(sort))
                .concat()
            {
                let (path, value) = change.split_once('=').unwrap();
                let mut component = engine.component.clone();
                component["name"] = json!("data");
                set(&mut component, path, serde_json::from_str(value).unwrap()).unwrap();
                let manifest = engine.manifest(&component, Some("a"));
                assert_eq!(orlop_schema::validate(&manifest), [], "{change}");
            }
        }
    }
}
