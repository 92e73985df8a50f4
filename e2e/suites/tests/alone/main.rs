//! Tests that run one by one, because they disturb the whole cluster or measure it.

mod brokers;
mod caches;
mod causes;
mod clusters;
mod databases;
mod documents;
mod environments;
mod fleet;
mod killed_operator;
mod lost_zone;
mod many_applications;
mod monitoring;
mod resharding;
mod sizes;
mod unreachable_api_server;
mod upgrade;
