//! `orlop db backup`.

use std::time::Duration;

use jiff::Timestamp;
use orlop_crds::{Backup, BackupSpec};
use orlop_plan::labels;

use super::{Named, status::size, task};
use crate::{Failure, args, cluster::Cluster, output, terminal::printable};

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    named: Named,
    /// Name of the new Backup; default: the database and the time
    #[arg(long, value_name = "BACKUP")]
    name: Option<String>,
    /// Longest wait, such as 90s or 5m; the backup continues after it
    #[arg(long, default_value = "1h", value_parser = args::duration)]
    timeout: Duration,
}

pub(super) async fn run(args: &Args, cluster: &Cluster) -> Result<(), Failure> {
    let database = args.named.find(cluster).await?;
    if database.spec.backup.is_none() {
        return Err(Failure::Unfit(format!(
            "{} has no store for backups: add `backup: {{}}` to the database",
            database.title()
        )));
    }
    let default = || task::default_name(database.name(), "backup", Timestamp::now());
    let name = args.name.clone().unwrap_or_else(default);
    let spec = BackupSpec {
        database: database.name().to_owned(),
    };
    let backup = task::create(&Backup::new(&name, spec), cluster).await?;
    let backup = task::wait(
        backup,
        (database.name(), labels::BACKUP_ROLE),
        args.timeout,
        cluster,
    )
    .await?;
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
        database.command("restore")
    ))?)
}
