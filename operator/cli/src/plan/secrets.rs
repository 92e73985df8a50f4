//! A generated secret belongs to its name, so a renamed one hides all that was encrypted with it.

use orlop_crds::AppPlatform;
use orlop_plan::Object;

/// A warning if one change removes a secret and adds another.
pub(super) fn renamed(before: Option<&Object>, after: &Object) -> Option<String> {
    let (Object::AppPlatform(before), Object::AppPlatform(after)) = (before?, after) else {
        return None;
    };
    let only_in = |one: &AppPlatform, other: &AppPlatform| {
        let mut names = one.spec.secrets.iter().map(|secret| secret.name.clone());
        names.find(|name| other.spec.secrets.iter().all(|secret| secret.name != *name))
    };
    let (old, new) = (only_in(before, after)?, only_in(after, before)?);
    Some(format!(
        "the secret '{new}' does not get the value of the removed '{old}': keep the old name if data is encrypted with it"
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_secret_that_takes_the_place_of_another_gets_a_warning() {
        let with = |names: &[&str]| {
            let secrets: Vec<_> = names.iter().map(|name| json!({"name": name})).collect();
            Object::from(AppPlatform::new(
                "shop",
                serde_json::from_value(json!({"secrets": secrets})).unwrap(),
            ))
        };
        let warning = |names| renamed(Some(&with(&["key"])), &with(names));
        assert_eq!((warning(&[]), warning(&["key", "salt"])), (None, None));
        assert!(
            warning(&["salt"])
                .unwrap()
                .contains("'salt' does not get the value of the removed 'key'")
        );
    }
}
