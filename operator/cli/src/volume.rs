//! `orlop volume`: shows the shared volumes of applications, makes backups and restores them.

use orlop_crds::{
    AppPlatform,
    app_platform::{SharedVolume, VolumeStatus},
};

use crate::{
    Failure,
    args::Connection,
    backups::{Sort, backup, restore},
    cluster::Cluster,
    output,
    target::Target,
    terminal::printable,
};

pub(crate) const HELP: &str = "\
NAME is an application, one of its volumes, APPLICATION/VOLUME or APPLICATION.VOLUME. It can be omitted
if the namespace has one shared volume.";

#[derive(clap::Subcommand)]
pub(crate) enum Verb {
    /// Show the backups, and the files that restores have replaced
    Status {
        /// Volume; default: all
        name: Option<String>,
    },
    /// Make a backup now, and wait for it
    Backup(backup::Args),
    /// Replace the files by those of a backup, and wait for it
    #[command(after_help = restore::HELP)]
    Restore(restore::Args),
}

pub(crate) struct Volume {
    pub(crate) claim: String,
    pub(crate) application: String,
    pub(crate) declared: SharedVolume,
    namespace: String,
    pub(crate) status: VolumeStatus,
}

pub(crate) async fn run(verb: &Verb, connection: &Connection) -> Result<(), Failure> {
    let cluster = Cluster::connect(connection).await?;
    match verb {
        Verb::Status { name } => {
            let texts: Vec<_> = Volume::matching(name.as_deref(), &cluster)
                .await?
                .iter()
                .map(Volume::text)
                .collect();
            Ok(output::print(&texts.join("\n"))?)
        }
        Verb::Backup(args) => backup::run(args, Sort::Volume, &cluster).await,
        Verb::Restore(args) => restore::run(args, Sort::Volume, &cluster).await,
    }
}

impl Volume {
    pub(crate) async fn find(name: Option<&str>, cluster: &Cluster) -> Result<Self, Failure> {
        let mut found = Self::matching(name, cluster).await?;
        if found.len() == 1 {
            return Ok(found.remove(0));
        }
        let names: Vec<_> = found.into_iter().map(|volume| volume.claim).collect();
        Err(Failure::Unfit(format!(
            "there are several volumes: name one of {}",
            names.join(", ")
        )))
    }

    async fn matching(name: Option<&str>, cluster: &Cluster) -> anyhow::Result<Vec<Self>> {
        let mut found = Vec::new();
        for application in Target::<AppPlatform>::matching(None, cluster).await? {
            let status = |name| {
                application
                    .status
                    .volumes
                    .iter()
                    .find(|status| status.name == name)
            };
            let declared = &application.spec.volumes;
            let removed = application.status.volumes.iter().filter_map(|status| {
                let is_removed = declared.iter().all(|volume| volume.name != status.name);
                Some(&status.server.as_ref().filter(|_| is_removed)?.volume)
            });
            found.extend(declared.iter().chain(removed).map(|declared| Self {
                claim: declared.claim_name(application.name()),
                application: application.name().to_owned(),
                declared: declared.clone(),
                namespace: cluster.namespace().to_owned(),
                status: status(declared.name.as_str()).cloned().unwrap_or_default(),
            }));
        }
        let wanted = name.map(|name| name.replace('/', "."));
        found.retain(|volume| match &wanted {
            Some(name) if [&volume.claim, &volume.declared.name].contains(&name) => true,
            Some(name) if *name != volume.application => false,
            // Such a volume is found only by its own name.
            _ => !volume.has_ended_backups(),
        });
        let name = name.map_or_default(|name| format!(" '{name}'"));
        anyhow::ensure!(
            !found.is_empty(),
            "there is no shared volume{name} in the namespace {}",
            cluster.namespace()
        );
        Ok(found)
    }

    /// Whether it has left the spec, and no longer has a backup server.
    pub(crate) fn has_ended_backups(&self) -> bool {
        let removal = self.status.removal.as_ref();
        removal.is_some_and(|removal| !removal.has_server())
    }

    pub(crate) fn command(&self, verb: &str) -> String {
        format!("orlop volume {verb} {} -n {}", self.claim, self.namespace)
    }

    fn text(&self) -> String {
        let VolumeStatus {
            backup,
            protection_cause,
            old_data,
            lost_at,
            removal,
            ..
        } = &self.status;
        let mut facts = vec![(
            "volume",
            format!("{}, {}", self.claim, self.declared.claim.size),
        )];
        facts.extend(lost_at.iter().map(|time| ("lost at", time.0.to_string())));
        facts.extend(removal.iter().map(|removal| {
            let state = match (removal.needed_by.as_slice(), &removal.request) {
                ([], None) => "its backups have ended".to_owned(),
                ([], Some(_)) => "it is getting its last backup".to_owned(),
                (users, _) => format!("it is still mounted by {}", users.join(", ")),
            };
            ("removed", state)
        }));
        if let Some(backup) = backup {
            facts.push(("first backup", backup.reachable_from.0.to_string()));
            facts.push((
                "last backup",
                format!("{} ({})", backup.last_at.0, backup.last),
            ));
        }
        let protected = match (&self.declared.backup, protection_cause, backup) {
            (None, ..) => "False: the volume has no `backup`".to_owned(),
            _ if self.has_ended_backups() => "Unknown: its store is no longer read".to_owned(),
            (_, Some(cause), _) => format!("False, {}: {cause}", cause.reason.as_str()),
            (_, None, Some(_)) => "True".to_owned(),
            (_, None, None) => "the operator has not reported yet".to_owned(),
        };
        facts.push(("protected", protected));
        for name in old_data {
            facts.push((
                "old data",
                format!("from before Restore/{name} waits for confirmation"),
            ));
            facts.extend(
                restore::choices(&self.command("restore"), name, None).map(|choice| ("", choice)),
            );
        }
        let line = |(label, text): (_, String)| format!("{label:<12} {}\n", printable(&text));
        facts.into_iter().map(line).collect()
    }
}
