//! The driver: it executes the steps, and keeps what the checks need to know about them.

use std::{
    collections::BTreeMap,
    mem::take,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, bail, ensure};
use jiff::Timestamp;
use orlop_suites::{
    Operator, TestNamespace,
    lives::{Engine, Sort, Step},
    observe_for,
};
use serde_json::json;

use crate::{
    backups::Store,
    manifests::Manifest,
    witness::{Runs, Witness},
};

/// Time that a step gets before the next one interrupts it.
const HEAD_START: Duration = Duration::from_secs(3);

pub(crate) struct Life {
    pub(crate) namespace: TestNamespace,
    name: String,
    pub(crate) engine: Engine,
    pub(crate) witness: Witness,
    /// What is applied.
    pub(crate) manifest: Manifest,
    /// What was applied before the last change.
    pub(crate) previous: Manifest,
    /// What was applied when the application last worked. A fix takes a field back to this.
    pub(crate) working: Manifest,
    /// Fields with a wrong value, which is taken back after the next check.
    pub(crate) wrong: Vec<String>,
    pub(crate) data: Data,
    /// The same for the other name of the data service.
    pub(crate) renamed: Data,
    /// The runs of the jobs that had ended at the last check. They must not grow.
    pub(crate) finished: Runs,
    /// The generated secret, as a careful user has saved it.
    pub(crate) saved_key: Option<String>,
    /// The pod that is kept away.
    pub(crate) away: Option<String>,
    /// Whether no step has begun since the last check.
    pub(crate) is_checked: bool,
    pub(crate) checked_at: Timestamp,
    /// Broken promises after which the life can go on, each with its step.
    findings: Vec<String>,
    /// Number of the present step.
    pub(crate) step: usize,
}

/// What is known about the data under one name, beside the ledger of the witness.
#[derive(Default)]
pub(crate) struct Data {
    /// The pods that had a whole copy at the last check and still have its volume, each with its shard.
    pub(crate) copies: BTreeMap<String, String>,
    /// Whether an accident has destroyed the only copy, and no status has said so yet.
    pub(crate) is_loss_unreported: bool,
    /// Whether a renamed volume is deleted with the application.
    pub(crate) ends_with_application: bool,
    pub(crate) store: Store,
}

impl Life {
    pub(crate) async fn begin(namespace: &TestNamespace, name: &str) -> Result<Self> {
        let engine = Engine::named(name)?;
        let mut component = engine.component.clone();
        component["name"] = json!("data");
        let manifest = Manifest {
            component,
            has_pools: !engine.pools.is_empty(),
            pools: "a",
        };
        Ok(Self {
            namespace: namespace.clone(),
            name: name.to_owned(),
            engine,
            witness: Witness::start(namespace, &manifest.tier()).await?,
            previous: manifest.clone(),
            working: manifest.clone(),
            manifest,
            wrong: Vec::new(),
            data: Data::default(),
            renamed: Data::default(),
            finished: Runs::new(),
            saved_key: None,
            away: None,
            is_checked: false,
            checked_at: Timestamp::now(),
            findings: Vec::new(),
            step: 0,
        })
    }

    /// # Errors
    /// All findings, with the command that replays the steps until the last one.
    pub(crate) async fn live(mut self, steps: &[Step]) -> Result<()> {
        let starts = steps.first().is_some_and(|step| step.sort == Sort::Start);
        ensure!(starts, "the first step must be `start`");
        let witness = self.witness.clone();
        let ended = tokio::select! {
            ended = self.take_steps(steps) => ended,
            never = witness.keep_writing() => match never {},
        };
        if let Err(error) = ended {
            self.find(&format!("{error:#}")).await;
        }
        // Its finalizer would keep the namespace.
        self.let_member_return().await?;
        if self.findings.is_empty() {
            return Ok(());
        }
        let taken: Vec<_> = steps[..=self.step].iter().map(Step::to_string).collect();
        bail!(
            "{}\nreplay: cargo xtask soak lives --engine {} --steps '{}'",
            self.findings.join("\n"),
            self.name,
            taken.join(" ")
        )
    }

    /// Records a broken promise, and keeps the logs.
    pub(crate) async fn find(&mut self, finding: &str) {
        let logs = match self.keep_logs().await {
            Ok(folder) => format!("logs in {}", folder.display()),
            Err(error) => format!("no logs: {error:#}"),
        };
        let finding = format!("after step {}: {finding} ({logs})", self.step);
        println!("FINDING {finding}");
        self.findings.push(finding);
    }

    async fn take_steps(&mut self, steps: &[Step]) -> Result<()> {
        for (number, step) in steps.iter().enumerate() {
            let began = Instant::now();
            self.step = number;
            println!("step {number} at {:.0}: {step}", Timestamp::now());
            Box::pin(self.take_step(step)).await?;
            self.is_checked = false;
            if steps.get(number + 1).is_some_and(|next| next.interrupts) {
                observe_for(HEAD_START, "the step has begun").await;
            } else {
                Box::pin(self.check_and_take_back()).await?;
                println!("  checked after {:.0?}", began.elapsed());
            }
        }
        Ok(())
    }

    async fn take_step(&mut self, Step { sort, argument, .. }: &Step) -> Result<()> {
        let number = || argument.parse::<usize>().context("the step needs a number");
        match sort {
            Sort::Start => self.create(self.manifest.with(argument)?).await,
            Sort::Usual | Sort::Extreme => self.change(self.manifest.with(argument)?).await,
            Sort::Wrong => {
                let path = argument.split('=').take(1);
                self.wrong.extend(path.map(str::to_owned));
                self.change(self.manifest.with(argument)?).await
            }
            Sort::Back => self.change(self.previous.clone()).await,
            Sort::Toggle => self.toggle(argument).await,
            Sort::Rename => self.change(self.manifest.renamed(argument)).await,
            Sort::Reapply | Sort::ReapplyChanged => {
                self.reapply(self.manifest.with(argument)?).await
            }
            Sort::Move => self.move_to_new_cluster(argument != "claims").await,
            Sort::LosePod => self.lose_pod(number()?).await,
            Sort::LoseAllPods => self.lose_all_pods().await,
            Sort::LoseVolume if self.engine.is_volume() => self.lose_files().await,
            Sort::LoseVolume => self.lose_volume(number()?).await,
            Sort::LoseSecret => self.lose_secrets(argument).await,
            Sort::LoseConfigMaps => self.delete_own("configmaps").await,
            Sort::KeepAway => self.keep_away(number()?).await,
            Sort::KillOperator => {
                let operator = Operator::of(&self.namespace.cluster);
                // Another life may have killed it.
                operator.leads().await?;
                operator.kill().await
            }
            Sort::BackUp => self.back_up().await,
            Sort::Restore => self.restore(number()?).await,
            Sort::Undo => self.undo().await,
            Sort::Requeue => self.requeue().await,
        }
    }

    /// A wrong value can leave the application ready, for example a storage class that only new volumes get.
    async fn check_and_take_back(&mut self) -> Result<()> {
        let (wrong, working) = (take(&mut self.wrong), self.working.clone());
        self.check().await?;
        let corrected = self.manifest.with_fields_of(&working.component, &wrong)?;
        if corrected != self.manifest {
            println!("  taking {wrong:?} back");
            self.correct(corrected).await?;
            self.check().await?;
        }
        Ok(())
    }
}
