//! Checks that the operator itself makes during a release: connections, HTTP requests and
//! Prometheus queries. The controller repeats them in the background and counts the results.

use std::{collections::BTreeMap, net::IpAddr, time::Duration};

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{
    pod::HttpHeader,
    release::{Check, PrometheusCheck},
};

/// All checks that an object needs now.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ChecksSource {
    pub requests: Vec<CheckRequest>,
}

impl crate::Source for ChecksSource {
    type Reading = CheckResults;
}

/// One check. Requests with the same `name` and `since` share their results.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CheckRequest {
    pub name: String,
    /// Earlier results do not count.
    pub since: Timestamp,
    pub interval: Duration,
    pub target: CheckTarget,
}

/// What a check tests.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CheckTarget {
    /// Opens this number of connections, one after another. Each must be answered, with any status.
    Connect { address: Address, times: u32 },
    /// Sends a GET request.
    Http {
        address: Address,
        headers: Vec<HttpHeader>,
        status: u16,
        /// Text that the response must contain.
        body: Option<String>,
        /// A slower answer is a bad one.
        timeout: Duration,
    },
    /// Sends an instant query, whose result must be one number from `min` to `max`.
    Prometheus {
        url: String,
        query: String,
        min: Option<String>,
        max: Option<String>,
    },
}

/// Address of an HTTP server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Address {
    pub ip: IpAddr,
    pub port: u16,
    /// Value of the header `Host`.
    pub host: String,
    /// Empty if the server does not speak HTTP. A connection is then enough.
    pub path: String,
}

/// Results of all checks of an object, by name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CheckResults {
    pub counts: BTreeMap<String, CheckCount>,
}

/// Counted results of one check.
#[derive(Clone, Debug, PartialEq)]
pub struct CheckCount {
    /// `since` of the request.
    pub since: Timestamp,
    /// Time of the last attempt.
    pub last_attempt: Timestamp,
    pub passed: u32,
    pub failed: u32,
    /// Attempts that could not ask. They say nothing about the revision.
    pub unreachable: u32,
    /// Result of the last attempt, unless it has passed.
    pub last: Option<CheckFailure>,
    /// Cause of the last attempt that got a bad answer.
    pub last_failure: Option<String>,
}

/// Why one attempt has not passed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckFailure {
    /// There was no connection, or Prometheus is not available. A NetworkPolicy looks the same as a
    /// closed port: some network plugins drop packets, and others refuse connections.
    Unreachable(String),
    /// The answer is bad, or the revision accepted the connection and gave none.
    Bad(String),
}

impl CheckCount {
    /// Why the last attempt could not ask. `None` if it could.
    pub(crate) fn why_unreachable(&self) -> Option<&str> {
        match &self.last {
            Some(CheckFailure::Unreachable(cause)) => Some(cause),
            _ => None,
        }
    }
}

impl CheckResults {
    /// Results of checks that were all made at the same time.
    #[must_use]
    pub fn of_round(
        time: Timestamp,
        results: Vec<(&CheckRequest, Result<(), CheckFailure>)>,
    ) -> Self {
        let counts = results.into_iter().map(|(request, result)| {
            let last_failure = match &result {
                Err(CheckFailure::Bad(cause)) => Some(cause.clone()),
                _ => None,
            };
            let count = CheckCount {
                since: request.since,
                last_attempt: time,
                passed: u32::from(result.is_ok()),
                failed: u32::from(last_failure.is_some()),
                unreachable: u32::from(matches!(result, Err(CheckFailure::Unreachable(_)))),
                last: result.err(),
                last_failure,
            };
            (request.name.clone(), count)
        });
        Self {
            counts: counts.collect(),
        }
    }

    /// Adds these results to earlier ones.
    #[must_use]
    pub fn following(self, earlier: Option<&Self>) -> Self {
        let mut all = earlier.cloned().unwrap_or_default();
        for (name, new) in self.counts {
            match all.counts.get_mut(&name) {
                Some(old) if old.since == new.since => {
                    old.last_attempt = new.last_attempt;
                    old.passed = old.passed.saturating_add(new.passed);
                    old.failed = old.failed.saturating_add(new.failed);
                    old.unreachable = old.unreachable.saturating_add(new.unreachable);
                    old.last = new.last;
                    old.last_failure = new.last_failure.or_else(|| old.last_failure.take());
                }
                _ => {
                    all.counts.insert(name, new);
                }
            }
        }
        all
    }

    /// Whether the check's interval is over.
    #[must_use]
    pub fn is_due(&self, request: &CheckRequest, now: Timestamp) -> bool {
        let interval = SignedDuration::try_from(request.interval).unwrap_or(SignedDuration::MAX);
        self.of(&request.name, request.since)
            .is_none_or(|count| now.duration_since(count.last_attempt) >= interval)
    }

    /// Results of the request with this name and `since`.
    #[must_use]
    pub fn of(&self, name: &str, since: Timestamp) -> Option<&CheckCount> {
        self.counts.get(name).filter(|count| count.since == since)
    }
}

/// The request for a declared check. `revision_address`: address of the new revision. The path of
/// the check replaces its path. `None` if the check is a Job, or needs an address that does not
/// exist yet.
pub(crate) fn request_for(
    check: &Check,
    revision_address: Option<Address>,
    revision: &str,
    since: Timestamp,
) -> Option<CheckRequest> {
    let target = match (&check.http, &check.prometheus) {
        (Some(http), _) => CheckTarget::Http {
            address: Address {
                path: http.path.clone(),
                ..revision_address?
            },
            headers: http.http_headers.clone(),
            status: u16::try_from(http.status()).ok()?,
            body: http.body.clone(),
            timeout: Duration::from_millis(http.timeout().as_millis()),
        },
        (
            None,
            Some(PrometheusCheck {
                url,
                query,
                min,
                max,
            }),
        ) => CheckTarget::Prometheus {
            url: url.clone(),
            query: query.replace("{{revision}}", revision),
            min: min.clone(),
            max: max.clone(),
        },
        (None, None) => return None,
    };
    Some(CheckRequest {
        name: check.name.clone(),
        since,
        interval: Duration::from_millis(check.interval().as_millis()),
        target,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn now() -> Timestamp {
        Timestamp::from_second(10).unwrap()
    }

    fn request(since: i64) -> CheckRequest {
        CheckRequest {
            name: "home".to_owned(),
            since: Timestamp::from_second(since).unwrap(),
            interval: Duration::from_secs(1),
            target: CheckTarget::Prometheus {
                url: "http://prometheus".to_owned(),
                query: "up".to_owned(),
                min: None,
                max: None,
            },
        }
    }

    #[test]
    fn a_check_runs_at_once_and_then_at_its_interval() {
        let request = request(1);
        assert!(CheckResults::default().is_due(&request, now()));
        let results = CheckResults::of_round(now(), vec![(&request, Ok(()))]);
        let later = |millis| now() + SignedDuration::from_millis(millis);
        assert!(!results.is_due(&request, later(999)));
        assert!(results.is_due(&request, later(1000)));
    }

    #[test]
    fn results_of_the_same_check_are_added_up() {
        let request = request(1);
        let passed = CheckResults::of_round(now(), vec![(&request, Ok(()))]);
        let bad = CheckFailure::Bad("500".to_owned());
        let failed = CheckResults::of_round(now(), vec![(&request, Err(bad))]);
        let both = failed.following(Some(&passed));
        let both = CheckResults::of_round(now(), vec![]).following(Some(&both));
        let count = both.of("home", request.since).unwrap();
        assert_eq!((count.passed, count.failed), (1, 1));
        assert_eq!(count.last_failure.as_deref(), Some("500"));
    }

    #[test]
    fn an_attempt_without_a_connection_is_no_failure() {
        let request = request(1);
        let refused = CheckFailure::Unreachable("refused".to_owned());
        let first = CheckResults::of_round(now(), vec![(&request, Err(refused))]);
        let count = first.of("home", request.since).unwrap();
        assert_eq!(
            (count.failed, count.why_unreachable()),
            (0, Some("refused"))
        );
        let both = CheckResults::of_round(now(), vec![(&request, Ok(()))]).following(Some(&first));
        let count = both.of("home", request.since).unwrap();
        assert_eq!((count.unreachable, count.why_unreachable()), (1, None));
    }

    #[test]
    fn results_from_before_since_do_not_count() {
        let (old, new) = (request(1), request(2));
        let before = CheckResults::of_round(now(), vec![(&old, Ok(()))]);
        assert_eq!(before.of("home", new.since), None);
        let after = CheckResults::of_round(now(), vec![(&new, Ok(()))]).following(Some(&before));
        assert_eq!(after.of("home", new.since).unwrap().passed, 1);
        assert_eq!(after.of("home", old.since), None);
    }
}
