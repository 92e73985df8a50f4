//! The operator's checks of new revisions, which run in the background.

use orlop_plan::{
    Answer, CheckRequest, Snapshot,
    check::{CheckFailure, CheckResults, CheckTarget},
};

use crate::{
    api_server::ApiServer,
    cluster::{at, network},
};

/// Requested checks of one object, with their results. A restart loses both.
#[derive(Clone, Debug, Default)]
pub(super) struct Checks {
    requests: Vec<CheckRequest>,
    results: CheckResults,
}

impl Checks {
    pub(super) fn request(&mut self, requests: Vec<CheckRequest>) {
        self.requests = requests;
    }

    pub(super) fn next_due(&self) -> Option<i64> {
        let due = self.requests.iter().map(|request| {
            let interval = i64::try_from(request.interval.as_millis()).unwrap();
            let count = self.results.of(&request.name, request.since);
            count.map_or(0, |count| count.last_attempt.as_millisecond() + interval)
        });
        due.min()
    }

    /// Makes all checks that are due. Returns whether there was one.
    pub(super) fn run(&mut self, api: &ApiServer, is_isolated: bool, now: i64) -> bool {
        let is_due = |request: &&CheckRequest| self.results.is_due(request, at(now));
        let due = self.requests.iter().filter(is_due);
        let results: Vec<_> = due
            .map(|request| (request, result(api, is_isolated, &request.target)))
            .collect();
        if results.is_empty() {
            return false;
        }
        self.results = CheckResults::of_round(at(now), results).following(Some(&self.results));
        true
    }

    pub(super) fn snapshot(&self, now: i64) -> Snapshot<CheckResults> {
        Snapshot {
            answer: Some(Answer {
                at: at(now),
                value: self.results.clone(),
            }),
            failure: None,
        }
    }
}

fn result(api: &ApiServer, is_isolated: bool, target: &CheckTarget) -> Result<(), CheckFailure> {
    match target {
        _ if is_isolated => Err(CheckFailure::Unreachable("no connection".to_owned())),
        CheckTarget::Connect { address, times: _ } => network::connect(api, &address.host),
        CheckTarget::Http { address, .. } => network::get(api, &address.host),
        CheckTarget::Prometheus { .. } => Ok(()),
    }
}
