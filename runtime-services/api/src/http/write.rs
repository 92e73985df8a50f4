//! POST, PATCH and DELETE.

use std::sync::Arc;

use axum::{
    body::Body,
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use orlop_contract::types::EntityId;
use orlop_telemetry::trace::{self, Context};
use tracing::Instrument as _;
use uuid::Uuid;

use super::{Api, header_text, header_value, media_type, problem::Problem, response};
use crate::{
    request::{Rejection, body, etag, etag::Precondition, idempotency},
    store::{StoreError, idempotency::IdempotentRequest},
};

const JSON: &str = "application/json";
const PATCH: &str = "application/merge-patch+json";

impl Api {
    pub(super) async fn create(
        &self,
        entity: EntityId,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<Response, Problem> {
        check_media_type(headers, &[JSON], JSON)?;
        let key = idempotency_key(headers)?;
        let bytes = self.read_body(body).await?;
        let json = parse(&bytes)?;
        let object = body::create(&self.model, entity, &json, &mut Uuid::now_v7)?;
        let collection = self.routes.collection(entity).to_owned();
        let request = key.map(|key| IdempotentRequest {
            route: format!("POST {collection}"),
            key,
            fingerprint: etag::fingerprint(&bytes),
        });
        let store = Arc::clone(&self.store);
        let created = self
            .complete(async move { store.create(&object, &collection, request.as_ref()).await })
            .await?;
        let mut response = response::written(StatusCode::CREATED, &created.tag, created.json)?;
        let location = header_value(&created.location)?;
        response.headers_mut().insert(header::LOCATION, location);
        Ok(response)
    }

    pub(super) async fn update(
        &self,
        entity: EntityId,
        id: Uuid,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<Response, Problem> {
        check_media_type(headers, &[PATCH, JSON], PATCH)?;
        let precondition = precondition(headers)?;
        let bytes = self.read_body(body).await?;
        let changes = body::patch(&self.model, entity, &parse(&bytes)?)?;
        let store = Arc::clone(&self.store);
        let row = self
            .complete(async move { store.update(entity, id, &changes, &precondition).await })
            .await?;
        let tag = self.store.tag(entity, row.version);
        response::written(StatusCode::OK, &tag, row.json)
    }

    pub(super) async fn delete(
        &self,
        entity: EntityId,
        id: Uuid,
        headers: &HeaderMap,
    ) -> Result<Response, Problem> {
        let precondition = precondition(headers)?;
        let store = Arc::clone(&self.store);
        self.complete(async move { store.delete(entity, id, &precondition).await })
            .await?;
        Ok(StatusCode::NO_CONTENT.into_response())
    }

    /// Runs a write in its own task, so that it completes even if the client disconnects.
    async fn complete<T: Send + 'static>(
        &self,
        write: impl Future<Output = Result<T, StoreError>> + Send + 'static,
    ) -> Result<T, Problem> {
        let write = trace::scope(Context::current(), write.in_current_span());
        let task = self.writes.spawn(write);
        Ok(task.await.map_err(Problem::internal)??)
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
