//! The contents of the components' configuration files.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use rustix::process::{Resource, getrlimit};
use serde_json::{Value, json};

use super::addresses::{API_PORT, Family};
use super::files::write_atomically;
use super::layout::{Layout, Node};
use super::like::Like;
use super::{cgroup, pki};
use crate::command::{output, output_with_input};

/// The full name. containerd adds `docker.io/` to short names and then does not find them.
pub(crate) const PAUSE_IMAGE: &str = "docker.io/orlop/pause:local";

/// Duration of a node's lease in seconds. The kubelet renews it after a quarter of that time.
const NODE_LEASE: u32 = 16;
/// A node is considered lost after four missed renewals. Tests of a lost zone would wait too long with
/// Kubernetes' default of 40 s. A much shorter time would fail on a busy machine with two cores.
pub(crate) const NODE_GRACE: &str = "16s";

/// Writes a file if its content changes, and returns its path.
pub(crate) fn write(path: PathBuf, content: &str) -> anyhow::Result<PathBuf> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    if !fs::read_to_string(&path).is_ok_and(|present| present == content) {
        write_atomically(&path, content.as_bytes())?;
    }
    Ok(path)
}

pub(super) fn base64(text: &str) -> anyhow::Result<String> {
    /// The program needs milliseconds.
    const LIMIT: Duration = Duration::from_secs(30);
    output_with_input(Command::new("base64").arg("--wrap=0"), text, LIMIT)
}

/// A kubeconfig with the certificate of one identity of [`pki`]. JSON is valid YAML.
pub(super) fn kubeconfig(layout: &Layout, like: &Like, identity: &str) -> String {
    let (certificate, key) = pki::pair(layout, identity);
    let config = json!({
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "orlop-local", "cluster": {
            "server": format!("https://{}", like.family().host_with_port(API_PORT)),
            "certificate-authority": pki::authority(layout),
        }}],
        "users": [{"name": identity, "user": {
            "client-certificate": certificate,
            "client-key": key,
        }}],
        "contexts": [{"name": "orlop-local", "context": {
            "cluster": "orlop-local",
            "user": identity,
        }}],
        "current-context": "orlop-local",
    });
    text(&config)
}

/// Logs every write with its user, and no reads.
pub(crate) fn audit_policy() -> String {
    text(&json!({
        "apiVersion": "audit.k8s.io/v1",
        "kind": "Policy",
        "omitStages": ["RequestReceived"],
        "rules": [
            {
                "level": "Metadata",
                "verbs": ["create", "update", "patch", "delete", "deletecollection"],
            },
            {"level": "None"},
        ],
    }))
}

pub(super) fn kubelet(layout: &Layout, like: &Like, node: Node) -> String {
    let (certificate, key) = pki::pair(layout, &node.name());
    let directory = layout.node_dir(node);
    text(&json!({
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "address": like.family().node(node),
        "authentication": {
            "anonymous": {"enabled": false},
            "webhook": {"enabled": true},
            "x509": {"clientCAFile": pki::authority(layout)},
        },
        "authorization": {"mode": "Webhook"},
        "tlsCertFile": certificate,
        "tlsPrivateKeyFile": key,
        "containerRuntimeEndpoint": format!("unix://{}", layout.containerd_socket(node).display()),
        "clusterDomain": "cluster.local",
        "clusterDNS": [like.family().dns_service()],
        // This file is empty, so that pods do not get the search domains of the machine.
        "resolvConf": layout.config().join("resolv.conf"),
        "cgroupDriver": "cgroupfs",
        "cgroupRoot": format!("/{}", node.cgroup()),
        "failCgroupV1": false,
        // A negative value needs CAP_SYS_RESOURCE, which root may not have in a container.
        "oomScoreAdj": 0,
        "failSwapOn": false,
        "podLogsDir": directory.join("pod-logs"),
        "volumePluginDir": directory.join("volume-plugins"),
        "serializeImagePulls": false,
        "nodeStatusUpdateFrequency": "4s",
        // The lease is the heartbeat, so an unchanged status is rarely written.
        "nodeStatusReportFrequency": "5m0s",
        "nodeLeaseDurationSeconds": NODE_LEASE,
        // Images are imported and cannot be pulled again, so none may be removed.
        "imageGCHighThresholdPercent": 100,
        "imageGCLowThresholdPercent": 99,
        "imageMinimumGCAge": "8760h0m0s",
        // The machine uses the disk for other things too, so there is no limit in percent.
        "evictionHard": {
            "memory.available": "128Mi",
            "nodefs.available": "256Mi",
            "nodefs.inodesFree": "1%",
            "imagefs.available": "256Mi",
            "imagefs.inodesFree": "1%",
        },
    }))
}

pub(super) fn kube_proxy(kubeconfig: &Path, like: &Like, node: Node) -> String {
    text(&json!({
        "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
        "kind": "KubeProxyConfiguration",
        "clientConnection": {"kubeconfig": kubeconfig},
        "hostnameOverride": node.name(),
        "bindAddress": like.family().node(node),
        "mode": "iptables",
        "clusterCIDR": like.for_families(Family::pods),
        "detectLocalMode": "ClusterCIDR",
        "nodePortAddresses": ["primary"],
        "oomScoreAdj": 0,
        // Zero keeps the kernel's own limits of connection tracking.
        "conntrack": {
            "maxPerCore": 0,
            "min": 0,
            "tcpEstablishedTimeout": "0s",
            "tcpCloseWaitTimeout": "0s",
        },
        // A changed endpoint reaches the rules after 0.1 s instead of 1 s.
        "iptables": {"minSyncPeriod": "100ms", "syncPeriod": "30s", "localhostNodePorts": false},
    }))
}

/// Traffic between pods of one node is routed and not bridged. Policies therefore apply to it without
/// the kernel module br_netfilter.
pub(super) fn cni(layout: &Layout, like: &Like, node: Node) -> String {
    let range = |family: Family| json!([{"subnet": family.pods_of(node)}]);
    let route = |family: Family| json!({"dst": family.everywhere()});
    text(&json!({
        "cniVersion": "0.4.0",
        "name": node.netns(),
        "plugins": [
            {
                "type": "ptp",
                "ipam": {
                    "type": "host-local",
                    "dataDir": layout.node_dir(node).join("addresses"),
                    "ranges": like.families().map(range).collect::<Value>(),
                    "routes": like.families().map(route).collect::<Value>(),
                },
            },
            {"type": "portmap", "capabilities": {"portMappings": true}},
        ],
    }))
}

/// File in the directory of a node with the settings of [`container`].
pub(crate) const CONTAINER_FILE: &str = "container.json";

/// containerd's default settings of a container, with the soft limit of open files that containerd 2 gives it.
pub(crate) fn container() -> anyhow::Result<String> {
    let default = output(
        Command::new("ctr").args(["oci", "spec"]),
        Duration::from_secs(30),
    )?;
    let mut spec: Value = serde_json::from_str(&default)?;
    let hard = getrlimit(Resource::Nofile).maximum;
    spec["process"]["rlimits"] = json!([{"type": "RLIMIT_NOFILE", "soft": 1024, "hard": hard}]);
    Ok(spec.to_string())
}

pub(crate) fn containerd(layout: &Layout, node: Node) -> String {
    let directory = layout.node_dir(node);
    format!(
        r#"version = 2
root = "{root}"
state = "{state}"
oom_score = 0
disabled_plugins = [
  "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper",
  "io.containerd.snapshotter.v1.zfs",
]

[grpc]
  address = "{socket}"

[plugins."io.containerd.internal.v1.opt"]
  path = "{opt}"

[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{PAUSE_IMAGE}"
  # Without CAP_SYS_RESOURCE a lower score is refused, and no sandbox starts.
  restrict_oom_score_adj = true
  # `down` unmounts everything below the state directory.
  netns_mounts_under_state_dir = true
  stream_server_address = "127.0.0.1"
  stream_server_port = "0"

  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "overlayfs"
    default_runtime_name = "runc"

    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      base_runtime_spec = "{base}"

      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        SystemdCgroup = false
        Root = "{runc}"

  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "{cni}"

  [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = "{registries}"
"#,
        root = directory.join("containerd").display(),
        state = layout.containerd_state(node).display(),
        socket = layout.containerd_socket(node).display(),
        opt = directory.join("opt").display(),
        base = directory.join(CONTAINER_FILE).display(),
        runc = directory.join("runc").display(),
        cni = directory.join("cni").display(),
        registries = registries(layout).display(),
    )
}

/// Lets containerd use a registry without TLS. It reads the file for each pull.
pub(super) fn allow_plain_http(layout: &Layout, registry: &str) -> anyhow::Result<()> {
    let file = registries(layout).join(registry).join("hosts.toml");
    write(file, &format!("[host.\"http://{registry}\"]\n")).map(drop)
}

fn registries(layout: &Layout) -> PathBuf {
    layout.config().join("registries")
}

/// The cgroup of containerd and the kubelet.
pub(crate) fn runtime_cgroup(node: Node) -> String {
    cgroup::runtime(node)
}

fn text(value: &Value) -> String {
    format!("{value:#}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn layout() -> Layout {
        Layout::at(Path::new("/c"))
    }

    fn parsed(text: &str) -> Value {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn each_node_has_its_own_sockets_directories_and_addresses() {
        let layout = layout();
        let mut values = std::collections::BTreeSet::new();
        for node in Node::all() {
            let kubelet = parsed(&kubelet(&layout, &Like::default(), node));
            let cni = parsed(&cni(&layout, &Like::default(), node));
            for value in [
                &kubelet["containerRuntimeEndpoint"],
                &kubelet["address"],
                &kubelet["cgroupRoot"],
                &kubelet["podLogsDir"],
                &cni["name"],
                &cni["plugins"][0]["ipam"]["dataDir"],
                &cni["plugins"][0]["ipam"]["ranges"][0][0]["subnet"],
            ] {
                assert!(
                    values.insert(value.to_string()),
                    "{value} is shared between nodes"
                );
            }
        }
        assert_eq!(values.len(), 21);
    }

    #[test]
    fn pods_only_get_addresses_and_routes_of_the_families_of_the_cluster() {
        let node = Node::all().next().unwrap();
        let both = json!([{"dst": "0.0.0.0/0"}, {"dst": "::/0"}]);
        for (name, routes) in [("ipv6", json!([{"dst": "::/0"}])), ("dual-stack", both)] {
            let cni = parsed(&cni(&layout(), &Like::parse([name]).unwrap(), node));
            let ipam = &cni["plugins"][0]["ipam"];
            let ranges = ipam["ranges"].as_array().unwrap();
            assert_eq!(ipam["routes"], routes);
            assert_eq!(ranges.len(), routes.as_array().unwrap().len());
            assert_eq!(
                ranges.last().unwrap()[0]["subnet"],
                Family::V6.pods_of(node)
            );
        }
    }

    #[test]
    fn the_kubelet_uses_the_socket_of_containerd() {
        let layout = layout();
        let node = Node::all().next().unwrap();
        let served = containerd(&layout, node);
        let asked = parsed(&kubelet(&layout, &Like::default(), node));
        let socket = asked["containerRuntimeEndpoint"]
            .as_str()
            .unwrap()
            .to_owned();
        assert!(served.contains(socket.strip_prefix("unix://").unwrap()));
    }

    #[test]
    fn the_lease_is_renewed_four_times_within_the_grace_period() {
        // The kubelet renews after a quarter of the lease's duration.
        let grace: u32 = NODE_GRACE.strip_suffix('s').unwrap().parse().unwrap();
        assert!(grace >= 4 * (NODE_LEASE / 4));
    }

    #[test]
    fn the_audit_policy_logs_all_writes_and_nothing_else() {
        let policy = parsed(&audit_policy());
        assert_eq!(policy["rules"][0]["verbs"].as_array().unwrap().len(), 5);
        assert_eq!(policy["rules"][1], json!({"level": "None"}));
    }
}
