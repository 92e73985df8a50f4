//! Gauges that are computed when the metrics are read.

mod pools;
mod status;

use std::{
    fmt::{self, Debug},
    sync::Arc,
};

use orlop_crds::release::ReleasePhase;
use prometheus_client::{
    collector::Collector,
    encoding::{DescriptorEncoder, EncodeGaugeValue, EncodeLabelSet},
    metrics::MetricType,
};

pub(crate) use self::{pools::PoolGauges, status::Sample};
use crate::{
    informers::{Digest, Informers, Queues, Turn},
    kinds::Primary,
    metrics::{KindLabel, QueueLabels},
    queue::{Queue, Snapshot},
};

pub(crate) type Labels = Vec<(&'static str, String)>;

#[derive(Debug)]
pub(crate) struct Gauges {
    pub(crate) informers: Arc<Informers>,
    pub(crate) queues: Arc<Queues>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct PhaseLabels {
    kind: &'static str,
    phase: &'static str,
}

impl Collector for Gauges {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let snapshot = |queue: &Queue| (QueueLabels::new(queue.name), queue.snapshot());
        let snapshots: Vec<_> = self.queues.all().map(snapshot).collect();
        let mut queue = |name: &str, help: &str, value: fn(&Snapshot) -> f64| {
            let values = snapshots.iter().map(|(labels, it)| (*labels, value(it)));
            family(&mut encoder, name, help, values)
        };
        queue("workqueue_depth", "Objects that wait for a pass", |it| {
            number(it.depth)
        })?;
        queue(
            "workqueue_unfinished_work_seconds",
            "Total age of all running passes",
            |it| it.unfinished.as_secs_f64(),
        )?;
        queue(
            "workqueue_longest_running_processor_seconds",
            "Age of the oldest running pass",
            |it| it.longest.as_secs_f64(),
        )?;

        let objects = of_this_operator(&self.informers);
        macro_rules! counts {
            ($($kind:ident),*) => {
                [$(Counts::of::<orlop_crds::$kind>(&objects)),*]
            };
        }
        let counts = orlop_crds::for_each_kind!(counts);
        let kind = |counts: &Counts| KindLabel {
            kind: counts.kind.to_owned(),
        };
        let existing = counts.iter().map(|it| (kind(it), it.objects));
        family(&mut encoder, "orlop_objects", "Existing objects", existing)?;
        let ready = counts.iter().map(|it| (kind(it), it.ready));
        family(&mut encoder, "orlop_object_ready", "Ready objects", ready)?;
        let phases = counts.iter().flat_map(|it| it.phases.iter().copied());
        family(
            &mut encoder,
            "orlop_release_phase",
            "Releases by phase",
            phases,
        )?;

        status::encode(&mut encoder, &objects)
    }
}

/// Numbers of objects of one kind.
struct Counts {
    kind: &'static str,
    objects: f64,
    ready: f64,
    /// Numbers of releases in each phase. Empty for kinds without releases.
    phases: Vec<(PhaseLabels, f64)>,
}

impl Counts {
    fn of<K: Primary>(all: &[Arc<Digest>]) -> Self {
        let of_kind = all.iter().filter(|object| object.reader.0 == K::KIND);
        let objects: Vec<_> = of_kind.collect();
        let count = |is_counted: &dyn Fn(&Digest) -> bool| {
            number(objects.iter().filter(|object| is_counted(object)).count())
        };
        let kind = K::KIND.as_str();
        let in_phase = |phase: ReleasePhase| {
            let count = count(&|object| object.phase == Some(phase));
            let phase = phase.as_str();
            (PhaseLabels { kind, phase }, count)
        };
        let has_releases = K::releases(&K::Status::default()).is_some();
        let phases = ReleasePhase::ALL.into_iter().filter(|_| has_releases);
        Self {
            kind,
            objects: number(objects.len()),
            ready: count(&|object| object.is_ready),
            phases: phases.map(in_phase).collect(),
        }
    }
}

/// Leaves out the objects of other operators. The main operator also keeps their EnvironmentNamespaces, and a
/// sum over all operators would count these twice.
fn of_this_operator(informers: &Informers) -> Vec<Arc<Digest>> {
    let mut objects = informers.digests(None);
    objects.retain(|object| informers.division.turn(&object.reader.1.namespace) != Turn::Other);
    objects
}

pub(crate) fn family<L: EncodeLabelSet, V: EncodeGaugeValue + Debug>(
    encoder: &mut DescriptorEncoder<'_>,
    name: &str,
    help: &str,
    values: impl IntoIterator<Item = (L, V)>,
) -> fmt::Result {
    let mut family = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
    for (labels, value) in values {
        family.encode_family(&labels)?.encode_gauge(&value)?;
    }
    Ok(())
}

fn number(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use orlop_crds::AppPlatform;
    use serde_json::json;

    use super::*;
    use crate::informers::division::tests::{label, main};

    #[test]
    fn the_objects_of_another_operator_are_not_counted() {
        let informers = Informers::new(main());
        for (namespace, operator) in [("own", None), ("other", Some("second"))] {
            label(&informers.division, namespace, operator);
            let metadata = json!({"namespace": namespace, "name": "shop"});
            let platform = serde_json::from_value(json!({"metadata": metadata, "spec": {}}));
            informers.store::<AppPlatform>().apply(platform.unwrap());
        }
        assert_eq!(informers.digests(None).len(), 2);
        let objects = of_this_operator(&informers);
        let namespaces = objects.iter().map(|object| &*object.reader.1.namespace);
        assert_eq!(namespaces.collect::<Vec<_>>(), ["own"]);
    }
}
