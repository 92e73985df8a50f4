//! Gives the components of an application the defaults of its Environment.
//!
//! A changed default must not shrink, move or delete data. So a component notes in the annotation
//! [`INHERITED`](labels::INHERITED) which values it has from defaults, and each field has a rule that
//! chooses between the present default and the noted one.

use orlop_crds::{
    AppServiceSpec, BrokerTierSpec, DatabaseTierSpec,
    database_tier::{MongoDb, Postgres, Store},
    environment::{Defaults, InheritedValue},
};
use serde_json::{Value, json};

use crate::{
    Object, Observed,
    engine::rules::may_be_limited_to_one_pod,
    kube::{labels, metadata},
};

const EARLIER: &str = "an earlier default";

/// Sets the fields that the components lack, and returns the values that they got.
pub(super) fn inherit(components: &mut [Object], observed: &Observed) -> Vec<InheritedValue> {
    let surroundings = &observed.surroundings;
    let environment = surroundings.environment.as_ref();
    let defaults = environment.and_then(|it| it.spec.defaults.clone());
    let source = surroundings.environment_name().map(|it| it.to_string());
    let mut values = Vec::new();
    for component in components {
        let name = component.name();
        let live = observed.get(name.kind, &name.name);
        let earlier = live.and_then(noted);
        if defaults.is_none() && earlier.is_none() {
            continue;
        }
        let mut heir = Heir {
            defaults: defaults.clone().unwrap_or_default(),
            earlier: earlier.unwrap_or_default(),
            taken: Defaults::default(),
            live: live.and_then(|it| Some(it.to_value().ok()?["spec"].take())),
            values: Vec::new(),
        };
        heir.complete(component);
        if heir.values.is_empty() {
            continue;
        }
        let metadata = component.metadata_mut();
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.insert(labels::INHERITED.to_owned(), json!(heir.taken).to_string());
        values.extend(heir.values.into_iter().map(|(field, value, is_default)| {
            InheritedValue {
                component: metadata::component(metadata).0,
                field: field.to_owned(),
                value,
                source: source
                    .clone()
                    .filter(|_| is_default)
                    .unwrap_or_else(|| EARLIER.to_owned()),
            }
        }));
    }
    values
}

fn noted(live: &Object) -> Option<Defaults> {
    let annotations = live.metadata().annotations.as_ref()?;
    serde_json::from_str(annotations.get(labels::INHERITED)?).ok()
}

/// One component while it gets its values.
struct Heir {
    defaults: Defaults,
    /// The values that it has from earlier passes.
    earlier: Defaults,
    taken: Defaults,
    /// Its stored spec. `None` for a new component.
    live: Option<Value>,
    /// Field and text of each taken value, and whether it is the present default.
    values: Vec<(&'static str, String, bool)>,
}

/// A field of a component with its path, and the field of the defaults for it.
type Field<'a, T> = (
    &'static str,
    &'a mut Option<T>,
    fn(&mut Defaults) -> &mut Option<T>,
);

impl Heir {
    fn complete(&mut self, component: &mut Object) {
        match component {
            Object::AppService(it) => self.service(&mut it.spec),
            Object::BrokerTier(it) => self.broker(&mut it.spec),
            Object::DatabaseTier(it) => {
                let s3 = self
                    .defaults
                    .backup_store
                    .as_mut()
                    .and_then(|it| it.s3.as_mut());
                // Each database needs its own directory.
                if let Some(path) = s3.and_then(|it| it.path.as_mut()) {
                    let own = [&it.metadata.namespace, &it.metadata.name]
                        .map(|it| it.as_deref().unwrap_or_default());
                    *path = format!("{}/{}", path.trim_end_matches('/'), own.join("/"));
                }
                self.database(&mut it.spec);
            }
            Object::CacheTier(it) => {
                if let Some(valkey) = &mut it.spec.valkey {
                    let replicas = &mut valkey.replicas_per_shard;
                    self.growing(("valkey.replicasPerShard", replicas, |it| {
                        &mut it.cache_replicas
                    }));
                    self.class("valkey.storageClassName", &mut valkey.storage_class_name);
                }
            }
            _ => (),
        }
    }

    fn service(&mut self, spec: &mut AppServiceSpec) {
        if spec.template.scale.is_none() && !may_be_limited_to_one_pod(spec) {
            let field: Field<'_, _> = ("replicas", &mut spec.template.replicas, |it| {
                &mut it.replicas
            });
            self.take(field, i32::to_string, Option::or);
        }
    }

    fn broker(&mut self, spec: &mut BrokerTierSpec) {
        if spec.external.is_some() {
            return;
        }
        if let Some(rabbitmq) = &mut spec.rabbitmq {
            self.growing(("rabbitmq.nodes", &mut rabbitmq.nodes, |it| {
                &mut it.broker_nodes
            }));
            self.class(
                "rabbitmq.storageClassName",
                &mut rabbitmq.storage_class_name,
            );
        }
        if let Some(kafka) = &mut spec.kafka {
            let field: Field<'_, _> = ("kafka.nodes", &mut kafka.nodes, |it| &mut it.broker_nodes);
            self.fixed(field, i32::to_string, false);
            self.class("kafka.storageClassName", &mut kafka.storage_class_name);
        }
    }

    fn database(&mut self, spec: &mut DatabaseTierSpec) {
        match (&mut spec.postgres, &mut spec.mongodb) {
            (Some(postgres), _) => self.postgres(postgres),
            (None, Some(mongodb)) => self.mongodb(mongodb),
            (None, None) => return,
        }
        let mut store = spec.backup.as_ref().and_then(|it| it.store.clone());
        let field: Field<'_, _> = ("backup.store", &mut store, |it| &mut it.backup_store);
        self.fixed(field, place, !self.has("backup"));
        if store.is_some() {
            spec.backup.get_or_insert_default().store = store;
        }
    }

    fn postgres(&mut self, postgres: &mut Postgres) {
        self.class(
            "postgres.storageClassName",
            &mut postgres.storage_class_name,
        );
        // Standbys and backups need programs that another image may lack. Its nodes would not start.
        if postgres.image.is_some() {
            (self.defaults.standbys, self.defaults.backup_store) = (None, None);
        }
        self.growing(("postgres.standbys", &mut postgres.standbys, |it| {
            &mut it.standbys
        }));
    }

    /// The default is a number of standbys. It is noted as such, and rounded up to a number of members.
    fn mongodb(&mut self, mongodb: &mut MongoDb) {
        self.class("mongodb.storageClassName", &mut mongodb.storage_class_name);
        if mongodb.members.is_none() {
            let mut standbys = None;
            let field: Field<'_, _> = ("mongodb.members", &mut standbys, |it| &mut it.standbys);
            self.take(field, |it| members(*it).to_string(), Option::max);
            mongodb.members = standbys.map(members);
        }
    }

    fn class(&mut self, path: &'static str, class: &mut Option<String>) {
        self.fixed(
            (path, class, |it| &mut it.storage_class_name),
            String::clone,
            false,
        );
    }

    /// A number of copies, which never falls.
    fn growing(&mut self, field: Field<'_, i32>) {
        self.take(field, i32::to_string, Option::max);
    }

    /// A value that says where the data is. An existing component gets the default only if `is_unused`,
    /// or in place of a value that its manifest has dropped.
    fn fixed<T: Clone + PartialEq>(
        &mut self,
        field: Field<'_, T>,
        text: fn(&T) -> String,
        is_unused: bool,
    ) {
        let is_free = is_unused || self.live.is_none() || self.has(field.0);
        self.take(field, text, |default, earlier| {
            earlier.or(default.filter(|_| is_free))
        });
    }

    /// Whether the stored spec has this field.
    fn has(&self, path: &str) -> bool {
        let pointer = format!("/{}", path.replace('.', "/"));
        self.live
            .as_ref()
            .is_some_and(|it| it.pointer(&pointer).is_some())
    }

    /// `choose` gets the present default and the earlier one.
    fn take<T: Clone + PartialEq>(
        &mut self,
        (path, field, of): Field<'_, T>,
        text: fn(&T) -> String,
        choose: impl FnOnce(Option<T>, Option<T>) -> Option<T>,
    ) {
        if field.is_some() {
            return;
        }
        let default = of(&mut self.defaults).clone();
        *field = choose(default.clone(), of(&mut self.earlier).clone());
        of(&mut self.taken).clone_from(field);
        let is_default = *field == default;
        self.values
            .extend(field.as_ref().map(|it| (path, text(it), is_default)));
    }
}

/// Smallest MongoDB with this number of copies beside the primary, or else the largest one.
fn members(standbys: i32) -> i32 {
    match standbys {
        ..=0 => 1,
        1 | 2 => 3,
        _ => 5,
    }
}

fn place(store: &Store) -> String {
    let bucket = store.s3.as_ref().map(|it| format!("s3://{}", it.bucket));
    bucket.unwrap_or_else(|| "volume".to_owned())
}
