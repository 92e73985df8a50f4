//! Treatment of each command.

use crate::resp::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Concerns the connection of the client.
    Local(Local),
    /// Goes to the primary of its first key, or to any primary if it names none.
    Keyed,
    /// A read whose reply depends only on its arguments and on the value of its key.
    Cacheable,
    /// Waits on a connection of the client's own.
    Blocking,
    /// Blocks only with the option `BLOCK`.
    StreamRead,
    /// Is divided by the slots of its keys.
    Split(Combine),
    /// Goes to any primary. The field tells whether it has an effect.
    AnyNode(bool),
    AllPrimaries(Combine),
    /// Goes to all primaries, on a link that no running script holds up.
    Kill,
    /// Goes to all primaries and changes all keys.
    Flush,
    Scan,
    Subscription,
    /// Has no keys, and may change or reveal the state of a shared connection or of one node.
    Unsupported,
}

/// Way in which several replies become one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Combine {
    /// One element for each key, in the order of the request.
    ByKey,
    Sum,
    First,
    Concatenate,
    /// One of the replies that are not null, by chance.
    Random,
    /// Any reply that is no error.
    AnySuccess,
    /// Each element is 1 if it is 1 in all replies.
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Local {
    Auth,
    Client,
    Cluster,
    Discard,
    Echo,
    Exec,
    Hello,
    Info,
    Multi,
    Orlop,
    Ping,
    Quit,
    Reset,
    Role,
    Select,
    Unwatch,
    Watch,
}

/// Relation of a command to the scripts of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ScriptUse {
    /// The argument at this position is a script.
    Text(usize),
    Hash,
    /// All arguments after the subcommand are hashes.
    Hashes,
    Flush,
}

impl ScriptUse {
    pub(super) fn of(name: &[u8]) -> Option<Self> {
        match name {
            b"eval" | b"eval_ro" => Some(Self::Text(1)),
            b"script|load" => Some(Self::Text(2)),
            b"evalsha" | b"evalsha_ro" => Some(Self::Hash),
            b"script|exists" => Some(Self::Hashes),
            b"script|flush" => Some(Self::Flush),
            _ => None,
        }
    }
}

/// Names with their arity.
pub(super) const LOCAL: [(&str, Local, isize); 20] = [
    ("asking", Local::Cluster, 1),
    ("auth", Local::Auth, -2),
    ("client", Local::Client, -2),
    ("cluster", Local::Cluster, -2),
    ("discard", Local::Discard, 1),
    ("echo", Local::Echo, 2),
    ("exec", Local::Exec, 1),
    ("hello", Local::Hello, -1),
    ("info", Local::Info, -1),
    ("multi", Local::Multi, 1),
    ("orlop", Local::Orlop, -2),
    ("ping", Local::Ping, -1),
    ("quit", Local::Quit, -1),
    ("readonly", Local::Cluster, 1),
    ("readwrite", Local::Cluster, 1),
    ("reset", Local::Reset, 1),
    ("role", Local::Role, 1),
    ("select", Local::Select, 2),
    ("unwatch", Local::Unwatch, 1),
    ("watch", Local::Watch, -2),
];

impl Kind {
    /// Treatment before a server without cluster mode. It can answer every command as a whole, except
    /// for those that would change a link which other clients share.
    pub(super) fn on_one_server(self, name: &str, categories: &Value) -> Self {
        match name {
            "ssubscribe" | "sunsubscribe" => Self::Subscription,
            "swapdb" => Self::Flush,
            "monitor" | "sync" | "psync" | "replconf" | "script|debug" | "migrate" => {
                Self::Unsupported
            }
            _ => match self {
                Self::Unsupported if categories.contains("@connection") => self,
                Self::Unsupported | Self::AllPrimaries(_) | Self::Scan => Self::Keyed,
                _ => self,
            },
        }
    }

    /// Treatment before a cluster.
    pub(super) fn of(name: &str, flags: &Value, has_keys: bool) -> Self {
        match name {
            "get" | "getrange" | "strlen" | "type" | "hget" | "hmget" | "hgetall" | "hexists"
            | "hlen" | "hkeys" | "hvals" | "lindex" | "llen" | "lrange" | "scard" | "sismember"
            | "smembers" | "zcard" | "zscore" | "zrange" => Self::Cacheable,
            "xread" | "xreadgroup" => Self::StreamRead,
            "mget" => Self::Split(Combine::ByKey),
            "mset" => Self::Split(Combine::First),
            "del" | "unlink" | "exists" | "touch" => Self::Split(Combine::Sum),
            "publish" => Self::AnyNode(true),
            "time" | "lolwut" | "command" | "config|get" | "function|list" | "acl|whoami"
            | "pubsub|channels" | "pubsub|numsub" | "pubsub|numpat" => Self::AnyNode(false),
            name if name.starts_with("command|") => Self::AnyNode(false),
            "dbsize" => Self::AllPrimaries(Combine::Sum),
            "keys" => Self::AllPrimaries(Combine::Concatenate),
            "randomkey" => Self::AllPrimaries(Combine::Random),
            "script|kill" | "function|kill" => Self::Kill,
            "script|exists" => Self::AllPrimaries(Combine::All),
            "script|load" | "script|flush" | "function|load" | "function|delete"
            | "function|flush" => Self::AllPrimaries(Combine::First),
            "flushall" | "flushdb" => Self::Flush,
            "scan" => Self::Scan,
            "subscribe" | "unsubscribe" | "psubscribe" | "punsubscribe" => Self::Subscription,
            "ssubscribe" | "sunsubscribe" | "spublish" | "migrate" => Self::Unsupported,
            _ if !has_keys => Self::Unsupported,
            _ if flags.contains("blocking") => Self::Blocking,
            _ => Self::Keyed,
        }
    }
}
