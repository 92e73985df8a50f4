//! `orlop client`: what the clients of an API need, from its manifest.

use std::{
    fs,
    io::Write as _,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context as _, ensure};
use orlop_contract::{api::ApiConfig, types::Model};
use orlop_crds::Api;

use crate::{args::Files, failure::Failure, manifest, object::AnyObject, output};

/// The generator. Its version is fixed, so that the same manifest gives the same files.
const GENERATOR: &str = "openapi-typescript@7.13.0";

#[derive(clap::Subcommand)]
pub(crate) enum Verb {
    /// Write a typed client in TypeScript; needs Node.js with `npx`
    Ts {
        #[command(flatten)]
        source: Source,
        /// Folder for `index.ts` and `schema.ts`
        #[arg(long, value_name = "FOLDER")]
        out: PathBuf,
    },
    /// Print the OpenAPI document, for generators of other languages
    Openapi(Source),
    /// Print the GraphQL schema
    Graphql(Source),
}

#[derive(clap::Args)]
pub(crate) struct Source {
    #[command(flatten)]
    files: Files,
    /// Name of the API; it can be omitted if the manifests have one
    name: Option<String>,
}

pub(crate) fn run(verb: &Verb) -> Result<(), Failure> {
    let (Verb::Ts { source, .. } | Verb::Openapi(source) | Verb::Graphql(source)) = verb;
    let (config, model) = find(source)?;
    let document = || orlop_descriptions::openapi(&config, &model) + "\n";
    match verb {
        Verb::Ts { out, .. } => Ok(write_typescript(&document(), out)?),
        Verb::Openapi(_) => Ok(output::print(&document())?),
        Verb::Graphql(_) => {
            let missing = || {
                Failure::Unfit(format!(
                    "'{}' has no GraphQL: set `graphql: {{}}`",
                    config.name
                ))
            };
            let settings = config.graphql.as_ref().ok_or_else(missing)?;
            Ok(output::print(&orlop_descriptions::graphql(
                settings, &model,
            ))?)
        }
    }
}

fn find(source: &Source) -> Result<(ApiConfig, Model), Failure> {
    let manifests = manifest::read(&source.files.files)?;
    let mut apis: Vec<(&str, &Api)> = Vec::new();
    for manifest in &manifests.objects {
        match &manifest.object {
            AnyObject::AppPlatform(it) => {
                apis.extend(it.spec.apis.iter().map(|it| (&*it.name, &it.api)));
            }
            AnyObject::AppService(it) => {
                apis.extend(it.spec.api.iter().map(|api| (manifest.name(), api)));
            }
            _ => {}
        }
    }
    let names = apis
        .iter()
        .map(|(name, _)| *name)
        .collect::<Vec<_>>()
        .join(", ");
    apis.retain(|(name, _)| source.name.as_deref().is_none_or(|wanted| wanted == *name));
    let [(name, api)] = apis[..] else {
        return Err(Failure::Unfit(match names.as_str() {
            "" => "the manifests have no API".to_owned(),
            names => format!("name one of the APIs: {names}"),
        }));
    };
    let config = api.config(name);
    let model = config.validate().map_err(|problems| {
        Failure::Invalid(problems.iter().map(|it| format!("{name}: {it}")).collect())
    })?;
    Ok((config, model))
}

fn write_typescript(document: &str, folder: &Path) -> anyhow::Result<()> {
    // A field with a default can be omitted in the body of a new object.
    let mut generator = Command::new("npx")
        .args([
            "--yes",
            "--package",
            GENERATOR,
            "--package",
            "typescript@5",
            "--",
        ])
        .args(["openapi-typescript", "--default-non-nullable=false"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .context("failed to start `npx`; install Node.js")?;
    // The generator reads all its input before it writes.
    let sent = generator
        .stdin
        .take()
        .map(|mut input| input.write_all(document.as_bytes()));
    let generated = generator.wait_with_output()?;
    ensure!(
        generated.status.success(),
        "{GENERATOR} has failed with {}",
        generated.status
    );
    sent.transpose()
        .context("failed to give the document to the generator")?;
    let write = || {
        fs::create_dir_all(folder)?;
        fs::write(folder.join("schema.ts"), &generated.stdout)?;
        fs::write(folder.join("index.ts"), include_str!("client.ts"))
    };
    write().with_context(|| format!("failed to write to {}", folder.display()))?;
    eprintln!(
        "wrote index.ts and schema.ts to {}; they need `npm install openapi-fetch`",
        folder.display()
    );
    Ok(())
}
