//! kubectl and helm with the arguments that select the target's cluster.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::cluster::{Layout, proxy_exceptions};
use crate::progress::Progress;
use crate::target::Target;
use crate::{go, search_path};

pub(super) struct Tools<'a> {
    target: &'a Target,
    layout: &'a Layout,
    helm: PathBuf,
}

impl<'a> Tools<'a> {
    /// Uses the installed helm for other clusters. Otherwise it is built, unless that was done before.
    pub(super) fn new(layout: &'a Layout, target: &'a Target, progress: Progress) -> Result<Self> {
        let helm = match target {
            Target::Context { .. } if search_path::has("helm") => "helm".into(),
            Target::Context { .. } | Target::Local { .. } => go::helm(layout, progress)?,
        };
        Ok(Self {
            target,
            layout,
            helm,
        })
    }

    /// Whether the target is the local Kubernetes.
    pub(super) fn are_local(&self) -> bool {
        matches!(self.target, Target::Local { .. })
    }

    /// kubectl of the local Kubernetes, or the installed one for other clusters.
    pub(super) fn kubectl(&self) -> Command {
        match self.target {
            Target::Local { .. } => self.layout.kubectl(),
            Target::Context { name, .. } => {
                let mut command = Command::new("kubectl");
                command.args(["--context", name]);
                command
            }
        }
    }

    pub(super) fn helm(&self) -> Command {
        let mut command = Command::new(&self.helm);
        match self.target {
            Target::Local { kubeconfig } => command
                .arg("--kubeconfig")
                .arg(kubeconfig)
                .envs(proxy_exceptions()),
            Target::Context { name, .. } => command.args(["--kube-context", name]),
        };
        command
    }
}
