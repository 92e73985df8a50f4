//! Reads the state of topics, and creates and changes them.

use orlop_contract::kafka::{Declare, State, StateRequest, TopicState};
use rdkafka::{
    admin::{
        AlterConfig, ConfigResource, ConfigSource, NewPartitions, NewTopic, ResourceSpecifier,
        TopicReplication,
    },
    error::{KafkaError, KafkaResult, RDKafkaErrorCode},
    metadata::{MetadataPartition, MetadataTopic},
};

use super::{Agent, CHANGE_TIMEOUT, TIMEOUT, admin_options};
use crate::client::RECORD_BYTES_MAX;

const RETENTION: &str = "retention.ms";
/// Copies of each record, if the cluster has so many nodes.
const REPLICAS: usize = 3;

impl Agent {
    pub(super) fn state(&self, request: &StateRequest) -> KafkaResult<State> {
        // A pool needs one topic. A cluster that others share may have thousands.
        let only = request.topics.first().filter(|_| request.group.is_some());
        let only = only.map(String::as_str);
        let metadata = self.metadata(only)?;
        let is_behind =
            |it: &&MetadataPartition| it.leader() < 0 || it.isr().len() < it.replicas().len();
        let partitions = metadata.topics().iter().flat_map(MetadataTopic::partitions);
        let mut state = State {
            nodes: count(metadata.brokers().len()),
            under_replicated: count(partitions.filter(is_behind).count()),
            ..State::default()
        };
        for topic in metadata.topics() {
            let (name, partitions) = (topic.name(), count(topic.partitions().len()));
            if partitions > 0 && request.topics.iter().any(|wanted| wanted == name) {
                let copies = topic
                    .partitions()
                    .iter()
                    .map(|partition| partition.replicas().len());
                let found = TopicState {
                    partitions,
                    copies: copies.min().map(count),
                    ..TopicState::default()
                };
                state.topics.insert(name.to_owned(), found);
            }
        }
        // During an election the numbers are unknown, and the rest of the state is still needed.
        if let Err(error) = self.add_numbers(&mut state, request.group.as_deref()) {
            tracing::warn!(%error, "failed to read the numbers of a topic");
        }
        Ok(state)
    }

    fn add_numbers(&self, state: &mut State, group: Option<&str>) -> KafkaResult<()> {
        if group.is_none() {
            let names: Vec<_> = state.topics.keys().map(String::as_str).collect();
            let settings = self.settings(&names)?;
            for (topic, settings) in state.topics.values_mut().zip(settings) {
                let retention = settings.get(RETENTION).and_then(|it| it.value.as_ref());
                topic.retention_millis = retention.and_then(|it| it.parse().ok());
            }
        }
        for (name, topic) in &mut state.topics {
            let extents = self.extents(name, topic.partitions)?;
            let records = extents.iter().map(|it| it.end.abs_diff(it.start));
            topic.records = Some(records.sum());
            if let Some(group) = group {
                let progress = self.progress(name, group, &extents)?;
                (topic.lag, topic.finished) = (Some(progress.lag), Some(progress.finished));
            }
        }
        Ok(())
    }

    /// The settings of these topics, in the same order.
    fn settings(&self, topics: &[&str]) -> KafkaResult<Vec<ConfigResource>> {
        if topics.is_empty() {
            return Ok(Vec::new());
        }
        let topics: Vec<_> = topics
            .iter()
            .copied()
            .map(ResourceSpecifier::Topic)
            .collect();
        let options = admin_options(TIMEOUT);
        self.administer(async |admin| admin.describe_configs(&topics, &options).await)?
            .into_iter()
            .map(|it| it.map_err(KafkaError::AdminOp))
            .collect()
    }

    /// Returns the reason if Kafka refuses the topic, and would do so again.
    pub(super) fn declare(&self, declare: &Declare) -> KafkaResult<Option<String>> {
        use RDKafkaErrorCode as Code;
        match self.create_or_change(declare) {
            // The operator has checked the name itself, and the library drops Kafka's own explanation.
            Err(KafkaError::AdminOp(Code::InvalidTopic)) => Ok(Some(
                "its name is reserved, or differs from that of another topic only in '.' and '_'"
                    .to_owned(),
            )),
            Err(KafkaError::AdminOp(
                code @ (Code::ClusterAuthorizationFailed
                | Code::InvalidConfig
                | Code::InvalidPartitions
                | Code::InvalidRequest
                | Code::PolicyViolation
                | Code::TopicAuthorizationFailed),
            )) => Ok(Some(code.to_string())),
            other => other.map(|()| None),
        }
    }

    fn create_or_change(&self, declare: &Declare) -> KafkaResult<()> {
        let (name, options) = (declare.topic.as_str(), admin_options(CHANGE_TIMEOUT));
        let retention = declare.retention_millis.value().to_string();
        let metadata = self.metadata(Some(name))?;
        let existing = metadata
            .topics()
            .first()
            .map_or(0, |it| it.partitions().len());
        if existing == 0 {
            let replicas = count(metadata.brokers().len().min(REPLICAS)).cast_signed();
            // A record is confirmed when a majority of its replicas has it.
            let in_sync = (replicas / 2 + 1).to_string();
            let partitions = declare.partitions.value().cast_signed();
            let mut topic = NewTopic::new(name, partitions, TopicReplication::Fixed(replicas))
                .set(RETENTION, &retention)
                .set("min.insync.replicas", &in_sync);
            if declare.is_for_dead_letters {
                topic = topic.set("max.message.bytes", RECORD_BYTES_MAX);
            }
            let created =
                self.administer(async |admin| admin.create_topics([&topic], &options).await);
            return first_error(created?, RDKafkaErrorCode::TopicAlreadyExists);
        }
        // The operator's last answer may be from before somebody else created the topic. So only the
        // agent can keep the defaults from it.
        let partitions = declare.partitions.declared();
        if let Some(partitions) = partitions.filter(|wanted| count(existing) < *wanted) {
            let more = NewPartitions::new(name, partitions as usize);
            let added =
                self.administer(async |admin| admin.create_partitions([&more], &options).await);
            // Kafka answers so if the topic has this number already.
            first_error(added?, RDKafkaErrorCode::InvalidPartitions)?;
        }
        if declare.retention_millis.declared().is_none() {
            return Ok(());
        }
        // This request replaces all settings of the topic, so it repeats those that anybody has set.
        let settings = self.settings(&[name])?;
        let settings = settings.iter().flat_map(|it| &it.entries);
        let mut change = AlterConfig::new(ResourceSpecifier::Topic(name));
        for entry in settings.filter(|it| it.source == ConfigSource::DynamicTopic) {
            change = change.set(&entry.name, entry.value.as_deref().unwrap_or_default());
        }
        let change = change.set(RETENTION, &retention);
        let changed = self.administer(async |admin| admin.alter_configs([&change], &options).await);
        first_error(changed?, RDKafkaErrorCode::NoError)
    }
}

/// The first error among the results for some topics, except for `harmless`.
fn first_error<T, Name>(
    results: Vec<Result<T, (Name, RDKafkaErrorCode)>>,
    harmless: RDKafkaErrorCode,
) -> KafkaResult<()> {
    let mut codes = results.into_iter().filter_map(|it| Some(it.err()?.1));
    let code = codes.find(|code| *code != harmless);
    code.map_or(Ok(()), |code| Err(KafkaError::AdminOp(code)))
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
