//! Completes the fix of a cause with what only the reconciled object knows.
//!
//! A pod that runs out of memory has the same fix in every kind: raise `resources.limits.memory`. But that
//! *setting* is `spec.resources` in a service and `spec.postgres.resources` in a database. So causes name the
//! setting, and each kind [says](super::Reconcile::field) where it has it.

use orlop_crds::{RemedyType, RootCause, fix::RELEASE, pod::PodExtensions};

use super::condition::MESSAGE_CHARS_MAX;
use crate::kube::text::shorten;

/// Gives the fix its object and the whole path of its field. `field` returns the path of a setting, or `None`
/// if the object has no such setting. A fix that has an object is complete: it was taken over from a
/// component, or it is about another object.
pub(crate) fn complete(
    cause: &mut RootCause,
    object: &impl ToString,
    field: impl FnOnce(&str) -> Option<String>,
) {
    // Each cause of a status passes here, and quoted answers may be long.
    cause.detail = shorten(&cause.detail, MESSAGE_CHARS_MAX);
    let Some(remedy) = cause
        .remedy
        .as_mut()
        .filter(|remedy| remedy.object.is_none())
    else {
        return;
    };
    let object = remedy.object.insert(object.to_string());
    let name = object.rsplit('/').next().unwrap_or_default();
    for command in remedy
        .commands
        .iter_mut()
        .filter(|command| command.starts_with(RELEASE))
    {
        *command = format!("{command} {name}");
    }
    let is_path = |name: &str| matches!(first_part(name), "metadata" | "spec");
    if let Some(setting) = remedy.field.take_if(|name| !is_path(name)) {
        remedy.field = field(&setting);
    }
    if remedy.kind == RemedyType::Change && remedy.field.is_none() {
        remedy.kind = RemedyType::Outside;
    }
}

/// The path of a setting in the part `section` of a spec, if that part has it among its `fields`.
pub(crate) fn within(section: &str, fields: &[&str], setting: &str) -> Option<String> {
    let has_setting = fields.contains(&first_part(setting));
    has_setting.then(|| format!("{section}.{setting}"))
}

/// The setting of an init container or a sidecar, such as `containers[proxy].image`. The status of a pod does
/// not show which of the two it is.
pub(crate) fn of_container(name: &str, setting: &str) -> String {
    format!("containers[{name}].{setting}")
}

/// The path of a setting that all programs of users have, if `section` of the spec declares one.
pub(crate) fn of_program(section: &str, pod: &PodExtensions, setting: &str) -> Option<String> {
    let lists = [
        ("initContainers", &pod.init_containers),
        ("sidecars", &pod.sidecars),
    ];
    let mut containers = lists.into_iter().flat_map(|(list, containers)| {
        containers
            .iter()
            .map(move |container| (list, &container.name))
    });
    let of_further = containers.find_map(|(list, name)| {
        let own = setting.strip_prefix(&of_container(name, ""))?;
        within(
            &format!("{section}.{list}[{name}]"),
            &["env", "image", "probes", "resources", "runAsUser"],
            own,
        )
    });
    of_further.or_else(|| match setting {
        "storage" | "storageClassName" => Some(format!("{section}.volumes")),
        _ => within(
            section,
            &["env", "image", "resources", "runAsUser", "uses"],
            setting,
        )
        .or_else(|| of_all_pods(section, setting)),
    })
}

/// The path of a setting that applies to all pods of an object, such as a cache's nodes and its proxy.
pub(crate) fn of_all_pods(section: &str, setting: &str) -> Option<String> {
    within(section, &["nodeSelector", "priorityClassName"], setting)
}

fn first_part(path: &str) -> &str {
    path.split('.').next().unwrap_or(path)
}
