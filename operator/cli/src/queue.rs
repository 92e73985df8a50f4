//! `orlop queue`: lists queues, shows their messages, and puts failed jobs back.

mod amqp;
mod broker;
mod kafka;
mod libraries;
mod list;
mod management;
mod message;

use std::{collections::BTreeMap, io::IsTerminal as _, num::NonZeroU32};

use anyhow::{Context as _, anyhow, bail};
use orlop_contract::{kafka::Purpose, queue::dead};
use serde::Serialize;

use self::{
    amqp::{Published, Session},
    broker::Broker,
    message::{Message, View},
};
use crate::{
    Failure,
    args::{Connection, Messages, Peek, Purge, Queue, Requeue},
    cluster::Cluster,
    output,
};

pub(crate) async fn run(verb: &Queue, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect_for_sessions(connection).await?;
    match verb {
        Queue::List(args) => list::run(args, &cluster).await,
        Queue::Peek(args) => peek(args, &cluster).await,
        Queue::Requeue(args) => requeue(args, &cluster).await,
        Queue::Purge(args) => purge(args, &cluster).await,
    }
}

async fn peek(args: &Peek, cluster: &Cluster) -> Result<(), Failure> {
    let (broker, queue) = broker::find(&args.messages.queue, cluster).await?;
    let mut views: Vec<View> = Vec::new();
    if broker.is_kafka {
        views = kafka::peek(&broker, (&queue, &args.messages), args.limit, cluster).await?;
    } else {
        let session = Session::open(&broker, cluster).await?;
        let show = async |message: &Message| {
            views.push(message.view());
            Ok(())
        };
        visit(&session, &queue, &args.messages, args.limit, show).await?;
        session.close().await?;
    }
    match args.messages.output {
        Some(format) => output::print_value(&Items { items: &views }, format)?,
        None if views.is_empty() => output::print(&format!("no such message in {queue}\n"))?,
        None => output::print(&views.iter().map(View::to_string).collect::<String>())?,
    }
    Ok(())
}

#[derive(Serialize)]
struct Items<'a> {
    items: &'a [View],
}

/// Result of `orlop queue requeue`.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Requeued {
    queue: String,
    moved: u32,
    /// Messages that stay, by the name of their queue, which does not exist.
    without_queue: BTreeMap<String, u32>,
    /// Records of a Kafka that stay, because their topic refuses their size.
    #[serde(skip_serializing_if = "Option::is_none")]
    too_large: Option<NonZeroU32>,
}

/// Stores each message in its old queue before it removes it from the dead-letter queue. So an
/// interruption can repeat a message, but cannot lose one.
async fn requeue(args: &Requeue, cluster: &Cluster) -> Result<(), Failure> {
    let (broker, queue) = broker::find(&args.messages.queue, cluster).await?;
    let queue = dead_letter_queue(&queue);
    let limit = args.limit.unwrap_or(u32::MAX);
    let result = if broker.is_kafka {
        let to = broker::owner(&queue).to_owned();
        let groups = broker
            .groups(cluster)
            .await?
            .remove(&to)
            .unwrap_or_default();
        let purpose = Purpose::Requeue { to, groups };
        let removal =
            kafka::remove(&broker, (&queue, &args.messages), (purpose, limit), cluster).await?;
        Requeued {
            moved: removal.removed,
            too_large: NonZeroU32::new(removal.too_large),
            queue: queue.clone(),
            without_queue: BTreeMap::new(),
        }
    } else {
        requeue_messages(&broker, (&queue, &args.messages), limit, cluster).await?
    };
    match args.messages.output {
        Some(format) => output::print_value(&result, format)?,
        None => output::print(&format!("moved {} messages out of {queue}\n", result.moved))?,
    }
    if let Some(count) = result.too_large {
        return Err(Failure::Error(anyhow!(
            "{count} messages stay in {queue}, because they are too large for their topic. Raise its `max.message.bytes`, or purge them"
        )));
    }
    if result.without_queue.is_empty() {
        return Ok(());
    }
    let names = result.without_queue.keys().cloned().collect::<Vec<_>>();
    let count: u32 = result.without_queue.values().sum();
    Err(Failure::Error(anyhow!(
        "{count} messages stay in {queue}, because their queue does not exist: {}. Declare the queue, then try again",
        names.join(", ")
    )))
}

async fn requeue_messages(
    broker: &Broker,
    (queue, messages): (&str, &Messages),
    limit: u32,
    cluster: &Cluster,
) -> anyhow::Result<Requeued> {
    let session = Session::open(broker, cluster).await?;
    let mut result = Requeued {
        queue: queue.to_owned(),
        ..Requeued::default()
    };
    let visited = visit(&session, queue, messages, limit, async |message| {
        let origin = message.origin(queue);
        match session
            .publish(&origin, message.body(), message.for_requeue(&session.user))
            .await?
        {
            Published::Stored => {
                message.remove().await?;
                result.moved += 1;
            }
            Published::NoQueue => *result.without_queue.entry(origin).or_default() += 1,
            Published::Refused => bail!("queue '{origin}' accepts no more messages"),
        }
        Ok(())
    });
    let ended = match visited.await {
        Ok(_) => session.close().await,
        Err(error) => Err(error),
    };
    ended.with_context(|| format!("stopped after {} messages were moved", result.moved))?;
    Ok(result)
}

/// Returns the dead-letter queue of a queue, or the queue itself if it is one.
fn dead_letter_queue(queue: &str) -> String {
    match message::without_dead_suffix(queue) {
        Some(_) => queue.to_owned(),
        None => dead(queue),
    }
}

/// Result of `orlop queue purge`.
#[derive(Serialize)]
struct Purged<'a> {
    queue: &'a str,
    deleted: u32,
}

async fn purge(args: &Purge, cluster: &Cluster) -> Result<(), Failure> {
    let (broker, queue) = broker::find(&args.messages.queue, cluster).await?;
    if !args.yes && !std::io::stdin().is_terminal() {
        let message = "`--yes` is required to delete messages without a terminal";
        return Err(Failure::Unfit(message.to_owned()));
    }
    let session = if broker.is_kafka {
        None
    } else {
        Some(Session::open(&broker, cluster).await?)
    };
    if !args.yes {
        let waiting = match &session {
            Some(session) => session.waiting(&queue).await?,
            None => kafka::records(&broker, &queue, cluster).await?,
        };
        let which = match &args.messages.filter {
            Some(text) => format!("messages with '{text}' from"),
            None => "messages from".to_owned(),
        };
        if !crate::terminal::is_confirmed(&format!("Delete {which} {queue}, which has {waiting}?"))?
        {
            if let Some(session) = session {
                session.close().await?;
            }
            return Ok(());
        }
    }
    let (limit, messages) = (
        args.limit.unwrap_or(u32::MAX),
        (queue.as_str(), &args.messages),
    );
    let deleted = match session {
        Some(session) => delete_messages(&session, messages, limit).await?,
        None => {
            kafka::remove(&broker, messages, (Purpose::Delete, limit), cluster)
                .await?
                .removed
        }
    };
    let queue = queue.as_str();
    match args.messages.output {
        Some(format) => output::print_value(&Purged { queue, deleted }, format)?,
        None => output::print(&format!("deleted {deleted} messages from {queue}\n"))?,
    }
    Ok(())
}

async fn delete_messages(
    session: &Session,
    (queue, messages): (&str, &Messages),
    limit: u32,
) -> anyhow::Result<u32> {
    let mut deleted = 0;
    let visited = visit(session, queue, messages, limit, async |message| {
        message.remove().await?;
        deleted += 1;
        Ok(())
    });
    let ended = match visited.await {
        Ok(_) => session.close().await,
        Err(error) => Err(error),
    };
    ended.with_context(|| format!("stopped after {deleted} messages were deleted"))?;
    Ok(deleted)
}

/// Passes matching messages to `handle`, at most `limit`, and returns all messages to the queue that
/// `handle` has not removed. Looks at no more messages than wait at the beginning.
async fn visit(
    session: &Session,
    queue: &str,
    messages: &Messages,
    limit: u32,
    mut handle: impl AsyncFnMut(&Message) -> anyhow::Result<()>,
) -> anyhow::Result<u32> {
    let filter = messages.filter.as_deref().unwrap_or_default();
    let mut handled = 0;
    for _ in 0..session.waiting(queue).await? {
        if handled >= limit {
            break;
        }
        let Some(message) = session.get(queue).await? else {
            break;
        };
        if message.contains(filter) {
            handle(&message).await?;
            handled += 1;
        }
    }
    session.return_all().await?;
    Ok(handled)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_and_its_dead_letter_queue_mean_the_same_dead_letters() {
        assert_eq!(dead_letter_queue("emails"), "emails.dead");
        assert_eq!(dead_letter_queue("emails.dead"), "emails.dead");
    }
}
