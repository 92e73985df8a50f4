//! A server, a scheduler, a worker and a job of one image share a migration and a volume.

use anyhow::{Result, ensure};
use orlop_suites::{WAIT_MAX, fixture, in_namespace, wait_for_reason};
use serde_json::Value;

#[tokio::test]
async fn no_program_starts_before_the_migration_of_its_version_and_all_share_their_files()
-> Result<()> {
    in_namespace("one-image", async |namespace| {
        for (reason, next) in [("MigrationFailed", "first"), ("ReleaseHeld", "second")] {
            let broken = application("broken")?;
            namespace.apply(&broken).await?;
            wait_for_reason(namespace, &broken, reason, &["code 3"], WAIT_MAX).await?;
            namespace.start(&application(next)?).await?;
        }
        let print = "fs.readFileSync('/journal/starts', 'utf8').trim()";
        let run = [
            "run",
            "app/web",
            "-n",
            namespace.name(),
            "--keep-entrypoint",
            "--",
            "-p",
            print,
        ];
        let journal = namespace.cluster.orlop_succeeds(&run).await?;
        let mut lines: Vec<_> = journal.lines().collect();
        lines
            .chunks_mut(5)
            .for_each(|release| release[1..].sort_unstable());
        let programs = ["migration", "job", "scheduler", "web", "worker"];
        let expected = ["first", "second"]
            .map(|version| programs.map(|program| format!("{program} {version}")));
        ensure!(lines == expected.concat(), "{journal}");
        Ok(())
    })
    .await
}

fn application(version: &str) -> Result<Value> {
    Ok(serde_json::from_str(
        &fixture("one-image")?.to_string().replace("first", version),
    )?)
}
