//! `orlop apply`: validates manifests, applies them, and waits until they are ready.

mod dry_run;
mod omitted;
mod other;
mod ownership;
mod wait;

use std::collections::BTreeSet;

use anyhow::{Context as _, anyhow};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams},
};
use serde_json::{Value, json};

pub(crate) use self::{
    other::{DryRun, Placed},
    ownership::applied_by_others,
};
use crate::{
    Failure,
    args::{Apply, Connection},
    cluster::Cluster,
    manifest::{self, Manifest, Manifests},
    object::StoredObject,
    plan::SavedPlan,
    render,
};

pub(crate) const FIELD_MANAGER: &str = "orlop-cli";
/// Field manager of an update that an apply cannot express. Its fields are taken over at once.
const UPDATE_MANAGER: &str = "orlop-cli-update";
/// Most repetitions of a write because the object has changed since it was read. The status changes a
/// few times per second at most.
const CONFLICTS_MAX: u32 = 5;
/// Most fields of other tools that are listed for one object.
const REMAINING_SHOWN: usize = 20;
/// Answers of the API server to a field or a value that its definition lacks. The manifest has passed
/// the definitions of this program before.
const UNKNOWN: [&str; 2] = ["field not declared in schema", "Unsupported value"];

const CONFLICT_HINT: &str = "; `--force-conflicts` takes over the fields of other tools";

pub(crate) async fn run(args: &Apply, connection: &Connection) -> Result<(), Failure> {
    let saved = args.plan.as_deref().map(SavedPlan::read).transpose()?;
    let manifests = match &saved {
        Some(saved) => saved.manifests(&args.files)?,
        None => manifest::read(&args.files)?,
    };
    let planned = saved.as_ref().map(|saved| saved.connection(connection));
    let connection = planned.as_ref().unwrap_or(connection);
    let cluster = Cluster::connect(connection).await?;
    let delivery = Delivery::new(&cluster, connection, &manifests).await?;
    let mut force = args.force_conflicts;
    if let Some(saved) = &saved {
        saved.check(&cluster, &delivery).await?;
        force = saved.forces_conflicts();
    }
    if !delivery.others.is_empty() {
        // A changed ConfigMap would release a service although the apply of its new spec has failed.
        let dry_runs = delivery.dry_run(&cluster, force).await?;
        if let Some(name) = dry_runs.missing_namespaces.first() {
            let fix = format!("add it to the manifests, or run `kubectl create namespace {name}`");
            return Err(anyhow!("the namespace {name} does not exist; {fix}").into());
        }
    }
    manifests.print_warnings();
    for other in &delivery.others {
        other.apply(force).await?;
    }
    for object in &delivery.applied {
        object.apply(&cluster, force).await?;
    }
    if args.wait {
        wait::run(
            &cluster,
            &delivery.applied,
            &manifests.sources,
            args.timeout,
        )
        .await?;
    } else {
        render::warn_of_mistake(&manifests, connection.namespace.as_deref());
    }
    Ok(())
}

/// One object of the files, and the namespace in which it is applied.
pub(crate) struct Applied<'a> {
    pub(crate) manifest: &'a Manifest,
    pub(crate) namespace: String,
    /// This program, or the tool whose apply is planned.
    pub(crate) manager: &'a str,
}

/// All objects of the files, with their places in the cluster.
pub(crate) struct Delivery<'a> {
    pub(crate) applied: Vec<Applied<'a>>,
    /// They are applied first, so that Orlop's objects find what they refer to.
    pub(crate) others: Vec<Placed<'a>>,
    manager: &'a str,
}

/// What the applies of a [`Delivery`] would do, in the order of its objects.
pub(crate) struct DryRuns {
    pub(crate) applied: Vec<Value>,
    pub(crate) others: Vec<DryRun>,
    /// Namespaces that are neither in the cluster nor in the files.
    pub(crate) missing_namespaces: BTreeSet<String>,
}

impl<'a> Delivery<'a> {
    pub(crate) async fn new(
        cluster: &Cluster,
        connection: &Connection,
        manifests: &'a Manifests,
    ) -> Result<Self, Failure> {
        let named = connection.namespace.as_deref();
        manifests.check_namespace(named)?;
        let applied = manifests.objects.iter().map(|manifest| {
            let namespace = manifests.namespace_of(manifest.namespace(), named);
            Applied {
                manifest,
                namespace: namespace.unwrap_or(cluster.namespace()).to_owned(),
                manager: FIELD_MANAGER,
            }
        });
        let applied: Vec<_> = applied.collect();
        check_new_objects(cluster, manifests, &applied).await?;
        Ok(Self {
            applied,
            others: other::place(cluster, named, manifests).await?,
            manager: FIELD_MANAGER,
        })
    }

    /// Makes the dry runs as another tool.
    pub(crate) fn set_manager(&mut self, manager: &'a str) {
        self.manager = manager;
        for object in &mut self.applied {
            object.manager = manager;
        }
    }

    /// Fails if an apply would fail. The API server checks nothing in a namespace that does not
    /// exist yet.
    pub(crate) async fn dry_run(&self, cluster: &Cluster, force: bool) -> anyhow::Result<DryRuns> {
        let (mut applied, mut others, mut missing) = (Vec::new(), Vec::new(), BTreeSet::new());
        for other in &self.others {
            let dry_run = other.dry_run(self.manager, force).await?;
            if matches!(dry_run, DryRun::Unchecked { lacks_namespace, .. } if lacks_namespace) {
                missing.extend(other.namespace().map(str::to_owned));
            }
            others.push(dry_run);
        }
        for object in &self.applied {
            applied.push(match object.dry_run(cluster, force).await {
                Err(error) if error.downcast_ref().is_some_and(dry_run::lacks_namespace) => {
                    missing.insert(object.namespace.clone());
                    let mut new = object.body();
                    new["metadata"]["uid"] = object.title().into();
                    new["metadata"]["generation"] = 1.into();
                    new
                }
                stored => stored?,
            });
        }
        let runs = self.others.iter().zip(&others);
        for (created, _) in runs.filter(|(_, run)| !matches!(run, DryRun::Skipped(_))) {
            if created.other.is_core("Namespace") {
                missing.remove(created.name());
            }
        }
        Ok(DryRuns {
            applied,
            others,
            missing_namespaces: missing,
        })
    }
}

/// Refuses mistakes that only an existing object may have. The API server checks updates.
async fn check_new_objects(
    cluster: &Cluster,
    manifests: &Manifests,
    applied: &[Applied<'_>],
) -> Result<(), Failure> {
    if manifests.new_objects().is_ok() {
        return Ok(());
    }
    let mut mistakes = Vec::new();
    for object in applied {
        let possible = &object.manifest.mistakes_if_new;
        if !possible.is_empty() && object.read(cluster).await?.is_none() {
            mistakes.extend(possible.iter().cloned());
        }
    }
    if mistakes.is_empty() {
        Ok(())
    } else {
        Err(Failure::Invalid(mistakes))
    }
}

impl Applied<'_> {
    fn kind(&self) -> &'static str {
        self.manifest.object.kind()
    }

    fn title(&self) -> String {
        format!("{}/{}", self.kind(), self.manifest.name())
    }

    async fn read(&self, cluster: &Cluster) -> anyhow::Result<Option<StoredObject>> {
        let name = self.manifest.name();
        cluster.get(self.kind(), name, &self.namespace).await
    }

    /// Applies the object, and removes what an earlier `kubectl apply` has set and the file no longer
    /// contains. Lists what other tools have set.
    async fn apply(&self, cluster: &Cluster, force: bool) -> anyhow::Result<()> {
        let (title, namespace) = (self.title(), &self.namespace);
        let api = cluster.api(self.kind(), namespace);
        let name = self.manifest.name();
        take_over(&api, name, &title).await?;
        if self.remove_emptied(&api, force).await? {
            take_over(&api, name, &title).await?;
        }
        let (parameters, patch) = (parameters(self.manager, force), Patch::Apply(self.body()));
        let stored = api.patch(name, &parameters, &patch).await;
        let stored = stored.map_err(|error| self.refusal(error))?;
        println!("{title} applied in {namespace}");
        let managed = stored.metadata.managed_fields.unwrap_or_default();
        let remaining = ownership::remaining_fields(&managed, FIELD_MANAGER);
        if !remaining.is_empty() {
            eprintln!("{}", self.remaining(&remaining));
        }
        Ok(())
    }

    /// The manifest with its namespace.
    fn body(&self) -> Value {
        let mut body = self.manifest.value.clone();
        body["metadata"]["namespace"] = self.namespace.as_str().into();
        body
    }

    /// Describes a failed apply.
    fn refusal(&self, error: kube::Error) -> anyhow::Error {
        let hint = match &error {
            kube::Error::Api(status) if status.is_conflict() => CONFLICT_HINT,
            kube::Error::Api(status) if UNKNOWN.iter().any(|it| status.message.contains(it)) => {
                "; the cluster's Orlop is older than this command: upgrade it with its \
                 CustomResourceDefinitions, or remove what it does not know"
            }
            _ => "",
        };
        let failed = format!("failed to apply {} in {}", self.title(), self.namespace);
        anyhow::Error::new(error).context(format!("{failed}{hint}"))
    }

    /// Describes fields of the cluster that the file does not contain.
    fn remaining(&self, fields: &[ownership::Field]) -> String {
        let (title, namespace) = (self.title(), &self.namespace);
        let shown = fields.iter().take(REMAINING_SHOWN);
        let mut lines = vec![format!(
            "{title} has fields that the file does not contain. They stay, because another tool has set them:"
        )];
        lines.extend(shown.map(|field| format!("  {}, set by {}", field.path, field.manager)));
        if fields.len() > REMAINING_SHOWN {
            lines.push(format!("  and {} more", fields.len() - REMAINING_SHOWN));
        }
        lines.push(format!(
            "To remove them: `kubectl edit {} {} -n {namespace}`",
            self.kind().to_lowercase(),
            self.manifest.name()
        ));
        lines.join("\n")
    }
}

fn parameters(manager: &str, force: bool) -> PatchParams {
    PatchParams {
        force,
        ..PatchParams::apply(manager).validation_strict()
    }
}

/// Makes this program the owner of the fields that `kubectl apply` has set, as
/// `kubectl apply --server-side` does. The next apply can then change them, and removes those that
/// the file does not contain.
async fn take_over(api: &Api<DynamicObject>, name: &str, title: &str) -> anyhow::Result<()> {
    let params = PatchParams {
        field_manager: Some(FIELD_MANAGER.to_owned()),
        ..PatchParams::default()
    };
    let mut conflicts = 0;
    loop {
        let stored = api.get_opt(name).await;
        let stored = stored.with_context(|| format!("failed to read {title}"))?;
        let metadata = stored.map_or_default(|stored| stored.metadata);
        let managed = metadata.managed_fields.unwrap_or_default();
        let Some(managed) = ownership::take_over(&managed, FIELD_MANAGER) else {
            return Ok(());
        };
        let patch = json!({"metadata": {
            "managedFields": managed,
            "resourceVersion": metadata.resource_version,
        }});
        match api.patch(name, &params, &Patch::Merge(&patch)).await {
            Ok(_) => return Ok(()),
            Err(kube::Error::Api(status)) if status.is_conflict() && conflicts < CONFLICTS_MAX => {
                conflicts += 1;
            }
            Err(error) => {
                return Err(error).with_context(|| {
                    format!(
                        "failed to take over the fields of {title} that `kubectl apply` has set"
                    )
                });
            }
        }
    }
}
