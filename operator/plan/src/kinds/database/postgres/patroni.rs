//! Patroni's ConfigMaps and rights.
//!
//! Patroni keeps its lock and its state in the annotations of four ConfigMaps, and needs no operator
//! for a failover. The operator creates them, so that Patroni needs no right to create objects, and
//! writes four annotations: the settings, the node that starts first, the request for a switchover, and
//! an empty lock once its holder has ended.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::{
    api::{
        core::v1::{ConfigMap, ServiceAccount},
        policy::v1::PodDisruptionBudget,
        rbac::v1::{PolicyRule, Role, RoleBinding, RoleRef, Subject},
    },
    apimachinery::pkg::apis::meta::v1::LabelSelector,
};
use orlop_contract::postgres::{FIRST_NODE, SCOPE_LABEL};
use serde_json::{Value, json};

use super::{Names, pass::Pass, settings, shared_parameters};
use crate::{
    Kind, Object,
    kube::{labels, metadata, pod_status, pods, stable::whole_second},
    tier::Tier,
};

/// Suffixes of the ConfigMaps. Patroni also uses the first two as names of annotations.
const CONFIG: &str = "config";
const LEADER: &str = "leader";
const SYNC: &str = "sync";
const FAILOVER: &str = "failover";
const CONFIG_MAPS: [&str; 4] = [CONFIG, LEADER, SYNC, FAILOVER];

/// What Patroni's ConfigMaps say.
#[derive(Clone, Debug, Default)]
pub(super) struct State {
    /// The node that holds the lock.
    pub(super) leader: Option<u8>,
    /// Time at which it got the lock.
    pub(super) since: Option<String>,
    /// The last primary. `None` until one has run with Patroni.
    pub(super) writer: Option<u8>,
    /// Whether Patroni has recorded the identifier of the database. It does so some seconds before it has a writer.
    pub(super) has_database: bool,
    /// The standbys of which one has confirmed each commit of the writer.
    pub(super) voters: Vec<u8>,
    /// The node that the operator or the user has chosen to [start first](super::first_node).
    pub(super) first: Option<u8>,
}

impl State {
    pub(super) fn of(pass: Pass<'_>) -> Self {
        let node = |pod: &str| pass.names().index_of_pod(pod);
        let voters = annotation(pass, SYNC, "sync_standby").unwrap_or_default();
        Self {
            leader: annotation(pass, LEADER, LEADER).and_then(node),
            since: annotation(pass, LEADER, "acquireTime").map(str::to_owned),
            writer: annotation(pass, SYNC, LEADER).and_then(node),
            has_database: annotation(pass, CONFIG, "initialize").is_some_and(|id| !id.is_empty()),
            voters: voters.split(',').filter_map(node).collect(),
            // A mistyped number must not start a new node, which would create an empty database.
            first: annotation(pass, SYNC, FIRST_NODE)
                .and_then(node)
                .filter(|first| *first == 0 || pass.stateful_set(*first).is_some()),
        }
    }
}

fn annotation<'a>(pass: Pass<'a>, suffix: &str, key: &str) -> Option<&'a str> {
    let config_map = pass
        .observed
        .get(Kind::ConfigMap, &pass.names().patroni(suffix))?;
    let annotations = config_map.metadata().annotations.as_ref()?;
    annotations.get(key).map(String::as_str)
}

/// Whether a ConfigMap is from before the Restore with this UID. It describes the replaced data.
pub(super) fn is_older_than(pass: Pass<'_>, uid: &str) -> bool {
    CONFIG_MAPS.iter().any(|suffix| {
        let exists = pass
            .observed
            .get(Kind::ConfigMap, &pass.names().patroni(suffix));
        exists.is_some() && annotation(pass, suffix, labels::RESTORE) != Some(uid)
    })
}

/// Labels that select the nodes with Patroni.
pub(super) fn selector(tier: &Tier) -> BTreeMap<String, String> {
    let mut selector = tier.selector();
    selector.insert(SCOPE_LABEL.to_owned(), Names(&tier.name).scope());
    selector
}

/// Whether Patroni runs in a pod, which then needs its objects until it has stopped.
pub(super) fn runs(pass: Pass<'_>) -> bool {
    let mut pods = pass.observed.pods.iter();
    pods.any(|pod| metadata::label(&pod.metadata, SCOPE_LABEL).is_some())
}

/// `first`: the node that may start while there is no writer. `switchover`: whether the leader must
/// give its lock to a standby. `restore`: UID of the Restore whose data is about to start.
pub(super) fn config_maps(
    pass: Pass<'_>,
    state: &State,
    first: Option<u8>,
    switchover: bool,
    restore: Option<&str>,
) -> [Object; 4] {
    // Patroni removes a request when it has handled it, and fills an empty lock.
    let requested = state.leader.filter(|_| switchover);
    let requested = requested.map(|leader| pass.names().pod(leader));
    let requested = requested.or_else(|| Some(annotation(pass, FAILOVER, LEADER)?.to_owned()));
    let is_free = annotation(pass, LEADER, LEADER) == Some("") || has_leader_ended(pass, state);
    let annotations = [
        (CONFIG, Some((CONFIG, shared_settings(pass).to_string()))),
        (LEADER, is_free.then(|| (LEADER, String::new()))),
        (SYNC, first.map(|node| (FIRST_NODE, pass.names().pod(node)))),
        (FAILOVER, requested.map(|pod| (LEADER, pod))),
    ];
    annotations.map(|(suffix, own)| {
        let restore = restore.or_else(|| annotation(pass, suffix, labels::RESTORE));
        let restore = restore.map(|uid| (labels::RESTORE, uid.to_owned()));
        let annotations = own.into_iter().chain(restore);
        // They say which volume has the newest data, so they stay as long as the volumes.
        let mut metadata = pass.tier.metadata_beside_data(pass.names().patroni(suffix));
        let labels = metadata.labels.get_or_insert_default();
        labels.extend(selector(pass.tier));
        metadata.annotations = Some(annotations.map(|(key, it)| (key.to_owned(), it)).collect());
        Object::from(ConfigMap {
            metadata,
            ..ConfigMap::default()
        })
    })
}

/// Whether the container of the leader has ended since it last renewed the lock, so that the
/// standbys need not wait for the lock to expire. Both times are from the clock of its node, and a
/// later renewal makes the write of the empty lock fail.
fn has_leader_ended(pass: Pass<'_>, state: &State) -> bool {
    let times = || {
        let ended = pod_status::last_end(pass.pod(state.leader?)?)?;
        let renewed: Timestamp = annotation(pass, LEADER, "renewTime")?.parse().ok()?;
        Some((ended.finished_at.as_ref()?.0, whole_second(renewed)))
    };
    let mut voters = state.voters.iter();
    times().is_some_and(|(ended, renewed)| ended >= renewed) && voters.any(|it| pass.is_ready(*it))
}

/// - `ttl`: the shortest lock that Patroni allows. It must be at least `loop_wait` and twice the
///   `retry_timeout`.
/// - `quorum`: a commit waits for any one standby, and only a standby that has all confirmed commits
///   can take over. Without a running standby, the primary continues alone.
/// - `maximum_lag_on_failover`: no limit, because the quorum protects the commits. The lag also counts log
///   that nobody has committed. With the default of 1 MiB, no standby would take over during an import.
/// - `failsafe_mode`: a primary that reaches all standbys stays while the API server is down.
/// - `primary_start_timeout`: after a crash a standby takes over, which is faster than a recovery.
fn shared_settings(pass: Pass<'_>) -> Value {
    let mut parameters = json!({
        "max_connections": settings::max_connections(pass.postgres),
        // Each standby needs one of both, and a second one while it gets a copy of the data.
        "max_replication_slots": 24,
        "max_wal_senders": 24,
        "wal_keep_size": "64MB",
        "wal_level": "replica",
    });
    for (name, value) in shared_parameters::for_patroni(&pass.postgres.parameters) {
        parameters[name] = json!(value);
    }
    json!({
        "ttl": 20,
        "loop_wait": 2,
        "retry_timeout": 9,
        "synchronous_mode": "quorum",
        "maximum_lag_on_failover": i64::MAX,
        "failsafe_mode": true,
        "primary_start_timeout": 0,
        "ignore_slots": [{"type": "logical"}],
        "postgresql": {"parameters": parameters},
    })
}

/// The account without its rights, if a node without Patroni still names it.
///
/// The API server copies `serviceAccountName` to a deprecated field, and restores it from there when a later
/// template omits it. So the node that stays when the standbys leave could get no new pod without the
/// account. Clearing the name instead would restart the nodes that earlier versions have left in this state.
pub(super) fn leftover_account(pass: Pass<'_>) -> Option<Object> {
    let pod = pass.pod_spec(0)?;
    (pod.service_account_name == Some(pass.names().scope())).then(|| account(pass))
}

fn account(pass: Pass<'_>) -> Object {
    Object::from(ServiceAccount {
        metadata: pass.tier.metadata(pass.names().scope()),
        ..ServiceAccount::default()
    })
}

/// The account of the nodes, its rights, and the budget for drains.
pub(super) fn beside_nodes(pass: Pass<'_>) -> [Object; 4] {
    let (tier, names) = (pass.tier, pass.names());
    let metadata = || tier.metadata(names.scope());
    let rule = |resources: &[&str], verbs: &[&str], resource_names| PolicyRule {
        api_groups: Some(vec![String::new()]),
        resources: Some(resources.iter().map(|it| (*it).to_owned()).collect()),
        verbs: verbs.iter().map(|it| (*it).to_owned()).collect(),
        resource_names,
        non_resource_urls: None,
    };
    let config_maps = CONFIG_MAPS.map(|suffix| pass.names().patroni(suffix));
    let pods = Names::indices().map(|node| names.pod(node));
    let rights = Role {
        metadata: metadata(),
        rules: Some(vec![
            // Patroni selects by labels, to which a Role cannot be limited.
            rule(&["configmaps", "pods"], &["list", "watch"], None),
            rule(&["configmaps"], &["get", "patch"], Some(config_maps.into())),
            rule(&["pods"], &["get", "patch"], Some(pods.collect())),
        ]),
    };
    let binding = RoleBinding {
        metadata: metadata(),
        role_ref: RoleRef {
            api_group: Some("rbac.authorization.k8s.io".to_owned()),
            kind: Kind::Role.as_str().to_owned(),
            name: names.scope(),
        },
        subjects: Some(vec![Subject {
            api_group: None,
            kind: Kind::ServiceAccount.as_str().to_owned(),
            name: names.scope(),
            namespace: Some(tier.namespace.clone()),
        }]),
    };
    let budget = PodDisruptionBudget {
        metadata: metadata(),
        spec: Some(pods::one_by_one(LabelSelector {
            match_labels: Some(selector(tier)),
            match_expressions: None,
        })),
        status: None,
    };
    [account(pass), rights.into(), binding.into(), budget.into()]
}
