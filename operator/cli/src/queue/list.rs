//! `orlop queue list`: lists queues with their numbers of messages.

use std::collections::BTreeSet;

use anyhow::anyhow;
use futures::future::join_all;
use serde::Serialize;

use super::{
    broker::{self, Broker, owner},
    kafka,
    libraries::{self, Pool},
    management::{self, ExistingQueue},
    message::without_dead_suffix,
};
use crate::{
    Failure,
    args::QueueList,
    cluster::Cluster,
    output,
    terminal::{Cell, Level, Style},
};

pub(super) async fn run(args: &QueueList, cluster: &Cluster) -> Result<(), Failure> {
    let mut brokers = broker::all(cluster).await?;
    if let Some(app) = &args.app {
        brokers.retain(|broker| broker.name == *app || broker.application.as_ref() == Some(app));
    }
    let pools = libraries::pools(args.app.as_ref(), cluster).await;
    // The queues of a RabbitMQ need no permission to list pools.
    let pools = pools.inspect_err(Failure::warn).unwrap_or_default();
    if brokers.is_empty() && pools.is_empty() {
        let owner = args.app.as_ref().map(|app| format!(" of '{app}'"));
        return Err(Failure::Error(anyhow!(
            "there is no BrokerTier{} in the namespace {}, and no pool on a cache or a database",
            owner.unwrap_or_default(),
            cluster.namespace()
        )));
    }
    let mut queues = Vec::new();
    for broker in &brokers {
        let existing = if broker.is_kafka {
            kafka::topics(broker, cluster).await?
        } else {
            management::queues(broker, cluster).await?
        };
        queues.extend(describe(broker, &existing));
    }
    queues.extend(
        join_all(pools.iter().map(|pool| of_pool(pool, cluster)))
            .await
            .concat(),
    );
    match args.output {
        Some(format) => output::print_value(&Items { items: &queues }, format)?,
        None => output::print(&table(&queues, Style::of(&std::io::stdout())))?,
    }
    Ok(())
}

/// A server that does not answer hides no queue of another one.
async fn of_pool(pool: &Pool, cluster: &Cluster) -> Vec<ListedQueue> {
    let counts = pool
        .count(cluster)
        .await
        .inspect_err(Failure::warn)
        .unwrap_or_default();
    let listed = pool.queues().into_iter().enumerate().map(|(index, queue)| {
        let count = counts.get(index).filter(|count| count.exists);
        ListedQueue {
            broker: pool.tier.clone(),
            queue,
            content: QueueContent::Jobs,
            declared: true,
            ready: count.map(|count| count.waiting),
            unacknowledged: count.map(|count| count.running),
        }
    });
    listed.collect()
}

#[derive(Serialize)]
struct Items<'a> {
    items: &'a [ListedQueue],
}

/// A queue with its numbers of messages. `None` if the queue does not exist on the broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct ListedQueue {
    broker: String,
    queue: String,
    content: QueueContent,
    /// Whether the queue, or the one to which it belongs, is declared.
    declared: bool,
    ready: Option<u64>,
    unacknowledged: Option<u64>,
}

/// Kind of the messages in a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum QueueContent {
    Jobs,
    /// Failed jobs that wait for their next attempt.
    Retries,
    /// Jobs that failed in all attempts.
    DeadLetters,
}

impl QueueContent {
    fn of(queue: &str) -> Self {
        if without_dead_suffix(queue).is_some() {
            Self::DeadLetters
        } else if owner(queue) != queue {
            Self::Retries
        } else {
            Self::Jobs
        }
    }

    const fn as_str(self) -> &'static str {
        match self {
            Self::Jobs => "jobs",
            Self::Retries => "retries",
            Self::DeadLetters => "dead letters",
        }
    }
}

/// Returns the declared queues, the queues that belong to them, and other queues with messages.
fn describe(broker: &Broker, existing: &[ExistingQueue]) -> Vec<ListedQueue> {
    let names: BTreeSet<_> = existing.iter().map(|queue| queue.name.clone()).collect();
    let missing = broker.queues.iter().filter(|name| !names.contains(*name));
    let missing = missing.map(|name| ExistingQueue {
        name: name.clone(),
        ready: None,
        unacknowledged: None,
    });
    let mut queues: Vec<_> = existing
        .iter()
        .cloned()
        .chain(missing)
        .map(|queue| ListedQueue {
            broker: broker.name.clone(),
            content: QueueContent::of(&queue.name),
            declared: broker.declares(&queue.name),
            queue: queue.name,
            ready: queue.ready,
            unacknowledged: queue.unacknowledged,
        })
        .filter(|queue| queue.declared || queue.has_messages())
        .collect();
    queues.sort_by(|a, b| a.order().cmp(&b.order()));
    queues
}

impl ListedQueue {
    fn has_messages(&self) -> bool {
        self.ready > Some(0) || self.unacknowledged > Some(0)
    }

    /// Queues that belong together follow each other.
    fn order(&self) -> (&str, QueueContent, &str) {
        (owner(&self.queue), self.content, &self.queue)
    }
}

fn table(queues: &[ListedQueue], style: Style) -> String {
    if queues.is_empty() {
        return "there are no queues\n".to_owned();
    }
    let count = |count: Option<u64>| count.map_or_else(|| "-".to_owned(), |it| it.to_string());
    let rows: Vec<_> = queues
        .iter()
        .map(|queue| {
            let needs_action = !queue.declared || queue.content == QueueContent::DeadLetters;
            let level = if needs_action && queue.has_messages() {
                Level::Bad
            } else {
                Level::Plain
            };
            let note = if queue.declared { "" } else { ", not declared" };
            vec![
                Cell::plain(&queue.broker),
                Cell::plain(&queue.queue),
                Cell::new(count(queue.ready), level),
                Cell::plain(count(queue.unacknowledged)),
                Cell::plain(format!("{}{note}", queue.content.as_str())),
            ]
        })
        .collect();
    style.table(&["BROKER", "QUEUE", "READY", "UNACKED", "CONTENT"], &rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn declared_queues_and_others_with_messages_are_listed_with_their_numbers() {
        let broker = Broker {
            name: "shop-mq".to_owned(),
            application: Some("shop".to_owned()),
            queues: vec!["letters".to_owned(), "emails".to_owned()],
            is_kafka: false,
            is_external: false,
        };
        let existing = [
            ("emails.dead", 5),
            ("emails", 1),
            ("emails.retry.2", 0),
            ("emails.retry.1", 2),
            ("old", 3),
            ("empty", 0),
        ];
        let existing = existing.map(|(name, ready)| ExistingQueue {
            name: name.to_owned(),
            ready: Some(ready),
            unacknowledged: Some(0),
        });
        assert_eq!(
            table(&describe(&broker, &existing), Style::PLAIN),
            "\
BROKER   QUEUE           READY  UNACKED  CONTENT
shop-mq  emails          1      0        jobs
shop-mq  emails.retry.1  2      0        retries
shop-mq  emails.retry.2  0      0        retries
shop-mq  emails.dead     5      0        dead letters
shop-mq  letters         -      -        jobs
shop-mq  old             3      0        jobs, not declared
"
        );
    }
}
