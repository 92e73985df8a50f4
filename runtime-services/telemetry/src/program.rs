//! The common start and end of a program: log, signals, configuration file, exit code.

use std::{
    fmt, fs, io,
    path::{Path, PathBuf},
    process::ExitCode,
};

use serde::de::DeserializeOwned;
use thiserror::Error;
use tokio_util::sync::CancellationToken;

use crate::{logs, open_files, shutdown};

/// Runs `work` until it returns. SIGTERM and SIGINT cancel its token.
///
/// An error becomes the last line of the log, with all its causes, and a failure exit code. The
/// operator reads this line to report why a container failed.
pub async fn run<E: fmt::Display>(
    log_format: logs::Format,
    log_filter: &str,
    work: impl AsyncFnOnce(CancellationToken) -> Result<(), E>,
) -> ExitCode {
    if let Err(error) = logs::init(log_format, log_filter) {
        eprintln!("{error}");
        return ExitCode::FAILURE;
    }
    open_files::raise_limit();
    let stop = match shutdown::on_signal() {
        Ok(stop) => stop,
        Err(error) => {
            tracing::error!(%error, "failed to install the signal handlers");
            return ExitCode::FAILURE;
        }
    };
    match work(stop).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The alternate form of `anyhow::Error` includes the causes.
            tracing::error!(error = format!("{error:#}"), "ended");
            ExitCode::FAILURE
        }
    }
}

/// Reason why a configuration file has no usable content.
#[derive(Debug, Error)]
pub enum ConfigFileError {
    #[error("failed to read {}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("failed to parse {}", path.display())]
    Parse {
        path: PathBuf,
        source: serde_json::Error,
    },
}

/// Reads a JSON file.
///
/// # Errors
/// When the file cannot be read, or its content does not fit the type.
pub fn read_config<T: DeserializeOwned>(path: &Path) -> Result<T, ConfigFileError> {
    let text = fs::read(path).map_err(|source| ConfigFileError::Read {
        path: path.to_owned(),
        source,
    })?;
    serde_json::from_slice(&text).map_err(|source| ConfigFileError::Parse {
        path: path.to_owned(),
        source,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_file_and_a_file_without_json_are_named() {
        let missing = read_config::<u8>(Path::new("/nowhere/config.json")).unwrap_err();
        assert_eq!(missing.to_string(), "failed to read /nowhere/config.json");
        let other = read_config::<u8>(Path::new("/proc/self/status")).unwrap_err();
        assert_eq!(other.to_string(), "failed to parse /proc/self/status");
    }
}
