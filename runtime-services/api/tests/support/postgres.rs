//! PostgreSQL, in the newest installed version or from `ORLOP_TEST_POSTGRES_BIN`.

use std::{
    fs,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    process::Command,
};

use tokio::time::timeout;

use super::{
    DEADLINE,
    proxy::Proxy,
    server::{Directory, Process, free_port, unprivileged},
    until,
};

const USER: &str = "postgres";

#[derive(Debug)]
pub(crate) struct Postgres {
    directory: Directory,
    port: u16,
    process: Option<Process>,
}

#[derive(Debug)]
pub(crate) struct Backup(Directory);

impl Postgres {
    pub(crate) async fn start() -> Self {
        let directory = Directory::new("postgres");
        copy(&empty_database(), &directory.path().join("data"));
        Self::start_in(directory).await
    }

    /// Starts a standby that streams from this server.
    pub(crate) async fn standby(&self) -> Self {
        Self::start_in(self.copy(&["--write-recovery-conf"])).await
    }

    pub(crate) fn backup(&self) -> Backup {
        Backup(self.copy(&[]))
    }

    /// Starts again with the files of the backup, at the same address.
    pub(crate) async fn restore(&mut self, backup: &Backup) {
        self.crash();
        let data = self.directory.path().join("data");
        fs::remove_dir_all(&data).unwrap();
        copy(&backup.0.path().join("data"), &data);
        self.restart().await;
    }

    fn copy(&self, options: &[&str]) -> Directory {
        let directory = Directory::new("copy");
        let mut command = unprivileged(programs().join("pg_basebackup"), USER, directory.path());
        command
            .args(["--dbname", &format!("{}?connect_timeout=10", self.url())])
            .args(["--checkpoint=fast", "--no-sync"])
            .args(options)
            .arg("--pgdata")
            .arg(directory.path().join("data"));
        succeed(&mut command);
        directory
    }

    async fn start_in(directory: Directory) -> Self {
        let mut postgres = Self {
            directory,
            port: free_port(),
            process: None,
        };
        postgres.restart().await;
        postgres
    }

    pub(crate) fn url(&self) -> String {
        format!("postgres://{USER}@127.0.0.1:{}/postgres", self.port)
    }

    /// Stops the server without a checkpoint, like a crash. Its child processes end too, which a
    /// kill of their parent would not achieve.
    pub(crate) fn crash(&mut self) {
        if let Some(process) = self.process.take() {
            process.signal("-QUIT");
            process.wait();
        }
    }

    /// Does a fast shutdown, after which the standbys have all WAL. The test continues to run its
    /// other tasks meanwhile.
    pub(crate) async fn shut_down(&mut self) {
        let process = self.process.take().unwrap();
        process.signal("-INT");
        let ended = tokio::task::spawn_blocking(|| process.wait());
        timeout(DEADLINE, ended).await.unwrap().unwrap();
    }

    /// Changes a setting and restarts the server.
    pub(crate) async fn set(&mut self, setting: &str) {
        let url = self.url();
        let (client, connection) = tokio_postgres::connect(&url, tokio_postgres::NoTls)
            .await
            .unwrap();
        let connection = tokio::spawn(connection);
        let alter = format!("alter system set {setting}");
        client.batch_execute(&alter).await.unwrap();
        connection.abort();
        self.restart().await;
    }

    /// URL for the database through a proxy.
    pub(crate) fn url_through(proxy: &Proxy) -> String {
        format!("postgres://{USER}@{}/postgres", proxy.address)
    }

    /// Address for a proxy.
    pub(crate) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    pub(crate) async fn restart(&mut self) {
        self.crash();
        let data = self.directory.path().join("data");
        let mut command = unprivileged(programs().join("postgres"), USER, self.directory.path());
        command
            .arg("-D")
            .arg(data)
            .args([
                "-p",
                &self.port.to_string(),
                "-c",
                "listen_addresses=127.0.0.1",
            ])
            // A crash in a test ends only processes, and a slow disk must not delay statements.
            .args(["-c", "fsync=off"])
            // A checkpoint must not remove the WAL that a standby needs.
            .args(["-c", "wal_keep_size=64MB"])
            .arg("-k")
            .arg(self.directory.path());
        self.process = Some(Process::start(&mut command));
        let url = self.url();
        until("postgres answers", async || {
            let Ok((client, connection)) =
                tokio_postgres::connect(&url, tokio_postgres::NoTls).await
            else {
                return false;
            };
            let connection = tokio::spawn(connection);
            let answered = client.simple_query("select 1").await.is_ok();
            connection.abort();
            answered
        })
        .await;
    }
}

/// A data directory that all tests copy, because `initdb` needs ten times as long.
fn empty_database() -> PathBuf {
    let initdb = programs().join("initdb");
    // Another version of PostgreSQL gets another directory.
    let installed = initdb.metadata().unwrap().mtime();
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("postgres-{installed}"));
    if kept.exists() {
        return kept;
    }
    let directory = Directory::new("initdb");
    let data = directory.path().join("data");
    let mut command = unprivileged(initdb, USER, directory.path());
    command
        .args(["--username", USER, "--auth", "trust", "--no-sync"])
        // As in the databases of released versions, and whatever the environment says.
        .args(["--encoding=UTF8", "--locale=C"])
        .args(["--wal-segsize=1", "--pgdata"])
        .arg(&data);
    succeed(&mut command);
    // Of several tests that start at the same time, the first one stores its directory.
    let unfinished = kept.with_file_name(directory.path().file_name().unwrap());
    copy(&data, &unfinished);
    if let Err(error) = fs::rename(&unfinished, &kept) {
        assert!(kept.exists(), "failed to store the database: {error}");
        fs::remove_dir_all(&unfinished).unwrap();
    }
    kept
}

/// Keeps owners and permissions, which PostgreSQL checks.
fn copy(from: &Path, to: &Path) {
    succeed(Command::new("cp").arg("--archive").args([from, to]));
}

fn succeed(command: &mut Command) {
    let output = command.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?}: {errors}");
}

fn programs() -> PathBuf {
    if let Some(directory) = std::env::var_os("ORLOP_TEST_POSTGRES_BIN") {
        return directory.into();
    }
    let mut versions: Vec<_> = fs::read_dir("/usr/lib/postgresql")
        .unwrap_or_else(|error| panic!("postgresql is not installed: {error}"))
        .map(|entry| entry.unwrap().path())
        .collect();
    versions.sort();
    versions.pop().unwrap().join("bin")
}

impl Drop for Postgres {
    fn drop(&mut self) {
        self.crash();
    }
}
