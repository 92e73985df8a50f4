//! `cargo xtask kubectl ARGUMENT...`: kubectl for the local Kubernetes.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;

use anyhow::{Context, ensure};

use crate::arguments::Verb;
use crate::cluster::Layout;

pub(crate) const VERB: Verb = Verb {
    name: "kubectl",
    about: "Run kubectl against the local Kubernetes",
    help: None,
    run: |mut parser| {
        let arguments: Vec<_> = parser.raw_args()?.collect();
        Ok(run(&arguments)?)
    },
};

fn run(arguments: &[OsString]) -> anyhow::Result<()> {
    let layout = Layout::of_this_checkout();
    ensure!(
        layout.kubeconfig().exists(),
        "the local Kubernetes does not run; start it with `cargo xtask up`"
    );
    let error = layout.kubectl().args(arguments).exec();
    Err(error).context("failed to start kubectl")
}
