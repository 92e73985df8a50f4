//! Tokens that prove that a user receives the mail of an address.
//!
//! The API sends no mail. A token leaves in an event, for the application's own worker. The table has
//! only its hash. A token is for one purpose, which is the kind of its event, and for the address that
//! the user had at that time. So a link in the mailbox of a former address is worthless.

use std::time::Duration;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use deadpool_postgres::{Client, Transaction};
use orlop_contract::{
    api::{EMAIL_FIELD, VERIFIED_FIELD},
    types::{EntityId, EventOn},
};
use serde_json::{Map, Value as Json};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use super::{Store, StoreError, executor::Executor, publish::publish, write::Written};
use crate::{
    access::{Rows, write::Target},
    member,
    predicate::Predicate,
    request::body::Change,
    selection::Selection,
    sql::{select, verified},
    value::Value,
};

pub(super) const SCHEMA: &str = "
create table orlop_account_tokens (
    hash bytea primary key,
    user_id uuid not null,
    purpose text not null,
    address text not null,
    created_at timestamptz not null default now(),
    expires_at timestamptz not null
);
create index on orlop_account_tokens (user_id);
";

/// Maximum number of tokens of one purpose for an address in an hour, so that nobody floods a mailbox.
/// Earlier tokens stay valid, so a stranger who uses up this number locks nobody out.
const PER_HOUR_MAX: u32 = 5;
/// The same for all addresses of a user, who may have mistyped the first ones.
const PER_USER_MAX: u32 = 20;

/// A token for a password gives the whole account away, so it ends sooner.
fn lifetime(purpose: EventOn) -> Duration {
    Duration::from_hours(if purpose == EventOn::PasswordForgotten {
        1
    } else {
        24
    })
}

/// Returns a new token for a locked user with these members, unless the user needs none or has had enough.
pub(super) async fn issue(
    transaction: &Transaction<'_>,
    purpose: EventOn,
    user: Uuid,
    members: &Map<String, Json>,
) -> Result<Option<String>, StoreError> {
    if purpose == EventOn::AddressUnverified
        && members.get(VERIFIED_FIELD) == Some(&Json::Bool(true))
    {
        return Ok(None);
    }
    let Some(address) = members.get(EMAIL_FIELD).and_then(Json::as_str) else {
        return Ok(None);
    };
    let token = URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>());
    let insert = format!(
        "insert into orlop_account_tokens (hash, user_id, purpose, address, expires_at)
        select $1, $2, $3, $4, now() + make_interval(secs => $5)
        where (select count(*) filter (where address = $4) < {PER_HOUR_MAX} and count(*) < {PER_USER_MAX}
            from orlop_account_tokens where user_id = $2 and purpose = $3 and created_at > now() - interval '1 hour')"
    );
    let (name, secs) = (purpose.as_str(), lifetime(purpose).as_secs_f64());
    let inserted = transaction
        .execute(&insert, &[&hash(&token), &user, &name, &address, &secs])
        .await?;
    Ok((inserted == 1).then_some(token))
}

/// Ends all tokens of a user for one purpose. Returns whether `presented` was among them, so that only one
/// of two requests with it succeeds.
pub(super) async fn end(
    transaction: &Transaction<'_>,
    purpose: EventOn,
    user: Uuid,
    presented: Option<&str>,
) -> Result<bool, StoreError> {
    let delete = "with ended as (delete from orlop_account_tokens where user_id = $1 and purpose = $2 returning hash)
        select $3::bytea is null or $3 in (table ended)";
    let row = transaction
        .query_one(delete, &[&user, &purpose.as_str(), &presented.map(hash)])
        .await?;
    Ok(row.try_get(0)?)
}

/// A token is random, so a fast hash is enough.
fn hash(token: &str) -> Vec<u8> {
    Sha256::digest(token).to_vec()
}

impl Store {
    /// Publishes the event with a new token for the user among these rows, if there is one.
    pub(crate) async fn send_token(&self, purpose: EventOn, rows: &Rows) -> Result<(), StoreError> {
        self.repeat(|mut client, deadline| async move {
            let transaction = client.transaction().await?;
            let user = self.lock_user(&transaction, rows).await?;
            publish(
                &transaction,
                self.model.entity(rows.entity()),
                purpose,
                user.as_slice(),
            )
            .await?;
            let commit = self.commits.send(transaction).await;
            self.finish(client, deadline, commit, None).await
        })
        .await
    }

    /// The user of a valid token, and the address to which it was sent.
    pub(crate) async fn find_token(
        &self,
        purpose: EventOn,
        token: &str,
    ) -> Result<Option<(Uuid, String)>, StoreError> {
        let select = "select user_id, address from orlop_account_tokens where hash = $1 and purpose = $2 and expires_at > now()";
        let rows = self
            .query(select, &[&hash(token), &purpose.as_str()])
            .await?;
        let found = rows
            .first()
            .map(|row| Ok((row.try_get(0)?, row.try_get(1)?)));
        found.transpose()
    }

    pub(crate) async fn end_tokens(&self, purpose: EventOn, user: Uuid) -> Result<(), StoreError> {
        let attempt = |mut client: Client| async move {
            let transaction = client.transaction().await?;
            end(&transaction, purpose, user, None).await?;
            Ok(transaction.commit().await?)
        };
        let primary = &self.servers.primary;
        primary.repeat(primary.deadline(), attempt).await
    }

    /// If an update gives a user another address and the type verifies addresses, returns its changes
    /// with one that marks the address as unverified. A caller who sets that field too has the last word.
    pub(super) async fn with_new_address(
        &self,
        transaction: &Transaction<'_>,
        target: &Target,
        changes: &[Change],
    ) -> Result<Option<Vec<Change>>, StoreError> {
        let entity = target.rows.entity();
        let change_of = |field: &str| {
            changes
                .iter()
                .find(|(at, _)| Some(*at) == self.position(entity, field))
        };
        let Some((_, Value::Text(new))) = change_of(EMAIL_FIELD) else {
            return Ok(None);
        };
        let has_last_word = change_of(VERIFIED_FIELD).is_some();
        // The trigger may be from another revision.
        if has_last_word {
            transaction
                .execute(verified::SUSPEND, &[&target.id])
                .await?;
        }
        if !self
            .model
            .entity(entity)
            .publishes(EventOn::AddressUnverified)
        {
            return Ok(None);
        }
        let user = self
            .lock_user(
                transaction,
                &Rows::unchecked(entity, Predicate::id(target.id)),
            )
            .await?;
        let members = user.ok_or(StoreError::NotFound)?.members()?;
        let unverified = self
            .position(entity, VERIFIED_FIELD)
            .filter(|_| !has_last_word);
        let all = changes
            .iter()
            .cloned()
            .chain(unverified.map(|at| (at, Value::Bool(false))));
        Ok((members.get(EMAIL_FIELD).and_then(Json::as_str) != Some(new)).then(|| all.collect()))
    }

    /// Position of a field among the columns of its type.
    pub(crate) fn position(&self, entity: EntityId, field: &str) -> Option<usize> {
        let mut columns = self.model.entity(entity).columns.iter();
        columns.position(|column| column.name == field)
    }

    async fn lock_user(
        &self,
        transaction: &Transaction<'_>,
        rows: &Rows,
    ) -> Result<Option<Written>, StoreError> {
        let whole = Selection::named(member::all(self.model.entity(rows.entity())));
        let sql = select::locked(&self.model, rows, &whole);
        let found = Executor::Transaction(transaction).rows(&sql).await?;
        let user = found
            .first()
            .map(|row| Ok(Written::unchanged(row.try_get(0)?, row.try_get(1)?)));
        user.transpose()
    }
}
