//! Kubernetes objects: their types, labels, metadata, pods, quotas and diagnosis.

pub(crate) mod certificate;
pub(crate) mod diagnosis;
pub mod labels;
pub(crate) mod metadata;
mod object;
pub mod owners;
pub(crate) mod pods;
pub(crate) mod quota;
pub(crate) mod termination_message;
pub(crate) mod text;

pub use metadata::Owner;
pub use object::{Kind, Object, ObjectName};
