//! Runs the checks of the access rules in the transaction of a write.

use deadpool_postgres::Transaction;
use uuid::Uuid;

use super::{Store, StoreError, constraint, executor::Executor};
use crate::{
    access::write::{Check, Login, Refusal, Target},
    sql::write,
};

impl Store {
    /// Runs checks that refer to no row of their own: those of a new object, and that of a new
    /// password for the user `changed`.
    pub(super) async fn check(
        &self,
        transaction: &Transaction<'_>,
        checks: &[Check],
        changed: Option<Uuid>,
    ) -> Result<(), StoreError> {
        if checks.is_empty() {
            return Ok(());
        }
        self.hold_login(transaction, checks, changed).await?;
        let sql = write::check(&self.model, checks);
        let rows = Executor::Transaction(transaction).rows(&sql).await?;
        self.refuse_failed(checks, rows.first().ok_or(StoreError::NotFound)?)
    }

    /// Locks an object, and checks the access rules and then the precondition. In the other order,
    /// the errors would show the version of a hidden object.
    pub(super) async fn lock(
        &self,
        transaction: &Transaction<'_>,
        target: &Target,
    ) -> Result<(), StoreError> {
        self.hold_login(transaction, &target.checks, Some(target.id))
            .await?;
        let sql = write::lock(&self.model, target);
        let rows = Executor::Transaction(transaction).rows(&sql).await?;
        let row = rows.first().ok_or(StoreError::NotFound)?;
        self.refuse_failed(&target.checks, row)?;
        if !target
            .precondition
            .is_met(row.try_get(target.checks.len())?)
        {
            return Err(StoreError::VersionChanged);
        }
        Ok(())
    }

    /// If a check is about the caller's present rights, locks the caller until the commit, and refuses
    /// a session that has ended or whose user is deleted.
    ///
    /// Without the lock, a request could pass its check just before a dismissal and write just after
    /// it. The `changed` user is locked in the same statement, so that two administrators who change
    /// each other take both locks in one order.
    async fn hold_login(
        &self,
        transaction: &Transaction<'_>,
        checks: &[Check],
        changed: Option<Uuid>,
    ) -> Result<(), StoreError> {
        let login = checks.iter().find_map(|check| match check.refusal {
            Refusal::OutdatedToken(login) => Some(login),
            Refusal::Forbidden(_) | Refusal::Reference(..) => None,
        });
        let Some(Login {
            users,
            user,
            session,
        }) = login
        else {
            return Ok(());
        };
        let table = &self.model.entity(users).table;
        let lock =
            format!("select from \"{table}\" where id = any($1) order by id for no key update");
        let ids: Vec<_> = changed.into_iter().chain([user]).collect();
        let lock = transaction.prepare_cached(&lock).await?;
        transaction.execute(&lock, &[&ids]).await?;
        // A statement of its own, so that it sees what the holder of the lock has committed.
        let find = format!(
            "select from orlop_sessions s join \"{table}\" u on u.id = s.user_id where s.id = $1"
        );
        let find = transaction.prepare_cached(&find).await?;
        let found = transaction.query_opt(&find, &[&session]).await?;
        found.map(drop).ok_or(StoreError::OutdatedToken)
    }

    fn refuse_failed(
        &self,
        checks: &[Check],
        results: &tokio_postgres::Row,
    ) -> Result<(), StoreError> {
        for (at, check) in checks.iter().enumerate() {
            if results.try_get(at)? {
                continue;
            }
            return Err(match &check.refusal {
                Refusal::Forbidden(type_name) => StoreError::Forbidden(type_name.clone()),
                Refusal::OutdatedToken(_) => StoreError::OutdatedToken,
                Refusal::Reference(entity, column) => {
                    let entity = self.model.entity(*entity);
                    let message =
                        constraint::missing(&self.model, entity, &entity.columns[*column]);
                    StoreError::MissingReference(message)
                }
            });
        }
        Ok(())
    }
}
