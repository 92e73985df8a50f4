//! The agent of a Kafka broker, which answers the operator's questions. It has no data, and no client
//! depends on it.

use k8s_openapi::{
    api::{
        apps::v1::{Deployment, DeploymentSpec},
        core::v1::{Container, ContainerPort, PodSpec, PodTemplateSpec, Secret, SecurityContext},
    },
    apimachinery::pkg::apis::meta::v1::LabelSelector,
};
use orlop_contract::kafka::{AGENT_PORT, AGENT_ROLE, TOKEN_KEY, TOKEN_VARIABLE};
use orlop_crds::{
    Quantity,
    pod::{Amounts, Resources},
};

use crate::{
    Object,
    kinds::broker::validate::ValidatedBroker,
    kube::{labels, pods},
    program::bindings,
    tier::{self, credentials},
};

const PORT_NAME: &str = "agent";

/// Name of the Deployment, of the Service and of the Secret.
pub(crate) fn name(broker: &str) -> String {
    format!("{broker}-mq-agent")
}

/// `config` changes with the credentials, which a pod reads at its start.
///
/// The token has a Secret of its own, which is not immutable. So no kubelet [keeps an old one](credentials).
pub(super) fn objects(
    broker: &ValidatedBroker,
    image: &str,
    token: &str,
    config: String,
) -> [Object; 3] {
    let (tier, name) = (&broker.tier, name(&broker.tier.name));
    let role = (labels::ROLE.to_owned(), AGENT_ROLE.to_owned());
    let (mut selector, mut pod_labels) = (tier.selector(), tier.labels());
    selector.extend([role.clone()]);
    pod_labels.extend([role]);
    let pod = PodSpec {
        containers: vec![container(broker, image, &pod_labels)],
        enable_service_links: Some(false),
        automount_service_account_token: Some(false),
        security_context: Some(pods::restricted_pod()),
        topology_spread_constraints: Some(pods::spread(&selector)),
        ..pods::options(&broker.pods)
    };
    let deployment = Deployment {
        metadata: tier.metadata(name.clone()),
        spec: Some(DeploymentSpec {
            // Workers keep scaling after the loss of a zone, if the broker survives it.
            replicas: Some(if broker.nodes().is_some_and(|it| it.wanted == 1) {
                1
            } else {
                2
            }),
            revision_history_limit: Some(0),
            selector: LabelSelector {
                match_labels: Some(selector),
                ..LabelSelector::default()
            },
            strategy: Some(pods::surge_one()),
            template: PodTemplateSpec {
                metadata: Some(pods::metadata(
                    &broker.pods,
                    pod_labels,
                    [(labels::CONFIG.to_owned(), config)],
                )),
                spec: Some(pod),
            },
            ..DeploymentSpec::default()
        }),
        status: None,
    };
    let secret = Secret {
        metadata: tier.metadata(name.clone()),
        type_: Some("Opaque".to_owned()),
        data: Some(credentials::bytes([(TOKEN_KEY, token.to_owned())])),
        ..Secret::default()
    };
    let service = tier::service(tier, name, Some(AGENT_ROLE), &[(PORT_NAME, AGENT_PORT)]);
    [secret.into(), service.into(), deployment.into()]
}

fn container(
    broker: &ValidatedBroker,
    image: &str,
    pod_labels: &std::collections::BTreeMap<String, String>,
) -> Container {
    let name = &broker.tier.name;
    let token = pods::from_secret(TOKEN_VARIABLE, &self::name(name), TOKEN_KEY, true);
    let amounts = |cpu: Option<&str>, memory: &str| Amounts {
        cpu: cpu.map(Quantity::new),
        memory: Some(Quantity::new(memory)),
    };
    Container {
        name: AGENT_ROLE.to_owned(),
        image: Some(image.to_owned()),
        args: Some(vec!["agent".to_owned()]),
        env: Some(
            [
                bindings::of_kafka("KAFKA", name),
                vec![token],
                pods::log_origin(pod_labels),
            ]
            .concat(),
        ),
        ports: Some(vec![ContainerPort {
            name: Some(PORT_NAME.to_owned()),
            container_port: AGENT_PORT.into(),
            protocol: Some("TCP".to_owned()),
            ..ContainerPort::default()
        }]),
        resources: pods::resources(&Resources {
            requests: Some(amounts(Some("10m"), "32Mi")),
            limits: Some(amounts(None, "256Mi")),
        }),
        readiness_probe: Some(pods::http_probe("/readyz", PORT_NAME, 2, 2)),
        liveness_probe: Some(pods::http_probe("/healthz", PORT_NAME, 10, 6)),
        lifecycle: Some(pods::drain_pause()),
        security_context: Some(SecurityContext {
            read_only_root_filesystem: Some(true),
            ..pods::restricted_container()
        }),
        ..pods::container()
    }
}
