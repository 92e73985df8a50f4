//! Log on standard error: one line per event, a constant message with fields.

mod json;

use std::{env, io};

use thiserror::Error;
use tracing_subscriber::{
    EnvFilter, Layer as _, Registry, layer::SubscriberExt as _, util::SubscriberInitExt as _,
};

use self::json::JsonLine;

/// Format of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// One JSON object per line, for log collectors.
    Json,
    /// Text for people.
    Text,
}

#[derive(Debug, Error)]
pub enum LogsError {
    #[error("failed to parse the log filter '{filter}'")]
    Filter {
        filter: String,
        source: tracing_subscriber::filter::ParseError,
    },
    #[error("failed to install the log")]
    Install(#[from] tracing_subscriber::util::TryInitError),
}

/// Writes the log of the whole process to standard error. `filter` is a list of directives such as
/// `info,kube=warn`.
///
/// # Errors
/// When the filter has a syntax error, or a log is already installed.
pub fn init(format: Format, filter: &str) -> Result<(), LogsError> {
    let directives = EnvFilter::try_new(filter).map_err(|source| LogsError::Filter {
        filter: filter.to_owned(),
        source,
    })?;
    let lines = tracing_subscriber::fmt::layer::<Registry>().with_writer(io::stderr);
    let lines = match format {
        Format::Json => lines
            .json()
            .event_format(JsonLine::new(|name| env::var(name).ok()))
            .boxed(),
        Format::Text => lines.boxed(),
    };
    Ok(tracing_subscriber::registry()
        .with(lines.with_filter(directives))
        .try_init()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_filter_is_refused_with_its_text() {
        let error = init(Format::Json, "info,=x=").unwrap_err();
        assert_eq!(
            error.to_string(),
            "failed to parse the log filter 'info,=x='"
        );
    }
}
