//! Layers of images. Times, owners and the order of files are fixed, so the same files always give the same
//! layer.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use glob::{MatchOptions, Pattern};
use sha2::{Digest, Sha256};
use tar::{EntryType, Header};

use super::definition::{Definition, File, Folder};
use super::programs::Programs;

/// A tar with its hash.
#[derive(Clone, Debug)]
pub(super) struct Layer {
    pub(super) tar: Arc<[u8]>,
    /// `sha256:` and the hash of the uncompressed tar.
    pub(super) diff_id: String,
}

/// The content of a Debian package.
#[derive(Debug)]
pub(super) struct Package {
    pub(super) name: String,
    /// The control file, with version and dependencies.
    pub(super) control: String,
    /// A tar.
    pub(super) files: Vec<u8>,
}

impl Layer {
    /// The layer with the repository's own files and programs.
    pub(super) fn of_files(definition: &Definition, programs: &Programs) -> Result<Self> {
        let mut tree = Tree::default();
        for File { from, to, mode } in &definition.files {
            tree.insert(to.clone(), Node::file(read(from)?, *mode));
        }
        for Folder { path, user, group } in &definition.folders {
            let (mode, owner) = (0o775, (*user, *group));
            tree.insert(path.clone(), Node::Directory { mode, owner });
        }
        for binary in &definition.binaries {
            let program = programs
                .get(&binary.name)
                .with_context(|| format!("program {} was not built", binary.name))?;
            let place = Path::new("usr/local/bin").join(&binary.name);
            tree.insert(place, Node::file(read(program)?, 0o755));
        }
        tree.write()
    }

    /// The layer with those files of packages that match `keep` and not `leave_out`. Links such as `/bin`
    /// to `/usr/bin` are added.
    pub(super) fn of_packages(
        packages: impl IntoIterator<Item = Result<Package>>,
        keep: &[Pattern],
        leave_out: &[Pattern],
    ) -> Result<Self> {
        let is_kept = |path: &Path| is_within(path, keep) && !is_within(path, leave_out);
        let mut tree = Tree::default();
        for package in packages {
            let Package {
                name,
                control,
                files,
            } = package?;
            let mut files =
                Tree::read(&*files).with_context(|| format!("failed to read package {name}"))?;
            // Vulnerability scanners read this file if there is no database of dpkg.
            let status = Path::new("var/lib/dpkg/status.d").join(name);
            files.insert(status, Node::file(control.into_bytes(), 0o644));
            tree.0
                .extend(files.0.into_iter().filter(|(path, _)| is_kept(path)));
        }
        if is_kept(Path::new("tmp")) {
            tree.insert("tmp".into(), Node::directory(0o1777));
        }
        for (link, target) in [
            ("bin", "usr/bin"),
            ("sbin", "usr/sbin"),
            ("lib", "usr/lib"),
            ("lib64", "usr/lib64"),
        ] {
            tree.insert(
                link.into(),
                Node::Link {
                    target: target.into(),
                },
            );
        }
        tree.write()
    }

    pub(super) fn of_tar(tar: Vec<u8>) -> Self {
        let diff_id = digest(&tar);
        Self {
            tar: tar.into(),
            diff_id,
        }
    }
}

/// The hash in the notation of image formats: `sha256:...`.
pub(crate) fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(bytes)))
}

/// Whether a pattern matches the path or one of its parent directories.
pub(super) fn is_within(path: &Path, patterns: &[Pattern]) -> bool {
    let within_a_segment = MatchOptions {
        require_literal_separator: true,
        ..MatchOptions::new()
    };
    path.ancestors().any(|place| {
        patterns
            .iter()
            .any(|pattern| pattern.matches_path_with(place, within_a_segment))
    })
}

#[derive(Clone, Debug)]
enum Node {
    /// The owner is a user and a group. Everything else belongs to root.
    Directory {
        mode: u32,
        owner: (u64, u64),
    },
    File {
        mode: u32,
        bytes: Arc<[u8]>,
    },
    Link {
        target: PathBuf,
    },
}

impl Node {
    fn directory(mode: u32) -> Self {
        let owner = (0, 0);
        Self::Directory { mode, owner }
    }

    fn file(bytes: Vec<u8>, mode: u32) -> Self {
        Self::File {
            mode,
            bytes: bytes.into(),
        }
    }
}

/// Nodes by their path relative to the root. A directory comes before its content.
#[derive(Debug, Default)]
struct Tree(BTreeMap<PathBuf, Node>);

impl Tree {
    fn read(tar: impl Read) -> Result<Self> {
        let mut tree = Self::default();
        let mut archive = tar::Archive::new(tar);
        for entry in archive.entries()? {
            let mut entry = entry?;
            let path = relative(&entry.path()?);
            if path.as_os_str().is_empty() {
                continue;
            }
            // Nothing in a container may become root, so set-user-id bits are removed.
            let mode = entry.header().mode()? & 0o1777;
            let target = entry
                .link_name()?
                .map_or_default(std::borrow::Cow::into_owned);
            let node = match entry.header().entry_type() {
                EntryType::Directory => Node::directory(mode),
                EntryType::Regular => {
                    let mut bytes = Vec::new();
                    entry.read_to_end(&mut bytes)?;
                    Node::file(bytes, mode)
                }
                EntryType::Symlink => Node::Link { target },
                // Another name of an earlier file.
                EntryType::Link => match tree.0.get(&relative(&target)) {
                    Some(node) => node.clone(),
                    None => bail!("{} links to nothing", path.display()),
                },
                // The container runtime creates devices.
                _ => continue,
            };
            tree.0.insert(path, node);
        }
        Ok(tree)
    }

    fn insert(&mut self, path: PathBuf, node: Node) {
        self.0.insert(path, node);
    }

    fn write(mut self) -> Result<Layer> {
        self.add_parents();
        let mut tar = tar::Builder::new(Vec::new());
        for (path, node) in &self.0 {
            let mut header = Header::new_gnu();
            header.set_uid(0);
            header.set_gid(0);
            header.set_mtime(0);
            match node {
                Node::Directory {
                    mode,
                    owner: (user, group),
                } => {
                    header.set_entry_type(EntryType::Directory);
                    header.set_mode(*mode);
                    header.set_uid(*user);
                    header.set_gid(*group);
                    header.set_size(0);
                    tar.append_data(&mut header, path, std::io::empty())
                }
                Node::File { mode, bytes } => {
                    header.set_entry_type(EntryType::Regular);
                    header.set_mode(*mode);
                    header.set_size(bytes.len() as u64);
                    tar.append_data(&mut header, path, &**bytes)
                }
                Node::Link { target } => {
                    header.set_entry_type(EntryType::Symlink);
                    header.set_mode(0o777);
                    header.set_size(0);
                    tar.append_link(&mut header, path, target)
                }
            }
            .with_context(|| format!("failed to add {}", path.display()))?;
        }
        Ok(Layer::of_tar(
            tar.into_inner().context("failed to finish the layer")?,
        ))
    }

    fn add_parents(&mut self) {
        let parents: Vec<PathBuf> = self
            .0
            .keys()
            .flat_map(|path| path.ancestors().skip(1))
            .filter(|parent| !parent.as_os_str().is_empty())
            .map(Path::to_path_buf)
            .collect();
        for parent in parents {
            self.0.entry(parent).or_insert(Node::directory(0o755));
        }
    }
}

/// Changes `./usr/bin/` and `/usr/bin` to `usr/bin`.
fn relative(path: &Path) -> PathBuf {
    path.components()
        .filter(|part| matches!(part, std::path::Component::Normal(_)))
        .collect()
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("failed to read {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn package() -> Package {
        let mut tar = tar::Builder::new(Vec::new());
        for (path, mode, time) in [
            ("./usr/bin/tool", 0o4755, 11),
            ("./usr/share/doc/tool/README", 0o644, 12),
            ("./tmp/x", 0o644, 13),
        ] {
            let mut header = Header::new_gnu();
            header.set_mode(mode);
            header.set_mtime(time);
            header.set_uid(33);
            header.set_size(4);
            tar.append_data(&mut header, path, &b"text"[..]).unwrap();
        }
        let mut header = Header::new_gnu();
        header.set_entry_type(EntryType::Link);
        header.set_mode(0o755);
        header.set_size(0);
        tar.append_link(&mut header, "./usr/bin/link", "./usr/bin/tool")
            .unwrap();
        Package {
            name: "tool".into(),
            control: "Package: tool\n".into(),
            files: tar.into_inner().unwrap(),
        }
    }

    fn listing(layer: &Layer) -> Vec<String> {
        tar::Archive::new(&*layer.tar)
            .entries()
            .unwrap()
            .map(|entry| {
                let entry = entry.unwrap();
                let header = entry.header();
                let path = entry.path().unwrap().display().to_string();
                let kind = match header.entry_type() {
                    EntryType::Directory => 'd',
                    EntryType::Symlink => 'l',
                    _ => '-',
                };
                let (mode, owner, time) = (
                    header.mode().unwrap(),
                    header.uid().unwrap(),
                    header.mtime().unwrap(),
                );
                format!("{kind}{mode:o} {owner} {time} {path}")
            })
            .collect()
    }

    #[test]
    fn a_base_has_no_times_owners_and_set_user_id_bits() {
        let keep = ["usr/bin/*"].map(|text| Pattern::new(text).unwrap());
        let layer = Layer::of_packages([Ok(package())], &keep, &[]).unwrap();
        assert_eq!(
            listing(&layer),
            [
                "l777 0 0 bin",
                "l777 0 0 lib",
                "l777 0 0 lib64",
                "l777 0 0 sbin",
                "d755 0 0 usr",
                "d755 0 0 usr/bin",
                "-755 0 0 usr/bin/link",
                "-755 0 0 usr/bin/tool",
            ]
        );
    }

    #[test]
    fn a_base_has_a_writable_tmp_and_the_control_file_of_each_package() {
        let keep = ["tmp", "var"].map(|text| Pattern::new(text).unwrap());
        let listing = listing(&Layer::of_packages([Ok(package())], &keep, &[]).unwrap());
        for line in ["d1777 0 0 tmp", "-644 0 0 var/lib/dpkg/status.d/tool"] {
            assert!(listing.contains(&line.to_owned()), "{listing:?}");
        }
    }

    #[test]
    fn a_star_matches_one_segment_and_a_directory_includes_its_content() {
        let keeps = |pattern: &str| {
            let keep = [Pattern::new(pattern).unwrap()];
            let layer = Layer::of_packages([Ok(package())], &keep, &[]).unwrap();
            listing(&layer)
                .iter()
                .any(|line| line.ends_with("usr/share/doc/tool/README"))
        };
        assert!(keeps("usr/share/doc"));
        assert!(keeps("usr/*/doc/*/README"));
        assert!(!keeps("usr/*/README"));
        assert!(!keeps("usr/bin"));
    }

    #[test]
    fn exceptions_apply_to_the_content_of_kept_directories() {
        let patterns = |text| [Pattern::new(text).unwrap()];
        let (keep, leave_out) = (patterns("usr"), patterns("usr/share/*"));
        let layer = Layer::of_packages([Ok(package())], &keep, &leave_out).unwrap();
        let listing = listing(&layer);
        assert!(listing.iter().any(|line| line.ends_with("usr/bin/tool")));
        assert!(!listing.iter().any(|line| line.contains("usr/share")));
    }

    #[test]
    fn the_same_files_give_the_same_layer() {
        let keep = [Pattern::new("usr").unwrap()];
        let once = Layer::of_packages([Ok(package())], &keep, &[]).unwrap();
        let again = Layer::of_packages([Ok(package())], &keep, &[]).unwrap();
        assert_eq!(once.diff_id, again.diff_id);
    }
}
