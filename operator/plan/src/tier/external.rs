//! The binding of a data service that runs elsewhere. It is a copy of some keys of the user's Secret.

use std::collections::BTreeMap;

use orlop_crds::{BindingReference, Fix, Flow, Reason, RootCause};

use super::{Tier, credentials};
use crate::{
    Kind, ObjectName, Observed,
    diagnosis::Cause,
    isolation::{Peer, flows::to_servers},
};

pub(crate) type Entries = BTreeMap<&'static str, String>;

/// Key of the certificate of a private authority.
pub(crate) const AUTHORITY: &str = "ca.crt";

/// The keys of the user's Secret. `complete` checks the values and adds those that follow from them.
///
/// # Errors
/// What is wrong with the Secret.
pub(crate) fn entries(
    (tier, observed): (&Tier, &Observed),
    secret: &str,
    (required, optional): (&[&'static str], &[&'static str]),
    complete: impl FnOnce(Entries) -> Result<Entries, String>,
) -> Result<Entries, RootCause> {
    let entries = if let Some(problem) = credentials::lack(secret, required, observed) {
        Err(problem)
    } else {
        // `kubectl create secret --from-file` keeps the line break at the end of a file.
        let entry = |key: &&'static str| {
            let text = credentials::text(observed.secret(secret)?, key)?;
            let text = text
                .trim_start_matches('\u{feff}')
                .trim_end_matches(['\r', '\n']);
            Some((*key, text.to_owned()))
        };
        let keys = required.iter().chain(optional).chain(&[AUTHORITY]);
        complete(keys.filter_map(entry).collect())
    };
    entries.map_err(|message| {
        let (reason, secret) = (Reason::ConfigMissing, ObjectName::new(Kind::Secret, secret));
        Cause::new(reason, message)
            .at(&tier.component, &secret)
            .with_fix(
                Fix::outside("correct the Secret, or `external.secretName`")
                    .with_field("spec.external.secretName"),
            )
    })
}

/// The flows to the servers in the URLs of the stored binding. It stays while the user's Secret is
/// incomplete, and so its clients go on. `default` is the port for a URL without one.
pub(crate) fn flows(
    from: &Peer,
    tier: &Tier,
    (keys, default): (&[&str], u16),
    observed: &Observed,
) -> Vec<Flow> {
    let binding = observed.secret(&BindingReference::of(&tier.name).name);
    let urls = keys
        .iter()
        .filter_map(|key| credentials::text(binding?, key));
    let mut all: Vec<_> = urls
        .flat_map(|url| to_servers(from, (&url, Some(default)), &tier.namespace))
        .collect();
    all.sort();
    all.dedup();
    all
}
