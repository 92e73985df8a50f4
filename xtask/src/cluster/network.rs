//! The network: a bridge on the host, a network namespace for each node with a link to the bridge, and
//! static routes. No traffic of the cluster leaves the machine.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};
use serde::Deserialize;

use super::addresses::Family;
use super::layout::{BRIDGE, Layout, Node, PREFIX};
use super::like::Like;
use crate::command::{output, run};

const LIMIT: Duration = Duration::from_secs(10);

/// Creates the bridge, namespaces, links and routes that are missing.
pub(crate) fn ensure(layout: &Layout, like: &Like) -> anyhow::Result<()> {
    if !link_exists(BRIDGE) {
        like.families().try_for_each(ensure_range_is_free)?;
        ip(&format!("link add {BRIDGE} type bridge"))?;
    }
    let alias = ["link", "set", BRIDGE, "alias"];
    run(Command::new("ip").args(alias).arg(layout.state()), LIMIT)?;
    ip(&format!("link set {BRIDGE} up"))?;
    for node in like.nodes() {
        ensure_node(like, node).with_context(|| format!("failed to connect {}", node.name()))?;
    }
    for family in like.families() {
        ip(&add_address(family, family.host(), BRIDGE))?;
        for node in like.nodes() {
            ip(&route_to_pods(family, node))?;
        }
        if gateway(family)?.is_none() {
            choose_gateway(family)?;
        }
    }
    Ok(())
}

/// The file of the node's network namespace.
pub(crate) fn netns(node: Node) -> PathBuf {
    Path::new("/run/netns").join(node.netns())
}

/// Disconnects the node.
pub(crate) fn cut(like: &Like, node: Node) -> anyhow::Result<()> {
    ip(&format!("link set {} down", node.link()))?;
    like.families().try_for_each(choose_gateway)
}

/// Connects the node again.
pub(crate) fn heal(like: &Like, node: Node) -> anyhow::Result<()> {
    ensure_node(like, node)?;
    like.families().try_for_each(choose_gateway)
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
pub(super) fn routes(family: Family) -> anyhow::Result<Vec<String>> {
    let all = show_routes(family, &[])?;
    Ok(all
        .into_iter()
        .map(|route| route.destination)
        .filter(|to| to.starts_with(family.range_start()))
        .collect())
}

fn ensure_node(like: &Like, node: Node) -> anyhow::Result<()> {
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
    inside(node, "link set eth0 up")?;
    for family in like.families() {
        for (key, value) in node_settings(family) {
            sysctl(node, key, value)?;
        }
        inside(node, &add_address(family, &family.node(node), "eth0"))?;
        for other in like.nodes().filter(|other| *other != node) {
            inside(node, &route_to_pods(family, other))?;
        }
        // The node's own connections to Services need a route before the rules of kube-proxy apply to
        // them. This route leads nowhere, so a Service without rules is unreachable.
        inside(
            node,
            &format!("route replace {} dev eth0", family.services()),
        )?;
    }
    Ok(())
}

/// Files below `/proc/sys/net` with their values.
fn node_settings(family: Family) -> [(&'static str, &'static str); 2] {
    match family {
        Family::V4 => [
            ("ipv4/ip_forward", "1"),
            ("ipv4/conf/all/send_redirects", "0"),
        ],
        Family::V6 => [
            ("ipv6/conf/all/forwarding", "1"),
            // The link to a new pod would be unusable during the detection of duplicate addresses.
            ("ipv6/conf/default/accept_dad", "0"),
        ],
    }
}

fn add_address(family: Family, address: &str, link: &str) -> String {
    // No program can listen on an address during the detection of duplicates.
    let (prefix, flags) = (family.nodes_prefix(), family.choose("", " nodad"));
    format!("address replace {address}/{prefix} dev {link}{flags}")
}

fn route_to_pods(family: Family, node: Node) -> String {
    format!(
        "route replace {} via {}",
        family.pods_of(node),
        family.node(node)
    )
}

/// Routes the host's connections to cluster IPs through the first connected node, if the present node is
/// disconnected. Existing connections of the host break then, because the old node translates them.
fn choose_gateway(family: Family) -> anyhow::Result<()> {
    let Some(node) = Node::all().find(|node| is_up(*node)) else {
        return Ok(());
    };
    let current = gateway(family)?;
    let stays = Node::all().any(|node| is_up(node) && current == Some(family.node(node)));
    if stays {
        return Ok(());
    }
    ip(&format!(
        "route replace {} via {}",
        family.services(),
        family.node(node)
    ))
}

/// Address of the node through which the host reaches cluster IPs.
fn gateway(family: Family) -> anyhow::Result<Option<String>> {
    let routes = show_routes(family, &[family.services()])?;
    Ok(routes.into_iter().find_map(|route| route.gateway))
}

fn show_routes(family: Family, selector: &[&str]) -> anyhow::Result<Vec<Route>> {
    let mut command = Command::new("ip");
    command.args([family.choose("-4", "-6"), "-json", "route", "show"]);
    parse_routes(&output(command.args(selector), LIMIT)?)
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

fn ensure_range_is_free(family: Family) -> anyhow::Result<()> {
    let taken = routes(family)?;
    ensure!(
        taken.is_empty(),
        "this machine already uses addresses of the cluster's range {}: {}",
        family.range(),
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

fn sysctl(node: Node, key: &str, value: &str) -> anyhow::Result<()> {
    let script = format!("echo {value} > /proc/sys/net/{key}");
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
    fn routes_are_read_from_the_output_of_ip() {
        let json = r#"[{"dst":"default","gateway":"198.51.100.1","dev":"eth0"},
                       {"dst":"10.231.0.0/24","dev":"orlop0","protocol":"kernel"}]"#;
        let routes = parse_routes(json).unwrap();
        assert_eq!(routes[0].gateway.as_deref(), Some("198.51.100.1"));
        assert_eq!(routes[1].destination, "10.231.0.0/24");
        assert!(parse_routes("").unwrap().is_empty());
    }
}
