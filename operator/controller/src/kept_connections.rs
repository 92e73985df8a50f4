//! The connections that one poll leaves to the next.
//!
//! A new connection costs a query of DNS, a login and an entry in the node's table of connections, which
//! stays for two minutes. A thousand applications would open thousands in each second.

use std::{
    collections::HashMap,
    hash::Hash,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

/// An open connection does not notice that its name has another address, or that a firewall refuses new
/// ones. So it is replaced at this age.
const AGE_MAX: Duration = Duration::from_mins(1);

/// At most one connection `C` for each key, with the time at which it was opened.
#[derive(Debug)]
pub(crate) struct KeptConnections<K, C>(Mutex<HashMap<K, (C, Instant)>>);

impl<K, C> Default for KeptConnections<K, C> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash, C> KeptConnections<K, C> {
    /// Asks over the kept connection, or over a new one. `ask` gives the connection back with its answer, so
    /// one that has failed or has run out of time is closed.
    ///
    /// The server may have closed the kept one, for example at a restart. So after a failure the questions
    /// are asked again over a new one, and they must change nothing.
    pub(crate) async fn ask<T, E, Open, Ask>(
        &self,
        key: K,
        open: impl FnOnce() -> Open,
        ask: impl Fn(C) -> Ask,
    ) -> Result<T, E>
    where
        Open: Future<Output = Result<C, E>>,
        Ask: Future<Output = Result<(C, T), E>>,
    {
        let kept = self.all().remove(&key);
        if let Some((connection, opened)) = kept.filter(|(_, opened)| opened.elapsed() < AGE_MAX)
            && let Ok((connection, answer)) = ask(connection).await
        {
            self.all().insert(key, (connection, opened));
            return Ok(answer);
        }
        let (connection, answer) = ask(open().await?).await?;
        self.all().insert(key, (connection, Instant::now()));
        Ok(answer)
    }

    fn all(&self) -> MutexGuard<'_, HashMap<K, (C, Instant)>> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::Cell, future::pending};

    use tokio::time::{advance, timeout};

    use super::*;

    /// Numbers its connections from 1, and answers with that number.
    #[derive(Default)]
    struct Server {
        kept: KeptConnections<&'static str, u32>,
        opened: Cell<u32>,
        /// All connections up to this one fail.
        closed: Cell<u32>,
        hangs: Cell<bool>,
    }

    impl Server {
        async fn poll(&self, key: &'static str) -> Result<u32, &'static str> {
            let open = async || Ok(self.opened.replace(self.opened.get() + 1) + 1);
            let ask = async |connection| {
                if self.hangs.get() {
                    pending::<()>().await;
                }
                let is_open = connection > self.closed.get();
                is_open.then_some((connection, connection)).ok_or("closed")
            };
            self.kept.ask(key, open, ask).await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn each_key_keeps_its_connection_for_a_minute() {
        let server = Server::default();
        for _ in 0..60 {
            assert_eq!(server.poll("first").await, Ok(1));
            assert_eq!(server.poll("second").await, Ok(2));
            advance(Duration::from_secs(1)).await;
        }
        assert_eq!(server.poll("first").await, Ok(3));
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_failure_of_a_new_connection_fails_the_poll() {
        let server = Server::default();
        assert_eq!(server.poll("node").await, Ok(1));
        server.closed.set(1);
        assert_eq!(server.poll("node").await, Ok(2));
        server.closed.set(u32::MAX);
        assert_eq!(server.poll("node").await, Err("closed"));
        assert_eq!(server.opened.get(), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_whose_answer_is_late_is_not_used_again() {
        let server = Server::default();
        assert_eq!(server.poll("node").await, Ok(1));
        server.hangs.set(true);
        let late = timeout(Duration::from_secs(1), server.poll("node")).await;
        assert!(late.is_err());
        server.hangs.set(false);
        assert_eq!(server.poll("node").await, Ok(2));
    }
}
