//! A server, a scheduler, a worker and a job of one image share a migration and a volume.

use anyhow::{Result, ensure};
use orlop_suites::{TestNamespace, WAIT_MAX, built, fixture, in_namespace, wait_for_reason};
use serde_json::Value;
use tokio::process::Command;

#[tokio::test]
async fn no_program_starts_before_the_migration_of_its_version_and_all_share_their_files()
-> Result<()> {
    in_namespace("one-image", async |namespace| {
        for (reason, next) in [("MigrationFailed", "first"), ("ReleaseHeld", "second")] {
            let broken = application("broken")?;
            namespace.apply(&broken).await?;
            wait_for_reason(namespace, &broken, reason, &["code 3"], WAIT_MAX).await?;
            // A console is the way to look at a failed migration, also before any pod has started.
            let console = [
                "run",
                "app/web",
                "-n",
                namespace.name(),
                "--",
                "node",
                "-p",
                "6 * 7",
            ];
            let answer = namespace.cluster.orlop_succeeds(&console).await?;
            ensure!(answer.trim() == "42", "{answer}");
            namespace.start(&application(next)?).await?;
        }
        let journal = read_journal(namespace).await?;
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

/// Node runs its input only when that has ended.
async fn read_journal(namespace: &TestNamespace) -> Result<String> {
    let script =
        "process.stdout.write(require('fs').readFileSync('/journal/starts')); process.exitCode = 7";
    let mut shell = Command::new("sh");
    shell.args([
        "-c",
        r#"echo "$1" | "$0" run app/web -n "$2" --keep-entrypoint -- -"#,
    ]);
    shell.arg(built("orlop")?).args([script, namespace.name()]);
    let output = namespace
        .cluster
        .output(shell, "orlop run", WAIT_MAX)
        .await?;
    ensure!(output.status.code() == Some(7), "{output:?}");
    Ok(String::from_utf8(output.stdout)?)
}

fn application(version: &str) -> Result<Value> {
    Ok(serde_json::from_str(
        &fixture("one-image")?.to_string().replace("first", version),
    )?)
}
