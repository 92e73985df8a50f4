//! `orlop db backup` and `orlop volume backup`.

use std::time::Duration;

use jiff::Timestamp;
use orlop_crds::{Backup, BackupSpec};
use orlop_plan::{Kind, labels};

use super::{Sort, Subject, task};
use crate::{Failure, args, cluster::Cluster, db::size, forward, output, terminal::printable};

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Database or volume; also an application or APPLICATION/NAME
    #[arg(value_name = "NAME")]
    subject: Option<String>,
    /// Name of the new Backup; default: NAME and the time
    #[arg(long, value_name = "BACKUP")]
    name: Option<String>,
    /// Longest wait, such as 90s or 5m; the backup continues after it
    #[arg(long, default_value = "1h", value_parser = args::duration)]
    timeout: Duration,
}

pub(crate) async fn run(args: &Args, sort: Sort, cluster: &Cluster) -> Result<(), Failure> {
    let subject = sort.find(args.subject.as_deref(), cluster).await?;
    let role = Some(labels::BACKUP_ROLE);
    let (has_store, server) = match &subject {
        Subject::Database(database) => (
            database.spec.backup.is_some(),
            forward::selector(Kind::DatabaseTier, database.name(), role),
        ),
        Subject::Volume(volume) if volume.has_ended_backups() => {
            return Err(Failure::Unfit(format!(
                "{} has left the spec, and its backups have ended: add it to `volumes` again",
                subject.title()
            )));
        }
        Subject::Volume(volume) => {
            let of_application = forward::selector(Kind::AppPlatform, &volume.application, role);
            (
                volume.declared.backup.is_some(),
                format!(
                    "{of_application},{}={}",
                    labels::NAME,
                    volume.declared.backup_component()
                ),
            )
        }
    };
    if !has_store {
        return Err(Failure::Unfit(format!(
            "{} has no store for backups: add `backup: {{}}` to the {}",
            subject.title(),
            sort.noun()
        )));
    }
    let default = || task::default_name(subject.name(), "backup", Timestamp::now());
    let name = args.name.clone().unwrap_or_else(default);
    let (database, volume) = sort.fields(Some(subject.name()));
    let backup = task::create(
        &Backup::new(&name, BackupSpec { database, volume }),
        cluster,
    )
    .await?;
    let backup = task::wait(backup, &server, args.timeout, cluster).await?;
    let status = &backup.status;
    let Some((label, ended)) = status.label.as_ref().zip(status.ended_at.as_ref()) else {
        return Err(task::not_ready(&backup, "the operator continues with it"));
    };
    let bytes = size(status.bytes.unwrap_or_default().unsigned_abs());
    Ok(output::print(&format!(
        "{} is complete: {bytes}, with the state of {} ({})\nto restore it: {} --backup {name}\n",
        backup.title(),
        ended.0,
        printable(label),
        subject.command("restore")
    ))?)
}
