//! `orlop plan`: shows what applying manifests would change, without a write.
//!
//! 1. A dry run of the apply returns the objects that the API server would store.
//! 2. `read` reads their namespace.
//! 3. `forecast` makes the operator's passes over a copy of it, with and without the new objects.
//! 4. `changes` compares both results.

mod broker;
mod cache;
mod changes;
mod database;
mod document;
mod environment;
mod fields;
mod forecast;
mod namespace;
mod others;
mod read;
mod renames;
mod state;
mod tables;
#[cfg(test)]
mod tests;
mod text;

use std::{
    collections::BTreeMap,
    fs::File,
    io::{BufReader, Read as _},
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context as _, anyhow, ensure};
use jiff::Timestamp;
use orlop_plan::{Kind, Object, ObjectName, fingerprint};
use serde::Deserialize;
use serde_json::{Value, json};

use self::{
    document::{Component, Document, FlowChange, Input, OtherObject, SCHEMA_VERSION},
    forecast::Forecasts,
};
use crate::{
    Failure,
    apply::{self, Delivery, FIELD_MANAGER},
    args::{Connection, Format, Plan, PlanFormat},
    cluster::Cluster,
    manifest::{self, Manifests, When},
    output,
};

/// Exit code of a plan with changes.
const CHANGES: u8 = 2;
/// Most forecasts for one namespace. Each can name further objects to read: a Secret, then its copy.
const READS_MAX: usize = 10;
/// Largest saved plan that is read. A component needs about a kilobyte.
const SIZE_MAX: u64 = 16 << 20;

pub(crate) async fn run(args: &Plan, connection: &Connection) -> Result<ExitCode, Failure> {
    let manifests = read_manifests(&args.files.files)?;
    let cluster = Cluster::connect(connection).await?;
    let mut delivery = Delivery::new(&cluster, connection, &manifests).await?;
    if let Some(manager) = &args.field_manager {
        delivery.set_manager(manager);
    }
    let input = Input {
        files: args.files.files.clone(),
        fingerprint: fingerprint_of(&manifests),
        namespace: connection.namespace.clone(),
        // Flux and Argo CD always force their applies.
        force_conflicts: args.force_conflicts || args.field_manager.is_some(),
        field_manager: args.field_manager.clone(),
    };
    let mut document = make(&cluster, &delivery, input).await?;
    if !args.flows && args.output != PlanFormat::Json {
        document
            .flows
            .retain(|it| it.isolated && it.change != FlowChange::Unchanged);
    }
    match args.output {
        PlanFormat::Text => output::print(&text::plain(&document)),
        PlanFormat::Json => output::print_value(&document, Format::Json),
        PlanFormat::Markdown => output::print(&text::markdown(&document)),
    }?;
    Ok(if document.has_changes {
        ExitCode::from(CHANGES)
    } else {
        ExitCode::SUCCESS
    })
}

/// Reads manifests. Their mistakes quote no value of `env`, because pipelines publish the output.
fn read_manifests(files: &[PathBuf]) -> Result<Manifests, Failure> {
    let without_value = |mistake: String| match mistake.split_once("].value: ") {
        Some((field, _)) if field.contains(".env[") => {
            format!("{field}].value: is not valid; `orlop render` shows the value and the cause")
        }
        _ => mistake,
    };
    manifest::read(files).map_err(|failure| match failure {
        Failure::Invalid(all) => Failure::Invalid(all.into_iter().map(without_value).collect()),
        other => other,
    })
}

fn fingerprint_of(manifests: &Manifests) -> String {
    let values = manifests.objects.iter().map(|it| it.value.clone());
    let others = manifests.others.iter();
    let others = others.filter(|it| !matches!(it.when, When::Never(_)));
    let others = others.map(|it| it.value.clone());
    fingerprint(&values.chain(others).collect())
}

async fn make(
    cluster: &Cluster,
    delivery: &Delivery<'_>,
    input: Input,
) -> anyhow::Result<Document> {
    let mut by_namespace: BTreeMap<&str, Vec<Object>> = BTreeMap::new();
    let dry_runs = delivery.dry_run(cluster, input.force_conflicts).await?;
    let mut objects = Vec::new();
    for (other, dry_run) in delivery.others.iter().zip(dry_runs.others) {
        objects.push(others::change(other, &dry_run));
        if let Some((name, stored)) = other.namespace().zip(others::observed(other, dry_run)?) {
            by_namespace.entry(name).or_default().push(stored);
        }
    }
    for (object, stored) in delivery.applied.iter().zip(dry_runs.applied) {
        let kind = Kind::parse(object.manifest.object.kind()).context("failed to find the kind")?;
        let stored = Object::from_value(kind, stored);
        let stored = stored.with_context(|| format!("failed to read a {kind} of the cluster"))?;
        let declared = by_namespace.entry(&object.namespace).or_default();
        declared.push(stored);
    }
    let operators = read::operators(cluster).await?;
    let (mut components, mut flows, mut versions) = (Vec::new(), Vec::new(), Vec::new());
    let mut has_settings = true;
    for (name, declared) in by_namespace {
        let settings = read::settings(&operators, name);
        has_settings &= settings.is_some();
        let settings = settings.unwrap_or_else(read::default_settings);
        let mut namespace = read::namespace(cluster, name).await?;
        let now = Timestamp::now();
        let mut reads = 0;
        let forecasts = loop {
            let forecasts = Forecasts::new(&namespace, &declared, &settings, now)?;
            if !read::requested(cluster, &mut namespace, forecasts.requested()).await? {
                break forecasts;
            }
            reads += 1;
            ensure!(reads < READS_MAX, "failed to read all objects of {name}");
        };
        let mut changed = changes::components(&namespace, &forecasts)?;
        let manager = input.field_manager.as_deref();
        add_foreign_fields(&mut changed, &declared, manager.unwrap_or(FIELD_MANAGER));
        components.extend(changed);
        flows.extend(environment::flows(&forecasts));
        let own = declared.iter().filter(|object| object.kind().is_own());
        versions.extend(own.map(|object| {
            let live = namespace.objects.get(&object.name());
            json!(live.map(|it| (&it.metadata().uid, it.metadata().generation)))
        }));
    }
    let effects = components.iter().map(Component::effect);
    let effects: Vec<_> = effects
        .chain(objects.iter().map(OtherObject::effect))
        .collect();
    let fingerprint = fingerprint(&json!([versions, effects]));
    // The plan stays valid when such a namespace is created.
    let missing = dry_runs.missing_namespaces.iter();
    objects.extend(missing.map(|name| others::missing_namespace(name)));
    let mut document = Document::new(components, objects, has_settings, input, fingerprint);
    document.flows = flows;
    Ok(document)
}

/// `declared` are the results of the dry runs.
fn add_foreign_fields(components: &mut [Component], declared: &[Object], manager: &str) {
    for object in declared {
        let ObjectName { kind, name } = object.name();
        let mut components = components.iter_mut();
        let Some(component) = components.find(|it| it.kind == kind.as_str() && it.name == name)
        else {
            continue;
        };
        let entries = object.metadata().managed_fields.as_deref();
        for field in apply::applied_by_others(entries.unwrap_or_default(), manager) {
            let paths = component.foreign_fields.entry(field.manager).or_default();
            paths.push(field.path);
        }
    }
}

/// What `apply --plan` needs of a plan in JSON.
#[derive(Deserialize)]
pub(crate) struct SavedPlan {
    input: Input,
    fingerprint: String,
}

impl SavedPlan {
    pub(crate) fn read(file: &Path) -> anyhow::Result<Self> {
        let name = file.display();
        let opened = File::open(file).with_context(|| format!("failed to open {name}"))?;
        let failed = || format!("failed to read {name} as the output of `orlop plan -o json`");
        let reader = BufReader::new(opened.take(SIZE_MAX));
        let value: Value = serde_json::from_reader(reader).with_context(failed)?;
        if value["schemaVersion"] != SCHEMA_VERSION {
            return Err(anyhow!("`schemaVersion` must be {SCHEMA_VERSION}").context(failed()));
        }
        let plan: Self = serde_json::from_value(value).with_context(failed)?;
        ensure!(
            plan.input.field_manager.is_none(),
            "{name} was made with `--field-manager`, so only that tool can apply it"
        );
        Ok(plan)
    }

    /// Reads the planned manifests: from `files`, or else from the files that the plan names.
    pub(crate) fn manifests(&self, files: &[PathBuf]) -> Result<Manifests, Failure> {
        let planned = &self.input.files;
        if files.is_empty() && planned.iter().any(|file| file == Path::new("-")) {
            let reason = "the plan was made from standard input; name its manifests with `-f`";
            return Err(Failure::Unfit(reason.to_owned()));
        }
        let manifests = read_manifests(if files.is_empty() { planned } else { files })?;
        if fingerprint_of(&manifests) != self.input.fingerprint {
            return Err(stale("the manifests have changed"));
        }
        Ok(manifests)
    }

    /// The connection with the plan's namespace, unless the command line names one.
    pub(crate) fn connection(&self, connection: &Connection) -> Connection {
        let named = connection.namespace.as_ref();
        Connection {
            namespace: named.or(self.input.namespace.as_ref()).cloned(),
            ..connection.clone()
        }
    }

    pub(crate) const fn forces_conflicts(&self) -> bool {
        self.input.force_conflicts
    }

    /// Plans again, and fails if the result is another one.
    pub(crate) async fn check(
        &self,
        cluster: &Cluster,
        delivery: &Delivery<'_>,
    ) -> Result<(), Failure> {
        let present = make(cluster, delivery, self.input.clone()).await?;
        if present.fingerprint == self.fingerprint {
            Ok(())
        } else {
            Err(stale("the cluster has changed"))
        }
    }
}

fn stale(cause: &str) -> Failure {
    Failure::Unfit(format!(
        "the plan is stale, because {cause}; run `orlop plan` again"
    ))
}
