//! The certificate of the proxy.
//!
//! Its pods read a copy of the user's Secret. While that Secret is missing or damaged, the copy keeps
//! the last good certificate, so that new pods can still start.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;

use super::proxy::{self, Proxy};
use crate::{
    Object, Observed,
    certificate::{self, KEYS, Pair},
    diagnosis::Cause,
    tier::{Tier, credentials, external::AUTHORITY},
};

/// The default has no certificate, like a cache without TLS.
#[derive(Default)]
pub(super) struct Certificate {
    pair: Option<Pair>,
    /// The issuer, which clients need if it is a private one.
    pub(super) authority: Option<String>,
    /// Whether the binding tells clients to use TLS.
    pub(super) is_published: bool,
    pub(super) problem: Option<Cause>,
}

pub(super) fn copy_name(tier: &Tier) -> String {
    tier.object_name("certificate")
}

/// Names of the Secrets to read.
pub(super) fn secrets(proxy: Option<&Proxy>) -> Vec<String> {
    let names = proxy.and_then(|it| Some([it.tls_secret.clone()?, copy_name(&it.tier)]));
    names.into_iter().flatten().collect()
}

impl Certificate {
    pub(super) fn of(proxy: Option<&Proxy>, observed: &Observed, now: Timestamp) -> Self {
        let Some((proxy, name)) = proxy.and_then(|it| Some((it, it.tls_secret.as_ref()?))) else {
            return Self::default();
        };
        let read = |name: &str| {
            let secret = observed
                .secret(name)
                .ok_or_else(|| certificate::missing("does not exist".to_owned()))?;
            Ok((
                certificate::read(secret)?,
                credentials::text(secret, AUTHORITY),
            ))
        };
        let (served, problem) = match read(name) {
            Ok((pair, authority)) => {
                let problem = certificate::out_of_time(&pair, now);
                (Some((pair, authority)), problem)
            }
            Err(problem) => (read(&copy_name(&proxy.tier)).ok(), Some(problem)),
        };
        let binding = observed.secret(&proxy.tier.binding_secret());
        let uri = binding.and_then(|binding| credentials::text(binding, "uri"));
        let (pair, authority) = served.unzip();
        Self {
            pair,
            authority: authority.flatten(),
            // The clients of an existing cache change over when all pods of the proxy can serve them.
            is_published: uri
                .is_none_or(|uri| uri.starts_with("rediss://") && uri.contains(&proxy.host))
                || proxy::is_rolled_out(proxy, observed),
            problem: problem.map(|cause| certificate::of_secret(cause, name, "proxy.tls")),
        }
    }

    pub(super) fn scheme(&self) -> &'static str {
        if self.is_published { "rediss" } else { "redis" }
    }

    /// The certificates in PEM, or nothing.
    pub(super) fn chain(&self) -> &str {
        self.pair.as_ref().map_or("", |pair| &pair.chain)
    }

    pub(super) fn copy(&self, tier: &Tier) -> Option<Object> {
        let pair = self.pair.clone()?;
        let files = KEYS.into_iter().zip([pair.chain, pair.key]);
        let authority = self.authority.clone().map(|it| (AUTHORITY, it));
        let secret = Secret {
            metadata: tier.metadata(copy_name(tier)),
            type_: Some("Opaque".to_owned()),
            data: Some(credentials::bytes(files.chain(authority))),
            ..Secret::default()
        };
        Some(secret.into())
    }
}
