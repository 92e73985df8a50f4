//! Starts and stops the cluster. Each step only does what is missing, so both may be interrupted and
//! repeated.

use std::fs::{self, File};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, bail, ensure};

use super::components::Components;
use super::layout::{Layout, Node};
use super::like::{Condition, Like};
use super::liveness::{self, while_all_run};
use super::process::{self, Program};
use super::record::{self, Record};
use super::{
    bootstrap, cgroup, device_socket, images, leftovers, mounts, network, packages, pki, registry,
    sysctl,
};
use crate::command::wait_until;
use crate::parallel::both;
use crate::progress::Progress;
use crate::target::Target;
use crate::{folder, go};

/// Time for a component to end after SIGTERM. An API server without etcd would need minutes.
const GRACE: Duration = Duration::from_secs(5);

/// Time for killed processes and their containers to end.
const KILL_LIMIT: Duration = Duration::from_secs(20);

/// Starts everything that does not run, and returns when the cluster is ready.
///
/// # Errors
/// This user is not root, a program cannot be built, or a component is not ready in time. The error
/// names the logs.
pub(crate) fn up(layout: &Layout, progress: Progress) -> anyhow::Result<Target> {
    let _lock = reserve(layout)?;
    let like = &Like::of(layout)?;
    if *like != Like::default() {
        progress.line(&format!("the cluster imitates: {like}"));
    }
    let mut needed = packages::OF_NODES.to_vec();
    if like.has(Condition::PrivateRegistry) {
        needed.extend(registry::PACKAGES);
    }
    let (version, ()) = both(
        || go::cluster(layout, progress),
        || packages::ensure(&needed, progress),
    )?;
    go::pause(layout)?;
    pki::ensure(layout, like).context("failed to create the cluster's certificates")?;
    sysctl::record(layout)?;
    progress.step("connect the nodes", || {
        remove_nodes_of_another_cluster(layout)?;
        for node in like.nodes().filter(|node| !network::netns(*node).exists()) {
            // Processes that still run are in a namespace that cannot be reached any more.
            kill_node(layout, node)?;
        }
        network::ensure(layout, like)
    })?;
    end_unrecorded(layout, &layout.bin())?;
    liveness::forget_ended(layout)?;
    let components = Components::new(layout, like, &version, progress)?;
    start_control_plane(layout, like, &components, &version, progress)?;
    start_nodes(layout, like, &components, progress)?;
    if like.has(Condition::PrivateRegistry) {
        progress.step("start the registry", || {
            ensure_running(layout, &components.registry()?)?;
            while_all_run(layout, |_| registry::wait_for_start())
        })?;
    }
    if like.has(Condition::AssignedUsers) {
        progress.step("wait for the assignment of users", || {
            while_all_run(layout, bootstrap::wait_for_assigned_users)
        })?;
    }
    Ok(Target::Local {
        kubeconfig: layout.kubeconfig(),
    })
}

/// Ends all processes, removes everything except programs, images and logs, and checks that nothing else
/// is left.
///
/// # Errors
/// Something is left. The error lists it.
pub(crate) fn down(layout: &Layout, progress: Progress) -> anyhow::Result<()> {
    ensure!(
        packages::is_root(),
        "the local Kubernetes needs root; run as root: cargo xtask down"
    );
    let _lock = lock(layout)?;
    ensure_no_other_checkout(layout)?;
    progress.step("stop the nodes", || {
        Node::all().try_for_each(|node| kill_node(layout, node))
    })?;
    progress.step("stop the control plane", || stop_control_plane(layout))?;
    progress.step("remove mounts, namespaces and cgroups", || {
        for node in Node::all() {
            leftovers::remove_shim_sockets(&layout.containerd_state(node))?;
        }
        mounts::unmount_below(layout.state())?;
        network::remove()?;
        Node::all().try_for_each(cgroup::remove)?;
        sysctl::restore(layout)?;
        leftovers::remove_files(layout)
    })?;
    progress.step("check that nothing is left", || {
        let left = leftovers::find(layout)?;
        if left.is_empty() {
            return Ok(());
        }
        bail!("this is left:\n  {}", left.join("\n  "))
    })
}

/// Checks that this checkout can start a cluster, and returns the lock of `up` and `down`.
pub(super) fn reserve(layout: &Layout) -> anyhow::Result<File> {
    packages::require_root("up")?;
    layout.ensure_usable_path()?;
    let lock = lock(layout)?;
    ensure_no_other_checkout(layout)?;
    Ok(lock)
}

/// Kills all processes of a node: containers, shims and components.
pub(crate) fn kill_node(layout: &Layout, node: Node) -> anyhow::Result<()> {
    let suffix = format!("-{}", node.name());
    for record in record::all(&layout.run())? {
        if record.name.ends_with(&suffix) {
            end(layout, &record, Duration::ZERO)?;
        }
    }
    // A process that is being started may be missing in the list. It is in the next one.
    wait_until(
        &format!("the end of all processes of {}", node.name()),
        KILL_LIMIT,
        || {
            let alive = cgroup::processes(node)?;
            for pid in &alive {
                process::kill_in_cgroup(*pid, &node.cgroup())?;
            }
            Ok(alive.is_empty())
        },
    )
}

fn start_control_plane(
    layout: &Layout,
    like: &Like,
    components: &Components<'_>,
    version: &str,
    progress: Progress,
) -> anyhow::Result<()> {
    let fresh = !layout.etcd().exists();
    let step = if fresh {
        "start the control plane"
    } else {
        "check the control plane"
    };
    progress.step(step, || {
        if fresh {
            // The logs belong to an earlier cluster. Tests read the audit log of this one.
            folder::remove(&layout.logs())?;
        }
        ensure_running(layout, &components.etcd()?)?;
        ensure_running(layout, &components.apiserver()?)?;
        while_all_run(layout, bootstrap::wait_for_apiserver)?;
        ensure_running(layout, &components.controller_manager()?)?;
        ensure_running(layout, &components.scheduler()?)?;
        bootstrap::apply(layout, like, version)?;
        // Without the access rights that were just applied, it would fail and wait before it retries.
        ensure_running(layout, &components.provisioner()?)?;
        ensure_running(layout, &components.metrics_server()?)?;
        while_all_run(layout, bootstrap::wait_for_metrics)
    })
}

fn start_nodes(
    layout: &Layout,
    like: &Like,
    components: &Components<'_>,
    progress: Progress,
) -> anyhow::Result<()> {
    progress.step("start the container runtimes", || {
        for node in like.nodes() {
            cgroup::create(node)?;
            fs::create_dir_all(layout.node_dir(node).join("volumes"))?;
            remove_dead_containers(layout, node)?;
            ensure_running(layout, &components.containerd(node)?)?;
        }
        Ok(())
    })?;
    images::import_pause(layout, progress)?;
    progress.step("start the nodes", || {
        for node in like.nodes() {
            let kubelet = components.kubelet(node)?;
            ensure_running(layout, &kubelet)?;
            ensure_running(layout, &components.kube_proxy(node)?)?;
            while_all_run(layout, |layout| {
                device_socket::wait_until_bound(layout, &kubelet.name)
            })?;
        }
        while_all_run(layout, |it| bootstrap::wait_for_registration(it, like))?;
        for node in like.nodes() {
            ensure_running(layout, &components.netpol(node)?)?;
        }
        while_all_run(layout, |it| bootstrap::wait_for_nodes(it, like))
    })?;
    progress.step("wait for DNS", || {
        while_all_run(layout, |it| bootstrap::wait_for_dns(it, like))
    })
}

/// Removes the processes and network namespaces of nodes whose data this checkout does not have: they
/// belong to another checkout, or `target` was removed. Such a namespace still has routes to old pods. The
/// network plugin gives their addresses to new pods and keeps the routes, so the new pods are unreachable.
fn remove_nodes_of_another_cluster(layout: &Layout) -> anyhow::Result<()> {
    let is_of_other_checkout = network::owner().is_some_and(|owner| owner != layout.state());
    if layout.etcd().exists() && !is_of_other_checkout {
        return Ok(());
    }
    Node::all().try_for_each(|node| kill_node(layout, node))?;
    network::remove()
}

/// Starts the program if it does not run, and restarts it if its digest has changed.
fn ensure_running(layout: &Layout, program: &Program) -> anyhow::Result<()> {
    if let Some(record) = record::read(&layout.run(), &program.name)? {
        if record.is_running(&program.digest) {
            return Ok(());
        }
        end(layout, &record, GRACE)?;
    }
    process::start(program, &layout.run(), &layout.logs())
}

/// If a node has no process, it was killed or the machine was restarted. containerd's data about running
/// containers is wrong then and must be removed.
fn remove_dead_containers(layout: &Layout, node: Node) -> anyhow::Result<()> {
    let state = layout.containerd_state(node);
    if !state.exists() || !cgroup::processes(node)?.is_empty() {
        return Ok(());
    }
    leftovers::remove_shim_sockets(&state)?;
    mounts::unmount_below(&state)?;
    folder::remove(&state)
}

fn stop_control_plane(layout: &Layout) -> anyhow::Result<()> {
    let mut records = record::all(&layout.run())?;
    // etcd is the last one, because an API server without it does not end.
    records.sort_by_key(|record| record.name == "etcd");
    records
        .iter()
        .try_for_each(|record| end(layout, record, Duration::ZERO))?;
    end_unrecorded(layout, &layout.bin())?;
    match network::owner() {
        Some(owner) if owner != layout.state() => end_unrecorded(layout, &owner.join("bin")),
        _ => Ok(()),
    }
}

/// Ends components without a record, for example after `target` was removed. They would keep the ports.
fn end_unrecorded(layout: &Layout, bin: &Path) -> anyhow::Result<()> {
    let recorded: Vec<_> = record::all(&layout.run())?
        .into_iter()
        .map(|record| record.pid)
        .collect();
    wait_until("the end of components without a record", KILL_LIMIT, || {
        let mut unrecorded = process::running_from(bin)?;
        unrecorded.retain(|(pid, _)| !recorded.contains(pid));
        for (pid, _) in &unrecorded {
            process::kill_running_from(*pid, bin)?;
        }
        Ok(unrecorded.is_empty())
    })
}

/// Only one cluster can run on a machine. If the processes of another checkout's cluster have ended, its
/// remains are removed as those of this checkout.
///
/// # Errors
/// The cluster of another checkout runs.
fn ensure_no_other_checkout(layout: &Layout) -> anyhow::Result<()> {
    let Some(owner) = network::owner().filter(|owner| owner != layout.state()) else {
        return Ok(());
    };
    ensure!(
        process::running_from(&owner.join("bin"))?.is_empty(),
        "the cluster of another checkout runs on this machine ({}); run `cargo xtask down` there",
        owner.display()
    );
    Ok(())
}

fn end(layout: &Layout, record: &Record, grace: Duration) -> anyhow::Result<()> {
    process::stop(record, grace).with_context(|| format!("failed to stop {}", record.name))?;
    record::remove(&layout.run(), &record.name)
}

/// Only one `up` or `down` may run at a time.
fn lock(layout: &Layout) -> anyhow::Result<File> {
    fs::create_dir_all(layout.state())?;
    let file = File::create(layout.state().join("lock"))?;
    file.try_lock()
        .context("another `cargo xtask up` or `down` is running; wait for its end")?;
    Ok(file)
}
