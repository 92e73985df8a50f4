//! The claims of an explanation, and their sentences.

use std::fmt;

use orlop_crds::release::ReleasePhase;

/// Effect of a problem on the users of an application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Users {
    /// The service's own Service selects ready pods of this revision.
    Answered {
        revision: String,
        replicas: usize,
        declared: Option<Declared>,
    },
    /// The service's own Service selects no ready pod.
    NotAnswered,
    /// The Service is missing or has another owner.
    NoService,
    /// Workers of this revision are ready.
    Worked {
        revision: String,
        replicas: usize,
        declared: Option<Declared>,
    },
    /// No worker is ready.
    NotWorked,
    /// No replica of a service without a port is ready.
    NotRunning,
    /// Pods of a database, a cache or a broker. An external one has none.
    DataService {
        name: String,
        ready: usize,
        all: usize,
    },
    /// Ready pods of the edge.
    Edge {
        ready: usize,
    },
    JobNotDone,
    /// The name of a component belongs to an object of another owner.
    NotCreated {
        name: String,
    },
    /// The problem concerns the application as a whole.
    NotApplied,
    Unknown,
}

/// A declared revision that is not in use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Declared {
    Held(String),
    InPhase(String, ReleasePhase),
}

/// How to go back to the state before a problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Undo {
    /// A release has not switched yet, and the revision before it is stored.
    Abort {
        command: String,
        revision: String,
        is_in_use: bool,
    },
    /// The operator has gone back already.
    Held {
        instead: String,
    },
    /// The previous revision is stored.
    Return {
        command: String,
        revision: String,
    },
    /// The spec has been changed at least once.
    EarlierManifest,
    Nothing,
}

impl Users {
    /// The revision that answers requests or takes jobs.
    #[must_use]
    pub const fn revision(&self) -> Option<&String> {
        match self {
            Self::Answered { revision, .. } | Self::Worked { revision, .. } => Some(revision),
            _ => None,
        }
    }
}

impl fmt::Display for Users {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Answered {
                revision,
                declared: Some(declared),
                ..
            } => write!(f, "nothing: revision {revision} answers, {declared}"),
            Self::Answered {
                revision, replicas, ..
            } => {
                let replicas = counted(*replicas, "replica");
                write!(
                    f,
                    "requests are answered by {replicas} of revision {revision}"
                )
            }
            Self::NotAnswered => {
                f.write_str("requests are not answered: the Service leads to no ready replica")
            }
            Self::NoService => {
                f.write_str("requests do not reach it: it has no Service of its own")
            }
            Self::Worked {
                revision,
                replicas,
                declared,
            } => {
                let workers = counted(*replicas, "ready worker");
                write!(f, "jobs go to {workers} of revision {revision}")?;
                declared.iter().try_for_each(|it| write!(f, "; {it}"))
            }
            Self::NotWorked => f.write_str(
                "no worker is ready, so jobs wait in the queue: `orlop queue list` counts them",
            ),
            Self::DataService { name, all: 0, .. } => {
                write!(f, "components that use {name} can fail")
            }
            Self::DataService { name, ready, all } => write!(
                f,
                "{ready} of {all} pods of {name} are ready; components that use it can fail"
            ),
            Self::Edge { ready: 0 } => {
                f.write_str("requests through the edge are not answered: it has no ready replica")
            }
            Self::Edge { ready } => write!(f, "the edge has {}", counted(*ready, "ready replica")),
            Self::NotRunning => f.write_str("no replica is ready, so its work is not done"),
            Self::JobNotDone => f.write_str("the work of the job is not done"),
            Self::NotCreated { name } => write!(
                f,
                "the component does not run as declared: {name} belongs to another owner"
            ),
            Self::NotApplied => f.write_str("the spec has not taken effect completely"),
            Self::Unknown => f.write_str(
                "not known without the permission to list pods, services and controllerrevisions",
            ),
        }
    }
}

impl fmt::Display for Declared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held(revision) => write!(f, "{revision} is held back"),
            Self::InPhase(revision, phase) => {
                let awaited = match phase {
                    ReleasePhase::Migrating => "waits for its migration",
                    ReleasePhase::Starting | ReleasePhase::Scaling => "waits for its pods",
                    ReleasePhase::Checking => "waits for its checks",
                    ReleasePhase::Gated => "waits for its promotion",
                    ReleasePhase::Switching
                    | ReleasePhase::Verifying
                    | ReleasePhase::Draining
                    | ReleasePhase::Keeping => "is being released",
                };
                write!(f, "{revision} {awaited}")
            }
        }
    }
}

impl fmt::Display for Undo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Abort {
                command,
                revision,
                is_in_use,
            } => {
                let state = if *is_in_use {
                    "is still in use"
                } else {
                    "is stored, but is not in use now"
                };
                write!(
                    f,
                    "take back the change, or run {command}: revision {revision} {state}"
                )
            }
            Self::Held { instead } => write!(
                f,
                "revision {instead} replaces the declared one; take back the change to keep it"
            ),
            Self::Return { command, revision } => write!(
                f,
                "if the last release is the cause, {command} returns to revision {revision}"
            ),
            Self::EarlierManifest => {
                f.write_str("if a change of the manifest is the cause, take it back")
            }
            Self::Nothing => f.write_str("there is no earlier state to go back to"),
        }
    }
}

fn counted(count: usize, noun: &str) -> String {
    let s = if count == 1 { "" } else { "s" };
    format!("{count} {noun}{s}")
}
