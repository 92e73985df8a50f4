//! `orlop db restore`.

use std::{io::IsTerminal as _, time::Duration};

use anyhow::Context as _;
use jiff::Timestamp;
use kube::api::{DeleteParams, Preconditions};
use orlop_contract::postgres::DATA_DIR;
use orlop_crds::{
    CommonStatus as _, DatabaseTier, Restore, RestoreSpec,
    database_tier::{OldData, Postgres},
    restore::{RestoreOrigin, RestorePhase, RestoreTarget},
};
use orlop_plan::{DatabaseNames, Images, Settings, labels};
use serde_json::json;

use super::{Database, Named, task};
use crate::{
    Failure, args,
    cluster::Cluster,
    output, render,
    target::{Target, TargetKind as _},
    terminal::{self, printable},
};

pub(super) const HELP: &str = "\
Without --time, --backup, --point and --undo, the newest state of the backups is restored. The
database serves no clients meanwhile. The replaced data stays on its volume until --confirm.

The exit code is 4 if the restore is refused, has failed, or has not ended at --timeout or Ctrl-C.
A restore that has started by then continues, and one that has not is withdrawn.";

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    named: Named,
    /// Time to reach, with its offset, such as 2026-03-01T14:30:00+01:00
    #[arg(long, group = "state")]
    time: Option<String>,
    /// Name of a Backup, or label of a backup in the store
    #[arg(long, group = "state")]
    backup: Option<String>,
    /// Name that a client gave to `pg_create_restore_point`
    #[arg(long, group = "state")]
    point: Option<String>,
    /// Bring back the data that this Restore has replaced, or that a node has set aside under this name
    #[arg(long, value_name = "RESTORE", group = "state", conflicts_with = "from")]
    undo: Option<String>,
    /// Delete the data that this Restore has replaced, and restore nothing
    #[arg(long, value_name = "RESTORE", group = "state", conflicts_with_all = ["from", "name"])]
    confirm: Option<String>,
    /// DatabaseTier whose backups are read; default: the database itself
    #[arg(long, value_name = "DATABASE")]
    from: Option<String>,
    /// Name of the new Restore; default: the database and the time
    #[arg(long, value_name = "RESTORE")]
    name: Option<String>,
    /// Restore without a question
    #[arg(long)]
    yes: bool,
    /// Longest wait, such as 90s or 5m
    #[arg(long, default_value = "1h", value_parser = args::duration)]
    timeout: Duration,
}

pub(super) async fn run(args: &Args, cluster: &Cluster) -> Result<(), Failure> {
    if let Some(name) = &args.confirm {
        return confirm(name, &args.named, cluster).await;
    }
    let database = args.named.find(cluster).await?;
    let default = || task::default_name(database.name(), "restore", Timestamp::now());
    let name = args.name.clone().unwrap_or_else(default);
    let restore = Restore::new(&name, args.spec(database.name()));
    validate(&restore, cluster.namespace())?;
    if !args.yes {
        if !std::io::stdin().is_terminal() {
            let message = "`--yes` is required to restore without a terminal";
            return Err(Failure::Unfit(message.to_owned()));
        }
        if !terminal::is_confirmed(&args.question(&database))? {
            return Ok(());
        }
    }
    let restore = task::create(&restore, cluster).await?;
    let restore = task::wait(
        restore,
        (database.name(), labels::RESTORE_ROLE),
        args.timeout,
        cluster,
    )
    .await?;
    let delete = format!(
        "`kubectl delete restores.orlop.dev {name} -n {}` removes the Restore",
        cluster.namespace()
    );
    let outlook = match restore.status.phase {
        Some(RestorePhase::Succeeded) => {
            let database = database.next(cluster).await?;
            return Ok(output::print(&success(&restore, &database))?);
        }
        Some(RestorePhase::Refused | RestorePhase::Failed) => {
            format!("the data has not changed; {delete}")
        }
        Some(RestorePhase::Accepted) => {
            format!("it continues: `{}` shows it", database.command("status"))
        }
        None => match withdraw(&restore, cluster).await {
            Ok(()) => "it has not started, and is withdrawn".to_owned(),
            Err(error) => {
                Failure::warn(&error);
                format!("it can still start at any time: {delete}")
            }
        },
    };
    Err(task::not_ready(&restore, &outlook))
}

impl Args {
    fn spec(&self, database: &str) -> RestoreSpec {
        let from = RestoreOrigin {
            database: self.from.clone(),
            store: None,
            old_data: self.undo.clone(),
        };
        let to = RestoreTarget {
            time: self.time.clone(),
            backup: self.backup.clone(),
            point: self.point.clone(),
        };
        RestoreSpec {
            database: database.to_owned(),
            from: (from != RestoreOrigin::default()).then_some(from),
            to: (to != RestoreTarget::default()).then_some(to),
            confirmed: false,
        }
    }

    fn question(&self, database: &Database) -> String {
        let states = [
            ("the state at", &self.time),
            ("the backup", &self.backup),
            ("the restore point", &self.point),
            ("the data from before the Restore", &self.undo),
        ];
        let mut states = states.into_iter();
        let state = states.find_map(|(words, value)| Some(format!("{words} {}", value.as_ref()?)));
        let state = state.unwrap_or_else(|| "the newest state in the backups".to_owned());
        let from = self.from.as_ref().map(|name| format!(" of {name}"));
        format!(
            "The database serves no clients during a restore. The replaced data is kept until you \
             confirm the restore.\nReplace the data of {} in {} by {state}{}?",
            database.title(),
            database.report.namespace,
            from.unwrap_or_default()
        )
    }
}

/// Finds the mistakes that the operator would report, such as a time without an offset.
fn validate(restore: &Restore, namespace: &str) -> Result<(), Failure> {
    let namespace = render::Namespace {
        name: namespace,
        values: Vec::new(),
    };
    let settings = Settings {
        cluster_domain: args::CLUSTER_DOMAIN.to_owned(),
        images: Images::default(),
    };
    match render::first_writes(restore, &namespace, &settings) {
        Err(Failure::Invalid(mistakes)) => Err(Failure::Unfit(mistakes.join("\n"))),
        other => other.map(drop),
    }
}

/// Deletes a Restore that still waits. Otherwise it would replace the data when nobody expects it.
async fn withdraw(restore: &Target<Restore>, cluster: &Cluster) -> anyhow::Result<()> {
    let params = DeleteParams::default().preconditions(Preconditions {
        resource_version: restore.metadata.resource_version.clone(),
        uid: restore.metadata.uid.clone(),
    });
    let api = cluster.api(Restore::KIND, cluster.namespace());
    let deleted = api.delete(restore.name(), &params).await;
    deleted.with_context(|| format!("failed to withdraw {}", restore.title()))?;
    Ok(())
}

fn success(restore: &Target<Restore>, database: &Database) -> String {
    let result = restore.status.result.as_deref();
    let result = printable(result.unwrap_or("the data is restored"));
    let mut lines = vec![format!("{} has succeeded: {result}", restore.title())];
    let mut old_data = database.status.old_data.iter();
    if let Some(data) = old_data.find(|data| data.restore == restore.name()) {
        lines.push("the replaced data stays on the volume".to_owned());
        lines.extend(choices(database, data).map(|choice| format!("  {choice}")));
    }
    lines.join("\n") + "\n"
}

/// What a user can do with data that a Restore has replaced, or that a node has set aside.
pub(super) fn choices(database: &Database, data: &OldData) -> [String; 2] {
    let (command, name) = (database.command("restore"), &data.restore);
    let namespace = &database.report.namespace;
    let deletion = if let Some(claim) = removed_claim(database, data) {
        claim_deletion(database, data, &claim)
    } else if data.is_set_aside() {
        // It has no Restore that could be confirmed.
        let pod = DatabaseNames(database.name()).pod(data.node);
        format!("kubectl exec -n {namespace} {pod} -- rm -r {DATA_DIR}.before.{name}")
    } else {
        format!("{command} --confirm {name}")
    };
    [
        format!("to bring it back: {command} --undo {name}"),
        format!("to delete it:     {deletion}"),
    ]
}

/// The claim with this data, if its standby was removed. No pod can delete the data there.
pub(super) fn removed_claim(database: &Database, data: &OldData) -> Option<String> {
    let standbys = database.spec.postgres.as_ref()?.standbys;
    let is_removed = i32::from(data.node) > standbys.unwrap_or(Postgres::DEFAULT_STANDBYS);
    is_removed.then(|| DatabaseNames(database.name()).claim(data.node))
}

/// After an undo, a removed standby is the primary until it has handed over, and its claim has the only copy.
fn claim_deletion(database: &Database, data: &OldData, claim: &str) -> String {
    let pod = DatabaseNames(database.name()).pod(data.node);
    let leads = database
        .status
        .primary
        .as_ref()
        .is_some_and(|primary| primary.pod == pod);
    if leads || !database.status.is_ready() {
        return format!("wait until the database is ready without {pod}");
    }
    format!(
        "kubectl delete pvc -n {} {claim}",
        database.report.namespace
    )
}

async fn confirm(name: &str, named: &Named, cluster: &Cluster) -> Result<(), Failure> {
    let restore = Target::<Restore>::find(Some(name), cluster).await?;
    let (title, database) = (restore.title(), &restore.spec.database);
    if named.database.is_some() && named.find(cluster).await?.name() != database {
        let message = format!("{title} belongs to another database, {database}");
        return Err(Failure::Unfit(message));
    }
    if restore.status.phase != Some(RestorePhase::Succeeded) {
        let message = format!("{title} has not succeeded: `orlop why {name}` shows its state");
        return Err(Failure::Unfit(message));
    }
    let databases = cluster.labelled(DatabaseTier::KIND, "").await?;
    let mut databases = databases.iter().filter_map(DatabaseTier::target);
    let deletion = databases
        .find(|found| found.name() == database)
        .and_then(|found| {
            let mut old_data = found.status.old_data.iter();
            let data = old_data.find(|data| data.restore == name)?;
            Some(claim_deletion(&found, data, &removed_claim(&found, data)?))
        });
    let effect = match deletion {
        Some(deletion) => {
            format!(
                "its standby was removed, so delete the replaced data with its claim: {deletion}"
            )
        }
        None => "the operator deletes the data that it has replaced".to_owned(),
    };
    let patch = json!({"spec": {"confirmed": true}});
    restore.patch("spec.confirmed", patch, cluster).await?;
    Ok(output::print(&format!("{title} is confirmed: {effect}\n"))?)
}
