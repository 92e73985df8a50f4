//! Writes of one object: POST, PATCH, DELETE and an upsert.

use axum::{
    body::Body,
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use orlop_contract::types::{Action, EntityId};
use uuid::Uuid;

use super::{Api, Call, header_text, header_value, media_type, response};
use crate::{
    problem::Problem,
    request::{Fault, Rejection, etag::Precondition, idempotency, include, write::Plan},
    store::{Batch, Outcome, idempotency::IdempotentRequest},
};

const JSON: &str = "application/json";
const PATCH: &str = "application/merge-patch+json";

impl Api {
    pub(super) async fn create(
        &self,
        entity: EntityId,
        call: &Call,
        body: Body,
    ) -> Result<Response, Problem> {
        let access = self.access(call);
        access.allowed(entity, Action::Create)?;
        let collection = self.routes.collection(entity);
        let (json, request) = self.read_idempotent(collection, call, body).await?;
        let mut plan = Plan::new(access);
        plan.create(entity, Action::Create, json, |object| {
            include::of_new(access, object)
        })?;
        let batch = Batch {
            collection: collection.to_owned(),
            request,
            ..Batch::of(plan.writes)
        };
        respond(self.writes.one(batch).await?)
    }

    /// `POST /products/upsert?index=sku`
    pub(super) async fn upsert(
        &self,
        entity: EntityId,
        call: &Call,
        body: Body,
    ) -> Result<Response, Problem> {
        let access = self.access(call);
        access.allowed(entity, Action::Create)?;
        if call.head.headers.contains_key(header::IF_MATCH) {
            return Err(Problem::header(
                "If-Match",
                "must not be set for an upsert: use PATCH",
            ));
        }
        let parameters: Vec<_> = form_urlencoded::parse(call.query().as_bytes()).collect();
        let index = match parameters.as_slice() {
            [(name, index)] if name == "index" => index,
            _ => {
                return Err(Rejection::from(Fault::parameter(
                    "index",
                    "must be the only parameter",
                ))
                .into());
            }
        };
        let json = self.read_json(&call.head.headers, body).await?;
        let mut plan = Plan::new(access);
        plan.upsert(entity, index, json, access.selection(entity))?;
        let collection = self.routes.collection(entity).to_owned();
        respond(
            self.writes
                .one(Batch {
                    collection,
                    ..Batch::of(plan.writes)
                })
                .await?,
        )
    }

    pub(super) async fn update(
        &self,
        entity: EntityId,
        id: Uuid,
        call: &Call,
        body: Body,
    ) -> Result<Response, Problem> {
        let (access, headers) = (self.access(call), &call.head.headers);
        access.allowed(entity, Action::Update)?;
        check_media_type(headers, &[PATCH, JSON], PATCH)?;
        let precondition = precondition(headers)?;
        let (json, mut plan) = (parse(&self.read_body(body).await?)?, Plan::new(access));
        plan.update(entity, (id, precondition), json, access.selection(entity))?;
        respond(self.writes.one(Batch::of(plan.writes)).await?)
    }

    pub(super) async fn delete(
        &self,
        entity: EntityId,
        id: Uuid,
        call: &Call,
    ) -> Result<Response, Problem> {
        let access = self.access(call);
        access.allowed(entity, Action::Delete)?;
        let mut plan = Plan::new(access);
        plan.delete(entity, (id, precondition(&call.head.headers)?))?;
        self.writes.one(Batch::of(plan.writes)).await?;
        Ok(StatusCode::NO_CONTENT.into_response())
    }

    pub(super) async fn read_json(
        &self,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<serde_json::Value, Problem> {
        check_media_type(headers, &[JSON], JSON)?;
        parse(&self.read_body(body).await?)
    }

    /// Reads the JSON of a request to `route` that can have an `Idempotency-Key`.
    pub(super) async fn read_idempotent(
        &self,
        route: &str,
        call: &Call,
        body: Body,
    ) -> Result<(serde_json::Value, Option<IdempotentRequest>), Problem> {
        check_media_type(&call.head.headers, &[JSON], JSON)?;
        let key = idempotency_key(&call.head.headers)?;
        let bytes = self.read_body(body).await?;
        Ok((
            parse(&bytes)?,
            key.map(|key| IdempotentRequest::new(route, key, &bytes, self.access(call))),
        ))
    }

    async fn read_body(&self, body: Body) -> Result<Bytes, Problem> {
        match Limited::new(body, self.body_bytes_max).collect().await {
            Ok(collected) => Ok(collected.to_bytes()),
            Err(error) if error.is::<LengthLimitError>() => {
                Err(Problem::body_too_large(self.body_bytes_max))
            }
            Err(error) => Err(Problem::body_incomplete(error)),
        }
    }
}

/// Status 201 with the location for a new object, and otherwise 200.
fn respond(outcome: Outcome) -> Result<Response, Problem> {
    let Some(location) = outcome.location else {
        return response::written(StatusCode::OK, &outcome.tag, outcome.json);
    };
    let mut response = response::written(StatusCode::CREATED, &outcome.tag, outcome.json)?;
    response
        .headers_mut()
        .insert(header::LOCATION, header_value(&location)?);
    Ok(response)
}

fn parse(bytes: &[u8]) -> Result<serde_json::Value, Problem> {
    // Some editors begin a file with a byte order mark (RFC 8259 section 8.1).
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    serde_json::from_slice(bytes).map_err(|error| Rejection::Json(error.to_string()).into())
}

/// `preferred` is the media type that the error message names.
fn check_media_type(
    headers: &HeaderMap,
    allowed: &[&str],
    preferred: &'static str,
) -> Result<(), Problem> {
    let is_allowed = media_type(headers).is_some_and(|media_type| {
        allowed
            .iter()
            .any(|allowed| media_type.eq_ignore_ascii_case(allowed))
    });
    if is_allowed && !headers.contains_key(header::CONTENT_ENCODING) {
        return Ok(());
    }
    Err(Problem::media_type(preferred))
}

/// Parses `If-Match`, which is required (RFC 6585 section 3). Without it, a client would overwrite
/// changes that it has not seen. `*` states that this is intended.
fn precondition(headers: &HeaderMap) -> Result<Precondition, Problem> {
    let name = header::IF_MATCH;
    if !headers.contains_key(&name) {
        return Err(Problem::precondition_missing());
    }
    header_text(headers, name.as_str())
        .and_then(Precondition::parse)
        .ok_or_else(|| Problem::header("If-Match", "must be * or at most 16 entity tags"))
}

fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, Problem> {
    const NAME: &str = "Idempotency-Key";
    if !headers.contains_key(NAME) {
        return Ok(None);
    }
    let key = header_text(headers, NAME).and_then(idempotency::key);
    let allowed = "must be a string of at most 200 letters, digits and signs";
    key.map(Some).ok_or_else(|| Problem::header(NAME, allowed))
}
