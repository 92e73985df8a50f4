//! Order and page of a list.

use std::collections::BTreeSet;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use orlop_contract::{
    api::{LIMIT_MAX, SORT_MAX},
    types::System,
};

use crate::{
    member::{self, Member},
    value::Value,
};

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Page {
    /// The last key is the id, so that the order is total.
    pub(crate) sort: Vec<SortKey>,
    pub(crate) limit: u32,
    /// Whether one row more is read, which shows whether there is a next page.
    pub(crate) looks_ahead: bool,
    /// Sort values of the last object of the previous page.
    pub(crate) after: Option<Vec<Value>>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SortKey {
    pub(crate) member: Member,
    pub(crate) descending: bool,
}

impl Page {
    /// The first page. The keys have passed [`check_sort`].
    pub(crate) fn first(mut sort: Vec<SortKey>, limit: u32) -> Self {
        let id = System::Id.name();
        // A repeated key would have no effect, nor would keys after the id.
        let mut seen = BTreeSet::new();
        sort.retain(|key| seen.insert(key.member.name.clone()));
        if let Some(at) = sort.iter().position(|key| key.member.name == id) {
            sort.truncate(at + 1);
        } else {
            let descending = sort.last().is_some_and(|key| key.descending);
            let member = member::system(System::Id);
            sort.push(SortKey { member, descending });
        }
        Self {
            sort,
            limit,
            looks_ahead: false,
            after: None,
        }
    }

    /// Cursor after the object with these sort values.
    ///
    /// Clients treat it as opaque. It is not signed, because a client can select the same objects
    /// with a filter.
    pub(crate) fn cursor(&self, values: &[serde_json::Value]) -> String {
        let texts = values.iter().map(|value| match value {
            serde_json::Value::Null => None,
            serde_json::Value::String(text) => Some(text.clone()),
            other => Some(other.to_string()),
        });
        let json = serde_json::json!([self.sort_text(), texts.collect::<Vec<_>>()]);
        URL_SAFE_NO_PAD.encode(json.to_string())
    }

    /// Lets the page begin after a cursor.
    ///
    /// # Errors
    /// What is allowed.
    pub(crate) fn begin_after(&mut self, cursor: &str) -> Result<(), &'static str> {
        let values = self.position(cursor);
        self.after = Some(values.ok_or("must be the `next` of a list with the same sort")?);
        Ok(())
    }

    fn position(&self, cursor: &str) -> Option<Vec<Value>> {
        let json = URL_SAFE_NO_PAD.decode(cursor).ok()?;
        let (sort, texts): (String, Vec<Option<String>>) = serde_json::from_slice(&json).ok()?;
        if sort != self.sort_text() || texts.len() != self.sort.len() {
            return None;
        }
        // Even a required field can be null, from a revision that did not require it.
        let values = self.sort.iter().zip(texts).map(|(key, text)| match text {
            Some(text) => Value::from_stored(&key.member.kind, &text),
            None => System::by_name(&key.member.name)
                .is_none()
                .then_some(Value::Null),
        });
        values.collect()
    }

    /// The keys as in the parameter `sort`.
    pub(super) fn sort_text(&self) -> String {
        let keys = self.sort.iter().map(|key| {
            let sign = if key.descending { "-" } else { "" };
            format!("{sign}{}", key.member.name)
        });
        keys.collect::<Vec<_>>().join(",")
    }
}

/// # Errors
/// What is allowed.
pub(crate) fn check_limit(limit: Option<u32>) -> Result<u32, String> {
    let limit = limit.filter(|limit| (1..=LIMIT_MAX).contains(limit));
    limit.ok_or_else(|| format!("must be 1 to {LIMIT_MAX}"))
}

/// # Errors
/// What is allowed.
pub(crate) fn check_sort(keys: &[SortKey]) -> Result<(), String> {
    if let Some(key) = keys.iter().find(|key| !key.member.kind.is_ordered()) {
        return Err(format!(
            "`{}` must not be a Json or a list",
            key.member.name
        ));
    }
    if keys.len() > SORT_MAX {
        return Err(format!("at most {SORT_MAX} fields are allowed"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_keeps_its_format_and_other_text_is_refused() {
        let mut page = Page::first(Vec::new(), 1);
        let id = uuid::Uuid::from_u128(7);
        let cursor = page.cursor(&[id.to_string().into()]);
        // Clients may hold a cursor during a release.
        let json = URL_SAFE_NO_PAD.decode(&cursor).unwrap();
        assert_eq!(json, format!(r#"["id",["{id}"]]"#).as_bytes());
        page.begin_after(&cursor).unwrap();
        assert_eq!(page.after, Some(vec![Value::Uuid(id)]));
        for text in ["", "%", "e30", &URL_SAFE_NO_PAD.encode(r#"["id",[null]]"#)] {
            assert!(page.begin_after(text).is_err(), "{text}");
        }
    }
}
