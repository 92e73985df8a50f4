//! Reads the files of a project as the Compose specification describes: variables, `include`, `extends`, several
//! files, profiles and `env_file`. It knows nothing of Orlop.

mod item;
mod variables;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    rc::Rc,
};

pub(super) use self::item::{Item, Place};
use self::variables::Variables;
use super::{Args, Notes};
use crate::{Failure, manifest, yaml};

/// In the order in which Compose looks for them.
const USUAL_FILES: [&str; 4] = [
    "compose.yaml",
    "compose.yml",
    "docker-compose.yml",
    "docker-compose.yaml",
];
/// Uses of `include` and `extends` in all files, and within each other. These limits also end a cycle.
const REFERENCES_MAX: usize = 500;
const DEPTH_MAX: usize = 16;
/// An application has at most 88 components that a Compose file can describe.
const SERVICES_MAX: usize = 200;
const PROJECT_NAME: &str = "COMPOSE_PROJECT_NAME";

pub(super) struct Project {
    pub(super) name: String,
    /// Each has all its variables in `environment`.
    pub(super) services: Vec<(String, Item)>,
    /// The other keys at the top of the files.
    pub(super) rest: Item,
    pub(super) variables: BTreeMap<String, String>,
}

struct Reader<'a> {
    notes: &'a Notes,
    references: usize,
    depth: usize,
}

impl Project {
    /// `shell`: the variables of this process, which come before those of files.
    pub(super) fn read(
        args: &Args,
        shell: BTreeMap<String, String>,
        notes: &Notes,
    ) -> Result<Self, Failure> {
        let files = if args.files.is_empty() {
            usual_files()?
        } else {
            args.files.clone()
        };
        let folder = folder_of(&files);
        let mut reader = Reader {
            notes,
            references: 0,
            depth: 0,
        };
        let mut variables = reader.with_env_files(&Variables(shell), &args.env_files, &folder)?;
        let chosen_name = args
            .name
            .clone()
            .or_else(|| variables.0.get(PROJECT_NAME).cloned());
        let absolute = folder.join(".").canonicalize().unwrap_or_default();
        let usual_name = absolute
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned();
        variables.0.insert(
            PROJECT_NAME.to_owned(),
            chosen_name.clone().unwrap_or_else(|| usual_name.clone()),
        );

        let mut rest = reader.project(&files, &folder, &variables)?;
        rest.take("version");
        let name = chosen_name
            .or(rest.take("name").text().map(str::to_owned))
            .unwrap_or(usual_name);
        let of_variable = variables
            .0
            .get("COMPOSE_PROFILES")
            .into_iter()
            .flat_map(|names| names.split(','));
        let active: Vec<_> = args
            .profiles
            .iter()
            .map(String::as_str)
            .chain(of_variable)
            .collect();
        let mut services = Vec::new();
        for (name, mut service) in rest.take("services").entries().iter().cloned() {
            let profiles = service.take("profiles");
            let wanted: Vec<_> = profiles.items().iter().filter_map(Item::text).collect();
            match wanted.first() {
                Some(first)
                    if !active
                        .iter()
                        .any(|profile| *profile == "*" || wanted.contains(profile)) =>
                {
                    notes.add(
                        &profiles.place,
                        format!("'{name}' is left out without `--profile {first}`"),
                    );
                }
                _ => services.push((name, reader.with_environment(service, &variables)?)),
            }
        }
        if !(1..=SERVICES_MAX).contains(&services.len()) {
            return Err(rest.place.mistake(format!(
                "`services` must have from 1 to {SERVICES_MAX} services in the active profiles"
            )));
        }
        Ok(Self {
            name,
            services,
            rest,
            variables: variables.0,
        })
    }
}

fn usual_files() -> Result<Vec<PathBuf>, Failure> {
    let first = USUAL_FILES
        .map(PathBuf::from)
        .into_iter()
        .find(|file| file.exists());
    let first = first.ok_or_else(|| {
        Failure::Unfit("there is no compose.yaml in this folder: name a file with -f".to_owned())
    })?;
    let overrides = ["override.yml", "override.yaml"].map(|ending| first.with_extension(ending));
    Ok([first]
        .into_iter()
        .chain(overrides.into_iter().find(|file| file.exists()))
        .collect())
}

fn folder_of(files: &[PathBuf]) -> PathBuf {
    files
        .first()
        .and_then(|file| file.parent())
        .map_or_default(Path::to_owned)
}

fn open(file: &Path, folder: &Path) -> Result<(Place, String), Failure> {
    let (name, text) = manifest::text(file)?;
    Ok((
        Place {
            file: name.into(),
            line: 1,
            folder: Rc::new(folder.to_owned()),
        },
        text,
    ))
}

fn paths(item: Option<&Item>) -> Vec<PathBuf> {
    let items = item.into_iter().flat_map(Item::items);
    items
        .filter_map(|item| Some(item.place.path(item.text()?)))
        .collect()
}

impl Reader<'_> {
    fn with_env_files(
        &self,
        outer: &Variables,
        files: &[PathBuf],
        folder: &Path,
    ) -> Result<Variables, Failure> {
        let usual = Some(folder.join(".env")).filter(|usual| files.is_empty() && usual.is_file());
        let mut all = outer.clone();
        for file in files.iter().chain(&usual) {
            let (place, text) = open(file, folder)?;
            let entries = all.read(&text, &place, self.notes)?.into_iter();
            let own = entries.filter(|(name, _)| !outer.0.contains_key(name));
            all.0
                .extend(own.filter_map(|(name, item)| Some((name, item.text()?.to_owned()))));
        }
        Ok(all)
    }

    fn documents(
        &self,
        file: &Path,
        folder: &Path,
        variables: &Variables,
    ) -> Result<Vec<Item>, Failure> {
        let (place, text) = open(file, folder)?;
        let nodes = yaml::read_compose(&text).map_err(|error| {
            place
                .at(error.line)
                .mistake(format!("not valid YAML: {}", error.message))
        })?;
        let mut documents = vec![Item::of_text(None, &place)];
        for node in nodes {
            if !matches!(node.content, yaml::Content::Map(_)) {
                return Err(place
                    .at(node.line)
                    .mistake("must be an object with `services`"));
            }
            documents.push(Item::new(node, place.clone(), variables, self.notes)?);
        }
        Ok(documents)
    }

    fn project(
        &mut self,
        files: &[PathBuf],
        folder: &Path,
        variables: &Variables,
    ) -> Result<Item, Failure> {
        let (mut merged, mut services) = (Item::default(), Item::default());
        for file in files {
            for mut document in self.documents(file, folder, variables)? {
                for entry in document.take("include").items() {
                    let mut included =
                        self.following(entry, |reader| reader.included(entry, variables))?;
                    included.take("name");
                    services.merge(included.take("services"));
                    merged.merge(included);
                }
                let own = document.take("services");
                for (name, service) in own.entries() {
                    services.merge_entry(
                        name.clone(),
                        self.extended(service.clone(), &own, variables)?,
                    );
                }
                merged.merge(document);
            }
        }
        merged.merge_entry("services".to_owned(), services);
        Ok(merged)
    }

    fn following(
        &mut self,
        reference: &Item,
        read: impl FnOnce(&mut Self) -> Result<Item, Failure>,
    ) -> Result<Item, Failure> {
        (self.references, self.depth) = (self.references + 1, self.depth + 1);
        if self.references > REFERENCES_MAX || self.depth > DEPTH_MAX {
            return Err(reference.place.mistake(format!(
                "`include` and `extends` must not form a cycle, be nested more than {DEPTH_MAX} deep, or be followed more than {REFERENCES_MAX} times"
            )));
        }
        let item = read(self)?;
        self.depth -= 1;
        Ok(item)
    }

    fn included(&mut self, entry: &Item, outer: &Variables) -> Result<Item, Failure> {
        let files = paths(entry.entry("path").or(Some(entry)));
        let folder = paths(entry.entry("project_directory"))
            .pop()
            .unwrap_or_else(|| folder_of(&files));
        let variables = self.with_env_files(outer, &paths(entry.entry("env_file")), &folder)?;
        self.project(&files, &folder, &variables)
    }

    /// `neighbours`: the services of the same file.
    fn extended(
        &mut self,
        mut service: Item,
        neighbours: &Item,
        variables: &Variables,
    ) -> Result<Item, Failure> {
        service.unify_forms();
        let reference = service.take("extends");
        let Some(name) = reference.text().or(reference.text_of("service")) else {
            return Ok(service);
        };
        let mut base = self.following(&reference, |reader| {
            let files = paths(reference.entry("file"));
            let other = files
                .first()
                .map(|file| reader.documents(file, &folder_of(&files), variables))
                .transpose()?;
            let other =
                other.map(|mut documents| documents.pop().unwrap_or_default().take("services"));
            let neighbours = other.as_ref().unwrap_or(neighbours);
            let base = neighbours.entry(name).ok_or_else(|| {
                reference
                    .place
                    .mistake(format!("there is no service '{name}' to extend"))
            })?;
            reader.extended(base.clone(), neighbours, variables)
        })?;
        base.place = service.place.clone();
        base.merge(service);
        Ok(base)
    }

    fn with_environment(&self, mut service: Item, variables: &Variables) -> Result<Item, Failure> {
        let mut all = Item::default();
        let mut known = variables.clone();
        for entry in service.take("env_file").items() {
            let file = entry
                .place
                .path(entry.text().or(entry.text_of("path")).unwrap_or_default());
            if !file.is_file() {
                if entry.entry("required").is_none_or(Item::is_true) {
                    return Err(entry
                        .place
                        .mistake(format!("there is no file {}", file.display())));
                }
                continue;
            }
            let (place, text) = open(&file, &entry.place.folder)?;
            let entries = if entry.text_of("format") == Some("raw") {
                let lines = text
                    .lines()
                    .zip(1..)
                    .filter(|(line, _)| !line.trim_start().starts_with('#'));
                let pairs = lines
                    .filter_map(|(line, number)| Some((line.split_once('=')?, place.at(number))));
                pairs
                    .map(|((name, value), place)| {
                        (name.to_owned(), Item::of_text(Some(value), &place))
                    })
                    .collect()
            } else {
                known.read(&text, &place, self.notes)?
            };
            for (name, item) in entries {
                if let Some(value) = item.text() {
                    known
                        .0
                        .entry(name.clone())
                        .or_insert_with(|| value.to_owned());
                    all.merge_entry(name, item);
                }
            }
        }
        for (name, item) in service.take("environment").entries() {
            let value = item.text().or(variables.0.get(name).map(String::as_str));
            if value.is_none() {
                self.notes.add(
                    &item.place,
                    format!("{name} has no value, so it is left out"),
                );
            }
            all.merge_entry(name.clone(), Item::of_text(value, &item.place));
        }
        service.merge_entry("environment".to_owned(), all);
        Ok(service)
    }
}
