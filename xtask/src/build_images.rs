//! `cargo xtask images [NAME]...`: builds the images of a release, without a cluster.

use lexopt::{Arg, Error, Parser, ValueExt as _};

use crate::arguments::{Help, Verb};
use crate::cargo::Profile;
use crate::images::{self, Selection};
use crate::progress::Progress;
use crate::workspace;

pub(crate) const VERB: Verb = Verb {
    name: "images",
    about: "Build the optimised images of the chart into target/images",
    help: Some(Help {
        usage: "[NAME]...",
        arguments: &[(
            "[NAME]...",
            "Build these images instead, such as orlop-edge",
        )],
    }),
    run: |parser| {
        let (root, selection) = (workspace::root(), parse(parser)?);
        images::build(&root, &selection, Profile::Release, Progress::new())?;
        Ok(())
    },
};

fn parse(mut parser: Parser) -> Result<Selection, Error> {
    let mut names = Vec::new();
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Value(name) => names.push(name.string()?),
            other => return Err(other.unexpected()),
        }
    }
    Ok(if names.is_empty() {
        Selection::of_chart()
    } else {
        Selection::Named(names)
    })
}
