//! The change of each component, from the observed namespace and its forecasts.

use std::collections::{BTreeMap, BTreeSet};

use orlop_crds::{
    CommonStatus, Reason,
    release::{CheckTime, PromoteMode, ReleasePhase},
};
use orlop_plan::{Kind, Object, ObjectName, labels, revision_fields};
use serde_json::{Value, json};

use super::{
    broker, cache,
    database::{self, NodeChanges},
    document::{Change, Check, Component, Data, Gate, ObjectWrites, Operation, Release, Replicas},
    environment, fields,
    forecast::{self, Forecasts, Progress},
    namespace::{self, JOB, Namespace, label},
    read::UNREAD,
    renames,
    state::{Id, State, pod_template},
    tables::Tables,
};
use crate::manifest::LAST_APPLIED;

/// Root causes that follow from the specs. All others depend on pods, which a forecast invents.
const CERTAIN: [Reason; 4] = [
    Reason::InvalidSpec,
    Reason::RuleBroken,
    Reason::NameTaken,
    Reason::DependencyMissing,
];

/// Returns the affected components in the order of their names.
pub(super) fn components(
    observed: &Namespace,
    forecasts: &Forecasts,
) -> anyhow::Result<Vec<Component>> {
    let Forecasts { with, without } = forecasts;
    let is_affected =
        |name: &ObjectName| with.progress.contains_key(name) || without.progress.contains_key(name);
    let objects = observed.objects.values();
    let objects = objects.chain(with.namespace.objects.values());
    let ids = objects.filter(|it| it.kind() != Kind::PersistentVolumeClaim);
    let ids = ids.filter_map(Id::of).filter(|id| is_affected(&id.owner));
    let mut components = Vec::new();
    for id in ids.collect::<BTreeSet<_>>() {
        let comparison = Comparison {
            before: State::of(&id, observed),
            after: State::of(&id, &with.namespace),
            otherwise: State::of(&id, &without.namespace),
            id: &id,
            observed,
            forecasts,
        };
        add(&mut components, comparison.component()?);
    }
    Ok(components)
}

/// Adds a component. A deleted and a created one of the same name become one that is replaced.
fn add(components: &mut Vec<Component>, mut component: Component) {
    let other = components.pop_if(|other| {
        let changes = [other.change, component.change];
        other.name == component.name
            && changes.contains(&Change::Created)
            && changes.contains(&Change::Deleted)
    });
    if let Some(mut old) = other {
        if old.change == Change::Created {
            std::mem::swap(&mut old, &mut component);
        }
        component.change = Change::Replaced;
        component.writes.extend(old.writes);
        component.data.kept.extend(old.data.kept);
        component.data.destroyed.extend(old.data.destroyed);
        let warning = format!("the {} of this name is deleted", old.kind);
        component.warnings.push(warning);
    }
    components.push(component);
}

struct Comparison<'a> {
    id: &'a Id,
    observed: &'a Namespace,
    forecasts: &'a Forecasts,
    before: State<'a>,
    /// The final state with the apply.
    after: State<'a>,
    /// The final state without the apply.
    otherwise: State<'a>,
}

impl Comparison<'_> {
    fn component(&self) -> anyhow::Result<Component> {
        let old = self.declared(self.before.object())?;
        let new = self.declared(self.applied().or(self.after.object()))?;
        let mut fields = Vec::new();
        if !old.is_null() && !new.is_null() {
            for part in ["metadata", "spec"] {
                fields.extend(fields::changed(part, &old[part], &new[part]));
            }
        }
        let writes = self.writes();
        let change = self.change(&fields, &writes);
        let is_changed = change != Change::Unchanged;
        let is_new = matches!(change, Change::Released | Change::Created);
        let release = is_new.then(|| self.release(&old["spec"], &new["spec"]));
        Ok(Component {
            namespace: self.observed.name.clone(),
            kind: self.id.kind,
            name: self.id.name.clone(),
            change,
            fields: if is_changed { fields } else { Vec::new() },
            replicas: self.replicas().filter(|_| is_changed),
            release: release.flatten(),
            data: self.data(),
            notes: if is_changed { self.notes() } else { Vec::new() },
            warnings: self.warnings(!is_changed && !writes.is_empty()),
            inherited: environment::inherited(self.after.object(), &self.forecasts.with.namespace),
            foreign_fields: BTreeMap::new(),
            writes,
        })
    }

    /// What a user declares in the object. Null without an object.
    fn declared(&self, object: Option<&Object>) -> serde_json::Result<Value> {
        let Some(object) = object else {
            return Ok(Value::Null);
        };
        let mut declared = json!({"spec": object.to_value()?["spec"]});
        if self.applied().is_some() {
            let metadata = object.metadata();
            let mut annotations = metadata.annotations.clone().unwrap_or_default();
            annotations.remove(LAST_APPLIED);
            let labels = metadata.labels.clone().unwrap_or_default();
            declared["metadata"] = json!({"labels": labels, "annotations": annotations});
        }
        Ok(declared)
    }

    fn change(&self, fields: &[String], writes: &[ObjectWrites]) -> Change {
        let is_edited = self.applied().is_some() && !fields.is_empty();
        if !is_edited && self.fingerprints(&self.after) == self.fingerprints(&self.otherwise) {
            return Change::Unchanged;
        }
        let revision = self.after.last_revision();
        let is_autoscaled = fields.iter().any(|it| it.starts_with("spec.scale"));
        let creates_job = |it: &ObjectWrites| {
            it.kind == Kind::Job.as_str() && it.operations.contains(&Operation::Create)
        };
        if !self.before.exists(self.id) {
            Change::Created
        } else if !self.after.exists(self.id) {
            Change::Deleted
        } else if self.id.kind == JOB && writes.iter().any(creates_job) {
            Change::Replaced
        } else if ![
            self.before.active_revision(),
            self.otherwise.last_revision(),
        ]
        .contains(&revision)
        {
            Change::Released
        } else if self.restarted().next().is_some() {
            Change::Restarted
        } else if is_autoscaled || self.replicas().is_some() {
            Change::Scaled
        } else {
            Change::Updated
        }
    }

    /// The component's own object, if it is in the manifests.
    fn applied(&self) -> Option<&Object> {
        let applied = self.forecasts.with.declared.get(&self.id.owner);
        applied.filter(|it| it.kind().as_str() == self.id.kind)
    }

    /// Fingerprint and replicas of each object, as the operator has written it last.
    fn fingerprints(&self, state: &State<'_>) -> Value {
        let intent = |object: &Object| {
            let annotations = object.metadata().annotations.as_ref()?;
            annotations.get(labels::INTENT).cloned()
        };
        let objects = state.0.iter().map(|(name, object)| {
            let observed = || intent(self.before.0.get(name)?);
            let intent = intent(object).or_else(observed);
            json!([name.to_string(), intent, namespace::replicas(object)])
        });
        objects.collect()
    }

    /// The workloads with pods that get another pod template.
    fn restarted(&self) -> impl Iterator<Item = &Object> {
        self.before.0.values().copied().filter(|live| {
            let name = live.name();
            let template = |state: &State<'_>| pod_template(state.0.get(&name)?).cloned();
            let templates = template(&self.after).zip(template(&self.otherwise));
            namespace::replicas(live) > Some(0)
                && self.forecasts.with.writes.contains_key(&name)
                && templates.is_some_and(|(new, old)| new != old)
        })
    }

    fn notes(&self) -> Vec<String> {
        let nodes = NodeChanges {
            restart: self.restarted().any(|it| it.kind() == Kind::StatefulSet),
            switch_over: self.progress().is_some_and(|it| it.has_switched_over),
        };
        let (before, after) = (self.before.object(), self.after.object());
        let of_broker = broker::notes(before, after, nodes.restart);
        [
            database::notes(before, after, nodes, self.observed),
            of_broker,
            self.tables().notes(),
        ]
        .concat()
    }

    fn tables(&self) -> Tables {
        Tables::new(
            self.before.active_api(),
            self.before.object(),
            self.after.object(),
        )
    }

    fn replicas(&self) -> Option<Replicas> {
        let (from, to) = (self.before.replicas(), self.after.replicas());
        (from != to).then_some(Replicas { from, to })
    }

    fn progress(&self) -> Option<&Progress> {
        self.forecasts.with.progress.get(&self.id.owner)
    }

    /// `old`, `new`: the specs.
    fn release(&self, old: &Value, new: &Value) -> Option<Release> {
        let to = self.after.last_revision()?;
        let phases = self.progress()?.phases.iter();
        let phases = phases.filter(|(revision, _)| revision == to);
        let phases: Vec<_> = phases.map(|(_, phase)| *phase).collect();
        let (promote, checks) = match self.after.object()? {
            Object::AppService(it) => {
                let release = it.spec.template.release.clone().unwrap_or_default();
                (release.strategy.promote, release.checks)
            }
            Object::WorkerPool(it) => (it.spec.release.clone().unwrap_or_default().promote, vec![]),
            _ => return None,
        };
        let gate = promote.and_then(|promote| match promote.mode {
            Some(PromoteMode::Manual) => Some(Gate::Manual),
            _ => promote.after.map(|after| Gate::Automatic { after }),
        });
        let has_pods = self.before.replicas() > 0 && self.after.replicas() > 0;
        let checks = checks.into_iter().filter(|check| match check.when() {
            CheckTime::BeforeSwitch => phases.contains(&ReleasePhase::Checking),
            CheckTime::AfterSwitch => has_pods && phases.contains(&ReleasePhase::Draining),
        });
        let checks = checks.map(|check| Check {
            when: check.when(),
            name: check.name,
        });
        let from = self.before.active_revision();
        Some(Release {
            from: from.map(str::to_owned),
            to: to.to_owned(),
            causes: from.map_or_default(|_| self.causes(old, new)),
            gate: gate.filter(|_| phases.contains(&ReleasePhase::Gated)),
            checks: checks.collect(),
            phases,
        })
    }

    fn causes(&self, old: &Value, new: &Value) -> Vec<String> {
        let (old, new) = (revision_fields(old.clone()), revision_fields(new.clone()));
        let paths = fields::changed("spec", &old, &new).into_iter();
        let paths = paths.map(|path| match path.strip_prefix("spec.migrate") {
            Some(rest) => format!("spec.release.migrate{rest}"),
            None => path,
        });
        let old = retry(&self.before, self.observed);
        let new = retry(&self.after, &self.forecasts.with.namespace);
        let retry = old.zip(new).filter(|(old, new)| old.1 != new.1);
        let mut causes: Vec<_> = paths.chain(retry.map(|(_, (path, _))| path)).collect();
        let old = self.before.copies(self.before.active_revision());
        let new = self.after.copies(self.after.last_revision());
        // A new reference is among the paths. Without one, the object was missing before.
        let is_spec_equal = causes.is_empty();
        let changed = new.iter().filter(|(source, copy)| {
            let differs = |old| old != *copy && !self.are_equal_secrets(old, copy);
            old.get(*source).map_or(is_spec_equal, differs)
        });
        causes.extend(changed.map(|(source, _)| format!("values of {source}")));
        causes
    }

    /// Copies of a Secret can have equal values under different names.
    fn are_equal_secrets(&self, old: &Value, new: &Value) -> bool {
        let data = |namespace: &Namespace, name: &Value| match namespace
            .objects
            .get(&ObjectName::new(Kind::Secret, name.as_str()?))?
        {
            Object::Secret(secret) => secret.data.clone(),
            _ => None,
        };
        let old = data(self.observed, old);
        old.is_some() && old == data(&self.forecasts.with.namespace, new)
    }

    fn data(&self) -> Data {
        let remaining = &self.forecasts.with.namespace.objects;
        let names = self.before.0.keys();
        let claims = names.filter(|it| it.kind == Kind::PersistentVolumeClaim);
        let mut data = Data::default();
        for claim in claims {
            if remaining.contains_key(claim) {
                data.kept.push(claim.name.clone());
            } else {
                data.destroyed.push(claim.name.clone());
            }
        }
        data
    }

    fn writes(&self) -> Vec<ObjectWrites> {
        let Forecasts { with, without } = self.forecasts;
        // The forecast without the apply creates the unread objects that exist already.
        let exists = |it: &ObjectName| UNREAD.contains(&it.kind) && without.writes.contains_key(it);
        let writes = with.writes.values().filter(|(it, _)| !exists(&it.name()));
        let own = writes.filter(|(object, _)| Id::of(object).as_ref() == Some(self.id));
        let writes = own.map(|(object, operations)| {
            // The name of a check's Job depends on the time of the release.
            let is_check = label(object, labels::JOB).is_some_and(|it| it.starts_with("check-"));
            let is_new = operations.contains(&Operation::Create);
            ObjectWrites {
                kind: object.kind().as_str(),
                name: if is_check && is_new {
                    format!("{}-*", self.id.name)
                } else {
                    object.name().name
                },
                operations: operations.clone(),
            }
        });
        writes.collect()
    }

    /// `is_busy`: the operator writes objects of the component although the apply does not change it.
    fn warnings(&self, is_busy: bool) -> Vec<String> {
        let mut warnings = Vec::new();
        let record = self.before.object().and_then(forecast::record);
        if let Some(release) = record.and_then(|it| it.release.as_ref()) {
            let (to, phase) = (&release.to, release.phase.as_str());
            warnings.push(format!(
                "the release of {to} is in progress, in phase {phase}"
            ));
        } else if is_busy {
            warnings
                .push("the operator has writes left that the manifest does not cause".to_owned());
        }
        let Some(object) = self.after.object() else {
            return warnings;
        };
        let forecast = &self.forecasts.with.namespace;
        warnings.extend(broker::new_group(object, self.observed, forecast));
        warnings.extend(renames::warnings(self.before.object(), object));
        warnings.extend(self.tables().warnings());
        warnings.extend(cache::less_memory(self.before.object(), object));
        let cause = object.status().and_then(CommonStatus::cause);
        let cause = cause.filter(|cause| CERTAIN.contains(&cause.reason));
        warnings.extend(cause.map(ToString::to_string));
        if let Some(record) = forecast::record(object) {
            // The message of a hold can quote the output of a program.
            warnings.extend(
                record.hold.iter().map(|hold| {
                    format!("revision {} is held back: {:?}", hold.revision, hold.reason)
                }),
            );
            let missing = self.progress().into_iter().flat_map(|it| &it.missing);
            warnings.extend(missing.map(|name| format!("{name} does not exist")));
        }
        warnings
    }
}

/// Path and value of the retries of a worker pool's queue. The pool's revision covers them.
fn retry(state: &State<'_>, namespace: &Namespace) -> Option<(String, Value)> {
    let object = state.object()?;
    let broker = forecast::broker_of(object, namespace)?;
    let (Object::WorkerPool(pool), Object::BrokerTier(tier)) = (object, broker) else {
        return None;
    };
    let name = &pool.spec.source.queue();
    let retry = tier
        .spec
        .retry_of(name)
        .filter(|_| pool.spec.handler.is_some())?;
    let list = tier
        .spec
        .kafka
        .as_ref()
        .map_or("rabbitmq.queues", |_| "kafka.topics");
    let path = format!("spec.{list}[name={name}].retry of {}", broker.name());
    Some((path, json!(retry)))
}
