//! Scripts that clients have sent.
//!
//! Libraries send the text of a script once and then only its hash, because they see one server.
//! The proxy loads the text on each link before the first use of the hash there.

use std::rc::Rc;

use bytes::Bytes;
use indexmap::IndexMap;

use crate::{
    commands::{Command, ScriptUse},
    id::{Id, Ids},
    resp::{self, Request},
};

/// Limits of the kept scripts. Above them, the oldest ones are forgotten and can get `NOSCRIPT`.
pub(super) const SCRIPTS_MAX: usize = 1024;
const BYTES_MAX: usize = 8 << 20;

#[derive(Debug)]
pub(crate) struct Script {
    /// A script that is sent again after `SCRIPT FLUSH` has another number.
    pub(super) id: Id,
    /// The request that loads it.
    pub(super) load: Bytes,
    /// Whether it seems to call a command that concerns all keys of its server.
    is_global: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Scripts {
    /// By hash, in the order of their arrival.
    known: IndexMap<Vec<u8>, Rc<Script>>,
    bytes: usize,
    ids: Ids,
}

impl Scripts {
    /// Notes the effect of a request, and returns the scripts that it names by their hashes.
    pub(crate) fn note(&mut self, request: &Request, command: &Command) -> Vec<Rc<Script>> {
        let hashes = match command.script_use {
            Some(ScriptUse::Hash) => 1..2,
            Some(ScriptUse::Hashes) => 2..request.len(),
            Some(ScriptUse::Text(index)) => {
                self.add(request.argument(index));
                0..0
            }
            Some(ScriptUse::Flush) => {
                (self.known, self.bytes) = (IndexMap::new(), 0);
                0..0
            }
            None => return Vec::new(),
        };
        let known = hashes.filter_map(|index| self.get(request.argument(index)));
        known.map(Rc::clone).collect()
    }

    /// Whether the request runs a script that seems to concern all keys of its server.
    pub(crate) fn is_global(&self, request: &Request, command: &Command) -> bool {
        match command.script_use {
            Some(ScriptUse::Hash) => self.get(request.argument(1)).is_some_and(|it| it.is_global),
            Some(ScriptUse::Text(1)) => is_global(request.argument(1)),
            _ => false,
        }
    }

    fn get(&self, hash: &[u8]) -> Option<&Rc<Script>> {
        self.known.get(&hash.to_ascii_lowercase())
    }

    fn add(&mut self, text: &[u8]) {
        let hash = sha1_smol::Sha1::from(text)
            .digest()
            .to_string()
            .into_bytes();
        if text.len() > BYTES_MAX / 8 || self.known.contains_key(&hash) {
            return;
        }
        let (id, load) = (
            self.ids.next(),
            resp::strings(&[b"SCRIPT", &b"LOAD"[..], text]),
        );
        self.bytes += load.len();
        self.known.insert(
            hash,
            Rc::new(Script {
                id,
                load,
                is_global: is_global(text),
            }),
        );
        while (self.known.len() > SCRIPTS_MAX || self.bytes > BYTES_MAX)
            && let Some((_, oldest)) = self.known.shift_remove_index(0)
        {
            self.bytes -= oldest.load.len();
        }
    }
}

/// Finds `call('keys'` and the like. A name that the script computes is not found.
fn is_global(script: &[u8]) -> bool {
    let names = ["keys", "scan", "dbsize", "randomkey", "flushdb", "flushall"];
    let script = String::from_utf8_lossy(script).to_ascii_lowercase();
    script.split("call").skip(1).any(|rest| {
        let literal = rest
            .trim_start_matches(['(', ' ', '\t', '\r', '\n'])
            .strip_prefix(['\'', '"']);
        let name = literal.and_then(|it| it.split(['\'', '"']).next());
        name.is_some_and(|name| names.contains(&name))
    })
}
