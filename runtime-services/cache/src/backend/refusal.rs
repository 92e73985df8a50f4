//! Replies which prove that a server has not executed a command.

use std::net::SocketAddr;

use bytes::Bytes;

use crate::resp::{self, Value};

/// Errors that end by themselves. A script can write and then return an error with the same code,
/// so the texts of the servers are compared.
const TEMPORARY: [&str; 6] = [
    "TRYAGAIN Multiple keys request during rehashing of slot",
    "CLUSTERDOWN The cluster is down",
    "CLUSTERDOWN Hash slot not served",
    "LOADING Redis is loading the dataset in memory",
    "LOADING Valkey is loading the dataset in memory",
    "UNBLOCKED force unblock from blocking operation",
];

/// Errors of a primary that has become a replica. A script that gets one has run on the replica from
/// its start, so it has written nothing either.
const OF_REPLICA: [&str; 2] = [
    "READONLY You can't write against a read only replica",
    "READONLY Can't run script with write flag on readonly replica",
];

/// Reason why a command was not executed, so that it can be sent again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    Moved,
    /// The key is on this node while its slot moves.
    Ask(SocketAddr),
    Unavailable(String),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Refused<'a> {
    Moved(&'a str),
    Ask(&'a str),
    Temporarily(&'a str),
}

/// Classifies the reply to a command for this slot.
pub(super) fn parse(reply: &[u8], slot: u16) -> Option<Refused<'_>> {
    let text = resp::error_text(reply)?;
    // A transaction that is refused at `EXEC` has this text before the cause.
    let prefix = "EXECABORT Transaction discarded because of: ";
    let text = text.strip_prefix(prefix).unwrap_or(text);
    if is_of_replica(text) {
        return Some(Refused::Temporarily("the node is no longer the primary"));
    }
    // An error of a call within a script names the script.
    if text.contains(" script: ") {
        return None;
    }
    if TEMPORARY.iter().any(|start| text.starts_with(start)) {
        return text
            .split_once(' ')
            .map(|(_, why)| Refused::Temporarily(why));
    }
    let words: Vec<_> = text.split(' ').collect();
    match words[..] {
        ["MOVED", number, target] if number.parse() == Ok(slot) => Some(Refused::Moved(target)),
        ["ASK", number, target] if number.parse() == Ok(slot) => Some(Refused::Ask(target)),
        _ => None,
    }
}

fn is_of_replica(text: &str) -> bool {
    OF_REPLICA.iter().any(|start| text.starts_with(start))
}

/// The error of a script in the reply to `EXEC` which shows that the transaction has run on a replica.
/// Other writes are refused when they are queued.
pub(super) fn of_replica(reply: &Bytes) -> Option<Bytes> {
    let mark = b"\n-READONLY ";
    reply.windows(mark.len()).find(|it| it == mark)?;
    let mut frames = Value::parse(reply)?.items.into_iter().map(|it| it.frame);
    frames.find(|frame| resp::error_text(frame).is_some_and(is_of_replica))
}

/// Whether a command or a script has used keys of several slots.
pub(super) fn is_cross_slot(reply: &[u8]) -> bool {
    let starts = [
        "CROSSSLOT ",
        "ERR Script attempted to access a non local key",
        "ERR Script attempted to access keys that do not hash",
    ];
    resp::error_text(reply).is_some_and(|text| starts.iter().any(|it| text.starts_with(it)))
}

/// Whether the server runs a long script or loads its data. Both end by themselves.
pub(super) fn is_busy(reply: &[u8]) -> bool {
    reply.starts_with(b"-BUSY ") || reply.starts_with(b"-LOADING ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_of_scripts_are_no_refusals() {
        assert_eq!(parse(b"-MOVED 7 a:1\r\n", 7), Some(Refused::Moved("a:1")));
        for reply in [
            "-MOVED 8 a:1\r\n",
            "-TRYAGAIN later\r\n",
            "-CLUSTERDOWN The cluster is down script: 1f, on @user_script:1.\r\n",
            "+MOVED 7 a:1\r\n",
        ] {
            assert_eq!(parse(reply.as_bytes(), 7), None, "{reply}");
        }
    }
}
