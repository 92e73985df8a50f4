//! Credentials of a tier. They are generated once and kept as long as the data.
//!
//! The Secret `<tier>-auth` holds all credentials. It is immutable, because the data service has
//! stored them too. With `deletion: Keep` it has no owner reference, so that a tier that is created
//! again finds its data and its credentials. The Secret `<tier>-binding` holds the entries for the
//! tier's clients.
//!
//! If `<tier>-auth` is deleted, the clients' password is read from `<tier>-binding` and all others
//! are generated again. The pod template holds the fingerprint of the credentials, so the pods
//! restart and set the new ones.
//!
//! A kubelet keeps an immutable Secret as long as one of its pods refers to it, also after it was deleted and
//! created again. Of two nodes on one machine, each would restart with the old passwords that the other has kept
//! there. So after such a loss the pods read `<tier>-auth-copy`, which is not immutable.

use std::collections::BTreeMap;

use k8s_openapi::{
    ByteString,
    api::{apps::v1::StatefulSet, core::v1::Secret},
};
use serde_json::json;

use super::Tier;
use crate::{Entropy, Kind, Object, Observed, kube::stable::fingerprint};

/// One generated credential.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Credential {
    /// Its key in `<tier>-auth`.
    pub(crate) key: &'static str,
    /// Its key in `<tier>-binding`, if clients need it.
    pub(crate) published: Option<&'static str>,
}

/// All credentials of a tier by key.
#[derive(Clone, Debug)]
pub(crate) struct Credentials(BTreeMap<&'static str, String>);

impl Credentials {
    /// Reads the credentials from the tier's Secrets and generates those that are missing.
    pub(crate) fn of(tier: &Tier, wanted: &[Credential], observed: &Observed) -> Self {
        let auth = secret(&tier.auth_secret(), observed);
        let binding = secret(&tier.binding_secret(), observed);
        let value = |credential: &Credential| {
            let kept = auth.and_then(|secret| text(secret, credential.key));
            let published = || text(binding?, credential.published?);
            let generated = || generate(&observed.entropy, tier, credential.key);
            let value = kept.or_else(published).unwrap_or_else(generated);
            (credential.key, value)
        };
        Self(wanted.iter().map(value).collect())
    }

    /// Returns an empty string for a key that is not among the wanted credentials.
    pub(crate) fn get(&self, key: &str) -> &str {
        self.0.get(key).map_or_default(String::as_str)
    }

    /// Changes with any credential. It reveals none, because they are long and random.
    pub(crate) fn fingerprint(&self) -> String {
        fingerprint(&json!(self.0))
    }

    /// The Secrets of a tier whose pods read [`secret_of_pods`]. The copy comes first, because it tells later
    /// passes of the loss until a node has restarted.
    pub(crate) fn secrets(&self, tier: &Tier, observed: &Observed) -> Vec<Object> {
        let copy = needs_copy(tier, observed).then(|| Secret {
            metadata: tier.metadata(tier.auth_copy()),
            immutable: None,
            ..self.auth(tier)
        });
        copy.into_iter()
            .chain([self.auth(tier)])
            .map(Object::from)
            .collect()
    }

    /// The Secret `<tier>-auth`.
    pub(crate) fn auth(&self, tier: &Tier) -> Secret {
        Secret {
            metadata: tier.metadata_beside_data(tier.auth_secret()),
            immutable: Some(true),
            type_: Some("Opaque".to_owned()),
            data: Some(bytes(self.0.clone())),
            ..Secret::default()
        }
    }
}

/// Name of the Secret from which pods get the credentials.
pub(crate) fn secret_of_pods(tier: &Tier, observed: &Observed) -> String {
    if needs_copy(tier, observed) {
        tier.auth_copy()
    } else {
        tier.auth_secret()
    }
}

fn needs_copy(tier: &Tier, observed: &Observed) -> bool {
    let has_nodes = observed.stateful_pods().next().is_some();
    let is_lost = has_nodes && secret(&tier.auth_secret(), observed).is_none();
    let copy = tier.auth_copy();
    // A copy that was deleted returns, so that no node restarts.
    is_lost
        || secret(&copy, observed).is_some()
        || observed.stateful_sets().any(|set| reads(set, &copy))
}

fn reads(set: &StatefulSet, secret: &str) -> bool {
    let pod = set
        .spec
        .as_ref()
        .and_then(|spec| spec.template.spec.as_ref());
    let volumes = pod.iter().flat_map(|pod| &pod.volumes).flatten();
    let mounted = volumes.filter_map(|volume| volume.secret.as_ref()?.secret_name.as_ref());
    let containers = pod.iter().flat_map(|pod| &pod.containers);
    let variables = containers.flat_map(|container| &container.env).flatten();
    let keys =
        variables.filter_map(|variable| variable.value_from.as_ref()?.secret_key_ref.as_ref());
    mounted
        .chain(keys.map(|key| &key.name))
        .any(|name| name == secret)
}

/// The Secret `<tier>-binding`, as the Service Binding for Kubernetes specification 1.1 defines it:
/// the Secret's type contains the `type` entry.
pub(crate) fn binding(tier: &Tier, entries: BTreeMap<&'static str, String>) -> Secret {
    let kind = entries.get("type").map_or_default(String::as_str);
    Secret {
        metadata: tier.metadata(tier.binding_secret()),
        type_: Some(format!("servicebinding.io/{kind}")),
        data: Some(bytes(entries)),
        ..Secret::default()
    }
}

pub(crate) fn bytes(
    entries: impl IntoIterator<Item = (&'static str, String)>,
) -> BTreeMap<String, ByteString> {
    entries
        .into_iter()
        .map(|(key, value)| (key.to_owned(), ByteString(value.into_bytes())))
        .collect()
}

/// A Secret that belongs to the tier.
fn secret<'a>(name: &str, observed: &'a Observed) -> Option<&'a Secret> {
    match observed.get(Kind::Secret, name) {
        Some(Object::Secret(secret)) => Some(secret),
        _ => None,
    }
}

/// The value of a key, unless it is empty or not text.
pub(crate) fn text(secret: &Secret, key: &str) -> Option<String> {
    let bytes = secret.data.as_ref()?.get(key)?;
    let text = String::from_utf8(bytes.0.clone()).ok()?;
    (!text.is_empty()).then_some(text)
}

/// What is wrong with a user's Secret that must have these keys, as the end of a sentence about it.
pub(crate) fn lack(name: &str, keys: &[&str], observed: &Observed) -> Option<String> {
    let Some(secret) = observed.secret(name) else {
        return Some("does not exist".to_owned());
    };
    let missing = keys.iter().filter(|key| text(secret, key).is_none());
    let missing: Vec<_> = missing.map(|key| format!("'{key}'")).collect();
    (!missing.is_empty()).then(|| format!("has no {}", missing.join(", ")))
}

pub(crate) fn generate(entropy: &Entropy, tier: &Tier, key: &str) -> String {
    let (kind, namespace, name) = (tier.kind, &tier.namespace, &tier.name);
    entropy.password(&format!("{kind}/{namespace}/{name}/{key}"))
}

#[cfg(test)]
mod tests {
    use k8s_openapi::{api::core::v1::Pod, apimachinery::pkg::apis::meta::v1::ObjectMeta};
    use orlop_crds::tier::DeletionPolicy;

    use super::*;

    const WANTED: [Credential; 2] = [
        Credential {
            key: "admin-password",
            published: None,
        },
        Credential {
            key: "app-password",
            published: Some("password"),
        },
    ];

    fn tier(deletion: DeletionPolicy) -> Tier {
        let metadata = ObjectMeta {
            name: Some("broker".to_owned()),
            namespace: Some("test".to_owned()),
            uid: Some("uid-1".to_owned()),
            ..ObjectMeta::default()
        };
        Tier::new("BrokerTier", &metadata, deletion).unwrap()
    }

    fn observed(seed: u8, secrets: Vec<Secret>) -> Observed {
        Observed {
            children: secrets.into_iter().map(Object::from).collect(),
            entropy: Entropy::new([seed; 32]),
            ..Observed::default()
        }
    }

    fn published(credentials: &Credentials, tier: &Tier) -> Secret {
        let password = credentials.get("app-password").to_owned();
        binding(
            tier,
            BTreeMap::from([("type", "amqp".to_owned()), ("password", password)]),
        )
    }

    #[test]
    fn existing_credentials_are_kept() {
        let tier = tier(DeletionPolicy::Keep);
        let first = Credentials::of(&tier, &WANTED, &observed(1, Vec::new()));
        let auth = first.auth(&tier);
        let second = Credentials::of(&tier, &WANTED, &observed(2, vec![auth.clone()]));
        assert_eq!(second.auth(&tier), auth);
        assert_eq!(second.fingerprint(), first.fingerprint());
    }

    #[test]
    fn clients_keep_their_password_when_the_auth_secret_is_deleted() {
        let tier = tier(DeletionPolicy::Keep);
        let first = Credentials::of(&tier, &WANTED, &observed(1, Vec::new()));
        let binding = published(&first, &tier);
        let second = Credentials::of(&tier, &WANTED, &observed(2, vec![binding]));
        assert_eq!(second.get("app-password"), first.get("app-password"));
        assert_ne!(second.get("admin-password"), first.get("admin-password"));
        assert_ne!(second.fingerprint(), first.fingerprint());
    }

    #[test]
    fn pods_read_a_copy_once_the_secret_was_lost_while_they_ran() {
        let (tier, mut observed) = (tier(DeletionPolicy::Keep), observed(1, Vec::new()));
        // At first this pod is not a node.
        observed.pods = vec![Pod::default()];
        for name in ["broker-auth", "broker-auth-copy"] {
            observed.children.clear();
            assert_eq!(secret_of_pods(&tier, &observed), name);
            observed.children =
                Credentials::of(&tier, &WANTED, &observed).secrets(&tier, &observed);
            observed.pods[0].metadata.labels = Some(
                [(
                    crate::kube::labels::POD_NAME.to_owned(),
                    "broker-0".to_owned(),
                )]
                .into(),
            );
            assert_eq!(secret_of_pods(&tier, &observed), name);
        }
        let [auth, copy] =
            ["broker-auth", "broker-auth-copy"].map(|name| secret(name, &observed).unwrap());
        assert_eq!((&copy.data, copy.immutable), (&auth.data, None));
    }

    #[test]
    fn credentials_outlive_the_tier_unless_its_data_is_deleted() {
        for (deletion, is_owned) in [
            (DeletionPolicy::Keep, false),
            (DeletionPolicy::Delete, true),
        ] {
            let tier = tier(deletion);
            let credentials = Credentials::of(&tier, &WANTED, &observed(1, Vec::new()));
            let auth = credentials.auth(&tier);
            assert_eq!(auth.metadata.owner_references.is_some(), is_owned);
            assert!(
                published(&credentials, &tier)
                    .metadata
                    .owner_references
                    .is_some()
            );
        }
    }
}
