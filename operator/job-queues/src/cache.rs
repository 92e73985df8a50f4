//! Counts the jobs of a library in Redis, by the script `count.lua`.

use std::sync::LazyLock;

use orlop_crds::worker_pool::JobLibrary;
use orlop_plan::{
    ReadFailure,
    job_queues::{Counts, Question, QueueCount, RedisQueues, Scheduler},
};
use redis::{
    AsyncConnectionConfig, ErrorKind, ProtocolVersion, RedisConnectionInfo, RedisError, Script,
    aio::MultiplexedConnection,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    task::JoinSet,
};

use crate::{
    celery::{ALL_HEARD_AFTER, Heartbeats},
    connection_closed, shortened,
};

static SCRIPT: LazyLock<Script> = LazyLock::new(|| Script::new(include_str!("count.lua")));

/// As the last line of the script has it.
type Answer = (
    Vec<(bool, bool, u32, u32)>,
    Vec<String>,
    bool,
    (bool, bool),
    bool,
    u64,
    Vec<Vec<u8>>,
);

pub(crate) struct Client {
    connection: MultiplexedConnection,
    queues: RedisQueues,
    /// Where the search for the library's queues goes on.
    cursor: u64,
    heartbeats: Option<Heartbeats>,
}

impl Client {
    pub(crate) async fn open(
        question: &Question,
        queues: &RedisQueues,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
        tasks: &mut JoinSet<()>,
    ) -> Result<Self, ReadFailure> {
        let mut settings = RedisConnectionInfo::default()
            .set_db(queues.database.into())
            .set_skip_set_lib_name();
        if !question.user.is_empty() {
            settings = settings.set_username(&question.user);
        }
        if !question.password.reveal().is_empty() {
            settings = settings.set_password(question.password.reveal());
        }
        let mut config = AsyncConnectionConfig::new().set_response_timeout(None);
        let mut heartbeats = None;
        if queues.library == JobLibrary::Celery {
            // The limit of the session's bytes also limits this channel.
            let (sender, messages) = tokio::sync::mpsc::unbounded_channel();
            config = config.set_push_sender(sender);
            // Only this version of the protocol lets a subscriber send commands.
            settings = settings.set_protocol(ProtocolVersion::RESP3);
            heartbeats = Some(Heartbeats::new(messages));
        }
        let connected = MultiplexedConnection::new_with_config(&settings, stream, config).await;
        let (mut connection, driver) = connected.map_err(|error| failure(&error))?;
        tasks.spawn(driver);
        if heartbeats.is_some() {
            connection
                .subscribe(Heartbeats::channel(queues))
                .await
                .map_err(|error| failure(&error))?;
            // An earlier count would lack running tasks.
            tokio::time::sleep(ALL_HEARD_AFTER).await;
        }
        Ok(Self {
            connection,
            queues: queues.clone(),
            cursor: 0,
            heartbeats,
        })
    }

    pub(crate) async fn count(&mut self) -> Result<Counts, ReadFailure> {
        let RedisQueues {
            library,
            prefix,
            names,
            pool,
            ..
        } = &self.queues;
        let mut call = SCRIPT.arg(match library {
            JobLibrary::Bull | JobLibrary::BullMq => "bull",
            JobLibrary::Sidekiq => "sidekiq",
            JobLibrary::Celery => "celery",
            JobLibrary::Rq => "rq",
        });
        call.arg(prefix).arg(self.cursor).arg(names);
        let answer = call.invoke_async::<Answer>(&mut self.connection).await;
        let (
            numbers,
            running,
            needs_worker,
            (lacks_scheduler, has_workers),
            evicts_jobs,
            cursor,
            found,
        ) = answer.map_err(|error| failure(&error))?;
        self.cursor = cursor;
        let queues =
            names
                .iter()
                .zip(numbers)
                .map(|(name, (exists, is_paused, waiting, running))| QueueCount {
                    name: name.clone(),
                    exists,
                    is_paused,
                    waiting: waiting.into(),
                    running: running.into(),
                });
        let mut counts = Counts {
            queues: queues.collect(),
            running,
            needs_worker,
            scheduler: match (lacks_scheduler, has_workers) {
                (false, _) => Scheduler::NotMissed,
                (true, false) => Scheduler::AwaitsWorker,
                (true, true) => Scheduler::Missing,
            },
            found: found
                .iter()
                .map(|name| shortened(&String::from_utf8_lossy(name)))
                .collect(),
            evicts_jobs,
        };
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.add_running(pool, &mut counts);
        }
        Ok(counts)
    }
}

fn failure(error: &RedisError) -> ReadFailure {
    let message = shortened(&error.to_string());
    if error.kind() == ErrorKind::AuthenticationFailed
        || matches!(error.code(), Some("WRONGPASS" | "NOAUTH"))
    {
        ReadFailure::CredentialsRefused(message)
    } else if error.is_io_error() || error.is_unrecoverable_error() {
        connection_closed()
    } else {
        ReadFailure::Failed(message)
    }
}
