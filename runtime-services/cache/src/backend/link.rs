//! A connection to a node, and the replies that it owes.

use std::{
    collections::{HashSet, VecDeque},
    io, mem,
    time::Instant,
};

use bytes::{Bytes, BytesMut};
use thiserror::Error;

use super::Ticket;
use crate::{
    id::Id,
    near::Written,
    resp::{ProtocolError, Scanner, Session},
    socket::Socket,
};

#[derive(Debug, Error)]
pub(super) enum LinkError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("invalid reply: {0}")]
    Protocol(#[from] ProtocolError),
    #[error("unexpected reply")]
    Unexpected,
    #[error("the server has refused the proxy: {0}")]
    Refused(String),
    #[error(
        "the server does not describe the keys of its commands; use Valkey or Redis 7.0 or later"
    )]
    OldServer,
    #[error("the server does not answer")]
    Silent,
    #[error("another node has become the primary")]
    Replaced,
    #[error("the connection is no longer needed")]
    Unused,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Monitor,
    Shared,
    /// Belongs to this client, for `WATCH` and blocking commands.
    Private(Id),
    /// Belongs to this client, for its subscriptions.
    Subscription(Id),
}

#[derive(Debug)]
pub(super) struct Link {
    pub(super) node: Id,
    pub(super) role: Role,
    pub(super) session: Session,
    pub(super) socket: Socket,
    pub(super) scanner: Scanner,
    pub(super) pending: VecDeque<Pending>,
    /// Scripts that were loaded on this link.
    pub(super) scripts: HashSet<Id>,
    /// Number of channels and patterns of a subscription link, and that of its shard channels.
    pub(super) subscriptions: [usize; 2],
    /// Number of outstanding replies to `HELLO` and `SELECT`, with which a link begins.
    greetings: usize,
    /// Requests that wait for these replies. `None` afterwards.
    held: Option<BytesMut>,
    /// Size of all requests so far, without `HELLO`.
    queued_bytes: u64,
    /// Time of the last input, or since which a reply is owed.
    pub(super) heard: Instant,
}

/// Requests whose last reply has not arrived.
#[derive(Debug)]
pub(super) struct Pending {
    pub(super) purpose: Purpose,
    /// Number of replies before the last one.
    pub(super) preceding: usize,
    /// The first error among the preceding replies, or the preceding reply of a fill.
    pub(super) noted: Option<Bytes>,
    /// Position of the end of the requests among all requests.
    end: u64,
}

#[derive(Debug)]
pub(super) enum Purpose {
    Call(Sent),
    Fill(Id),
    /// `SCRIPT LOAD` of this script.
    Load(Id),
    Commands,
    Tracking,
    Heartbeat(Instant),
    Unwatch,
}

/// A command of a client on a link.
#[derive(Debug)]
pub(super) struct Sent {
    pub(super) ticket: Ticket,
    pub(super) slot: u16,
    pub(super) is_write: bool,
    pub(super) may_block: bool,
    pub(super) is_transaction: bool,
    pub(super) written: Written,
}

impl Link {
    /// The output of the socket contains `HELLO`, and `SELECT` for another database than 0.
    pub(super) fn new(
        node: Id,
        role: Role,
        session: Session,
        socket: Socket,
        now: Instant,
    ) -> Self {
        Self {
            node,
            role,
            session,
            socket,
            scanner: Scanner::default(),
            pending: VecDeque::new(),
            scripts: HashSet::new(),
            subscriptions: [0; 2],
            greetings: 1 + usize::from(session.database != 0),
            held: Some(BytesMut::new()),
            queued_bytes: 0,
            heard: now,
        }
    }

    pub(super) fn is_greeted(&self) -> bool {
        self.held.is_none()
    }

    /// Releases the requests after the server has accepted the credentials and the session.
    pub(super) fn greeted(&mut self) {
        self.greetings -= 1;
        if self.greetings == 0 {
            let held = self.held.take().unwrap_or_default();
            self.socket.output.unsplit(held);
        }
    }

    pub(super) fn push(
        &mut self,
        parts: &[&[u8]],
        preceding: usize,
        purpose: Purpose,
        now: Instant,
    ) {
        if self.pending.is_empty() && self.is_greeted() {
            self.heard = now;
        }
        let output = self.held.as_mut().unwrap_or(&mut self.socket.output);
        for part in parts {
            output.extend_from_slice(part);
            self.queued_bytes += part.len() as u64;
        }
        self.pending.push_back(Pending {
            purpose,
            preceding,
            noted: None,
            end: self.queued_bytes,
        });
    }

    /// Whether a reply is owed that has a time limit.
    pub(super) fn owes_reply(&self) -> bool {
        let is_limited = |pending: &Pending| match &pending.purpose {
            Purpose::Call(sent) => !sent.may_block,
            _ => true,
        };
        !self.is_greeted() || self.pending.front().is_some_and(is_limited)
    }

    /// Removes all pending requests, each with whether the server may have received all its bytes.
    pub(super) fn abandon(&mut self) -> impl Iterator<Item = (Purpose, bool)> + use<> {
        let unsent = self.held.as_ref().unwrap_or(&self.socket.output).len();
        let sent_bytes = self.queued_bytes - unsent as u64;
        let pending = mem::take(&mut self.pending).into_iter();
        pending.map(move |pending| (pending.purpose, pending.end <= sent_bytes))
    }
}
