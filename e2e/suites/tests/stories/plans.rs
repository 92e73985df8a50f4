//! `orlop plan` and `orlop apply --plan`, compared with the operator's writes.

mod edits;
mod effects;
mod tools;

use std::{collections::BTreeSet, path::PathBuf};

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use orlop_suites::{
    TestNamespace, WAIT_MAX, built, document, eventually, eventually_intact, figure, fixture,
    in_namespace, ready_object, soak_value, with,
};
use serde_json::{Value, json};
use tokio::{fs, process::Command};

use self::{
    edits::{Edit, PRIVATE},
    effects::{Effects, Running},
};

/// Number of edits.
const EDITS: &str = "ORLOP_PLANNED_EDITS";
/// Seed of the order of the edits.
const SEED: &str = "ORLOP_SEED";

/// Resource, name, and whether the write is a deletion.
type Writes = BTreeSet<(String, String, bool)>;

#[tokio::test]
async fn the_operator_makes_exactly_the_writes_that_a_plan_has_announced() -> Result<()> {
    in_namespace("plans", async |namespace| {
        let kinds = Edit::OF_SERVICES;
        edit(namespace, fixture("planned")?, kinds.into(), kinds.len()).await
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak plans"]
async fn every_write_restart_and_lost_volume_of_the_shop_is_announced() -> Result<()> {
    in_namespace("shop-plans", async |namespace| {
        let quick = json!({"drain": "1s", "keepOld": "0s"});
        let shop = with(document("examples/shop/app.yaml")?, "/spec/release", quick)?;
        let kinds = [&Edit::OF_SERVICES[..], &Edit::OF_SHOP].concat();
        edit(namespace, shop, kinds, 100).await
    })
    .await
}

#[tokio::test]
async fn a_plan_shows_conflicts_and_is_refused_when_it_is_stale() -> Result<()> {
    in_namespace("stale-plans", async |namespace| {
        let user = User::new(namespace).await?;
        let mut manifest = fixture("idle-application")?;
        user.plan(&manifest, 2).await?;
        let mut other = manifest.clone();
        other["spec"]["services"][0]["port"] = 3001.into();
        let (api, _) = namespace.api_of(&other).await?;
        ensure!(api.get_opt("idle").await?.is_none(), "the plan has written");
        namespace.apply(&other).await?;
        let conflict = user.orlop(&["plan", "-f", "app.json"], 1).await?;
        ensure!(conflict.contains("--force-conflicts"), "{conflict}");

        manifest = other.clone();
        manifest["spec"]["services"][0]["args"] = json!(["planned"]);
        user.plan(&manifest, 2).await?;
        other["spec"]["services"][0]["command"] = json!(["other"]);
        namespace.apply(&other).await?;
        let refusal = user.orlop(&APPLY, 2).await?;
        ensure!(refusal.contains("the cluster has changed"), "{refusal}");
        user.write(&other).await?;
        let refusal = user.orlop(&APPLY, 2).await?;
        ensure!(refusal.contains("the manifests have changed"), "{refusal}");

        user.orlop(&["plan", "--wrong"], 1).await?;
        other["spec"]["services"][0]["env"] = json!([{"name": "PIN", "value": 987_654}]);
        user.write(&other).await?;
        let mistake = user.orlop(&["plan", "-f", "app.json"], 1).await?;
        ensure!(!mistake.contains("987654"), "{mistake}");
        Ok(())
    })
    .await
}

/// Delivers the manifest, and then each edit of it.
async fn edit(
    namespace: &TestNamespace,
    mut manifest: Value,
    kinds: Vec<Edit>,
    count: usize,
) -> Result<()> {
    let edits = Edit::seeded(kinds, soak_value(SEED, 1)?);
    let user = User::new(namespace).await?;
    let mut sum = user.deliver(&manifest).await?;
    for (number, edit) in edits.take(soak_value(EDITS, count)?).enumerate() {
        manifest = edit.make(&manifest, number)?;
        let effects = user.deliver(&manifest).await;
        let effects = effects.with_context(|| format!("edit {number}: {edit:?}"))?;
        println!("edit {number}: {edit:?}: {effects:?}");
        sum.writes += effects.writes;
        sum.restarts += effects.restarts;
        sum.destroyed += effects.destroyed;
    }
    figure("plans.announced", sum.writes, "writes");
    figure("plans.restarted", sum.restarts, "components");
    figure("plans.destroyed", sum.destroyed, "volumes");
    Ok(())
}

const APPLY: [&str; 3] = ["apply", "--plan", "plan.json"];

/// Runs `orlop` in a folder with the files `app.json` and `plan.json`.
struct User<'a> {
    namespace: &'a TestNamespace,
    folder: PathBuf,
}

impl<'a> User<'a> {
    async fn new(namespace: &'a TestNamespace) -> Result<Self> {
        let folder = std::env::temp_dir().join(namespace.name());
        fs::create_dir_all(&folder).await?;
        Ok(Self { namespace, folder })
    }

    /// Plans and applies a manifest, and compares the effects with the plan.
    async fn deliver(&self, manifest: &Value) -> Result<Effects> {
        let before = Running::read(self.namespace).await?;
        let began = Timestamp::now();
        let plan = self.plan(manifest, 2).await?;
        let announced = writes_of(&plan);
        self.orlop(&APPLY, 0).await?;
        eventually(WAIT_MAX, "the announced writes are made", async || {
            let made = self.made(began).await?;
            let missing: Vec<_> = announced.difference(&made).collect();
            ensure!(missing.is_empty(), "{missing:?} are missing of {plan}");
            Ok(())
        })
        .await?;
        ready_object(self.namespace, manifest, WAIT_MAX).await?;
        eventually(WAIT_MAX, "a second plan is empty", async || {
            let second = self.plan(manifest, 0).await?;
            let is_quiet = items(&second["components"]).all(|it| it["warnings"] == json!([]));
            ensure!(is_quiet, "{second}");
            Ok(())
        })
        .await?;
        let effects =
            eventually_intact(WAIT_MAX, "the announced pods and claims end", async || {
                before.compare(&Running::read(self.namespace).await?, &plan)
            })
            .await?;
        let made = self.made(began).await?;
        let further: Vec<_> = made.difference(&announced).collect();
        ensure!(further.is_empty(), "{further:?} are not in {plan}");
        Ok(Effects {
            writes: made.len(),
            ..effects
        })
    }

    /// The operator's successful writes, without those of a status and events.
    async fn made(&self, since: Timestamp) -> Result<Writes> {
        let writes = self.namespace.operator_writes(since).await?.into_iter();
        let writes = writes
            .filter(|it| it.is_accepted() && it.subresource.is_empty() && it.resource != "events");
        let writes = writes.map(|it| (it.resource, it.name, it.verb == "delete"));
        Ok(writes.collect())
    }

    /// Saves the manifest and its plan.
    async fn plan(&self, manifest: &Value, code: i32) -> Result<Value> {
        self.plan_text(&manifest.to_string(), code).await
    }

    async fn plan_text(&self, manifests: &str, code: i32) -> Result<Value> {
        fs::write(self.folder.join("app.json"), manifests).await?;
        let plan = ["plan", "-f", "app.json", "-o", "json"];
        let plan = self.orlop(&plan, code).await?;
        ensure!(!plan.contains(PRIVATE), "a value is printed: {plan}");
        fs::write(self.folder.join("plan.json"), &plan).await?;
        Ok(serde_json::from_str(&plan)?)
    }

    async fn write(&self, manifest: &Value) -> Result<()> {
        Ok(fs::write(self.folder.join("app.json"), manifest.to_string()).await?)
    }

    /// Checks the exit code, and returns both outputs.
    async fn orlop(&self, arguments: &[&str], code: i32) -> Result<String> {
        let output = Command::new(built("orlop")?)
            .args(["-n", self.namespace.name()])
            .args(arguments)
            .env("KUBECONFIG", self.namespace.cluster.kubeconfig())
            .current_dir(&self.folder)
            .kill_on_drop(true)
            .output()
            .await?;
        let (status, text) = (output.status, [output.stdout, output.stderr].concat());
        let text = String::from_utf8(text)?;
        ensure!(
            status.code() == Some(code),
            "{arguments:?}: {status}: {text}"
        );
        Ok(text)
    }
}

impl Drop for User<'_> {
    fn drop(&mut self) {
        if let Err(error) = std::fs::remove_dir_all(&self.folder) {
            eprintln!("failed to remove {}: {error}", self.folder.display());
        }
    }
}

fn writes_of(plan: &Value) -> Writes {
    let writes = items(&plan["components"]).flat_map(|component| items(&component["writes"]));
    let operations = writes.flat_map(|write| {
        let text = |field: &str| write[field].as_str().unwrap_or_default().to_owned();
        let (resource, name) = (text("kind").to_lowercase() + "s", text("name"));
        items(&write["operations"]).map(move |it| (resource.clone(), name.clone(), it == "delete"))
    });
    operations.collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
