//! Several writes in one transaction: `/transaction`, and the import of a collection.

use axum::{body::Body, http::StatusCode, response::Response};
use orlop_contract::{
    api::WRITES_MAX,
    types::{Action, EntityId},
};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::{Api, Call, response};
use crate::{
    access::Access,
    problem::Problem,
    request::{
        Fault, Rejection, include,
        write::{Plan, target},
    },
    selection::Selection,
    store::Batch,
};

/// One of the `writes` of a transaction.
#[derive(Debug, Deserialize)]
#[serde(tag = "action", rename_all = "camelCase", deny_unknown_fields)]
enum Item {
    Create {
        collection: String,
        body: Json,
    },
    Update {
        collection: String,
        id: Json,
        #[serde(default)]
        version: Json,
        body: Json,
    },
    Upsert {
        collection: String,
        index: String,
        body: Json,
    },
    Delete {
        collection: String,
        id: Json,
        #[serde(default)]
        version: Json,
    },
}

impl Api {
    pub(super) async fn transaction(&self, call: &Call, body: Body) -> Result<Response, Problem> {
        let (json, request) = self.read_idempotent("transaction", call, body).await?;
        let access = self.access(call);
        let mut plan = Plan::new(access);
        for (at, item) in items(json, "writes", self.transaction_writes_max)?
            .into_iter()
            .enumerate()
        {
            let within = |body: &'static str| {
                move |rejection| Problem::from(rejection).within(&format!("/writes/{at}"), body)
            };
            let item = Item::deserialize(item)
                .map_err(|error| Rejection::from(Fault::pointer("", error.to_string())));
            add(&mut plan, access, item.map_err(within(""))?).map_err(within("/body"))?;
        }
        let batch = Batch {
            is_joined: true,
            request,
            ..Batch::of(plan.writes)
        };
        let mut outcomes = self
            .writes
            .run(batch)
            .await
            .map_err(|failure| at_item("writes", failure))?;
        Ok(response::json(
            StatusCode::OK,
            outcomes.pop().unwrap_or_default().json,
        ))
    }

    pub(super) async fn import(
        &self,
        entity: EntityId,
        call: &Call,
        body: Body,
    ) -> Result<Response, Problem> {
        let access = self.access(call);
        access.allowed(entity, Action::Import)?;
        let json = self.read_json(&call.head.headers, body).await?;
        let mut plan = Plan::new(access);
        for (at, object) in items(json, "items", WRITES_MAX.into())?
            .into_iter()
            .enumerate()
        {
            let planned = plan.create(entity, Action::Import, object, |_| {
                Ok(Selection::positional())
            });
            planned.map_err(|rejection| {
                Problem::from(rejection).within(&format!("/items/{at}"), "")
            })?;
        }
        let outcomes = self
            .writes
            .run(Batch::of(plan.writes))
            .await
            .map_err(|failure| at_item("items", failure))?;
        Ok(response::json(
            StatusCode::OK,
            json!({"count": outcomes.len()}).to_string().into(),
        ))
    }
}

/// The array in the only member of a body.
fn items(mut json: Json, name: &str, max: usize) -> Result<Vec<Json>, Rejection> {
    let is_alone = json.as_object().is_some_and(|members| members.len() == 1);
    match json.get_mut(name).map(Json::take) {
        Some(Json::Array(items)) if is_alone && items.len() <= max => Ok(items),
        _ => Err(Fault::pointer(
            format!("/{name}"),
            format!("must be the only member, and an array of at most {max} items"),
        )
        .into()),
    }
}

fn add(plan: &mut Plan<'_>, access: Access<'_>, item: Item) -> Result<(), Rejection> {
    let (Item::Create { collection, .. }
    | Item::Update { collection, .. }
    | Item::Upsert { collection, .. }
    | Item::Delete { collection, .. }) = &item;
    let entity = access.model.by_path(collection);
    let entity = entity.ok_or_else(|| {
        Fault::parameter(
            "collection",
            "must name a collection, such as `order-items`",
        )
    })?;
    match item {
        Item::Create { body, .. } => plan.create(entity, Action::Create, body, |object| {
            include::of_new(access, object)
        }),
        Item::Update {
            id, version, body, ..
        } => plan.update(
            entity,
            target(&id, &version)?,
            body,
            access.selection(entity),
        ),
        Item::Upsert { index, body, .. } => {
            plan.upsert(entity, &index, body, access.selection(entity))
        }
        Item::Delete { id, version, .. } => plan.delete(entity, target(&id, &version)?),
    }
}

fn at_item(list: &str, (problem, at): (Problem, Option<usize>)) -> Problem {
    match at {
        Some(at) => problem.within(&format!("/{list}/{at}"), ""),
        None => problem,
    }
}
