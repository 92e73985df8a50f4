//! Commands that concern several slots or all primaries.

use std::{
    hash::{BuildHasher as _, RandomState},
    rc::Rc,
};

use bytes::Bytes;
use indexmap::IndexMap;

use super::info::Info;
use crate::{
    backend::{Backend, Call, Channel, Script},
    commands::{Combine, Command, Kind},
    directory,
    near::Written,
    resp::{self, Protocol, Request, Value},
    topology::SLOTS,
};

/// Way from the replies of the parts to the reply of the command.
#[derive(Debug)]
pub(super) struct Merge {
    pub(super) parts: usize,
    rule: Rule,
}

#[derive(Debug)]
pub(super) enum Rule {
    /// With the part of each key.
    Combine(Combine, Vec<usize>),
    /// With the lowest slots of the scanned primary and of the next one.
    Scan {
        shard: u16,
        next: Option<u16>,
    },
    Info(Info),
    /// `CLIENT LIST`, with the lines of the proxy's own clients and its token.
    Clients {
        protocol: Protocol,
        own: String,
        token: String,
    },
}

pub(super) type Parts = (Vec<Call>, Box<Merge>);

/// Only `MSET` has a value after each key.
pub(super) fn arguments_per_key(combine: Combine) -> usize {
    if combine == Combine::First { 2 } else { 1 }
}

/// Divides a command by the slots of its keys. Returns `None` if one server can answer it.
pub(super) fn by_slot(
    request: &Request,
    command: &Command,
    combine: Combine,
    backend: &Backend,
) -> Option<Parts> {
    let step = arguments_per_key(combine);
    if request.len() <= 1 + step {
        return None;
    }
    let mut groups: IndexMap<u16, (Vec<&[u8]>, Written)> = IndexMap::new();
    let mut order = Vec::new();
    for index in (1..request.len()).step_by(step) {
        let key = request.argument(index);
        let group = groups.entry(backend.topology.slot_of(key));
        order.push(group.index());
        let (words, written) =
            group.or_insert_with(|| (vec![request.argument(0)], Written::Nothing));
        words.extend((index..index + step).map(|index| request.argument(index)));
        if command.is_write && backend.near.class(key).is_some() {
            written.add(request.shared(index));
        }
    }
    if groups.len() == 1 {
        return None;
    }
    let calls = groups.into_iter().map(|(slot, (words, written))| Call {
        frame: resp::strings(&words),
        slot: Some(slot),
        is_write: command.is_write,
        written,
        ..Call::default()
    });
    Some(parts(calls.collect(), Rule::Combine(combine, order)))
}

pub(super) fn to_all(
    request: &Request,
    command: &Command,
    combine: Combine,
    scripts: &[Rc<Script>],
    shards: &[u16],
) -> Parts {
    let calls = shards.iter().map(|slot| Call {
        frame: request.frame.clone(),
        slot: Some(*slot),
        is_write: command.is_write,
        written: match command.kind {
            Kind::Flush => Written::All,
            _ => Written::Nothing,
        },
        channel: match command.kind {
            Kind::Kill => Channel::Urgent,
            _ => Channel::Shared,
        },
        scripts: scripts.to_vec(),
        ..Call::default()
    });
    parts(calls.collect(), Rule::Combine(combine, Vec::new()))
}

/// The cursor of a client is the cursor of a primary, times the number of slots, plus the lowest
/// slot of that primary. Clients parse it as a number.
pub(super) fn scan(request: &Request, shards: &[u16]) -> Result<Parts, &'static str> {
    let cursor: u64 = resp::number(request.argument(1)).ok_or("ERR invalid cursor")?;
    let is_scanned = |slot: &u16| u64::from(*slot) == cursor % u64::from(SLOTS);
    let index = shards.iter().position(is_scanned);
    let index = index.ok_or("ERR invalid cursor: slots have moved; start the scan again")?;
    let own_cursor = (cursor / u64::from(SLOTS)).to_string();
    let mut words: Vec<_> = (0..request.len()).map(|at| request.argument(at)).collect();
    words[1] = own_cursor.as_bytes();
    let (shard, next) = (shards[index], shards.get(index + 1).copied());
    let call = Call {
        frame: resp::strings(&words),
        slot: Some(shard),
        ..Call::default()
    };
    Ok(parts(vec![call], Rule::Scan { shard, next }))
}

pub(super) fn parts(calls: Vec<Call>, rule: Rule) -> Parts {
    let parts = calls.len();
    (calls, Box::new(Merge { parts, rule }))
}

impl Merge {
    pub(super) fn reply(&self, replies: &[&Bytes]) -> Bytes {
        let successes = || replies.iter().filter(|reply| !resp::is_error(reply));
        let texts = || -> Vec<_> {
            let values = successes().filter_map(|reply| Value::parse(reply));
            values
                .map(|it| String::from_utf8_lossy(&it.text).into_owned())
                .collect()
        };
        match &self.rule {
            Rule::Info(info) => info.merge(&texts()),
            Rule::Clients {
                protocol,
                own,
                token,
            } => {
                let texts = texts();
                let others = directory::others(texts.iter().flat_map(|it| it.lines()), token);
                protocol.text(&format!("{own}{others}"))
            }
            // The shards without a running script say so.
            Rule::Combine(Combine::AnySuccess, _) => {
                let rank = |it: &&&Bytes| (resp::is_error(it), it.starts_with(b"-NOTBUSY"));
                replies
                    .iter()
                    .min_by_key(rank)
                    .map_or_default(|it| (*it).clone())
            }
            Rule::Combine(..) | Rule::Scan { .. } => self.of_all(replies),
        }
    }

    /// The reply of a command that needs all its parts.
    fn of_all(&self, replies: &[&Bytes]) -> Bytes {
        let Some(error) = replies.iter().find(|reply| resp::is_error(reply)) else {
            let merged = self.merge(replies);
            return merged
                .unwrap_or_else(|| resp::error("ERR proxy: unexpected reply of a server"));
        };
        if replies.iter().all(|reply| reply == error) {
            return (*error).clone();
        }
        // The error of one part must not claim that nothing was executed.
        let text = resp::error_text(error).unwrap_or_default();
        let cause = text
            .rsplit_once("executed: ")
            .map_or(text, |(_, cause)| cause);
        resp::error(&format!(
            "ERR proxy: a part of the command has failed: {cause}"
        ))
    }

    fn merge(&self, replies: &[&Bytes]) -> Option<Bytes> {
        let values = replies.iter().map(|reply| Value::parse(reply));
        let values: Vec<_> = values.collect::<Option<_>>()?;
        let first = values.first()?;
        let (combine, order) = match &self.rule {
            Rule::Combine(combine, order) => (combine, order),
            Rule::Scan { shard, next } => return scanned(first, *shard, *next),
            Rule::Info(_) | Rule::Clients { .. } => return None,
        };
        let elements: Option<Vec<Bytes>> = match combine {
            Combine::First | Combine::AnySuccess => return Some(first.frame.clone()),
            Combine::Random => {
                let is_null =
                    |it: &Value| it.frame.starts_with(b"$-") || it.frame.starts_with(b"_");
                let chance = RandomState::new();
                let found = values.iter().filter(|it| !is_null(it));
                let found = found.min_by_key(|it| chance.hash_one(&it.frame));
                return Some(found.unwrap_or(first).frame.clone());
            }
            Combine::Sum => {
                let numbers = values.iter().map(Value::number::<i128>);
                return numbers.sum::<Option<i128>>().map(resp::integer);
            }
            Combine::ByKey => {
                let mut parts: Vec<_> = values.iter().map(|value| value.items.iter()).collect();
                let element = |part: &usize| Some(parts.get_mut(*part)?.next()?.frame.clone());
                order.iter().map(element).collect()
            }
            Combine::Concatenate => {
                let items = values.iter().flat_map(|value| &value.items);
                Some(items.map(|item| item.frame.clone()).collect())
            }
            Combine::All => {
                let least = |index| {
                    let numbers = values
                        .iter()
                        .map(|v| v.items.get(index).and_then(Value::number::<u8>));
                    numbers.min().flatten().map(resp::integer)
                };
                (0..first.items.len()).map(least).collect()
            }
        };
        Some(resp::array(&elements?))
    }
}

fn scanned(reply: &Value, shard: u16, next: Option<u16>) -> Option<Bytes> {
    let [cursor, keys] = &reply.items[..] else {
        return None;
    };
    let cursor = match cursor.number::<u64>()? {
        0 => next.unwrap_or_default().into(),
        cursor => cursor.checked_mul(SLOTS.into())? + u64::from(shard),
    };
    let cursor = resp::string(cursor.to_string().as_bytes());
    Some(resp::array(&[cursor, keys.frame.clone()]))
}
