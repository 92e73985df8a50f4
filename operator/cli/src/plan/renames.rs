//! Generated secrets and shared volumes belong to their names, so a renamed one hides the data of the old name.

use orlop_crds::AppPlatformSpec;
use orlop_plan::Object;

/// A warning for each list from which one change removes an entry while it adds another.
pub(super) fn warnings(before: Option<&Object>, after: &Object) -> Vec<String> {
    let (Some(Object::AppPlatform(before)), Object::AppPlatform(after)) = (before, after) else {
        return Vec::new();
    };
    let renamed = |names: fn(&AppPlatformSpec) -> Vec<&String>| {
        let (old, new) = (names(&before.spec), names(&after.spec));
        Some((
            *old.iter().find(|name| !new.contains(name))?,
            *new.iter().find(|name| !old.contains(name))?,
        ))
    };
    let secret = renamed(|spec| spec.secrets.iter().map(|secret| &secret.name).collect()).map(|(old, new)| {
        format!("the secret '{new}' does not get the value of the removed '{old}': keep the old name if data is encrypted with it")
    });
    let volume = renamed(|spec| spec.volumes.iter().map(|volume| &volume.name).collect()).map(|(old, new)| {
        format!("the volume '{new}' does not get the files of the removed '{old}', whose claim stays")
    });
    secret.into_iter().chain(volume).collect()
}

#[cfg(test)]
mod tests {
    use orlop_crds::AppPlatform;
    use serde_json::json;

    use super::*;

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
