//! Builds the nodes of a database, their configuration and their Services.

use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{ConfigMap, Service},
    },
    apimachinery::pkg::api::resource::Quantity,
};
use orlop_contract::postgres::{
    AUTH_DIR, CONFIG_DIR, NodeConfig, POOLER_PORT, PORT, PRIMARY, Patroni, SCOPE_LABEL, STANDBY,
    SUPERUSER_PASSWORD, USER_PASSWORD,
};
use serde_json::json;

use super::{
    binding, entry_point,
    nodes::Layout,
    pass::Pass,
    patroni,
    runner::{Runner, Start},
    settings,
};
use crate::{
    Object,
    kinds::database::{agent, keys::Keys, lasting_records},
    kube::{labels, pods, stable},
    tier::{
        Credential, Credentials, DataNodes, Mounted, Rendering, headless, secret_of_pods, service,
    },
};

/// Suffixes of the object names.
const CONFIG: &str = "config";
const NODES: &str = "nodes";

const POSTGRES: (&str, u16) = ("postgres", PORT);
const POOLER: (&str, u16) = ("pooler", POOLER_PORT);

const CREDENTIALS: [Credential; 2] = [
    Credential {
        key: SUPERUSER_PASSWORD,
        published: None,
    },
    Credential {
        key: USER_PASSWORD,
        published: Some(USER_PASSWORD),
    },
];

pub(super) struct Builder<'a> {
    pass: Pass<'a>,
    layout: &'a Layout,
    credentials: Credentials,
    pub(super) keys: Keys,
}

impl<'a> Builder<'a> {
    pub(super) fn new(pass: Pass<'a>, layout: &'a Layout) -> Self {
        Self {
            pass,
            layout,
            credentials: Credentials::of(pass.tier, &CREDENTIALS, pass.observed),
            keys: Keys::of(pass.tier, pass.names().keys(), pass.observed),
        }
    }

    /// What the nodes need before they start.
    pub(super) fn before_nodes(&self, start: Start) -> Vec<Object> {
        let Pass {
            tier,
            postgres,
            observed,
        } = self.pass;
        let size = postgres.volumes.reached(observed).size;
        let config = ConfigMap {
            metadata: tier.metadata(tier.object_name(CONFIG)),
            data: Some(settings::files(postgres, &size, start)),
            ..ConfigMap::default()
        };
        let mut objects = self.credentials.secrets(tier, observed);
        if !start.has_agent {
            objects.push(entry_point::statements(tier, &self.credentials, start.rendering).into());
        }
        let keys =
            lasting_records::add_to(self.keys.secret(tier), tier, &postgres.recorded, observed);
        objects.extend([keys.into(), config.into()]);
        objects.extend(self.services(start).map(Object::from));
        objects
    }

    pub(super) fn for_clients(&self, start: Start) -> [Object; 2] {
        let password = self.credentials.get(USER_PASSWORD);
        binding::of_own(self.pass, password, &self.keys, start)
    }

    /// The Services of all nodes, of the primary, and for reads.
    fn services(&self, start: Start) -> [Service; 3] {
        let (tier, postgres) = (self.pass.tier, self.pass.postgres);
        let role = |role| start.has_agent.then_some(role);
        let mut ports = vec![POSTGRES];
        ports.extend(postgres.pool_size.map(|_| POOLER));
        if postgres.backup.is_some() {
            ports.extend([agent::HEALTH, agent::BACKUP]);
        }
        let has_standby = self.layout.ready_standbys(self.pass).next().is_some();
        let readers = if has_standby { STANDBY } else { PRIMARY };
        [
            headless(tier, None, &[POSTGRES]),
            service(tier, tier.name.clone(), role(PRIMARY), &ports),
            service(tier, self.pass.names().read(), role(readers), &[POSTGRES]),
        ]
    }

    pub(super) fn stateful_sets(&self, runner: &Runner) -> Vec<StatefulSet> {
        let nodes = self.layout.nodes.iter();
        nodes.map(|node| self.stateful_set(*node, runner)).collect()
    }

    fn stateful_set(&self, index: u8, runner: &Runner) -> StatefulSet {
        let Pass {
            tier,
            postgres,
            observed,
        } = self.pass;
        let name = self.pass.names().node(index);
        let storage = postgres.volumes.template(&name, observed);
        // With the size of the claim template, which never changes. So a larger volume restarts
        // nothing, and the server reads the settings for it at its next start.
        let files = settings::files(postgres, &storage.size, runner.start);
        let config = json!([files, self.credentials.fingerprint()]);
        let rendering = runner.start.rendering;
        let shared_memory = Quantity(format!("{}Mi", settings::shared_memory_mib(postgres)));
        // The selector of node 0 is from the time before standbys, and cannot be changed.
        let own_label = (index > 0).then(|| (labels::NODE_INDEX.to_owned(), index.to_string()));
        let node = DataNodes {
            name,
            extra_labels: own_label.into_iter().collect(),
            rendering,
            nodes: self.layout.runs(index).into(),
            service: tier.object_name(NODES),
            ports: agent::ports(&[POSTGRES]),
            storage,
            shared_memory: (rendering != Rendering::V1).then_some(shared_memory),
            mounted: vec![
                Mounted::config_map(tier.object_name(CONFIG), CONFIG_DIR),
                Mounted::secret(secret_of_pods(tier, observed), AUTH_DIR),
            ],
            config: if runner.start.has_agent {
                self.keys.fingerprint(&config)
            } else {
                stable::fingerprint(&config)
            },
            ..agent::base(&runner.image, &postgres.pods, runner.resources.as_ref())
        };
        if runner.start.has_agent {
            self.with_agent(index, node)
        } else {
            entry_point::node(tier, node).stateful_set(tier)
        }
    }

    fn with_agent(&self, index: u8, node: DataNodes<'_>) -> StatefulSet {
        let (pass, names) = (self.pass, self.pass.names());
        let (tier, postgres) = (pass.tier, pass.postgres);
        let config = NodeConfig {
            name: names.pod(index),
            index,
            parameters: postgres.parameters.clone(),
            extensions: postgres.extensions.clone(),
            locale: postgres.locale.clone(),
            privileges: postgres.privileges.iter().copied().collect(),
            backup_host: postgres.backup.as_ref().map(|_| pass.host(&names.backup())),
            pool_size: postgres.pool_size,
            patroni: self.layout.has_patroni.then(|| Patroni {
                namespace: tier.namespace.clone(),
                scope: names.scope(),
                labels: tier.selector(),
                primary_host: pass.host(&tier.name),
            }),
        };
        let mut node = DataNodes {
            ports: agent::ports(&[POSTGRES, POOLER, agent::HEALTH, agent::BACKUP]),
            readiness: Some(agent::readiness()),
            ..agent::run(node, "node", &json!(config), &self.keys.name)
        };
        if self.layout.has_patroni {
            node.env.push(pods::own_address());
            node.spread = pods::spread(&patroni::selector(tier));
        }
        let mut set = node.stateful_set(tier);
        let template = &mut set.spec.get_or_insert_default().template;
        if self.layout.has_patroni {
            // Patroni sets the label with the role.
            agent::add_label(template, SCOPE_LABEL, &names.scope());
            let pod = template.spec.get_or_insert_default();
            pod.service_account_name = Some(names.scope());
            pod.automount_service_account_token = Some(true);
        } else {
            agent::add_label(template, labels::ROLE, PRIMARY);
        }
        set
    }
}
