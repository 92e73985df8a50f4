//! `orlop cache hot-keys`: adds the lists of the most used keys of all proxies.

use std::{cmp::Reverse, collections::BTreeMap};

use anyhow::anyhow;
use orlop_contract::cache::{HOT_KEYS_COMMAND, PORT};
use orlop_crds::BindingReference;
use orlop_plan::cache::proxy_selector;
use redis::{AsyncConnectionConfig, RedisConnectionInfo, aio::MultiplexedConnection};
use serde::Serialize;

use super::{Items, target::CacheTarget};
use crate::{
    Failure,
    args::HotKeys,
    cluster::Cluster,
    forward::{self, step},
    output,
    terminal::{Cell, Style},
};

#[derive(Serialize)]
struct HotKey {
    key: String,
    /// Estimate for the last 30 to 60 seconds.
    commands: u64,
}

pub(super) async fn run(args: &HotKeys, cluster: &Cluster) -> Result<(), Failure> {
    let cache = CacheTarget::find(args.view.name.as_deref(), cluster).await?;
    let pods = proxies(&cache, cluster).await?;
    let binding = BindingReference::of(cache.name()).name;
    let login = RedisConnectionInfo::default()
        .set_username(forward::secret(&binding, "username", cluster).await?)
        .set_password(forward::secret(&binding, "password", cluster).await?)
        .set_skip_set_lib_name();
    let mut sums: BTreeMap<Vec<u8>, u64> = BTreeMap::new();
    for pod in &pods {
        for (key, commands) in read(pod, &login, cluster).await? {
            let sum = sums.entry(key).or_default();
            *sum = sum.saturating_add(commands);
        }
    }
    let keys = sums.iter().map(|(key, commands)| HotKey {
        key: escaped(key),
        commands: *commands,
    });
    let mut keys: Vec<_> = keys.collect();
    keys.sort_by_key(|key| Reverse(key.commands));
    keys.truncate(args.limit);
    match args.view.output {
        Some(format) => output::print_value(&Items { items: &keys }, format)?,
        None if keys.is_empty() => output::print("the proxies have sampled no recent command\n")?,
        None => {
            let row =
                |it: &HotKey| vec![Cell::plain(it.commands.to_string()), Cell::plain(&it.key)];
            let rows: Vec<_> = keys.iter().map(row).collect();
            output::print(&Style::of(&std::io::stdout()).table(&["COMMANDS", "KEY"], &rows))?;
        }
    }
    Ok(())
}

/// Returns the names of the ready pods, at least one.
async fn proxies(cache: &CacheTarget, cluster: &Cluster) -> Result<Vec<String>, Failure> {
    let (name, title) = (cache.name(), cache.title());
    if cache.proxy_replicas() == Some(0) {
        return Err(Failure::Unfit(format!(
            "{title} has no proxy, which counts the keys: set proxy.replicas"
        )));
    }
    let labels = proxy_selector(name).into_iter();
    let terms: Vec<_> = labels
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let pods = forward::ready_pods(&terms.join(","), cluster).await?;
    if pods.is_empty() {
        return Err(anyhow!("no proxy of {title} is ready: `orlop why {name}` says why").into());
    }
    Ok(pods)
}

async fn read(
    pod: &str,
    login: &RedisConnectionInfo,
    cluster: &Cluster,
) -> anyhow::Result<Vec<(Vec<u8>, u64)>> {
    let stream = forward::connect(pod, PORT, cluster).await?;
    step(&format!("read the hot keys of the pod {pod}"), async {
        // The step has the time limit.
        let config = AsyncConnectionConfig::new().set_response_timeout(None);
        let (mut connection, driver) =
            MultiplexedConnection::new_with_config(login, stream, config).await?;
        // The task ends with the connection.
        tokio::spawn(driver);
        let mut command = redis::Cmd::new();
        command
            .arg(&HOT_KEYS_COMMAND)
            .query_async(&mut connection)
            .await
    })
    .await
}

/// A key can have any bytes. Different keys get different texts.
fn escaped(key: &[u8]) -> String {
    let parts = key.iter().map(|byte| match byte {
        b'!'..=b'~' if *byte != b'\\' => char::from(*byte).to_string(),
        _ => format!("\\x{byte:02x}"),
    });
    parts.collect()
}
