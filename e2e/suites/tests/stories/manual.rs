//! Runs the commands of the tutorial and of the guides, and compares their output with the pages.
//!
//! The module `page` describes which blocks of a page run.

mod page;
mod shell;

use std::fs;

use anyhow::{Context as _, Result, ensure};
use orlop_suites::{WAIT_MAX, eventually, in_namespace, repository};

use self::{
    page::{Step, differs_from},
    shell::Shell,
};

macro_rules! pages {
    ($($test:ident: $page:literal,)*) => {$(
        #[tokio::test]
        #[ignore = "the pages take many minutes together: cargo xtask soak manual"]
        async fn $test() -> Result<()> {
            run($page).await
        }
    )*};
}

pages! {
    the_tutorial_works: "tutorial",
    the_guide_api_works: "guides/api",
    the_guide_api_access_works: "guides/api-access",
    the_guide_api_changes_works: "guides/api-changes",
    the_guide_api_data_works: "guides/api-data",
    the_guide_brokers_works: "guides/brokers",
    the_guide_caches_works: "guides/caches",
    the_guide_cdn_works: "guides/cdn",
    the_guide_databases_works: "guides/databases",
    the_guide_edge_works: "guides/edge",
    the_guide_files_works: "guides/files",
    the_guide_frontends_works: "guides/frontends",
    the_guide_graphql_works: "guides/graphql",
    the_guide_jobs_works: "guides/jobs",
    the_guide_mongodb_works: "guides/mongodb",
    the_guide_mongodb_backups_works: "guides/mongodb-backups",
    the_guide_moving_works: "guides/moving",
    the_guide_releases_works: "guides/releases",
    the_guide_job_queues_works: "guides/job-queues",
    the_guide_secrets_works: "guides/secrets",
    the_guide_workers_works: "guides/workers",
}

async fn run(name: &str) -> Result<()> {
    let text = fs::read_to_string(repository(&format!("docs/{name}.md")))?;
    let steps = page::steps(&text)?;
    in_namespace("manual", async |namespace| {
        let mut shell = Shell::start(namespace).await?;
        for step in &steps {
            match step {
                Step::File { name, content } => shell.write(name, content)?,
                Step::Edit { name, old, new } => {
                    let content = shell.read(name)?;
                    ensure!(
                        content.matches(old).count() == 1,
                        "{name} has not once:\n{old}"
                    );
                    shell.write(name, &content.replace(old, new))?;
                }
                Step::Command { line, output } => {
                    run_command(&mut shell, line, output)
                        .await
                        .with_context(|| format!("$ {line}"))?;
                }
            }
        }
        Ok(())
    })
    .await
}

/// A reader who sees an earlier state asks again, so a command that only reads is repeated.
async fn run_command(shell: &mut Shell, line: &str, expected: &[String]) -> Result<()> {
    let shell = tokio::sync::Mutex::new(shell);
    let attempt = async || {
        let (output, succeeded) = shell.lock().await.run(line).await?;
        // A page shows a failure by its output.
        ensure!(
            succeeded || !expected.is_empty(),
            "it has failed:\n{output}"
        );
        let missing = differs_from(expected, &output)?;
        ensure!(
            missing.is_none(),
            "{missing:?} is not in its output:\n{output}"
        );
        Ok(output)
    };
    let output = if page::only_reads(line) {
        eventually(WAIT_MAX, "the output is that of the page", attempt).await?
    } else {
        attempt().await?
    };
    println!("$ {line}\n{output}");
    Ok(())
}
