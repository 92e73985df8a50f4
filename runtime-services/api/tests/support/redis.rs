//! Redis, which can be killed, paused and restarted with its data.

use std::process::Command;

use super::{
    server::{Directory, Process, free_port},
    until,
};

#[derive(Debug)]
pub(crate) struct Redis {
    directory: Directory,
    port: u16,
    process: Option<Process>,
}

impl Redis {
    /// Starts a server that writes its log before it answers. It does not wait for the disk,
    /// because tests simulate the loss of writes by truncating the log.
    pub(crate) async fn start() -> Self {
        let mut redis = Self {
            directory: Directory::new("redis"),
            port: free_port(),
            process: None,
        };
        redis.restart().await;
        redis
    }

    pub(crate) fn url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }

    /// Makes the server a replica of another one, or a primary.
    pub(crate) async fn follow(&self, primary: Option<&Self>) {
        let client = ::redis::Client::open(self.url()).unwrap();
        let mut connection = client.get_multiplexed_async_connection().await.unwrap();
        let mut command = ::redis::cmd("REPLICAOF");
        match primary {
            Some(primary) => command.arg("127.0.0.1").arg(primary.port),
            None => command.arg("NO").arg("ONE"),
        };
        command.exec_async(&mut connection).await.unwrap();
    }

    pub(crate) fn kill(&mut self) {
        self.process = None;
    }

    /// Starts the server on the same port with the data on disk.
    pub(crate) async fn restart(&mut self) {
        self.kill();
        let mut command = Command::new("redis-server");
        command
            .args(["--port", &self.port.to_string(), "--bind", "127.0.0.1"])
            .args(["--appendonly", "yes", "--appendfsync", "no", "--save", ""])
            .arg("--dir")
            .arg(self.directory.path());
        self.process = Some(Process::start(&mut command));
        let client = ::redis::Client::open(self.url()).unwrap();
        until("redis answers", async || {
            let Ok(mut connection) = client.get_multiplexed_async_connection().await else {
                return false;
            };
            let pong: Result<String, _> = ::redis::cmd("PING").query_async(&mut connection).await;
            pong.is_ok()
        })
        .await;
    }

    pub(crate) async fn holds(&self, key: &str) -> bool {
        let client = ::redis::Client::open(self.url()).unwrap();
        let mut connection = client.get_multiplexed_async_connection().await.unwrap();
        let mut exists = ::redis::cmd("EXISTS");
        exists.arg(key).query_async(&mut connection).await.unwrap()
    }

    /// Stops the process without closing its connections, or continues it.
    pub(crate) fn pause(&self, paused: bool) {
        let signal = if paused { "-STOP" } else { "-CONT" };
        self.process.as_ref().unwrap().signal(signal);
    }

    /// Append-only file. A crash of the machine can truncate it.
    pub(crate) fn log(&self) -> std::path::PathBuf {
        let folder = self.directory.path().join("appendonlydir");
        std::fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .find(|path| {
                path.extension().is_some_and(|extension| extension == "aof")
                    && path.to_string_lossy().contains(".incr.")
            })
            .unwrap()
    }
}
