//! Reads the certificate in a user's Secret, and says what is wrong with it. The edge and the proxy of a
//! cache both serve such certificates.

mod pair;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;
use orlop_crds::{Fix, Reason};

pub(crate) use self::pair::Pair;
use crate::diagnosis::Cause;

/// Keys of a Secret with a certificate.
pub(crate) const KEYS: [&str; 2] = ["tls.crt", "tls.key"];
/// The clock of an issuer may be ahead by this time.
const CLOCK_SKEW_MAX: SignedDuration = SignedDuration::from_mins(5);

pub(crate) fn read(secret: &Secret) -> Result<Pair, Cause> {
    let [chain, key] = KEYS.map(|key| {
        let file = secret.data.as_ref().and_then(|data| data.get(key));
        file.ok_or_else(|| missing(format!("has no key '{key}'")))
    });
    Pair::read(&chain?.0, &key?.0).map_err(invalid)
}

pub(crate) fn out_of_time(pair: &Pair, now: Timestamp) -> Option<Cause> {
    let (begin, end) = (pair.not_before, pair.not_after);
    let message = if end < now {
        format!("has a certificate that has expired at {end}")
    } else if begin.duration_since(now) > CLOCK_SKEW_MAX {
        format!("has a certificate that is not valid before {begin}")
    } else {
        return None;
    };
    Some(invalid(message))
}

/// Names the Secret that has the problem, and the field that refers to it.
pub(crate) fn of_secret(cause: Cause, name: &str, field: &str) -> Cause {
    let fix = Fix::from(cause.reason)
        .with_field(format!("spec.{field}"))
        .with_value(name);
    cause
        .with_fix(fix)
        .reworded(|message| format!("Secret '{name}' of `{field}` {message}"))
}

pub(crate) fn missing(message: String) -> Cause {
    let reason = Reason::ConfigMissing;
    Cause::new(reason, message)
}

fn invalid(message: String) -> Cause {
    let reason = Reason::CertificateInvalid;
    Cause::new(reason, message)
}
