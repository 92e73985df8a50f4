//! The Secret with which the pods of a database recognise each other: a certificate with its own
//! authority, and for PostgreSQL the passwords of the standbys and of the agents.
//!
//! Its entries are generated once. If it is deleted, the pods restart with new ones.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Secret;
use orlop_contract::mongodb::IDENTITY;
use orlop_contract::{
    backup::{AGENT_PASSWORD, AUTHORITY},
    postgres::{CERTIFICATE, PRIVATE_KEY, REPLICATION_PASSWORD},
};
use serde_json::{Value, json};

use crate::{
    Observed, Password,
    kube::stable::fingerprint,
    tier::{Tier, credentials},
};

const OF_CERTIFICATE: [&str; 3] = [AUTHORITY, CERTIFICATE, PRIVATE_KEY];

#[derive(Clone)]
pub(crate) struct Keys {
    /// Name of the Secret.
    pub(crate) name: String,
    entries: BTreeMap<&'static str, String>,
}

impl Keys {
    /// Reads the Secret `name`, and generates what is missing.
    pub(crate) fn of(owner: &Tier, name: String, observed: &Observed) -> Self {
        let passwords = [AGENT_PASSWORD, REPLICATION_PASSWORD];
        let passwords = passwords.map(|key| (key, password(owner, &name, key, observed)));
        let mut keys = Self::with_certificate(name, observed);
        keys.entries.extend(passwords);
        keys
    }

    /// Only the password of a backup server. In the Secret of the members of a MongoDB, it would restart them.
    pub(crate) fn of_agent(owner: &Tier, name: String, observed: &Observed) -> Self {
        Self {
            entries: [(
                AGENT_PASSWORD,
                password(owner, &name, AGENT_PASSWORD, observed),
            )]
            .into(),
            name,
        }
    }

    /// The keys of the members of a MongoDB, which need no passwords.
    pub(super) fn with_identity(name: String, observed: &Observed) -> Self {
        let mut keys = Self::with_certificate(name, observed);
        let parts = keys
            .entries
            .get(CERTIFICATE)
            .zip(keys.entries.get(PRIVATE_KEY));
        let identity = parts.map(|(certificate, key)| (IDENTITY, format!("{certificate}{key}")));
        keys.entries.extend(identity);
        keys
    }

    /// The certificate of the authority, and [`IDENTITY`]. `None` until the Secret `name` is stored.
    pub(super) fn stored_identity(name: &str, observed: &Observed) -> Option<(String, Password)> {
        let identity = Password::new(stored(name, IDENTITY, observed)?);
        Some((stored(name, AUTHORITY, observed)?, identity))
    }

    fn with_certificate(name: String, observed: &Observed) -> Self {
        let certificate = match &observed.certificate {
            Some(new) => [&new.authority, &new.certificate, new.key.reveal()]
                .map(|text| Some(text.to_owned())),
            None => OF_CERTIFICATE.map(|key| stored(&name, key, observed)),
        };
        let certificate = OF_CERTIFICATE.into_iter().zip(certificate);
        let certificate = certificate.filter_map(|(key, text)| Some((key, text?)));
        Self {
            entries: certificate.collect(),
            name,
        }
    }

    /// Host names for a new certificate of these Services, unless the Secret `name` has one.
    pub(crate) fn missing_certificate(
        owner: &Tier,
        name: &str,
        services: &[String],
        cluster_domain: &str,
        observed: &Observed,
    ) -> Option<Vec<String>> {
        let is_missing = |key: &&str| stored(name, key, observed).is_none();
        let namespace = &owner.namespace;
        let hosts = services.iter().flat_map(|service| {
            [
                owner.host(service, cluster_domain),
                format!("{service}.{namespace}.svc"),
                format!("{service}.{namespace}"),
                service.clone(),
            ]
        });
        // For a port that `kubectl port-forward` has opened.
        let hosts = hosts.chain(["localhost".to_owned()]);
        OF_CERTIFICATE
            .iter()
            .any(is_missing)
            .then(|| hosts.collect())
    }

    /// `None` until the Secret `name` is stored.
    pub(crate) fn agent_password(name: &str, observed: &Observed) -> Option<Password> {
        stored(name, AGENT_PASSWORD, observed).map(Password::new)
    }

    pub(crate) fn authority(&self) -> Option<&String> {
        self.entries.get(AUTHORITY)
    }

    /// Changes with the keys and with `other`. The keys are long and random, so the result does not
    /// help to guess a short passphrase in `other`.
    pub(crate) fn fingerprint(&self, other: &Value) -> String {
        fingerprint(&json!([self.entries, other]))
    }

    pub(crate) fn secret(&self, owner: &Tier) -> Secret {
        Secret {
            metadata: owner.metadata_beside_data(self.name.clone()),
            type_: Some("Opaque".to_owned()),
            data: Some(credentials::bytes(self.entries.clone())),
            ..Secret::default()
        }
    }
}

fn password(owner: &Tier, name: &str, key: &str, observed: &Observed) -> String {
    stored(name, key, observed)
        .unwrap_or_else(|| credentials::generate(&observed.entropy, owner, key))
}

fn stored(name: &str, key: &str, observed: &Observed) -> Option<String> {
    credentials::text(observed.secret(name)?, key)
}
