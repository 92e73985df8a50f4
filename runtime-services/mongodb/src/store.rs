//! The files in a store. `rclone` knows volumes, buckets and encryption, and `zstd` compresses each file.

use std::{cell::Cell, fs, path::Path, process::Stdio};

use anyhow::{Context as _, Result};
use orlop_agent::files;
use orlop_contract::backup::{
    AUTHORITY, Bucket, ENCRYPTION_DIR, PASSPHRASE, S3_DIR, S3_KEY, S3_KEY_ID, STORE_DIR,
    StoreConfig,
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _, BufWriter},
    process::{ChildStdin, ChildStdout, Command},
};

use crate::programs::Program;

/// Files are written here first, so that nobody reads a part of one.
const INCOMING: &str = "incoming";
/// Amazon S3 accepts 10,000 parts of one file. The others are a margin for a database that grows meanwhile.
const PARTS_MAX: u64 = 8000;
const PART_MEBI_MIN: u64 = 8;

/// rclone gets all settings as variables, because other processes can read its arguments.
const SETTINGS: [(&str, &str); 6] = [
    ("RCLONE_CONFIG", "/dev/null"),
    ("RCLONE_CACHE_DIR", "/tmp"),
    ("RCLONE_CONTIMEOUT", "10s"),
    ("RCLONE_TIMEOUT", "1m"),
    ("RCLONE_RETRIES", "1"),
    ("RCLONE_LOW_LEVEL_RETRIES", "3"),
];

/// It has the keys, and so no `Debug`.
pub(crate) struct Store {
    /// rclone's name of the directory with all files.
    root: String,
    variables: Vec<(String, String)>,
    is_volume: bool,
}

/// A file that is being written.
pub(crate) struct Upload {
    input: BufWriter<ChildStdin>,
    programs: [Program; 2],
}

impl Store {
    pub(crate) async fn open(config: &StoreConfig) -> Result<Self> {
        let mut store = Self {
            root: format!("{STORE_DIR}/store"),
            variables: Vec::new(),
            is_volume: config.s3.is_none(),
        };
        match &config.s3 {
            Some(bucket) => store.use_bucket(bucket)?,
            None => fs::create_dir_all(&store.root).context("failed to create the store")?,
        }
        if config.is_encrypted {
            let passphrase = files::secret(ENCRYPTION_DIR, PASSPHRASE)?;
            let password = store.run(&["obscure", "-"], &passphrase).await?;
            let root = std::mem::replace(&mut store.root, "encrypted:".to_owned());
            // The names have only times and hashes. In plain text they show that a store has files, also to
            // somebody with another passphrase.
            let settings = [
                ("TYPE", "crypt"),
                ("REMOTE", &root),
                ("PASSWORD", password.trim()),
                ("FILENAME_ENCRYPTION", "off"),
                ("SUFFIX", "none"),
            ];
            store.set("ENCRYPTED", &settings);
        }
        Ok(store)
    }

    fn use_bucket(&mut self, bucket: &Bucket) -> Result<()> {
        let endpoint = bucket.endpoint.as_ref().map(|it| format!("https://{it}"));
        let settings = [
            ("TYPE", "s3"),
            (
                "PROVIDER",
                provider(bucket.endpoint.as_deref(), &bucket.name),
            ),
            ("ENDPOINT", endpoint.as_deref().unwrap_or_default()),
            ("REGION", &bucket.region),
            ("ACCESS_KEY_ID", &files::secret(S3_DIR, S3_KEY_ID)?),
            ("SECRET_ACCESS_KEY", &files::secret(S3_DIR, S3_KEY)?),
            ("NO_CHECK_BUCKET", "true"),
            ("UPLOAD_CONCURRENCY", "2"),
        ];
        self.set("BUCKET", &settings);
        // Go adds this file to the public authorities in `SSL_CERT_DIR`, and ignores a missing one.
        self.variables
            .push(("SSL_CERT_FILE".to_owned(), format!("{S3_DIR}/{AUTHORITY}")));
        self.root = format!(
            "bucket:{}{}",
            bucket.name,
            bucket.path.trim_end_matches('/')
        );
        Ok(())
    }

    fn set(&mut self, remote: &str, settings: &[(&str, &str)]) {
        let variable = |(name, value): &(&str, &str)| {
            (
                format!("RCLONE_CONFIG_{remote}_{name}"),
                (*value).to_owned(),
            )
        };
        self.variables.extend(settings.iter().map(variable));
    }

    /// The paths of all files.
    pub(crate) async fn list(&self) -> Result<Vec<String>> {
        let paths = self
            .run(&["lsf", "--recursive", "--files-only", &self.root], "")
            .await?;
        Ok(paths.lines().map(str::to_owned).collect())
    }

    /// Starts to read a file, or all files of a directory in any order. The second program has the content.
    pub(crate) fn download(&self, path: &str) -> Result<[Program; 2]> {
        let mut cat = self.rclone(&["cat", &self.path(path)]);
        let mut rclone = Program::start(&mut cat, Stdio::null(), Stdio::piped())?;
        let zstd = Program::start(&mut decompress(), rclone.pipe()?, Stdio::piped())?;
        Ok([rclone, zstd])
    }

    pub(crate) async fn read(&self, path: &str) -> Result<Vec<u8>> {
        let ([rclone, mut zstd], mut content) = (self.download(path)?, Vec::new());
        zstd.output()?.read_to_end(&mut content).await?;
        rclone.end().await?;
        zstd.end().await.map(|()| content)
    }

    /// Copies files into a local directory, where they have the same paths and are still compressed.
    pub(crate) async fn copy(&self, paths: &[String], to: &Path) -> Result<()> {
        let to = to.to_string_lossy();
        let copy = [
            "copy",
            "--files-from-raw=-",
            "--no-traverse",
            &self.root,
            &to,
        ];
        self.run(&copy, &paths.join("\n")).await.map(drop)
    }

    /// Starts to write a file of about this size. After a failure, the store may have a part of it.
    pub(crate) fn upload(&self, path: &str, bytes: u64) -> Result<Upload> {
        let part = format!(
            "--s3-chunk-size={}M",
            ((bytes / PARTS_MAX) >> 20).max(PART_MEBI_MIN)
        );
        let mut compress = Command::new("zstd");
        let mut zstd = Program::start(compress.arg("-c"), Stdio::piped(), Stdio::piped())?;
        let mut write = self.rclone(&["rcat", &part, &self.path(path)]);
        let rclone = Program::start(&mut write, zstd.pipe()?, Stdio::null())?;
        Ok(Upload {
            input: BufWriter::with_capacity(1 << 16, zstd.input()?),
            programs: [rclone, zstd],
        })
    }

    /// Starts to write a file that appears only with [`Self::publish`]. One of each `sort` at a time.
    pub(crate) fn prepare(&self, sort: &str) -> Result<Upload> {
        self.upload(&format!("{INCOMING}/{sort}"), 0)
    }

    pub(crate) async fn publish(&self, sort: &str, path: &str) -> Result<()> {
        // rclone does not wait for the disk. After a loss of power, the file could have its name but no content.
        if self.is_volume {
            let sync =
                || rustix::fs::syncfs(fs::File::open(STORE_DIR)?).map_err(std::io::Error::from);
            tokio::task::spawn_blocking(sync)
                .await?
                .context("failed to write to the volume")?;
        }
        let from = self.path(&format!("{INCOMING}/{sort}"));
        self.run(&["moveto", "--no-check-dest", &from, &self.path(path)], "")
            .await
            .map(drop)
    }

    pub(crate) async fn delete(&self, paths: &[String]) -> Result<()> {
        if !paths.is_empty() {
            let delete = ["delete", "--files-from-raw=-", "--no-traverse", &self.root];
            self.run(&delete, &paths.join("\n")).await?;
        }
        Ok(())
    }

    fn path(&self, path: &str) -> String {
        let separator = if self.root.ends_with(':') { "" } else { "/" };
        format!("{}{separator}{path}", self.root)
    }

    /// rclone reads all its input before it writes much.
    async fn run(&self, arguments: &[&str], input: &str) -> Result<String> {
        let mut rclone =
            Program::start(&mut self.rclone(arguments), Stdio::piped(), Stdio::piped())?;
        let written = rclone.input()?.write_all(input.as_bytes()).await;
        let mut output = String::new();
        rclone.output()?.read_to_string(&mut output).await?;
        rclone.end().await?;
        Ok(written.map(|()| output)?)
    }

    fn rclone(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("rclone");
        command.envs(SETTINGS).envs(self.variables.iter().cloned());
        command.args(arguments);
        command
    }
}

impl Upload {
    pub(crate) async fn write(&mut self, bytes: &[u8]) -> Result<()> {
        self.input
            .write_all(bytes)
            .await
            .context("failed to write to the store")
    }

    /// Counts in `bytes` what it has copied.
    pub(crate) async fn copy(&mut self, mut content: ChildStdout, bytes: &Cell<u64>) -> Result<()> {
        loop {
            let part = tokio::io::copy(&mut (&mut content).take(1 << 20), &mut self.input).await;
            match part.context("failed to write to the store")? {
                0 => return Ok(()),
                copied => bytes.set(bytes.get() + copied),
            }
        }
    }

    /// `written` is the result of the work that has written the content. If the store has failed, that is
    /// its cause, and so the error of the store comes first.
    pub(crate) async fn end<T>(self, written: Result<T>) -> Result<T> {
        let Self {
            mut input,
            programs,
        } = self;
        let flushed = input.flush().await;
        drop(input);
        for program in programs {
            program.end().await?;
        }
        written.and_then(|result| Ok(flushed.map(|()| result)?))
    }
}

/// Without further arguments it reads its input.
pub(crate) fn decompress() -> Command {
    let mut command = Command::new("zstd");
    command.args(["--decompress", "--stdout", "--no-pass-through"]);
    command
}

/// rclone's name of the store with this `host[:port]`. It adapts its requests to each provider.
fn provider(endpoint: Option<&str>, bucket: &str) -> &'static str {
    match endpoint.and_then(|endpoint| endpoint.split(':').next()) {
        // No certificate fits the host name of a bucket with dots.
        None if !bucket.contains('.') => "AWS",
        // Google changes a header that rclone would sign, and then refuses the signature (rclone#6670).
        Some(host) if host.starts_with("storage.") && host.ends_with(".googleapis.com") => "GCS",
        _ => "Other",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amazon_and_google_get_their_own_provider() {
        for (endpoint, bucket, expected) in [
            (None, "backups", "AWS"),
            (None, "backups.example", "Other"),
            (Some("storage.googleapis.com"), "backups", "GCS"),
            (
                Some("storage.europe-west3.rep.googleapis.com:443"),
                "backups",
                "GCS",
            ),
            (Some("storage.example:9000"), "backups", "Other"),
        ] {
            assert_eq!(provider(endpoint, bucket), expected, "{endpoint:?}");
        }
    }
}
