//! The plan as text and as Markdown.

use std::collections::BTreeMap;

use orlop_crds::{Flow, release::CheckTime};

use super::document::{
    Change, Component, Document, FlowChange, Gate, Operation, OtherChange, PlannedFlow, Release,
    Replicas,
};
use crate::terminal::printable;

/// Most changed fields that are listed for one component. JSON has all.
const FIELDS_SHOWN: usize = 20;

pub(super) fn plain(document: &Document) -> String {
    let mut lines = details(document);
    lines.extend([String::new(), "Cannot be known:".to_owned()]);
    lines.extend(document.unknown.iter().map(|it| format!("  - {it}")));
    lines.extend([String::new(), summary(document)]);
    lines.join("\n") + "\n"
}

/// All text of users is in one code block, where it is neither markup nor a mention. It cannot end the
/// block, because it has no line break and never starts a line.
pub(super) fn markdown(document: &Document) -> String {
    let summary = format!("**{}**", summary(document));
    let mut lines = ["### Orlop plan", "", &summary, "", "```text"]
        .map(str::to_owned)
        .to_vec();
    lines.extend(details(document));
    lines.extend(["```", "", "Cannot be known:", ""].map(str::to_owned));
    lines.extend(document.unknown.iter().map(|it| format!("- {it}")));
    lines.join("\n") + "\n"
}

fn summary(document: &Document) -> String {
    let changes = changes(document);
    if document.keeps_foreign_fields {
        changes + " If another tool applies the manifests, it removes more, possibly data."
    } else {
        changes
    }
}

fn changes(document: &Document) -> String {
    if !document.has_changes {
        return "No changes.".to_owned();
    }
    let components = document.components.iter().map(|it| it.change);
    let components = counts(components, Change::as_str).unwrap_or("no component".to_owned());
    let others = document.objects.iter().map(|it| it.change);
    let others = counts(others, OtherChange::as_str).map(|it| format!(" Other objects: {it}."));
    let data = if document.destroys_data {
        "DATA IS DESTROYED."
    } else {
        "No volume is destroyed."
    };
    let is_restore = |it: &Component| it.kind == "Restore" && it.change == Change::Created;
    let restores = if document.components.iter().any(is_restore) {
        " A VOLUME OR A DATABASE IS RESTORED."
    } else {
        ""
    };
    let others = others.unwrap_or_default();
    format!("Plan: {components}.{others} {data}{restores}")
}

/// `1 released, 2 unchanged`. `None` without changes.
fn counts<C: Ord>(changes: impl Iterator<Item = C>, name: fn(C) -> &'static str) -> Option<String> {
    let mut counts: BTreeMap<C, usize> = BTreeMap::new();
    for change in changes {
        *counts.entry(change).or_default() += 1;
    }
    let counts = counts.into_iter();
    let counts = counts.map(|(change, count)| format!("{count} {}", name(change)));
    counts.reduce(|all, count| format!("{all}, {count}"))
}

fn details(document: &Document) -> Vec<String> {
    let mut lines = Vec::new();
    let line = |(label, text): Fact| format!("  {label:<10} {text}");
    for object in &document.objects {
        let place = object.namespace.as_ref().map(|name| format!(" in {name}"));
        let (place, change) = (place.unwrap_or_default(), object.change.as_str());
        lines.push(format!("{}/{}{place}: {change}", object.kind, object.name));
        let warnings = object.warnings.iter().map(|it| ("warning", it.clone()));
        let fields = paths("field", object.fields.iter()).into_iter();
        lines.extend(fields.chain(warnings).map(line));
    }
    for component in &document.components {
        let Component {
            namespace,
            kind,
            name,
            change,
            ..
        } = component;
        lines.push(format!("{kind}/{name} in {namespace}: {}", change.as_str()));
        lines.extend(facts(component).into_iter().map(line));
    }
    for flows in document.flows.chunk_by(|a, b| a.namespace == b.namespace) {
        let is_isolated = flows.iter().any(|it| it.isolated);
        let state = if is_isolated {
            ""
        } else {
            ", if it were isolated"
        };
        lines.push(format!("Flows in {}{state}:", flows[0].namespace));
        lines.extend(flows.iter().map(flow).map(line));
    }
    lines.iter().map(|line| printable(line)).collect()
}

type Fact = (&'static str, String);

fn flow(planned: &PlannedFlow) -> Fact {
    let label = match planned.change {
        FlowChange::Added => "allow",
        FlowChange::Removed => "remove",
        FlowChange::Unchanged => "keep",
    };
    let Flow { from, to, ports } = &planned.flow;
    (
        label,
        format!("{from} -> {to} ({})", ports.as_deref().unwrap_or_default()),
    )
}

fn facts(component: &Component) -> Vec<Fact> {
    let mut facts = Vec::new();
    let release = component.release.as_ref();
    let causes = release.map_or_default(|it| &*it.causes);
    let others = component.fields.iter().filter(|it| !causes.contains(it));
    facts.extend(paths("cause", causes.iter()));
    facts.extend(paths("field", others));
    facts.extend(release.into_iter().flat_map(release_facts));
    if let Some(Replicas { from, to }) = component.replicas {
        facts.push(("replicas", format!("{from} -> {to}")));
    }
    facts.extend(component.inherited.iter().map(|it| {
        (
            "default",
            format!("{}: {}, from {}", it.field, it.value, it.source),
        )
    }));
    facts.extend(component.notes.iter().map(|it| ("note", it.clone())));
    let claim = |name: &String| format!("PersistentVolumeClaim/{name}");
    let data = &component.data;
    facts.extend(data.destroyed.iter().map(|it| ("DESTROYED", claim(it))));
    if component.change != Change::Unchanged {
        facts.extend(data.kept.iter().map(|it| ("kept", claim(it))));
        facts.extend(component.writes.iter().map(|write| {
            let has = |operation| write.operations.contains(&operation);
            let label = match (has(Operation::Create), has(Operation::Delete)) {
                (true, true) => "temporary",
                (true, false) => "create",
                (false, true) => "delete",
                (false, false) => "update",
            };
            (label, format!("{}/{}", write.kind, write.name))
        }));
    }
    facts.extend(component.warnings.iter().map(|it| ("warning", it.clone())));
    for (manager, fields) in &component.foreign_fields {
        facts.extend(paths("stays", fields.iter()));
        let hint = format!("`--field-manager {manager}` plans the apply that removes these fields");
        facts.push(("warning", hint));
    }
    facts
}

fn paths<'a>(label: &'static str, paths: impl Iterator<Item = &'a String>) -> Vec<Fact> {
    let mut facts: Vec<_> = paths.map(|path| (label, path.clone())).collect();
    if facts.len() > FIELDS_SHOWN {
        let hidden = facts.split_off(FIELDS_SHOWN).len();
        facts.push((label, format!("and {hidden} more")));
    }
    facts
}

fn release_facts(release: &Release) -> Vec<Fact> {
    let Release {
        from,
        to,
        causes: _,
        phases,
        gate,
        checks,
    } = release;
    let from = from.as_deref().unwrap_or("none");
    let mut facts = vec![("revision", format!("{from} -> {to}"))];
    if !phases.is_empty() {
        let phases: Vec<_> = phases.iter().map(|phase| phase.as_str()).collect();
        facts.push(("phases", phases.join(", ")));
    }
    facts.extend(gate.map(|gate| match gate {
        Gate::Manual => ("gate", "waits for `orlop release promote`".to_owned()),
        Gate::Automatic { after } => ("gate", format!("waits for {after}")),
    }));
    facts.extend(checks.iter().map(|check| {
        let when = match check.when {
            CheckTime::BeforeSwitch => "before",
            CheckTime::AfterSwitch => "after",
        };
        ("check", format!("{}, {when} the switch", check.name))
    }));
    facts
}
