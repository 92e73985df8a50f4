//! Surrogate keys: `<prefix>`, `<prefix>:<table>` and `<prefix>:<table>:<id>`.
//!
//! A list and included objects have the key of their type instead of one key for each object. So a
//! response has few keys, and it is also purged if an object enters it.

use orlop_contract::types::{Entity, EntityId, Model};
use uuid::Uuid;

use crate::{access::Rows, selection::Selection};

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

    /// Keys of one object, or of a list or a count if there is no id. They include the types that
    /// the access rules depend on.
    pub(crate) fn of_response(
        &self,
        model: &Model,
        rows: &Rows,
        id: Option<Uuid>,
        selection: Option<&Selection>,
    ) -> Vec<String> {
        let mut types = Vec::from_iter(id.is_none().then_some(rows.entity()));
        rows.predicate().add_types(&mut types);
        if let Some(selection) = selection {
            selection.add_types(&mut types);
        }
        let mut keys = self.of_types(model, &types);
        keys.extend(id.map(|id| self.of_object(model.entity(rows.entity()), id)));
        keys.sort_unstable();
        keys
    }

    /// Keys of a response that depends on any objects of these types.
    pub(crate) fn of_types(&self, model: &Model, types: &[EntityId]) -> Vec<String> {
        let mut keys = vec![self.prefix.clone()];
        keys.extend(types.iter().map(|it| self.of_type(model.entity(*it))));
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
        let query = "include=shipments.items.warehouse,shipments.product";
        let list = fixture::list("products", query).unwrap();
        assert_eq!(
            Keys::new("a").of_response(&fixture::model(), &list.rows, None, Some(&list.selection)),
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
