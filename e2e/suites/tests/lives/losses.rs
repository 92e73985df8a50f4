//! The accidents of a life, and which writes each of them may cost.

use std::time::Duration;

use anyhow::Result;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::{
    ResourceExt as _,
    api::{DeleteParams, Patch, PatchParams},
};
use orlop_suites::{WAIT_MAX, eventually, observe_for, process};
use serde_json::json;

use crate::{cluster::shard_of, life::Life};

/// A write may need this time to reach all copies. A cache acknowledges it before it has reached any.
const COPY_DELAY: SignedDuration = SignedDuration::from_secs(2);
/// Each engine has given up a silent member after this time, and goes on without it.
const ABSENCE: Duration = Duration::from_secs(25);

impl Life {
    pub(crate) async fn lose_pod(&mut self, number: usize) -> Result<()> {
        let pod = choose(self.pods().await?, number);
        self.kill(pod.as_slice()).await
    }

    pub(crate) async fn lose_all_pods(&mut self) -> Result<()> {
        self.kill(&self.pods().await?).await
    }

    pub(crate) async fn lose_volume(&mut self, number: usize) -> Result<()> {
        let Some(pod) = choose(self.members().await?, number) else {
            return Ok(());
        };
        let (name, claims) = (
            pod.name_any(),
            self.namespace.api::<PersistentVolumeClaim>(),
        );
        claims
            .delete(&format!("data-{name}"), &DeleteParams::default())
            .await?;
        self.kill(std::slice::from_ref(&pod)).await?;
        if self.away.as_ref() == Some(&name) {
            self.let_member_return().await?;
        }
        self.namespace.killed_pod_is_gone(&pod).await?;
        self.data.copies.remove(&name);
        if !self
            .data
            .copies
            .values()
            .any(|shard| *shard == shard_of(&pod))
        {
            // During a change, a new member may have got a copy meanwhile.
            self.data.is_loss_unreported = self.is_checked;
            self.destroy().await;
        } else if !self.is_checked {
            // Without its other members, this one may have been the only one with the latest writes.
            self.witness
                .book()
                .await
                .ledger
                .release(self.checked_at - COPY_DELAY..);
            self.finished.clear();
        }
        Ok(())
    }

    /// Records that no copy of the data may be left.
    pub(crate) async fn destroy(&mut self) {
        println!("  no copy is known to be left");
        self.witness.book().await.ledger.release(..);
        self.data.store.may_be_needed = true;
    }

    /// Deletes the Secrets whose names end with `suffix`, and waits until the operator has noticed it.
    pub(crate) async fn lose_secrets(&mut self, suffix: &str) -> Result<()> {
        let secrets = self.namespace.api::<Secret>();
        let mut names: Vec<_> = secrets
            .list(&self.own())
            .await?
            .iter()
            .map(Secret::name_any)
            .collect();
        names.retain(|name| name.ends_with(suffix));
        println!("  deleting {names:?}");
        for name in &names {
            secrets.delete(name, &DeleteParams::default()).await?;
        }
        if !self.is_checked {
            // A manifest that is refused creates nothing.
            return Ok(());
        }
        eventually(WAIT_MAX, "the Secrets are back", async || {
            // Others may belong to a section that was removed.
            let is_needed = |name: &&String| {
                ["auth", "binding", "keys"]
                    .iter()
                    .any(|end| name.ends_with(end))
            };
            for name in names.iter().filter(is_needed) {
                secrets.get(name).await?;
            }
            Ok(())
        })
        .await
    }

    /// A finalizer keeps the object of a killed pod, so its StatefulSet starts no successor.
    pub(crate) async fn keep_away(&mut self, number: usize) -> Result<()> {
        self.let_member_return().await?;
        let mut members = self.members().await?;
        members.retain(|pod| pod.metadata.deletion_timestamp.is_none());
        let Some(pod) = choose(members, number) else {
            return Ok(());
        };
        self.set_finalizers(&pod.name_any(), &["suites.test/away"])
            .await?;
        self.away = Some(pod.name_any());
        self.kill(&[pod]).await?;
        observe_for(ABSENCE, "the others go on alone").await;
        Ok(())
    }

    pub(crate) async fn let_member_return(&mut self) -> Result<()> {
        match self.away.take() {
            Some(pod) => self.set_finalizers(&pod, &[]).await,
            None => Ok(()),
        }
    }

    /// A cache promises no write from the moment in which a node ends.
    pub(crate) async fn allow_asynchronous_loss(&self, began: Timestamp) {
        if self.engine.is_cache() {
            self.witness
                .book()
                .await
                .ledger
                .release(began - COPY_DELAY..);
        }
    }

    async fn kill(&self, pods: &[Pod]) -> Result<()> {
        let began = Timestamp::now();
        for pod in pods {
            // A pod that is just starting has no process yet.
            match process::kill(pod) {
                Ok(()) => println!("  killed {}", pod.name_any()),
                Err(error) => println!("  only deleting {}: {error}", pod.name_any()),
            }
        }
        for pod in pods {
            let delete = format!(
                "delete pod {} --grace-period=1 --wait=false --ignore-not-found",
                pod.name_any()
            );
            self.namespace.kubectl(&delete).await?;
        }
        self.allow_asynchronous_loss(began).await;
        Ok(())
    }

    async fn set_finalizers(&self, pod: &str, finalizers: &[&str]) -> Result<()> {
        let patch = Patch::Merge(json!({"metadata": {"finalizers": finalizers}}));
        self.namespace
            .api::<Pod>()
            .patch(pod, &PatchParams::default(), &patch)
            .await?;
        Ok(())
    }
}

/// `None` if an interrupted step has left no pod.
fn choose(pods: Vec<Pod>, number: usize) -> Option<Pod> {
    let index = number.checked_rem(pods.len())?;
    pods.into_iter().nth(index)
}
