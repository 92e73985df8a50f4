//! Removes the cluster's files, and finds what `down` has left on the machine.

use std::fs;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use super::addresses::Family;
use super::files::remove_if_present;
use super::layout::{Layout, Node};
use super::{cgroup, device_socket, mounts, network, process};
use crate::command::output;
use crate::folder::{self, list};

const LIMIT: Duration = Duration::from_secs(10);
/// The kubelet creates links to the logs of containers here. The path is not configurable.
const LOG_LINKS: &str = "/var/log/containers";
/// The library of the network plugins writes its results here. The path is not configurable.
const NETWORK_RESULTS: &str = "/var/lib/cni/results";
/// Directories that components create. `down` removes them if they are empty.
const EMPTY_DIRECTORIES: [&str; 5] = [
    LOG_LINKS,
    NETWORK_RESULTS,
    "/var/lib/cni",
    "/var/lib/kubelet/device-plugins",
    "/var/lib/kubelet",
];

/// Removes the cluster's data. Programs, images and logs stay.
pub(crate) fn remove_files(layout: &Layout) -> anyhow::Result<()> {
    let directories = [
        layout.nodes(),
        layout.etcd(),
        layout.run(),
        layout.config(),
        layout.registry(),
        layout.pki(),
    ];
    let kubelets = Node::all().map(|node| layout.kubelet_dir(node));
    for directory in directories.into_iter().chain(kubelets) {
        folder::remove(&directory)?;
    }
    remove_if_present(&layout.kubeconfig())?;
    remove_if_present(&layout.like())?;
    for file in files_elsewhere(layout)? {
        remove_if_present(&file)?;
    }
    for directory in EMPTY_DIRECTORIES {
        // This fails for directories that are not empty, which must stay.
        drop(fs::remove_dir(directory));
    }
    Ok(())
}

/// Everything of the cluster that still exists on the machine, with one line for each item.
pub(crate) fn find(layout: &Layout) -> anyhow::Result<Vec<String>> {
    let mut left = Vec::new();
    let mut report = |kind: &str, items: Vec<String>| {
        left.extend(items.into_iter().map(|item| format!("{kind} {item}")));
    };
    let processes = process::running_from(&layout.bin())?;
    report(
        "process",
        processes
            .into_iter()
            .map(|(pid, line)| format!("{pid} {line}"))
            .collect(),
    );
    report("mount", shown(&mounts::below(layout.state())?));
    report("network namespace", network::namespaces()?);
    report("link", network::links()?);
    for family in Family::ALL {
        report("route", network::routes(family)?);
    }
    report("cgroup", shown(&cgroup::existing()?));
    report("file", shown(&files_elsewhere(layout)?));
    for tool in ["iptables-save", "ip6tables-save"] {
        // A machine without this tool has no such rules.
        if let Ok(rules) = output(&mut Command::new(tool), LIMIT) {
            report("firewall rule", rules_of_cluster(&rules));
        }
    }
    Ok(left)
}

/// Removes the sockets of killed shims. They are outside of the state directory, and only containerd's data
/// about running containers contains their paths.
pub(crate) fn remove_shim_sockets(containerd_state: &Path) -> anyhow::Result<()> {
    for bundle in list(&containerd_state.join("io.containerd.runtime.v2.task/k8s.io"))? {
        // A container that was being created has no shim yet.
        let Ok(address) = fs::read_to_string(bundle.join("address")) else {
            continue;
        };
        if let Some(socket) = address.trim().strip_prefix("unix://") {
            remove_if_present(Path::new(socket))?;
        }
    }
    Ok(())
}

/// Files of components outside of the state directory.
fn files_elsewhere(layout: &Layout) -> anyhow::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for link in list(Path::new(LOG_LINKS))? {
        if fs::read_link(&link).is_ok_and(|target| target.starts_with(layout.state())) {
            found.push(link);
        }
    }
    let state = layout.state().display().to_string();
    for result in list(Path::new(NETWORK_RESULTS))? {
        // Each file contains the path of its network namespace, which is in the state directory.
        if fs::read_to_string(&result).is_ok_and(|text| text.contains(&state)) {
            found.push(result);
        }
    }
    let socket = PathBuf::from(device_socket::PATH);
    // A kubelet that does not belong to the cluster would accept the connection.
    if socket.exists() && UnixStream::connect(&socket).is_err() {
        found.push(socket);
    }
    Ok(found)
}

/// Lines of `iptables-save` with an address of the cluster's ranges.
fn rules_of_cluster(saved: &str) -> Vec<String> {
    let starts = Family::ALL.map(Family::range_start);
    saved
        .lines()
        .filter(|line| starts.iter().any(|start| line.contains(start)))
        .map(str::to_owned)
        .collect()
}

fn shown(paths: &[PathBuf]) -> Vec<String> {
    paths
        .iter()
        .map(|path| path.display().to_string())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_firewall_rules_with_the_clusters_addresses_are_reported() {
        let saved = "*nat\n:KUBE-SERVICES - [0:0]\n\
                     -A KUBE-SERVICES -d 10.96.0.1/32 -j ACCEPT\n\
                     -A KUBE-SERVICES -d 10.231.128.1/32 -j ACCEPT\nCOMMIT\n";
        assert_eq!(
            rules_of_cluster(saved),
            ["-A KUBE-SERVICES -d 10.231.128.1/32 -j ACCEPT"]
        );
    }
}
