//! `orlop release`: shows and controls how a new revision takes over.
//!
//! A command is an annotation that names its revision. The operator executes it and answers in the
//! status. So `kubectl annotate` and GitOps can do the same as this verb.

mod command;
mod history;
mod status;
mod target;

use crate::{
    Failure,
    args::{Connection, Release},
    cluster::Cluster,
};

use self::command::Request;

pub(crate) async fn run(verb: &Release, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    let (target, request) = match verb {
        Release::Status(args) => return status::run(args, &cluster).await,
        Release::History(args) => return history::run(args, &cluster).await,
        Release::Promote(args) => (&args.target, Request::Promote { full: args.full }),
        Release::Abort(target) => (target, Request::Abort),
        Release::Undo(args) => (
            &args.target,
            Request::Undo {
                to: args.to.clone(),
            },
        ),
        Release::Pause(target) => (target, Request::Pause),
        Release::Resume(target) => (target, Request::Resume),
    };
    command::run(&request, target, &cluster).await
}

/// The revision that gets the requests or the jobs of a service or a worker pool, or will be the first to get them.
/// Returns the name of its ControllerRevision and of its Deployment.
pub(crate) async fn active_revision(name: &str, cluster: &Cluster) -> Result<String, Failure> {
    let target = target::find(name, cluster).await?;
    let revision = target.record.active_revision.as_ref();
    let revision = revision.ok_or_else(|| not_started(name))?;
    Ok(format!("{}-{revision}", target.name()))
}

pub(crate) fn not_started(name: &str) -> Failure {
    let application = name
        .split_once('/')
        .map_or(name, |(application, _)| application);
    Failure::NotReady(format!(
        "{name} has not started: `orlop why {application}` says why"
    ))
}
