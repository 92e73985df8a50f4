//! The list of the protocols over which the operator reaches data services and pods, and the types
//! that have one part for each of them.

use crate::{Snapshot, Source};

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
            cache_proxies { source: CacheProxiesSource, }
            checks { source: ChecksSource, }
            denied_port { source: DeniedPort, }
            kafka { source: KafkaSource, command: Kafka(KafkaTask), }
            mongodb { source: MongoDbSource, command: MongoDb(MongoDbTask), statistics: Members, }
            postgres { source: PostgresSource, command: Postgres(PostgresTask), statistics: Databases, }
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
