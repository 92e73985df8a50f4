//! The binding of a broker or a cache that runs elsewhere. It is a copy of some keys of the user's Secret.

use std::collections::BTreeMap;

use orlop_crds::{Reason, RootCause};

use super::{Tier, credentials};
use crate::{Kind, ObjectName, Observed, kube::diagnosis::Cause};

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
        RootCause {
            fix: "correct the Secret, or `external.secretName`".to_owned(),
            ..Cause { reason, message }.at(&tier.component, &secret)
        }
    })
}
