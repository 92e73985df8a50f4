//! `cargo xtask zone cut|heal|kill N`: zone failures for tests.

use lexopt::{Arg, Error, Parser, ValueExt as _};

use crate::arguments::{Help, Verb, choose};
use crate::cluster::{self, Layout, Node};

pub(crate) const VERB: Verb = Verb {
    name: "zone",
    about: "Disconnect, reconnect or kill a zone of the local Kubernetes",
    help: Some(Help {
        usage: "<FAULT> <ZONE>",
        arguments: &[
            ("cut", "Disconnect the zone. Its pods keep running"),
            ("heal", "Undo `cut`"),
            (
                "kill",
                "End all processes of the zone; `cargo xtask up` starts it again",
            ),
            ("<ZONE>", "1, 2 or 3"),
        ],
    }),
    run: |parser| {
        let (fault, zone) = parse(parser)?;
        Ok(run(fault, zone)?)
    },
};

#[derive(Clone, Copy)]
enum Fault {
    Cut,
    Heal,
    Kill,
}

const FAULTS: [(&str, Fault); 3] = [
    ("cut", Fault::Cut),
    ("heal", Fault::Heal),
    ("kill", Fault::Kill),
];

fn parse(mut parser: Parser) -> Result<(Fault, u8), Error> {
    let (mut fault, mut zone) = (None, None);
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Value(word) if fault.is_none() => fault = Some(choose(&word, &FAULTS)?),
            Arg::Value(word) if zone.is_none() => zone = Some(word.parse()?),
            other => return Err(other.unexpected()),
        }
    }
    fault
        .zip(zone)
        .ok_or_else(|| "missing arguments <FAULT> <ZONE>".into())
}

fn run(fault: Fault, zone: u8) -> anyhow::Result<()> {
    let layout = Layout::of_this_checkout();
    let node = Node::in_zone(zone)?;
    match fault {
        Fault::Cut => cluster::zone::cut(&layout, node),
        Fault::Heal => cluster::zone::heal(&layout, node),
        Fault::Kill => cluster::zone::kill(&layout, node),
    }
}
