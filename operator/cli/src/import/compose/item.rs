//! A value of a Compose file, which knows the file and the line in which it was written.

use std::{
    fmt,
    path::{Path, PathBuf},
    rc::Rc,
};

use super::variables::Variables;
use crate::{
    Failure,
    import::Notes,
    terminal::printable,
    yaml::{self, Node},
};

/// Fields of a service that are written as a list or as an object.
const NAMED_LISTS: [&str; 4] = ["environment", "labels", "depends_on", "networks"];
/// Lists that a later file replaces. It extends all others.
const COMMANDS: [&str; 3] = ["command", "entrypoint", "test"];

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Place {
    pub(crate) file: Rc<str>,
    pub(crate) line: usize,
    /// The folder in which relative paths begin.
    pub(crate) folder: Rc<PathBuf>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Item {
    pub(crate) place: Place,
    content: Content,
    tag: Option<String>,
}

#[derive(Clone, Debug, Default)]
enum Content {
    #[default]
    Null,
    Text(String),
    List(Vec<Item>),
    /// In the order of the file.
    Map(Vec<(String, Item)>),
}

impl Place {
    pub(crate) fn at(&self, line: usize) -> Self {
        Self {
            line,
            ..self.clone()
        }
    }

    pub(crate) fn path(&self, relative: &str) -> PathBuf {
        let relative = Path::new(relative);
        self.folder
            .join(relative.strip_prefix(".").unwrap_or(relative))
    }

    pub(crate) fn mistake(&self, message: impl fmt::Display) -> Failure {
        Failure::Invalid(vec![printable(&format!("{self}: {message}"))])
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

impl Item {
    /// Replaces the variables in all values.
    pub(super) fn new(
        node: Node,
        place: Place,
        variables: &Variables,
        notes: &Notes,
    ) -> Result<Self, Failure> {
        let below = |line, node| Self::new(node, place.at(line), variables, notes);
        let content = match node.content {
            yaml::Content::Scalar { value, .. } => match value.as_str() {
                Some(text) => Content::Text(variables.expand(text, &place, notes)?),
                None => Content::Null,
            },
            yaml::Content::List(items) => Content::List(
                items
                    .into_iter()
                    .map(|node| below(node.line, node))
                    .collect::<Result<_, _>>()?,
            ),
            yaml::Content::Map(entries) => {
                let entries = entries
                    .into_iter()
                    .map(|(name, entry)| Ok((name, below(entry.line, entry.value)?)));
                let mut entries = entries.collect::<Result<Vec<_>, Failure>>()?;
                entries.sort_by_key(|(_, item)| item.place.line);
                Content::Map(entries)
            }
        };
        Ok(Self {
            place,
            content,
            tag: node.tag,
        })
    }

    pub(crate) fn of_text(text: Option<&str>, place: &Place) -> Self {
        Self {
            place: place.clone(),
            content: text.map_or(Content::Null, |text| Content::Text(text.to_owned())),
            tag: None,
        }
    }

    /// Whether both have the same value, wherever they stand. The order of keys does not count.
    pub(crate) fn equals(&self, other: &Self) -> bool {
        match (&self.content, &other.content) {
            (Content::Null, Content::Null) => true,
            (Content::Text(own), Content::Text(others)) => own == others,
            (Content::List(own), Content::List(others)) => {
                own.len() == others.len()
                    && own.iter().zip(others).all(|(own, other)| own.equals(other))
            }
            (Content::Map(own), Content::Map(others)) => {
                let is_in_other = |(key, own): &(String, Self)| {
                    other.entry(key).is_some_and(|entry| own.equals(entry))
                };
                own.len() == others.len() && own.iter().all(is_in_other)
            }
            _ => false,
        }
    }

    pub(crate) fn text(&self) -> Option<&str> {
        match &self.content {
            Content::Text(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) const fn is_set(&self) -> bool {
        !matches!(self.content, Content::Null)
    }

    pub(crate) fn is_true(&self) -> bool {
        self.text()
            .is_some_and(|text| ["true", "yes", "on", "y"].contains(&&*text.to_lowercase()))
    }

    /// The entries of a list. A single value is a list of one.
    pub(crate) fn items(&self) -> &[Self] {
        match &self.content {
            Content::Null => &[],
            Content::List(items) => items,
            _ => std::slice::from_ref(self),
        }
    }

    pub(crate) fn entries(&self) -> &[(String, Self)] {
        match &self.content {
            Content::Map(entries) => entries,
            _ => &[],
        }
    }

    pub(crate) fn entry(&self, name: &str) -> Option<&Self> {
        self.entries()
            .iter()
            .find(|(known, _)| known == name)
            .map(|(_, item)| item)
    }

    pub(crate) fn text_of(&self, name: &str) -> Option<&str> {
        self.entry(name)?.text()
    }

    /// Removes the value at a path such as `deploy.replicas`. A missing one is null, and has the place of its parent.
    pub(crate) fn take(&mut self, path: &str) -> Self {
        let (name, rest) = path.split_once('.').unwrap_or((path, ""));
        if let Content::Map(entries) = &mut self.content
            && let Some(index) = entries.iter().position(|(known, _)| known == name)
        {
            return if rest.is_empty() {
                entries.remove(index).1
            } else {
                entries[index].1.take(rest)
            };
        }
        Self::of_text(None, &self.place)
    }

    /// Adds an entry, or merges it into the present one as a later file does.
    pub(crate) fn merge_entry(&mut self, name: String, later: Self) {
        let Content::Map(entries) = &mut self.content else {
            self.content = Content::Map(Vec::new());
            return self.merge_entry(name, later);
        };
        match (
            entries.iter_mut().find(|(known, _)| *known == name),
            later.tag.as_deref(),
        ) {
            (_, Some("reset")) => entries.retain(|(known, _)| *known != name),
            (Some((_, earlier)), tag) if tag == Some("override") || COMMANDS.contains(&&*name) => {
                *earlier = later;
            }
            (Some((_, earlier)), _) => earlier.merge(later),
            (None, _) => {
                let mut new = Self::of_text(None, &later.place);
                new.merge(later);
                entries.push((name, new));
            }
        }
    }

    pub(super) fn merge(&mut self, later: Self) {
        match (&mut self.content, later.content) {
            (_, Content::Map(entries)) => entries
                .into_iter()
                .for_each(|(name, item)| self.merge_entry(name, item)),
            (Content::List(earlier), Content::List(items)) => earlier.extend(items),
            (Content::List(_) | Content::Map(_), Content::Null) => (),
            (_, content) => (self.content, self.place) = (content, later.place),
        }
    }

    /// Gives each field of a service the one of its forms in which two files can be merged.
    pub(super) fn unify_forms(&mut self) {
        let Content::Map(fields) = &mut self.content else {
            return;
        };
        for (name, field) in fields {
            if matches!(&**name, "env_file" | "tmpfs") {
                field.content = Content::List(field.items().to_vec());
            } else if NAMED_LISTS.contains(&&**name) && !matches!(field.content, Content::Map(_)) {
                let entries = field.items().iter().flat_map(|item| match item.text() {
                    Some(text) => {
                        let (name, value) = text.split_once('=').unzip();
                        vec![(
                            name.unwrap_or(text).to_owned(),
                            Self::of_text(value, &item.place),
                        )]
                    }
                    None => item.entries().to_vec(),
                });
                field.content = Content::Map(entries.collect());
            }
        }
    }

    /// The words of a command, which is a list or a line as for a shell.
    pub(crate) fn words(&self) -> Result<Vec<String>, Failure> {
        let words = match self.text() {
            Some(line) => shlex::split(line),
            None => self
                .items()
                .iter()
                .map(|word| word.text().map(str::to_owned))
                .collect(),
        };
        words.ok_or_else(|| {
            self.place
                .mistake("must be a list of words, or a line whose quotes are closed")
        })
    }

    /// Reports all entries that nobody has taken.
    pub(crate) fn report_rest(&self, path: &str, notes: &Notes) {
        for (name, item) in self
            .entries()
            .iter()
            .filter(|(name, _)| !name.starts_with("x-"))
        {
            match &item.content {
                Content::Null => (),
                // Some of their entries are understood.
                Content::Map(_)
                    if matches!(&**name, "deploy" | "resources" | "limits" | "reservations") =>
                {
                    item.report_rest(&format!("{path}{name}."), notes);
                }
                _ => notes.add(&item.place, format!("`{path}{name}` is dropped")),
            }
        }
    }
}
