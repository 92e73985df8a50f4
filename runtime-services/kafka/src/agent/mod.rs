//! The agent of a broker: an HTTP server that the operator and `orlop` use instead of a Kafka client.
//! [`orlop_contract::kafka`] describes its calls. It keeps no state, so a broker can have several.

mod groups;
mod records;
mod topics;

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Json, Router,
    extract::{Request, State},
    http::{StatusCode, header::AUTHORIZATION},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::post,
};
use orlop_contract::{
    kafka::{self, AGENT_PORT, Declare, StateRequest, TOKEN_VARIABLE, Visit, Visited},
    worker::{BrokerError, BrokerErrorKind},
};
use orlop_telemetry::{Health, Server, build, logs};
use prometheus_client::registry::Registry;
use rdkafka::{
    Offset, TopicPartitionList,
    admin::{AdminClient, AdminOptions},
    consumer::{BaseConsumer, Consumer as _},
    error::{KafkaError, KafkaResult},
    metadata::Metadata,
    topic_partition_list::TopicPartitionListElem,
};
use sha2::{Digest as _, Sha256};
use tokio::{runtime::Handle, sync::Semaphore};
use tokio_util::sync::CancellationToken;

use self::groups::Groups;
use crate::{
    client::{Cluster, LastError, take_events},
    replaceable::Replaceable,
};

/// Time limit of one question to Kafka. The operator asks again every second.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Time limit of a change.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(8);
/// Calls that run at the same time. Each has a thread, which cannot be interrupted.
const CALLS_MAX: usize = 64;

// Does not implement Debug because of the token.
#[derive(clap::Args)]
pub(crate) struct Args {
    /// Address of the calls, of health and of metrics
    #[arg(long, default_value_t = orlop_telemetry::any_address(AGENT_PORT))]
    listen: SocketAddr,
    /// Bearer token that each call must have
    #[arg(long, env = TOKEN_VARIABLE, hide_env_values = true)]
    token: String,
    /// Format of the log
    #[arg(long, value_enum, default_value_t = logs::Format::Json)]
    pub(crate) log_format: logs::Format,
    /// Filter of the log
    #[arg(long, env = "ORLOP_LOG", default_value = "info")]
    pub(crate) log_filter: String,
}

struct Agent {
    cluster: Cluster,
    admin: Replaceable<AdminClient<LastError>>,
    /// Reads metadata and offsets. It belongs to no group.
    reader: Replaceable<BaseConsumer<LastError>>,
    groups: Groups,
    errors: LastError,
    /// Hash of the header with the token. The time of a comparison of hashes reveals nothing.
    authorization: Vec<u8>,
    calls: Arc<Semaphore>,
    /// Locked while a call requeues or deletes records. Two calls would both read the oldest ones, and each job
    /// would return twice. `orlop` asks the first agent of a broker, so the others need not know.
    removal: Mutex<()>,
    runtime: Handle,
}

pub(crate) async fn serve(
    args: &Args,
    cluster: Cluster,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let (errors, config) = (LastError::default(), cluster.config("orlop-agent"));
    let agent = Arc::new(Agent {
        admin: Replaceable::new(config.clone(), errors.clone()),
        reader: Replaceable::new(config, errors.clone()),
        cluster,
        groups: Groups::default(),
        errors,
        authorization: Sha256::digest(format!("Bearer {}", args.token)).to_vec(),
        calls: Arc::new(Semaphore::new(CALLS_MAX)),
        removal: Mutex::default(),
        runtime: Handle::current(),
    });
    // Wrong settings end the program at its start.
    agent.reader.client()?;
    let routes = Router::new()
        .route(StateRequest::PATH, post(state))
        .route(Declare::PATH, post(declare))
        .route(Visit::PATH, post(visit))
        .route_layer(middleware::from_fn_with_state(Arc::clone(&agent), admit))
        .with_state(agent);
    let (health, mut registry) = (Health::default(), Registry::default());
    build::register(
        &mut registry,
        "orlop-kafka-runtime",
        env!("CARGO_PKG_VERSION"),
    );
    // It is ready without Kafka, so that the operator can ask it why Kafka does not answer.
    health.set_ready();
    let server = Server::bind(args.listen, health, registry).await?;
    Ok(server.with_routes(routes).run(stop).await?)
}

async fn admit(State(agent): State<Arc<Agent>>, request: Request, next: Next) -> Response {
    let sent = request.headers().get(AUTHORIZATION);
    if sent.is_some_and(|it| Sha256::digest(it.as_bytes())[..] == agent.authorization) {
        next.run(request).await
    } else {
        StatusCode::UNAUTHORIZED.into_response()
    }
}

/// A failed call has status 502 and the cause as its body.
type Answer<T> = Result<Json<T>, (StatusCode, Json<BrokerError>)>;

async fn state(agent: State<Arc<Agent>>, request: Json<StateRequest>) -> Answer<kafka::State> {
    call(agent.0, move |agent| agent.state(&request)).await
}

async fn declare(agent: State<Arc<Agent>>, request: Json<Declare>) -> Answer<Option<String>> {
    call(agent.0, move |agent| agent.declare(&request)).await
}

async fn visit(agent: State<Arc<Agent>>, request: Json<Visit>) -> Answer<Visited> {
    call(agent.0, move |agent| agent.visit(&request)).await
}

/// Runs the work in a thread, because most calls of librdkafka block.
async fn call<T: Send + 'static>(
    agent: Arc<Agent>,
    work: impl FnOnce(&Agent) -> KafkaResult<T> + Send + 'static,
) -> Answer<T> {
    let other = |message: String| BrokerError {
        kind: BrokerErrorKind::Other,
        message,
    };
    let result = async {
        let permit = Arc::clone(&agent.calls).try_acquire_owned();
        let permit = permit.map_err(|_| other("the agent has too many calls".to_owned()))?;
        let thread = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            let result = agent.reader.client().and_then(|reader| {
                let result = work(&agent);
                take_events(&reader);
                result
            });
            result.map_err(|error| agent.errors.explain(&error))
        });
        thread.await.map_err(|error| other(error.to_string()))?
    };
    let result = result.await.map(Json);
    result.map_err(|error| (StatusCode::BAD_GATEWAY, Json(error)))
}

fn admin_options(timeout: Duration) -> AdminOptions {
    let options = AdminOptions::new().request_timeout(Some(timeout));
    options.operation_timeout(Some(timeout))
}

/// The offset of the oldest record of a partition, and the offset after its newest one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Extent {
    partition: i32,
    start: i64,
    end: i64,
}

impl Agent {
    /// The nodes, and one topic or all.
    fn metadata(&self, topic: Option<&str>) -> KafkaResult<Metadata> {
        self.reader
            .call(|reader| reader.fetch_metadata(topic, TIMEOUT))
    }

    /// Sends a request of the admin client, and waits for its answer.
    fn administer<T>(
        &self,
        request: impl AsyncFnOnce(&AdminClient<LastError>) -> KafkaResult<T>,
    ) -> KafkaResult<T> {
        self.admin
            .call(|admin| self.runtime.block_on(request(admin)))
    }

    /// The extents of all partitions of a topic, with two requests to each node.
    fn extents(&self, topic: &str, partitions: u32) -> KafkaResult<Vec<Extent>> {
        let numbers = 0..partitions.cast_signed();
        // Kafka takes these two special offsets as times.
        let [starts, ends] = [Offset::Beginning, Offset::End].map(|time| {
            let list = list(topic, numbers.clone().map(|number| (number, time)))?;
            offsets(
                &self
                    .reader
                    .call(|reader| reader.offsets_for_times(list, TIMEOUT))?,
            )
        });
        let pairs = starts?.into_iter().zip(ends?);
        let extent = |(partition, (start, end)): (i32, (Option<i64>, Option<i64>))| {
            let extent = start.zip(end).map(|(start, end)| Extent {
                partition,
                start,
                end,
            });
            extent.ok_or(KafkaError::NoMessageReceived)
        };
        numbers.zip(pairs).map(extent).collect()
    }
}

fn list(
    topic: &str,
    partitions: impl IntoIterator<Item = (i32, Offset)>,
) -> KafkaResult<TopicPartitionList> {
    let mut list = TopicPartitionList::new();
    for (partition, offset) in partitions {
        list.add_partition_offset(topic, partition, offset)?;
    }
    Ok(list)
}

/// The offsets of a list in the order of their partitions. `None` for a partition without one.
fn offsets(list: &TopicPartitionList) -> KafkaResult<Vec<Option<i64>>> {
    let mut elements = list.elements();
    elements.sort_by_key(TopicPartitionListElem::partition);
    let offsets = elements.iter().map(|element| {
        element.error()?;
        Ok(element.offset().to_raw().filter(|offset| *offset >= 0))
    });
    offsets.collect()
}
