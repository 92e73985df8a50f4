//! `orlop db restore` and `orlop volume restore`.

use std::{io::IsTerminal as _, time::Duration};

use anyhow::Context as _;
use jiff::Timestamp;
use kube::api::{DeleteParams, Preconditions};
use orlop_crds::{
    DatabaseTier, Restore, RestoreSpec,
    restore::{RestoreOrigin, RestorePhase, RestoreTarget},
};
use orlop_plan::{Images, Kind, Settings, labels};
use serde_json::json;

use super::{Sort, Subject, task};
use crate::{
    Failure, args,
    cluster::Cluster,
    db::old_data::{self, claim_deletion, removed_claim},
    forward, output, render,
    target::{Target, TargetKind as _},
    terminal::{self, printable},
    volume::Volume,
};

pub(crate) const HELP: &str = "\
Without --time, --backup, --point and --undo, the newest state of the backups is restored. A
database serves no clients meanwhile, and the programs of a volume keep running.
The replaced data stays on its volume until --confirm.

The exit code is 4 if the restore is refused, has failed, or has not ended at --timeout or Ctrl-C.
A restore that has started by then continues, and one that has not is withdrawn.";

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Database or volume; also an application or APPLICATION/NAME
    #[arg(value_name = "NAME")]
    subject: Option<String>,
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
    /// DatabaseTier or APPLICATION.VOLUME whose backups are read; default: NAME
    #[arg(long, value_name = "ORIGIN")]
    from: Option<String>,
    /// Name of the new Restore; default: NAME and the time
    #[arg(long, value_name = "RESTORE")]
    name: Option<String>,
    /// Restore without a question
    #[arg(long)]
    yes: bool,
    /// Longest wait, such as 90s or 5m
    #[arg(long, default_value = "1h", value_parser = args::duration)]
    timeout: Duration,
}

pub(crate) async fn run(args: &Args, sort: Sort, cluster: &Cluster) -> Result<(), Failure> {
    if let Some(name) = &args.confirm {
        return confirm(name, args, sort, cluster).await;
    }
    let subject = sort.find(args.subject.as_deref(), cluster).await?;
    let default = || task::default_name(subject.name(), "restore", Timestamp::now());
    let name = args.name.clone().unwrap_or_else(default);
    let restore = Restore::new(&name, args.spec(sort, subject.name()));
    validate(&restore, cluster.namespace())?;
    if !args.yes {
        if !std::io::stdin().is_terminal() {
            let message = "`--yes` is required to restore without a terminal";
            return Err(Failure::Unfit(message.to_owned()));
        }
        if !terminal::is_confirmed(&args.question(&subject, cluster.namespace()))? {
            return Ok(());
        }
    }
    let restore = task::create(&restore, cluster).await?;
    let job = match sort {
        Sort::Database => forward::selector(
            Kind::DatabaseTier,
            subject.name(),
            Some(labels::RESTORE_ROLE),
        ),
        Sort::Volume => forward::selector(Kind::Restore, &name, None),
    };
    let restore = task::wait(restore, &job, args.timeout, cluster).await?;
    let delete = format!(
        "`kubectl delete restores.orlop.dev {name} -n {}` removes the Restore",
        cluster.namespace()
    );
    let outlook = match restore.status.phase {
        Some(RestorePhase::Succeeded) => {
            return Ok(output::print(&success(&restore, &subject, cluster).await?)?);
        }
        // Its result says whether the exchange of the files has begun.
        Some(RestorePhase::Failed) if matches!(sort, Sort::Volume) => {
            format!("no file was deleted; {delete}")
        }
        Some(RestorePhase::Refused | RestorePhase::Failed) => {
            format!("the data has not changed; {delete}")
        }
        Some(RestorePhase::Accepted) => {
            let command = match sort {
                Sort::Database => subject.command("status"),
                Sort::Volume => format!("orlop why {name} -n {}", cluster.namespace()),
            };
            format!("it continues: `{command}` shows it")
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
    fn spec(&self, sort: Sort, subject: &str) -> RestoreSpec {
        let (database, volume) = sort.fields(self.from.as_deref());
        let from = RestoreOrigin {
            database,
            volume,
            store: None,
            old_data: self.undo.clone(),
        };
        let to = RestoreTarget {
            time: self.time.clone(),
            backup: self.backup.clone(),
            point: self.point.clone(),
        };
        let (database, volume) = sort.fields(Some(subject));
        RestoreSpec {
            database,
            volume,
            from: (from != RestoreOrigin::default()).then_some(from),
            to: (to != RestoreTarget::default()).then_some(to),
            confirmed: false,
        }
    }

    fn question(&self, subject: &Subject, namespace: &str) -> String {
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
        let meanwhile = match subject {
            Subject::Database(_) => "The database serves no clients",
            Subject::Volume(_) => "The programs keep running",
        };
        format!(
            "{meanwhile} during a restore. The replaced data is kept until you \
             confirm the restore.\nReplace the data of {} in {namespace} by {state}{}?",
            subject.title(),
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

async fn success(
    restore: &Target<Restore>,
    subject: &Subject,
    cluster: &Cluster,
) -> anyhow::Result<String> {
    let result = restore.status.result.as_deref();
    let result = printable(result.unwrap_or("the data is restored"));
    let mut lines = vec![format!("{} has succeeded: {result}", restore.title())];
    let choices = match subject {
        Subject::Database(database) => {
            let database = database.next(cluster).await?;
            let data = database
                .status
                .old_data
                .iter()
                .find(|data| data.restore == restore.name());
            data.map(|data| old_data::choices(&database, data))
        }
        Subject::Volume(_) if restore.status.discarded => None,
        Subject::Volume(_) => Some(choices(&subject.command("restore"), restore.name(), None)),
    };
    if let Some(choices) = choices {
        lines.push("the replaced data stays on the volume".to_owned());
        lines.extend(choices.map(|choice| format!("  {choice}")));
    }
    Ok(lines.join("\n") + "\n")
}

/// What a user can do with replaced data. `deletion` is the way to delete data that `--confirm` does not reach.
pub(crate) fn choices(command: &str, name: &str, deletion: Option<String>) -> [String; 2] {
    let deletion = deletion.unwrap_or_else(|| format!("{command} --confirm {name}"));
    [
        format!("to bring it back: {command} --undo {name}"),
        format!("to delete it:     {deletion}"),
    ]
}

async fn confirm(name: &str, args: &Args, sort: Sort, cluster: &Cluster) -> Result<(), Failure> {
    if matches!(sort, Sort::Volume)
        && cluster
            .get(Restore::KIND, name, cluster.namespace())
            .await?
            .is_none()
    {
        return confirm_deleted(name, args, cluster).await;
    }
    let restore = Target::<Restore>::find(Some(name), cluster).await?;
    let (title, subject) = (restore.title(), restore.spec.subject());
    if args.subject.is_some()
        && sort.find(args.subject.as_deref(), cluster).await?.name() != subject
    {
        let message = format!("{title} belongs to another {}, {subject}", sort.noun());
        return Err(Failure::Unfit(message));
    }
    if restore.status.phase != Some(RestorePhase::Succeeded) {
        let message = format!("{title} has not succeeded: `orlop why {name}` shows its state");
        return Err(Failure::Unfit(message));
    }
    let databases = cluster.labelled(DatabaseTier::KIND, "").await?;
    let mut databases = databases.iter().filter_map(DatabaseTier::target);
    let deletion = databases
        .find(|found| found.name() == subject)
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

/// Creates the Restore again. It has run before, so it only deletes the files that it has replaced.
async fn confirm_deleted(name: &str, args: &Args, cluster: &Cluster) -> Result<(), Failure> {
    let volume = Volume::find(args.subject.as_deref(), cluster).await?;
    if !volume.status.old_data.iter().any(|restore| restore == name) {
        return Err(Failure::Unfit(format!(
            "there is no Restore '{name}', and the volume {} reports no files of it",
            volume.claim
        )));
    }
    let from = RestoreOrigin {
        old_data: Some(name.to_owned()),
        ..RestoreOrigin::default()
    };
    let spec = RestoreSpec {
        from: Some(from),
        confirmed: true,
        ..args.spec(Sort::Volume, &volume.claim)
    };
    let restore = task::create(&Restore::new(name, spec), cluster).await?;
    Ok(output::print(&format!(
        "{} is created again and confirmed\n",
        restore.title()
    ))?)
}
