//! Writes images in the docker-archive format: a tar with `manifest.json`, the image's configuration and a
//! tar for each layer. Both containerd and skopeo read the image's names from it, which skopeo does not do
//! with an OCI layout.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use tar::Header;

use super::base::Base;
use super::definition::Definition;
use super::layer::{Layer, digest};
use super::{Architecture, Image, LOCAL_REGISTRY};

/// Digits of the content's hash in the tag. Two images of one repository never share that many.
const TAG_DIGITS: usize = 12;

/// Writes `store/NAME-TAG.tar` if it does not exist, and removes older archives of the image.
pub(super) fn write(
    definition: &Definition,
    base: &Base,
    top: &Layer,
    store: &Path,
) -> Result<Image> {
    let layers = [&base.layer, top];
    let configuration = serde_json::to_vec(&configuration(definition, &layers)?)?;
    let tag = digest(&configuration)["sha256:".len()..][..TAG_DIGITS].to_owned();
    let image = Image {
        name: definition.name.clone(),
        archive: store.join(format!("{}-{tag}.tar", definition.name)),
        tag,
        aliases: definition.aliases.clone(),
        packages: base.packages.clone(),
    };
    if !image.archive.exists() {
        remove_earlier(&image.name, store)?;
        let unfinished = image.archive.with_extension("unfinished");
        std::fs::write(&unfinished, pack(&image, &configuration, &layers)?)
            .with_context(|| format!("failed to write {}", unfinished.display()))?;
        std::fs::rename(&unfinished, &image.archive)
            .with_context(|| format!("failed to write {}", image.archive.display()))?;
    }
    Ok(image)
}

/// The image's configuration in the format of the OCI image specification.
fn configuration(definition: &Definition, layers: &[&Layer]) -> Result<Value> {
    let ports: serde_json::Map<_, _> = definition
        .ports
        .iter()
        .map(|port| (format!("{port}/tcp"), json!({})))
        .collect();
    let mut configuration = json!({
        "architecture": Architecture::of_this_machine()?.name(),
        "os": "linux",
        "created": "1970-01-01T00:00:00Z",
        "config": {
            "User": definition.user,
            "Env": definition.env,
            "Entrypoint": definition.entrypoint,
            "ExposedPorts": ports,
            "WorkingDir": definition.working_dir.as_deref().unwrap_or("/"),
            "StopSignal": definition.stop_signal,
            "Labels": {
                "org.opencontainers.image.title": definition.name,
                "org.opencontainers.image.description": definition.description,
                "org.opencontainers.image.licenses": "Apache-2.0",
            },
        },
        "rootfs": {
            "type": "layers",
            "diff_ids": layers.iter().map(|layer| &layer.diff_id).collect::<Vec<_>>(),
        },
    });
    if !definition.args.is_empty() {
        configuration["config"]["Cmd"] = json!(definition.args);
    }
    Ok(configuration)
}

fn pack(image: &Image, configuration: &[u8], layers: &[&Layer]) -> Result<Vec<u8>> {
    let file = |layer: &Layer| format!("{}.tar", &layer.diff_id["sha256:".len()..]);
    let manifest = json!([{
        "Config": "config.json",
        "RepoTags": image.references(LOCAL_REGISTRY),
        "Layers": layers.iter().map(|layer| file(layer)).collect::<Vec<_>>(),
    }]);
    let mut tar = tar::Builder::new(Vec::new());
    let mut add = |path: &str, bytes: &[u8]| {
        let mut header = Header::new_gnu();
        header.set_mode(0o644);
        header.set_size(bytes.len() as u64);
        tar.append_data(&mut header, path, bytes)
            .with_context(|| format!("failed to add {path}"))
    };
    add("manifest.json", &serde_json::to_vec(&manifest)?)?;
    add("config.json", configuration)?;
    for layer in layers {
        add(&file(layer), &layer.tar)?;
    }
    tar.into_inner().context("failed to finish the archive")
}

fn remove_earlier(name: &str, store: &Path) -> Result<()> {
    let prefix = format!("{name}-");
    for entry in std::fs::read_dir(store)? {
        let path = entry?.path();
        let file = path.file_name().unwrap_or_default().to_string_lossy();
        let hash = file
            .strip_prefix(&prefix)
            .and_then(|rest| rest.strip_suffix(".tar"));
        if hash.is_some_and(|hash| hash.len() == TAG_DIGITS) {
            std::fs::remove_file(&path)
                .with_context(|| format!("failed to remove {}", path.display()))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::io::Read;

    use super::*;
    use crate::images::definition::tests::definition;

    fn packed(top: &[u8]) -> (Image, Vec<u8>) {
        let layers = [
            &Layer::of_tar(b"base".to_vec()),
            &Layer::of_tar(top.to_vec()),
        ];
        let definition = Definition {
            user: "7:7".into(),
            stop_signal: "SIGQUIT".into(),
            ports: vec![80],
            aliases: vec!["server:1".into()],
            ..definition("server")
        };
        let configuration =
            serde_json::to_vec(&configuration(&definition, &layers).unwrap()).unwrap();
        let image = Image {
            name: definition.name,
            tag: digest(&configuration)[7..][..TAG_DIGITS].into(),
            aliases: definition.aliases,
            archive: "server.tar".into(),
            packages: Vec::new(),
        };
        let archive = pack(&image, &configuration, &layers).unwrap();
        (image, archive)
    }

    fn unpacked(archive: &[u8]) -> BTreeMap<String, Vec<u8>> {
        let read = |entry: std::io::Result<tar::Entry<'_, &[u8]>>| {
            let mut entry = entry.unwrap();
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).unwrap();
            (entry.path().unwrap().display().to_string(), bytes)
        };
        tar::Archive::new(archive)
            .entries()
            .unwrap()
            .map(read)
            .collect()
    }

    #[test]
    fn an_archive_contains_all_names_and_all_layers() {
        let (image, archive) = packed(b"top");
        let files = unpacked(&archive);
        let manifest: Value = serde_json::from_slice(&files["manifest.json"]).unwrap();
        let expected = [
            format!("orlop.dev/server:{}", image.tag),
            "orlop.dev/server:1".into(),
        ];
        assert_eq!(manifest[0]["RepoTags"], json!(expected));
        let layers = manifest[0]["Layers"].as_array().unwrap();
        let content: Vec<_> = layers
            .iter()
            .map(|file| &files[file.as_str().unwrap()][..])
            .collect();
        assert_eq!(content, [&b"base"[..], b"top"]);
    }

    #[test]
    fn the_configuration_contains_user_stop_signal_and_ports() {
        let files = unpacked(&packed(b"top").1);
        let configuration: Value = serde_json::from_slice(&files["config.json"]).unwrap();
        assert_eq!(configuration["config"]["User"], "7:7");
        assert_eq!(configuration["config"]["StopSignal"], "SIGQUIT");
        assert_eq!(
            configuration["config"]["ExposedPorts"],
            json!({"80/tcp": {}})
        );
    }

    #[test]
    fn the_tag_changes_with_the_content() {
        assert_eq!(packed(b"top").0.tag, packed(b"top").0.tag);
        assert_ne!(packed(b"top").0.tag, packed(b"top!").0.tag);
    }
}
