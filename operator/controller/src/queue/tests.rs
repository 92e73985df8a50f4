use std::sync::Arc;

use tokio::time::{advance, timeout};

use super::*;

fn queue() -> Queue {
    Queue::new("test", &Metrics::new())
}

fn key(name: &str) -> ObjectKey {
    ObjectKey::new("test", name)
}

/// The next key, without waiting.
async fn next_now(queue: &Queue) -> Option<ObjectKey> {
    timeout(Duration::ZERO, queue.next()).await.ok().flatten()
}

#[tokio::test(start_paused = true)]
async fn a_key_that_is_added_twice_gets_one_pass() {
    let queue = queue();
    queue.add(key("a"));
    queue.add(key("a"));
    assert_eq!(next_now(&queue).await, Some(key("a")));
    queue.done(&key("a"));
    assert_eq!(next_now(&queue).await, None);
    assert_eq!(queue.metrics.adds.get(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_key_that_is_added_during_its_pass_gets_another_pass_afterwards() {
    let queue = queue();
    queue.add(key("a"));
    assert_eq!(next_now(&queue).await, Some(key("a")));
    queue.add(key("a"));
    assert_eq!(next_now(&queue).await, None);
    queue.done(&key("a"));
    assert_eq!(next_now(&queue).await, Some(key("a")));
    queue.done(&key("a"));
    assert_eq!(next_now(&queue).await, None);
}

#[tokio::test(start_paused = true)]
async fn the_earliest_of_several_times_counts() {
    let queue = queue();
    let start = Instant::now();
    for seconds in [9, 3, 6] {
        queue.add_at(
            key("a"),
            start + Duration::from_secs(seconds),
            Urgency::Prompt,
        );
    }
    assert_eq!(queue.next().await, Some(key("a")));
    assert_eq!(start.elapsed().as_secs(), 3);
    queue.done(&key("a"));
    advance(Duration::from_mins(1)).await;
    assert_eq!(next_now(&queue).await, None);
}

#[tokio::test(start_paused = true)]
async fn an_added_key_does_not_wait_for_its_timer() {
    let queue = queue();
    queue.add_at(
        key("a"),
        Instant::now() + Duration::from_secs(30),
        Urgency::Routine,
    );
    queue.add(key("a"));
    assert_eq!(next_now(&queue).await, Some(key("a")));
    queue.done(&key("a"));
    advance(Duration::from_mins(1)).await;
    assert_eq!(next_now(&queue).await, None);
}

#[tokio::test(start_paused = true)]
async fn a_failing_key_does_not_delay_the_others() {
    let queue = queue();
    queue.add(key("failing"));
    for _ in 0..10 {
        assert_eq!(queue.next().await, Some(key("failing")));
        queue.retry(key("failing"));
        queue.done(&key("failing"));
    }
    let start = Instant::now();
    for name in ["a", "b", "c"] {
        queue.add(key(name));
    }
    for name in ["a", "b", "c"] {
        assert_eq!(queue.next().await, Some(key(name)));
        queue.done(&key(name));
    }
    assert_eq!(start.elapsed(), Duration::ZERO);
    assert_eq!(queue.metrics.retries.get(), 10);
}

#[tokio::test(start_paused = true)]
async fn news_go_before_routine_timers_and_before_an_object_that_keeps_failing() {
    let queue = queue();
    queue.add(key("failing"));
    for _ in 0..=PROMPT_RETRIES {
        assert_eq!(queue.next().await, Some(key("failing")));
        queue.retry(key("failing"));
        queue.done(&key("failing"));
    }
    queue.add_at(key("routine"), Instant::now(), Urgency::Routine);
    queue.add_at(
        key("deadline"),
        Instant::now() + LONGEST_RETRY,
        Urgency::Prompt,
    );
    advance(LONGEST_RETRY).await;
    let mut order = Vec::new();
    while let Some(key) = next_now(&queue).await {
        order.push(key.name);
    }
    assert_eq!(order, ["deadline", "routine", "failing"]);
}

#[tokio::test(start_paused = true)]
async fn a_success_resets_the_retry_delay() {
    let queue = queue();
    queue.add(key("a"));
    for _ in 0..20 {
        assert_eq!(queue.next().await, Some(key("a")));
        queue.retry(key("a"));
        queue.done(&key("a"));
    }
    assert_eq!(queue.next().await, Some(key("a")));
    queue.reset_retries(&key("a"));
    queue.retry(key("a"));
    queue.done(&key("a"));
    let start = Instant::now();
    assert_eq!(queue.next().await, Some(key("a")));
    assert!(start.elapsed() <= SHORTEST_RETRY);
}

#[tokio::test(start_paused = true)]
async fn an_added_key_wakes_the_waiting_task() {
    let queue = Arc::new(queue());
    let waiting = tokio::spawn({
        let queue = Arc::clone(&queue);
        async move { queue.next().await }
    });
    tokio::task::yield_now().await;
    queue.add(key("a"));
    assert_eq!(waiting.await.unwrap(), Some(key("a")));
}

#[tokio::test(start_paused = true)]
async fn a_closed_queue_returns_no_key() {
    let queue = queue();
    queue.add(key("a"));
    queue.close();
    assert_eq!(queue.next().await, None);
}

#[tokio::test(start_paused = true)]
async fn the_snapshot_contains_depth_and_ages() {
    let queue = queue();
    for name in ["a", "b", "c"] {
        queue.add(key(name));
    }
    queue.next().await;
    advance(Duration::from_secs(2)).await;
    queue.next().await;
    advance(Duration::from_secs(1)).await;
    let expected = Snapshot {
        depth: 1,
        unfinished: Duration::from_secs(4),
        longest: Duration::from_secs(3),
    };
    assert_eq!(queue.snapshot(), expected);
}

#[test]
fn retry_delays_double_up_to_a_limit_and_vary_by_a_fifth() {
    assert_eq!(delay(1, 0.0), Duration::from_millis(50));
    assert_eq!(delay(4, 0.0), Duration::from_millis(400));
    assert_eq!(delay(4, 1.0), Duration::from_millis(320));
    assert_eq!(delay(u32::MAX, 0.0), LONGEST_RETRY);
}
