//! Processes and directories that end when they are dropped.

use std::{
    fs,
    path::PathBuf,
    process::{Child, Command, ExitStatus, Stdio},
    sync::atomic::{AtomicU32, Ordering},
};

use super::until;

pub(crate) struct Directory(pub(crate) PathBuf);

impl Directory {
    pub(crate) fn new() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        loop {
            let count = COUNT.fetch_add(1, Ordering::Relaxed);
            let name = format!("orlop-cache-{}-{count}", std::process::id());
            let path = std::env::temp_dir().join(name);
            // A killed test with the same process id may have left the directory.
            if !path.exists() {
                fs::create_dir(&path).unwrap();
                return Self(path);
            }
        }
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        // If this fails, the files stay in the directory for temporary files.
        drop(fs::remove_dir_all(&self.0));
    }
}

pub(crate) struct Process {
    child: Child,
    pub(crate) directory: Directory,
}

impl Process {
    /// Starts a command in the directory, with its output in a file there.
    pub(crate) fn start(command: &mut Command, directory: Directory) -> Self {
        let child = spawn(command, &directory);
        Self { child, directory }
    }

    /// Kills the process, and starts a command in the same directory.
    pub(crate) fn replace(&mut self, command: &mut Command) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
        self.child = spawn(command, &self.directory);
    }

    pub(crate) fn id(&self) -> u32 {
        self.child.id()
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.directory.0.join("log")).unwrap()
    }

    pub(crate) fn signal(&self, name: &str) {
        let sent = Command::new("kill")
            .args([name, &self.id().to_string()])
            .status();
        assert!(sent.unwrap().success());
    }

    pub(crate) fn has_ended(&mut self) -> bool {
        self.child.try_wait().unwrap().is_some()
    }

    pub(crate) fn wait(&mut self) -> ExitStatus {
        until("the process ends", || self.has_ended());
        self.child.wait().unwrap()
    }
}

fn spawn(command: &mut Command, directory: &Directory) -> Child {
    let log = fs::File::create(directory.0.join("log")).unwrap();
    let child = command
        .current_dir(&directory.0)
        .stdin(Stdio::null())
        .stdout(log.try_clone().unwrap())
        .stderr(log)
        .spawn();
    child.unwrap_or_else(|error| panic!("failed to start {command:?}: {error}"))
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
        if std::thread::panicking() {
            let log = fs::read_to_string(self.directory.0.join("log"));
            println!("log of {}:\n{}", self.id(), log.unwrap_or_default());
        }
    }
}
