//! A Kubernetes without machines: its own etcd, API server, controllers, scheduler and DNS, and KWOK, which
//! reports nodes, pods and volumes as ready.
//!
//! The local cluster cannot be used, because its kube-proxy and its network plugin would work for each of the
//! fleet's Services and pods. This one runs in namespaces of its own for network, mounts and processes. So it
//! reaches nothing else, and all its processes end with the benchmark.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{self, Stdio},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::{core::v1::Node, storage::v1::StorageClass};
use kube::{Api, api::PostParams};
use orlop_suites::{Cluster, OPERATOR_NAMESPACE, eventually, repository};
use serde_json::json;
use tokio::process::{Child, Command};

/// RFC 2544 reserves these addresses for benchmarks. All belong to the loopback interface here, so one
/// server answers for every pod and every Service.
const ADDRESSES: &str = "198.18.0.0/15";
const SERVICES: &str = "198.18.0.0/16";
const PODS: &str = "198.19.0.1/16";
const HOST: &str = "198.19.255.254";
const TOKEN: &str = "benchmark";
const NODES: u32 = 60;
const ZONES: u32 = 3;
const STARTS_WITHIN: Duration = Duration::from_mins(3);
/// Those that make pods and endpoints from the operator's objects.
const CONTROLLERS: &str = "clusterrole-aggregation,deployment,disruption,endpointslice,garbagecollector,job,\
    replicaset,serviceaccount,statefulset";
/// KWOK's own descriptions of what a kubelet and a provisioner do.
const STAGES: [&str; 6] = [
    "node/fast/node-initialize",
    "pod/fast/pod-complete",
    "pod/fast/pod-delete",
    "pod/fast/pod-ready",
    "volume/fast/pv-bind",
    "volume/fast/pvc-provision",
];
/// With their defaults of 20 and 50 requests in a second, the fleet would take hours to start.
const FAST_CLIENT: [&str; 4] = [
    "--kube-api-qps=1000",
    "--kube-api-burst=1000",
    "--leader-elect=false",
    "--secure-port=0",
];

pub(super) struct ControlPlane {
    /// Has the programs in `bin`, and gets all files and logs.
    folder: PathBuf,
    processes: Vec<(&'static str, Child)>,
}

impl ControlPlane {
    /// Starts it, and installs the chart. `kwok` is the folder of KWOK's source.
    pub(super) async fn start(folder: &Path, kwok: &Path) -> Result<(Self, Cluster)> {
        ensure!(
            process::id() == 1,
            "this benchmark needs namespaces of its own; run `cargo xtask bench fleet`"
        );
        let mut plane = Self {
            folder: folder.to_owned(),
            processes: Vec::new(),
        };
        plane.write_files()?;
        run("ip", &["link", "set", "lo", "up"]).await?;
        run("ip", &["route", "add", "local", ADDRESSES, "dev", "lo"]).await?;
        let resolver = plane.file("resolv.conf");
        run("mount", &["--bind", &resolver, "/etc/resolv.conf"]).await?;
        plane.start_api_server()?;
        let cluster = eventually(STARTS_WITHIN, "the API server is ready", async || {
            let cluster = Cluster::connect().await?;
            cluster.kubectl(&["get", "--raw=/readyz"]).await?;
            Ok(cluster)
        })
        .await?;
        plane.start_its_clients(kwok)?;
        create_nodes(&cluster).await?;
        let chart = repository("charts/orlop").display().to_string();
        let install = ["install", "orlop", &chart, "--create-namespace"];
        let namespace = ["--namespace", OPERATOR_NAMESPACE];
        cluster.helm(&[&install[..], &namespace].concat()).await?;
        Ok((plane, cluster))
    }

    /// # Errors
    /// One of its programs has ended, for example for lack of memory.
    pub(super) fn ensure_runs(&mut self) -> Result<()> {
        for (name, process) in &mut self.processes {
            let (ended, logs) = (process.try_wait()?, self.folder.display());
            ensure!(ended.is_none(), "{name} has ended; see its log in {logs}");
        }
        Ok(())
    }

    fn write_files(&self) -> Result<()> {
        let kubeconfig = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "fleet",
            "clusters": [{"name": "fleet", "cluster": {
                "server": "https://127.0.0.1:6443", "certificate-authority": self.file("apiserver.crt"),
            }}],
            "users": [{"name": "admin", "user": {"token": TOKEN}}],
            "contexts": [{"name": "fleet", "context": {"cluster": "fleet", "user": "admin"}}],
        });
        let server = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
        let dns = format!(
            ".:53 {{\n errors\n kubernetes cluster.local {{\n  kubeconfig {}\n }}\n}}\n",
            self.file("kubeconfig")
        );
        let files = [
            ("kubeconfig", kubeconfig.to_string()),
            ("apiserver.crt", server.cert.pem()),
            ("apiserver.key", server.signing_key.serialize_pem()),
            (
                "tokens.csv",
                format!("{TOKEN},admin,admin,system:masters\n"),
            ),
            ("Corefile", dns),
            ("resolv.conf", "nameserver 127.0.0.1\n".to_owned()),
            ("accounts.pub", server.signing_key.public_key_pem()),
        ];
        for (name, content) in files {
            fs::write(self.file(name), content)?;
        }
        Ok(())
    }

    fn start_api_server(&mut self) -> Result<()> {
        let etcd = [
            &format!("--data-dir={}", self.file("etcd")),
            "--unsafe-no-fsync",
            "--quota-backend-bytes=8589934592",
        ];
        self.spawn("etcd", &etcd)?;
        let key = self.file("apiserver.key");
        let api_server = [
            "--etcd-servers=http://127.0.0.1:2379",
            &format!("--advertise-address={HOST}"),
            &format!("--service-cluster-ip-range={SERVICES}"),
            &format!("--tls-cert-file={}", self.file("apiserver.crt")),
            &format!("--tls-private-key-file={key}"),
            &format!("--token-auth-file={}", self.file("tokens.csv")),
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            &format!("--service-account-key-file={}", self.file("accounts.pub")),
            &format!("--service-account-signing-key-file={key}"),
            // No controller would remove the taint of a new node.
            "--disable-admission-plugins=TaintNodesByCondition",
        ];
        self.spawn("kube-apiserver", &api_server)
    }

    fn start_its_clients(&mut self, kwok: &Path) -> Result<()> {
        let kubeconfig = &*format!("--kubeconfig={}", self.file("kubeconfig"));
        let scheduler = [&FAST_CLIENT[..], &[kubeconfig]].concat();
        self.spawn("kube-scheduler", &scheduler)?;
        let controllers = format!("--controllers={CONTROLLERS}");
        let manager = [&scheduler[..], &[&controllers]].concat();
        self.spawn("kube-controller-manager", &manager)?;
        self.spawn("coredns", &["-conf", &self.file("Corefile")])?;
        let stages = kwok.join("kustomize/stage");
        let stages = STAGES.map(|stage| format!("--config={}/{stage}.yaml", stages.display()));
        let (pods, node) = (format!("--cidr={PODS}"), format!("--node-ip={HOST}"));
        let mut arguments = vec![kubeconfig, "--manage-all-nodes", &pods, &node];
        arguments.extend(stages.iter().map(String::as_str));
        self.spawn("kwok", &arguments)
    }

    fn spawn(&mut self, name: &'static str, arguments: &[&str]) -> Result<()> {
        // All but KWOK are commands of one program.
        let is_component = name != "kwok";
        let program = if is_component {
            "bin/cluster"
        } else {
            "bin/kwok"
        };
        let process = Command::new(self.file(program))
            .args(is_component.then_some(name))
            .args(arguments)
            .stdout(Stdio::null())
            .stderr(File::create(self.file(&format!("{name}.log")))?)
            .kill_on_drop(true)
            .spawn();
        let process = process.with_context(|| format!("failed to start {name}"))?;
        self.processes.push((name, process));
        Ok(())
    }

    fn file(&self, name: &str) -> String {
        self.folder.join(name).display().to_string()
    }
}

/// Also creates the StorageClass whose claims KWOK binds.
async fn create_nodes(cluster: &Cluster) -> Result<()> {
    let parameters = PostParams::default();
    for number in 0..NODES {
        let (name, zone) = (format!("node-{number}"), format!("zone-{}", number % ZONES));
        let room = json!({"cpu": "1000", "memory": "4Ti", "pods": "1000"});
        let node: Node = serde_json::from_value(json!({
            "metadata": {"name": name, "labels": {
                "kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "topology.kubernetes.io/zone": zone,
            }},
            "status": {"capacity": room, "allocatable": room},
        }))?;
        Api::all(cluster.client())
            .create(&parameters, &node)
            .await?;
    }
    let class: StorageClass = serde_json::from_value(json!({
        "metadata": {"name": "kwok-volume", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
        "provisioner": "kwok.x-k8s.io/volume",
    }))?;
    Api::all(cluster.client())
        .create(&parameters, &class)
        .await?;
    Ok(())
}

async fn run(program: &str, arguments: &[&str]) -> Result<()> {
    let status = Command::new(program).args(arguments).status().await;
    let status = status.with_context(|| format!("failed to start {program}"))?;
    ensure!(status.success(), "{program} {arguments:?} has failed");
    Ok(())
}
