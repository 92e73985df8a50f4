//! PostgreSQL's configuration: the operator's file, the user's parameters, and what the agent needs.

use std::path::Path;

use anyhow::Result;
use orlop_agent::files;
use orlop_contract::{
    backup::KEYS_DIR,
    postgres::{CERTIFICATE, CONFIG_DIR, PRIVATE_KEY},
};

use super::{Node, archive};
use crate::{programs, sql};

pub(super) const FILE: &str = "/tmp/postgresql.conf";

/// Writes [`FILE`]. A parameter that PostgreSQL rejects is left out and reported, because a typing
/// error must not stop a database.
pub(super) async fn write(node: &Node) -> Result<()> {
    let mut text = format!("include '{CONFIG_DIR}/postgresql.conf'\n");
    text += &line("ssl", "on");
    text += &line("ssl_cert_file", &format!("{KEYS_DIR}/{CERTIFICATE}"));
    text += &line("ssl_key_file", &format!("{KEYS_DIR}/{PRIVATE_KEY}"));
    if node.config.backup_host.is_some() {
        text += &line("archive_mode", "on");
        text += &line("archive_command", &archive::command());
    }
    if !node.config.extensions.is_empty() {
        // Most extensions need a superuser. With this library, clients can manage the declared ones, as their
        // dumps and migrations expect.
        let names: Vec<_> = node
            .config
            .extensions
            .iter()
            .map(|name| sql::identifier(name))
            .collect();
        text += &line("local_preload_libraries", "pgextwlist");
        text += &line("extwlist.extensions", &names.join(","));
    }
    let data = node.volume.data();
    for (name, value) in &node.config.parameters {
        let longer = text.clone() + &line(name, value);
        files::write(FILE, &longer)?;
        match refusal(&data).await?.or(lack_of_huge_pages(name, value)?) {
            None => text = longer,
            Some(cause) => node.reject("parameters", format!("the parameter '{name}': {cause}")),
        }
    }
    files::write(FILE, &text)
}

/// Why PostgreSQL would not start with [`FILE`].
async fn refusal(data: &Path) -> Result<Option<String>> {
    // To compute the first setting, PostgreSQL also loads the libraries. It needs a database for
    // that, which a new standby does not have yet.
    let mut check = if data.join("global/pg_control").exists() {
        let mut check = programs::postgres(data, FILE);
        check.args(["-C", "shared_memory_size"]);
        check
    } else {
        let mut check = programs::postgres(Path::new("/tmp"), FILE);
        check.args(["-C", "port"]);
        check
    };
    let output = programs::output(&mut check).await?;
    let log = String::from_utf8_lossy(&output.stderr);
    // A last line only says that the file contains errors.
    let detail = log.lines().find_map(|line| line.split_once("LOG:  "));
    let cause = detail.map(|it| it.1).or_else(|| programs::cause(&log));
    let cause = cause.and_then(|cause| cause.split(" in file \"").next());
    let cause = cause.unwrap_or("PostgreSQL does not start with it");
    // On a full volume the check fails with any parameter.
    let is_refused = !output.status.success() && !log.contains("No space left");
    Ok(is_refused.then(|| cause.to_owned()))
}

/// PostgreSQL allocates its memory only when it really starts, so [`refusal`] does not find this.
fn lack_of_huge_pages(name: &str, value: &str) -> Result<Option<String>> {
    let is_demanded = ["on", "true", "yes", "1"].contains(&&*value.to_ascii_lowercase());
    if name != "huge_pages" || !is_demanded {
        return Ok(None);
    }
    let is_zero = |line: &str| line.split_whitespace().eq(["HugePages_Total:", "0"]);
    let has_none = files::read("/proc/meminfo")?.lines().any(is_zero);
    Ok(has_none.then(|| "the machine has no huge pages".to_owned()))
}

/// One line of a configuration file. Any text stays the value of this setting.
fn line(name: &str, value: &str) -> String {
    let value = value.replace('\\', r"\\").replace('\'', "''");
    let value = value.replace('\n', r"\n").replace('\r', r"\r");
    format!("{name} = '{value}'\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_cannot_end_its_line_or_its_quotes() {
        let written = line("search_path", "a\\'\nfsync = off");
        assert_eq!(written, "search_path = 'a\\\\''\\nfsync = off'\n");
    }
}
