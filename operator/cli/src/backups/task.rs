//! Creates a Backup or a Restore, and waits for its end.

use std::{
    pin::pin,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use jiff::Timestamp;
use kube::api::PostParams;
use orlop_crds::Reason;
use serde::Serialize;
use tokio::signal::ctrl_c;

use crate::{
    Failure,
    apply::FIELD_MANAGER,
    cluster::Cluster,
    object::StoredObject,
    report::STALL_LIMIT,
    target::{Target, TargetKind},
    terminal::printable,
};

/// Longest name of an object of Orlop.
const NAME_CHARS_MAX: usize = 52;

/// `shop-db-backup-20260301-133000`. The time makes it new, because a Restore runs once for each name.
pub(super) fn default_name(subject: &str, verb: &str, now: Timestamp) -> String {
    let end = format!("-{verb}-{}", now.strftime("%Y%m%d-%H%M%S"));
    let start: String = subject.chars().take(NAME_CHARS_MAX - end.len()).collect();
    start.replace('.', "-") + &end
}

pub(super) async fn create<K: TargetKind + Serialize>(
    object: &K,
    cluster: &Cluster,
) -> Result<Target<K>, Failure> {
    let failed = || format!("failed to create the {}", K::KIND);
    let object = serde_json::to_value(object).and_then(serde_json::from_value);
    let params = PostParams {
        field_manager: Some(FIELD_MANAGER.to_owned()),
        ..PostParams::default()
    };
    let api = cluster.api(K::KIND, cluster.namespace());
    let created = match api.create(&params, &object.with_context(failed)?).await {
        Err(kube::Error::Api(status)) if status.is_already_exists() => {
            let message = format!("{}: choose another `--name`", status.message);
            return Err(Failure::Unfit(message));
        }
        created => StoredObject::new(K::KIND, created.with_context(failed)?)?,
    };
    Ok(K::target(&created).with_context(failed)?)
}

/// Shows the progress. Returns the last state when the object is ready, waiting does not help, the
/// time is over, or the user presses Ctrl-C. `selector` finds the pod that does the work.
pub(super) async fn wait<K: TargetKind>(
    mut task: Target<K>,
    selector: &str,
    timeout: Duration,
    cluster: &Cluster,
) -> anyhow::Result<Target<K>> {
    eprintln!("{} created in {}", task.title(), cluster.namespace());
    let began = Instant::now();
    let (mut progressed, mut shown) = (began, task.report.message.clone());
    let mut interrupt = pin!(ctrl_c());
    let mut figures = Box::pin(super::progress::show(selector, cluster));
    loop {
        task = tokio::select! {
            never = &mut figures => match never {},
            next = task.next(cluster) => next?,
            signal = &mut interrupt => {
                signal.context("failed to wait for Ctrl-C")?;
                return Ok(task);
            }
        };
        let report = &task.report;
        // The operator waits for a missing object, but here it is a wrong name.
        if !report.stalled && report.known_reason() != Some(Reason::DependencyMissing) {
            progressed = Instant::now();
        }
        let is_hopeless = report.has_failed() || progressed.elapsed() >= STALL_LIMIT;
        if report.ready || is_hopeless || began.elapsed() >= timeout {
            return Ok(task);
        }
        if report.message != shown {
            let detail = report.cause.as_ref().map(|cause| &cause.detail);
            eprintln!("  {}", printable(detail.unwrap_or(&report.message)));
            shown.clone_from(&report.message);
        }
    }
}

/// The failure of a task that is not ready. `outlook`: what happens to it now.
pub(super) fn not_ready<K: TargetKind>(task: &Target<K>, outlook: &str) -> Failure {
    let (title, report) = (task.title(), &task.report);
    let message = printable(&report.message);
    let reason = &report.reason;
    Failure::NotReady(format!(
        "{title} is not complete: {reason}\n  {message}\n{outlook}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_default_name_has_the_time_and_is_never_too_long() {
        let now = "2026-03-01T13:30:00Z".parse().unwrap();
        let name = default_name("shop-db", "backup", now);
        assert_eq!(name, "shop-db-backup-20260301-133000");
        let name = default_name(&"x".repeat(NAME_CHARS_MAX), "restore", now);
        assert_eq!(name.len(), NAME_CHARS_MAX);
    }
}
