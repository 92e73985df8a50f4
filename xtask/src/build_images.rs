//! `cargo xtask images`: builds the images of a release, without a cluster.

use crate::arguments::{self, Help, Verb};
use crate::cargo::Profile;
use crate::images::{self, Selection};
use crate::progress::Progress;
use crate::workspace;

pub(crate) const VERB: Verb = Verb {
    name: "images",
    about: "Build the optimised images of the chart into target/images",
    help: Some(Help {
        usage: "",
        arguments: &[],
    }),
    run: |parser| {
        arguments::none(parser)?;
        images::build(
            &workspace::root(),
            &Selection::of_chart(),
            Profile::Release,
            Progress::new(),
        )?;
        Ok(())
    },
};
