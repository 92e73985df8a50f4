//! Counts the jobs that a library keeps in Redis or in PostgreSQL.
//!
//! The caller opens the connection: the operator over the network, and `orlop queue list` through the Kubernetes
//! API. It also limits the time of each call, and must drop a session whose call it has given up.

mod cache;
mod celery;
mod database;

use orlop_plan::{
    ReadFailure,
    job_queues::{Counts, Question, Subject},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite},
    task::JoinSet,
};

/// A session ends after it has received this much, so that no answer can fill the operator's memory. That takes
/// hours with usual answers.
const RECEIVED_BYTES_MAX: u64 = 4 << 20;
/// Longest text of a server in a status.
const MESSAGE_CHARS_MAX: usize = 200;

/// A connection that answers one question again and again.
pub struct Session {
    client: Client,
    /// Drives the connection, and closes it when it is dropped.
    _connection: JoinSet<()>,
}

enum Client {
    Cache(cache::Client),
    Database(database::Client),
}

impl Session {
    pub async fn open(
        question: &Question,
        stream: impl AsyncRead + AsyncWrite + Send + 'static,
    ) -> Result<Self, ReadFailure> {
        let (reader, writer) = tokio::io::split(stream);
        let stream = tokio::io::join(reader.take(RECEIVED_BYTES_MAX), writer);
        let mut tasks = JoinSet::new();
        let client = match &question.subject {
            Subject::Redis(queues) => {
                Client::Cache(cache::Client::open(question, queues, stream, &mut tasks).await?)
            }
            Subject::Postgres { database, query } => Client::Database(
                database::Client::open(question, database, query, stream, &mut tasks).await?,
            ),
        };
        Ok(Self {
            client,
            _connection: tasks,
        })
    }

    /// # Errors
    /// Only after [`ReadFailure::Failed`] is the session still usable.
    pub async fn count(&mut self) -> Result<Counts, ReadFailure> {
        match &mut self.client {
            Client::Cache(client) => client.count().await,
            Client::Database(client) => client.count().await,
        }
    }
}

/// A server's text on one line, and short enough for a status.
fn shortened(text: &str) -> String {
    let visible = text.chars().map(|character| {
        if character.is_control() {
            ' '
        } else {
            character
        }
    });
    visible.take(MESSAGE_CHARS_MAX).collect()
}

fn connection_closed() -> ReadFailure {
    ReadFailure::Unreachable("connection closed".to_owned())
}
