//! Runs the checks of the access rules in the transaction of a write.

use deadpool_postgres::Transaction;

use super::{Store, StoreError, constraint, executor::Executor};
use crate::{
    access::write::{Check, Refusal, Target},
    sql::write,
};

impl Store {
    /// Runs the checks of a new object.
    pub(super) async fn check(
        &self,
        transaction: &Transaction<'_>,
        checks: &[Check],
    ) -> Result<(), StoreError> {
        if checks.is_empty() {
            return Ok(());
        }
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
