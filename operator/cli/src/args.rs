//! The command line.

use std::{ffi::OsString, path::PathBuf, time::Duration};

use clap::{CommandFactory as _, Parser, Subcommand, ValueEnum, builder::RangedU64ValueParser};
use orlop_contract::cache::HOT_KEYS_MAX;

const EXIT_CODES: &str = "\
Exit codes:
  0  done
  1  an error: a file, the network, the API server, a command that was refused
  2  the command line is wrong, or does not fit the state of the cluster
  3  a manifest is not valid
  4  an application is not ready, was not ready in time, a revision is held back, or a run,
     a backup or a restore has failed, or `doctor` has found a problem
`plan` has its own exit codes.";

const PLAN_HELP: &str = "\
Exit codes:
  0  no changes
  1  an error, also a wrong command line or a manifest that is not valid
  2  changes

To apply only what was reviewed:
  orlop plan -f app.yaml -o json > plan.json
  orlop apply --plan plan.json";

/// Defaults of the chart.
pub(crate) const CLUSTER_DOMAIN: &str = "cluster.local";
pub(crate) const REGISTRY: &str = "orlop.dev";

const RELEASE_HELP: &str = "\
NAME is a service or a worker pool. If several objects have the name, use KIND/NAME
(appservice/shop-web, workerpool/shop-mail) or APPLICATION/COMPONENT (shop/web).

A command is an annotation on the object, release.orlop.dev/command: <verb>@<revision>.
It names its revision, so that a late command does nothing.";

const QUEUE_HELP: &str = "\
Failed jobs of a queue are in its dead-letter queue, <queue>.dead.

The connection goes through the Kubernetes API to a pod of the broker. It needs the permissions to get
the Secret <broker>-auth, and to get and create pods/portforward.";

const CACHE_HELP: &str = "\
NAME is a CacheTier, an application, a component or APPLICATION/COMPONENT. It can be omitted if the
namespace has one cache.";

#[derive(Parser)]
#[command(
    about = "Runs whole applications on Kubernetes, each from one YAML file",
    version,
    after_help = EXIT_CODES
)]
pub(crate) struct Args {
    #[command(subcommand)]
    pub(crate) verb: Verb,
    #[command(flatten)]
    pub(crate) connection: Connection,
}

/// The cluster and the namespace.
#[derive(clap::Args, Clone, Debug, Default)]
pub(crate) struct Connection {
    /// Namespace; default: that of the manifest, then that of the context, then `default`
    #[arg(short, long, global = true)]
    pub(crate) namespace: Option<String>,
    /// Context of the kubeconfig
    #[arg(long, global = true)]
    pub(crate) context: Option<String>,
    /// Kubeconfig; default: $KUBECONFIG, then ~/.kube/config
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) kubeconfig: Option<PathBuf>,
}

#[derive(Subcommand)]
pub(crate) enum Verb {
    /// Check a cluster before and after the installation of Orlop, and show the fix for each finding
    Doctor(crate::doctor::Args),
    /// Write a first manifest with comments
    Init(Init),
    /// Print a manifest for a Compose file, without Docker or a cluster
    Import(crate::import::Args),
    /// Validate a manifest and print the objects that the operator creates, without a cluster
    Render(Render),
    /// Show what applying a manifest would change in the cluster, without a write
    #[command(after_help = PLAN_HELP)]
    Plan(Plan),
    /// Validate a manifest and apply it to the cluster
    Apply(Apply),
    /// Show applications and services, and whether they are ready
    Status(Status),
    /// Explain why an object is not ready: cause, fix, line, effect on users, and how to undo
    Why(Why),
    /// Show the logs of all pods of an application or a component, and follow them through releases
    Logs(crate::logs::Args),
    /// Run a command in a new pod with the image, the variables and the files of a service or a worker pool
    #[command(after_help = crate::console::HELP)]
    Run(crate::console::Args),
    /// Show environments: their applications, the use of their quotas, and whether the next releases fit
    Env(crate::env::Args),
    /// Show the release of a new revision, and promote, abort, undo or pause it
    #[command(subcommand, after_help = RELEASE_HELP)]
    Release(Release),
    /// Start a job of an application by hand, and list the runs
    #[command(subcommand)]
    Job(crate::job::Verb),
    /// Show, back up and restore databases, move their primaries, and connect to them
    #[command(subcommand, after_help = crate::db::HELP)]
    Db(crate::db::Verb),
    /// Show, back up and restore the shared volumes of applications
    #[command(subcommand, after_help = crate::volume::HELP)]
    Volume(crate::volume::Verb),
    /// Generate a typed client of an API, or print its description, without a cluster
    #[command(subcommand)]
    Client(crate::client::Verb),
    /// Show queues and their messages, and put failed jobs back
    #[command(subcommand, after_help = QUEUE_HELP)]
    Queue(Queue),
    /// Show the nodes and the hot keys of caches, and move their primaries
    #[command(subcommand, after_help = CACHE_HELP)]
    Cache(Cache),
    /// Print the completions for a shell, for example by `source <(orlop completion bash)`
    Completion { shell: clap_complete::Shell },
}

#[derive(clap::Args)]
pub(crate) struct Init {
    /// File to write; it must not exist yet
    #[arg(default_value = "app.yaml")]
    pub(crate) file: PathBuf,
    /// Name of the application
    #[arg(long, default_value = "app")]
    pub(crate) name: String,
    /// Container image of its first service
    #[arg(long, default_value = "registry.example/app/web:1")]
    pub(crate) image: String,
}

#[derive(clap::Args)]
pub(crate) struct Files {
    /// Manifests, also the output of `kustomize build` or `helm template`; `-` is standard input
    #[arg(short = 'f', long = "file", value_name = "FILE", required = true)]
    pub(crate) files: Vec<PathBuf>,
}

#[derive(clap::Args)]
pub(crate) struct Render {
    #[command(flatten)]
    pub(crate) files: Files,
    /// Format of the objects
    #[arg(short, long, value_enum, default_value_t = Format::Yaml)]
    pub(crate) output: Format,
    /// DNS suffix of the cluster
    #[arg(long, default_value = CLUSTER_DOMAIN, value_name = "DOMAIN")]
    pub(crate) cluster_domain: String,
    /// Registry and path of Orlop's images, as in the installation of the operator
    #[arg(long, default_value = REGISTRY, value_name = "REGISTRY")]
    pub(crate) registry: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Yaml,
    Json,
}

#[derive(clap::Args)]
pub(crate) struct Plan {
    #[command(flatten)]
    pub(crate) files: Files,
    /// Format of the plan
    #[arg(short, long, value_enum, default_value_t = PlanFormat::Text)]
    pub(crate) output: PlanFormat,
    /// List all connections that isolation allows, or would allow; default: only those that change
    #[arg(long)]
    pub(crate) flows: bool,
    /// Plan to take over fields that another tool has set
    #[arg(long)]
    pub(crate) force_conflicts: bool,
    /// Plan the server-side apply of another tool, for example `kustomize-controller` for Flux
    #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) field_manager: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum PlanFormat {
    Text,
    /// For scripts, and for `apply --plan`
    Json,
    /// For pull requests
    Markdown,
}

#[derive(clap::Args)]
pub(crate) struct Apply {
    /// Manifest with one or several documents; `-` is standard input
    #[arg(
        short = 'f',
        long = "file",
        value_name = "FILE",
        required_unless_present = "plan"
    )]
    pub(crate) files: Vec<PathBuf>,
    /// Output of `orlop plan -o json`: apply its manifests, unless they or the plan have changed
    #[arg(long, value_name = "FILE", conflicts_with = "force_conflicts")]
    pub(crate) plan: Option<PathBuf>,
    /// Wait until all objects are ready
    #[arg(long)]
    pub(crate) wait: bool,
    /// Longest wait, such as 90s or 5m
    #[arg(long, default_value = "5m", value_parser = duration)]
    pub(crate) timeout: Duration,
    /// Take over fields that another tool has set
    #[arg(long)]
    pub(crate) force_conflicts: bool,
}

#[derive(clap::Args)]
pub(crate) struct Status {
    /// Name of an application or service, to show its components
    pub(crate) name: Option<String>,
    /// All namespaces
    #[arg(short = 'A', long, conflicts_with = "name")]
    pub(crate) all_namespaces: bool,
    /// Continue, and show each change
    #[arg(short, long, conflicts_with = "output")]
    pub(crate) watch: bool,
    /// Format; default: a table
    #[arg(short, long, value_enum)]
    pub(crate) output: Option<StatusFormat>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum StatusFormat {
    Json,
    Yaml,
    /// A table with the components of applications, addresses and causes
    Wide,
}

#[derive(clap::Args)]
pub(crate) struct Why {
    /// Name of an application or service; default: everything that is not ready
    pub(crate) name: Option<String>,
    /// All namespaces
    #[arg(short = 'A', long, conflicts_with = "name")]
    pub(crate) all_namespaces: bool,
    /// The manifest, to show the line of the cause
    #[arg(short = 'f', long = "file", value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
}

#[derive(Subcommand)]
pub(crate) enum Release {
    /// Show the revision in use, the phase of the release, what it waits for, and the next step
    Status(ReleaseStatus),
    /// End the wait for a promotion, or release a revision again that is held back
    Promote(Promote),
    /// Hold the new revision back, and continue with the one before it
    Abort(ReleaseTarget),
    /// Go back to the previous revision, or to another one that is kept
    Undo(Undo),
    /// Stop the release before its next step
    Pause(ReleaseTarget),
    /// Continue a paused release
    Resume(ReleaseTarget),
    /// List the kept revisions, the newest first
    History(History),
}

#[derive(clap::Args)]
pub(crate) struct ReleaseTarget {
    /// Service or worker pool; also KIND/NAME or APPLICATION/COMPONENT
    pub(crate) name: String,
}

#[derive(clap::Args)]
pub(crate) struct ReleaseStatus {
    #[command(flatten)]
    pub(crate) target: ReleaseTarget,
    /// Continue until the release has ended: 0 if the declared revision is in use, 4 if it is held
    /// back
    #[arg(short, long, conflicts_with = "output")]
    pub(crate) watch: bool,
    /// Format; default: text
    #[arg(short, long, value_enum)]
    pub(crate) output: Option<Format>,
}

#[derive(clap::Args)]
pub(crate) struct Promote {
    #[command(flatten)]
    pub(crate) target: ReleaseTarget,
    /// Skip the checks too
    #[arg(long)]
    pub(crate) full: bool,
}

#[derive(clap::Args)]
pub(crate) struct Undo {
    #[command(flatten)]
    pub(crate) target: ReleaseTarget,
    /// Revision to go back to, at least its first 4 digits, or its number in the history
    #[arg(long, value_name = "REVISION")]
    pub(crate) to: Option<String>,
}

#[derive(clap::Args)]
pub(crate) struct History {
    #[command(flatten)]
    pub(crate) target: ReleaseTarget,
    /// Format; default: a table
    #[arg(short, long, value_enum)]
    pub(crate) output: Option<Format>,
}

#[derive(Subcommand)]
pub(crate) enum Queue {
    /// List queues with their numbers of messages
    List(QueueList),
    /// Show messages without removing them
    Peek(Peek),
    /// Move dead letters back to their queue, as jobs without failed attempts
    Requeue(Requeue),
    /// Delete messages
    Purge(Purge),
}

#[derive(clap::Args)]
pub(crate) struct QueueList {
    /// Name of an application or a broker; default: all brokers of the namespace
    pub(crate) app: Option<String>,
    /// Format; default: a table
    #[arg(short, long, value_enum)]
    pub(crate) output: Option<Format>,
}

/// Messages of one queue.
#[derive(clap::Args)]
pub(crate) struct Messages {
    /// Name of the queue; BROKER/QUEUE if several brokers have it
    pub(crate) queue: String,
    /// Only messages whose body, ID or headers contain this text
    #[arg(long, value_name = "TEXT")]
    pub(crate) filter: Option<String>,
    /// Format; default: text
    #[arg(short, long, value_enum)]
    pub(crate) output: Option<Format>,
}

#[derive(clap::Args)]
pub(crate) struct Peek {
    #[command(flatten)]
    pub(crate) messages: Messages,
    /// Most messages to show
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub(crate) limit: u32,
}

#[derive(clap::Args)]
pub(crate) struct Requeue {
    #[command(flatten)]
    pub(crate) messages: Messages,
    /// Most messages to move; default: all that wait now
    #[arg(long, value_name = "N")]
    pub(crate) limit: Option<u32>,
}

#[derive(clap::Args)]
pub(crate) struct Purge {
    #[command(flatten)]
    pub(crate) messages: Messages,
    /// Most messages to delete; default: all that wait now
    #[arg(long, value_name = "N")]
    pub(crate) limit: Option<u32>,
    /// Delete without a question
    #[arg(long)]
    pub(crate) yes: bool,
}

#[derive(Subcommand)]
pub(crate) enum Cache {
    /// List caches with their sizes, and whether they are ready
    Status(CacheView),
    /// Show the role, the zone and the slots of each node
    Topology(Topology),
    /// Distribute the primaries evenly over the zones, by one failover after the other
    Rebalance(Rebalance),
    /// Make a replica the primary of its shard, without a loss of writes
    Failover(Failover),
    /// Show the keys that commands through the proxy use most
    HotKeys(HotKeys),
}

#[derive(clap::Args)]
pub(crate) struct CacheView {
    /// Cache; also an application, a component or APPLICATION/COMPONENT
    pub(crate) name: Option<String>,
    /// Format; default: text
    #[arg(short, long, value_enum)]
    pub(crate) output: Option<Format>,
}

#[derive(clap::Args)]
pub(crate) struct Topology {
    #[command(flatten)]
    pub(crate) view: CacheView,
    /// Continue, and show each change
    #[arg(short, long, conflicts_with = "output")]
    pub(crate) watch: bool,
}

#[derive(clap::Args)]
pub(crate) struct Rebalance {
    #[command(flatten)]
    pub(crate) view: CacheView,
    /// Only show the failovers
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Longest wait for each failover, such as 90s or 5m
    #[arg(long, default_value = "1m", value_parser = duration)]
    pub(crate) timeout: Duration,
}

#[derive(clap::Args)]
#[command(group = clap::ArgGroup::new("target"))]
pub(crate) struct Failover {
    #[command(flatten)]
    pub(crate) view: CacheView,
    /// Number of the shard; its ready replica in the zone with the fewest primaries takes over. A cache with one primary needs neither this nor --to
    #[arg(long, value_name = "N", group = "target")]
    pub(crate) shard: Option<i32>,
    /// Replica that takes over: the name of its node or of its pod
    #[arg(long, value_name = "NODE", group = "target")]
    pub(crate) to: Option<String>,
    /// Longest wait, such as 90s or 5m
    #[arg(long, default_value = "1m", value_parser = duration)]
    pub(crate) timeout: Duration,
}

#[derive(clap::Args)]
pub(crate) struct HotKeys {
    #[command(flatten)]
    pub(crate) view: CacheView,
    /// Most keys to show, up to 100
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = hot_keys_limit())]
    pub(crate) limit: usize,
}

fn hot_keys_limit() -> RangedU64ValueParser<usize> {
    (1..=HOT_KEYS_MAX as u64).into()
}

/// Returns the verb of a command line that may be wrong. `words` lacks the name of the program.
pub(crate) fn verb_name(mut words: impl Iterator<Item = OsString>) -> Option<OsString> {
    let command = Args::command();
    let is_option = |word: &OsString| {
        command.get_arguments().any(|option| {
            let long = option.get_long().map(|long| format!("--{long}"));
            let short = option.get_short().map(|short| format!("-{short}"));
            long.into_iter().chain(short).any(|name| *word == *name)
        })
    };
    while let Some(word) = words.next() {
        if command.find_subcommand(&word).is_some() {
            return Some(word);
        }
        if is_option(&word) {
            // All options before the verb have a value.
            words.next();
        }
    }
    None
}

pub(crate) fn duration(text: &str) -> Result<Duration, orlop_crds::duration::InvalidDuration> {
    let duration: orlop_crds::Duration = text.parse()?;
    Ok(Duration::from_millis(duration.as_millis()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verb_is_found_in_a_wrong_command_line() {
        let verb = |line: &str| verb_name(line.split(' ').map(OsString::from));
        assert_eq!(verb("--wrong -n status plan"), Some("plan".into()));
        assert_eq!(verb("--context plan status plan"), Some("status".into()));
        assert_eq!(verb("--wrong"), None);
    }
}
