//! An external PostgreSQL, of which Orlop only copies the binding.

use orlop_contract::{backup::AUTHORITY, postgres::PORT};
use orlop_crds::{BindingReference, DatabaseTierStatus, Fix, Reason};

use super::{
    Names,
    binding::{self, BINDING, Entries},
};
use crate::{
    Kind, ObjectName, Observed, Readiness, Report, Writes,
    diagnosis::Cause,
    isolation::Peer,
    program::bindings::READ_URI,
    tier::{Tier, credentials, external},
};

/// The keys of the Service Binding specification, and `database`.
const REQUIRED: [&str; 7] = [
    "type", "host", "port", "database", "username", "password", "uri",
];
const OPTIONAL: [&str; 3] = ["provider", AUTHORITY, READ_URI];

pub(crate) fn plan(
    tier: &Tier,
    secret_name: &str,
    recorded: Option<&DatabaseTierStatus>,
    observed: &Observed,
) -> Report<DatabaseTierStatus> {
    let mut status = DatabaseTierStatus {
        binding: Some(BindingReference::of(&tier.name)),
        flows: external::flows(&Peer::Clients, tier, (&["uri", READ_URI], PORT), observed),
        ..DatabaseTierStatus::default()
    };
    let (objects, readiness) = match entries(secret_name, observed) {
        Ok(entries) => {
            let entry = |key| entries.get(key).map_or_default(String::as_str);
            let endpoint = binding::endpoint(entry("host"), entry("port"), entry("database"));
            status.endpoint = Some(endpoint);
            let read_uri = entries.get(READ_URI).or(entries.get("uri"));
            let read_uri = read_uri.cloned().unwrap_or_default();
            let message = format!("the binding follows Secret '{secret_name}'");
            let secrets = binding::secrets(tier, entries, read_uri);
            (secrets.into(), Readiness::available(message))
        }
        Err(message) => {
            let reason = Reason::ConfigMissing;
            let secret = ObjectName::new(Kind::Secret, secret_name);
            let cause = Cause::new(reason, message)
                .at(&tier.component, &secret)
                .with_fix(
                    Fix::outside("create what is missing, or correct `external.secretName`")
                        .with_field("spec.external.secretName"),
                );
            (Vec::new(), cause.into())
        }
    };
    // An incomplete Secret does not delete the existing binding.
    let keep = [tier.object_name(BINDING), Names(&tier.name).variables()];
    let keep = keep.map(|name| ObjectName::new(Kind::Secret, &name));
    let writes = Writes::new(objects, keep, recorded, observed);
    Report::new(status, readiness, writes)
}

/// # Errors
/// What is wrong with the Secret.
fn entries(secret_name: &str, observed: &Observed) -> Result<Entries, String> {
    if let Some(problem) = credentials::lack(secret_name, &REQUIRED, observed) {
        return Err(problem);
    }
    let entry = |key| Some((key, credentials::text(observed.secret(secret_name)?, key)?));
    let keys = REQUIRED.into_iter().chain(OPTIONAL);
    Ok(keys.filter_map(entry).collect())
}
