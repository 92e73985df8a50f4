//! GET and HEAD.

use axum::{
    http::{HeaderValue, header},
    response::Response,
};
use bytes::Bytes;
use orlop_contract::types::EntityId;
use serde_json::{Map, Value as Json, json};
use uuid::Uuid;

use super::{Api, Call, header_text, header_value, response};
use crate::{
    cdn::Keys,
    problem::Problem,
    request::{
        Fault, Rejection, etag, include,
        list::{self, List},
    },
    selection::{Grouping, Read, Returns},
    store::Page,
};

impl Api {
    pub(super) async fn get(
        &self,
        entity: EntityId,
        id: Uuid,
        call: &Call,
    ) -> Result<Response, Problem> {
        let access = self.access(call);
        let rows = access.rows(entity)?;
        let included = included(call.query())?;
        let selection = include::parse(access, self.bounds, entity, included.as_deref())?;
        self.bounds.check_cost(selection.cost())?;
        let (row, lookup) = self.store.one(&rows, id, &selection).await?;
        // Clients and CDNs keep what they have stored before an upgrade.
        let released =
            header_text(&call.head.headers, header::IF_NONE_MATCH.as_str()).and_then(|known| {
                self.store
                    .released_tag(entity, &selection, &row)
                    .filter(|tag| known.contains(tag))
            });
        let tag = released.unwrap_or_else(|| row.tag());
        let mut response = response::read(&call.head.headers, &tag, row.json);
        if let Some(lookup) = lookup {
            let status = HeaderValue::from_static(lookup.header());
            response.headers_mut().insert("cache-status", status);
        }
        self.add_keys(response, |keys| {
            keys.of_response(access.model, &rows, Some(id), Some(&selection))
        })
    }

    pub(super) async fn list(&self, entity: EntityId, call: &Call) -> Result<Response, Problem> {
        let (access, query) = (self.access(call), call.query());
        let list = List::parse(access, self.bounds, entity, query)?;
        let page = self.store.list(&list).await?;
        let body = Bytes::from(body(&page));
        let tag = etag::of_bytes(&body);
        let mut response = response::read(&call.head.headers, &tag, body);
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
        self.add_keys(response, |keys| {
            keys.of_response(access.model, &list.rows, None, Some(&list.selection))
        })
    }

    pub(super) async fn count(&self, entity: EntityId, call: &Call) -> Result<Response, Problem> {
        let access = self.access(call);
        let rows = list::filtered(access, entity, call.query())?;
        let reads = [Read {
            rows,
            returns: Returns::Count,
        }];
        let count = self.store.all(&reads).await?.concat();
        self.summary(call, &reads[0], format!("{{\"count\":{count}}}"))
    }

    pub(super) async fn groups(&self, entity: EntityId, call: &Call) -> Result<Response, Problem> {
        let access = self.access(call);
        let (rows, grouping) = list::grouped(access, entity, call.query())?;
        let reads = [Read {
            rows,
            returns: Returns::Groups(grouping.clone()),
        }];
        self.bounds.check_cost(reads[0].cost())?;
        let found: Vec<Vec<Json>> = serde_json::from_str(&self.store.all(&reads).await?.concat())
            .map_err(Problem::internal)?;
        Grouping::check_found(found.len())?;
        let items = found.into_iter().map(|group| {
            let mut values = group.into_iter();
            let count = values.next();
            let [key, sum] = [&grouping.keys, &grouping.sums].map(|members| {
                members
                    .iter()
                    .map(|member| member.name.clone())
                    .zip(values.by_ref())
                    .collect::<Map<_, _>>()
            });
            json!({"key": key, "count": count, "sum": sum})
        });
        let body = json!({"items": items.collect::<Json>()});
        self.summary(call, &reads[0], body.to_string())
    }

    /// The response with figures about the rows of a read. A write of any of them outdates it.
    fn summary(&self, call: &Call, read: &Read, body: String) -> Result<Response, Problem> {
        let body = Bytes::from(body);
        let response = response::read(&call.head.headers, &etag::of_bytes(&body), body);
        self.add_keys(response, |keys| {
            keys.of_response(self.access(call).model, &read.rows, None, None)
        })
    }

    /// Adds surrogate keys, in the formats of Fastly and of Cloudflare.
    pub(super) fn add_keys(
        &self,
        mut response: Response,
        of_response: impl FnOnce(&Keys) -> Vec<String>,
    ) -> Result<Response, Problem> {
        if let Some(keys) = self.keys.as_ref().map(of_response) {
            let headers = response.headers_mut();
            headers.insert("surrogate-key", header_value(&keys.join(" "))?);
            headers.insert("cache-tag", header_value(&keys.join(","))?);
        }
        Ok(response)
    }
}

/// Parses the query of one object, which allows only `include`.
fn included(query: &str) -> Result<Option<String>, Rejection> {
    let mut included = None;
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        if name != "include" {
            return Err(Fault::parameter(name, "only `include` is allowed for one object").into());
        }
        included = Some(value.into_owned());
    }
    Ok(included)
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
