//! Generated secrets and volumes belong to their names, so a renamed one hides the data of the old name. A host
//! name that moves takes running pods to other data.

use orlop_crds::{
    AppPlatformSpec,
    app_platform::HostName,
    pod::{SharedFolder, Volume},
};
use orlop_plan::Object;

pub(super) fn warnings(before: Option<&Object>, after: &Object) -> Vec<String> {
    let owner = after.name().name;
    match (before, after) {
        (Some(Object::AppPlatform(before)), Object::AppPlatform(after)) => {
            of_application(&before.spec, &after.spec)
        }
        (Some(before), _) => {
            of_program(&owner, before.declared_volumes(), after.declared_volumes())
        }
        (None, _) => Vec::new(),
    }
}

/// A warning for each path that gets other storage, for example a shared volume in place of its own claim.
fn of_program(owner: &str, before: &[Volume], after: &[Volume]) -> Vec<String> {
    let storage = |volume: &Volume| match &volume.shared {
        Some(SharedFolder {
            name,
            folder: Some(folder),
        }) => Some(format!("{name}/{folder}")),
        Some(shared) => Some(shared.name.clone()),
        None => volume.claim_name(owner),
    };
    let warning = |volume: &Volume| {
        let (path, new) = (volume.path.as_ref()?, storage(volume)?);
        let old = storage(before.iter().find(|old| old.path == volume.path)?)?;
        (old != new)
            .then(|| format!("{path} moves from '{old}' to '{new}', and its files are not copied"))
    };
    after.iter().filter_map(warning).collect()
}

/// A warning for each list from which one change removes an entry while it adds another.
fn of_application(before: &AppPlatformSpec, after: &AppPlatformSpec) -> Vec<String> {
    let renamed = |names: fn(&AppPlatformSpec) -> Vec<&String>| {
        let (old, new) = (names(before), names(after));
        Some((
            *old.iter().find(|name| !new.contains(name))?,
            *new.iter().find(|name| !old.contains(name))?,
        ))
    };
    let secret = renamed(|spec| spec.secrets.iter().map(|secret| &secret.name).collect()).map(|(old, new)| {
        format!("the secret '{new}' does not get the value of the removed '{old}': keep the old name if data is encrypted with it")
    });
    let volume = renamed(|spec| spec.volumes.iter().map(|volume| &volume.name).collect()).map(|(old, new)| {
        format!("the volume '{new}' does not get the files of the removed '{old}', whose claim stays: with `backup`, a Restore moves them, as docs/guides/files.md shows")
    });
    let hosts = after
        .host_names
        .iter()
        .filter_map(|host| moved_host(before, host));
    secret.into_iter().chain(volume).chain(hosts).collect()
}

/// One name in DNS cannot lead old pods to one data service and new pods to another.
fn moved_host(before: &AppPlatformSpec, host: &HostName) -> Option<String> {
    let old = before
        .host_names
        .iter()
        .find(|old| old.name == host.name)?
        .component();
    let (name, new) = (&host.name, host.component());
    let has_password = before.databases.iter().any(|tier| tier.name == old)
        || before.caches.iter().any(|tier| tier.name == old)
        || before.brokers.iter().any(|tier| tier.name == old);
    (has_password && old != new).then(|| {
        format!("the host name '{name}' moves from '{old}' to '{new}' at once, so pods with the password of '{old}' fail until they are replaced: give '{new}' another host name to avoid that")
    })
}

#[cfg(test)]
mod tests {
    use orlop_crds::AppPlatform;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_path_that_gets_another_claim_or_folder_gets_a_warning() {
        let volumes = |field: &str, source| -> Vec<Volume> {
            serde_json::from_value(json!([{"name": "media", "path": "/media", field: source}]))
                .unwrap()
        };
        let own = volumes("claim", json!({"size": "1Gi"}));
        let warning = |after: Vec<Volume>| of_program("web", &own, &after).concat();
        assert_eq!(
            warning(volumes("existingClaim", json!({"name": "web-media"}))),
            ""
        );
        assert_eq!(
            warning(volumes(
                "shared",
                json!({"name": "shop.files", "folder": "media"})
            )),
            "/media moves from 'web-media' to 'shop.files/media', and its files are not copied"
        );
    }

    #[test]
    fn a_host_name_that_leaves_a_data_service_gets_a_warning() {
        let leading_to = |component: &str| -> AppPlatformSpec {
            let databases = ["old", "new"].map(|name| json!({"name": name, "postgres": {}}));
            let hosts = json!([{"name": "db", "component": component}]);
            serde_json::from_value(json!({"databases": databases, "hostNames": hosts})).unwrap()
        };
        let warning = |from, to| of_application(&leading_to(from), &leading_to(to)).concat();
        assert!(warning("old", "new").starts_with("the host name 'db' moves from 'old' to 'new'"));
        assert_eq!(warning("old", "old") + &warning("a-service", "new"), "");
    }

    #[test]
    fn only_an_entry_that_takes_the_place_of_another_gets_a_warning() {
        for (list, content) in [("secrets", "value"), ("volumes", "files")] {
            let with = |names: &[&str]| {
                let entries: Vec<_> = names
                    .iter()
                    .map(|name| json!({"name": name, "size": "1Gi"}))
                    .collect();
                Object::from(AppPlatform::new(
                    "shop",
                    serde_json::from_value(json!({list: entries})).unwrap(),
                ))
            };
            let warning = |names| warnings(Some(&with(&["old"])), &with(names)).concat();
            assert_eq!(warning(&[]) + &warning(&["old", "new"]), "");
            assert!(warning(&["new"]).contains(&format!(
                "'new' does not get the {content} of the removed 'old'"
            )));
        }
    }
}
