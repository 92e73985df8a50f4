//! Imports into a PostgreSQL, in one transaction.
//!
//! `psql --single-transaction` would commit whenever its input ends, also after half of a dump. So `COMMIT` is
//! part of the input here, and is written only after the whole dump has been read.

use std::{
    io::{self, BufReader, BufWriter, Write},
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, anyhow};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncRead},
    task::spawn_blocking,
};

use super::{Args, dump::Dump, not_started, script::Script};
use crate::{db::tunnel::Login, terminal::printable};

const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// The exit codes of psql after an error in `--command` and in `--file`. After others, such as a lost connection, nobody knows
/// whether a `COMMIT` has arrived.
const STATEMENT_FAILED: [Option<i32>; 2] = [Some(1), Some(3)];
/// A client with an open transaction must not block the import for ever.
const BEGIN: &str = "BEGIN READ WRITE; SET client_min_messages = error; SET lock_timeout = '30s'; \
    SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0; SET transaction_timeout = 0;";

/// Parts of PostgreSQL's errors, each with its fix.
const FIXES: [(&str, &str); 8] = [
    (
        "must be owner of extension",
        "add this extension to `postgres.extensions` too",
    ),
    (
        "row-level security",
        "leave the rows of this materialized view out with `pg_dump --exclude-table-data`, and refresh it later",
    ),
    (
        "foreign-data wrapper",
        "only a superuser may use it: leave its servers and tables out of the dump",
    ),
    (
        "to create extension",
        "add the extension to `postgres.extensions`",
    ),
    (
        "is not available",
        "the extension needs an image that has it, in `postgres.image`",
    ),
    (
        "ERROR:  role ",
        "a policy names this role: create it first, with `CreateRoles` in `postgres.privileges`",
    ),
    ("lock timeout", "stop the programs that use the database"),
    (
        "No space left",
        "raise `postgres.storage`, which needs room for the old data, the new data and its log",
    ),
];

/// Returns what was imported, as the end of a sentence.
pub(super) async fn import(dump: Dump, args: &Args, login: &Login) -> Result<String> {
    let (input, output) = io::pipe().context("failed to create a pipe")?;
    let mut psql = login
        .command("psql")
        .args(["--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1"])
        .args([
            "--command",
            &format!("{BEGIN} SET orlop.replace = {};", args.replace),
        ])
        .args(["--command", include_str!("prepare.sql"), "--file=-"])
        .stdin(input)
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| not_started("psql", error))?;
    let source = args.source.clone();
    let writing = spawn_blocking(move || write(&dump, source, BufWriter::new(output)));
    let fix = show_errors(psql.stderr.take().context("psql has no output")?).await?;
    let status = psql.wait().await.context("failed to wait for psql")?;
    let refused = || anyhow!(fix.unwrap_or("psql has failed with the message above"));
    let cause = match writing.await? {
        Ok(script) if status.success() => return Ok(summary(&script)),
        Ok(_) if !STATEMENT_FAILED.contains(&status.code()) => {
            return Err(refused().context(
                "failed to learn the result, so the database has all of the dump or none of it",
            ));
        }
        Err(error) if !crate::output::is_closed(&error) => error,
        _ => refused(),
    };
    Err(cause.context("failed to import the dump, and the database is unchanged"))
}

fn write(dump: &Dump, source: Option<String>, mut output: impl Write) -> Result<Script> {
    let content = BufReader::new(dump.open()?);
    let mut shown = Instant::now();
    let script = Script::write(content, source, &mut output, |script, content| {
        if shown.elapsed() >= PROGRESS_INTERVAL {
            shown = Instant::now();
            let share = content
                .get_ref()
                .percent()?
                .map(|percent| format!(", {percent} % of the file"));
            eprintln!("  {} rows{}", script.rows, share.unwrap_or_default());
        }
        Ok(())
    })?;
    output.write_all(include_bytes!("commit.sql"))?;
    output.flush()?;
    eprintln!("  the dump is read; waiting for its last statements, such as those of indexes");
    Ok(script)
}

/// Passes the messages of psql on, and returns a fix if it knows one.
async fn show_errors(messages: impl AsyncRead + Unpin) -> Result<Option<&'static str>> {
    let (mut lines, mut found) = (tokio::io::BufReader::new(messages).split(b'\n'), None);
    while let Some(line) = lines
        .next_segment()
        .await
        .context("failed to read from psql")?
    {
        let line = String::from_utf8_lossy(&line).replace("psql:<stdin>:", "line ");
        found = found.or(FIXES
            .into_iter()
            .find_map(|(part, fix)| line.contains(part).then_some(fix)));
        eprintln!("{}", printable(&line));
    }
    Ok(found)
}

fn summary(script: &Script) -> String {
    let mut parts = vec![format!("{} tables", script.tables)];
    parts.extend((script.rows > 0).then(|| format!(" with {} rows", script.rows)));
    let left_out: Vec<_> = script.left_out.iter().copied().collect();
    parts.extend((!left_out.is_empty()).then(|| format!("; left out: {}", left_out.join(", "))));
    parts.concat()
}
