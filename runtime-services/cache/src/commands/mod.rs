//! The commands of the servers, from their reply to `COMMAND`. So the proxy also routes commands of
//! modules and of later versions.

mod keys;
mod kind;

use std::{collections::HashMap, rc::Rc};

use keys::KeySpec;
pub(crate) use kind::{Combine, Kind, Local, ScriptUse};

use crate::resp::{Request, Value};

/// Longest name, with its subcommand.
const NAME_BYTES_MAX: usize = 64;

#[derive(Debug)]
pub(crate) struct Command {
    pub(crate) kind: Kind,
    /// Whether it may change anything. Such a command is never repeated if its result is unknown.
    pub(crate) is_write: bool,
    pub(crate) script_use: Option<ScriptUse>,
    /// Number of arguments with the name. A negative number is a minimum.
    arity: isize,
    has_subcommands: bool,
    key_specs: Vec<KeySpec>,
    /// Whether there may be keys that `key_specs` does not find.
    pub(crate) has_hidden_keys: bool,
}

#[derive(Debug)]
pub(crate) struct Commands(HashMap<Box<[u8]>, Rc<Command>>);

impl Commands {
    /// The commands that the proxy answers without a server.
    pub(crate) fn local() -> Self {
        let commands = kind::LOCAL.map(|(name, local, arity)| {
            let command = Command {
                kind: Kind::Local(local),
                is_write: false,
                script_use: None,
                arity,
                has_subcommands: false,
                key_specs: Vec::new(),
                has_hidden_keys: false,
            };
            (name.as_bytes().into(), Rc::new(command))
        });
        Self(commands.into())
    }

    /// Adds the commands of a server. Returns `None` if the reply has no key specifications, which
    /// exist since Redis 7.0.
    pub(crate) fn learn(&mut self, descriptions: &Value) -> Option<()> {
        for description in &descriptions.items {
            let [name, arity, flags, .., key_specs, subcommands] = description.items.get(..10)?
            else {
                return None;
            };
            let name = name.text.to_ascii_lowercase();
            let known = self.0.get(&*name);
            if known.is_some_and(|known| matches!(known.kind, Kind::Local(_))) {
                continue;
            }
            let specs: Vec<_> = key_specs.items.iter().filter_map(KeySpec::parse).collect();
            let kind = Kind::of(&name, flags, !specs.is_empty());
            let command = Command {
                kind,
                is_write: !flags.contains("readonly") && kind != Kind::AnyNode(false),
                script_use: ScriptUse::of(&name),
                arity: arity.number()?,
                has_subcommands: !subcommands.items.is_empty(),
                has_hidden_keys: specs.len() < key_specs.items.len(),
                key_specs: specs,
            };
            self.0.insert(name.into(), Rc::new(command));
            self.learn(subcommands)?;
        }
        Some(())
    }

    pub(crate) fn find(&self, request: &Request) -> Option<&Rc<Command>> {
        let mut buffer = [0; NAME_BYTES_MAX];
        let end = put_lowercase(&mut buffer, 0, request.argument(0))?;
        let command = self.0.get(&buffer[..end])?;
        if !command.has_subcommands || request.len() == 1 {
            return Some(command);
        }
        let end = put_lowercase(&mut buffer, end, b"|")?;
        let end = put_lowercase(&mut buffer, end, request.argument(1))?;
        self.0.get(&buffer[..end])
    }
}

impl Command {
    pub(crate) fn accepts_length(&self, request: &Request) -> bool {
        let length = self.arity.unsigned_abs();
        request.len() == length || (self.arity < 0 && request.len() > length)
    }

    /// Positions of the keys among the arguments.
    pub(crate) fn keys<'a>(&'a self, request: &'a Request) -> impl Iterator<Item = usize> + 'a {
        self.key_specs.iter().flat_map(|spec| spec.find(request))
    }

    /// Positions of all arguments that may be keys.
    pub(crate) fn possible_keys<'a>(
        &'a self,
        request: &'a Request,
    ) -> impl Iterator<Item = usize> + 'a {
        let end = if self.has_hidden_keys {
            request.len()
        } else {
            1
        };
        self.keys(request).chain(1..end)
    }
}

fn put_lowercase(buffer: &mut [u8], start: usize, text: &[u8]) -> Option<usize> {
    let end = start + text.len();
    let target = buffer.get_mut(start..end)?;
    target.copy_from_slice(text);
    target.make_ascii_lowercase();
    Some(end)
}
