//! Errors of verbs, with their exit codes.

use std::{fmt, process::ExitCode};

use crate::terminal::printable;

/// Why a verb failed. Scripts can rely on the exit code of each variant.
#[derive(Debug)]
pub enum Failure {
    /// 1: a file, the network or the API server has failed.
    Error(anyhow::Error),
    /// 2: the command line does not fit the state of the cluster, which the text describes.
    Unfit(String),
    /// 3: a manifest is not valid. One line for each mistake.
    Invalid(Vec<String>),
    /// 4: an application is not ready, or was not ready in time. The text says why.
    NotReady(String),
}

/// Exit code of a wrong command line. clap prints the reason.
pub(crate) const USAGE: u8 = 2;

impl Failure {
    pub fn exit_code(&self) -> ExitCode {
        ExitCode::from(match self {
            Self::Error(_) => 1,
            Self::Unfit(_) => USAGE,
            Self::Invalid(_) => 3,
            Self::NotReady(_) => 4,
        })
    }

    /// Prints an error that does not end the verb.
    pub(crate) fn warn(error: &anyhow::Error) {
        eprintln!("warning: {}", printable(&describe(error)));
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Error(error) => write!(f, "error: {}", describe(error)),
            Self::Unfit(reason) => write!(f, "error: {reason}"),
            Self::Invalid(mistakes) => f.write_str(&mistakes.join("\n")),
            Self::NotReady(reason) => f.write_str(reason),
        }
    }
}

/// Returns the chain of causes in one line. It ends with the answer of the API server: the cause of that
/// is the same answer as a data structure.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    let mut causes = Vec::new();
    for cause in error.chain() {
        if let Some(kube::Error::Api(status)) = cause.downcast_ref() {
            causes.push(status.message.clone());
            break;
        }
        causes.push(cause.to_string());
    }
    causes.join(": ")
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::Error(error)
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Context as _;
    use kube::core::Status;

    use super::*;

    #[test]
    fn an_answer_of_the_api_server_is_shown_once() {
        let status = Status::failure("namespaces \"test\" not found", "NotFound").with_code(404);
        let answer = kube::Error::Api(status.boxed());
        let error = Err::<(), _>(answer)
            .context("failed to apply AppPlatform/shop")
            .unwrap_err();
        assert_eq!(
            Failure::from(error).to_string(),
            "error: failed to apply AppPlatform/shop: namespaces \"test\" not found"
        );
    }
}
