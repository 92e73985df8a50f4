//! `CLIENT`: the name of a client, and the list of all clients.

use bytes::Bytes;

use super::{Client, dispatch::Step, split::Rule};
use crate::{
    backend::Backend,
    directory::Entry,
    id::Id,
    resp::{self, Request},
};

/// Longest name of a client or of its library.
const NAME_BYTES_MAX: usize = 1024;

impl Client {
    pub(super) fn client(&mut self, request: &Request, backend: &mut Backend) -> Step {
        let protocol = self.queue.session.protocol;
        let listed =
            |is_wanted: &dyn Fn(Id, &Entry) -> bool| Ok(protocol.text(&list(backend, is_wanted)));
        let reply = match (request.shown(1).as_str(), request.len()) {
            ("id", 2) => Ok(resp::integer(self.id)),
            ("getname", 2) => Ok(match backend.directory.name(self.id) {
                "" => protocol.null(),
                name => resp::string(name.as_bytes()),
            }),
            ("setname", 3) => self.set_name(request.argument(2), backend),
            ("setinfo", 4) => self.set_library(request, backend),
            ("info", 2) => listed(&|id, _| id == self.id),
            ("list", 2) if !self.queue.is_empty() => return Step::Wait,
            ("list", 2) => {
                let rule = Rule::Clients {
                    protocol,
                    own: list(backend, &|_, _| true),
                    token: backend.directory.token.clone(),
                };
                return self.ask_answering_shards(request, rule, backend);
            }
            ("list", 4..) if request.is(2, "id") => {
                let ids = (3..request.len()).filter_map(|at| resp::number(request.argument(at)));
                let ids: std::collections::HashSet<Id> = ids.collect();
                listed(&|id, _| ids.contains(&id))
            }
            ("list", 4) if request.is(2, "type") => {
                listed(&|_, it| request.is(3, if it.is_subscriber { "pubsub" } else { "normal" }))
            }
            // Libraries recognise this text when they try optional features.
            (other, _) => Err(format!(
                "ERR unknown subcommand '{other}' of CLIENT in the proxy"
            )),
        };
        self.conclude(reply)
    }

    pub(super) fn set_name(&self, name: &[u8], backend: &mut Backend) -> Result<Bytes, String> {
        let name = word(name, "Client names")?;
        backend.directory.change(self.id, |entry| entry.name = name);
        Ok(resp::OK)
    }

    fn set_library(&self, request: &Request, backend: &mut Backend) -> Result<Bytes, String> {
        let attribute = request.shown(2);
        let field: fn(&mut Entry) -> &mut String = match attribute.as_str() {
            "lib-name" => |entry| &mut entry.library,
            "lib-ver" => |entry| &mut entry.library_version,
            _ => return Err(format!("ERR Unrecognized option '{attribute}'")),
        };
        let value = word(request.argument(3), &attribute)?;
        backend
            .directory
            .change(self.id, |entry| *field(entry) = value);
        Ok(resp::OK)
    }
}

fn list(backend: &Backend, is_wanted: &dyn Fn(Id, &Entry) -> bool) -> String {
    let credentials = backend.settings.credentials.as_ref();
    let user = credentials.map_or("default", |it| &it.username);
    backend.directory.list(user, backend.now, is_wanted)
}

/// Checks a text that becomes a field of a line in the list.
fn word(text: &[u8], what: &str) -> Result<String, String> {
    if !text.iter().all(u8::is_ascii_graphic) {
        return Err(format!(
            "ERR {what} cannot contain spaces, newlines or special characters."
        ));
    }
    if text.len() > NAME_BYTES_MAX {
        return Err(format!(
            "ERR proxy: {what} can have at most {NAME_BYTES_MAX} characters"
        ));
    }
    Ok(String::from_utf8_lossy(text).into_owned())
}
