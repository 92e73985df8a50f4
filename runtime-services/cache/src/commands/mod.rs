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
#[expect(
    clippy::struct_excessive_bools,
    reason = "the properties are independent"
)]
pub(crate) struct Command {
    pub(crate) kind: Kind,
    /// Whether it may change anything. Such a command is never repeated if its result is unknown.
    pub(crate) is_write: bool,
    pub(crate) script_use: Option<ScriptUse>,
    /// Whether the server discards a transaction with it. Valkey does so for `MULTI`, and Redis does not.
    pub(crate) ends_transaction: bool,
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
            (
                name.as_bytes().into(),
                Rc::new(Command::local(local, arity)),
            )
        });
        Self(commands.into())
    }

    /// Adds the commands of a server. Returns `None` if the reply has no key specifications, which
    /// exist since Redis 7.0.
    pub(crate) fn learn(&mut self, descriptions: &Value, is_standalone: bool) -> Option<()> {
        for description in &descriptions.items {
            let [
                name,
                arity,
                flags,
                _,
                _,
                _,
                categories,
                _,
                key_specs,
                subcommands,
            ] = description.items.get(..10)?
            else {
                return None;
            };
            let name = name.text.to_ascii_lowercase();
            let ends_transaction = flags.contains("no_multi");
            if let Some(known) = self.0.get_mut(&*name)
                && let Kind::Local(local) = known.kind
            {
                *known = Rc::new(Command {
                    ends_transaction,
                    ..Command::local(local, known.arity)
                });
                continue;
            }
            let specs: Vec<_> = key_specs.items.iter().filter_map(KeySpec::parse).collect();
            let text = str::from_utf8(&name).unwrap_or_default();
            let mut kind = Kind::of(text, flags, !specs.is_empty());
            if is_standalone {
                kind = kind.on_one_server(text, categories);
            }
            let command = Command {
                kind,
                is_write: !flags.contains("readonly") && kind != Kind::AnyNode(false),
                script_use: ScriptUse::of(&name),
                ends_transaction,
                arity: arity.number()?,
                has_subcommands: !subcommands.items.is_empty(),
                has_hidden_keys: specs.len() < key_specs.items.len(),
                key_specs: specs,
            };
            self.0.insert(name.into(), Rc::new(command));
            self.learn(subcommands, is_standalone)?;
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
    fn local(local: Local, arity: isize) -> Self {
        Self {
            kind: Kind::Local(local),
            is_write: false,
            script_use: None,
            ends_transaction: false,
            arity,
            has_subcommands: false,
            key_specs: Vec::new(),
            has_hidden_keys: false,
        }
    }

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
