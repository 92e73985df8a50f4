//! Builds nodes from the events of the YAML parser.

use std::collections::BTreeMap;

use granit_parser::{
    ErrorKind, Event, Options, Parser, ScalarStyle, ScanError, Span, StrInput, StructureStyle,
};
use serde_json::Value;

use super::{Content, Entry, Error, Node, scalar};
use crate::manifest::is_other;

/// Most values that anchors and aliases may copy. Aliases of aliases can multiply a small file into
/// one that fills the memory. The largest application has fewer values.
const COPIES_MAX: usize = 20_000;

const TAB: &str = "a tab must not indent a line: use spaces";

/// Reads all documents that have content.
pub(crate) fn read(text: &str) -> Result<Vec<Node>, Error> {
    read_as(Dialect::Kubectl, text)
}

pub(crate) fn read_compose(text: &str) -> Result<Vec<Node>, Error> {
    read_as(Dialect::Compose, text)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Dialect {
    Kubectl,
    /// Each scalar but null stays the text that was written, and a merge key replaces no entry.
    Compose,
}

fn read_as(dialect: Dialect, text: &str) -> Result<Vec<Node>, Error> {
    let mut options = Options::default();
    options.set_emit_comments(false);
    let mut reader = Reader {
        dialect,
        text,
        events: Parser::new_from_str_with_options(text, options),
        anchors: BTreeMap::new(),
        copies: 0,
        repeated: None,
    };
    let mut documents = Vec::new();
    while let Some((event, span)) = reader.next()? {
        if event.is_node() {
            let document = reader.node(event, &span)?;
            // Charts often set a label twice. As in kubectl, the last value wins in other kinds.
            if let Some(error) = reader.repeated.take() {
                let objects = document.clone().into_objects();
                if !objects.iter().all(|object| is_other(&object.to_value())) {
                    return Err(error);
                }
            }
            documents.push(document);
        }
    }
    documents.retain(|document| !document.to_value().is_null());
    Ok(documents)
}

struct Reader<'a> {
    dialect: Dialect,
    text: &'a str,
    events: Parser<'a, StrInput<'a>>,
    /// By the number that the parser gives to each anchor.
    anchors: BTreeMap<usize, Node>,
    /// Number of values that were copied for anchors and aliases.
    copies: usize,
    /// First field of the present document that is set twice.
    repeated: Option<Error>,
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Result<Option<(Event<'a>, Span)>, Error> {
        let event = self.events.next_event().transpose();
        event.map_err(|error| unreadable(self.text, &error))
    }

    /// Returns the next event inside of a list or an object, which the parser always completes.
    fn next_inside(&mut self) -> Result<(Event<'a>, Span), Error> {
        self.next()?.ok_or_else(|| Error {
            line: self.text.lines().count(),
            message: "the text ends inside of a list or an object".to_owned(),
        })
    }

    fn node(&mut self, event: Event<'a>, span: &Span) -> Result<Node, Error> {
        let line = span.start.line();
        let error = |message: String| Error { line, message };
        let tag = event.tag().map(|tag| tag.suffix().to_owned());
        let (anchor, content) = match event {
            Event::Scalar {
                value: text,
                style,
                anchor_id: anchor,
                tag,
                ..
            } => {
                let value = match scalar::resolve(&text, is_plain(style), tag.as_deref()) {
                    Ok(Value::Null) => Value::Null,
                    _ if self.dialect == Dialect::Compose => Value::from(&*text),
                    resolved => resolved.map_err(error)?,
                };
                let is_converted = value.is_number() || value.is_boolean();
                let written = is_converted.then(|| text.into_owned());
                (anchor, Content::Scalar { value, written })
            }
            Event::SequenceStart {
                style, anchor_id, ..
            } => (anchor_id, self.list(style)?),
            Event::MappingStart {
                style, anchor_id, ..
            } => (anchor_id, self.map(style)?),
            Event::Alias { anchor_id, .. } => {
                let target = self.anchors.get(&anchor_id);
                let target = target
                    .ok_or_else(|| error("an anchor must not contain its own alias".to_owned()))?;
                let copy = copy(target, &mut self.copies, line)?;
                return Ok(Node { line, ..copy });
            }
            _ => return Err(error("expected a value".to_owned())),
        };
        let node = Node { line, content, tag };
        if anchor > 0 {
            let copy = copy(&node, &mut self.copies, line)?;
            self.anchors.insert(anchor, copy);
        }
        Ok(node)
    }

    fn list(&mut self, style: StructureStyle) -> Result<Content, Error> {
        let mut entries = Vec::new();
        loop {
            let (event, span) = self.next_inside()?;
            if matches!(event, Event::SequenceEnd { .. }) {
                return Ok(Content::List(entries));
            }
            self.check_indentation(style, &span)?;
            entries.push(self.node(event, &span)?);
        }
    }

    fn map(&mut self, style: StructureStyle) -> Result<Content, Error> {
        let mut entries = BTreeMap::new();
        loop {
            let (event, span) = self.next_inside()?;
            if matches!(event, Event::MappingEnd { .. }) {
                return Ok(Content::Map(entries));
            }
            self.check_indentation(style, &span)?;
            let line = span.start.line();
            let is_merge = event.tag().is_none()
                && matches!(event.scalar(), Some(("<<", style)) if is_plain(style));
            let name = self.node(event, &span)?;
            let (event, span) = self.next_inside()?;
            let value = self.node(event, &span)?;
            if is_merge {
                let mut own = BTreeMap::new();
                if self.dialect == Dialect::Compose {
                    own.append(&mut entries);
                }
                merge(&mut entries, value)?;
                entries.append(&mut own);
                continue;
            }
            let name = name_of(name)?;
            let entry = Entry {
                line,
                value,
                is_merged: false,
            };
            let before = entries.insert(name.clone(), entry);
            if let Some(before) = before.filter(|before| !before.is_merged) {
                let message = format!("'{name}' is already set in line {}", before.line);
                self.repeated.get_or_insert(Error { line, message });
            }
        }
    }

    /// Refuses tabs in the indentation of an entry, of which the parser accepts some.
    fn check_indentation(&self, style: StructureStyle, entry: &Span) -> Result<(), Error> {
        let before = entry.start.byte_offset();
        let before = before.and_then(|offset| self.text.get(..offset));
        let line = before.and_then(|before| before.rsplit('\n').next());
        if style == StructureStyle::Block && line.is_some_and(is_indented_with_tab) {
            return Err(Error {
                line: entry.start.line(),
                message: TAB.to_owned(),
            });
        }
        Ok(())
    }
}

const fn is_plain(style: ScalarStyle) -> bool {
    matches!(style, ScalarStyle::Plain { .. })
}

fn is_indented_with_tab(line: &str) -> bool {
    line.trim_start_matches(' ').starts_with('\t')
}

fn copy(node: &Node, copies: &mut usize, line: usize) -> Result<Node, Error> {
    *copies += size(node);
    if *copies > COPIES_MAX {
        let message = format!("anchors and aliases must copy at most {COPIES_MAX} values");
        return Err(Error { line, message });
    }
    Ok(node.clone())
}

fn size(node: &Node) -> usize {
    1 + match &node.content {
        Content::Scalar { .. } => 0,
        Content::List(entries) => entries.iter().map(size).sum(),
        Content::Map(entries) => entries
            .values()
            .map(|entry| size(&entry.value))
            .sum::<usize>(),
    }
}

/// Adds the entries of a merge key. They replace entries of the same name above them, as in the
/// reader of kubectl. Of several objects, the first one that has an entry wins.
fn merge(entries: &mut BTreeMap<String, Entry>, source: Node) -> Result<(), Error> {
    match source.content {
        Content::Map(merged) => {
            entries.extend(merged.into_iter().map(|(name, entry)| {
                let is_merged = true;
                (name, Entry { is_merged, ..entry })
            }));
            Ok(())
        }
        Content::List(sources) if !sources.iter().any(is_list) => {
            let mut sources = sources.into_iter().rev();
            sources.try_for_each(|source| merge(entries, source))
        }
        _ => Err(Error {
            line: source.line,
            message: "`<<` must be an object or a list of objects".to_owned(),
        }),
    }
}

fn is_list(node: &Node) -> bool {
    matches!(node.content, Content::List(_))
}

/// The reader of kubectl turns numbers and booleans into names.
fn name_of(node: Node) -> Result<String, Error> {
    match node.content {
        Content::Scalar { value, .. } if !value.is_null() => Ok(match value {
            Value::String(name) => name,
            other => other.to_string(),
        }),
        _ => Err(Error {
            line: node.line,
            message: "the name of a field must be a text".to_owned(),
        }),
    }
}

fn unreadable(text: &str, error: &ScanError) -> Error {
    let line = error.marker().line();
    let has_tab = text
        .lines()
        .nth(line.saturating_sub(1))
        .is_some_and(is_indented_with_tab);
    let is_tab = matches!(
        error.kind(),
        ErrorKind::TabNotAllowed
            | ErrorKind::TabInBlockIndentation
            | ErrorKind::TabAtBlockScalarStart
            | ErrorKind::TabInIndentation
            | ErrorKind::TabInPlainScalar
    );
    Error {
        line,
        message: if has_tab || is_tab {
            TAB.to_owned()
        } else {
            error.info()
        },
    }
}
