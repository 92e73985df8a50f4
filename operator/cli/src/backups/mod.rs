//! The verbs `backup` and `restore`, which databases and shared volumes have in common.

pub(crate) mod backup;
mod progress;
pub(crate) mod restore;
mod task;

use crate::{Failure, cluster::Cluster, db::Database, volume::Volume};

#[derive(Clone, Copy)]
pub(crate) enum Sort {
    Database,
    Volume,
}

/// What is backed up or restored.
enum Subject {
    Database(Box<Database>),
    Volume(Box<Volume>),
}

impl Sort {
    async fn find(self, name: Option<&str>, cluster: &Cluster) -> Result<Subject, Failure> {
        Ok(match self {
            Self::Database => Subject::Database(Box::new(Database::find_own(name, cluster).await?)),
            Self::Volume => Subject::Volume(Box::new(Volume::find(name, cluster).await?)),
        })
    }

    const fn noun(self) -> &'static str {
        match self {
            Self::Database => "database",
            Self::Volume => "volume",
        }
    }

    /// The values of the fields `database` and `volume`, which a Backup, a Restore and its origin have.
    fn fields(self, name: Option<&str>) -> (Option<String>, Option<String>) {
        let name = name.map(str::to_owned);
        match self {
            Self::Database => (name, None),
            Self::Volume => (None, name),
        }
    }
}

impl Subject {
    fn name(&self) -> &str {
        match self {
            Self::Database(database) => database.name(),
            Self::Volume(volume) => &volume.claim,
        }
    }

    fn title(&self) -> String {
        match self {
            Self::Database(database) => database.title(),
            Self::Volume(volume) => format!("the volume {}", volume.claim),
        }
    }

    /// A verb for it, as messages suggest it.
    fn command(&self, verb: &str) -> String {
        match self {
            Self::Database(database) => database.command(verb),
            Self::Volume(volume) => volume.command(verb),
        }
    }
}
