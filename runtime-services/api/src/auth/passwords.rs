//! Hashes of passwords with argon2id, on threads of their own.

use std::{
    hash::{BuildHasher as _, Hash, RandomState},
    io,
    sync::{
        Arc, Mutex, PoisonError,
        mpsc::{self, SyncSender},
    },
    thread,
};

use argon2::{
    Argon2,
    password_hash::{PasswordHasher as _, PasswordVerifier as _, phc::PasswordHash},
};
use orlop_contract::api::PASSWORD_CHARS;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use crate::problem::Problem;

/// Each thread needs 19 MiB while it computes, and the allocator may keep them.
const THREADS: usize = 2;
/// Maximum number of waiting hashes. One takes about 30 ms, so the last waits for a second or two.
const WAITING_MAX: usize = 64;

/// Number of lines for [`Passwords::turn`]. One byte of the hash of a key chooses its line.
const LINES: usize = 256;

type Job = Box<dyn FnOnce() + Send>;

#[derive(Clone, Debug)]
pub(super) struct Passwords {
    jobs: SyncSender<Job>,
    lines: Arc<[Arc<Semaphore>; LINES]>,
    hasher: RandomState,
}

impl Passwords {
    /// The threads end when the result and its clones are dropped.
    pub(super) fn start() -> io::Result<Self> {
        let (sender, receiver) = mpsc::sync_channel::<Job>(WAITING_MAX);
        let receiver = Arc::new(Mutex::new(receiver));
        for _ in 0..THREADS {
            let receiver = Arc::clone(&receiver);
            let next = move || {
                receiver
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .recv()
            };
            thread::Builder::new()
                .name("passwords".into())
                .spawn(move || {
                    while let Ok(job) = next() {
                        job();
                    }
                })?;
        }
        Ok(Self {
            jobs: sender,
            lines: Arc::new(std::array::from_fn(|_| Arc::new(Semaphore::new(THREADS)))),
            hasher: RandomState::new(),
        })
    }

    /// Lets only [`THREADS`] callers with the same key, such as a client and a user, go on at a time. A
    /// burst of guesses waits here, and can be refused before their hashes are computed.
    pub(super) async fn turn(&self, key: impl Hash) -> Result<OwnedSemaphorePermit, Problem> {
        let line = self.hasher.hash_one(key).to_le_bytes()[0];
        let line = Arc::clone(&self.lines[usize::from(line)]);
        line.acquire_owned().await.map_err(Problem::internal)
    }

    /// The defaults of `argon2` are those that OWASP recommends: 19 MiB and two passes.
    pub(super) async fn hash(&self, password: &str) -> Result<String, Problem> {
        let (password, salt) = (password.to_owned(), rand::random::<[u8; 16]>());
        let hash = move || Argon2::default().hash_password_with_salt(password.as_bytes(), &salt);
        let hash: PasswordHash = self
            .run(hash)
            .await?
            .map_err(|it| Problem::internal(it.to_string()))?;
        Ok(hash.to_string())
    }

    /// Takes as long without a hash, so that the time does not show whether a user exists.
    pub(super) async fn verify(&self, password: &str, hash: Option<&str>) -> Result<bool, Problem> {
        let Some(hash) = hash else {
            return self.hash(password).await.map(|_| false);
        };
        let hash = PasswordHash::new(hash).map_err(|it| Problem::internal(it.to_string()))?;
        let password = password.to_owned();
        self.run(move || {
            Argon2::default()
                .verify_password(password.as_bytes(), &hash)
                .is_ok()
        })
        .await
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let (sender, receiver) = oneshot::channel();
        let job = move || {
            // The request may have ended, before or during the work.
            if !sender.is_closed() {
                drop(sender.send(work()));
            }
        };
        let queued = self.jobs.try_send(Box::new(job));
        queued.map_err(|_| Problem::unavailable("Too many passwords are being checked."))?;
        receiver.await.map_err(Problem::internal)
    }
}

/// Checks a new password.
///
/// # Errors
/// What is allowed.
pub(super) fn check(password: &str) -> Result<(), String> {
    if PASSWORD_CHARS.contains(&password.chars().count()) {
        return Ok(());
    }
    let (min, max) = PASSWORD_CHARS.into_inner();
    Err(format!("must have {min} to {max} characters"))
}
