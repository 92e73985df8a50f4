//! Notes of `orlop render` about the objects. They are on standard error, so that the objects can
//! be piped on.

use orlop_plan::has_one_writer;
use orlop_plan::labels;
use serde::Deserialize as _;
use serde_json::Value;

use crate::{manifest::Other, object::AnyObject, terminal::printable};

pub(super) fn print(objects: &[Value], others: &[Other]) {
    for other in others {
        let title = printable(&other.title());
        eprintln!("{title}: not printed, because the operator does not create it");
    }
    for note in releases_with_a_pause(objects) {
        eprintln!("{note}");
    }
}

/// Services and workers whose revisions cannot run at the same time.
fn releases_with_a_pause(objects: &[Value]) -> impl Iterator<Item = String> {
    let deployments = objects.iter().filter(|it| it["kind"] == "Deployment");
    deployments.filter_map(|deployment| {
        let spec = &deployment["spec"];
        if spec["strategy"]["type"] != "Recreate" {
            return None;
        }
        let labels = &deployment["metadata"]["labels"];
        let kind = labels[labels::OWNER_KIND].as_str();
        let kind = kind.filter(|kind| AnyObject::RELEASED.contains(kind))?;
        let name = labels[labels::OWNER_NAME].as_str()?;
        let mut volumes = spec["template"]["spec"]["volumes"].as_array()?.iter();
        let claim = volumes.find_map(|volume| {
            let claim = volume["persistentVolumeClaim"]["claimName"].as_str()?;
            // Only the claims of shared volumes have a dot.
            (is_exclusive(claim, objects) && !claim.contains('.')).then_some(claim)
        })?;
        Some(format!(
            "{kind}/{name}: a release stops the old revision before it starts the new one, because \
             only one node can mount PersistentVolumeClaim/{claim}"
        ))
    })
}

fn is_exclusive(claim: &str, objects: &[Value]) -> bool {
    let mut claims = objects
        .iter()
        .filter(|it| it["kind"] == "PersistentVolumeClaim");
    let claim = claims.find(|it| it["metadata"]["name"] == claim);
    let modes = claim.and_then(|it| Vec::deserialize(&it["spec"]["accessModes"]).ok());
    modes.is_some_and(|modes| has_one_writer(&modes))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn claim(name: &str, mode: &str) -> Value {
        json!({
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": name},
            "spec": {"accessModes": [mode]},
        })
    }

    fn deployment(strategy: &str) -> Value {
        let volume = |claim: &str| json!({"persistentVolumeClaim": {"claimName": claim}});
        json!({
            "kind": "Deployment",
            "metadata": {"labels": {labels::OWNER_KIND: "AppService", labels::OWNER_NAME: "web"}},
            "spec": {
                "strategy": {"type": strategy},
                "template": {"spec": {"volumes": [volume("shared"), volume("data")]}},
            },
        })
    }

    #[test]
    fn the_volume_that_forces_a_pause_is_named() {
        let claims = [
            claim("shared", "ReadWriteMany"),
            claim("data", "ReadWriteOnce"),
        ];
        let notes = |strategy: &str| -> Vec<String> {
            let objects = [&claims[..], &[deployment(strategy)]].concat();
            releases_with_a_pause(&objects).collect()
        };
        let paused = notes("Recreate");
        assert_eq!(paused.len(), 1, "{paused:?}");
        assert!(paused[0].starts_with("AppService/web: "), "{paused:?}");
        assert!(
            paused[0].ends_with("PersistentVolumeClaim/data"),
            "{paused:?}"
        );
        assert_eq!(notes("RollingUpdate"), Vec::<String>::new());
    }
}
