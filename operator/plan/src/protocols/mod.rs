//! The protocols over which the operator reaches data services and pods.
//!
//! Each has a module with what is polled, what a poll returns, and the commands. The controller has a
//! client with the same name. What a reading means for an object is decided by the object's kind.

pub(crate) mod agents;
pub(crate) mod cache_proxies;
pub mod checks;
pub(crate) mod denied_port;
pub mod job_queues;
pub(crate) mod kafka;
pub(crate) mod mongodb;
pub(crate) mod rabbitmq;
pub(crate) mod replicated;
mod source;
pub(crate) mod valkey;
pub mod window;
pub(crate) mod workers;

pub(crate) use self::source::ANSWER_AGE_MAX;
pub use self::source::{Answer, Password, ReadFailure, Snapshot, Source};

/// Calls the macro `$with` with all protocols. This list registers a protocol. The controller has a
/// module with the name of each entry, and an entry has up to three parts:
///
/// - `source`: the [`Source`] that is polled;
/// - `command`: the variant of [`Action`], and the type of its commands;
/// - `statistics`: the type in the controller's module that reads metrics of the servers.
#[macro_export]
macro_rules! for_each_protocol {
    ($with:ident) => {
        $with! {
            agents { source: AgentsSource, command: Agent(AgentTask), }
            cache_proxies { source: CacheProxiesSource, }
            checks { source: ChecksSource, }
            denied_port { source: DeniedPort, }
            job_queues { source: JobQueuesSource, }
            kafka { source: KafkaSource, command: Kafka(KafkaTask), }
            mongodb { source: MongoDbSource, command: MongoDb(MongoDbTask), statistics: Members, }
            postgres { statistics: Databases, }
            rabbitmq { source: RabbitMqSource, command: RabbitMq(RabbitMqTask), }
            replicated { source: ReplicatedSource, command: Replicated(ReplicatedTask), }
            valkey { source: ValkeySource, command: Valkey(ValkeyTask), statistics: Nodes, }
            workers { source: WorkersSource, }
        }
    };
}

macro_rules! types {
    ($($name:ident {
        $(source: $source:ident,)?
        $(command: $variant:ident($task:ident),)?
        $(statistics: $statistics:ident,)?
    })*) => {
        /// Everything that an object needs to have polled.
        #[derive(Clone, Debug, Default, PartialEq, Eq)]
        pub struct Sources {
            $($(pub $name: Option<crate::$source>,)?)*
        }

        /// Last state of each source. `None` before the first poll has ended.
        #[derive(Clone, Debug, Default, PartialEq)]
        pub struct Snapshots {
            $($(pub $name: Option<Snapshot<<crate::$source as Source>::Reading>>,)?)*
        }

        /// A command for a data service.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Action {
            $($($variant(Box<crate::$task>),)?)*
        }
    };
}

for_each_protocol!(types);
