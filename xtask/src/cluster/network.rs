//! The network: a bridge on the host, a network namespace for each node with a link to the bridge, and
//! static routes. No traffic of the cluster leaves the machine.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};
use serde::Deserialize;

use super::layout::{BRIDGE, HOST, Layout, NODES_PREFIX, Node, PREFIX, RANGE, SERVICES};
use crate::command::{output, run};

const LIMIT: Duration = Duration::from_secs(10);

/// Creates the bridge, namespaces, links and routes that are missing.
pub(crate) fn ensure(layout: &Layout) -> anyhow::Result<()> {
    if !link_exists(BRIDGE) {
        ensure_range_is_free()?;
        ip(&format!("link add {BRIDGE} type bridge"))?;
    }
    let alias = ["link", "set", BRIDGE, "alias"];
    run(Command::new("ip").args(alias).arg(layout.state()), LIMIT)?;
    ip(&format!(
        "address replace {HOST}/{NODES_PREFIX} dev {BRIDGE}"
    ))?;
    ip(&format!("link set {BRIDGE} up"))?;
    for node in Node::all() {
        ensure_node(node).with_context(|| format!("failed to connect {}", node.name()))?;
    }
    for node in Node::all() {
        ip(&format!(
            "route replace {} via {}",
            node.pods(),
            node.address()
        ))?;
    }
    if gateway()?.is_none() {
        choose_gateway()?;
    }
    Ok(())
}

/// The file of the node's network namespace.
pub(crate) fn netns(node: Node) -> PathBuf {
    Path::new("/run/netns").join(node.netns())
}

/// Disconnects the node.
pub(crate) fn cut(node: Node) -> anyhow::Result<()> {
    ip(&format!("link set {} down", node.link()))?;
    choose_gateway()
}

/// Connects the node again.
pub(crate) fn heal(node: Node) -> anyhow::Result<()> {
    ensure_node(node)?;
    choose_gateway()
}

/// The state directory of the checkout whose cluster runs on this machine. The bridge's alias contains it.
pub(crate) fn owner() -> Option<PathBuf> {
    let alias =
        fs::read_to_string(Path::new("/sys/class/net").join(BRIDGE).join("ifalias")).ok()?;
    let alias = alias.trim();
    (!alias.is_empty()).then(|| PathBuf::from(alias))
}

/// Removes namespaces, links and routes.
pub(crate) fn remove() -> anyhow::Result<()> {
    for name in namespaces()? {
        ip(&format!("netns delete {name}"))?;
    }
    // The kernel removes the links of a namespace a moment later.
    for link in links()? {
        if link_exists(&link) {
            ip(&format!("link delete {link}")).or_else(|error| {
                if link_exists(&link) {
                    Err(error)
                } else {
                    Ok(())
                }
            })?;
        }
    }
    Ok(())
}

/// Existing network namespaces of nodes.
pub(crate) fn namespaces() -> anyhow::Result<Vec<String>> {
    let directory = Path::new("/run/netns");
    if !directory.exists() {
        return Ok(Vec::new());
    }
    let mut names = Vec::new();
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name.starts_with(PREFIX) {
            names.push(name);
        }
    }
    Ok(names)
}

/// Existing links of the cluster on the host.
pub(crate) fn links() -> anyhow::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir("/sys/class/net")? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name.starts_with(PREFIX) || name == BRIDGE {
            names.push(name);
        }
    }
    Ok(names)
}

/// Destinations of the host's routes to addresses of the cluster.
pub(crate) fn routes() -> anyhow::Result<Vec<String>> {
    let text = output(Command::new("ip").args(["-json", "route", "show"]), LIMIT)?;
    let all = parse_routes(&text)?;
    Ok(all
        .into_iter()
        .map(|route| route.destination)
        .filter(|to| is_in_range(to))
        .collect())
}

fn ensure_node(node: Node) -> anyhow::Result<()> {
    let (name, link) = (node.netns(), node.link());
    // After a reboot the file exists without its namespace.
    if netns(node).exists() && inside(node, "link show lo").is_err() {
        ip(&format!("netns delete {name}"))?;
    }
    if !netns(node).exists() {
        // An existing link leads to a namespace without a name.
        if link_exists(&link) {
            ip(&format!("link delete {link}"))?;
        }
        ip(&format!("netns add {name}"))?;
    }
    if !link_exists(&link) {
        ip(&format!(
            "link add {link} type veth peer name eth0 netns {name}"
        ))?;
    }
    ip(&format!("link set {link} master {BRIDGE}"))?;
    ip(&format!("link set {link} up"))?;
    inside(node, "link set lo up")?;
    inside(
        node,
        &format!("address replace {}/{NODES_PREFIX} dev eth0", node.address()),
    )?;
    inside(node, "link set eth0 up")?;
    for other in Node::all().filter(|other| *other != node) {
        inside(
            node,
            &format!("route replace {} via {}", other.pods(), other.address()),
        )?;
    }
    // The node's own connections to Services need a route before the rules of kube-proxy apply to them.
    // This route leads nowhere, so a Service without rules is unreachable.
    inside(node, &format!("route replace {SERVICES} dev eth0"))?;
    for (key, value) in [("ip_forward", "1"), ("conf/all/send_redirects", "0")] {
        sysctl(node, key, value)?;
    }
    Ok(())
}

/// Routes the host's connections to cluster IPs through the first connected node, if the present node is
/// disconnected. Existing connections of the host break then, because the old node translates them.
fn choose_gateway() -> anyhow::Result<()> {
    let Some(node) = Node::all().find(|node| is_up(*node)) else {
        return Ok(());
    };
    let current = gateway()?;
    let stays =
        Node::all().any(|node| is_up(node) && current.as_deref() == Some(node.address().as_str()));
    if stays {
        return Ok(());
    }
    ip(&format!("route replace {SERVICES} via {}", node.address()))
}

/// Address of the node through which the host reaches cluster IPs.
fn gateway() -> anyhow::Result<Option<String>> {
    let text = output(
        Command::new("ip").args(["-json", "route", "show", SERVICES]),
        LIMIT,
    )?;
    Ok(parse_routes(&text)?
        .into_iter()
        .find_map(|route| route.gateway))
}

fn is_up(node: Node) -> bool {
    let flags = Path::new("/sys/class/net").join(node.link()).join("flags");
    // linux/if.h: IFF_UP is the lowest bit.
    fs::read_to_string(flags)
        .ok()
        .and_then(|text| u32::from_str_radix(text.trim().trim_start_matches("0x"), 16).ok())
        .is_some_and(|flags| flags & 1 == 1)
}

fn link_exists(name: &str) -> bool {
    Path::new("/sys/class/net").join(name).exists()
}

fn ensure_range_is_free() -> anyhow::Result<()> {
    let taken = routes()?;
    ensure!(
        taken.is_empty(),
        "this machine already uses addresses of the cluster's range {RANGE}: {}",
        taken.join(", ")
    );
    Ok(())
}

#[derive(Deserialize)]
struct Route {
    #[serde(rename = "dst")]
    destination: String,
    gateway: Option<String>,
}

fn parse_routes(json: &str) -> anyhow::Result<Vec<Route>> {
    // Without routes, ip prints no JSON.
    if json.trim().is_empty() {
        return Ok(Vec::new());
    }
    serde_json::from_str(json).context("failed to read the host's routes")
}

/// Whether a destination is in the cluster's range, which is a /16.
fn is_in_range(destination: &str) -> bool {
    let octets = |address: &str| {
        address
            .split('.')
            .take(2)
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    octets(destination) == octets(RANGE)
}

fn sysctl(node: Node, key: &str, value: &str) -> anyhow::Result<()> {
    let script = format!("echo {value} > /proc/sys/net/ipv4/{key}");
    let mut command = Command::new("nsenter");
    command
        .arg(format!("--net={}", netns(node).display()))
        .args(["sh", "-c", &script]);
    run(&mut command, LIMIT)
}

fn inside(node: Node, words: &str) -> anyhow::Result<()> {
    ip(&format!("-netns {} {words}", node.netns()))
}

fn ip(words: &str) -> anyhow::Result<()> {
    run(Command::new("ip").args(words.split(' ')), LIMIT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn routes_to_the_range_are_recognised() {
        assert!(is_in_range("10.231.17.0/24"));
        assert!(is_in_range("10.231.0.0/16"));
        assert!(!is_in_range("10.23.0.0/16"));
        assert!(!is_in_range("default"));
    }

    #[test]
    fn routes_are_read_from_the_output_of_ip() {
        let json = r#"[{"dst":"default","gateway":"198.51.100.1","dev":"eth0"},
                       {"dst":"10.231.0.0/24","dev":"orlop0","protocol":"kernel"}]"#;
        let routes = parse_routes(json).unwrap();
        assert_eq!(routes[0].gateway.as_deref(), Some("198.51.100.1"));
        assert_eq!(routes[1].destination, "10.231.0.0/24");
        assert!(parse_routes("").unwrap().is_empty());
    }
}
