//! The binding of a Kafka.

use orlop_contract::kafka::{MECHANISM, PROTOCOL, SERVERS};

use super::SCHEME;
use crate::tier::external::Entries;

/// The required keys of the Secret of an external Kafka, and the optional ones.
pub(super) const KEYS: (&[&str], &[&str]) = (
    &[SERVERS, PROTOCOL],
    &[MECHANISM, "username", "password", "provider"],
);

const PROTOCOLS: [&str; 4] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
const MECHANISMS: [&str; 3] = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];

/// Checks the entries, and adds those that follow from them.
///
/// # Errors
/// What is wrong with the Secret of an external Kafka. The text contains none of its values.
pub(super) fn complete(mut entries: Entries) -> Result<Entries, String> {
    for key in [PROTOCOL, MECHANISM] {
        entries
            .entry(key)
            .and_modify(|it| *it = it.trim().to_uppercase());
    }
    let entry = |key| entries.get(key).map_or_default(String::as_str);
    let one_of = |key, allowed: &[&str]| {
        let problem = || format!("has no '{key}' that is one of {}", allowed.join(", "));
        allowed
            .contains(&entry(key))
            .then_some(())
            .ok_or_else(problem)
    };
    one_of(PROTOCOL, &PROTOCOLS)?;
    let servers = entry(SERVERS).split(',').map(str::trim);
    let servers: Vec<_> = servers.collect();
    let Some(addresses) = servers
        .iter()
        .map(|it| address(it))
        .collect::<Option<Vec<_>>>()
    else {
        return Err(format!(
            "has no '{SERVERS}' of the form host:port,host:port"
        ));
    };
    let servers = servers.join(",");
    let mut lines = vec![
        format!("bootstrap.servers={servers}"),
        format!("security.protocol={}", entry(PROTOCOL)),
    ];
    let mut added = Entries::from([("type", "kafka".to_owned())]);
    if entry(PROTOCOL).starts_with("SASL_") {
        one_of(MECHANISM, &MECHANISMS)?;
        if entry("username").is_empty() || entry("password").is_empty() {
            return Err("needs 'username' and 'password' for SASL".to_owned());
        }
        let login = jaas(entry(MECHANISM), entry("username"), entry("password"));
        lines.push(format!("sasl.mechanism={}", entry(MECHANISM)));
        lines.push(format!("sasl.jaas.config={}", login.replace('\\', "\\\\")));
    }
    if let Some((host, port)) = addresses.first() {
        added.extend([("host", (*host).to_owned()), ("port", port.to_string())]);
    }
    added.insert("client.properties", lines.join("\n") + "\n");
    added.extend([("uri", format!("{SCHEME}{servers}")), (SERVERS, servers)]);
    entries.extend(added);
    Ok(entries)
}

fn address(text: &str) -> Option<(&str, u16)> {
    let (host, port) = text.rsplit_once(':')?;
    let is_allowed = |c: u8| c.is_ascii_alphanumeric() || b"-._:[]".contains(&c);
    let is_host = !host.is_empty() && host.bytes().all(is_allowed);
    is_host.then_some((host, port.parse().ok()?))
}

/// The login of Java's client.
fn jaas(mechanism: &str, user: &str, password: &str) -> String {
    let module = match mechanism {
        "PLAIN" => "plain.PlainLoginModule",
        _ => "scram.ScramLoginModule",
    };
    let quoted = |text: &str| {
        let text = text.replace('\\', "\\\\").replace('"', "\\\"");
        text.replace('\n', "\\n").replace('\r', "\\r")
    };
    let (user, password) = (quoted(user), quoted(password));
    format!(
        r#"org.apache.kafka.common.security.{module} required username="{user}" password="{password}";"#
    )
}
