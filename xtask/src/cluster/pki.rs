//! The cluster's keys and certificates: one authority for all components, one for the aggregation layer,
//! and the key that signs the tokens of service accounts. `e2e/cluster/certificates` creates them.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use serde::Serialize;

use super::layout::Layout;
use super::like::Like;
use crate::command;

/// File of the authority that all components trust.
const AUTHORITY: &str = "ca";
/// Keys are created within a second.
const LIMIT: Duration = Duration::from_secs(30);

/// One certificate, as the program `certificates` reads it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Identity {
    file: String,
    authority: &'static str,
    common_name: String,
    organization: &'static str,
    addresses: Vec<String>,
    names: Vec<&'static str>,
}

/// Creates the keys and certificates that are missing.
pub(crate) fn ensure(layout: &Layout, like: &Like) -> anyhow::Result<()> {
    let identities = serde_json::to_string(&identities(like))?;
    let mut certificates = Command::new(layout.bin().join("cluster"));
    certificates.arg("certificates").arg(layout.pki());
    command::output_with_input(&mut certificates, &identities, LIMIT).map(drop)
}

/// Certificate and key of an identity.
pub(crate) fn pair(layout: &Layout, file: &str) -> (PathBuf, PathBuf) {
    (
        layout.pki().join(format!("{file}.crt")),
        layout.pki().join(format!("{file}.key")),
    )
}

pub(crate) fn authority(layout: &Layout) -> PathBuf {
    pair(layout, AUTHORITY).0
}

impl Identity {
    fn new(file: &str, common_name: &str) -> Self {
        Self {
            file: file.to_owned(),
            authority: AUTHORITY,
            common_name: common_name.to_owned(),
            organization: "",
            addresses: Vec::new(),
            names: Vec::new(),
        }
    }
}

fn identities(like: &Like) -> Vec<Identity> {
    let family = like.family();
    let mut all = vec![
        Identity {
            addresses: vec![family.host().to_owned(), family.api_service().to_owned()],
            names: vec![
                "kubernetes",
                "kubernetes.default",
                "kubernetes.default.svc",
                "kubernetes.default.svc.cluster.local",
            ],
            ..Identity::new("apiserver", "kube-apiserver")
        },
        Identity {
            addresses: vec![family.host().to_owned()],
            ..Identity::new("etcd", "etcd")
        },
        Identity::new("etcd-client", "kube-apiserver"),
        Identity {
            organization: "system:masters",
            ..Identity::new("apiserver-kubelet-client", "apiserver")
        },
        Identity {
            organization: "system:masters",
            ..Identity::new("admin", "admin")
        },
        Identity::new("kube-controller-manager", "system:kube-controller-manager"),
        Identity::new("kube-scheduler", "system:kube-scheduler"),
        Identity::new("kube-proxy", "system:kube-proxy"),
        Identity::new("provisioner", "orlop:provisioner"),
        Identity::new("netpol", "orlop:netpol"),
        Identity {
            names: vec!["metrics-server.kube-system.svc"],
            ..Identity::new("metrics-server", "orlop:metrics-server")
        },
        Identity {
            authority: "front-proxy-ca",
            ..Identity::new("front-proxy", "front-proxy")
        },
    ];
    all.extend(like.nodes().map(|node| Identity {
        organization: "system:nodes",
        addresses: like.families().map(|it| it.node(node)).collect(),
        ..Identity::new(&node.name(), &format!("system:node:{}", node.name()))
    }));
    all
}
