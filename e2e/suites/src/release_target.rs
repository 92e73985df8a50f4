//! An AppService whose releases are tested.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use kube::api::{ListParams, Patch, PatchParams};
use orlop_crds::{
    AppService,
    app_service::AppServiceStatus,
    release::{
        COMMAND, Command, CommandOutcome, CommandStatus, Hold, HoldReason, ReleasePhase,
        ReleaseRecord, ReleaseStatus, Verb,
    },
};
use serde_json::{Value, json};

use crate::{Load, RequestStream, TestNamespace, WAIT_MAX, eventually, fixture, get, with};

/// High enough to measure a switch to hundredths of a second, low enough for two cores.
const REQUESTS_PER_SECOND: u32 = 50;
/// Requests over new connections that one revision must answer alone. A Service with two revisions
/// of three pods each would pass by chance once in 60,000 times.
const CONNECTIONS: usize = 16;

/// AppService of the fixture `release-target`. Its responses name the revision.
#[derive(Clone)]
pub struct ReleaseTarget {
    pub namespace: TestNamespace,
}

impl ReleaseTarget {
    /// Name of the AppService and of its Service.
    pub const NAME: &str = "release-target";
    /// Name of the Service that leads to the new revision before the switch.
    pub const PREVIEW: &str = "release-target-preview";
    /// Replicas in the fixture.
    pub const REPLICAS: i32 = 3;

    /// Creates the service with revision `first` and waits until it serves.
    ///
    /// # Errors
    /// When it does not serve in time.
    pub async fn start(namespace: &TestNamespace, release: &Value) -> Result<Self> {
        let namespace = namespace.clone();
        let target = Self { namespace };
        let first = Self::manifest("first", &[], release)?;
        target.namespace.start(&first).await?;
        target.is_served(Self::NAME, "first").await?;
        Ok(target)
    }

    /// Applies a new revision with further environment variables and release settings.
    ///
    /// # Errors
    /// When the API server rejects it.
    pub async fn declare(
        &self,
        revision: &str,
        variables: &[(&str, &str)],
        release: &Value,
    ) -> Result<()> {
        let manifest = Self::manifest(revision, variables, release)?;
        self.namespace.apply(&manifest).await?;
        Ok(())
    }

    /// Manifest that [`Self::declare`] applies.
    ///
    /// # Errors
    /// When the fixture cannot be read.
    pub fn manifest(revision: &str, variables: &[(&str, &str)], release: &Value) -> Result<Value> {
        let variables: Vec<_> = std::iter::once(&("REVISION", revision))
            .chain(variables)
            .map(|(name, value)| json!({"name": name, "value": value}))
            .collect();
        let manifest = with(fixture(Self::NAME)?, "/spec/env", json!(variables))?;
        with(manifest, "/spec/release", release.clone())
    }

    /// Sends a release command and waits until it is accepted.
    ///
    /// # Errors
    /// When it is refused, or there is no response in time.
    pub async fn command(&self, verb: Verb, revision: &str) -> Result<()> {
        let response = self.try_command(verb, revision).await?;
        ensure!(
            response.outcome == CommandOutcome::Done,
            "{} was refused: {}",
            response.command,
            response.message
        );
        Ok(())
    }

    /// Sends a release command and returns the operator's response.
    ///
    /// # Errors
    /// When there is no response in time.
    pub async fn try_command(&self, verb: Verb, revision: &str) -> Result<CommandStatus> {
        let command = Command {
            verb,
            revision: revision.to_owned(),
            nonce: None,
        };
        let command = command.to_string();
        let annotation = json!({"metadata": {"annotations": {COMMAND: command}}});
        let services = self.namespace.api::<AppService>();
        let annotation = Patch::Merge(annotation);
        services
            .patch(Self::NAME, &PatchParams::default(), &annotation)
            .await?;
        let what = format!("the operator responds to {command}");
        eventually(WAIT_MAX, what, async || {
            let response = self.record().await?.command;
            let response = response.context("there was no response yet")?;
            ensure!(response.command == command, "the last one is {response:?}");
            Ok(response)
        })
        .await
    }

    /// Status for the current generation.
    ///
    /// # Errors
    /// When there is none yet.
    pub async fn status(&self) -> Result<AppServiceStatus> {
        let service = self.namespace.api::<AppService>().get(Self::NAME).await?;
        let status = service.status.context("there is no status")?;
        let (observed, declared) = (status.observed_generation, service.metadata.generation);
        ensure!(
            observed == declared,
            "the status is of generation {observed:?}, the spec of generation {declared:?}"
        );
        Ok(status)
    }

    /// Release record in the status.
    ///
    /// # Errors
    /// As [`Self::status`].
    pub async fn record(&self) -> Result<ReleaseRecord> {
        Ok(self.status().await?.record)
    }

    /// Revision that the Service selects.
    ///
    /// # Errors
    /// When there is none.
    pub async fn active_revision(&self) -> Result<String> {
        let active = self.record().await?.active_revision;
        active.context("no revision is active")
    }

    /// Waits until a release is in a phase.
    ///
    /// # Errors
    /// When there is none in time.
    pub async fn in_phase(&self, phase: ReleasePhase) -> Result<ReleaseStatus> {
        let what = format!("a release is in phase {}", phase.as_str());
        self.in_release(what, |release| release.phase == phase)
            .await
    }

    /// Waits until there is a release for which `is_reached` is true.
    ///
    /// # Errors
    /// When there is none in time.
    pub async fn in_release(
        &self,
        what: String,
        is_reached: impl Fn(&ReleaseStatus) -> bool,
    ) -> Result<ReleaseStatus> {
        eventually(WAIT_MAX, what, async || {
            let record = self.record().await?;
            let release = record.release.as_ref();
            let release = release.with_context(|| format!("there is no release: {record:?}"))?;
            ensure!(is_reached(release), "{release:?}");
            Ok(release.clone())
        })
        .await
    }

    /// Waits until the release has ended and the Service leads to the revision alone. Returns the
    /// revision's hash.
    ///
    /// # Errors
    /// When this takes too long, for example because the revision is held back.
    pub async fn released(&self, revision: &str) -> Result<String> {
        let what = format!("the release of {revision} has ended");
        let active = eventually(WAIT_MAX, what, async || {
            let record = self.record().await?;
            let has_ended = record.release.is_none() && record.hold.is_none();
            ensure!(has_ended, "{record:?}");
            record.active_revision.context("no revision is active")
        })
        .await?;
        self.is_served(Self::NAME, revision).await?;
        Ok(active)
    }

    /// Waits until the declared revision is held back for a reason.
    ///
    /// # Errors
    /// When it is not held back within `within`, or for another reason.
    pub async fn held(&self, reason: HoldReason, within: Duration) -> Result<Hold> {
        let what = format!("the declared revision is held back for {reason:?}");
        let hold = eventually(within, what, async || {
            let record = self.record().await?;
            let hold = record.hold.clone();
            hold.with_context(|| format!("it is not held back: {record:?}"))
        })
        .await?;
        ensure!(hold.reason == reason, "it is held back for {hold:?}");
        Ok(hold)
    }

    /// Waits until one revision alone answers all new connections to a Service.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn is_served(&self, service: &str, revision: &str) -> Result<()> {
        let what = format!("{revision} alone answers at {service}");
        eventually(WAIT_MAX, what, async || {
            let address = self.address(service).await?;
            for _ in 0..CONNECTIONS {
                let response = get(address, "/").await?;
                let by = response.header("x-revision");
                ensure!(
                    response.status == 200 && by == revision,
                    "{} from {by}",
                    response.status
                );
            }
            Ok(())
        })
        .await
    }

    /// Starts plain requests to the Service.
    ///
    /// # Errors
    /// When there is no Service.
    pub async fn load(&self) -> Result<Load> {
        self.load_of(&RequestStream::plain(REQUESTS_PER_SECOND))
            .await
    }

    /// Starts requests to the Service.
    ///
    /// # Errors
    /// When there is no Service.
    pub async fn load_of(&self, streams: &[RequestStream]) -> Result<Load> {
        Ok(Load::start(self.address(Self::NAME).await?, streams))
    }

    /// Number of replicas of a revision, and how many of them are ready. Both are 0 without a
    /// Deployment.
    ///
    /// # Errors
    /// When the API server does not respond.
    pub async fn replicas(&self, revision: &str) -> Result<(i32, i32)> {
        let name = Self::deployment(revision);
        let deployment = self.namespace.api::<Deployment>().get_opt(&name).await?;
        let status = deployment.and_then(|it| it.status).unwrap_or_default();
        let ready = status.ready_replicas.unwrap_or_default();
        Ok((status.replicas.unwrap_or_default(), ready))
    }

    /// Pods of a revision.
    ///
    /// # Errors
    /// When the API server does not respond.
    pub async fn pods(&self, revision: &str) -> Result<Vec<Pod>> {
        let of_revision = ListParams::default().labels(&format!("orlop.dev/revision={revision}"));
        Ok(self.namespace.api::<Pod>().list(&of_revision).await?.items)
    }

    /// Name of a revision's Deployment.
    #[must_use]
    pub fn deployment(revision: &str) -> String {
        format!("{}-{revision}", Self::NAME)
    }

    async fn address(&self, service: &str) -> Result<SocketAddr> {
        Ok(SocketAddr::new(
            self.namespace.service_ip(service).await?,
            80,
        ))
    }
}
