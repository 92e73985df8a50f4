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
}

#[derive(Debug, Default)]
pub(crate) struct Scripts {
    /// By hash, in the order of their arrival.
    known: IndexMap<Vec<u8>, Rc<Script>>,
    bytes: usize,
    ids: Ids,
}

impl Scripts {
    /// Notes the effect of a request, and returns the script that it needs.
    pub(crate) fn note(&mut self, request: &Request, command: &Command) -> Option<Rc<Script>> {
        match command.script_use? {
            ScriptUse::Hash => {
                let hash = request.argument(1).to_ascii_lowercase();
                return self.known.get(&hash).map(Rc::clone);
            }
            ScriptUse::Text(index) => self.add(request.argument(index)),
            ScriptUse::Flush => (self.known, self.bytes) = (IndexMap::new(), 0),
        }
        None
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
        self.known.insert(hash, Rc::new(Script { id, load }));
        while (self.known.len() > SCRIPTS_MAX || self.bytes > BYTES_MAX)
            && let Some((_, oldest)) = self.known.shift_remove_index(0)
        {
            self.bytes -= oldest.load.len();
        }
    }
}
