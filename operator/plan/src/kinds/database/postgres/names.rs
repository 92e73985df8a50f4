//! Names of the objects of a database. Other kinds compute them from the name of the DatabaseTier.

use orlop_crds::database_tier::Postgres;

use crate::{
    engine::validation::NAME_CHARS_MAX,
    kinds::database::agent::{Agent, LABEL_CHARS_MAX},
    names::{at_most, hash},
    program::bindings,
    tier::Volumes,
};

/// The names that follow from that of a DatabaseTier.
#[derive(Clone, Copy, Debug)]
pub struct Names<'a>(pub &'a str);

impl Names<'_> {
    /// StatefulSet of a node. That of node 0 has the name of the database, as without standbys.
    #[must_use]
    pub fn node(self, index: u8) -> String {
        match index {
            0 => self.0.to_owned(),
            _ => at_most(self.0, NAME_CHARS_MAX, &format!("pg{index}")),
        }
    }

    #[must_use]
    pub fn pod(self, index: u8) -> String {
        format!("{}-0", self.node(index))
    }

    #[must_use]
    pub fn claim(self, index: u8) -> String {
        Volumes::claim_of(&self.pod(index)).name
    }

    /// Numbers of all nodes that a database can have.
    pub(crate) fn indices() -> impl Iterator<Item = u8> {
        (0..=Postgres::STANDBYS_MAX).filter_map(|index| index.try_into().ok())
    }

    pub(crate) fn index_of_pod(self, pod: &str) -> Option<u8> {
        Self::indices().find(|index| self.pod(*index) == pod)
    }

    /// Service of the standbys.
    pub(crate) fn read(self) -> String {
        format!("{}-pg-read", self.0)
    }

    /// Deployment, Service and claim of the backup server.
    pub(crate) fn backup(self) -> String {
        Agent::Postgres.server(self.0)
    }

    /// Secret with the certificate and the passwords that only the pods of the database use.
    pub(crate) fn keys(self) -> String {
        Agent::Postgres.keys(self.0)
    }

    /// Secret with the environment variables of the clients.
    pub(crate) fn variables(self) -> String {
        bindings::variables_secret(self.0)
    }

    /// Patroni's ServiceAccount, and the start of the names of its ConfigMaps.
    pub(crate) fn scope(self) -> String {
        format!("{}-patroni", self.0)
    }

    /// One of Patroni's ConfigMaps.
    #[must_use]
    pub fn patroni(self, suffix: &str) -> String {
        format!("{}-{suffix}", self.scope())
    }

    /// Job of the Restore with this UID.
    pub(crate) fn restore(self, uid: &str) -> String {
        at_most(
            self.0,
            LABEL_CHARS_MAX,
            &format!("pg-restore-{}", hash(uid)),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_fit_and_stay_different() {
        let (one, other) = (
            format!("{}a", "x".repeat(51)),
            format!("{}b", "x".repeat(51)),
        );
        let (one, other) = (Names(&one), Names(&other));
        assert_eq!(one.node(8).len(), NAME_CHARS_MAX);
        assert_eq!(Agent::Postgres.drill(one.0).len(), NAME_CHARS_MAX);
        assert_eq!(Agent::MongoDb.server(one.0).len(), LABEL_CHARS_MAX);
        assert_eq!(one.restore("uid").len(), LABEL_CHARS_MAX);
        assert_ne!(one.node(1), other.node(1));
        assert_eq!(one.index_of_pod(&one.pod(3)), Some(3));
        assert_eq!(one.index_of_pod(&other.pod(3)), None);
    }
}
