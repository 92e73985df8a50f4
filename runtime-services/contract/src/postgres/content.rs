//! How far the data on a volume has come, and whether one volume has all that another one has.
//!
//! PostgreSQL writes each change to a log. Each new primary starts a new *timeline* of that log, and
//! records the position at which it has left the previous one. So two copies of a database can be
//! compared without starting them: the newer one must have taken the same way, at least as far.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What a node has found on its volume.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Content {
    Empty,
    /// Data whose end is unknown, for example an interrupted copy.
    Unreadable,
    Data {
        version: DataVersion,
        /// Time of the last checkpoint in PostgreSQL's words, which helps a person to choose.
        checkpoint: String,
    },
}

/// One state of a database. Positions are bytes in its log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DataVersion {
    /// Identifier of the database, which all its copies share.
    pub system_id: u64,
    /// The earlier timelines, each with the position at which the next one has left it. Oldest first.
    pub ancestors: Vec<(u32, u64)>,
    pub timeline: u32,
    /// Position after the last record.
    pub end: u64,
    /// Whether the last records were copied from a primary, and not written by this node.
    pub is_standby: bool,
}

impl DataVersion {
    /// Whether this data has every change of `other`.
    ///
    /// A standby may be behind. A primary may not: nobody else writes on its timeline, so a longer
    /// timeline with the same number is another one, which a node has started without knowing of it.
    #[must_use]
    pub fn contains(&self, other: &Self) -> bool {
        let mut timelines = self
            .ancestors
            .iter()
            .copied()
            .chain([(self.timeline, self.end)]);
        let is_related =
            self.system_id == other.system_id && self.ancestors.starts_with(&other.ancestors);
        is_related
            && timelines
                .nth(other.ancestors.len())
                .is_some_and(|(timeline, end)| {
                    timeline == other.timeline
                        && (other.end == end || (other.is_standby && other.end < end))
                })
    }
}

impl fmt::Display for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => f.write_str("is empty"),
            Self::Unreadable => f.write_str("has incomplete or damaged data"),
            Self::Data {
                version,
                checkpoint,
            } => {
                let role = if version.is_standby {
                    "standby"
                } else {
                    "primary"
                };
                let timeline = version.timeline;
                write!(
                    f,
                    "was a {role} on timeline {timeline}, with its last checkpoint on {checkpoint}"
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The last pair is the present timeline with its end.
    fn primary(timelines: &[(u32, u64)]) -> DataVersion {
        let (&(timeline, end), ancestors) = timelines.split_last().unwrap();
        DataVersion {
            system_id: 7,
            ancestors: ancestors.into(),
            timeline,
            end,
            is_standby: false,
        }
    }

    fn standby(timelines: &[(u32, u64)]) -> DataVersion {
        DataVersion {
            is_standby: true,
            ..primary(timelines)
        }
    }

    #[test]
    fn data_contains_only_what_lies_on_its_own_way() {
        let present = primary(&[(1, 100), (3, 300)]);
        let foreign = DataVersion {
            system_id: 8,
            ..standby(&[(1, 50)])
        };
        for (other, is_contained) in [
            (present.clone(), true),
            (standby(&[(1, 50)]), true),
            (standby(&[(1, 100), (3, 200)]), true),
            // A primary that has handed over.
            (primary(&[(1, 100)]), true),
            // Changes after the point at which the present timeline has left.
            (primary(&[(1, 101)]), false),
            (standby(&[(1, 101)]), false),
            (standby(&[(1, 100), (2, 150)]), false),
            (standby(&[(1, 100), (3, 301)]), false),
            (standby(&[(1, 100), (3, 300), (4, 310)]), false),
            // Other timelines with the same number.
            (standby(&[(1, 90), (3, 200)]), false),
            (primary(&[(1, 100), (3, 200)]), false),
            (foreign, false),
        ] {
            assert_eq!(present.contains(&other), is_contained, "{other:?}");
        }
    }
}
