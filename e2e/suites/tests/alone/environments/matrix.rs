//! Tries a connection from each pod to each open port of each other pod.
//!
//! The pods of the local cluster are processes of this machine. So the test opens its sockets in their
//! network namespaces, and needs no program in their images.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    net::{IpAddr, SocketAddr},
    os::fd::AsFd as _,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use anyhow::{Result, anyhow, ensure};
use futures::{StreamExt as _, TryStreamExt as _, future::join_all, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, ResourceExt as _, api::ListParams};
use orlop_suites::{Cluster, WAIT_MAX, eventually, figure, process};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use tokio::{net::TcpSocket, time::timeout};

use super::declared::Declared;

/// A denied connection may get no answer. An allowed one has time to repeat a lost packet once.
const CONNECT_WITHIN: Duration = Duration::from_secs(2);
/// Pods that connect at the same time. Each needs up to 150 sockets, and a process may have 1,024.
const SOURCES_AT_ONCE: usize = 4;
/// The default of the chart's `networkPolicy.monitoringNamespaces`.
pub(super) const MONITORING: &str = "monitoring";

pub(super) struct Matrix<'a> {
    cluster: &'a Cluster,
    declared: Declared,
}

/// The connections of one or more rounds.
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) allowed: usize,
    denied: usize,
    wrong: Vec<String>,
}

/// A running pod.
struct End {
    pod: Pod,
    /// Directory of one of its processes in `/proc`.
    process: PathBuf,
    address: IpAddr,
    ports: BTreeSet<u16>,
}

impl<'a> Matrix<'a> {
    pub(super) const fn new(cluster: &'a Cluster, declared: Declared) -> Self {
        Self { cluster, declared }
    }

    /// Waits for a round without a wrong result. The nodes apply policies some time after they are written.
    pub(super) async fn becomes_right(&self) -> Result<Tally> {
        eventually(WAIT_MAX, "exactly the declared flows connect", async || {
            let tally = self.round(Tally::default()).await?;
            ensure!(tally.allowed > 0 && tally.denied > 0, "{tally:?}");
            Ok(tally)
        })
        .await
    }

    /// Adds one round to the tally, and fails on a wrong result. It leaves out a pod that has ended or
    /// restarted meanwhile, and a port that has closed.
    pub(super) async fn round(&self, mut tally: Tally) -> Result<Tally> {
        let before = self.ends().await?;
        let is_target = |it: &&End| it.pod.namespace().as_deref() != Some(MONITORING);
        let ports = before
            .iter()
            .filter(is_target)
            .flat_map(|end| end.ports.iter().map(move |port| (end, *port)));
        let targets: Vec<_> = ports.collect();
        let addresses: Vec<_> = targets
            .iter()
            .map(|(end, port)| SocketAddr::new(end.address, *port))
            .collect();
        let sources = before.iter().map(Some).chain([None]);
        let rows = sources.map(async |from| anyhow::Ok((from, connect(from, &addresses).await?)));
        let rows: Vec<_> = stream::iter(rows)
            .buffered(SOURCES_AT_ONCE)
            .try_collect()
            .await?;
        let after = self.ends().await?;
        let lasted = |end: &End| after.iter().find(|it| it.identity() == end.identity());
        for (from, results) in rows
            .into_iter()
            .filter(|(from, _)| from.is_none_or(|it| lasted(it).is_some()))
        {
            for ((to, port), is_connected) in targets.iter().zip(results) {
                let is_open = lasted(to).is_some_and(|it| it.ports.contains(port));
                if is_open && from.is_none_or(|it| it.address != to.address) {
                    tally.add(self.allows(from, to, *port), is_connected, || {
                        format!(
                            "{} -> {}:{port}",
                            from.map_or("outside".to_owned(), End::name),
                            to.name()
                        )
                    });
                }
            }
        }
        let shown = &tally.wrong[..tally.wrong.len().min(20)];
        ensure!(
            shown.is_empty(),
            "{} are wrong: {shown:#?}",
            tally.wrong.len()
        );
        Ok(tally)
    }

    fn allows(&self, from: Option<&End>, to: &End, port: u16) -> bool {
        let from = from.map(|it| &it.pod);
        // Prometheus is not isolated itself, so it also reaches what is open to everybody.
        if from.is_some_and(|it| it.namespace().as_deref() == Some(MONITORING)) {
            return self.declared.has_metrics(&to.pod, port)
                || self.declared.allows(None, &to.pod, port);
        }
        self.declared.allows(from, &to.pod, port)
    }

    async fn ends(&self) -> Result<Vec<End>> {
        let mut ends = Vec::new();
        for name in self.declared.namespaces().into_iter().chain([MONITORING]) {
            let pods = Api::<Pod>::namespaced(self.cluster.client(), name);
            ends.extend(
                pods.list(&ListParams::default())
                    .await?
                    .into_iter()
                    .filter_map(End::new),
            );
        }
        Ok(ends)
    }
}

impl Tally {
    fn add(&mut self, is_declared: bool, is_connected: bool, name: impl FnOnce() -> String) {
        match (is_declared, is_connected) {
            (true, true) => self.allowed += 1,
            (false, false) => self.denied += 1,
            (true, false) => self.wrong.push(format!("{} is refused", name())),
            (false, true) => self.wrong.push(format!("{} connects", name())),
        }
    }

    pub(super) fn print(&self, name: &str) {
        figure(&format!("{name}.allowed"), self.allowed, "connections");
        figure(&format!("{name}.denied"), self.denied, "connections");
    }
}

impl End {
    /// `None` if no container of the pod runs.
    fn new(pod: Pod) -> Option<Self> {
        let process = process::root(&pod).ok()?.parent()?.to_owned();
        Some(Self {
            address: pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()?,
            ports: open_ports(&process),
            process,
            pod,
        })
    }

    fn name(&self) -> String {
        format!(
            "{}/{}",
            self.pod.namespace().unwrap_or_default(),
            self.pod.name_any()
        )
    }

    fn identity(&self) -> (Option<&String>, &Path) {
        (self.pod.metadata.uid.as_ref(), &self.process)
    }
}

/// The ports on which the pod listens at more than its loopback address.
fn open_ports(process: &Path) -> BTreeSet<u16> {
    const LISTENS: &str = "0A";
    const LOOPBACK: [&str; 2] = ["0100007F", "00000000000000000000000001000000"];
    // The process may have ended, and a kernel may lack IPv6.
    let tables =
        ["net/tcp", "net/tcp6"].map(|it| fs::read_to_string(process.join(it)).unwrap_or_default());
    let sockets = tables.iter().flat_map(|it| it.lines()).filter_map(|line| {
        let columns: Vec<_> = line.split_whitespace().collect();
        let (address, port) = columns.get(1)?.split_once(':')?;
        let is_open =
            columns.get(3) == Some(&LISTENS) && !LOOPBACK.iter().any(|it| address.ends_with(it));
        u16::from_str_radix(port, 16).ok().filter(|_| is_open)
    });
    sockets.collect()
}

/// Whether each address accepts a connection from the pod, or else from this machine. Empty if the pod has
/// ended.
async fn connect(from: Option<&End>, addresses: &[SocketAddr]) -> Result<Vec<bool>> {
    let process = from.map_or(Path::new("/proc/self"), |it| &it.process);
    let Ok(network) = File::open(process.join("ns/net")) else {
        return Ok(Vec::new());
    };
    // A socket stays in the network namespace of the thread that has created it.
    let create = || -> Result<Vec<TcpSocket>> {
        move_into_link_name_space(network.as_fd(), Some(LinkNameSpaceType::Network))?;
        addresses.iter().map(|_| Ok(TcpSocket::new_v4()?)).collect()
    };
    let sockets = thread::scope(|scope| scope.spawn(create).join());
    let sockets = sockets.map_err(|_| anyhow!("failed to create sockets"))??;
    let attempts = sockets
        .into_iter()
        .zip(addresses)
        .map(async |(socket, address)| {
            matches!(
                timeout(CONNECT_WITHIN, socket.connect(*address)).await,
                Ok(Ok(_))
            )
        });
    Ok(join_all(attempts).await)
}
