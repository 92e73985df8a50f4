//! Renderings: versions of how the objects of a tier are built.
//!
//! An upgrade of the operator restarts no data service. The StatefulSets of a tier therefore record
//! the rendering that built them. A tier keeps its rendering and its default image until a change
//! of its spec restarts the pods anyway. Then it gets the newest ones.

use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Pod};

use crate::{
    Kind, Object, Observed,
    engine::diff,
    kube::{labels, pod_status},
};

/// Version of how the objects of a tier are built.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rendering {
    /// The rendering of data format 1. Its StatefulSets have no annotation.
    V1,
    V2,
    /// It differs from the second one only for databases.
    V3,
}

impl Rendering {
    /// Rendering of new tiers.
    pub(crate) const NEWEST: Self = Self::V3;

    /// Value of the annotation [`RENDERING`](labels::RENDERING).
    pub(crate) const fn annotation(self) -> Option<&'static str> {
        match self {
            Self::V1 => None,
            Self::V2 => Some("2"),
            Self::V3 => Some("3"),
        }
    }

    /// `None` for a new tier. A tier whose nodes are updated one by one has StatefulSets of two
    /// renderings.
    pub(crate) fn of_tier(observed: &Observed) -> Option<Self> {
        observed.stateful_sets().map(Self::of).max()
    }

    /// Reads the annotation. A rendering of a newer operator counts as the newest known one.
    fn of(stateful_set: &StatefulSet) -> Self {
        let annotations = stateful_set.metadata.annotations.as_ref();
        let annotation = annotations.and_then(|annotations| annotations.get(labels::RENDERING));
        match annotation.map(String::as_str) {
            None => Self::V1,
            Some("2") => Self::V2,
            Some(_) => Self::V3,
        }
    }
}

/// Returns the tier with the rendering of its existing StatefulSets if that changes none of their
/// pod templates, and otherwise `newest`. A new tier is always `newest`.
///
/// `as_existing` gives the tier another rendering, `stateful_sets` renders it.
pub(crate) fn choose<T>(
    newest: T,
    observed: &Observed,
    as_existing: impl FnOnce(&T, Rendering) -> T,
    stateful_sets: impl Fn(&T) -> Vec<StatefulSet>,
) -> T {
    // The default image of an earlier installation may not exist.
    let Some(existing) = Rendering::of_tier(observed).filter(|_| !needs_image(observed)) else {
        return newest;
    };
    let unchanged = as_existing(&newest, existing);
    let sets = stateful_sets(&unchanged);
    if sets.iter().all(|set| keeps_pods(set, observed)) {
        unchanged
    } else {
        newest
    }
}

/// Whether an image cannot be pulled, and no running pod would be lost by a change to another one.
pub(crate) fn needs_image(observed: &Observed) -> bool {
    let pods = || observed.pods.iter();
    pods().any(pod_status::lacks_image) && !pods().any(pod_status::is_ready)
}

/// Whether there are pods, and each waits for its next start after a crash.
pub(crate) fn all_crash<'a>(pods: impl Iterator<Item = &'a Pod>) -> bool {
    let crashes = |pod| {
        let mut reasons = pod_status::containers(pod).filter_map(pod_status::waiting);
        reasons.any(|(reason, _)| reason == "CrashLoopBackOff")
    };
    let mut pods = pods.peekable();
    pods.peek().is_some() && pods.all(crashes)
}

/// Returns the recorded image of a tier whose spec names none, if it is an older version of
/// `default`. Otherwise the user has removed another image from the spec.
pub(crate) fn older_default(recorded: &str, default: &str) -> Option<String> {
    let name = |image: &str| {
        let name = image.rsplit('/').next().unwrap_or_default();
        name.split([':', '@']).next().map(str::to_owned)
    };
    (name(recorded) == name(default)).then(|| recorded.to_owned())
}

/// Whether the existing StatefulSet of this name has the wanted pod template. One that does not
/// exist has no pods to restart.
///
/// A field that was removed from the spec looks like a default of the API server. Such a change
/// restarts the pods with the existing rendering.
fn keeps_pods(wanted: &StatefulSet, observed: &Observed) -> bool {
    let wanted = Object::from(wanted.clone());
    let live = observed.get(Kind::StatefulSet, &wanted.name().name);
    // The write of a template that cannot be serialised reports the error.
    live.is_none_or(|live| diff::keeps_pod_template(wanted, live, observed).unwrap_or(false))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// A tier with one StatefulSet, whose pods have one setting.
    #[derive(Clone, Debug, PartialEq)]
    struct Tier {
        rendering: Rendering,
        image: String,
        setting: &'static str,
    }

    impl Tier {
        fn new(image: &str, setting: &'static str) -> Self {
            Self {
                rendering: Rendering::NEWEST,
                image: image.to_owned(),
                setting,
            }
        }

        fn of_rendering_1(image: &str, setting: &'static str) -> Self {
            Self {
                rendering: Rendering::V1,
                ..Self::new(image, setting)
            }
        }

        fn stateful_set(&self) -> StatefulSet {
            let args = [self.setting.to_owned(), format!("{:?}", self.rendering)];
            let container = json!({"name": "server", "image": self.image, "args": args});
            let mut set = json!({
                "metadata": {"name": "tier"},
                "spec": {
                    "selector": {},
                    "template": {"spec": {"containers": [container]}},
                },
            });
            if let Some(rendering) = self.rendering.annotation() {
                set["metadata"]["annotations"] = json!({(labels::RENDERING): rendering});
            }
            serde_json::from_value(set).unwrap()
        }
    }

    fn chosen(wanted: Tier, existing: Option<&Tier>) -> Tier {
        let image = existing.map(|existing| existing.image.clone());
        let observed = Observed {
            children: existing
                .map(|tier| Object::from(tier.stateful_set()))
                .into_iter()
                .collect(),
            ..Observed::default()
        };
        choose(
            wanted,
            &observed,
            |tier, rendering| Tier {
                rendering,
                image: image.unwrap_or_default(),
                ..tier.clone()
            },
            |tier| vec![tier.stateful_set()],
        )
    }

    #[test]
    fn a_new_tier_gets_the_newest_rendering() {
        let new = Tier::new("server:2", "a");
        assert_eq!(chosen(new.clone(), None), new);
    }

    #[test]
    fn an_unchanged_tier_keeps_its_rendering_and_its_image() {
        for existing in [
            Tier::of_rendering_1("server:1", "a"),
            Tier::new("server:1", "a"),
        ] {
            let wanted = Tier::new("server:2", "a");
            assert_eq!(chosen(wanted, Some(&existing)), existing);
        }
    }

    #[test]
    fn a_tier_whose_pods_restart_anyway_gets_the_newest_rendering_and_image() {
        let existing = Tier::of_rendering_1("server:1", "a");
        let wanted = Tier::new("server:2", "b");
        assert_eq!(chosen(wanted.clone(), Some(&existing)), wanted);
    }

    #[test]
    fn an_image_with_another_name_is_no_older_default() {
        let default = "registry.example/server:2";
        let older = "mirror.example:5000/team/server:1";
        assert_eq!(older_default(older, default).as_deref(), Some(older));
        assert_eq!(older_default("registry.example/custom:1", default), None);
    }
}
