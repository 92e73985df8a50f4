//! Finds a broker and opens connections to it through the Kubernetes API.

use std::collections::BTreeMap;

use anyhow::{Context as _, anyhow};
use orlop_contract::kafka::{AGENT_ROLE, TOKEN_KEY};
use orlop_plan::Kind;
use tokio::io::{AsyncRead, AsyncWrite};

use super::message::without_dead_suffix;
use crate::{
    Failure,
    cluster::Cluster,
    forward,
    object::{AnyObject, StoredObject},
};

/// Key of the administrator's password in the Secret [`auth_secret`].
const ADMIN_PASSWORD: &str = "admin-password";

/// A BrokerTier with the names of its declared queues or topics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Broker {
    pub(super) name: String,
    pub(super) application: Option<String>,
    pub(super) queues: Vec<String>,
    pub(super) is_kafka: bool,
    pub(super) is_external: bool,
}

/// Name of the Secret with the credentials of a broker.
fn auth_secret(broker: &str) -> String {
    format!("{broker}-auth")
}

/// Returns the brokers of the namespace.
pub(super) async fn all(cluster: &Cluster) -> anyhow::Result<Vec<Broker>> {
    let objects = forward::step("find the brokers", cluster.labelled("BrokerTier", "")).await?;
    Ok(objects.iter().filter_map(Broker::new).collect())
}

/// Finds the broker of a queue. `text` is `QUEUE` or `BROKER/QUEUE`. Returns the name of the queue too.
pub(super) async fn find(text: &str, cluster: &Cluster) -> Result<(Broker, String), Failure> {
    let brokers = all(cluster).await?;
    if brokers.is_empty() {
        return Err(Failure::Error(anyhow!(
            "there is no BrokerTier in the namespace {}",
            cluster.namespace()
        )));
    }
    choose(brokers, text).map_err(Failure::Unfit)
}

/// Without the name of a broker, chooses the only one, or the only one that declares the queue.
fn choose(mut brokers: Vec<Broker>, text: &str) -> Result<(Broker, String), String> {
    let known: Vec<_> = brokers.iter().map(|broker| broker.name.clone()).collect();
    let (name, queue) = match text.split_once('/') {
        Some((name, queue)) => (Some(name), queue),
        None => (None, text),
    };
    if let Some(name) = name {
        brokers.retain(|broker| broker.name == name);
    } else if brokers.len() > 1 {
        brokers.retain(|broker| broker.declares(queue));
    }
    match (brokers.pop(), brokers.is_empty(), name) {
        (Some(broker), true, _) => Ok((broker, queue.to_owned())),
        (_, _, Some(name)) => Err(format!(
            "there is no BrokerTier '{name}'; there are {}",
            known.join(", ")
        )),
        _ => {
            let names = known.iter().map(|name| format!("{name}/{queue}"));
            let names = names.collect::<Vec<_>>().join(" or ");
            Err(format!("'{queue}' can be on several brokers: use {names}"))
        }
    }
}

/// The queue to which a retry or dead-letter queue belongs, or else the queue itself.
pub(super) fn owner(queue: &str) -> &str {
    let of_retries = || Some(queue.rsplit_once(".retry.")?.0);
    without_dead_suffix(queue)
        .or_else(of_retries)
        .unwrap_or(queue)
}

impl Broker {
    fn new(object: &StoredObject) -> Option<Self> {
        let AnyObject::BrokerTier(tier) = &object.object else {
            return None;
        };
        let queues = tier.spec.queues().iter().map(|it| it.name.clone());
        let topics = tier.spec.topics().iter().map(|it| it.name.clone());
        Some(Self {
            name: tier.metadata.name.clone().unwrap_or_default(),
            application: object.report().application,
            queues: queues.chain(topics).collect(),
            is_kafka: tier.spec.kafka.is_some(),
            is_external: tier.spec.external.is_some(),
        })
    }

    /// Whether the queue, or the queue to which this retry or dead-letter queue belongs, is declared.
    pub(super) fn declares(&self, queue: &str) -> bool {
        self.queues.iter().any(|name| name == owner(queue))
    }

    /// The consumer groups of the worker pools, by the topic that they read.
    pub(super) async fn groups(
        &self,
        cluster: &Cluster,
    ) -> anyhow::Result<BTreeMap<String, Vec<String>>> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for stored in forward::step("find the pools", cluster.labelled("WorkerPool", "")).await? {
            if let AnyObject::WorkerPool(pool) = &stored.object
                && let Some((source, group)) = pool.kafka_group()
                && source.broker == self.name
            {
                groups
                    .entry(source.topic.clone())
                    .or_default()
                    .push(group.to_owned());
            }
        }
        Ok(groups)
    }

    /// Returns the password of RabbitMQ's administrator, or the token of Kafka's agent.
    pub(super) async fn password(&self, cluster: &Cluster) -> anyhow::Result<String> {
        let key = if self.is_kafka {
            TOKEN_KEY
        } else {
            ADMIN_PASSWORD
        };
        forward::secret(&auth_secret(&self.name), key, cluster).await
    }

    /// Opens a connection to a port of a ready node, or for Kafka of a ready agent.
    pub(super) async fn forward(
        &self,
        port: u16,
        cluster: &Cluster,
    ) -> anyhow::Result<impl AsyncRead + AsyncWrite + Unpin + Send + use<>> {
        let role = self.is_kafka.then_some(AGENT_ROLE);
        let selector = forward::selector(Kind::BrokerTier, &self.name, role);
        let ready = forward::ready_pods(&selector, cluster).await?;
        let ready = ready.first().with_context(|| {
            format!(
                "no node of BrokerTier/{name} is ready: `orlop why {name}` says why",
                name = self.name
            )
        })?;
        forward::connect(ready, port, cluster).await
    }
}

#[cfg(test)]
mod tests {
    use orlop_crds::BrokerTier;
    use orlop_plan::{Images, Settings};
    use serde_json::json;

    use super::*;
    use crate::render;

    fn broker(name: &str, queues: &[&str]) -> Broker {
        Broker {
            name: name.to_owned(),
            application: None,
            queues: queues.iter().map(|queue| (*queue).to_owned()).collect(),
            is_kafka: false,
            is_external: false,
        }
    }

    #[test]
    fn a_queue_is_found_on_the_broker_that_declares_it() {
        let brokers = || vec![broker("shop-mq", &["emails"]), broker("bus", &["events"])];
        let chosen = |brokers, text: &str| {
            let chosen: Result<(Broker, String), String> = choose(brokers, text);
            chosen.map(|(broker, queue)| format!("{} {queue}", broker.name))
        };
        for (text, expected) in [
            ("emails", "shop-mq emails"),
            ("emails.dead", "shop-mq emails.dead"),
            ("events", "bus events"),
            ("bus/old", "bus old"),
        ] {
            assert_eq!(chosen(brokers(), text).as_deref(), Ok(expected));
        }
        let only = vec![broker("bus", &[])];
        assert_eq!(chosen(only, "old").as_deref(), Ok("bus old"));
        let message = chosen(brokers(), "old").unwrap_err();
        assert!(message.contains("use shop-mq/old or bus/old"), "{message}");
        let message = chosen(brokers(), "mq/old").unwrap_err();
        assert!(message.contains("there are shop-mq, bus"), "{message}");
    }

    #[test]
    fn the_operator_stores_the_password_where_this_program_reads_it() {
        let tier: BrokerTier = serde_json::from_value(json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "BrokerTier",
            "metadata": {"name": "bus"},
            "spec": {"rabbitmq": {}},
        }))
        .unwrap();
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: Images::of("orlop.dev", "1"),
        };
        let namespace = render::Namespace {
            name: "test",
            values: Vec::new(),
        };
        let objects = render::first_writes(&tier, &namespace, &settings).unwrap();
        let mut objects = objects.iter().map(|object| object.to_value().unwrap());
        let secret = objects.find(|object| object["metadata"]["name"] == auth_secret("bus"));
        assert!(secret.unwrap()["data"][ADMIN_PASSWORD].is_string());
    }
}
