//! Surrogate keys: `<prefix>`, `<prefix>:<table>` and `<prefix>:<table>:<id>`.
//!
//! A list and included objects have the key of their type instead of one key for each object. So a
//! response has at most 18 keys, and it is also purged if an object enters it.

use orlop_contract::types::{Entity, EntityId, Model};
use uuid::Uuid;

use crate::request::include::Include;

#[derive(Clone, Debug)]
pub(crate) struct Keys {
    prefix: String,
}

impl Keys {
    pub(crate) fn new(prefix: &str) -> Self {
        Self {
            prefix: prefix.to_owned(),
        }
    }

    /// Key that all objects and lists have.
    pub(super) fn of_api(&self) -> &str {
        &self.prefix
    }

    /// Keys of one object, or of a list if there is no id.
    pub(crate) fn of_response(
        &self,
        model: &Model,
        entity: EntityId,
        id: Option<Uuid>,
        include: &Include,
    ) -> Vec<String> {
        let entity = model.entity(entity);
        let own = id.map_or_else(|| self.of_type(entity), |id| self.of_object(entity, id));
        let mut keys = vec![self.prefix.clone(), own];
        let mut edges: Vec<_> = include.edges.iter().collect();
        while let Some(edge) = edges.pop() {
            keys.push(self.of_type(model.entity(edge.to)));
            edges.extend(&edge.below.edges);
        }
        keys.sort_unstable();
        keys.dedup();
        keys
    }

    /// Keys of all responses that a change of these objects can change.
    pub(super) fn of_change(&self, entity: &Entity, ids: &[Uuid]) -> Vec<String> {
        let objects = ids.iter().map(|id| self.of_object(entity, *id));
        objects.chain([self.of_type(entity)]).collect()
    }

    fn of_type(&self, entity: &Entity) -> String {
        format!("{}:{}", self.prefix, entity.table)
    }

    fn of_object(&self, entity: &Entity, id: Uuid) -> String {
        format!("{}:{}:{id}", self.prefix, entity.table)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    #[test]
    fn a_response_has_the_key_of_each_included_type_once() {
        let model = fixture::model();
        let products = model.by_path("products").unwrap();
        let include = "shipments.items.warehouse,shipments.product";
        let include = Include::parse(&model, products, include).unwrap();
        assert_eq!(
            Keys::new("a").of_response(&model, products, None, &include),
            [
                "a",
                "a:product",
                "a:shipment",
                "a:shipment_item",
                "a:warehouse"
            ]
        );
    }
}
