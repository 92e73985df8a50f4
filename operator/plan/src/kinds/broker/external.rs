//! The binding of a broker that runs elsewhere. It is a copy of some keys of the user's Secret.

use std::collections::BTreeMap;

use orlop_crds::{Reason, RootCause};

use super::status::Pass;
use crate::{Kind, ObjectName, kinds::tier::credentials, kube::diagnosis::Cause};

pub(super) type Entries = BTreeMap<&'static str, String>;

/// Key of the certificate of a private authority.
pub(super) const AUTHORITY: &str = "ca.crt";

/// The keys of the user's Secret. `complete` checks the values and adds those that follow from them.
///
/// # Errors
/// What is wrong with the Secret.
pub(super) fn entries(
    pass: Pass<'_>,
    secret: &str,
    (required, optional): (&[&'static str], &[&'static str]),
    complete: impl FnOnce(Entries) -> Result<Entries, String>,
) -> Result<Entries, RootCause> {
    let entries = if let Some(problem) = credentials::lack(secret, required, pass.observed) {
        Err(problem)
    } else {
        // `kubectl create secret --from-file` keeps the line break at the end of a file.
        let entry = |key: &&'static str| {
            let text = credentials::text(pass.observed.secret(secret)?, key)?;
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
            ..Cause { reason, message }.at(&pass.broker.tier.component, &secret)
        }
    })
}
