//! Releases the clients of a MongoDB whose address has changed from its members to its routers.
//!
//! A pod reads its address once, and a binding is no part of a revision. So these components get an
//! annotation for their pods. Jobs need none, because each run reads the binding again.

use orlop_crds::{app_service::Use, edge::AnnotationValue};

use crate::{Kind, Object, Observed};

/// Its value names the databases. Specs cannot set annotations that start with `orlop.dev/`.
const ANNOTATION: &str = "mongodb.orlop.dev/routers";

pub(super) fn release_clients(components: &mut [Object], observed: &Observed) {
    let converted = |used: &Use| {
        let name = &used.mongodb.as_ref()?.name;
        let Object::DatabaseTier(database) = observed.get(Kind::DatabaseTier, name)? else {
            return None;
        };
        database
            .status
            .as_ref()?
            .sharding
            .as_ref()?
            .converted
            .then(|| name.clone())
    };
    for component in components {
        let (uses, pods) = match component {
            Object::AppService(it) => (&it.spec.uses, &mut it.spec.template.program.pods),
            Object::WorkerPool(it) => (&it.spec.uses, &mut it.spec.program.pods),
            _ => continue,
        };
        let names: Vec<_> = uses.iter().filter_map(converted).collect();
        if !names.is_empty() {
            pods.pod_annotations
                .insert(ANNOTATION.to_owned(), AnnotationValue(names.join(",")));
        }
    }
}
