//! The clients of data services and pods, with one module for each protocol.
//!
//! [`orlop_plan::for_each_protocol`] lists the protocols. A module implements [`Poll`](crate::pollers::Poll) for its
//! source, [`Perform`] for its commands, and [`Servers`] for its statistics.

mod agents;
mod cache_proxies;
mod checks;
mod denied_port;
mod job_queues;
mod kafka;
mod mongodb;
mod pods;
mod postgres;
mod rabbitmq;
mod replicated;
mod valkey;
mod workers;

use std::{fmt, sync::Arc};

use jiff::Timestamp;
use orlop_crds::Fix;
use orlop_plan::{Action, Snapshots, Sources};

use crate::{informers::Queues, key::Reader, pollers::PollersOf, statistics::Servers};

/// A command for a data service.
trait Perform {
    /// # Errors
    /// The command has failed. The next pass plans again from a new poll.
    async fn perform(&self) -> anyhow::Result<()>;
}

/// The error of a command that would be refused again. The status shows it, because waiting cannot help.
#[derive(Debug)]
pub(crate) struct Refusal {
    pub(crate) detail: String,
    pub(crate) fix: Fix,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.detail)
    }
}

macro_rules! clients {
    ($($name:ident {
        $(source: $source:ident,)?
        $(command: $variant:ident($task:ident),)?
        $(statistics: $statistics:ident,)?
    })*) => {
        /// The pollers of all types of sources.
        #[derive(Debug)]
        pub(crate) struct Pollers {
            $($($name: PollersOf<orlop_plan::$source>,)?)*
        }

        impl Pollers {
            pub(crate) fn new(queues: &Arc<Queues>) -> Self {
                Self { $($($name: PollersOf::<orlop_plan::$source>::new(queues),)?)* }
            }

            /// Polls these sources for the reader from now on. Returns their last snapshots.
            pub(crate) fn snapshots(&self, reader: &Reader, sources: Sources) -> Snapshots {
                Snapshots {
                    $($($name: PollersOf::<orlop_plan::$source>::snapshot(
                        &self.$name, reader, sources.$name,
                    ),)?)*
                }
            }

            /// The last snapshots of the sources that the reader has named.
            pub(crate) fn last(&self, reader: &Reader) -> Snapshots {
                Snapshots { $($($name: PollersOf::<orlop_plan::$source>::last(&self.$name, reader),)?)* }
            }

            /// Polls the sources of the reader immediately.
            pub(crate) fn poll_now(&self, reader: &Reader) {
                $($(PollersOf::<orlop_plan::$source>::poll_now(&self.$name, reader);)?)*
            }

            /// Whether a poll of each source of the reader has started after this time and ended.
            pub(crate) fn have_polled_since(&self, reader: &Reader, time: Timestamp) -> bool {
                $($(PollersOf::<orlop_plan::$source>::has_polled_since(&self.$name, reader, time) &&)?)*
                true
            }
        }

        /// Sends the commands in order. The first failure stops the rest, since later commands may
        /// depend on it.
        pub(crate) async fn perform(actions: Vec<Action>) -> anyhow::Result<()> {
            for action in actions {
                match action {
                    $($(Action::$variant(task) => task.perform().await?,)?)*
                }
            }
            Ok(())
        }

        /// All types of servers with statistics.
        pub(crate) fn servers() -> Vec<Box<dyn Servers>> {
            vec![$($(Box::<$name::$statistics>::default(),)?)*]
        }
    };
}

orlop_plan::for_each_protocol!(clients);

impl Pollers {
    /// Removes a reader that is deleted.
    pub(crate) fn forget(&self, reader: &Reader) {
        self.snapshots(reader, Sources::default());
    }
}
