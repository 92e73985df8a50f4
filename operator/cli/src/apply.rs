//! `orlop apply`: validates manifests, applies them, and waits until they are ready.

mod dry_run;
mod omitted;
mod ownership;
mod wait;

use anyhow::Context as _;
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams},
};
use serde_json::{Value, json};

pub(crate) use self::ownership::applied_by_others;
use crate::{
    Failure,
    args::{Apply, Connection},
    cluster::Cluster,
    manifest::{self, Manifest, Manifests},
    object::StoredObject,
    plan::SavedPlan,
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

pub(crate) async fn run(args: &Apply, connection: &Connection) -> Result<(), Failure> {
    let saved = args.plan.as_deref().map(SavedPlan::read).transpose()?;
    let manifests = match &saved {
        Some(saved) => saved.manifests(&args.files)?,
        None => manifest::read(&args.files)?,
    };
    let planned = saved.as_ref().map(|saved| saved.connection(connection));
    let connection = planned.as_ref().unwrap_or(connection);
    let cluster = Cluster::connect(connection).await?;
    let applied = objects(&cluster, connection, &manifests).await?;
    let mut force = args.force_conflicts;
    if let Some(saved) = &saved {
        saved.check(&cluster, &applied).await?;
        force = saved.forces_conflicts();
    }
    for object in &applied {
        object.apply(&cluster, force).await?;
    }
    if args.wait {
        wait::run(&cluster, &applied, &manifests.sources, args.timeout).await?;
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

/// Returns the objects of the files with their namespaces.
pub(crate) async fn objects<'a>(
    cluster: &Cluster,
    connection: &Connection,
    manifests: &'a Manifests,
) -> Result<Vec<Applied<'a>>, Failure> {
    let applied: Vec<_> = manifests
        .objects
        .iter()
        .map(|manifest| {
            let namespace = connection.namespace.as_deref().or(manifest.namespace());
            Applied {
                manifest,
                namespace: namespace.unwrap_or(cluster.namespace()).to_owned(),
                manager: FIELD_MANAGER,
            }
        })
        .collect();
    check_new_objects(cluster, manifests, &applied).await?;
    Ok(applied)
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
    fn parameters(&self, force: bool) -> PatchParams {
        PatchParams {
            force,
            ..PatchParams::apply(self.manager).validation_strict()
        }
    }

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
        self.take_over(&api).await?;
        if self.remove_emptied(&api, force).await? {
            self.take_over(&api).await?;
        }
        let stored = self.send(&api, &self.body(), &self.parameters(force)).await;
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

    async fn send(
        &self,
        api: &Api<DynamicObject>,
        body: &Value,
        parameters: &PatchParams,
    ) -> kube::Result<DynamicObject> {
        let name = self.manifest.name();
        api.patch(name, parameters, &Patch::Apply(body)).await
    }

    /// Describes a failed apply.
    fn refusal(&self, error: kube::Error) -> anyhow::Error {
        let hint = match &error {
            kube::Error::Api(status) if status.is_conflict() => {
                "; `--force-conflicts` takes over the fields of other tools"
            }
            kube::Error::Api(status) if UNKNOWN.iter().any(|it| status.message.contains(it)) => {
                "; the cluster's Orlop is older than this command: upgrade it with its \
                 CustomResourceDefinitions, or remove what it does not know"
            }
            _ => "",
        };
        let failed = format!("failed to apply {} in {}", self.title(), self.namespace);
        anyhow::Error::new(error).context(format!("{failed}{hint}"))
    }

    /// Makes this program the owner of the fields that `kubectl apply` has set, as
    /// `kubectl apply --server-side` does. The next apply can then change them, and removes those that
    /// the file does not contain.
    async fn take_over(&self, api: &Api<DynamicObject>) -> anyhow::Result<()> {
        let name = self.manifest.name();
        let params = PatchParams {
            field_manager: Some(FIELD_MANAGER.to_owned()),
            ..PatchParams::default()
        };
        let mut conflicts = 0;
        loop {
            let stored = api.get_opt(name).await;
            let stored = stored.with_context(|| format!("failed to read {}", self.title()))?;
            let metadata = stored.map(|stored| stored.metadata).unwrap_or_default();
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
                Err(kube::Error::Api(status))
                    if status.is_conflict() && conflicts < CONFLICTS_MAX =>
                {
                    conflicts += 1;
                }
                Err(error) => {
                    let title = self.title();
                    return Err(error).with_context(|| {
                        format!(
                            "failed to take over the fields of {title} that `kubectl apply` has set"
                        )
                    });
                }
            }
        }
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
