//! The nodes of Valkey clusters. They start empty, and the operator forms each cluster with its commands.

use std::{collections::HashMap, io, net::IpAddr, sync::Arc};

use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    sync::Mutex,
};

use super::invalid;

const OK: &str = "+OK\r\n";
const STATISTICS: &str = "valkey_version:9.0.3\r\nused_memory:1000000\r\nmaxmemory:33554432\r\n\
    maxmemory_policy:allkeys-lru\r\nconnected_clients:1\r\ntotal_commands_processed:0\r\nkeyspace_hits:0\r\n\
    keyspace_misses:0\r\nevicted_keys:0\r\nexpired_keys:0\r\n";

#[derive(Clone, Default)]
pub(super) struct Nodes(Arc<Mutex<HashMap<IpAddr, Node>>>);

#[derive(Default)]
struct Node {
    /// All that it knows, with itself. Gossip takes no time here.
    members: Vec<IpAddr>,
    epoch: u64,
    /// As `CLUSTER NODES` shows them: ` 0-5460`.
    slots: String,
    primary: Option<String>,
}

impl Nodes {
    pub(super) async fn serve(self, stream: TcpStream) -> io::Result<()> {
        let own = stream.local_addr()?.ip();
        self.0.lock().await.entry(own).or_insert_with(|| Node {
            members: vec![own],
            ..Node::default()
        });
        let (mut stream, mut answers) = (BufReader::new(stream), String::new());
        loop {
            let words = command(&mut stream).await?;
            let words: Vec<_> = words.iter().map(String::as_str).collect();
            answers += &execute(&mut *self.0.lock().await, own, &words)?;
            // A pipeline gets its answers in one packet.
            if stream.buffer().is_empty() {
                stream.write_all(answers.as_bytes()).await?;
                answers.clear();
            }
        }
    }
}

fn execute(nodes: &mut HashMap<IpAddr, Node>, own: IpAddr, words: &[&str]) -> io::Result<String> {
    let text = |text: &str| Ok(format!("${}\r\n{text}\r\n", text.len()));
    let node = nodes.entry(own).or_default();
    match words {
        ["AUTH", ..] => (),
        ["DBSIZE"] => return Ok(":0\r\n".to_owned()),
        ["INFO", ..] => {
            let role = node.primary.as_ref().map_or("master", |_| "slave");
            return text(&format!(
                "{STATISTICS}role:{role}\r\nmaster_link_status:up\r\n"
            ));
        }
        ["CLUSTER", "GETSLOTMIGRATIONS"] => return Ok("*0\r\n".to_owned()),
        ["CLUSTER", "INFO"] => return text("cluster_state:ok\r\n"),
        ["CLUSTER", "MYID"] => return text(&id(own)),
        ["CLUSTER", "NODES"] => {
            let members = nodes[&own].members.iter();
            let lines = members.map(|member| line(*member, &nodes[member], *member == own));
            return text(&lines.collect::<String>());
        }
        ["CLUSTER", "ADDSLOTSRANGE", first, last] => node.slots = format!(" {first}-{last}"),
        ["CLUSTER", "REPLICATE", primary] => node.primary = Some((*primary).to_owned()),
        ["CLUSTER", "SET-CONFIG-EPOCH", epoch] => node.epoch = epoch.parse().map_err(invalid)?,
        ["CLUSTER", "MEET", other, _] => {
            let mut members = node.members.clone();
            let other = nodes.get(&other.parse().map_err(invalid)?);
            members.extend(other.iter().flat_map(|other| &other.members));
            members.sort();
            members.dedup();
            for member in &members {
                nodes
                    .entry(*member)
                    .or_default()
                    .members
                    .clone_from(&members);
            }
        }
        _ => return Err(invalid(format!("{words:?} is not simulated"))),
    }
    Ok(OK.to_owned())
}

/// One line of `CLUSTER NODES`.
fn line(address: IpAddr, node: &Node, is_own: bool) -> String {
    let Node { epoch, slots, .. } = node;
    let own = if is_own { "myself," } else { "" };
    let (role, primary) = match &node.primary {
        Some(primary) => ("slave", primary.as_str()),
        None => ("master", "-"),
    };
    let id = id(address);
    format!("{id} {address}:6379@16379 {own}{role} {primary} 0 0 {epoch} connected{slots}\n")
}

fn id(address: IpAddr) -> String {
    let bits = match address {
        IpAddr::V4(address) => address.to_bits().into(),
        IpAddr::V6(address) => address.to_bits(),
    };
    format!("{bits:040x}")
}

/// The operator sends no word with a line break, so the lengths of the words are not needed.
async fn command(stream: &mut BufReader<TcpStream>) -> io::Result<Vec<String>> {
    let count = next_line(stream).await?;
    let mut words = Vec::new();
    for _ in 0..count.trim_start_matches('*').parse().map_err(invalid)? {
        next_line(stream).await?;
        words.push(next_line(stream).await?);
    }
    Ok(words)
}

async fn next_line(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let line = stream.lines().next_line().await?;
    line.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}
