//! Decides how many jobs the worker may take.

use std::{sync::Arc, time::Duration};

use futures::future::BoxFuture;
use tokio::time::sleep;

use crate::{backoff::Backoff, handler::Handler, job::HandlerState, stats::Stats};

/// Pause after the broker cancelled the consumer.
const PAUSE_AFTER_CANCEL: Duration = Duration::from_secs(1);

/// Stops the intake while the handler is unavailable or the broker has an alarm. After a pause for
/// the handler the worker takes one job at a time until one is answered.
pub(crate) struct Throttle {
    handler: Handler,
    stats: Arc<Stats>,
    prefetch: u16,
    /// Ends when the worker may take jobs again.
    pause: Option<BoxFuture<'static, ()>>,
    /// Whether the worker takes only one job, to find out whether the handler is available.
    is_testing_handler: bool,
    /// Whether the worker takes only one job, because a message has ended the last connection.
    is_isolating: bool,
    is_broker_blocked: bool,
    backoff: Backoff,
}

impl Throttle {
    /// `prefetch` is the number of unacknowledged messages in normal operation.
    pub(crate) fn new(handler: Handler, stats: Arc<Stats>, prefetch: u16) -> Self {
        Self {
            handler,
            stats,
            prefetch,
            pause: None,
            is_testing_handler: false,
            is_isolating: false,
            is_broker_blocked: false,
            backoff: Backoff::default(),
        }
    }

    /// Number of unacknowledged messages that the worker may have now.
    pub(crate) fn prefetch(&self) -> u16 {
        if self.is_broker_blocked || self.pause.is_some() {
            0
        } else if self.is_testing_handler || self.is_isolating {
            1
        } else {
            self.prefetch
        }
    }

    /// Uses the result of a job. Results that arrive during a pause belong to earlier requests and
    /// do not end it.
    pub(crate) fn observe(&mut self, handler: HandlerState) {
        if self.pause.is_some() {
            return;
        }
        match handler {
            HandlerState::Unknown => (),
            HandlerState::Available => {
                self.is_testing_handler = false;
                self.backoff.reset();
            }
            HandlerState::Unavailable(wait) => {
                let wait = self.backoff.next().max(wait);
                let (handler, stats) = (self.handler.clone(), Arc::clone(&self.stats));
                self.is_testing_handler = true;
                self.pause = Some(Box::pin(wait_for_connection(handler, stats, wait)));
            }
        }
    }

    /// The broker counts a lost connection against all messages that the worker has. With one
    /// message at a time, only the one that ends it reaches the delivery limit.
    pub(crate) fn set_isolating(&mut self, isolating: bool) {
        self.is_isolating = isolating;
    }

    pub(crate) fn consumer_cancelled(&mut self) {
        self.pause
            .get_or_insert_with(|| Box::pin(sleep(PAUSE_AFTER_CANCEL)));
    }

    pub(crate) fn set_broker_blocked(&mut self, blocked: bool) {
        self.is_broker_blocked = blocked;
    }

    /// Waits until a pause ends. Does not return without one.
    pub(crate) async fn pause_ended(&mut self) {
        match &mut self.pause {
            Some(pause) => pause.await,
            None => std::future::pending().await,
        }
        self.pause = None;
    }
}

/// Returns when `wait` has passed and the handler accepts connections.
async fn wait_for_connection(handler: Handler, stats: Arc<Stats>, wait: Duration) {
    sleep(wait).await;
    let mut backoff = Backoff::default();
    while let Err(message) = handler.connect().await {
        stats.handler_unavailable(&message, Duration::ZERO);
        sleep(backoff.next()).await;
    }
}

#[cfg(test)]
mod tests {
    use orlop_telemetry::Health;
    use prometheus_client::registry::Registry;
    use tokio::net::TcpListener;

    use super::*;
    use crate::config::tests::settings;

    const PREFETCH: u16 = 16;

    fn throttle(handler_url: &str) -> Throttle {
        let stats = Stats::new(&mut Registry::default(), Health::default());
        let handler = Handler::new(&settings(handler_url));
        Throttle::new(handler, Arc::new(stats), PREFETCH)
    }

    #[tokio::test]
    async fn an_unavailable_handler_gets_one_job_when_it_accepts_connections_again() {
        let address = orlop_ports::free_address().unwrap();
        let mut throttle = throttle(&format!("http://{address}/jobs"));
        assert_eq!(throttle.prefetch(), PREFETCH);
        throttle.observe(HandlerState::Unavailable(Duration::ZERO));
        // The answer to an earlier request does not end the pause.
        throttle.observe(HandlerState::Available);
        assert_eq!(throttle.prefetch(), 0);
        let _listener = TcpListener::bind(address).await.unwrap();
        throttle.pause_ended().await;
        assert_eq!(throttle.prefetch(), 1);
        throttle.observe(HandlerState::Unknown);
        assert_eq!(throttle.prefetch(), 1);
        throttle.observe(HandlerState::Available);
        assert_eq!(throttle.prefetch(), PREFETCH);
    }

    #[tokio::test(start_paused = true)]
    async fn no_jobs_are_taken_during_an_alarm_and_after_a_cancelled_consumer() {
        let mut throttle = throttle("http://mailer/jobs");
        throttle.set_broker_blocked(true);
        assert_eq!(throttle.prefetch(), 0);
        throttle.set_broker_blocked(false);
        assert_eq!(throttle.prefetch(), PREFETCH);
        throttle.consumer_cancelled();
        assert_eq!(throttle.prefetch(), 0);
        throttle.pause_ended().await;
        assert_eq!(throttle.prefetch(), PREFETCH);
    }
}
