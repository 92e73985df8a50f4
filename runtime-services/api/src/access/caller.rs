//! The sender of a request.

use std::{collections::BTreeMap, sync::Arc};

use orlop_contract::types::{ANONYMOUS, AUTHENTICATED};
use serde_json::Value as Json;

/// Sender of a request. The default has no token.
#[derive(Clone, Debug, Default)]
pub(crate) struct Caller(Option<Arc<Identity>>);

/// Content of a verified token.
#[derive(Debug, Default)]
pub(crate) struct Identity {
    /// The claim `sub`, after the prefix of its issuer. It is unique among all issuers.
    pub(crate) subject: String,
    pub(crate) roles: Vec<String>,
    /// The claims that the declared types name.
    pub(crate) claims: BTreeMap<String, Json>,
    /// Session of one of the API's own users.
    pub(crate) session: Option<uuid::Uuid>,
}

impl Caller {
    pub(crate) fn new(identity: Identity) -> Self {
        Self(Some(Arc::new(identity)))
    }

    /// The API itself, when it creates the first administrator.
    pub(crate) fn server(roles: Vec<String>) -> Self {
        Self::new(Identity {
            roles,
            ..Identity::default()
        })
    }

    /// A token without a subject is refused, so no client looks like this.
    pub(super) fn is_server(&self) -> bool {
        self.identity()
            .is_some_and(|identity| identity.subject.is_empty())
    }

    pub(crate) fn identity(&self) -> Option<&Identity> {
        self.0.as_deref()
    }

    pub(crate) fn has_role(&self, role: &str) -> bool {
        let has = |it: &Identity| role == AUTHENTICATED || it.roles.iter().any(|own| own == role);
        role == ANONYMOUS || self.identity().is_some_and(has)
    }

    pub(crate) fn has_any(&self, roles: &[String]) -> bool {
        roles.iter().any(|role| self.has_role(role))
    }

    pub(super) fn claim(&self, name: &str) -> Option<&Json> {
        self.identity()?.claims.get(name)
    }
}
