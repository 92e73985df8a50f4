//! The backup server: the one pod that knows a store and its keys. A database has one for its own
//! backups, and a Restore starts one to read another store.

use jiff::Timestamp;
use k8s_openapi::{
    api::{
        apps::v1::{Deployment, DeploymentSpec, DeploymentStrategy},
        core::v1::{Affinity, PodAffinity, Service, Volume, WeightedPodAffinityTerm},
    },
    apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta},
};
use orlop_contract::backup::{
    Bucket, ENCRYPTION_DIR, KEYS_DIR, PASSPHRASE, Protected, S3_DIR, S3_KEY, S3_KEY_ID, STORE_DIR,
    StoreConfig, StoreProblem,
};
use orlop_contract::mongodb::MEMBER_KEYS_DIR;
use orlop_crds::{
    Fix, Quantity, Reason, RootCause,
    database_tier::{S3Store, Store},
    pod::{Amounts, PodOptions, Resources},
};
use serde_json::{Value, json};

use crate::{
    Kind, Object, ObjectName, Observed,
    diagnosis::{self, Cause},
    kinds::database::{
        agent::{self, Agent},
        keys::Keys,
    },
    kube::{labels, metadata, pod_status},
    tier::{DataNodes, Mounted, Tier, credentials, service},
};

/// Role of the server's pod and of its claim.
pub(crate) const ROLE: &str = labels::BACKUP_ROLE;

pub(crate) struct Server<'a> {
    pub(crate) agent: Agent,
    pub(crate) owner: &'a Tier,
    /// Name of the Deployment and of the Service.
    pub(crate) name: String,
    pub(crate) store: &'a Store,
    /// Name of the DatabaseTier that writes to the store, or of the claim of a shared volume.
    pub(crate) database: &'a str,
}

/// What the pod of a server runs with.
pub(crate) struct Means<'a> {
    pub(crate) image: &'a str,
    pub(crate) pods: &'a PodOptions,
    pub(crate) resources: Option<&'a Resources>,
    pub(crate) keys: &'a Keys,
    /// The certificate of a MongoDB's members.
    pub(crate) member_keys: Option<&'a Keys>,
    /// `None` for a server that only reads.
    pub(crate) protects: Option<Protected>,
}

/// A Secret of the user that a store needs.
struct Needed<'a> {
    name: &'a String,
    keys: &'static [&'static str],
    path: &'static str,
}

fn needed(store: &Store) -> impl Iterator<Item = Needed<'_>> {
    let bucket = store.s3.as_ref().map(|s3| Needed {
        name: &s3.secret_name,
        keys: &[S3_KEY_ID, S3_KEY],
        path: S3_DIR,
    });
    let encryption = store.encryption_secret_name.as_ref().map(|name| Needed {
        name,
        keys: &[PASSPHRASE],
        path: ENCRYPTION_DIR,
    });
    bucket.into_iter().chain(encryption)
}

/// Names of the Secrets of a store.
pub(crate) fn secrets(store: &Store) -> impl Iterator<Item = String> {
    needed(store).map(|secret| secret.name.clone())
}

/// Whether both declarations lead to the same backups of one database.
pub(crate) fn is_same_store(one: &Store, other: &Store) -> bool {
    let place = |store: &Store| {
        let s3 = store.s3.clone();
        s3.map(|s3| (s3.endpoint, s3.bucket, s3.path))
    };
    place(one) == place(other)
}

impl Server<'_> {
    pub(crate) fn objects(&self, means: Means<'_>, observed: &Observed) -> [Object; 2] {
        let ports: &[_] = match self.agent {
            Agent::Postgres => &[agent::HEALTH, agent::BACKUP],
            Agent::MongoDb | Agent::Volume => &[agent::HEALTH],
        };
        let (owner, config) = (self.owner, self.config(means.protects));
        let content = |secret: Needed<'_>| observed.secret(secret.name).map(|it| &it.data);
        let mut contents: Vec<_> = needed(self.store)
            .map(|secret| json!(content(secret)))
            .collect();
        // The members restart with new keys at once, but a kubelet takes a minute to update a mounted Secret.
        contents.extend(
            means
                .member_keys
                .map(|keys| json!(keys.fingerprint(&Value::Null))),
        );
        let default = default_resources();
        let mut pod = DataNodes {
            ports: agent::ports(ports),
            readiness: Some(agent::readiness()),
            affinity: self.beside_store(),
            config: means.keys.fingerprint(&json!(contents)),
            ..agent::base(means.image, means.pods, means.resources.or(Some(&default)))
        };
        let volume = self.mount_store(&mut pod);
        pod.mounted
            .push(Mounted::secret(means.keys.name.clone(), KEYS_DIR));
        pod.mounted.extend(
            means
                .member_keys
                .map(|keys| Mounted::secret(keys.name.clone(), MEMBER_KEYS_DIR)),
        );
        let mut template = self
            .agent
            .run(pod, "store", &json!(config))
            .pod(owner, volume);
        agent::add_label(&mut template, labels::ROLE, ROLE);
        if self.agent != Agent::Postgres {
            agent::add_label(&mut template, labels::BACKUP_SERVER, &self.name);
        }
        let service = self.service(ports);
        let deployment = Deployment {
            metadata: owner.metadata(self.name.clone()),
            spec: Some(DeploymentSpec {
                replicas: Some(1),
                revision_history_limit: Some(1),
                selector: LabelSelector {
                    match_labels: service.spec.as_ref().and_then(|it| it.selector.clone()),
                    match_expressions: None,
                },
                // Two servers must not write to one store.
                strategy: Some(DeploymentStrategy {
                    type_: Some("Recreate".to_owned()),
                    rolling_update: None,
                }),
                template,
                ..DeploymentSpec::default()
            }),
            status: None,
        };
        [service.into(), deployment.into()]
    }

    fn service(&self, ports: &[(&str, u16)]) -> Service {
        let mut service = service(self.owner, self.name.clone(), Some(ROLE), ports);
        let selector = service
            .spec
            .get_or_insert_default()
            .selector
            .get_or_insert_default();
        selector.extend(
            self.component()
                .map(|name| (labels::NAME.to_owned(), name.to_owned())),
        );
        service
    }

    /// An application has a server for each volume, and their components tell them apart.
    fn component(&self) -> Option<&str> {
        (self.agent == Agent::Volume).then_some(&self.owner.component)
    }

    /// Whether an object of the owner has this role for the store of this server.
    pub(super) fn has_role(&self, object: &ObjectMeta, role: &str) -> bool {
        metadata::label(object, labels::ROLE) == Some(role)
            && self
                .component()
                .is_none_or(|name| metadata::label(object, labels::NAME) == Some(name))
    }

    pub(crate) fn config(&self, protects: Option<Protected>) -> StoreConfig {
        StoreConfig {
            s3: self.store.s3.as_ref().map(|s3| self.bucket(s3)),
            is_encrypted: self.store.encryption_secret_name.is_some(),
            protects,
        }
    }

    /// Gives a pod the Secrets of the store, and returns the source of its volume.
    pub(crate) fn mount_store(&self, pod: &mut DataNodes<'_>) -> Volume {
        pod.data_path = STORE_DIR;
        pod.mounted
            .extend(needed(self.store).map(|it| Mounted::secret(it.name.clone(), it.path)));
        agent::volume(
            self.store
                .s3
                .is_none()
                .then(|| self.agent.server(self.database)),
        )
    }

    fn bucket(&self, s3: &S3Store) -> Bucket {
        let endpoint = s3.endpoint.as_deref();
        let endpoint = endpoint.map(|it| it.trim_start_matches("https://").trim_end_matches('/'));
        let default = format!("{}/{}", self.owner.namespace, self.database);
        let path = s3.path.as_ref().unwrap_or(&default).split('/');
        let path: Vec<_> = path.filter(|part| !part.is_empty()).collect();
        Bucket {
            endpoint: endpoint.map(str::to_owned),
            region: s3
                .region
                .as_deref()
                .unwrap_or(S3Store::DEFAULT_REGION)
                .to_owned(),
            name: s3.bucket.clone(),
            path: format!("/{}", path.join("/")),
        }
    }

    /// Only the pods of one node can share the volume of a store. `None` for a bucket.
    pub(crate) fn beside_store(&self) -> Option<Affinity> {
        let server = self.agent.server(self.database);
        let label = if self.agent == Agent::Volume {
            (labels::BACKUP_SERVER, &*server)
        } else {
            (labels::OWNER_NAME, self.database)
        };
        let selector = [label, (labels::ROLE, ROLE)];
        let term = WeightedPodAffinityTerm {
            weight: 100,
            pod_affinity_term: agent::node_of(&selector),
        };
        self.store.s3.is_none().then(|| Affinity {
            pod_affinity: Some(PodAffinity {
                preferred_during_scheduling_ignored_during_execution: Some(vec![term]),
                required_during_scheduling_ignored_during_execution: None,
            }),
            ..Affinity::default()
        })
    }

    /// A Secret of the store that is missing or incomplete.
    pub(crate) fn lack(&self, observed: &Observed) -> Option<RootCause> {
        let component = &self.owner.component;
        needed(self.store).find_map(|secret| {
            let message = credentials::lack(secret.name, secret.keys, observed)?;
            let name = ObjectName::new(Kind::Secret, secret.name);
            let reason = Reason::ConfigMissing;
            let fix = Fix::from(reason)
                .with_field("store")
                .with_value(secret.name);
            Some(RootCause::new(reason, component, &name, message).with_fix(fix))
        })
    }

    /// Why the server does not run.
    pub(crate) fn absence(&self, observed: &Observed, now: Timestamp) -> Option<RootCause> {
        let (component, lack) = (&self.owner.component, self.lack(observed));
        let pods = observed
            .pods
            .iter()
            .filter(|pod| self.has_role(&pod.metadata, ROLE));
        let pods: Vec<_> = pods.collect();
        if lack.is_some() || pods.iter().any(|pod| pod_status::is_ready(pod)) {
            return lack;
        }
        let name = ObjectName::new(Kind::Deployment, &self.name);
        let deployment = observed.deployment(&self.name);
        let cause = diagnosis::diagnose(deployment, &pods, &observed.events_of(&name), now);
        let cause = cause.unwrap_or_else(|| {
            Cause::new(Reason::Starting, "the backup server is starting".to_owned())
        });
        Some(cause.at(component, &name))
    }

    /// A root cause with the server as the failing object.
    pub(crate) fn cause(&self, reason: Reason, message: String) -> RootCause {
        let name = ObjectName::new(Kind::Deployment, &self.name);
        Cause::new(reason, message).at(&self.owner.component, &name)
    }

    pub(crate) fn problem(&self, problem: &StoreProblem) -> RootCause {
        let (noun, verb) = self.agent.words();
        let (reason, message, fix) = match problem {
            StoreProblem::Refused(cause) => (
                Reason::CredentialsRefused,
                cause.clone(),
                Fix::outside("correct the Secrets that the store names").with_field("store"),
            ),
            StoreProblem::Unreadable(cause) => (
                Reason::BackupFailed,
                format!("the store cannot be read: {}", diagnosis::quoted(cause)),
                Fix::outside("check the address, the bucket and the certificate of the store")
                    .with_field("store"),
            ),
            StoreProblem::OtherTier(other) => (
                Reason::DataConflict,
                format!("the store has the backups of the {noun} '{other}'"),
                Fix::change(
                    "path",
                    format!("give each {noun} its own `backup.store.s3.path`"),
                ),
            ),
            StoreProblem::EarlierDatabase => (
                Reason::DataConflict,
                format!("the store has the backups of an earlier {noun} of this name"),
                Fix::run(
                    [format!("orlop {verb} restore {} --yes", self.database)],
                    format!(
                        "bring that data back with `orlop {verb} restore {}`, which sets the present data aside, or \
                         {}",
                        self.database,
                        match self.store.s3 {
                            Some(_) => format!("give this {noun} another `backup.store.s3.path`"),
                            None => format!(
                                "give those backups up: delete the claim '{}' and its pod",
                                self.name
                            ),
                        }
                    ),
                ),
            ),
        };
        self.cause(reason, message).with_fix(fix)
    }
}

pub(crate) fn default_resources() -> Resources {
    let amount = |text| Some(Quantity::new(text));
    Resources {
        requests: Some(Amounts {
            cpu: amount("10m"),
            memory: amount("32Mi"),
        }),
        limits: Some(Amounts {
            cpu: None,
            memory: amount("512Mi"),
        }),
    }
}
