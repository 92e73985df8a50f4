//! Processes of pods. The nodes of the local cluster are network namespaces of this machine, so
//! their processes are visible here.

use std::{fs, path::PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use rustix::{
    io::Errno,
    process::{Pid, Signal, kill_process},
};

use crate::Cluster;

const API_SERVER: &str = "kube-apiserver";
const CONTROLLER_MANAGER: &str = "kube-controller-manager";

/// Memory of a process, in bytes.
#[derive(Clone, Copy, Debug)]
pub struct Memory {
    pub resident: u64,
    /// The part of `resident` that is no file: heap and stacks, without the program's own code.
    pub anonymous: u64,
    /// Highest resident memory since the process started.
    pub peak: u64,
}

/// Memory of the only process of a pod.
///
/// # Errors
/// When it does not run.
pub fn memory(pod: &Pod) -> Result<Memory> {
    memory_of(pid(pod)?)
}

/// Anonymous memory of all processes of a pod.
///
/// # Errors
/// When it does not run, or one of its processes has just ended.
pub fn anonymous_memory(pod: &Pod) -> Result<u64> {
    pids(pod)?
        .into_iter()
        .map(|pid| Ok(memory_of(pid)?.anonymous))
        .sum()
}

pub(crate) fn memory_of(pid: Pid) -> Result<Memory> {
    let pid = pid.as_raw_pid();
    let status = fs::read_to_string(format!("/proc/{pid}/status"))?;
    let bytes = |field: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(field));
        let kib = line.and_then(|line| line.split_whitespace().nth(1)?.parse::<u64>().ok());
        kib.map(|kib| kib * 1024)
            .with_context(|| format!("/proc/{pid}/status has no {field}"))
    };
    Ok(Memory {
        resident: bytes("VmRSS")?,
        anonymous: bytes("RssAnon")?,
        peak: bytes("VmHWM")?,
    })
}

/// Root directory of a pod's container.
///
/// # Errors
/// When it does not run.
pub fn root(pod: &Pod) -> Result<PathBuf> {
    let first = pids(pod)?.into_iter().map(Pid::as_raw_pid).min();
    let first = first.context("the container has no process")?;
    Ok(format!("/proc/{first}/root").into())
}

/// Where this machine sees an absolute path of a pod's container.
///
/// # Errors
/// When it does not run.
pub fn path(pod: &Pod, in_container: &str) -> Result<PathBuf> {
    Ok(root(pod)?.join(in_container.trim_start_matches('/')))
}

/// Kills all processes of a pod.
///
/// # Errors
/// When it does not run.
pub fn kill(pod: &Pod) -> Result<()> {
    let pids = pids(pod)?;
    ensure!(!pids.is_empty(), "{} has no process", pod.name_any());
    for pid in pids {
        match kill_process(pid, Signal::KILL) {
            // A child process may have ended with its parent.
            Ok(()) | Err(Errno::SRCH) => (),
            Err(error) => return Err(error).context("failed to kill a process"),
        }
    }
    Ok(())
}

/// Kills the controller manager of the local cluster. [`Cluster::start_components`] starts it again.
///
/// # Errors
/// When the recorded process is not the controller manager.
pub async fn kill_controller_manager(cluster: &Cluster) -> Result<()> {
    let pid = component(cluster, CONTROLLER_MANAGER).await?;
    kill_process(pid, Signal::KILL).context("failed to kill the controller manager")
}

/// Stopped processes. They keep their connections and do not respond. They continue when this value
/// is dropped.
#[derive(Debug)]
pub struct Paused(Vec<Pid>);

impl Paused {
    /// Stops all processes of pods.
    ///
    /// # Errors
    /// When a pod does not run.
    pub fn all(pods: &[Pod]) -> Result<Self> {
        let mut paused = Self(Vec::new());
        for pod in pods {
            for pid in pids(pod)? {
                // The process may have ended since.
                if kill_process(pid, Signal::STOP).is_ok() {
                    paused.0.push(pid);
                }
            }
        }
        Ok(paused)
    }

    /// Stops the API server of the local cluster.
    ///
    /// # Errors
    /// When the recorded process is not the API server.
    pub async fn api_server(cluster: &Cluster) -> Result<Self> {
        let pid = component(cluster, API_SERVER).await?;
        kill_process(pid, Signal::STOP).context("failed to stop the API server")?;
        Ok(Self(vec![pid]))
    }
}

impl Drop for Paused {
    fn drop(&mut self) {
        for pid in &self.0 {
            if let Err(error) = kill_process(*pid, Signal::CONT) {
                eprintln!("failed to continue process {pid:?}: {error}");
            }
        }
    }
}

/// The recorded process of a component of the control plane, if it still is this component.
async fn component(cluster: &Cluster, name: &str) -> Result<Pid> {
    let pid = cluster.process(name).await?;
    let command = fs::read_to_string(format!("/proc/{}/cmdline", pid.as_raw_pid()))?;
    let is_component = command.split('\0').any(|word| word == name);
    ensure!(is_component, "process {pid:?} is not {name}");
    Ok(pid)
}

fn pid(pod: &Pod) -> Result<Pid> {
    match pids(pod)?.as_slice() {
        [pid] => Ok(*pid),
        others => bail!("the container has {} processes, not one", others.len()),
    }
}

/// Processes whose control group names the pod's running container.
fn pids(pod: &Pod) -> Result<Vec<Pid>> {
    let status = pod.status.as_ref().context("the pod has no status")?;
    let container = status
        .container_statuses
        .iter()
        .flatten()
        .find(|container| {
            let state = container.state.as_ref();
            state.is_some_and(|state| state.running.is_some())
        })
        .and_then(|container| container.container_id.as_deref())
        .context("the container does not run")?;
    let id = container.rsplit('/').next().unwrap_or(container);
    let mut found = Vec::new();
    for entry in fs::read_dir("/proc")?.flatten() {
        let number = entry.file_name().to_string_lossy().parse::<i32>();
        let groups = fs::read_to_string(entry.path().join("cgroup"));
        // Processes start and end while they are listed.
        if let (Ok(number), Ok(groups)) = (number, groups)
            && groups.contains(id)
        {
            found.extend(Pid::from_raw(number));
        }
    }
    Ok(found)
}
