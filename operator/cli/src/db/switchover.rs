//! `orlop db switchover`: asks the operator for one switchover, and waits for it.

use std::time::{Duration, Instant};

use orlop_contract::postgres::STANDBY;
use orlop_crds::database_tier::Primary;

use super::{Named, nodes};
use crate::{Failure, args, cluster::Cluster, output, terminal::printable};

const ANNOTATION: &str = Primary::SWITCHOVER_ANNOTATION;

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    named: Named,
    /// Longest wait, such as 90s or 5m
    #[arg(long, default_value = "2m", value_parser = args::duration)]
    timeout: Duration,
}

pub(super) async fn run(args: &Args, cluster: &Cluster) -> Result<(), Failure> {
    let mut database = args.named.find(cluster).await?;
    let title = database.title();
    if database.spec.standbys() == Some(0) {
        let field = database
            .spec
            .mongodb
            .as_ref()
            .map_or("postgres.standbys", |_| "mongodb.members");
        let message = format!("{title} has no standby: set `{field}`");
        return Err(Failure::Unfit(message));
    }
    let hint = format!("`{}` shows the nodes", database.command("status"));
    if nodes::ready(&nodes::read(&database, cluster).await?, STANDBY).is_none() {
        let message = format!("{title} has no ready standby: {hint}");
        return Err(Failure::Unfit(message));
    }
    let Some(Primary {
        pod: former,
        since: Some(since),
    }) = database.status.primary.clone()
    else {
        let message = format!("the status of {title} has no elected primary yet: {hint}");
        return Err(Failure::Unfit(message));
    };
    database.request(ANNOTATION, &since, cluster).await?;
    let deadline = Instant::now() + args.timeout;
    while Instant::now() < deadline {
        database = database.next(cluster).await?;
        let primary = database.status.primary.as_ref();
        if let Some(Primary { pod, .. }) = primary.filter(|it| it.pod != former) {
            let line = format!("the primary of {title} is now {pod}, instead of {former}");
            return Ok(output::print(&(printable(&line) + "\n"))?);
        }
    }
    database.withdraw(ANNOTATION, &since, cluster).await?;
    Err(Failure::NotReady(format!(
        "no standby has become the primary in time; the request is withdrawn, but a switchover that \
         has started still ends: {hint}"
    )))
}
