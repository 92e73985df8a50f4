//! The local Kubernetes with three zones. Each zone is one node in a network namespace of its own. All
//! files are below `target/cluster`.

mod addresses;
mod bootstrap;
mod cgroup;
mod components;
mod config;
mod device_socket;
mod evidence;
mod files;
pub(crate) mod images;
mod layout;
mod leftovers;
mod lifecycle;
mod like;
mod liveness;
mod mounts;
mod network;
pub(crate) mod packages;
mod pki;
mod process;
mod proxy;
mod record;
mod registry;
mod sysctl;
pub(crate) mod zone;

pub(crate) use layout::{Layout, Node};
pub(crate) use lifecycle::{down, up};
pub(crate) use like::imitate;
pub(crate) use process::{Launch, launch};
pub(crate) use proxy::proxy_exceptions;
pub(crate) use registry::{Registry, registry};
