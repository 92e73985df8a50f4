//! Which images a command builds.

use std::collections::BTreeSet;

use super::definition::Definition;
use super::{Image, LOCAL_REGISTRY};

/// The images that the operator uses, each with the words of a manifest that need it. The operator's own
/// image is always needed.
const OF_OPERATOR: [(&str, &[&str]); 12] = [
    ("orlop-operator", &[]),
    ("orlop-edge", &["routes"]),
    ("orlop-postgres", &["postgres"]),
    ("orlop-rabbitmq", &["rabbitmq"]),
    ("orlop-valkey", &["valkey"]),
    ("orlop-cache", &["caches", "CacheTier"]),
    ("orlop-worker", &["workers", "WorkerPool"]),
    ("orlop-api", &["api", "apis"]),
    ("orlop-kafka", &["kafka"]),
    ("orlop-kafka-runtime", &["kafka"]),
    ("orlop-mongodb-backup", &["mongodb"]),
    ("orlop-volume-backup", &["volumes"]),
];
/// The images for these words take long to build or need more tools, and most applications do not use them.
const ONLY_WHEN_USED: [&str; 2] = ["kafka", "mongodb"];

/// Replaces the official image of MongoDB in the local cluster, which may have no internet.
pub(crate) const LOCAL_MONGODB: &str = "orlop-fixture-mongodb";

#[derive(Clone, Debug)]
pub(crate) enum Selection {
    /// All images that need no build of their own, which takes minutes, and those with these names.
    AllAnd(&'static [&'static str]),
    /// Exactly these images.
    Named(Vec<String>),
    /// The images that these manifests need.
    For(String),
    /// All images that the operator uses except those for Kafka and MongoDB, and those of the manifests.
    OperatorAnd(String),
    /// All images that the operator uses, of an older version. They also get this tag.
    Released { tag: String },
}

/// Names of the images that the operator uses.
pub(crate) fn of_operator() -> impl Iterator<Item = &'static str> {
    OF_OPERATOR.iter().map(|(name, _)| *name)
}

impl Selection {
    /// The images that these manifests need in the local cluster.
    pub(crate) fn local(manifests: &str) -> Self {
        let has_mongodb = words_of(manifests).contains("mongodb");
        let mongodb = has_mongodb.then(|| format!("\n{LOCAL_REGISTRY}/fixture-mongodb:8.0"));
        Self::For(manifests.to_owned() + &mongodb.unwrap_or_default())
    }

    /// Every image that the chart names.
    pub(crate) fn of_chart() -> Self {
        Self::OperatorAnd(ONLY_WHEN_USED.join(" "))
    }

    /// Images that were built earlier stay selected: applications in the cluster may use them.
    pub(super) fn includes(&self, definition: &Definition, earlier: &[Image]) -> bool {
        let manifests = match self {
            Self::AllAnd(names) => {
                return definition.build.is_none() || names.contains(&&*definition.name);
            }
            Self::Named(names) => return names.contains(&definition.name),
            Self::Released { .. } => return of_operator().any(|name| name == definition.name),
            Self::For(manifests) | Self::OperatorAnd(manifests) => manifests,
        };
        let is_named = definition
            .aliases
            .iter()
            .any(|alias| manifests.contains(&format!("{LOCAL_REGISTRY}/{alias}")));
        let of_operator = OF_OPERATOR
            .iter()
            .find(|(name, _)| *name == definition.name);
        let is_used = of_operator.is_some_and(|(_, words)| {
            words.is_empty()
                || (matches!(self, Self::OperatorAnd(_))
                    && !words.iter().any(|it| ONLY_WHEN_USED.contains(it)))
                || !words_of(manifests).is_disjoint(&words.iter().copied().collect())
        });
        is_named || is_used || earlier.iter().any(|image| image.name == definition.name)
    }
}

fn words_of(manifests: &str) -> BTreeSet<&str> {
    manifests
        .split(|character: char| !character.is_alphanumeric())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::images::definition::tests::definition;

    const HELLO: &str = "apiVersion: orlop.dev/v1alpha1\nspec: {services: [{image: \
                         'orlop.dev/fixture-page:1', routes: [{path: /}]}]}";

    fn selected(selection: &Selection, earlier: &[Image]) -> Vec<&'static str> {
        let mut page = definition("orlop-fixture-page");
        page.aliases = vec!["fixture-page:1".to_owned()];
        let others = [
            "orlop-operator",
            "orlop-edge",
            "orlop-api",
            "orlop-fixture-mailer",
        ];
        let mut selected: Vec<_> = others
            .into_iter()
            .filter(|name| selection.includes(&definition(name), earlier))
            .collect();
        if selection.includes(&page, earlier) {
            selected.push("orlop-fixture-page");
        }
        selected
    }

    #[test]
    fn only_images_that_the_manifests_need_are_built() {
        let needed = ["orlop-operator", "orlop-edge", "orlop-fixture-page"];
        assert_eq!(selected(&Selection::For(HELLO.to_owned()), &[]), needed);
        let workers = Selection::For("kind: WorkerPool".to_owned());
        assert!(workers.includes(&definition("orlop-worker"), &[]));
        assert!(!workers.includes(&definition("orlop-cache"), &[]));
        for manifest in ["kind: CacheTier", "caches: [{name: a, valkey: {}}]"] {
            let cache = Selection::For(manifest.to_owned());
            assert!(cache.includes(&definition("orlop-cache"), &[]));
        }
    }

    #[test]
    fn other_clusters_get_all_images_of_the_operator() {
        let needed = [
            "orlop-operator",
            "orlop-edge",
            "orlop-api",
            "orlop-fixture-page",
        ];
        assert_eq!(
            selected(&Selection::OperatorAnd(HELLO.to_owned()), &[]),
            needed
        );
    }

    #[test]
    fn kafka_and_mongodb_are_built_only_for_their_users_and_for_a_release() {
        let shop = include_str!("../../../examples/shop/app.yaml").to_owned();
        for (name, word) in [
            ("orlop-kafka", "kafka"),
            ("orlop-kafka-runtime", "kafka"),
            ("orlop-mongodb-backup", "mongodb"),
        ] {
            let includes = |selection: Selection| selection.includes(&definition(name), &[]);
            assert!(!includes(Selection::For(shop.clone())));
            assert!(!includes(Selection::OperatorAnd(shop.clone())));
            assert!(includes(Selection::For(format!("spec: {{{word}: {{}}}}"))));
            assert!(includes(Selection::of_chart()));
        }
    }

    #[test]
    fn images_that_were_built_earlier_are_kept_up_to_date() {
        let earlier = Image {
            name: "orlop-api".to_owned(),
            tag: "0".to_owned(),
            aliases: Vec::new(),
            archive: "api.tar".into(),
            packages: Vec::new(),
        };
        let selected = selected(&Selection::For(HELLO.to_owned()), &[earlier]);
        assert!(selected.contains(&"orlop-api"), "{selected:?}");
    }
}
