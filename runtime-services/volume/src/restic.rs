//! Runs restic. Its exit codes and its JSON are described in its manual, under "Scripting".

use std::{
    fs,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context as _, Result, bail};
use orlop_agent::{files, progress};
use orlop_contract::{
    backup::{
        AUTHORITY, Bucket, ENCRYPTION_DIR, PASSPHRASE, S3_DIR, S3_KEY, S3_KEY_ID, STORE_DIR,
        StoreConfig,
    },
    volume::FILES_DIR,
};
use serde::Deserialize;
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::Command,
    time::timeout,
};

use crate::{owners, snapshot::Snapshot, volume};

/// Exit code after a backup that lacks some files.
const INCOMPLETE: i32 = 3;
const NO_REPOSITORY: i32 = 10;
/// restic repeats a failed request for 15 minutes, and the status must name the failure sooner.
const READ_TIMEOUT: Duration = Duration::from_mins(1);
/// restic skips the files that have not changed since the last backup of the same host.
const HOST: &str = "--host=orlop";

pub(crate) struct Restic(pub(crate) StoreConfig);

/// The fields of restic's lines that matter here.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Message {
    #[serde(alias = "bytes_restored")]
    bytes_done: Option<u64>,
    total_bytes: Option<u64>,
    snapshot_id: Option<String>,
    #[serde(rename = "message")]
    text: Option<String>,
    error: Option<Box<Self>>,
}

#[derive(Default)]
struct Run {
    code: Option<i32>,
    /// The last line of the output.
    result: String,
    /// The first error about a file, or else the last one.
    cause: String,
}

impl Restic {
    /// The oldest first. `None` for a store that was never written. It takes no lock, and so only reads.
    pub(crate) async fn snapshots(&self) -> Result<Option<Vec<Snapshot>>> {
        let mut run = Run::default();
        let command = self.command(&["snapshots", "--no-lock", HOST])?;
        let Ok(ended) = timeout(READ_TIMEOUT, run.follow(command)).await else {
            bail!("the store does not answer: {}", run.cause);
        };
        ended?;
        if run.code == Some(NO_REPOSITORY) {
            return Ok(None);
        }
        run.check()?;
        let mut all: Vec<Snapshot> =
            serde_json::from_str(&run.result).context("failed to parse the list of restic")?;
        all.sort_by_key(|snapshot| snapshot.time);
        Ok(Some(all))
    }

    /// The next agent may have another user, and may replace this one at any moment. restic gives new files the rights
    /// of the existing ones. So a store on a volume gets its name only when the group of that volume can use it.
    pub(crate) async fn create_store(&self) -> Result<()> {
        if self.0.s3.is_some() {
            return self.run(&["init"]).await;
        }
        // An agent cannot delete what one with another user has left.
        let new = local_store().with_extension(format!("new-{}", owners::me()));
        volume::remove(&new)?;
        let mut command = self.command(&["init"])?;
        // Of two such flags, the last one counts.
        command.arg("--repo").arg(&new);
        Run::of(command).await?.check()?;
        owners::share_with_group(&new)?;
        fs::rename(&new, local_store()).with_context(|| files::failed("move", &new))
    }

    pub(crate) async fn back_up(
        &self,
        tags: &[String],
        excluded: impl Iterator<Item = PathBuf>,
    ) -> Result<()> {
        // Removes only the locks of processes that have ended.
        self.run(&["unlock"]).await?;
        let mut command = self.command(&["backup", HOST, "--tag", &tags.join(","), FILES_DIR])?;
        command.args(excluded.map(|path| format!("--exclude={}", path.display())));
        let run = Run::of(command).await?;
        if run.code == Some(INCOMPLETE) {
            // It must not count as the newest state.
            let summary: Message = serde_json::from_str(&run.result)
                .context("failed to parse the summary of restic")?;
            self.run(&[
                "forget",
                &summary.snapshot_id.context("restic names no snapshot")?,
            ])
            .await?;
        }
        run.check()
    }

    pub(crate) async fn remove(&self, snapshots: &[Snapshot]) -> Result<()> {
        if snapshots.is_empty() {
            return Ok(());
        }
        self.run(&["unlock"]).await?;
        let ids = snapshots.iter().map(|snapshot| snapshot.id.as_str());
        self.run(
            &["forget", "--prune"]
                .into_iter()
                .chain(ids)
                .collect::<Vec<_>>(),
        )
        .await
    }

    /// Other extended attributes than those of users, such as labels of SELinux, belong to the machine.
    pub(crate) async fn unpack(&self, snapshot: &Snapshot, directory: &Path) -> Result<()> {
        let (source, target) = (
            format!("{}:{FILES_DIR}", snapshot.id),
            directory.to_string_lossy(),
        );
        self.run(&[
            "restore",
            "--no-lock",
            "--sparse",
            "--include-xattr=user.*",
            "--target",
            &target,
            &source,
        ])
        .await
    }

    /// Reads all files of a backup, which compares them with their checksums.
    pub(crate) async fn verify(&self, snapshot: &Snapshot) -> Result<()> {
        self.run(&["dump", "--no-lock", "--target=/dev/null", &snapshot.id, "/"])
            .await
    }

    async fn run(&self, arguments: &[&str]) -> Result<()> {
        Run::of(self.command(arguments)?).await?.check()
    }

    fn command(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = Command::new("restic");
        command
            .args(arguments)
            .args(["--json", "--cache-dir=/tmp/restic"]);
        command.env(
            "RESTIC_PROGRESS_FPS",
            progress::INTERVAL.as_secs_f64().recip().to_string(),
        );
        // Its memory grows with the number of processors, and Go would count all those of the node.
        command.envs([("GOMAXPROCS", "2"), ("GOGC", "50")]);
        if self.0.is_encrypted {
            command.env(
                "RESTIC_PASSWORD",
                files::secret(ENCRYPTION_DIR, PASSPHRASE)?,
            );
        } else {
            command.arg("--insecure-no-password");
        }
        let Some(Bucket {
            endpoint,
            region,
            name,
            path,
        }) = &self.0.s3
        else {
            command.arg("--repo").arg(local_store());
            return Ok(command);
        };
        let host = endpoint
            .clone()
            .unwrap_or_else(|| format!("s3.{region}.amazonaws.com"));
        command
            .arg(format!("--repo=s3:https://{host}/{name}{path}"))
            .env("AWS_DEFAULT_REGION", region);
        for key in [S3_KEY_ID, S3_KEY] {
            command.env(key, files::secret(S3_DIR, key)?);
        }
        let authority = Path::new(S3_DIR).join(AUTHORITY);
        command.envs(authority.exists().then_some(("RESTIC_CACERT", authority)));
        Ok(command)
    }
}

fn local_store() -> PathBuf {
    Path::new(STORE_DIR).join("restic")
}

impl Run {
    async fn of(command: Command) -> Result<Self> {
        let mut run = Self::default();
        run.follow(command).await?;
        Ok(run)
    }

    async fn follow(&mut self, mut command: Command) -> Result<()> {
        command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command
            .kill_on_drop(true)
            .spawn()
            .context("failed to start restic")?;
        let (output, errors) = child
            .stdout
            .take()
            .zip(child.stderr.take())
            .context("restic has no output")?;
        let output = async {
            let mut lines = BufReader::new(output).lines();
            while let Some(line) = lines.next_line().await? {
                if let Ok(Message {
                    bytes_done: Some(bytes),
                    total_bytes,
                    ..
                }) = serde_json::from_str(&line)
                {
                    progress::log(&progress::copied(bytes, total_bytes));
                }
                self.result = line;
            }
            anyhow::Ok(())
        };
        let errors = async {
            let (mut lines, mut is_about_file) = (BufReader::new(errors).split(b'\n'), false);
            while let Some(line) = lines.next_segment().await? {
                let line = String::from_utf8_lossy(&line);
                tracing::info!(program = "restic", "{line}");
                let Message { text, error, .. } = serde_json::from_str(&line).unwrap_or_default();
                if !is_about_file {
                    is_about_file = error.is_some();
                    self.cause = cause(
                        error
                            .and_then(|error| error.text)
                            .or(text)
                            .as_deref()
                            .unwrap_or(&line),
                    );
                }
            }
            Ok(())
        };
        tokio::try_join!(output, errors)?;
        self.code = child.wait().await?.code();
        Ok(())
    }

    fn check(&self) -> Result<()> {
        match self.code {
            Some(0) => Ok(()),
            Some(_) => bail!("restic: {}", self.cause),
            None => {
                bail!("restic was killed, perhaps for lack of memory: raise `backup.resources`")
            }
        }
    }
}

/// The first line, without the pause before a retry, which differs each time.
fn cause(message: &str) -> String {
    let line = message.lines().next().unwrap_or_default();
    let retried = line
        .split_once("retrying after ")
        .and_then(|(_, rest)| Some(rest.split_once(": ")?.1));
    retried
        .unwrap_or(line)
        .trim_start_matches("Fatal: ")
        .to_owned()
}
