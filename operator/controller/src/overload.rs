//! The pause that an overloaded API server asks for.
//!
//! It refuses a request with the code 429 and says in `Retry-After` when to come back. A retry of only
//! that object would not help it, because the next object of the queue would send its requests at once.
//! So no pass of any kind starts before that time.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use http::{Response, StatusCode, header::RETRY_AFTER};
use tokio::time::{Instant, sleep_until};

/// Longest pause. An API server asks for up to 32 s, and a failover must not wait that long.
const PAUSE_MAX: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, Default)]
pub(crate) struct Overload {
    until: Arc<Mutex<Option<Instant>>>,
}

impl Overload {
    /// Starts a pause if the response asks for one. A 429 without `Retry-After` comes from an admission
    /// webhook and concerns one object.
    pub(crate) fn notice<B>(&self, response: &Response<B>) {
        if response.status() != StatusCode::TOO_MANY_REQUESTS {
            return;
        }
        let header = response.headers().get(RETRY_AFTER);
        let Some(seconds) = header.and_then(|value| value.to_str().ok()?.parse().ok()) else {
            return;
        };
        let (now, pause) = (Instant::now(), Duration::from_secs(seconds).min(PAUSE_MAX));
        let mut until = self.until();
        if until.is_none_or(|until| until <= now) {
            let seconds = pause.as_secs();
            tracing::warn!(seconds, "the API server is overloaded, so passes pause");
        }
        *until = (*until).max(Some(now + pause));
    }

    /// Waits until no pause lasts.
    pub(crate) async fn has_ended(&self) {
        while let Some(until) = self.lasts_until() {
            sleep_until(until).await;
        }
    }

    fn lasts_until(&self) -> Option<Instant> {
        self.until().filter(|until| *until > Instant::now())
    }

    fn until(&self) -> MutexGuard<'_, Option<Instant>> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.until.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_429_with_a_time_starts_a_pause_and_the_longest_counts() {
        let cases: [(&[(u16, &str)], u64); 5] = [
            (&[(429, "2")], 2),
            (&[(429, "3"), (429, "1"), (200, "")], 3),
            (&[(429, "18446744073709551615")], 5),
            (&[(429, "")], 0),
            (&[(503, "2")], 0),
        ];
        for (responses, seconds) in cases {
            let (overload, start) = (Overload::default(), Instant::now());
            for (code, after) in responses {
                let response = Response::builder()
                    .status(*code)
                    .header(RETRY_AFTER, *after);
                overload.notice(&response.body(()).unwrap());
            }
            overload.has_ended().await;
            assert_eq!(start.elapsed().as_secs(), seconds, "{responses:?}");
        }
    }
}
