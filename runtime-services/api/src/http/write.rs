//! POST, PATCH and DELETE.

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
    request::{Rejection, body, etag::Precondition, idempotency, include},
    store::{Creation, idempotency::IdempotentRequest},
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
        let (access, headers) = (self.access(call), &call.head.headers);
        access.allowed(entity, Action::Create)?;
        check_media_type(headers, &[JSON], JSON)?;
        let key = idempotency_key(headers)?;
        let bytes = self.read_body(body).await?;
        let object = body::create(access, entity, &parse(&bytes)?, &mut Uuid::now_v7)?;
        let answer = if object.parts.is_empty() {
            access.selection(entity)
        } else {
            include::with_parts(access, entity)?
        };
        let (collection, checks) = (self.routes.collection(entity), access.creation(&object)?);
        let creation = Creation {
            location: format!("{collection}/{}", object.id),
            request: key.map(|key| IdempotentRequest::new(collection, key, &bytes, access)),
            ..Creation::new(object, checks, answer)
        };
        let created = self.writes.create(creation).await?;
        let mut response = response::written(StatusCode::CREATED, &created.tag, created.json)?;
        let location = header_value(&created.location)?;
        response.headers_mut().insert(header::LOCATION, location);
        Ok(response)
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
        let changes = body::patch(access, entity, &parse(&self.read_body(body).await?)?)?;
        let target = access.update(entity, id, &changes, precondition)?;
        let answer = access.selection(entity);
        let row = self.writes.update(target, changes, answer.clone()).await?;
        let tag = self.store.tag(entity, &answer, &row);
        response::written(StatusCode::OK, &tag, row.json)
    }

    pub(super) async fn delete(
        &self,
        entity: EntityId,
        id: Uuid,
        call: &Call,
    ) -> Result<Response, Problem> {
        let access = self.access(call);
        access.allowed(entity, Action::Delete)?;
        let target = access.deletion(entity, id, precondition(&call.head.headers)?)?;
        self.writes.delete(target).await?;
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
