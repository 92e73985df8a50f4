//! Volumes, mounted files, `configs` and `secrets`.
//!
//! A file, or a read-only folder of files, is configuration and is copied. Any other folder is data and gets a claim.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, Read as _},
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};

use super::{
    Notes,
    compose::{Item, Place, Project},
    container::{Container, Names, quantity},
    values::{Files, Values, valid_key},
};
use crate::Failure;

pub(super) const SHARED_VOLUME: &str = "files";
pub(super) const SIZE: &str = "10Gi";
/// A ConfigMap has room for 1 MiB.
const FILES_BYTES_MAX: usize = 900 << 10;
/// A ConfigMap has no subfolders, so each of them takes one of the 16 volumes of a program.
const FOLDERS_MAX: usize = 8;
/// Folders of the machine itself, such as that of Docker's socket.
const OF_MACHINE: [&str; 8] = [
    "/dev", "/etc", "/lib", "/proc", "/run", "/sys", "/usr", "/var/run",
];

pub(super) struct Mount {
    /// The path in the Compose file. `path` is below it for a subfolder.
    target: String,
    path: String,
    place: Place,
    content: Content,
}

enum Content {
    /// The name of a volume or the path of a folder, by which two programs mean the same files.
    Data(String),
    /// The field of a volume with its value.
    Other(&'static str, Value),
}

/// What one entry mounts, each with its path below the target, such as `/conf.d`.
type Contents = Vec<(String, Content)>;

impl Content {
    fn alone(self) -> Contents {
        vec![(String::new(), self)]
    }
}

impl Mount {
    pub(super) fn data(&self) -> Option<&str> {
        match &self.content {
            Content::Data(source) => Some(source),
            Content::Other(..) => None,
        }
    }
}

pub(super) fn take(
    container: &mut Container,
    project: &Project,
    values: &mut Values,
    notes: &Notes,
) -> Result<Vec<Mount>, Failure> {
    let mut mounts: Vec<Mount> = Vec::new();
    let mut add = |path: &str, item: &Item, mut contents: Contents| {
        // The mount of a later file replaces that of an earlier one, and any mount hides a subfolder.
        let target = path.trim_end_matches('/');
        mounts.retain(|mount| mount.target != target && mount.path != target);
        contents.retain(|(below, _)| {
            mounts
                .iter()
                .all(|mount| mount.path != format!("{target}{below}"))
        });
        mounts.extend(contents.into_iter().map(|(below, content)| Mount {
            target: target.to_owned(),
            path: format!("{target}{below}"),
            place: item.place.clone(),
            content,
        }));
    };
    let in_memory = || Content::Other("scratch", json!({"memory": true})).alone();
    for entry in container.rest.take("volumes").items() {
        let parts: Vec<_> = entry
            .text()
            .map_or_default(|text| text.split(':').collect());
        let (source, target, is_read_only) = match parts[..] {
            [] => (
                entry.text_of("source"),
                entry.text_of("target").unwrap_or_default(),
                entry.entry("read_only").is_some_and(Item::is_true),
            ),
            [target] => (None, target, false),
            [source, target, ref options @ ..] => (
                Some(source),
                target,
                options.concat().split(',').any(|option| option == "ro"),
            ),
        };
        if entry
            .entry("volume")
            .and_then(|volume| volume.entry("subpath"))
            .is_some()
        {
            notes.add(
                &entry.place,
                "`subpath` is dropped, so the program sees the whole volume",
            );
        }
        let content = match source {
            _ if !target.starts_with('/') => {
                return Err(entry
                    .place
                    .mistake("a volume must have an absolute path in the container"));
            }
            None if entry.text_of("type") == Some("tmpfs") => in_memory(),
            None => {
                notes.add(&entry.place, "this volume without a name is dropped: the folder has the files of the image, and ends with its pod");
                Vec::new()
            }
            Some(source) => of_source(source, is_read_only, entry, values, notes),
        };
        add(target, entry, content);
    }
    for entry in container.rest.take("tmpfs").items() {
        add(
            entry
                .text()
                .unwrap_or_default()
                .split(':')
                .next()
                .unwrap_or_default(),
            entry,
            in_memory(),
        );
    }
    if let Some(size) = container.parsed("shm_size", quantity, notes) {
        add(
            "/dev/shm",
            &container.rest,
            Content::Other("scratch", json!({"memory": true, "size": size})).alone(),
        );
    }
    for (list, folder) in [("secrets", "/run/secrets"), ("configs", "/")] {
        for entry in container.rest.take(list).items() {
            let name = entry.text().or(entry.text_of("source")).unwrap_or_default();
            let path = Path::new(folder).join(entry.text_of("target").unwrap_or(name));
            let content = declared(list, name, project, values);
            let content = content
                .map_err(|error| notes.add(&entry.place, format!("'{name}' is dropped: {error}")));
            add(
                &path.to_string_lossy(),
                entry,
                content.map_or_else(|()| Vec::new(), Content::alone),
            );
        }
    }
    Ok(mounts)
}

fn of_source(
    source: &str,
    is_read_only: bool,
    entry: &Item,
    values: &mut Values,
    notes: &Notes,
) -> Contents {
    let (place, path) = (&entry.place, entry.place.path(source));
    let is_bound = source.starts_with(['.', '/', '~']) || entry.text_of("type") == Some("bind");
    let dropped = |why: &dyn std::fmt::Display| {
        notes.add(place, format!("the mount of {source} is dropped: {why}"));
    };
    if source == "/"
        || OF_MACHINE
            .iter()
            .any(|folder| Path::new(source).starts_with(folder))
    {
        dropped(&"a pod cannot use the files of its machine");
        return Vec::new();
    }
    if is_bound && (path.join("Dockerfile").exists() || source.trim_end_matches('/') == ".") {
        dropped(&"it seems to have the source code, which belongs in the image");
        return Vec::new();
    }
    // The dot in `data_v1.2` begins no extension.
    let has_extension = path.extension().is_some_and(|ending| {
        ending
            .as_encoded_bytes()
            .first()
            .is_some_and(u8::is_ascii_alphabetic)
    });
    let is_file = path.is_file() || !path.exists() && has_extension;
    if is_bound && (is_read_only || is_file) {
        match copied(&path, values) {
            Ok(contents) => {
                notes.add(place, format!("{source} is copied, and is read-only"));
                return contents;
            }
            Err(error) if is_file => {
                dropped(&error);
                return Vec::new();
            }
            Err(error) => notes.add(place, format!("{source} is not copied: {error}")),
        }
    }
    if is_read_only {
        notes.add(place, "this volume can be written");
    }
    Content::Data(if is_bound {
        format!("./{}", path.components().as_path().display())
    } else {
        source.to_owned()
    })
    .alone()
}

fn read(file: &Path) -> io::Result<Vec<u8>> {
    if !fs::metadata(file)?.is_file() {
        return Err(io::Error::other(format!(
            "{} is not a plain file",
            file.display()
        )));
    }
    let mut content = Vec::new();
    fs::File::open(file)?
        .take(FILES_BYTES_MAX as u64 + 1)
        .read_to_end(&mut content)?;
    fits(content.len()).map(|()| content)
}

fn fits(bytes: usize) -> io::Result<()> {
    (bytes <= FILES_BYTES_MAX)
        .then_some(())
        .ok_or_else(|| io::Error::other("it has more than 900 KiB"))
}

fn name(path: &Path) -> String {
    path.file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned()
}

/// The files that become one ConfigMap or Secret.
struct Copied {
    /// Path of their folder below the mounted one, such as `/conf.d`. Empty for the mounted one itself.
    below: String,
    files: Files,
    /// The settings of their volume.
    source: Value,
}

/// Copies a file, or a folder with all its subfolders. After an error, nothing is copied.
fn copied(path: &Path, values: &mut Values) -> io::Result<Contents> {
    let copies = if path.is_dir() {
        folders(path)?
    } else {
        let (files, mut source) = of_files(&[path.to_owned()])?;
        source["key"] = json!(valid_key(&name(path)));
        vec![Copied {
            below: String::new(),
            files,
            source,
        }]
    };
    let contents = copies.into_iter().map(|mut copy| {
        let (field, object) = values.files(&(name(path) + &copy.below), copy.files);
        copy.source["name"] = json!(object);
        (copy.below, Content::Other(field, copy.source))
    });
    Ok(contents.collect())
}

/// Reads `top` and its subfolders, and leaves out those without files.
fn folders(top: &Path) -> io::Result<Vec<Copied>> {
    let (mut found, mut unread) = (Vec::new(), vec![(String::new(), top.to_owned())]);
    // The limit also ends a loop of links.
    for _ in 0..FOLDERS_MAX {
        let Some((below, folder)) = unread.pop() else {
            break;
        };
        let entries = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
        let mut entries = entries.collect::<io::Result<Vec<_>>>()?;
        entries.retain(|entry| !entry.ends_with("__pycache__"));
        entries.sort();
        if let Some(entry) = entries
            .iter()
            .find(|entry| valid_key(&name(entry)) != name(entry))
        {
            return Err(io::Error::other(format!(
                "no ConfigMap can have the name of {}",
                entry.display()
            )));
        }
        let (subfolders, paths): (Vec<_>, Vec<_>) =
            entries.into_iter().partition(|entry| entry.is_dir());
        unread.extend(
            subfolders
                .into_iter()
                .rev()
                .map(|subfolder| (format!("{below}/{}", name(&subfolder)), subfolder)),
        );
        if !paths.is_empty() {
            let (files, source) = of_files(&paths)?;
            found.push(Copied {
                below,
                files,
                source,
            });
        }
    }
    if !unread.is_empty() {
        return Err(io::Error::other(format!(
            "it has more than {FOLDERS_MAX} folders"
        )));
    }
    if found.is_empty() {
        return Err(io::Error::other("it is empty"));
    }
    Ok(found)
}

/// The content of one ConfigMap or Secret, and the settings of its volume.
fn of_files(paths: &[PathBuf]) -> io::Result<(Files, Value)> {
    let (mut files, mut source, mut bytes) = (Files::new(), json!({}), 0);
    for file in paths {
        let (key, content) = (valid_key(&name(file)), read(file)?);
        bytes += key.len() + content.len();
        fits(bytes)?;
        if fs::metadata(file)?.permissions().mode() & 0o100 != 0 {
            source["executable"] = json!(true);
        }
        files.insert(key, content);
    }
    Ok((files, source))
}

/// An entry of the project's `secrets` or `configs`.
fn declared(list: &str, name: &str, project: &Project, values: &mut Values) -> io::Result<Content> {
    let missing = || {
        io::Error::other(format!(
            "the project's `{list}` have no file, variable or content for it"
        ))
    };
    let entry = project
        .rest
        .entry(list)
        .and_then(|all| all.entry(name))
        .ok_or_else(missing)?;
    let of_variable = || {
        project
            .variables
            .get(entry.text_of("environment")?)
            .map(String::as_str)
    };
    let content = match entry.text_of("file") {
        Some(file) => read(&entry.place.path(file))?,
        None => entry
            .text_of("content")
            .or_else(of_variable)
            .ok_or_else(missing)?
            .into(),
    };
    if list == "secrets" {
        return Ok(Content::Other("secret", values.secret(name, &content)));
    }
    let (field, object) = values.files(name, [(valid_key(name), content)].into());
    Ok(Content::Other(
        field,
        json!({"name": object, "key": valid_key(name)}),
    ))
}

/// The volumes of one program. `shared` has the folder of each source that several pods need.
pub(super) fn volumes(
    mounts: &[Mount],
    shared: &BTreeMap<String, String>,
    notes: &Notes,
) -> Vec<Value> {
    let mut names = Names::default();
    let volumes = mounts.iter().map(|Mount { path, place, content, .. }| {
        let (field, source) = match content {
            Content::Other(field, source) => (*field, source.clone()),
            Content::Data(source) => {
                notes.add(place, format!("guess: {SIZE} are enough for {path}, which starts without your files and without those of the image"));
                if path.starts_with("/var/lib/postgresql") {
                    notes.add(place, "this seems to be a PostgreSQL: as an entry of `databases` it can have backups and standbys");
                }
                match shared.get(source) {
                    Some(folder) => ("shared", json!({"name": SHARED_VOLUME, "folder": folder})),
                    None => ("claim", json!({"size": SIZE})),
                }
            }
        };
        json!({"name": names.unique(last_part(path)), "path": path, field: source})
    });
    volumes.collect()
}

/// Each folder of the machine gets storage of its own, also one that is inside another.
pub(super) fn report_nested(all: &[&Mount], notes: &Notes) {
    let sources = || {
        all.iter()
            .filter_map(|mount| Some((*mount, Path::new(mount.data()?))))
    };
    for (mount, inner) in sources() {
        if sources().any(|(_, outer)| inner != outer && inner.starts_with(outer)) {
            notes.add(&mount.place, "this folder is no longer a part of the mounted folder above it: mount it in each program that needs its files");
        }
    }
}

pub(super) fn last_part(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
