//! Reads YAML as kubectl does, and keeps the line of each field.

mod read;
mod scalar;

use std::collections::BTreeMap;

use serde_json::{Map, Value};

pub(crate) use read::{read, read_compose};

/// A mistake in a text that makes it unreadable as YAML.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Error {
    pub(crate) line: usize,
    pub(crate) message: String,
}

/// A value with the lines of all values in it.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) line: usize,
    pub(crate) content: Content,
    /// Without its exclamation mark.
    pub(crate) tag: Option<String>,
}

#[derive(Clone, Debug)]
pub(crate) enum Content {
    Scalar {
        value: Value,
        /// Text of a number or a boolean as the author wrote it.
        written: Option<String>,
    },
    List(Vec<Node>),
    Map(BTreeMap<String, Entry>),
}

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    /// Line of the name.
    pub(crate) line: usize,
    pub(crate) value: Node,
    /// Whether the entry comes from a merge key (`<<`). Another entry can replace it.
    is_merged: bool,
}

impl Node {
    pub(crate) fn to_value(&self) -> Value {
        match &self.content {
            Content::Scalar { value, .. } => value.clone(),
            Content::List(entries) => entries.iter().map(Self::to_value).collect(),
            Content::Map(entries) => entries
                .iter()
                .map(|(name, entry)| (name.clone(), entry.value.to_value()))
                .collect::<Map<_, _>>()
                .into(),
        }
    }

    /// Returns the objects of a List such as `kubectl get -o yaml` prints, or the node itself if it
    /// is no List.
    pub(crate) fn into_objects(self) -> Vec<Self> {
        let is_list = self.text("kind").is_some_and(|kind| kind.ends_with("List"));
        let items = self.at("items").filter(|_| is_list);
        match items.map(|items| &items.content) {
            Some(Content::List(items)) => {
                let items = items.iter().cloned();
                items.flat_map(Self::into_objects).collect()
            }
            Some(Content::Scalar { value, .. }) if value.is_null() => Vec::new(),
            _ => vec![self],
        }
    }

    /// Returns the line of a field such as `spec.services[0].port`. If the field is missing, returns
    /// the line of the innermost object around it.
    pub(crate) fn line(&self, field: &str) -> usize {
        self.line_within(field, self.line)
    }

    /// `own` is the line of this node's name. A value on lines of its own begins below its name.
    fn line_within(&self, field: &str, own: usize) -> usize {
        let field = field.strip_prefix('.').unwrap_or(field);
        let line = match &self.content {
            Content::Map(entries) => entries
                .iter()
                .filter_map(|(name, entry)| Some((name, entry, rest_after(field, name)?)))
                // A name can contain dots: the longest match is the field.
                .max_by_key(|(name, ..)| name.len())
                .map(|(_, entry, rest)| entry.value.line_within(rest, entry.line)),
            Content::List(entries) => {
                item(entries, field).map(|(entry, rest)| entry.line_within(rest, entry.line))
            }
            Content::Scalar { .. } => None,
        };
        line.unwrap_or(own)
    }

    /// Returns the text of a number or a boolean as the author wrote it.
    pub(crate) fn written(&self, field: &str) -> Option<&str> {
        match &self.at(field)?.content {
            Content::Scalar { written, .. } => written.as_deref(),
            _ => None,
        }
    }

    /// Returns the path of the first text below `field` that fulfils the condition.
    pub(crate) fn find_text(
        &self,
        field: &str,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Option<String> {
        let rest = self.at(field)?.find_text_within(is_wanted)?;
        Some(format!("{field}{rest}"))
    }

    fn text(&self, field: &str) -> Option<&str> {
        match &self.at(field)?.content {
            Content::Scalar { value, .. } => value.as_str(),
            _ => None,
        }
    }

    fn at(&self, field: &str) -> Option<&Self> {
        let field = field.strip_prefix('.').unwrap_or(field);
        if field.is_empty() {
            return Some(self);
        }
        match &self.content {
            Content::Map(entries) => entries
                .iter()
                .find_map(|(name, entry)| entry.value.at(rest_after(field, name)?)),
            Content::List(entries) => {
                let (entry, rest) = item(entries, field)?;
                entry.at(rest)
            }
            Content::Scalar { .. } => None,
        }
    }

    fn find_text_within(&self, is_wanted: &dyn Fn(&str) -> bool) -> Option<String> {
        match &self.content {
            Content::Scalar { value, .. } => {
                value.as_str().is_some_and(is_wanted).then(String::new)
            }
            Content::List(entries) => entries.iter().enumerate().find_map(|(index, entry)| {
                Some(format!("[{index}]{}", entry.find_text_within(is_wanted)?))
            }),
            Content::Map(entries) => entries.iter().find_map(|(name, entry)| {
                Some(format!(
                    ".{name}{}",
                    entry.value.find_text_within(is_wanted)?
                ))
            }),
        }
    }
}

/// Returns the rest of a path that begins with `name`.
fn rest_after<'a>(field: &'a str, name: &str) -> Option<&'a str> {
    let rest = field.strip_prefix(name)?;
    (rest.is_empty() || rest.starts_with(['.', '['])).then_some(rest)
}

/// Returns the entry with which a path begins, as `[0]` or `[web]`, and the rest of the path.
fn item<'a, 'f>(entries: &'a [Node], field: &'f str) -> Option<(&'a Node, &'f str)> {
    let (key, rest) = field.strip_prefix('[')?.split_once(']')?;
    let named = entries.iter().find(|entry| entry.text("name") == Some(key));
    Some((
        named.or_else(|| entries.get(key.parse::<usize>().ok()?))?,
        rest,
    ))
}

#[cfg(test)]
mod tests;
