//! Settings that all clients of a Kafka cluster share.

use std::{
    fmt,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use rdkafka::{
    ClientConfig, ClientContext,
    consumer::{BaseConsumer, ConsumerContext},
    error::{KafkaError, RDKafkaErrorCode},
    message::{Header, Headers as _, OwnedHeaders, OwnedMessage},
    producer::FutureProducer,
};

/// Largest record that is published. Kafka's own limit is 1 MiB by default, and the topics of Orlop
/// allow more for dead letters, which have further headers.
pub(crate) const RECORD_BYTES_MAX: &str = "16777216";

/// Time for which an error of a client explains a failed call. librdkafka repeats an error that lasts
/// every 30 seconds.
const ERROR_VALID_FOR: Duration = Duration::from_secs(45);

/// Address and credentials of a cluster. The variables come from its binding.
#[derive(Clone, clap::Args)]
pub(crate) struct Cluster {
    /// Some nodes as host:port, separated by commas
    #[arg(long, env = "KAFKA_BROKERS")]
    brokers: String,
    /// PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
    #[arg(long, env = "KAFKA_SECURITY_PROTOCOL")]
    security_protocol: String,
    /// PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512
    #[arg(long, env = "KAFKA_SASL_MECHANISM")]
    sasl_mechanism: Option<String>,
    #[arg(long, env = "KAFKA_USERNAME")]
    username: Option<String>,
    #[arg(long, env = "KAFKA_PASSWORD", hide_env_values = true)]
    password: Option<String>,
    /// Certificates in PEM that are trusted instead of the public ones
    #[arg(long, env = "KAFKA_CA", hide_env_values = true)]
    ca: Option<String>,
}

/// It leaves out the password.
impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Kafka at {}", self.brokers)
    }
}

impl Cluster {
    /// Settings of a client. Kafka shows `name` in its logs and in the members of a group.
    pub(crate) fn config(&self, name: &str) -> ClientConfig {
        // Before the first client, this turns off OpenSSL's cleanup at the end of the process. Threads of
        // librdkafka still run then, and would crash on its freed locks.
        openssl_sys::init();
        let mut config = ClientConfig::new();
        config
            .set("client.id", name)
            .set("bootstrap.servers", &self.brokers)
            .set("security.protocol", &self.security_protocol)
            // A lost node does not answer at all, and the defaults would wait for 30 and 60 seconds.
            .set("socket.connection.setup.timeout.ms", "3000")
            .set("socket.timeout.ms", "10000")
            .set("socket.keepalive.enable", "true")
            .set("reconnect.backoff.max.ms", "1000")
            // Finds new partitions, and the new leaders of a node that was lost.
            .set("topic.metadata.refresh.interval.ms", "5000")
            .set("allow.auto.create.topics", "false");
        for (key, value) in [
            ("sasl.mechanism", &self.sasl_mechanism),
            ("sasl.username", &self.username),
            ("sasl.password", &self.password),
            ("ssl.ca.pem", &self.ca),
        ] {
            if let Some(value) = value {
                config.set(key, value);
            }
        }
        config
    }

    /// Settings of a producer whose records count as stored when all replicas in sync have them.
    pub(crate) fn producer(&self, name: &str) -> ClientConfig {
        let mut config = self.config(name);
        config
            .set("enable.idempotence", "true")
            .set("linger.ms", "1")
            .set("request.timeout.ms", "5000")
            .set("message.timeout.ms", "30000")
            .set("message.max.bytes", RECORD_BYTES_MAX)
            .set("topic.metadata.propagation.max.ms", "3000")
            // The partitioner of Java's client, so that a key has one partition for all producers.
            .set("partitioner", "murmur2_random");
        config
    }
}

pub(crate) type Producer = FutureProducer<LastError>;

/// The last error of a client's connections. A call itself only fails with a timeout, whatever the cause.
#[derive(Clone, Debug, Default)]
pub(crate) struct LastError(Arc<Mutex<Option<(Instant, BrokerError)>>>);

impl LastError {
    /// Why a call has failed.
    pub(crate) fn explain(&self, error: &KafkaError) -> BrokerError {
        // Kafka's answer needs no other explanation.
        let cause = self.recent().filter(|_| !is_answer(error));
        cause.unwrap_or_else(|| describe(error))
    }

    pub(crate) fn recent(&self) -> Option<BrokerError> {
        let last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (at, error) = last.as_ref()?;
        (at.elapsed() < ERROR_VALID_FOR).then(|| error.clone())
    }
}

impl ClientContext for LastError {
    fn error(&self, error: KafkaError, reason: &str) {
        // The first follows the error of each node, and does not name the cause. The second is no failure.
        if let Some(RDKafkaErrorCode::AllBrokersDown | RDKafkaErrorCode::PartitionEOF) =
            error.rdkafka_error_code()
        {
            return;
        }
        tracing::warn!(reason, "error of the connection to Kafka");
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *last = Some((Instant::now(), describe(&error)));
    }
}

impl ConsumerContext for LastError {}

/// Passes the waiting errors of a client to its context. They would accumulate otherwise.
pub(crate) fn take_events(client: &BaseConsumer<LastError>) {
    /// Far more than arise between two calls.
    const EVENTS_MAX: usize = 100;
    let events = std::iter::from_fn(|| client.poll(Duration::from_millis(1)));
    for error in events.take(EVENTS_MAX).filter_map(Result::err) {
        tracing::debug!(%error, "error of the Kafka client");
    }
}

/// Whether the error comes from Kafka. The library's own errors have negative numbers.
pub(crate) fn is_answer(error: &KafkaError) -> bool {
    error
        .rdkafka_error_code()
        .is_some_and(|code| code as i32 > 0)
}

/// An error without times and counters, as a status needs it.
pub(crate) fn describe(error: &KafkaError) -> BrokerError {
    use RDKafkaErrorCode as Code;
    let code = error.rdkafka_error_code();
    let kind = match code {
        Some(
            Code::Authentication
            | Code::SaslAuthenticationFailed
            | Code::TopicAuthorizationFailed
            | Code::GroupAuthorizationFailed
            | Code::ClusterAuthorizationFailed,
        ) => BrokerErrorKind::AccessRefused,
        Some(Code::UnknownTopic | Code::UnknownTopicOrPartition) => BrokerErrorKind::QueueMissing,
        Some(
            Code::AllBrokersDown
            | Code::BrokerTransportFailure
            | Code::MessageTimedOut
            | Code::OperationTimedOut
            | Code::Resolve
            | Code::SSL,
        ) => BrokerErrorKind::Unreachable,
        _ => BrokerErrorKind::Other,
    };
    let message = code.map_or_else(|| error.to_string(), |code| code.to_string());
    BrokerError { kind, message }
}

/// The last value of a header.
pub(crate) fn header<'a>(record: &'a OwnedMessage, name: &str) -> Option<&'a [u8]> {
    headers(record).filter(|it| it.key == name).last()?.value
}

pub(crate) fn headers(record: &OwnedMessage) -> impl Iterator<Item = Header<'_, &[u8]>> {
    let headers = rdkafka::Message::headers(record);
    headers.into_iter().flat_map(OwnedHeaders::iter)
}
