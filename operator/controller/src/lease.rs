//! Leader election. Only the holder of the Lease writes to the cluster.
//!
//! Each process uses its own monotonic clock, so clocks may differ. The holder counts from the time
//! when it sent its last successful renewal, the others from the time when they first saw the
//! present version of the Lease. The holder gives up before another process may take over. A holder
//! that hangs can still write once when it continues. The resource version in each write protects
//! against that.
//!
//! kube-lease-manager is not used. It compares its clock with that of the holder, and does not
//! report the loss of the Lease while the API server is unreachable.

mod thread;

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::{
    api::coordination::v1::{Lease, LeaseSpec},
    apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta},
};
use kube::{Api, Client, api::PostParams};
use prometheus_client::metrics::gauge::Gauge;
use tokio::time::{Instant, sleep, timeout_at};

pub(crate) use self::thread::lead;
use crate::{
    client::{CallError, within},
    error_chain::ErrorChain,
};

/// Time without a renewal after which the Lease is free.
const DURATION: Duration = Duration::from_secs(15);
/// Interval of the renewals. One failed renewal does no harm.
const RENEW_EVERY: Duration = Duration::from_secs(5);
/// Time without a successful renewal after which the holder stops. The rest of `DURATION` is a
/// margin for requests that are already sent.
const GIVE_UP_AFTER: Duration = Duration::from_secs(10);
/// Delay between attempts to get the Lease, and after a failed renewal.
const RETRY_EVERY: Duration = Duration::from_secs(2);
const CALL_DEADLINE: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(crate) struct Election {
    api: Api<Lease>,
    name: String,
    identity: String,
    leader: Gauge,
    /// Version of the Lease of another holder, and the time when this process first read it.
    observed: Option<(Option<String>, Instant)>,
}

/// The Lease while this process holds it.
#[derive(Debug)]
pub(crate) struct Held {
    election: Election,
    lease: Lease,
    /// Time when the last successful renewal was sent.
    renewed: Instant,
}

impl Election {
    /// `leader` is 1 while this process holds the Lease.
    pub(crate) fn new(
        client: Client,
        namespace: &str,
        name: String,
        identity: String,
        leader: Gauge,
    ) -> Self {
        Self {
            api: Api::namespaced(client, namespace),
            name,
            identity,
            leader,
            observed: None,
        }
    }

    /// Waits until this process holds the Lease.
    pub(crate) async fn acquire(mut self) -> Held {
        loop {
            let sent = Instant::now();
            match self.attempt().await {
                Ok(Some(lease)) => {
                    tracing::info!(
                        lease = self.name,
                        identity = self.identity,
                        "became the leader"
                    );
                    self.leader.set(1);
                    return Held {
                        election: self,
                        lease,
                        renewed: sent,
                    };
                }
                Ok(None) => (),
                Err(error) => {
                    tracing::warn!(
                        lease = self.name,
                        error = %ErrorChain(&error),
                        "failed to read or write the lease; the operator's role must allow to get, \
                         create and update leases in its namespace",
                    );
                }
            }
            sleep(RETRY_EVERY).await;
        }
    }

    /// Takes the Lease if it is free: without a holder, held by this process before a restart, or
    /// not renewed for its whole duration since this process first read it.
    async fn attempt(&mut self) -> Result<Option<Lease>, CallError> {
        let found = within(CALL_DEADLINE, self.api.get_opt(&self.name)).await?;
        let Some(lease) = found else {
            return unless_taken(self.create().await);
        };
        let spec = lease.spec.clone().unwrap_or_default();
        let holder = spec.holder_identity.clone().unwrap_or_default();
        let version = lease.metadata.resource_version.clone();
        if !holder.is_empty() && holder != self.identity && !self.has_expired(version, &spec) {
            return Ok(None);
        }
        let taken = self.taken(lease, &spec, holder != self.identity);
        unless_taken(self.replace(&taken).await)
    }

    fn has_expired(&mut self, version: Option<String>, spec: &LeaseSpec) -> bool {
        match &self.observed {
            Some((observed, since)) if *observed == version => {
                let seconds = spec
                    .lease_duration_seconds
                    .and_then(|s| u64::try_from(s).ok());
                since.elapsed() >= seconds.map_or(DURATION, Duration::from_secs)
            }
            _ => {
                let holder = spec.holder_identity.as_deref();
                if self.observed.is_none() {
                    tracing::info!(lease = self.name, holder, "waiting for the lease");
                }
                self.observed = Some((version, Instant::now()));
                false
            }
        }
    }

    fn taken(&self, lease: Lease, before: &LeaseSpec, is_transition: bool) -> Lease {
        let now = Some(MicroTime(Timestamp::now()));
        let transitions = before.lease_transitions.unwrap_or(0);
        let spec = LeaseSpec {
            holder_identity: Some(self.identity.clone()),
            lease_duration_seconds: i32::try_from(DURATION.as_secs()).ok(),
            acquire_time: if is_transition {
                now.clone()
            } else {
                before.acquire_time.clone()
            },
            renew_time: now,
            lease_transitions: Some(transitions.saturating_add(i32::from(is_transition))),
            ..LeaseSpec::default()
        };
        Lease {
            spec: Some(spec),
            ..lease
        }
    }

    async fn create(&self) -> Result<Lease, CallError> {
        let metadata = ObjectMeta {
            name: Some(self.name.clone()),
            ..ObjectMeta::default()
        };
        let lease = self.taken(
            Lease {
                metadata,
                spec: None,
            },
            &LeaseSpec::default(),
            true,
        );
        within(
            CALL_DEADLINE,
            self.api.create(&PostParams::default(), &lease),
        )
        .await
    }

    /// Fails if the Lease has another version.
    async fn replace(&self, lease: &Lease) -> Result<Lease, CallError> {
        within(
            CALL_DEADLINE,
            self.api.replace(&self.name, &PostParams::default(), lease),
        )
        .await
    }
}

impl Held {
    /// Renews the Lease. Returns when it is lost.
    pub(crate) async fn keep(&mut self) {
        loop {
            sleep(RENEW_EVERY).await;
            let give_up = self.renewed + GIVE_UP_AFTER;
            match timeout_at(give_up, self.renew()).await {
                Ok(true) => (),
                Ok(false) | Err(_) => break,
            }
        }
        self.election.leader.set(0);
    }

    /// Retries until the Lease is renewed. Returns `false` if another process holds it.
    async fn renew(&mut self) -> bool {
        loop {
            let sent = Instant::now();
            let spec = self.lease.spec.clone().unwrap_or_default();
            let renewed = self.election.taken(self.lease.clone(), &spec, false);
            match self.election.replace(&renewed).await {
                Ok(lease) => {
                    self.lease = lease;
                    self.renewed = sent;
                    return true;
                }
                // Another holder has taken it, or a user has changed its metadata.
                Err(error) if error.is_conflict() => match self.read().await {
                    Some(lease) if self.is_own(&lease) => self.lease = lease,
                    Some(_) => return false,
                    None => sleep(RETRY_EVERY).await,
                },
                Err(error) => {
                    tracing::warn!(error = %ErrorChain(&error), "failed to renew the lease");
                    sleep(RETRY_EVERY).await;
                }
            }
        }
    }

    async fn read(&self) -> Option<Lease> {
        within(
            CALL_DEADLINE,
            self.election.api.get_opt(&self.election.name),
        )
        .await
        .ok()
        .flatten()
    }

    fn is_own(&self, lease: &Lease) -> bool {
        let holder = lease
            .spec
            .as_ref()
            .and_then(|spec| spec.holder_identity.as_ref());
        holder == Some(&self.election.identity)
    }

    /// Releases the Lease, so that the next holder does not have to wait.
    pub(crate) async fn release(self) {
        self.election.leader.set(0);
        let spec = self.lease.spec.clone().unwrap_or_default();
        let released = LeaseSpec {
            holder_identity: Some(String::new()),
            ..spec
        };
        let released = Lease {
            spec: Some(released),
            ..self.lease
        };
        match self.election.replace(&released).await {
            Ok(_) => tracing::info!(lease = self.election.name, "released the lease"),
            Err(error) => {
                tracing::warn!(error = %ErrorChain(&error), "failed to release the lease; it will expire");
            }
        }
    }
}

/// A conflict means that another process has taken the Lease.
fn unless_taken(answer: Result<Lease, CallError>) -> Result<Option<Lease>, CallError> {
    match answer {
        Ok(lease) => Ok(Some(lease)),
        Err(error) if error.is_conflict() => Ok(None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests;
