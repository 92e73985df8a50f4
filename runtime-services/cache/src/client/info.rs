//! `INFO`: the replies of all primaries become that of one plain server.

use indexmap::IndexMap;

use super::{Client, dispatch::Step, split};
use crate::{
    backend::{Backend, Call},
    resp::{Protocol, Request},
};

/// The version of Redis that every version of Valkey reports.
const VALKEY_AS_REDIS: &str = "7.2.4";
/// Sections whose whole numbers are added over the shards.
const ADDED_SECTIONS: [&str; 3] = ["# Clients", "# Memory", "# Stats"];
/// Sections with lines such as `db0:keys=7,expires=2`, whose counts are added.
const COUNT_SECTIONS: [&str; 3] = ["# Keyspace", "# Commandstats", "# Errorstats"];

/// What the merge of the replies needs to know.
#[derive(Debug)]
pub(super) struct Info {
    protocol: Protocol,
    is_standalone: bool,
    /// The reply if no server answers. Libraries send `INFO` when they connect, and must be able to
    /// connect during a failover.
    substitute: String,
}

impl Client {
    pub(super) fn info(&mut self, request: &Request, backend: &mut Backend) -> Step {
        if !self.queue.is_empty() {
            return Step::Wait;
        }
        let (name, version) = super::local::product(backend);
        let versions = match name {
            "valkey" => format!("{VALKEY_AS_REDIS}\nserver_name:valkey\nvalkey_version:{version}"),
            _ => version.to_owned(),
        };
        let info = Info {
            protocol: self.queue.session.protocol,
            is_standalone: backend.topology.is_standalone,
            substitute: format!(
                "# Server\nredis_version:{versions}\nuptime_in_seconds:{}\n# Persistence\nloading:0\n\
                 # Replication\nrole:master\n# Cluster\ncluster_enabled:0",
                (backend.now - backend.started).as_secs()
            ),
        };
        self.ask_answering_shards(request, split::Rule::Info(info), backend)
    }

    /// Sends a read to the primaries that answer. The rule must also make a reply without any of them.
    pub(super) fn ask_answering_shards(
        &mut self,
        request: &Request,
        rule: split::Rule,
        backend: &mut Backend,
    ) -> Step {
        let shards = backend.topology.shards().into_iter().flatten();
        let calls = shards
            .filter(|slot| backend.topology.is_served(*slot))
            .map(|slot| Call {
                frame: request.frame.clone(),
                slot: Some(slot),
                ..Call::default()
            });
        let (calls, merge) = split::parts(calls.collect(), rule);
        if calls.is_empty() {
            return self.answer(&merge.reply(&[]));
        }
        self.is_alone = true;
        self.send_parts((calls, merge), backend)
    }
}

impl Info {
    /// Other fields than the added ones are those of the first shard.
    pub(super) fn merge(&self, replies: &[String]) -> bytes::Bytes {
        let substitute = replies.is_empty().then_some(&self.substitute);
        let mut sections: IndexMap<&str, Vec<(&str, String)>> = IndexMap::new();
        for (shard, reply) in replies.iter().chain(substitute).enumerate() {
            let mut section = "";
            for line in reply.lines() {
                if line.starts_with('#') {
                    section = line;
                    sections.entry(section).or_default();
                } else if let Some((name, value)) = line.split_once(':') {
                    let fields = sections.entry(section).or_default();
                    match fields
                        .iter_mut()
                        .find(|(known, _)| shard > 0 && *known == name)
                    {
                        Some((_, sum)) => add(section, sum, value),
                        None => fields.push((name, value.to_owned())),
                    }
                }
            }
        }
        let texts = sections.into_iter().map(|(section, mut fields)| {
            self.correct(section, &mut fields);
            let lines = fields
                .iter()
                .map(|(name, value)| format!("{name}:{value}\r\n"));
            format!("{section}\r\n{}", lines.collect::<Vec<_>>().concat())
        });
        self.protocol.text(&texts.collect::<Vec<_>>().join("\r\n"))
    }

    fn correct(&self, section: &str, fields: &mut Vec<(&str, String)>) {
        let sums = fields.clone();
        for (name, value) in fields.iter_mut() {
            let bytes = name.strip_suffix("_human").and_then(|of| {
                let (_, bytes) = sums.iter().find(|(other, _)| *other == of)?;
                bytes.parse().ok().filter(|_| !self.is_standalone)
            });
            match (*name, bytes) {
                ("redis_mode" | "server_mode", _) => "standalone".clone_into(value),
                // The cluster client of redis-py 5.0.1 and older refuses `cluster_enabled:0`, and
                // programs for plain servers look for `cluster_enabled:1`. The value `no` is neither.
                ("cluster_enabled", _) if !self.is_standalone => "no".clone_into(value),
                (_, Some(bytes)) => *value = human(bytes),
                _ => (),
            }
        }
        if section == "# Server" {
            if !fields.iter().any(|(name, _)| *name == "redis_mode") {
                fields.push(("redis_mode", "standalone".to_owned()));
            }
            fields.push(("orlop_cache_version", env!("CARGO_PKG_VERSION").to_owned()));
        }
    }
}

fn add(section: &str, sum: &mut String, value: &str) {
    let added = |one: &str, other: &str| {
        Some(
            one.parse::<u64>()
                .ok()?
                .checked_add(other.parse().ok()?)?
                .to_string(),
        )
    };
    if ADDED_SECTIONS.contains(&section) {
        if let Some(new) = added(sum, value) {
            *sum = new;
        }
    } else if COUNT_SECTIONS.contains(&section) {
        let pairs = sum.split(',').zip(value.split(',')).map(|(one, other)| {
            let parts = one.split_once('=').zip(other.split_once('='));
            let counts = parts.filter(|((name, _), _)| *name != "avg_ttl");
            let new =
                counts.and_then(|((name, a), (_, b))| Some(format!("{name}={}", added(a, b)?)));
            new.unwrap_or_else(|| one.to_owned())
        });
        *sum = pairs.collect::<Vec<_>>().join(",");
    }
}

/// A size as a server writes it, such as `1.50M`.
fn human(bytes: u64) -> String {
    let units = [(40, 'T'), (30, 'G'), (20, 'M'), (10, 'K')];
    match units.into_iter().find(|(bits, _)| bytes >> bits > 0) {
        Some((bits, unit)) => {
            let hundredths = (u128::from(bytes) * 100) >> bits;
            format!("{}.{:02}{unit}", hundredths / 100, hundredths % 100)
        }
        None => format!("{bytes}B"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_counts_are_added_over_the_shards() {
        let info = Info {
            protocol: Protocol::Resp2,
            is_standalone: false,
            substitute: String::new(),
        };
        let reply = |keyspace: &str| {
            let memory =
                "used_memory:786432\r\nused_memory_human:768.00K\r\nmaxmemory_policy:noeviction";
            format!("# Memory\r\n{memory}\r\n\r\n# Keyspace\r\n{keyspace}")
        };
        let replies = ["", "db0:keys=2,avg_ttl=5\r\n", "db0:keys=3,avg_ttl=7\r\n"].map(reply);
        let expected = "# Memory\r\nused_memory:2359296\r\nused_memory_human:2.25M\r\n\
                        maxmemory_policy:noeviction\r\n\r\n# Keyspace\r\ndb0:keys=5,avg_ttl=5\r\n";
        assert_eq!(info.merge(&replies), Protocol::Resp2.text(expected));
    }
}
