//! Certificates of the edge.
//!
//! The pods never read the Secrets of the user. They read a copy with the certificates that have
//! passed the checks. While a Secret is missing or invalid, its last good certificate is taken from
//! the previous copy. Without one it is left out, so that the other hosts and HTTP work. An issuer
//! may need HTTP to create the Secret.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{ByteString, api::core::v1::Secret, apimachinery::pkg::apis::meta::v1::Time};
use orlop_crds::{
    Reason,
    app_platform::CertificateStatus,
    edge::{Edge, EdgeTls},
};
use serde_json::json;

use crate::{
    Observed,
    certificate::{KEYS, Pair, missing, of_secret, out_of_time, read},
    diagnosis::Cause,
    kube::stable::{self, whole_second},
};

/// The warning begins this long before a certificate expires, but not before the last quarter of its
/// lifetime. cert-manager and certbot renew a certificate when a third is left.
const WARNING_MAX: SignedDuration = SignedDuration::from_hours(21 * 24);

pub(crate) fn names(edge: &Edge) -> Vec<String> {
    let names = edge.tls.iter().map(|it| it.secret_name.clone());
    names.collect()
}

/// Key of a file in the copy.
pub(crate) fn copied_key(tls: &EdgeTls, key: &str) -> String {
    let [name, hosts] = fingerprints(tls);
    format!("{name}-{hosts}-{key}")
}

/// Fingerprints of the Secret's name, which can be too long for a key, and of the hosts.
fn fingerprints(EdgeTls { hosts, secret_name }: &EdgeTls) -> [String; 2] {
    [json!(secret_name), json!(hosts)].map(|it| stable::fingerprint(&it))
}

/// The copied certificate of the same Secret, or else of the same hosts. The hosts may have got
/// another Secret, which its issuer has not created yet.
fn last_good(tls: &EdgeTls, copies: &[&Secret]) -> Option<Pair> {
    let find = |fingerprint: &str, copy: &Secret| {
        let [chain, key] = KEYS.map(|key| {
            let mut files = copy.data.iter().flatten();
            files.find(|(name, _)| name.contains(fingerprint) && name.ends_with(key))
        });
        Pair::read(&chain?.1.0, &key?.1.0).ok()
    };
    let mut fingerprints = fingerprints(tls).into_iter();
    fingerprints.find_map(|it| copies.iter().find_map(|copy| find(&it, copy)))
}

/// The certificates of `edge.tls`, in the same order.
pub(crate) struct Certificates<'a>(Vec<Certificate<'a>>);

struct Certificate<'a> {
    declared: &'a EdgeTls,
    served: Option<Pair>,
    /// What is wrong with the Secret.
    problem: Option<Cause>,
}

impl<'a> Certificates<'a> {
    /// `copies`: names of the earlier copies, the newest first.
    pub(crate) fn new(
        edge: &'a Edge,
        copies: &[String],
        observed: &Observed,
        now: Timestamp,
    ) -> Self {
        let copies = copies.iter().filter_map(|name| observed.secret(name));
        let copies: Vec<_> = copies.collect();
        let certificates = edge.tls.iter();
        let certificates = certificates.map(|it| Certificate::new(it, &copies, observed, now));
        Self(certificates.collect())
    }

    /// The certificates that nginx uses. `with_missing` adds those whose Secret does not exist.
    pub(crate) fn tls(&self, with_missing: bool) -> Vec<EdgeTls> {
        let is_missing = |cause: &Cause| with_missing && cause.reason == Reason::ConfigMissing;
        let all = self.0.iter();
        let used = all.filter(|it| it.served.is_some() || it.problem.iter().any(is_missing));
        used.map(|it| it.declared.clone()).collect()
    }

    /// Data of the copy.
    pub(crate) fn files(&self) -> BTreeMap<String, ByteString> {
        let files = self.served().flat_map(|(tls, pair)| {
            let files = KEYS.into_iter().zip([&pair.chain, &pair.key]);
            files.map(|(key, text)| (copied_key(tls, key), ByteString(text.clone().into())))
        });
        files.collect()
    }

    /// The most severe problem of a Secret.
    pub(crate) fn problem(&self) -> Option<Cause> {
        let problems = self.0.iter().filter_map(|it| it.problem.clone());
        problems.min_by_key(|cause| cause.reason)
    }

    /// The certificate that expires first, if it should have been renewed.
    pub(crate) fn warning(&self, now: Timestamp) -> Option<Cause> {
        let due = self.served().filter(|(_, pair)| renew_by(pair) <= now);
        let (tls, pair) = due.min_by_key(|(_, pair)| pair.not_after)?;
        let (name, end) = (&tls.secret_name, pair.not_after);
        Some(Cause::new(
            Reason::CertificateExpiring,
            format!("the certificate in Secret '{name}' of `edge.tls` expires at {end}"),
        ))
    }

    pub(crate) fn status(&self) -> Vec<CertificateStatus> {
        let status = self.served().map(|(tls, pair)| CertificateStatus {
            secret_name: tls.secret_name.clone(),
            expires_at: Time(pair.not_after),
            renew_by: Time(renew_by(pair)),
        });
        status.collect()
    }

    fn served(&self) -> impl Iterator<Item = (&EdgeTls, &Pair)> {
        let all = self.0.iter();
        all.filter_map(|it| Some((it.declared, it.served.as_ref()?)))
    }
}

impl<'a> Certificate<'a> {
    fn new(declared: &'a EdgeTls, copies: &[&Secret], observed: &Observed, now: Timestamp) -> Self {
        let name = &declared.secret_name;
        let found = observed
            .secret(name)
            .ok_or_else(|| missing("does not exist".to_owned()));
        let (stored, problem) = match found.and_then(read) {
            Ok(pair) => (Some(pair.clone()), out_of_time(&pair, now)),
            Err(problem) => (None, Some(problem)),
        };
        // nginx starts with an expired certificate, so that one only gives way to a valid one.
        let is_better = |last: &Pair| stored.is_none() || out_of_time(last, now).is_none();
        let last = problem.as_ref().and_then(|_| last_good(declared, copies));
        let last = last.filter(is_better);
        let remark = last.as_ref().map(|last| {
            let end = last.not_after;
            format!(", so the edge keeps its last good certificate, which is valid until {end}")
        });
        let remark = remark.unwrap_or_default();
        let problem = problem.map(|cause| {
            of_secret(cause, name, "edge.tls").reworded(|message| format!("{message}{remark}"))
        });
        Self {
            declared,
            served: last.or(stored),
            problem,
        }
    }
}

fn renew_by(pair: &Pair) -> Timestamp {
    let lifetime = pair.not_after.duration_since(pair.not_before);
    let time = pair.not_after.checked_sub(WARNING_MAX.min(lifetime / 4));
    whole_second(time.unwrap_or(pair.not_after))
}
