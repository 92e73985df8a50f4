//! `cargo xtask down`: stops the local Kubernetes.

use crate::arguments::{self, Help, Verb};
use crate::cluster::{self, Layout};
use crate::progress::Progress;

pub(crate) const VERB: Verb = Verb {
    name: "down",
    about: "Stop the local Kubernetes and remove every trace of it",
    help: Some(Help {
        usage: "",
        arguments: &[],
    }),
    run: |parser| {
        arguments::none(parser)?;
        Ok(run()?)
    },
};

fn run() -> anyhow::Result<()> {
    cluster::down(&Layout::of_this_checkout(), Progress::new())
}
