//! GET and HEAD.

use axum::{
    http::{HeaderValue, header, request::Parts},
    response::Response,
};
use bytes::Bytes;
use orlop_contract::types::EntityId;
use uuid::Uuid;

use super::{Api, header_value, problem::Problem, response};
use crate::{
    request::{Fault, Rejection, etag, include::Include, list::List},
    store::Page,
};

impl Api {
    pub(super) async fn get(
        &self,
        entity: EntityId,
        id: Uuid,
        head: &Parts,
    ) -> Result<Response, Problem> {
        let include = self.include(entity, head.uri.query().unwrap_or_default())?;
        let (row, lookup) = self.store.one(entity, id, &include).await?;
        let tag = if include.is_empty() {
            self.store.tag(entity, row.version)
        } else {
            // Included objects change without a new version, so their content is part of the tag.
            etag::of_object(row.version, &etag::fingerprint(&row.json))
        };
        let mut response = response::read(&head.headers, &tag, row.json);
        if let Some(lookup) = lookup {
            let status = HeaderValue::from_static(lookup.header());
            response.headers_mut().insert("cache-status", status);
        }
        self.add_keys(&mut response, entity, Some(id), &include)?;
        Ok(response)
    }

    pub(super) async fn list(&self, entity: EntityId, head: &Parts) -> Result<Response, Problem> {
        let query = head.uri.query().unwrap_or_default();
        let list = List::parse(&self.model, entity, query)?;
        let page = self.store.list(entity, &list).await?;
        let body = Bytes::from(body(&page));
        let tag = etag::of_bytes(&body);
        let mut response = response::read(&head.headers, &tag, body);
        if let Some(next) = &page.next {
            let link = format!(
                "<{}?{}>; rel=\"next\"",
                self.routes.collection(entity),
                with_after(query, next)
            );
            response
                .headers_mut()
                .insert(header::LINK, header_value(&link)?);
        }
        self.add_keys(&mut response, entity, None, &list.include)?;
        Ok(response)
    }

    /// Adds the surrogate keys of an object or a list, in the formats of Fastly and of Cloudflare.
    fn add_keys(
        &self,
        response: &mut Response,
        entity: EntityId,
        id: Option<Uuid>,
        include: &Include,
    ) -> Result<(), Problem> {
        if let Some(keys) = &self.keys {
            let keys = keys.of_response(&self.model, entity, id, include);
            let headers = response.headers_mut();
            headers.insert("surrogate-key", header_value(&keys.join(" "))?);
            headers.insert("cache-tag", header_value(&keys.join(","))?);
        }
        Ok(())
    }

    /// Parses the query of one object, which allows only `include`.
    fn include(&self, entity: EntityId, query: &str) -> Result<Include, Problem> {
        let mut include = Include::default();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            if name != "include" {
                let fault = Fault::parameter(name, "only `include` is allowed for one object");
                return Err(Rejection::Query(vec![fault]).into());
            }
            include = Include::parse(&self.model, entity, &value)?;
        }
        Ok(include)
    }
}

/// `{"items":[...],"next":"..."}`
fn body(page: &Page) -> Vec<u8> {
    let next = match &page.next {
        // A cursor needs no escaping: it consists of letters, digits, dashes and underscores.
        Some(next) => format!("\"{next}\""),
        None => "null".to_owned(),
    };
    let mut body = br#"{"items":"#.to_vec();
    body.extend_from_slice(&page.items);
    body.extend_from_slice(br#","next":"#);
    body.extend_from_slice(next.as_bytes());
    body.push(b'}');
    body
}

/// Replaces the cursor of a query.
fn with_after(query: &str, after: &str) -> String {
    let others = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "after");
    form_urlencoded::Serializer::new(String::new())
        .extend_pairs(others)
        .append_pair("after", after)
        .finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_link_to_the_next_page_repeats_the_query() {
        assert_eq!(with_after("a=1&after=x&b=%26", "y"), "a=1&b=%26&after=y");
    }

    #[test]
    fn a_page_contains_the_items_unchanged() {
        let page = Page {
            items: br#"[{"a":1},{"a":2}]"#.to_vec(),
            next: Some("n".into()),
        };
        assert_eq!(body(&page), br#"{"items":[{"a":1},{"a":2}],"next":"n"}"#);
        let empty = Page {
            items: b"[]".to_vec(),
            next: None,
        };
        assert_eq!(body(&empty), br#"{"items":[],"next":null}"#);
    }
}
