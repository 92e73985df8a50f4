//! An Environment for one test.

use std::panic::{AssertUnwindSafe, resume_unwind};

use anyhow::{Context as _, Result, ensure};
use futures::FutureExt as _;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use orlop_crds::{CommonStatus as _, ConditionType, Environment};
use serde_json::{Value, json};

use crate::{TestNamespace, WAIT_MAX, eventually, in_namespace, readiness};

/// An Environment that has taken the namespace of a test. Both have the same name.
pub struct TestEnvironment {
    pub namespace: TestNamespace,
}

/// Runs `test` with a new namespace in an Environment with these settings. The Environment is deleted
/// before the namespace, which it would create again.
///
/// # Errors
/// When the test fails.
pub async fn in_environment(
    name: &str,
    settings: Value,
    test: impl AsyncFnOnce(&TestEnvironment) -> Result<()>,
) -> Result<()> {
    in_namespace(name, async |namespace| {
        let environment = TestEnvironment {
            namespace: namespace.clone(),
        };
        let run = async {
            environment.set(settings).await?;
            test(&environment).await
        };
        let outcome = AssertUnwindSafe(run).catch_unwind().await;
        let deleted = environment
            .api()
            .delete(namespace.name(), &DeleteParams::default())
            .await;
        outcome.unwrap_or_else(|panic| resume_unwind(panic))?;
        deleted
            .map(drop)
            .context("failed to delete the Environment")
    })
    .await
}

impl TestEnvironment {
    #[must_use]
    pub fn name(&self) -> &str {
        self.namespace.name()
    }

    #[must_use]
    pub fn api(&self) -> Api<Environment> {
        Api::all(self.namespace.client())
    }

    /// Replaces the settings, and waits until the namespace has them.
    ///
    /// # Errors
    /// When they are refused, or this takes too long.
    pub async fn set(&self, mut settings: Value) -> Result<()> {
        if settings["namespaces"].is_null() {
            settings["namespaces"] = json!([self.name()]);
        }
        self.apply(self.name(), &settings).await?;
        eventually(WAIT_MAX, "the Environment is ready", async || {
            let state = readiness(&self.api().get(self.name()).await?)?;
            ensure!(state.ready, "{state}");
            Ok(())
        })
        .await
    }

    /// Applies an Environment of any name.
    ///
    /// # Errors
    /// When the API server rejects it.
    pub async fn apply(&self, name: &str, spec: &Value) -> Result<()> {
        let manifest = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "Environment", "metadata": {"name": name}, "spec": spec,
        });
        let parameters = PatchParams::apply("platform-team").force();
        self.api()
            .patch(name, &parameters, &Patch::Apply(manifest))
            .await?;
        Ok(())
    }

    /// Waits until the message of the condition `Isolated` has these words.
    ///
    /// # Errors
    /// When this takes too long.
    pub async fn reports_isolation(&self, words: &str) -> Result<()> {
        eventually(
            WAIT_MAX,
            format!("the isolation says '{words}'"),
            async || {
                let status = self
                    .api()
                    .get(self.name())
                    .await?
                    .status
                    .unwrap_or_default();
                let condition = status.condition(ConditionType::Isolated);
                ensure!(
                    condition.is_some_and(|it| it.message.contains(words)),
                    "{condition:?}"
                );
                Ok(())
            },
        )
        .await
    }
}
