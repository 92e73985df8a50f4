//! Reads, stores and removes messages over AMQP.

use std::{io, net::Ipv4Addr};

use anyhow::Context as _;
use lapin::{
    BasicProperties, Channel, Confirmation, Connection, ConnectionProperties,
    options::{
        BasicGetOptions, BasicNackOptions, BasicPublishOptions, ConfirmSelectOptions,
        QueueDeclareOptions,
    },
    tcp::OwnedTLSConfig,
    types::{FieldTable, ShortString},
    uri::{AMQPAuthority, AMQPQueryString, AMQPScheme, AMQPUri, AMQPUserInfo},
};
use orlop_contract::queue::{ADMIN_USER, AMQP_PORT, VHOST};
use orlop_crds::BindingReference;
use tokio::{
    io::{AsyncRead, AsyncWrite, copy_bidirectional},
    net::TcpListener,
};

use super::{broker::Broker, message::Message};
use crate::{
    cluster::Cluster,
    forward::{self, step},
};

/// Interval of heartbeats. A load balancer in front of the API server may close a connection on which nothing is
/// sent, for example while a user reads a question.
const HEARTBEAT_SECS: u16 = 10;

/// A connection to a broker. Messages that are not removed return to their queue when it ends.
pub(super) struct Session {
    connection: Connection,
    channel: Channel,
    pub(super) user: String,
}

/// Answer of the broker to a published message.
pub(super) enum Published {
    /// The message is in its queue, on disk.
    Stored,
    NoQueue,
    /// The queue is full or not available.
    Refused,
}

/// The address of a node of the broker, through a local port.
async fn forwarded(broker: &Broker, cluster: &Cluster) -> anyhow::Result<AMQPUri> {
    let password = broker.password(cluster).await?;
    let stream = broker.forward(AMQP_PORT, cluster).await?;
    let port = open_local_port(stream).await;
    Ok(AMQPUri {
        scheme: AMQPScheme::AMQP,
        authority: AMQPAuthority {
            userinfo: AMQPUserInfo {
                username: ADMIN_USER.to_owned(),
                password,
            },
            host: Ipv4Addr::LOCALHOST.to_string(),
            port: port.context("failed to open a local port")?,
        },
        vhost: VHOST.to_owned(),
        query: AMQPQueryString::default(),
    })
}

impl Session {
    /// An external broker must be reachable from this machine.
    pub(super) async fn open(broker: &Broker, cluster: &Cluster) -> anyhow::Result<Self> {
        let mut tls = OwnedTLSConfig::default();
        let mut uri = if broker.is_external {
            let binding = BindingReference::of(&broker.name).name;
            tls.cert_chain = forward::optional_key(&binding, "ca.crt", cluster).await?;
            let uri = forward::secret(&binding, "uri", cluster)
                .await?
                .parse()
                .ok();
            uri.with_context(|| format!("the Secret {binding} has no valid uri"))?
        } else {
            forwarded(broker, cluster).await?
        };
        uri.query.heartbeat = Some(HEARTBEAT_SECS);
        let user = uri.authority.userinfo.username.clone();
        let properties = ConnectionProperties::default().with_connection_name("orlop queue".into());
        let what = "connect to the broker";
        let runtime = lapin::runtime::default_runtime()?;
        let connection = Connection::connect_uri_with_config(uri, properties, tls, runtime);
        let connection = step(what, connection).await?;
        let channel = step(what, connection.create_channel()).await?;
        let confirms = channel.confirm_select(ConfirmSelectOptions::default());
        step(what, confirms).await?;
        Ok(Self {
            connection,
            channel,
            user,
        })
    }

    /// Returns the number of messages that wait in the queue.
    pub(super) async fn waiting(&self, queue: &str) -> anyhow::Result<u32> {
        let options = QueueDeclareOptions {
            passive: true,
            ..QueueDeclareOptions::default()
        };
        let declared =
            self.channel
                .queue_declare(queue_name(queue)?, options, FieldTable::default());
        let declared = step(&format!("find the queue '{queue}'"), declared).await?;
        Ok(declared.message_count())
    }

    /// Like [`Self::waiting`], but `None` for a queue that does not exist.
    pub(super) async fn waiting_if_exists(&mut self, queue: &str) -> anyhow::Result<Option<u32>> {
        match self.waiting(queue).await {
            Ok(count) => Ok(Some(count)),
            // The broker closes only the channel if the queue is missing.
            Err(_)
                if self.connection.status().connected() && !self.channel.status().connected() =>
            {
                self.channel = step("open a channel", self.connection.create_channel()).await?;
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Returns the next waiting message.
    pub(super) async fn get(&self, queue: &str) -> anyhow::Result<Option<Message>> {
        let options = BasicGetOptions::default();
        let message = self.channel.basic_get(queue_name(queue)?, options);
        let message = step("read a message", message).await?;
        Ok(message.map(|message| message.delivery.into()))
    }

    pub(super) async fn publish(
        &self,
        queue: &str,
        body: &[u8],
        properties: BasicProperties,
    ) -> anyhow::Result<Published> {
        let queue = queue_name(queue)?;
        // The broker returns a mandatory message if no queue has this name.
        let options = BasicPublishOptions {
            mandatory: true,
            ..BasicPublishOptions::default()
        };
        let exchange = ShortString::default();
        let confirmation = async {
            self.channel
                .basic_publish(exchange, queue, options, body, properties)
                .await?
                .await
        };
        Ok(match step("store a message", confirmation).await? {
            Confirmation::Ack(None) => Published::Stored,
            Confirmation::Ack(Some(_)) => Published::NoQueue,
            Confirmation::Nack(_) | Confirmation::NotRequested => Published::Refused,
        })
    }

    /// Returns all messages that were read and not removed to their queue.
    pub(super) async fn return_all(&self) -> anyhow::Result<()> {
        let options = BasicNackOptions {
            multiple: true,
            requeue: true,
        };
        // Without the tag of a message, `multiple` means all.
        step("return messages", self.channel.basic_nack(0, options)).await
    }

    /// Ends the connection. The broker has processed all removals when this returns.
    pub(super) async fn close(&self) -> anyhow::Result<()> {
        /// AMQP 0-9-1, section 1.2: success.
        const REPLY_SUCCESS: u16 = 200;
        let closed = self.connection.close(REPLY_SUCCESS, ShortString::default());
        step("end the connection to the broker", closed).await
    }
}

/// # Errors
/// If the name is longer than AMQP allows.
fn queue_name(name: &str) -> anyhow::Result<ShortString> {
    ShortString::try_new(name).with_context(|| format!("'{name}' is not the name of a queue"))
}

/// Passes one local TCP connection on to `remote`, because the AMQP client accepts no other stream.
/// Returns the local port.
async fn open_local_port(
    mut remote: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> io::Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let port = listener.local_addr()?.port();
    // The client reports an error of the connection.
    tokio::spawn(async move {
        let (mut local, _) = listener.accept().await?;
        drop(listener);
        copy_bidirectional(&mut local, &mut remote).await
    });
    Ok(port)
}
