//! The routes that the edge serves while they move between components.
//!
//! A declared route waits if it would take requests from another component, until its own component
//! is ready. The routes that it replaces stay until then, with their old settings.

use orlop_crds::{Reason, edge::Route};

use super::Handover;
use crate::{
    Kind, ObjectName,
    kinds::edge::{Routed, Routes, Served, Waiting},
};

#[derive(Clone, Copy)]
struct Entry<'a> {
    component: &'a Routed<'a>,
    route: &'a Route,
}

pub(in crate::kinds::platform) fn served(handover: &Handover<'_>) -> Routes {
    let object = |it: &Routed<'_>| {
        ObjectName::new(
            Kind::AppService,
            &handover.platform.application.object_name(it.name),
        )
    };
    // Without a record, the declared routes apply at once.
    let recorded = Routes::recorded(&handover.platform.application, handover.observed);
    let mut former = recorded.as_ref().map_or_default(Routes::routed);
    former.retain(|it| handover.can_serve(&object(it)));
    let declared = handover.platform.routed();
    let (former, declared) = (entries(&former), entries(&declared));
    let is_dropped = |old: &Entry<'_>| !declared.iter().any(|new| new.is(old));
    let (mut served, mut kept, mut waiting) = (Vec::new(), Vec::new(), None);
    for new in &declared {
        let is_served = former.iter().any(|old| new.is(old));
        let others = former.iter();
        let losing: Vec<_> = others
            .filter(|old| !is_served && old.component.name != new.component.name)
            .filter(|old| new.is_within(old) || is_dropped(old) && old.is_within(new))
            .collect();
        let can_start = || match handover.reason(&object(new.component)) {
            Reason::Available => true,
            // Without the route, nobody could try it in the preview.
            Reason::AwaitingPromotion => !losing.iter().copied().any(is_dropped),
            _ => false,
        };
        let Some(old) = losing.last().filter(|_| !can_start()) else {
            served.push(*new);
            continue;
        };
        waiting.get_or_insert_with(|| Waiting {
            old: old.component.name.to_owned(),
            new: new.component.name.to_owned(),
        });
        kept.extend(losing.into_iter().copied().filter(is_dropped));
    }
    // A route that is split stays whole until all its parts can move.
    served.retain(|new| !kept.iter().any(|old| new.has_address_of(old)));
    let kept = former.iter().filter(|old| kept.iter().any(|it| it.is(old)));
    served.extend(kept);
    Routes {
        served: by_component(&served),
        waiting,
    }
}

impl Entry<'_> {
    fn is(&self, other: &Entry<'_>) -> bool {
        self.component.name == other.component.name && self.has_address_of(other)
    }

    fn has_address_of(&self, other: &Entry<'_>) -> bool {
        self.route.host == other.route.host && self.path() == other.path()
    }

    /// Whether the other route matches this one's path, for a host that both match.
    fn is_within(&self, other: &Entry<'_>) -> bool {
        let includes = |pattern: &Option<String>, host: &Option<String>| {
            let domain = pattern.as_deref().map(|it| it.strip_prefix('*'));
            match (domain, host) {
                (None, _) => true,
                (Some(Some(domain)), Some(host)) => host.ends_with(domain),
                _ => pattern == host,
            }
        };
        let (own, others) = (&self.route.host, &other.route.host);
        let rest = self.path().strip_prefix(other.path());
        (includes(own, others) || includes(others, own))
            && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    fn path(&self) -> &str {
        self.route.path.trim_end_matches('/')
    }
}

fn entries<'a>(components: &'a [Routed<'a>]) -> Vec<Entry<'a>> {
    let entries = components.iter().flat_map(|component| {
        let routes = component.routes.iter();
        routes.map(move |route| Entry { component, route })
    });
    entries.collect()
}

fn by_component(entries: &[Entry<'_>]) -> Vec<Served> {
    let mut served: Vec<Served> = Vec::new();
    for Entry { component, route } in entries {
        match served.iter_mut().find(|it| it.component == component.name) {
            Some(known) => known.routes.push((*route).clone()),
            None => served.push(Served {
                component: component.name.to_owned(),
                routes: vec![(*route).clone()],
                preview: component.preview.clone(),
            }),
        }
    }
    served
}
