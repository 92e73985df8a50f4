//! Conditions of other clusters that the local one can imitate. A cluster keeps them until `down`.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context, Result, bail, ensure};

use super::addresses::Family;
use super::files::write_atomically;
use super::layout::{Layout, Node};
use super::lifecycle;

/// Records the conditions for the next start. Without names, the recorded ones stay.
///
/// # Errors
/// A name is unknown, two conditions exclude each other, or the cluster exists with other conditions.
pub(crate) fn imitate(layout: &Layout, names: &[String]) -> Result<()> {
    if names.is_empty() {
        return Ok(());
    }
    let wanted = Like::parse(names.iter().map(String::as_str))?;
    let _lock = lifecycle::reserve(layout)?;
    record(layout, &wanted)
}

fn record(layout: &Layout, wanted: &Like) -> Result<()> {
    // The certificates are the first files that depend on the conditions.
    if !layout.like().exists() && !layout.pki().exists() {
        let lines = wanted.names().join("\n") + "\n";
        return write_atomically(&layout.like(), lines.as_bytes());
    }
    let present = Like::of(layout)?;
    ensure!(
        present == *wanted,
        "the local Kubernetes exists with other conditions ({present}); run `cargo xtask down` first"
    );
    Ok(())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Condition {
    OneNode,
    OldestKubernetes,
    NoDefaultStorageClass,
    AssignedUsers,
    Ipv6,
    DualStack,
    PrivateRegistry,
}

impl Condition {
    const ALL: [Self; 7] = [
        Self::OneNode,
        Self::OldestKubernetes,
        Self::NoDefaultStorageClass,
        Self::AssignedUsers,
        Self::Ipv6,
        Self::DualStack,
        Self::PrivateRegistry,
    ];

    /// Pairs that exclude each other, with the reason.
    const CONFLICTS: [(Self, Self, &str); 3] = [
        (Self::Ipv6, Self::DualStack, "only one of them has IPv4"),
        (
            Self::Ipv6,
            Self::PrivateRegistry,
            "the registry has an IPv4 address",
        ),
        (
            Self::OldestKubernetes,
            Self::AssignedUsers,
            "users are assigned by a MutatingAdmissionPolicy of Kubernetes 1.36",
        ),
    ];

    fn name(self) -> &'static str {
        match self {
            Self::OneNode => "one-node",
            Self::OldestKubernetes => "kubernetes-1.33",
            Self::NoDefaultStorageClass => "no-default-storage-class",
            Self::AssignedUsers => "assigned-users",
            Self::Ipv6 => "ipv6",
            Self::DualStack => "dual-stack",
            Self::PrivateRegistry => "private-registry",
        }
    }

    fn named(name: &str) -> Result<Self> {
        let found = Self::ALL.into_iter().find(|it| it.name() == name);
        found.with_context(|| {
            let known = Self::ALL.map(Self::name).join(", ");
            format!("the condition {name:?} is unknown; use one of {known}")
        })
    }
}

/// The conditions of a cluster. The default cluster has none.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Like(BTreeSet<Condition>);

impl Like {
    /// The recorded conditions.
    pub(super) fn of(layout: &Layout) -> Result<Self> {
        let file = layout.like();
        if !file.exists() {
            return Ok(Self::default());
        }
        let read = || Self::parse(fs::read_to_string(&file)?.lines());
        read().with_context(|| format!("failed to read {}", file.display()))
    }

    pub(super) fn parse<'a>(names: impl IntoIterator<Item = &'a str>) -> Result<Self> {
        let conditions = names.into_iter().map(Condition::named);
        let like = Self(conditions.collect::<Result<_>>()?);
        for (one, other, reason) in Condition::CONFLICTS {
            if like.has(one) && like.has(other) {
                let (one, other) = (one.name(), other.name());
                bail!("{one} and {other} cannot be combined, because {reason}; omit one of them");
            }
        }
        Ok(like)
    }

    pub(super) fn has(&self, condition: Condition) -> bool {
        self.0.contains(&condition)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = Node> + use<> {
        let is_single = self.has(Condition::OneNode);
        Node::all().filter(move |node| !is_single || node.number() == 1)
    }

    /// The family of the control plane, and of Services that do not choose one.
    pub(super) fn family(&self) -> Family {
        if self.has(Condition::Ipv6) {
            Family::V6
        } else {
            Family::V4
        }
    }

    /// The families of nodes and pods. The first one is [`Self::family`].
    pub(super) fn families(&self) -> impl Iterator<Item = Family> + use<> {
        let second = self.has(Condition::DualStack).then_some(Family::V6);
        std::iter::once(self.family()).chain(second)
    }

    /// One value for each family, separated by commas, as the components expect them.
    pub(super) fn for_families<T: Into<String>>(&self, value: impl Fn(Family) -> T) -> String {
        let values: Vec<String> = self.families().map(|it| value(it).into()).collect();
        values.join(",")
    }

    fn names(&self) -> Vec<&'static str> {
        self.0.iter().map(|condition| condition.name()).collect()
    }
}

impl std::fmt::Display for Like {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.0.is_empty() {
            return formatter.write_str("none");
        }
        formatter.write_str(&self.names().join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn like(names: &[&str]) -> Like {
        Like::parse(names.iter().copied()).unwrap()
    }

    #[test]
    fn unknown_and_conflicting_conditions_are_refused() {
        let unknown = Like::parse(["two-nodes"]).unwrap_err().to_string();
        assert!(unknown.contains("two-nodes") && unknown.contains("one-node"));
        for (one, other, reason) in Condition::CONFLICTS {
            let error = Like::parse([other.name(), one.name()]).unwrap_err();
            assert!(error.to_string().contains(reason), "{error}");
        }
    }

    #[test]
    fn the_conditions_decide_on_nodes_and_families() {
        let families = |names| like(names).for_families(Family::name);
        assert_eq!(families(&[]), "IPv4");
        assert_eq!(families(&["ipv6"]), "IPv6");
        assert_eq!(families(&["dual-stack"]), "IPv4,IPv6");
        assert_eq!(like(&[]).nodes().count(), 3);
        assert_eq!(like(&["one-node"]).nodes().count(), 1);
    }

    #[test]
    fn an_existing_cluster_keeps_its_conditions() {
        let state = std::env::temp_dir().join(format!("orlop-like-{}", std::process::id()));
        let layout = Layout::at(&state);
        let refusal = || record(&layout, &like(&["ipv6"])).unwrap_err().to_string();
        fs::create_dir_all(layout.pki()).unwrap();
        assert!(refusal().contains("(none); run `cargo xtask down`"));
        fs::remove_dir(layout.pki()).unwrap();

        record(&layout, &like(&["ipv6", "one-node", "ipv6"])).unwrap();
        record(&layout, &like(&["one-node", "ipv6"])).unwrap();
        imitate(&layout, &[]).unwrap();
        assert!(refusal().contains("(one-node, ipv6)"));
        let recorded = fs::read_to_string(layout.like()).unwrap();
        assert_eq!(recorded, "one-node\nipv6\n");
        fs::remove_dir_all(state).unwrap();
    }
}
