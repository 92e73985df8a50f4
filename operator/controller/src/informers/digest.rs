//! A summary of an object of Orlop, for code that reads many objects at once.
//!
//! Each scrape of the metrics reads all objects, and some changes read all of a namespace. To
//! [unpack](super::kept) them each time would take seconds in a large fleet. So a store keeps a small digest
//! beside each such object, which is made once for each version.

use std::any::Any;

use orlop_crds::{DatabaseTier, WorkerPool, release::ReleasePhase};
use orlop_plan::{Kind, Neighbour, labels};

use crate::{
    gauges::{Labels, Sample},
    key::{ObjectKey, Reader},
    kinds::Primary,
};

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(crate) struct Digest {
    /// The kind and the key of the object, by which the queues and the pollers know it.
    pub(crate) reader: Reader,
    application: Box<str>,
    component: Box<str>,
    pub(crate) is_ready: bool,
    /// The phase of its release, while it has one.
    pub(crate) phase: Option<ReleasePhase>,
    pub(crate) samples: Box<[Sample]>,
    /// The queue or topic of a WorkerPool.
    pub(crate) queue: Option<Box<str>>,
    /// Whether it is a DatabaseTier with a PostgreSQL that Orlop runs.
    pub(crate) runs_postgres: bool,
    pub(super) neighbour: Neighbour,
    pub(super) needs_neighbours: bool,
    pub(super) waits_for_quota: bool,
}

impl Digest {
    pub(super) fn of<K: Primary>(object: &K) -> Self {
        let key = ObjectKey::of(object.meta());
        let label = |name: &str| {
            let value = object.meta().labels.as_ref().and_then(|all| all.get(name));
            value.unwrap_or(&key.name).as_str()
        };
        let (application, component) = if K::KIND == Kind::AppPlatform {
            (key.name.as_str(), "")
        } else {
            (label(labels::PART_OF), label(labels::NAME))
        };
        let record = object.status().and_then(K::releases);
        let any: &dyn Any = object;
        let (pool, database) = (
            any.downcast_ref::<WorkerPool>(),
            any.downcast_ref::<DatabaseTier>(),
        );
        Self {
            application: application.into(),
            component: component.into(),
            is_ready: object.is_ready(),
            phase: record.and_then(|record| Some(record.release.as_ref()?.phase)),
            samples: Sample::all_of(object).into(),
            queue: pool.map(|pool| pool.spec.source.queue().into()),
            runs_postgres: database.is_some_and(|database| database.spec.postgres.is_some()),
            neighbour: object.neighbour(),
            needs_neighbours: object.needs_neighbours(),
            waits_for_quota: record.is_some_and(|record| record.shortage.is_some()),
            reader: (K::KIND, key),
        }
    }

    /// The labels of its metrics. `application` and `component` are the same as in the metrics of its pods. An
    /// object outside an application is its own application.
    pub(crate) fn labels(&self, own: impl IntoIterator<Item = (&'static str, String)>) -> Labels {
        let (kind, ObjectKey { namespace, name }) = &self.reader;
        let common = [
            ("namespace", namespace.as_str()),
            ("application", &self.application),
            ("component", &self.component),
            ("kind", kind.as_str()),
            ("name", name),
        ];
        let common = common.map(|(name, value)| (name, value.to_owned()));
        common.into_iter().chain(own).collect()
    }
}
