//! The cluster's processes with their command lines.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;
use sha2::{Digest, Sha256};

use super::addresses::{API_PORT, Family, METRICS_PORT};
use super::layout::{Layout, Node};
use super::like::{Condition, Like};
use super::process::Program;
use super::{config, network, packages, pki, registry};
use crate::conda;
use crate::progress::Progress;

const ETCD_PORT: u16 = 2379;
const ETCD_PEER_PORT: u16 = 2380;

/// sched(7): a thread with this policy does not interrupt the running one when it wakes up. The monitor
/// thread of a busy Go program wakes up every 20 µs. containerd keeps the normal policy, because pods
/// inherit it.
const BATCH_POLICY: [&str; 3] = ["/usr/bin/chrt", "--batch", "0"];

/// The oldest release that Orlop supports, as a package of conda-forge.
const OLDEST_KUBERNETES: &str = "kubernetes-server=1.33.4";
/// The components that are taken from it.
const OF_RELEASE: [&str; 5] = [
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kubelet",
    "kube-proxy",
];

/// Writes the configuration files and creates the command lines.
pub(super) struct Components<'a> {
    layout: &'a Layout,
    like: &'a Like,
    /// Digest of the components' program.
    version: &'a str,
    containerd_version: String,
    /// Folder with the programs of another release of Kubernetes.
    release: Option<PathBuf>,
}

impl<'a> Components<'a> {
    pub(super) fn new(
        layout: &'a Layout,
        like: &'a Like,
        version: &'a str,
        progress: Progress,
    ) -> anyhow::Result<Self> {
        let release = like.has(Condition::OldestKubernetes).then(|| {
            // A process without a record is only found if its program is below `bin`.
            let name = "cluster/bin/oldest-kubernetes";
            conda::install(
                layout.source(),
                name,
                &[OLDEST_KUBERNETES],
                progress,
                |_| Ok(()),
            )
        });
        let release = release.transpose()?.map(|folder| folder.join("bin"));
        let containerd_version = packages::containerd_version()?;
        config::write(
            layout.config().join("resolv.conf"),
            "# nothing outside of the cluster\n",
        )?;
        config::write(
            layout.kubeconfig(),
            &config::kubeconfig(layout, like, "admin"),
        )?;
        Ok(Self {
            layout,
            like,
            version,
            containerd_version,
            release,
        })
    }

    pub(crate) fn etcd(&self) -> anyhow::Result<Program> {
        let (certificate, key) = pki::pair(self.layout, "etcd");
        let url = |port| self.url(port);
        let authority = path(&pki::authority(self.layout));
        let arguments = flags([
            ("name", "local".to_owned()),
            ("data-dir", path(&self.layout.etcd())),
            ("listen-client-urls", url(ETCD_PORT)),
            ("advertise-client-urls", url(ETCD_PORT)),
            ("listen-peer-urls", url(ETCD_PEER_PORT)),
            ("initial-advertise-peer-urls", url(ETCD_PEER_PORT)),
            ("initial-cluster", format!("local={}", url(ETCD_PEER_PORT))),
            ("cert-file", path(&certificate)),
            ("key-file", path(&key)),
            ("client-cert-auth", "true".to_owned()),
            ("trusted-ca-file", authority.clone()),
            ("peer-cert-file", path(&certificate)),
            ("peer-key-file", path(&key)),
            ("peer-client-cert-auth", "true".to_owned()),
            ("peer-trusted-ca-file", authority),
            // Data must survive the end of a process, but not a power failure. Waiting for the disk
            // would make every write slower.
            ("unsafe-no-fsync", "true".to_owned()),
            ("quota-backend-bytes", (2_u64 << 30).to_string()),
        ]);
        self.program("etcd", arguments, &[certificate])
    }

    pub(crate) fn apiserver(&self) -> anyhow::Result<Program> {
        let pki = |file: &str| path(&self.layout.pki().join(file));
        let policy = config::write(
            self.layout.config().join("audit-policy.json"),
            &config::audit_policy(),
        )?;
        let arguments = flags([
            ("advertise-address", self.host()),
            ("bind-address", self.host()),
            ("secure-port", API_PORT.to_string()),
            ("etcd-servers", self.url(ETCD_PORT)),
            ("etcd-cafile", pki("ca.crt")),
            ("etcd-certfile", pki("etcd-client.crt")),
            ("etcd-keyfile", pki("etcd-client.key")),
            ("tls-cert-file", pki("apiserver.crt")),
            ("tls-private-key-file", pki("apiserver.key")),
            ("client-ca-file", pki("ca.crt")),
            ("service-cluster-ip-range", self.services()),
            (
                "service-account-issuer",
                "https://kubernetes.default.svc.cluster.local".to_owned(),
            ),
            ("service-account-key-file", pki("service-accounts.pub")),
            (
                "service-account-signing-key-file",
                pki("service-accounts.key"),
            ),
            ("kubelet-certificate-authority", pki("ca.crt")),
            (
                "kubelet-client-certificate",
                pki("apiserver-kubelet-client.crt"),
            ),
            ("kubelet-client-key", pki("apiserver-kubelet-client.key")),
            // DNS does not contain the names of nodes.
            ("kubelet-preferred-address-types", "InternalIP".to_owned()),
            ("authorization-mode", "Node,RBAC".to_owned()),
            ("enable-admission-plugins", self.admission_plugins()),
            ("allow-privileged", "true".to_owned()),
            ("requestheader-client-ca-file", pki("front-proxy-ca.crt")),
            ("requestheader-allowed-names", "front-proxy".to_owned()),
            ("requestheader-username-headers", "X-Remote-User".to_owned()),
            ("requestheader-group-headers", "X-Remote-Group".to_owned()),
            (
                "requestheader-extra-headers-prefix",
                "X-Remote-Extra-".to_owned(),
            ),
            ("proxy-client-cert-file", pki("front-proxy.crt")),
            ("proxy-client-key-file", pki("front-proxy.key")),
            ("enable-aggregator-routing", "true".to_owned()),
            ("audit-policy-file", path(&policy)),
            ("audit-log-path", path(&self.layout.audit_log())),
            // In megabytes. The log must not be rotated while a test reads it.
            ("audit-log-maxsize", "1024".to_owned()),
            ("audit-log-maxbackup", "1".to_owned()),
        ]);
        self.program(
            "kube-apiserver",
            arguments,
            &[policy, self.layout.pki().join("apiserver.crt")],
        )
    }

    pub(crate) fn controller_manager(&self) -> anyhow::Result<Program> {
        let pki = |file: &str| path(&self.layout.pki().join(file));
        let name = "kube-controller-manager";
        let kubeconfig = self.kubeconfig(name)?;
        let arguments = flags([
            ("kubeconfig", path(&kubeconfig)),
            ("authentication-kubeconfig", path(&kubeconfig)),
            ("authorization-kubeconfig", path(&kubeconfig)),
            ("bind-address", self.host()),
            ("root-ca-file", pki("ca.crt")),
            (
                "service-account-private-key-file",
                pki("service-accounts.key"),
            ),
            ("cluster-signing-cert-file", pki("ca.crt")),
            ("cluster-signing-key-file", pki("ca.key")),
            ("use-service-account-credentials", "true".to_owned()),
            // Only one instance runs.
            ("leader-elect", "false".to_owned()),
            ("allocate-node-cidrs", "false".to_owned()),
            ("node-monitor-period", "2s".to_owned()),
            ("node-monitor-grace-period", config::NODE_GRACE.to_owned()),
            // The default is 15 s, for which tests would have to wait.
            ("horizontal-pod-autoscaler-sync-period", "5s".to_owned()),
        ]);
        self.program(name, arguments, &[kubeconfig])
    }

    pub(crate) fn scheduler(&self) -> anyhow::Result<Program> {
        let name = "kube-scheduler";
        let kubeconfig = self.kubeconfig(name)?;
        let arguments = flags([
            ("kubeconfig", path(&kubeconfig)),
            ("authentication-kubeconfig", path(&kubeconfig)),
            ("authorization-kubeconfig", path(&kubeconfig)),
            ("bind-address", self.host()),
            ("leader-elect", "false".to_owned()),
        ]);
        self.program(name, arguments, &[kubeconfig])
    }

    pub(crate) fn provisioner(&self) -> anyhow::Result<Program> {
        let kubeconfig = self.kubeconfig("provisioner")?;
        let arguments = flags([
            ("kubeconfig", path(&kubeconfig)),
            ("nodes", path(&self.layout.nodes())),
        ]);
        self.program("provisioner", arguments, &[kubeconfig])
    }

    pub(crate) fn metrics_server(&self) -> anyhow::Result<Program> {
        let name = "metrics-server";
        let (certificate, key) = pki::pair(self.layout, name);
        let kubeconfig = self.kubeconfig(name)?;
        let arguments = flags([
            ("kubeconfig", path(&kubeconfig)),
            ("authentication-kubeconfig", path(&kubeconfig)),
            ("authorization-kubeconfig", path(&kubeconfig)),
            ("bind-address", self.host()),
            ("secure-port", METRICS_PORT.to_string()),
            ("tls-cert-file", path(&certificate)),
            ("tls-private-key-file", path(&key)),
            ("kubelet-preferred-address-types", "InternalIP".to_owned()),
            // The minimum. An autoscaler needs two values of a new pod.
            ("metric-resolution", "10s".to_owned()),
            ("kubelet-request-timeout", "3s".to_owned()),
        ]);
        self.program(name, arguments, &[kubeconfig, certificate])
    }

    pub(crate) fn containerd(&self, node: Node) -> anyhow::Result<Program> {
        let directory = self.layout.node_dir(node);
        let cni = config::write(
            directory.join("cni/10-orlop.conflist"),
            &config::cni(self.layout, self.like, node),
        )?;
        let container = config::write(
            directory.join(config::CONTAINER_FILE),
            &config::container()?,
        )?;
        let settings = config::write(
            directory.join("containerd.toml"),
            &config::containerd(self.layout, node),
        )?;
        let mut program = Program {
            name: format!("containerd-{}", node.name()),
            command: vec![
                "/usr/bin/containerd".to_owned(),
                "--config".to_owned(),
                path(&settings),
            ],
            digest: String::new(),
            netns: Some(network::netns(node)),
            cgroup: Some(config::runtime_cgroup(node)),
        };
        program.digest = digest(
            &program,
            &self.containerd_version,
            &[cni, container, settings],
        )?;
        Ok(program)
    }

    pub(crate) fn kubelet(&self, node: Node) -> anyhow::Result<Program> {
        let directory = self.layout.node_dir(node);
        let kubeconfig = self.kubeconfig(&node.name())?;
        let settings = config::write(
            directory.join("kubelet.json"),
            &config::kubelet(self.layout, self.like, node),
        )?;
        let mut arguments = flags([
            ("config", path(&settings)),
            ("kubeconfig", path(&kubeconfig)),
            ("hostname-override", node.name()),
            ("node-ip", self.like.for_families(|it| it.node(node))),
            ("root-dir", path(&self.layout.kubelet_dir(node))),
            ("cert-dir", path(&directory.join("kubelet-pki"))),
        ]);
        if !self.like.has(Condition::OneNode) {
            let zone = format!("topology.kubernetes.io/zone={}", node.zone());
            arguments.extend(flags([("node-labels", zone)]));
        }
        self.node_program("kubelet", node, arguments, &[settings, kubeconfig])
    }

    pub(crate) fn kube_proxy(&self, node: Node) -> anyhow::Result<Program> {
        let kubeconfig = self.kubeconfig("kube-proxy")?;
        let settings = config::write(
            self.layout.node_dir(node).join("kube-proxy.json"),
            &config::kube_proxy(&kubeconfig, self.like, node),
        )?;
        let arguments = flags([("config", path(&settings))]);
        self.node_program("kube-proxy", node, arguments, &[settings, kubeconfig])
    }

    pub(crate) fn netpol(&self, node: Node) -> anyhow::Result<Program> {
        let kubeconfig = self.kubeconfig("netpol")?;
        let arguments = flags([
            ("kubeconfig", path(&kubeconfig)),
            ("node", node.name()),
            ("services", self.services()),
        ]);
        self.node_program("netpol", node, arguments, &[kubeconfig])
    }

    pub(super) fn registry(&self) -> anyhow::Result<Program> {
        let (executable, settings) = registry::prepare(self.layout)?;
        config::allow_plain_http(self.layout, &registry::address())?;
        let mut program = Program {
            name: "registry".to_owned(),
            command: vec![path(&executable), "serve".to_owned(), path(&settings)],
            digest: String::new(),
            netns: None,
            cgroup: None,
        };
        program.digest = digest(&program, "", &[settings])?;
        Ok(program)
    }

    fn admission_plugins(&self) -> String {
        let mut plugins = vec!["NodeRestriction"];
        if self.like.has(Condition::AssignedUsers) {
            // OpenShift enables it. `blockOwnerDeletion` then needs a right on the owner's finalizers.
            plugins.push("OwnerReferencesPermissionEnforcement");
        }
        plugins.join(",")
    }

    fn host(&self) -> String {
        self.like.family().host().to_owned()
    }

    fn url(&self, port: u16) -> String {
        format!("https://{}", self.like.family().host_with_port(port))
    }

    fn services(&self) -> String {
        self.like.for_families(Family::services)
    }

    fn kubeconfig(&self, identity: &str) -> anyhow::Result<PathBuf> {
        config::write(
            self.layout.config().join(format!("{identity}.kubeconfig")),
            &config::kubeconfig(self.layout, self.like, identity),
        )
    }

    fn node_program(
        &self,
        component: &str,
        node: Node,
        arguments: Vec<String>,
        files: &[PathBuf],
    ) -> anyhow::Result<Program> {
        let mut program = self.program(component, arguments, files)?;
        program.name = format!("{component}-{}", node.name());
        program.netns = Some(network::netns(node));
        program.cgroup = Some(config::runtime_cgroup(node));
        Ok(program)
    }

    fn program(
        &self,
        component: &str,
        arguments: Vec<String>,
        files: &[PathBuf],
    ) -> anyhow::Result<Program> {
        let mut command = BATCH_POLICY.map(str::to_owned).to_vec();
        let version = match &self.release {
            Some(release) if OF_RELEASE.contains(&component) => {
                command.push(path(&release.join(component)));
                OLDEST_KUBERNETES
            }
            _ => {
                command.push(path(&self.layout.bin().join("cluster")));
                command.push(component.to_owned());
                self.version
            }
        };
        command.extend(arguments);
        let mut program = Program {
            name: component.to_owned(),
            command,
            digest: String::new(),
            netns: None,
            cgroup: None,
        };
        program.digest = digest(&program, version, files)?;
        // All components trust the certificate authority, so they restart if it changes.
        program.digest = digest(&program, &program.digest, &[pki::authority(self.layout)])?;
        Ok(program)
    }
}

/// Digest of the command line, the program's version and the files that it reads.
fn digest(program: &Program, version: &str, files: &[PathBuf]) -> anyhow::Result<String> {
    let mut digest = Sha256::new();
    for word in &program.command {
        digest.update(word);
        digest.update([0]);
    }
    digest.update(version);
    for file in files {
        let content =
            fs::read(file).with_context(|| format!("failed to read {}", file.display()))?;
        digest.update(content);
    }
    Ok(hex::encode(digest.finalize()))
}

fn flags<const N: usize>(pairs: [(&str, String); N]) -> Vec<String> {
    pairs
        .into_iter()
        .map(|(name, value)| format!("--{name}={value}"))
        .collect()
}

fn path(path: &Path) -> String {
    path.display().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_changes_with_command_line_version_and_files() {
        let file = std::env::temp_dir().join(format!("orlop-digest-{}", std::process::id()));
        let program = |argument: &str| Program {
            name: "one".to_owned(),
            command: vec!["/bin/one".to_owned(), argument.to_owned()],
            digest: String::new(),
            netns: None,
            cgroup: None,
        };
        let with = |argument, version, content| {
            fs::write(&file, content).unwrap();
            digest(&program(argument), version, std::slice::from_ref(&file)).unwrap()
        };
        let first = with("--a", "v1", "x");
        assert_eq!(first, with("--a", "v1", "x"));
        assert_ne!(first, with("--b", "v1", "x"));
        assert_ne!(first, with("--a", "v2", "x"));
        assert_ne!(first, with("--a", "v1", "y"));
        fs::remove_file(&file).unwrap();
    }

    #[test]
    fn a_file_that_cannot_be_read_is_named() {
        let program = Program {
            name: "one".to_owned(),
            command: vec!["/bin/one".to_owned()],
            digest: String::new(),
            netns: None,
            cgroup: None,
        };
        let error = digest(&program, "v1", &[PathBuf::from("/nonexistent/file")]).unwrap_err();
        assert!(format!("{error:#}").contains("/nonexistent/file"));
    }
}
