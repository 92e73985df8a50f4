//! Counts jobs by a user's query.

use orlop_plan::{
    ReadFailure,
    job_queues::{Counts, Question, QueueCount},
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    task::JoinSet,
};
use tokio_postgres::{Config, NoTls, config::SslMode, error::Severity};

use crate::{connection_closed, shortened};

/// The settings belong to the transaction, because a pooler may share the session with others.
const BEGIN: &str = "begin isolation level read committed read only; set local statement_timeout = '3s'; \
    set local idle_in_transaction_session_timeout = '10s'";

pub(crate) struct Client {
    connection: tokio_postgres::Client,
    statement: String,
}

impl Client {
    pub(crate) async fn open(
        question: &Question,
        database: &str,
        query: &str,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
        tasks: &mut JoinSet<()>,
    ) -> Result<Self, ReadFailure> {
        let mut config = Config::new();
        config
            .user(&question.user)
            .password(question.password.reveal())
            .dbname(database);
        // The caller's stream is already encrypted, if it has to be.
        config
            .application_name("orlop-job-count")
            .ssl_mode(SslMode::Disable);
        let (connection, driver) = config
            .connect_raw(stream, NoTls)
            .await
            .map_err(|error| failure(&error))?;
        // The next query reports that the connection has ended.
        tasks.spawn(async { drop(driver.await) });
        // As text, a row can have any types of numbers. The line break ends a comment.
        let query = without_semicolon(query);
        Ok(Self {
            connection,
            statement: format!(
                "select left(row(counts.*)::text, 100) from ({query}\n) as counts limit 2"
            ),
        })
    }

    pub(crate) async fn count(&self) -> Result<Counts, ReadFailure> {
        let rows = self.rows().await.map_err(|error| failure(&error))?;
        let (waiting, running) = numbers(&rows).ok_or_else(|| {
            ReadFailure::Failed(
                "the query must return one row with one or two numbers from 0 to 4 billion"
                    .to_owned(),
            )
        })?;
        Ok(Counts {
            queues: vec![QueueCount {
                name: String::new(),
                exists: true,
                is_paused: false,
                waiting,
                running,
            }],
            // The jobs cannot be told apart, so they count as one that runs until there is none.
            running: (running > 0).then(String::new).into_iter().collect(),
            ..Counts::default()
        })
    }

    async fn rows(&self) -> Result<Vec<String>, tokio_postgres::Error> {
        self.connection.batch_execute(BEGIN).await?;
        // This part of the protocol takes only one statement, so the query cannot end the transaction.
        let rows = self.connection.query_typed(&self.statement, &[]).await;
        self.connection.batch_execute("rollback").await?;
        rows?.iter().map(|row| row.try_get(0)).collect()
    }
}

/// A subquery must not have the semicolon that ends a statement, which only comments can follow.
fn without_semicolon(query: &str) -> &str {
    let is_comment = |line: &str| line.trim().is_empty() || line.trim().starts_with("--");
    let mut semicolons = query
        .match_indices(';')
        .map(|(index, _)| query.split_at(index));
    let last = semicolons.find(|(_, rest)| rest[1..].lines().all(is_comment));
    last.map_or(query, |(statement, _)| statement)
}

/// Reads a row such as `(12,3)`. An empty table gives no row with `group by`, and null with `sum`: both mean 0.
fn numbers(rows: &[String]) -> Option<(u64, u64)> {
    let row = match rows {
        [] => "",
        [row] => row.strip_prefix('(')?.strip_suffix(')')?,
        _ => return None,
    };
    let rounded_up = |text: &str| {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        let whole: u32 = if text.is_empty() {
            0
        } else {
            whole.parse().ok()?
        };
        let has_fraction = fraction.bytes().any(|digit| digit != b'0');
        fraction
            .bytes()
            .all(|digit| digit.is_ascii_digit())
            .then_some(u64::from(whole) + u64::from(has_fraction))
    };
    let (waiting, running) = row.split_once(',').unwrap_or((row, ""));
    Some((rounded_up(waiting)?, rounded_up(running)?))
}

fn failure(error: &tokio_postgres::Error) -> ReadFailure {
    let Some(error) = error.as_db_error() else {
        return if error.is_closed() {
            connection_closed()
        } else {
            ReadFailure::Unreachable(error.to_string())
        };
    };
    let message = shortened(error.message());
    // The class "invalid authorization specification".
    if error.code().code().starts_with("28") {
        ReadFailure::CredentialsRefused(message)
    } else if error.parsed_severity() == Some(Severity::Error) {
        ReadFailure::Failed(message)
    } else {
        ReadFailure::Unreachable(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_and_no_row_mean_zero_and_a_fraction_means_a_job() {
        for (row, expected) in [
            ("(12)", (12, 0)),
            ("(,3)", (0, 3)),
            ("()", (0, 0)),
            ("(0.25,2.00)", (1, 2)),
        ] {
            assert_eq!(numbers(&[row.to_owned()]), Some(expected), "{row}");
        }
        assert_eq!(numbers(&[]), Some((0, 0)));
    }

    #[test]
    fn only_the_semicolon_at_the_end_is_removed() {
        assert_eq!(
            without_semicolon("select ';'; -- a; b\n\n-- c"),
            "select ';'"
        );
        assert_eq!(
            without_semicolon("select 1; select 2"),
            "select 1; select 2"
        );
    }

    #[test]
    fn other_results_do_not_look_like_an_empty_queue() {
        for row in [
            "(-1)",
            "(t)",
            "(mails,3)",
            "(1,2,3)",
            "(1,2.0,3)",
            "(NaN)",
            "(1.5e+20)",
            "(\"\")",
        ] {
            assert_eq!(numbers(&[row.to_owned()]), None, "{row}");
        }
        assert_eq!(numbers(&["(1)".to_owned(), "(1)".to_owned()]), None);
    }
}
