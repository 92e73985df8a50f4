//! `orlop render`: prints the objects that the operator would create, without a cluster.

mod notes;

use anyhow::{Context as _, anyhow};
use jiff::Timestamp;
use k8s_openapi::api::batch::v1::JobCondition;
use orlop_crds::{AppPlatform, CommonStatus as _, Reason};
use orlop_plan::{Images, Kind, Object, Observed, Reconcile, Reconciler, Settings, Write};
use serde_json::Value;

use crate::{
    Failure,
    args::{CLUSTER_DOMAIN, Connection, REGISTRY, Render},
    manifest::{self, Manifests, Other, When},
    output, patroni,
};

/// UID of the declared object. The cluster assigns another one.
const UID: &str = "00000000-0000-0000-0000-000000000000";
/// Most passes until the plan of a new object has writes. A pass can record one phase of the release
/// before the next one acts on it.
const PASSES_MAX: usize = 5;

pub(crate) fn run(args: &Render, connection: &Connection) -> Result<(), Failure> {
    let manifests = manifest::read(&args.files.files)?;
    let named = connection.namespace.as_deref();
    manifests.check_namespace(named)?;
    let objects = all(&manifests, named, &args.cluster_domain, &args.registry)?;
    output::print_objects(&objects, args.output)?;
    notes::print(&objects, &manifests.others);
    manifests.print_warnings();
    Ok(())
}

/// Names a mistake that the API server accepts and the operator refuses, such as a reference to a missing component.
/// It is only a warning, because the operator may have another version than this program.
pub(crate) fn warn_of_mistake(manifests: &Manifests, named: Option<&str>) {
    // An existing object may keep what a new one must not have, and cannot be rendered then.
    if manifests.new_objects().is_ok()
        && let Err(failure) = all(manifests, named, CLUSTER_DOMAIN, REGISTRY)
    {
        Failure::warn(&anyhow!("{failure}"));
    }
}

/// The objects for all manifests. `named` is the namespace of the command line.
fn all(
    manifests: &Manifests,
    named: Option<&str>,
    cluster_domain: &str,
    registry: &str,
) -> Result<Vec<Value>, Failure> {
    let settings = Settings {
        cluster_domain: cluster_domain.to_owned(),
        images: Images::of(registry, env!("CARGO_PKG_VERSION")),
    };
    let namespace_of = |own| manifests.namespace_of(own, named).unwrap_or("default");
    let mut objects = Vec::new();
    for manifest in manifests.new_objects()? {
        let name = namespace_of(manifest.namespace());
        let others = manifests.others.iter();
        let values = others.filter(|it| namespace_of(it.namespace()) == name);
        let values = values.filter_map(|it| values_of(it).transpose());
        let namespace = Namespace {
            name,
            values: values.collect::<anyhow::Result<_>>()?,
        };
        objects.extend(render(
            &manifest.object.clone().into(),
            &namespace,
            &settings,
        )?);
    }
    Ok(objects)
}

/// The namespace in which an object is rendered.
pub(crate) struct Namespace<'a> {
    pub(crate) name: &'a str,
    /// Its ConfigMaps and Secrets in the manifests.
    pub(crate) values: Vec<Object>,
}

/// `None` unless the object is a ConfigMap or a Secret that an apply creates.
fn values_of(other: &Other) -> anyhow::Result<Option<Object>> {
    let is_read = other.has_values() && !matches!(other.when, When::Never(_));
    let kind = Kind::parse(other.kind()).filter(|_| is_read);
    let object = kind.map(|kind| Object::from_value(kind, other.value.clone()));
    let failed = || format!("failed to read {}", other.title());
    object.transpose().with_context(failed)
}

/// Returns the objects that the operator creates for an object, and for the components among them.
fn render(
    declared: &Object,
    namespace: &Namespace<'_>,
    settings: &Settings,
) -> Result<Vec<Value>, Failure> {
    let created = match declared {
        Object::AppPlatform(application) => after_migrations(application, namespace, settings),
        Object::AppService(it) => first_writes(it.as_ref(), namespace, settings),
        Object::WorkerPool(it) => first_writes(it.as_ref(), namespace, settings),
        Object::DatabaseTier(it) => first_writes(it.as_ref(), namespace, settings),
        Object::CacheTier(it) => first_writes(it.as_ref(), namespace, settings),
        Object::BrokerTier(it) => first_writes(it.as_ref(), namespace, settings),
        Object::Backup(it) => first_writes(it.as_ref(), namespace, settings),
        Object::Restore(it) => first_writes(it.as_ref(), namespace, settings),
        _ => Ok(Vec::new()),
    };
    let mut objects = Vec::new();
    // The policies of an application follow from the status of its running components.
    for object in created?
        .into_iter()
        .filter(|it| it.kind() != Kind::NetworkPolicy)
    {
        let mut value = object.to_value().map_err(anyhow::Error::from)?;
        if let (Object::Secret(_), Some(fields)) = (&object, value.as_object_mut()) {
            // Generated passwords are not those of the cluster, and copies have the user's values.
            fields.remove("data");
        }
        objects.push(value);
        objects.extend(render(&object, namespace, settings)?);
    }
    Ok(objects)
}

/// The objects of an application when none of them waits for a migration any more.
fn after_migrations(
    declared: &AppPlatform,
    namespace: &Namespace<'_>,
    settings: &Settings,
) -> Result<Vec<Object>, Failure> {
    // This also validates `migratedBy`.
    let first = first_writes(declared, namespace, settings)?;
    let mut migrated = declared.clone();
    let spec = &mut migrated.spec;
    let services = spec
        .services
        .iter_mut()
        .map(|service| &mut service.migrated_by);
    let workers = spec.workers.iter_mut().map(|pool| &mut pool.migrated_by);
    let jobs = spec.jobs.iter_mut().map(|job| &mut job.migrated_by);
    match services
        .chain(workers)
        .chain(jobs)
        .filter_map(Option::take)
        .count()
    {
        0 => Ok(first),
        _ => first_writes(&migrated, namespace, settings),
    }
}

/// A declared object that can be planned again with the status that its last plan recorded.
pub(crate) trait Planned: Reconcile + Clone + Into<Object> {
    fn record(&mut self, status: Self::Status);
    fn metadata_mut(&mut self) -> &mut kube::api::ObjectMeta;
}

macro_rules! planned {
    ($($kind:ident),*) => {$(
        impl Planned for orlop_crds::$kind {
            fn record(&mut self, status: Self::Status) {
                self.status = Some(status);
            }

            fn metadata_mut(&mut self) -> &mut kube::api::ObjectMeta {
                &mut self.metadata
            }
        }
    )*};
}
orlop_crds::for_each_kind!(planned);

/// Returns the object with the metadata that the API server adds.
fn in_cluster<K: Planned>(declared: &K, namespace: &str) -> K {
    let mut stored = declared.clone();
    let metadata = stored.metadata_mut();
    metadata.namespace = Some(namespace.to_owned());
    metadata.uid = Some(UID.to_owned());
    metadata.generation = Some(1);
    stored
}

/// Returns the objects of the first pass that writes, in a namespace that contains all referenced
/// objects of Orlop and nothing else but its `values`. Jobs count as succeeded, and a database has
/// its primary, so that the objects after them are included.
pub(crate) fn first_writes<K: Planned>(
    declared: &K,
    namespace: &Namespace<'_>,
    settings: &Settings,
) -> Result<Vec<Object>, Failure> {
    let mut object = in_cluster(declared, namespace.name);
    let references = Reconciler::new(&object, settings).references();
    let mut observed = Observed {
        existing: references.iter().cloned().collect(),
        ready: references.into_iter().collect(),
        ..Observed::default()
    };
    if let Object::DatabaseTier(database) = declared.clone().into() {
        observed.children.extend(patroni::first_election(&database));
    }
    for values in namespace.values.iter().cloned() {
        match values {
            Object::ConfigMap(it) => observed.config_maps.push(*it),
            Object::Secret(it) => observed.secrets.push(*it),
            _ => (),
        }
    }
    let mut created: Vec<Object> = Vec::new();
    for _ in 0..PASSES_MAX {
        let plan = Reconciler::new(&object, settings).plan(&observed, Timestamp::UNIX_EPOCH);
        if let Some(cause) = plan
            .status
            .cause()
            .filter(|it| it.reason == Reason::InvalidSpec)
        {
            let mistake = format!("{}: {}", cause.object, cause.detail);
            return Err(Failure::Invalid(vec![mistake]));
        }
        let written: Vec<_> = plan.writes.into_iter().filter_map(written_object).collect();
        let is_last = !written.is_empty() && written.iter().all(|it| it.kind() != Kind::Job);
        // Without a write and a new status, further passes change nothing.
        let is_complete = written.is_empty() && object.status() == Some(&plan.status);
        for object in written {
            match created.iter_mut().find(|it| it.name() == object.name()) {
                Some(before) => *before = object,
                None => created.push(object),
            }
        }
        if is_last || is_complete {
            return Ok(created);
        }
        observed.children = created.iter().cloned().map(succeeded).collect();
        object.record(plan.status);
    }
    Err(anyhow!("failed to plan: no writes after {PASSES_MAX} passes").into())
}

/// Returns a Job as it is after its success. Other objects stay as they are.
pub(crate) fn succeeded(object: Object) -> Object {
    let Object::Job(mut job) = object else {
        return object;
    };
    let complete = JobCondition {
        type_: "Complete".to_owned(),
        status: "True".to_owned(),
        ..JobCondition::default()
    };
    job.status.get_or_insert_default().conditions = Some(vec![complete]);
    Object::Job(job)
}

fn written_object(write: Write) -> Option<Object> {
    match write {
        Write::Create(object) | Write::Update { object, .. } => Some(object),
        Write::Delete { .. } => None,
    }
}
