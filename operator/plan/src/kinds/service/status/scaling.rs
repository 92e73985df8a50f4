//! The condition `ScalingActive`: whether the number of replicas follows the load. It is separate
//! from `Ready`, since a service answers requests even if its autoscaler does not work.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{ConditionType, Fix, Reason, RootCause};

use super::View;
use crate::{
    ConditionUpdate, Kind, ObjectName,
    diagnosis::{self, Cause},
    kinds::service::{build, scale},
    program::revision::pods_of,
};

impl View<'_> {
    pub(super) fn scaling(&self) -> Option<ConditionUpdate> {
        let scale = self.service.spec.template.scale.as_ref()?;
        let without_metrics = scale::metrics_missing_since(self.service, self.observed)
            .filter(|since| scale::metrics_deadline(*since) <= self.now)
            .map(|_| self.missing_metrics());
        let worst = self.shortage().into_iter().chain(without_metrics).min();
        let (reason, message) = match &worst {
            Some(cause) => (cause.reason, cause.to_string()),
            None => (
                Reason::Available,
                format!(
                    "the autoscaler runs {} to {} replicas, so that they use {} % of their requested CPU",
                    scale.min(),
                    scale.max,
                    scale.cpu_percent()
                ),
            ),
        };
        Some(ConditionUpdate {
            kind: ConditionType::ScalingActive,
            status: worst.is_none(),
            reason,
            message,
        })
    }

    /// Time at which missing metrics are reported.
    pub(in crate::kinds::service) fn autoscaler_wake_at(&self) -> Option<Timestamp> {
        let since = scale::metrics_missing_since(self.service, self.observed)?;
        Some(scale::metrics_deadline(since)).filter(|at| *at > self.now)
    }

    /// Why replicas are missing that the load needs but the service can do without.
    fn shortage(&self) -> Option<RootCause> {
        let ready = self.goal_size.unwrap_or_default().ready;
        if !self.served || ready >= self.decision.needed || ready < self.replicas_min {
            return None;
        }
        let name = build::revision_name(&self.service.name, &self.goal);
        let pods: Vec<&Pod> = pods_of(self.observed, &self.goal).collect();
        let deployment = self.observed.deployment(&name);
        let cause = diagnosis::diagnose(deployment, &pods, self.observed, self.now)?;
        let cause = cause
            .reworded(|message| format!("the load needs more replicas than can run: {message}"));
        let deployment = ObjectName::new(Kind::Deployment, &name);
        (!cause.reason.is_transient()).then(|| cause.at(&self.service.component, &deployment))
    }

    fn missing_metrics(&self) -> RootCause {
        let served = build::revision_name(&self.service.name, &self.decision.select);
        let deployment = self.observed.deployment(&served);
        let requests_cpu = deployment.is_none_or(scale::requests_cpu);
        let why = if requests_cpu {
            "the CPU usage of the replicas is unknown"
        } else {
            "the served revision has no `resources.requests.cpu`"
        };
        let cause = Cause::new(
            Reason::MetricsMissing,
            format!("{why}, so their number does not change"),
        );
        let autoscaler = ObjectName::new(Kind::HorizontalPodAutoscaler, &self.service.name);
        let cause = cause.at(&self.service.component, &autoscaler);
        if requests_cpu {
            return cause;
        }
        cause.with_fix(Fix::change(
            "spec.resources.requests.cpu",
            "declare a revision with CPU requests",
        ))
    }
}
