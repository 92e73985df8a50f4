//! The Service to which a short host name leads while the name moves between components.
//!
//! Like a route, the name leaves a service that can still answer only when its new component is ready. For example,
//! `search` leads to the removed `search-v1` until `search-v2` is available.

use orlop_crds::{Reason, app_platform::HostName};

use super::Handover;
use crate::{Kind, Object, ObjectName, kinds::platform::host_names};

/// The name of the Service to which the host name must lead now.
pub(in crate::kinds::platform) fn target(handover: &Handover<'_>, host: &HostName) -> String {
    let declared = declared_target(handover, host);
    let must_wait = |present: &ObjectName| {
        handover.can_serve(present)
            && handover.declaration(&declared).is_some()
            && handover.reason(&declared) != Reason::Available
    };
    let present = present_target(handover, host).filter(must_wait);
    present.unwrap_or(declared).name
}

/// Whether a host name still leads to `old`, and is declared for `new`.
pub(super) fn moves_between(handover: &Handover<'_>, old: &Object, new: &Object) -> bool {
    handover.platform.spec.host_names.iter().any(|host| {
        declared_target(handover, host) == new.name()
            && present_target(handover, host) == Some(old.name())
    })
}

/// The components to which a host name still leads that has left the spec.
pub(super) fn behind_removed_names(handover: &Handover<'_>) -> Vec<String> {
    let removed = host_names::removed(&handover.platform.spec, handover.observed);
    let aliases = removed.iter().filter_map(|alias| handover.live(alias));
    aliases
        .filter_map(host_names::target_of)
        .map(str::to_owned)
        .collect()
}

fn declared_target(handover: &Handover<'_>, host: &HostName) -> ObjectName {
    let name = handover.platform.application.object_name(host.component());
    ObjectName::new(Kind::AppService, &name)
}

fn present_target(handover: &Handover<'_>, host: &HostName) -> Option<ObjectName> {
    let alias = handover.observed.get(Kind::Service, &host.name)?;
    Some(ObjectName::new(
        Kind::AppService,
        host_names::target_of(alias)?,
    ))
}
