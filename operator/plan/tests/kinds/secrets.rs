//! Generated secrets: their formats, and that none is replaced without a user's word.

use base64::{Engine as _, prelude::BASE64_URL_SAFE};
use jiff::Timestamp;
use orlop_crds::{AppPlatform, Reason, RootCause};
use orlop_plan::{Entropy, Kind, Object, Observed, Owner, Reconciler};
use serde_json::{Value, json};

use crate::{pass::store, render::settings};

struct World {
    platform: AppPlatform,
    objects: Vec<Object>,
    passes: u8,
}

impl World {
    fn new(secret: &Value) -> Self {
        let env = json!([{"name": "KEY", "secretKeyRef": {"name": "key", "key": "value"}}]);
        let platform = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "AppPlatform",
            "metadata": {"name": "shop", "namespace": "test", "uid": "uid-1", "generation": 1, "resourceVersion": "1"},
            "spec": {
                "secrets": [secret],
                "databases": [{"name": "db", "postgres": {}}],
                "services": [{
                    "name": "web", "image": "web:1", "env": env,
                    "envFrom": [{"secretRef": {"name": "key"}}, {"secretRef": {"name": "other"}}],
                    "volumes": [{"name": "file", "path": "/file", "secret": {"name": "key"}}],
                    "sidecars": [{"name": "side", "image": "side:1", "env": env}],
                }],
            },
        });
        Self {
            platform: serde_json::from_value(platform).unwrap(),
            objects: Vec::new(),
            passes: 0,
        }
    }

    /// Makes three passes, each with other random bytes, and returns the cause if it is about the Secret.
    fn settle(&mut self) -> Option<RootCause> {
        for _ in 0..3 {
            self.pass();
        }
        let cause = self.platform.status.clone()?.cause;
        cause.filter(|cause| cause.object == "Secret/shop.key")
    }

    fn pass(&mut self) {
        self.passes += 1;
        let uid = self.platform.metadata.uid.as_deref().unwrap();
        let owner = Owner {
            kind: "AppPlatform",
            name: "shop",
            namespace: "test",
            uid,
        };
        let reconciler = Reconciler::new(&self.platform, &settings());
        let mut observed = Observed {
            entropy: Entropy::new([self.passes; 32]),
            ..Observed::default()
        };
        let requested = reconciler.unwatched(&observed);
        for object in self.objects.clone() {
            if object.kind().is_own() {
                observed.children.push(object);
            } else if requested.contains(&object.name()) {
                observed.add(object, &owner);
            }
        }
        let plan = reconciler.plan(&observed, Timestamp::UNIX_EPOCH);
        for write in plan.writes {
            store(&mut self.objects, write, 1).metadata_mut().uid =
                Some(format!("pass-{}", self.passes));
        }
        self.platform.status = Some(plan.status);
    }

    fn value(&self) -> Option<String> {
        self.objects.iter().find_map(|object| match object {
            Object::Secret(secret) => {
                String::from_utf8(secret.data.as_ref()?.get("value")?.0.clone()).ok()
            }
            _ => None,
        })
    }

    fn add(&mut self, kind: Kind, object: Value) {
        self.objects.push(Object::from_value(kind, object).unwrap());
    }

    fn delete_secret(&mut self) {
        self.objects.retain(|object| object.kind() != Kind::Secret);
    }

    fn delete_and_apply_again(&mut self) {
        self.objects
            .retain(|object| object.metadata().owner_references.is_none());
        (self.platform.metadata.uid, self.platform.status) =
            (Some(format!("uid-{}", self.passes)), None);
    }

    fn run_fix(&mut self, cause: RootCause) {
        let command = cause.remedy.unwrap().commands.remove(0);
        let (name, value) = command
            .split(' ')
            .find_map(|word| word.split_once('='))
            .unwrap();
        self.platform.metadata.annotations = Some([(name.to_owned(), value.to_owned())].into());
    }
}

#[test]
fn each_encoding_has_the_length_that_programs_check() {
    let value = |secret: Value| {
        let mut world = World::new(&secret);
        assert_eq!(world.settle(), None);
        world.value().unwrap()
    };
    let text = value(json!({"name": "key", "length": 256}));
    assert!(
        text.len() == 256 && text.bytes().all(|byte| byte.is_ascii_alphanumeric()),
        "{text}"
    );
    let digits = value(json!({"name": "key", "encoding": "Hex"}));
    assert!(
        digits.len() == 64 && digits.bytes().all(|byte| byte.is_ascii_hexdigit()),
        "{digits}"
    );
    let fernet = value(json!({"name": "key", "encoding": "Base64Url"}));
    assert_eq!(BASE64_URL_SAFE.decode(&fernet).unwrap().len(), 32);
    assert_eq!(
        value(json!({"name": "key", "encoding": "Base64"})),
        fernet.replace('-', "+").replace('_', "/")
    );
}

#[test]
fn programs_get_the_whole_name_of_a_generated_secret_and_of_no_other() {
    let mut world = World::new(&json!({"name": "key"}));
    world.pass();
    assert_eq!(world.objects[0].kind(), Kind::Secret, "it is written first");
    let service = world
        .objects
        .last()
        .unwrap()
        .to_value()
        .unwrap()
        .to_string();
    let count = |name: &str| service.matches(&format!(r#""name":"{name}""#)).count();
    assert_eq!(["shop.key", "key", "other"].map(count), [4, 0, 1]);
}

#[test]
fn a_value_outlives_its_entry_its_format_and_its_application() {
    let mut world = World::new(&json!({"name": "key"}));
    world.pass();
    let first = world.value();
    let mut declared = std::mem::take(&mut world.platform.spec.secrets);
    world.settle();
    declared[0].length = Some(64);
    world.platform.spec.secrets = declared;
    world.settle();
    world.delete_and_apply_again();
    assert_eq!((world.settle(), world.value()), (None, first));
    let status = json!(world.platform.status).to_string();
    assert!(
        status.contains("keeps its value, which has {length: 32,"),
        "{status}"
    );
}

#[test]
fn each_loss_is_reported_until_a_user_gives_that_value_up() {
    let mut world = World::new(&json!({"name": "key"}));
    world.settle();
    for _ in 0..2 {
        let old = world.value().unwrap();
        world.delete_secret();
        assert!(world.settle().is_some());
        let declared = std::mem::take(&mut world.platform.spec.secrets);
        assert_eq!(world.settle(), None);
        world.platform.spec.secrets = declared;
        let cause = world.settle().unwrap();
        assert_eq!((cause.reason, world.value()), (Reason::ConfigMissing, None));
        world.run_fix(cause);
        assert_eq!(world.settle(), None);
        assert_ne!(world.value().unwrap(), old);
    }
}

#[test]
fn an_application_that_finds_only_its_volumes_gets_no_new_value() {
    let mut world = World::new(&json!({"name": "key", "deletion": "Delete"}));
    world.settle();
    world.delete_and_apply_again();
    assert_eq!((world.value(), world.settle()), (None, None));
    world.add(
        Kind::PersistentVolumeClaim,
        json!({"metadata": {"name": "data-shop-db-0"}, "status": {"phase": "Bound"}}),
    );
    world.delete_and_apply_again();
    let cause = world.settle().unwrap();
    assert_eq!(world.value(), None);
    world.run_fix(cause);
    assert!(world.settle().is_none() && world.value().is_some());
}

#[test]
fn a_secret_of_the_user_is_used_and_never_written() {
    for (data, is_usable) in [
        (json!({"value": "b3du"}), true),
        (json!({"other": "b3du"}), false),
    ] {
        let mut world = World::new(&json!({"name": "key"}));
        world.add(
            Kind::Secret,
            json!({"metadata": {"name": "shop.key", "uid": "own"}, "data": data}),
        );
        let own = world.objects[0].clone();
        assert_eq!(world.settle().is_none(), is_usable);
        assert_eq!(world.objects[0], own);
    }
}

#[test]
fn an_entry_that_is_added_later_gets_no_new_value_if_the_volumes_are_older_than_the_application() {
    for (created, is_reported) in [
        ("2026-01-01T00:00:00Z", true),
        ("2026-02-01T00:00:00Z", false),
    ] {
        let mut world = World::new(&json!({"name": "key"}));
        world.platform.metadata.creation_timestamp =
            serde_json::from_value(json!("2026-02-01T00:00:00Z")).unwrap();
        let metadata = json!({"name": "data-shop-db-0", "creationTimestamp": created});
        world.add(
            Kind::PersistentVolumeClaim,
            json!({"metadata": metadata, "status": {"phase": "Bound"}}),
        );
        let declared = std::mem::take(&mut world.platform.spec.secrets);
        world.settle();
        world.platform.spec.secrets = declared;
        assert_eq!(
            (world.settle().is_some(), world.value().is_none()),
            (is_reported, is_reported)
        );
    }
}

#[test]
fn a_secret_that_is_deleted_with_the_previous_application_is_not_lost() {
    let mut world = World::new(&json!({"name": "key", "deletion": "Delete"}));
    world.settle();
    let not_yet_deleted = world
        .objects
        .iter()
        .find(|object| object.kind() == Kind::Secret)
        .cloned();
    world.delete_and_apply_again();
    world.objects.extend(not_yet_deleted);
    world.settle();
    world.delete_secret();
    assert!(world.settle().is_none() && world.value().is_some());
}
