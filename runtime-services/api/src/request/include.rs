//! The query parameter `include=items.product,customer`: relations whose objects are returned too.

use orlop_contract::{
    api::{INCLUDES_MAX, LIMIT_MAX},
    types::EntityId,
};

use super::{Bounds, Fault, Rejection, body::NewObject, page::Page};
use crate::{
    access::Access,
    selection::{Read, Returns, Selection},
};

/// All members that the caller can read, and the included relations in the order of the parameter.
///
/// # Errors
/// If a relation does not exist or must not be read, or if there are too many.
pub(crate) fn parse(
    access: Access<'_>,
    bounds: Bounds,
    from: EntityId,
    text: Option<&str>,
) -> Result<Selection, Rejection> {
    let mut paths = Vec::new();
    for path in text.iter().flat_map(|text| text.split(',')) {
        let (names, max) = (path.split('.').collect::<Vec<_>>(), bounds.depth);
        if names.len() > max {
            return Err(fault(format!("at most {max} levels are allowed: `{path}`")));
        }
        paths.push(names);
    }
    let paths: Vec<_> = paths.iter().map(Vec::as_slice).collect();
    select(access, from, &paths, &mut 0)
}

/// The answer to a creation. It includes the parts if the body had any.
///
/// # Errors
/// As [`with_parts`].
pub(crate) fn of_new(access: Access<'_>, object: &NewObject) -> Result<Selection, Rejection> {
    if object.parts.is_empty() {
        return Ok(access.selection(object.entity));
    }
    with_parts(access, object.entity)
}

/// The members of a type and all its parts at all depths, as in the response to a POST.
///
/// # Errors
/// None: the parts of an object have no rules of their own.
fn with_parts(access: Access<'_>, of: EntityId) -> Result<Selection, Rejection> {
    let mut selection = access.selection(of);
    for (_, _, name) in access.model.parts(of) {
        add(access, &mut selection, of, name, |part| {
            with_parts(access, part)
        })?;
    }
    Ok(selection)
}

fn select(
    access: Access<'_>,
    from: EntityId,
    paths: &[&[&str]],
    nodes: &mut usize,
) -> Result<Selection, Rejection> {
    let mut selection = access.selection(from);
    for name in paths.iter().filter_map(|path| path.first()) {
        if selection.related().any(|known| known.name == *name) {
            continue;
        }
        *nodes += 1;
        if *nodes > INCLUDES_MAX {
            return Err(fault(format!(
                "at most {INCLUDES_MAX} relations are allowed"
            )));
        }
        let below = paths.iter().filter_map(|path| path.strip_prefix(&[*name]));
        let below: Vec<_> = below.collect();
        add(access, &mut selection, from, name, |to| {
            select(access, to, &below, nodes)
        })?;
    }
    Ok(selection)
}

/// An included object replaces its id. Clients read longer lists from their own collection.
fn add(
    access: Access<'_>,
    selection: &mut Selection,
    from: EntityId,
    name: &str,
    below: impl FnOnce(EntityId) -> Result<Selection, Rejection>,
) -> Result<(), Rejection> {
    let Some((link, rows)) = access.follow(from, name)? else {
        let type_name = &access.model.entity(from).name;
        return Err(fault(format!("`{type_name}` has no relation `{name}`")));
    };
    let below = below(link.to)?;
    let returns = if link.many {
        Returns::List(Page::first(Vec::new(), LIMIT_MAX), below)
    } else {
        Returns::Object(below)
    };
    selection.outputs.retain(|output| output.name() != name);
    selection.add_related(name, link, Read { rows, returns });
    Ok(())
}

fn fault(detail: String) -> Rejection {
    Fault::parameter("include", detail).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    fn included(text: &str) -> Result<Selection, Rejection> {
        Ok(fixture::list("shipments", &format!("include={text}"))?.selection)
    }

    #[test]
    fn paths_with_the_same_beginning_share_their_relations() {
        let selection = included("items.warehouse,product,items").unwrap();
        let related = selection.related().map(|it| (&*it.name, it.read.cost()));
        assert_eq!(
            related.collect::<Vec<_>>(),
            [("items", 400), ("product", 1)]
        );
    }

    #[test]
    fn an_unknown_relation_is_rejected() {
        for text in [
            "",
            "state",
            "items.",
            "items..warehouse",
            "customer",
            "product.shipments.items.warehouse",
        ] {
            assert!(matches!(included(text), Err(Rejection::Query(_))), "{text}");
        }
    }

    #[test]
    fn a_type_that_must_not_be_read_cannot_be_included() {
        assert_eq!(
            included("secret"),
            Err(Rejection::Forbidden("Secret".into()))
        );
    }
}
