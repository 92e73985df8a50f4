//! The Kubernetes side of the operator. It decides nothing: all decisions are in `orlop-plan`.
//!
//! 1. [Watches](informers) keep objects in memory and put the objects that a change affects into
//!    the [queues](queue).
//! 2. A [controller] for each kind takes an object from its queue, [observes](observe) what the
//!    plan needs, also [what no watch reports](unwatched), [applies](apply) the planned writes and [reports](report) the status.
//! 3. [Pollers](pollers) read the state of data services in the background, over their
//!    [protocols].

mod api_error;
mod apply;
mod args;
mod certificate;
mod client;
mod cluster;
mod controller;
mod error_chain;
mod events;
mod expectation;
#[cfg(test)]
mod fake_api_server;
mod gauges;
mod http_client;
mod informers;
mod kept_connections;
mod key;
mod kinds;
mod lease;
mod metrics;
mod observe;
mod operator;
mod overload;
mod pollers;
mod protocols;
mod queue;
mod rate_limit;
mod release_metrics;
mod report;
mod statistics;
mod untyped;
mod unwatched;

pub use args::Args;
pub use operator::Operator;
