//! Commands to the nodes of a cache. Only these can be sent: there is no value for `FLUSHALL`
//! or `CLUSTER RESET`.

use std::{fmt, net::IpAddr};

use super::{
    reading::NodeId,
    slots::{SlotRange, Slots},
};

/// One command to one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Action {
    /// The node that gets the command.
    pub node: NodeRef,
    pub command: Command,
}

/// A node as it was when the action was planned: its pod, its identity and its address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NodeRef {
    pub name: String,
    pub id: NodeId,
    pub address: IpAddr,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// `CLUSTER SET-CONFIG-EPOCH`. Gives each new node another epoch before it joins the others.
    SetConfigEpoch(u64),
    /// `CLUSTER BUMPEPOCH`. Gives a node the highest epoch, so that its claim of a slot beats all earlier ones.
    BumpEpoch,
    /// `CLUSTER MEET`. Gives the node the address of another one.
    Meet(NodeRef),
    /// `CLUSTER ADDSLOTSRANGE`. Assigns slots that have no owner.
    AddSlots(Slots),
    /// `CLUSTER REPLICATE`.
    Replicate(NodeId),
    /// `CLUSTER FORGET`. Removes an identity whose volume does not exist any more.
    Forget(NodeId),
    /// `CLUSTER FAILOVER`. The primary agrees, and no write is lost.
    Failover,
    /// `CLUSTER FAILOVER FORCE`. The other primaries elect the replica although its own primary
    /// does not answer.
    Promote,
    /// `CLUSTER FAILOVER TAKEOVER`. The replica takes the slots without an election, because too few
    /// primaries are left to vote.
    TakeOver,
    /// `CLUSTER REPLICATE NO ONE`. Makes a replica in a shard without slots an empty primary.
    Detach,
    /// `CLUSTER MIGRATESLOTS`. Starts an atomic move of slots with their keys.
    MoveSlots(Transfer),
    /// `CLUSTER SETSLOT` and `MIGRATE`. Moves slots key by key, as many as fit into a short time.
    MoveKeys(Transfer),
    /// `CLUSTER SETSLOT STABLE`. Removes the mark of a slot whose move is complete.
    CloseSlot(SlotRange),
}

/// Slots, and the primary that gets them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transfer {
    pub slots: SlotRange,
    pub target: NodeRef,
    /// Whether the target has no slots yet. It needs the functions of the source then.
    pub is_first: bool,
}

impl Command {
    /// The command and its arguments. `port` is the port for clients, which is the same on all
    /// nodes. `None` for [`Self::MoveKeys`], which needs many commands.
    #[must_use]
    pub fn words(&self, port: u16) -> Option<Vec<String>> {
        let words: Vec<String> = match self {
            Self::SetConfigEpoch(epoch) => vec!["SET-CONFIG-EPOCH".into(), epoch.to_string()],
            Self::BumpEpoch => vec!["BUMPEPOCH".into()],
            Self::Meet(peer) => {
                vec!["MEET".into(), peer.address.to_string(), port.to_string()]
            }
            Self::AddSlots(slots) => {
                let ends = slots
                    .ranges()
                    .flat_map(|range| [range.first(), range.last()]);
                ["ADDSLOTSRANGE".into()]
                    .into_iter()
                    .chain(ends.map(|slot| slot.to_string()))
                    .collect()
            }
            Self::Replicate(primary) => vec!["REPLICATE".into(), primary.to_string()],
            Self::Forget(lost) => vec!["FORGET".into(), lost.to_string()],
            Self::Failover => vec!["FAILOVER".into()],
            Self::Promote => vec!["FAILOVER".into(), "FORCE".into()],
            Self::TakeOver => vec!["FAILOVER".into(), "TAKEOVER".into()],
            Self::Detach => vec!["REPLICATE".into(), "NO".into(), "ONE".into()],
            Self::MoveSlots(Transfer { slots, target, .. }) => vec![
                "MIGRATESLOTS".into(),
                "SLOTSRANGE".into(),
                slots.first().to_string(),
                slots.last().to_string(),
                "NODE".into(),
                target.id.to_string(),
            ],
            Self::MoveKeys(_) => return None,
            Self::CloseSlot(slot) => {
                vec!["SETSLOT".into(), slot.first().to_string(), "STABLE".into()]
            }
        };
        Some(std::iter::once("CLUSTER".to_owned()).chain(words).collect())
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = &self.node.name;
        match &self.command {
            Command::SetConfigEpoch(epoch) => write!(f, "set epoch {epoch} on {node}"),
            Command::BumpEpoch => write!(f, "give {node} the highest epoch"),
            Command::Meet(peer) => write!(f, "connect {node} to {}", peer.name),
            Command::AddSlots(slots) => {
                let ranges: Vec<_> = slots.ranges().map(|range| range.to_string()).collect();
                write!(f, "assign slots {} to {node}", ranges.join(","))
            }
            Command::Replicate(primary) => write!(f, "make {node} a replica of {primary}"),
            Command::Forget(lost) => write!(f, "remove lost node {lost} from {node}"),
            Command::Failover => write!(f, "fail over to {node} with the consent of its primary"),
            Command::Promote => write!(f, "promote {node} without its primary"),
            Command::TakeOver => write!(f, "promote {node} without an election"),
            Command::Detach => write!(f, "make {node} the primary of its empty shard"),
            Command::MoveSlots(it) | Command::MoveKeys(it) => {
                write!(
                    f,
                    "move slots {} from {node} to {}",
                    it.slots, it.target.name
                )
            }
            Command::CloseSlot(slot) => write!(f, "close slot {} on {node}", slot.first()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Arguments that destroy data.
    const FORBIDDEN: [&str; 4] = ["FLUSHALL", "FLUSHDB", "RESET", "DELSLOTS"];

    #[test]
    fn no_command_destroys_data_and_only_promotions_are_forced() {
        let id = NodeId::parse(&"a".repeat(40)).unwrap();
        let peer = NodeRef {
            name: "cache-0-0-0".into(),
            id: id.clone(),
            address: "192.0.2.1".parse().unwrap(),
        };
        let all = [
            Command::SetConfigEpoch(1),
            Command::Meet(peer.clone()),
            Command::AddSlots([SlotRange::of_shard(0, 3)].into_iter().collect()),
            Command::Replicate(id.clone()),
            Command::Forget(id),
            Command::Failover,
            Command::Promote,
            Command::TakeOver,
            Command::Detach,
            Command::MoveSlots(Transfer {
                slots: SlotRange::of_shard(0, 3),
                target: peer,
                is_first: false,
            }),
            Command::CloseSlot(SlotRange::of_shard(0, 3)),
            Command::BumpEpoch,
        ];
        for command in &all {
            // A new command must be added to the list above.
            match command {
                Command::SetConfigEpoch(_)
                | Command::BumpEpoch
                | Command::Meet(_)
                | Command::AddSlots(_)
                | Command::Replicate(_)
                | Command::Forget(_)
                | Command::Failover
                | Command::Promote
                | Command::TakeOver
                | Command::Detach
                | Command::MoveSlots(_)
                | Command::MoveKeys(_)
                | Command::CloseSlot(_) => {}
            }
            let words = command.words(6379).unwrap();
            // Any other form gives a slot to a node without its keys.
            assert!(words[1] != "SETSLOT" || words[3] == "STABLE", "{words:?}");
            assert!(
                words.iter().all(|word| !FORBIDDEN.contains(&word.as_str())),
                "{words:?}"
            );
            let is_forced = words.iter().any(|word| word == "FORCE");
            assert_eq!(is_forced, *command == Command::Promote, "{words:?}");
            let is_unelected = words.iter().any(|word| word == "TAKEOVER");
            assert_eq!(is_unelected, *command == Command::TakeOver, "{words:?}");
        }
        assert_eq!(
            all[1].words(6379).unwrap(),
            ["CLUSTER", "MEET", "192.0.2.1", "6379"]
        );
        assert_eq!(all[5].words(6379).unwrap(), ["CLUSTER", "FAILOVER"]);
    }
}
