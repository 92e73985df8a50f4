//! What an environment adds to a plan: the values that come from it, and the allowed connections.

use std::collections::BTreeSet;

use orlop_crds::{Flow, environment::InheritedValue};
use orlop_plan::{Kind, Neighbour, Object, ObjectName, application_of, labels, resolve_flows};

use super::{
    document::{FlowChange, PlannedFlow},
    forecast::Forecasts,
    namespace::{Namespace, label},
};

/// The values that a component has from the defaults of its environment.
pub(super) fn inherited(component: Option<&Object>, namespace: &Namespace) -> Vec<InheritedValue> {
    let of_application = || {
        let (component, name) = component.zip(label(component?, labels::NAME))?;
        let application = application_of(component.kind(), component.metadata())?;
        let Object::AppPlatform(it) = namespace
            .objects
            .get(&ObjectName::new(Kind::AppPlatform, &application))?
        else {
            return None;
        };
        let values = it.status.as_ref()?.effective.iter();
        let is_own =
            |it: &&InheritedValue| it.component == name && component.kind() != Kind::AppPlatform;
        Some(values.filter(is_own).cloned().collect())
    };
    of_application().unwrap_or_default()
}

/// The flows of the applied objects and of their components, with and without the apply.
pub(super) fn flows(forecasts: &Forecasts) -> Vec<PlannedFlow> {
    let Forecasts { with, without } = forecasts;
    let is_affected = |end: &String| {
        let mut names = with.progress.keys().chain(without.progress.keys());
        names.any(|it| format!("{end}/").starts_with(&format!("{it}/")))
    };
    let (old, new) = (resolved(&without.namespace), resolved(&with.namespace));
    let all = old
        .union(&new)
        .filter(|it| is_affected(&it.from) || is_affected(&it.to));
    let planned = all.map(|flow| {
        let (was_isolated, is_isolated) = (
            isolates(&without.namespace, flow),
            isolates(&with.namespace, flow),
        );
        let (change, isolated) = match (old.contains(flow), new.contains(flow)) {
            (_, false) => (FlowChange::Removed, was_isolated),
            (true, _) if was_isolated || !is_isolated => (FlowChange::Unchanged, is_isolated),
            _ => (FlowChange::Added, is_isolated),
        };
        PlannedFlow {
            namespace: with.namespace.name.clone(),
            flow: flow.clone(),
            change,
            isolated,
        }
    });
    planned.collect()
}

fn resolved(namespace: &Namespace) -> BTreeSet<Flow> {
    let own = namespace.objects.values().filter(|it| it.kind().is_own());
    let neighbour = |it: &Object| Neighbour::new(it.kind(), it.metadata(), it.status());
    resolve_flows(&own.map(neighbour).collect::<Vec<_>>())
}

/// Whether NetworkPolicies of Orlop apply to one end of the flow.
fn isolates(namespace: &Namespace, flow: &Flow) -> bool {
    [&flow.from, &flow.to].into_iter().any(|end| {
        let mut words = end.split('/');
        let name = words.next().and_then(Kind::parse).zip(words.next());
        let object =
            name.and_then(|(kind, name)| namespace.objects.get(&ObjectName::new(kind, name)));
        object.is_some_and(|it| {
            namespace
                .surroundings(it.kind(), it.metadata())
                .is_isolated()
        })
    })
}
