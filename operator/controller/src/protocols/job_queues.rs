//! Jobs in a cache or in a database. Each pool keeps one connection, because PostgreSQL starts a process for each,
//! and Celery reports its running tasks only to subscribers.

use std::{io, time::Duration};

use jiff::Timestamp;
use orlop_job_queues::Session;
use orlop_plan::{
    JobQueuesSource, ReadFailure,
    job_queues::{JobQueuesReading, Subject},
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    time::Instant,
};

use crate::{
    http_client::{connect, secure, unreachable},
    pollers::{Last, Poll, Repeat},
};

/// A session keeps the settings that its database and its role had at its start. After an import or a migration has
/// changed `search_path`, only a new one finds the table that the workers use.
const POSTGRES_SESSION_MAX: Duration = Duration::from_secs(30);
/// Length and code of PostgreSQL's message `SSLRequest`.
const SSL_REQUEST: [u32; 2] = [8, 80_877_103];

impl Poll for JobQueuesSource {
    /// A session and the time of its start.
    type Kept = Option<(Session, Instant)>;

    const INTERVAL: Duration = Duration::from_secs(1);
    /// Longer than a query may take, so that the status shows the server's own message.
    const TIMEOUT: Duration = Duration::from_secs(5);
    /// The host changes with each failover of a cache.
    const KEEPS_SNAPSHOT: bool = true;
    const REPEAT: Repeat = Repeat::OnceAtStart;

    async fn read(
        &self,
        kept: &mut Self::Kept,
        last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        let is_postgres = matches!(self.question.subject, Subject::Postgres { .. });
        let is_current = |(_, opened): &(Session, Instant)| {
            !is_postgres || opened.elapsed() < POSTGRES_SESSION_MAX
        };
        // The session is taken, so that a poll that runs out of time closes it.
        let (mut session, opened) = match kept.take().filter(is_current) {
            Some(kept) => kept,
            None => (Box::pin(open(self)).await?, Instant::now()),
        };
        let counts = session.count().await;
        if matches!(counts, Ok(_) | Err(ReadFailure::Failed(_))) {
            *kept = Some((session, opened));
        }
        Ok(JobQueuesReading::after(
            last(),
            self,
            counts?,
            Timestamp::now(),
        ))
    }
}

async fn open(source: &JobQueuesSource) -> Result<Session, ReadFailure> {
    let host = source.host.trim_matches(['[', ']']);
    let mut stream = connect(host, source.port).await?;
    let Some(authorities) = &source.authorities else {
        return Session::open(&source.question, stream).await;
    };
    if matches!(source.question.subject, Subject::Postgres { .. }) {
        ask_for_tls(&mut stream)
            .await
            .map_err(|error| unreachable(&error))?;
    }
    Session::open(&source.question, secure(stream, host, authorities).await?).await
}

async fn ask_for_tls(postgres: &mut TcpStream) -> io::Result<()> {
    postgres
        .write_all(SSL_REQUEST.map(u32::to_be_bytes).as_flattened())
        .await?;
    match postgres.read_u8().await? {
        b'S' => Ok(()),
        _ => Err(io::Error::other("the server offers no TLS")),
    }
}
