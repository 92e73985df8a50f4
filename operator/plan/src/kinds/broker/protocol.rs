//! How the operator polls a broker and sends commands to it.

use super::{Action, BrokerReading};
use crate::{Password, Source};

/// The management interface of a broker.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RabbitMqSource {
    /// DNS name or IP address.
    pub host: String,
    pub port: u16,
    pub vhost: String,
    pub user: String,
    pub password: Password,
}

impl Source for RabbitMqSource {
    type Reading = BrokerReading;
}

/// A command for a broker.
#[derive(Clone, Debug, PartialEq)]
pub struct RabbitMqTask {
    pub source: RabbitMqSource,
    pub action: Action,
}
