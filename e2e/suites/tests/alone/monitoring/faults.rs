//! Faults, and the alerts that belong to them.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use orlop_suites::{OPERATOR_NAMESPACE, TestNamespace, WAIT_MAX, eventually, figure_seconds};
use tokio::time::Instant;

use super::prometheus::Prometheus;

pub(super) struct Fault {
    name: &'static str,
    pub(super) fires: &'static [&'static str],
    /// Alerts of consequences that last long enough in some runs. All others must not fire.
    may_fire: &'static [&'static str],
}

pub(super) const ALL: [Fault; 17] = [
    DATABASE,
    STANDBY,
    REPLAY,
    STORE,
    VOLUME,
    QUERIES,
    CACHE,
    BROKER,
    SERVICE,
    HANDLER,
    JOBS,
    GATE,
    CHECK,
    WRITES,
    OPERATOR,
    MEMORY,
    CERTIFICATE,
];

const NOT_READY: &str = "OrlopApplicationNotReady";

pub(super) const DATABASE: Fault = Fault {
    name: "stopped-database",
    // The state of the cache is in the database.
    fires: &[
        "OrlopPrimaryMissing",
        "OrlopApiErrors",
        "OrlopCacheBypassed",
        "OrlopTargetDown",
        NOT_READY,
    ],
    // An event that is in the outbox when the database stops waits until it continues.
    may_fire: &["OrlopApiSlow", "OrlopEventsDelayed"],
};
pub(super) const STANDBY: Fault = Fault {
    name: "stopped-standby",
    fires: &["OrlopStandbyMissing", "OrlopTargetDown", NOT_READY],
    may_fire: &[],
};
pub(super) const REPLAY: Fault = Fault {
    name: "paused-replay",
    fires: &["OrlopStandbyLagging"],
    may_fire: &[],
};
pub(super) const STORE: Fault = Fault {
    name: "stopped-backup-server",
    fires: &[
        "OrlopArchiveFailing",
        "OrlopDataNotProtected",
        "OrlopTargetDown",
    ],
    may_fire: &[],
};
pub(super) const VOLUME: Fault = Fault {
    name: "nearly-full-volume",
    fires: &["OrlopDatabaseVolumeNearlyFull"],
    may_fire: &[],
};
pub(super) const QUERIES: Fault = Fault {
    name: "slow-queries",
    fires: &["OrlopApiSlow"],
    may_fire: &[],
};
pub(super) const CACHE: Fault = Fault {
    name: "stopped-cache",
    fires: &["OrlopCacheBypassed", NOT_READY],
    may_fire: &[],
};
pub(super) const BROKER: Fault = Fault {
    name: "stopped-broker",
    fires: &["OrlopEventsDelayed", "OrlopTargetDown", NOT_READY],
    may_fire: &[],
};
pub(super) const SERVICE: Fault = Fault {
    name: "stopped-service",
    fires: &["OrlopEdgeErrors", NOT_READY],
    may_fire: &[],
};
pub(super) const HANDLER: Fault = Fault {
    name: "unavailable-handler",
    fires: &["OrlopQueueBacklog"],
    may_fire: &[NOT_READY],
};
pub(super) const JOBS: Fault = Fault {
    name: "rejected-jobs",
    fires: &["OrlopDeadLetters"],
    may_fire: &[NOT_READY],
};
pub(super) const GATE: Fault = Fault {
    name: "missing-promotion",
    fires: &["OrlopReleaseSlow"],
    may_fire: &[],
};
pub(super) const CHECK: Fault = Fault {
    name: "failed-check",
    fires: &["OrlopReleaseHeld"],
    may_fire: &[],
};
pub(super) const WRITES: Fault = Fault {
    name: "rejected-writes",
    fires: &["OrlopReconcileFailing", NOT_READY],
    may_fire: &[],
};
pub(super) const OPERATOR: Fault = Fault {
    name: "stopped-operator",
    fires: &["OrlopOperatorDown"],
    may_fire: &[],
};
pub(super) const MEMORY: Fault = Fault {
    name: "small-memory-limit",
    fires: &["OrlopOperatorMemoryHigh"],
    may_fire: &[],
};
pub(super) const CERTIFICATE: Fault = Fault {
    name: "expiring-certificate",
    fires: &["OrlopCertificateExpiring"],
    // The pods of the edge are replaced.
    may_fire: &[NOT_READY, "OrlopTargetDown"],
};

impl Fault {
    /// Makes the fault, waits for its alerts, repairs it and waits until no alert is left. `repair`
    /// gets the result of `make`, and also runs if the alerts do not fire.
    pub(super) async fn check<T>(
        &self,
        namespace: &TestNamespace,
        prometheus: &Prometheus,
        make: impl Future<Output = Result<T>>,
        repair: impl AsyncFnOnce(T) -> Result<()>,
    ) -> Result<()> {
        let name = self.name;
        no_alert_is_left(prometheus).await?;
        let (since, began) = (Timestamp::now(), Instant::now());
        let state = make.await?;
        let fired = self.alerts_fire(namespace, prometheus).await;
        let took = began.elapsed();
        let repaired = repair(state).await;
        fired.and(repaired)?;
        figure_seconds(&format!("alerts.{name}.fired"), took);
        let ended = Instant::now();
        no_alert_is_left(prometheus).await?;
        figure_seconds(&format!("alerts.{name}.stopped"), ended.elapsed());
        let mut others = fired_since(prometheus, since).await?;
        println!("{name}: {others:?}");
        others.retain(|it| !self.fires.contains(&&**it) && !self.may_fire.contains(&&**it));
        ensure!(others.is_empty(), "{name} has also fired {others:?}");
        Ok(())
    }

    async fn alerts_fire(&self, namespace: &TestNamespace, prometheus: &Prometheus) -> Result<()> {
        for name in self.fires {
            let what = format!("{} fires {name}", self.name);
            let alerts = eventually(WAIT_MAX, what, async || {
                let mut rules = prometheus.rules().await?.into_iter();
                let rule = rules.find(|rule| rule.name == *name);
                let rule = rule.context("there is no such alert")?;
                ensure!(rule.state == "firing", "it is {}", rule.state);
                Ok(rule.alerts)
            })
            .await?;
            for alert in alerts {
                let description = &alert.annotations["description"];
                println!("{name}: {description}");
                let is_complete = !description.contains('<') && !description.contains("  ");
                ensure!(is_complete, "{name} has a gap in its text: {description}");
                // Alertmanager routes alerts by this label.
                let own = [namespace.name(), OPERATOR_NAMESPACE];
                let label = alert.labels.get("namespace");
                let is_own = label.is_some_and(|label| own.contains(&label.as_str()));
                ensure!(is_own, "{name} has the labels {:?}", alert.labels);
            }
        }
        Ok(())
    }
}

/// Waits until no alert fires or is about to fire.
pub(super) async fn no_alert_is_left(prometheus: &Prometheus) -> Result<()> {
    eventually(WAIT_MAX, "no alert is left", async || {
        let rules = prometheus.rules().await?.into_iter();
        let active = rules.filter(|rule| rule.state != "inactive");
        let active: Vec<_> = active.map(|rule| (rule.name, rule.state)).collect();
        ensure!(active.is_empty(), "{active:?}");
        Ok(())
    })
    .await
}

/// Names of the alerts that have fired.
pub(super) async fn fired_since(
    prometheus: &Prometheus,
    since: Timestamp,
) -> Result<BTreeSet<String>> {
    let fired = prometheus.query(r#"ALERTS{alertstate="firing"}"#, since);
    let fired = fired.await?.into_iter();
    Ok(fired
        .filter_map(|mut series| series.metric.remove("alertname"))
        .collect())
}
