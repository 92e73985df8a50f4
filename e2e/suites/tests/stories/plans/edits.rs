//! Edits of manifests in a seeded order.

use anyhow::{Context as _, Result};
use orlop_suites::with;
use serde_json::{Value, json};

/// Start of the values of `env`.
pub(super) const PRIVATE: &str = "private-";

/// An edit that changes the manifest each time. Most of them alternate between two states.
#[derive(Clone, Copy, Debug)]
pub(super) enum Edit {
    Variable,
    Replicas,
    Route,
    /// Adds or removes a service.
    Component,
    /// Empties an object, or fills it again.
    Resources,
    EdgeReplicas,
    ApiField,
    Concurrency,
    CacheClass,
    Queue,
    /// Restarts the database.
    DatabaseMemory,
    /// Adds or removes a database whose volume stays.
    KeptDatabase,
    /// Adds or removes a database with its volume.
    DeletedDatabase,
    /// Adds or removes a service with a volume.
    Volume,
    Schedule,
}

impl Edit {
    /// For an application with two services.
    pub(super) const OF_SERVICES: [Self; 5] = [
        Self::Variable,
        Self::Replicas,
        Self::Route,
        Self::Component,
        Self::Resources,
    ];
    /// Further edits for the shop.
    pub(super) const OF_SHOP: [Self; 10] = [
        Self::EdgeReplicas,
        Self::ApiField,
        Self::Concurrency,
        Self::CacheClass,
        Self::Queue,
        Self::DatabaseMemory,
        Self::KeptDatabase,
        Self::DeletedDatabase,
        Self::Volume,
        Self::Schedule,
    ];

    /// The edits again and again, each time in another order.
    pub(super) fn seeded(all: Vec<Self>, seed: u64) -> impl Iterator<Item = Self> {
        println!("seed: {seed}");
        let mut state = seed;
        let rounds = std::iter::repeat_with(move || {
            let mut edits = all.clone();
            edits.sort_by_cached_key(|_| {
                // The linear congruential generator of Knuth's MMIX.
                state = state.wrapping_mul(6_364_136_223_846_793_005);
                state = state.wrapping_add(1_442_695_040_888_963_407);
                state
            });
            edits
        });
        rounds.flatten()
    }

    pub(super) fn make(self, manifest: &Value, number: usize) -> Result<Value> {
        let set = |path: &str, value| with(manifest.clone(), &format!("/spec/{path}"), value);
        let stored = |path: &str| manifest["spec"].pointer(&format!("/{path}")).cloned();
        let toggle = |path: &str, one: Value, other: Value| {
            let is_one = stored(path).as_ref() == Some(&one);
            set(path, if is_one { other } else { one })
        };
        let add_or_remove = |path: &str, item: Value| {
            let mut items: Vec<Value> = serde_json::from_value(stored(path).unwrap_or(json!([])))?;
            if items
                .extract_if(.., |it| it["name"] == item["name"])
                .count()
                == 0
            {
                items.push(item);
            }
            set(path, items.into())
        };
        let page = "orlop.dev/fixture-page:1";
        let database = |name: &str, deletion: &str| json!({"name": name, "deletion": deletion, "postgres": {"storage": "256Mi"}});
        match self {
            Self::Variable => {
                let variable = json!({"name": "NAME", "value": format!("{PRIVATE}e{number}")});
                set("services/0/env", json!([variable]))
            }
            Self::Replicas => toggle("services/0/replicas", json!(2), json!(1)),
            Self::Route => set("services/0/routes/0/path", json!(format!("/v{number}"))),
            Self::Component => {
                let added = json!({"name": "added", "image": page, "port": 3000, "replicas": 0});
                add_or_remove("services", added)
            }
            Self::Resources => {
                let limits = json!({"limits": {"memory": "64Mi"}});
                toggle("services/1/resources", json!({}), limits)
            }
            Self::EdgeReplicas => toggle("edge", json!({"replicas": 1}), json!({"replicas": 2})),
            Self::ApiField => {
                let name = format!("note{number}");
                let field = json!({"name": name, "type": "Text", "maxLength": 9, "default": ""});
                add_or_remove("apis/0/types/0/fields", field)
            }
            Self::Concurrency => toggle("workers/0/concurrency", json!(3), json!(2)),
            Self::CacheClass => toggle("caches/0/classes/0/ttl", json!("6m"), json!("5m")),
            Self::Queue => add_or_remove("brokers/0/rabbitmq/queues", json!({"name": "exports"})),
            Self::DatabaseMemory => {
                let path = "databases/0/postgres/resources/limits/memory";
                toggle(path, json!("320Mi"), json!("256Mi"))
            }
            Self::KeptDatabase => add_or_remove("databases", database("kept", "Keep")),
            Self::DeletedDatabase => add_or_remove("databases", database("scratch", "Delete")),
            Self::Volume => {
                let claim = json!({"size": "16Mi", "deletion": "Delete"});
                let volume = json!({"name": "files", "path": "/files", "claim": claim});
                let service =
                    json!({"name": "files", "image": page, "port": 3000, "volumes": [volume]});
                add_or_remove("services", service)
            }
            Self::Schedule => {
                let job = json!({"name": "yearly", "image": page, "schedule": "0 0 29 2 *"});
                add_or_remove("jobs", job)
            }
        }
        .with_context(|| format!("failed to make {self:?}"))
    }
}
