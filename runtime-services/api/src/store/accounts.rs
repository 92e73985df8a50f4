//! Passwords, sessions, failed logins and keys of the API's own users.
//!
//! Each function is one transaction on the primary, and can be repeated after a lost connection. The
//! tables have no foreign keys, because another revision can declare another type of users.

use std::{collections::BTreeMap, time::Duration};

use deadpool_postgres::{Client, Transaction};
use orlop_contract::types::{Entity, EntityId, EventOn};
use tokio_postgres::{Row, types::ToSql};
use uuid::Uuid;

use super::{Store, StoreError, account_tokens};
use crate::access::write::Check;

/// One transaction creates all tables, so the last one stands for all.
pub(super) const SCHEMA: &str = "
create table orlop_passwords (
    user_id uuid primary key,
    hash text not null,
    users_table text not null
);
create table orlop_sessions (
    id uuid primary key,
    user_id uuid not null,
    generation bigint not null default 0,
    rotated_at timestamptz not null default '-infinity',
    expires_at timestamptz not null
);
create index on orlop_sessions (user_id);
create table orlop_login_failures (
    counter text primary key,
    failures integer not null,
    ends_at timestamptz not null
);
create table orlop_refresh_secret (
    only_row boolean primary key default true check (only_row),
    secret bytea not null
);
create table orlop_signing_keys (period bigint primary key, private_key bytea not null);
";

/// Time after a rotation in which the previous refresh token gets the same successor. It is longer
/// than the failover after a lost zone, so a client can repeat a refresh whose answer was lost in it.
const GRACE: &str = "interval '2 minutes'";
/// Maximum number of sessions of a user. A further login ends the one that was idle longest.
const SESSIONS_MAX: u32 = 100;
/// Maximum number of rows that a cleanup deletes from a table, so that it stays short.
const DELETED_MAX: u32 = 20_000;

/// Seconds until the last of the full counters is forgotten, or null.
const LOGIN_WAIT: &str = "select ceil(extract(epoch from max(ends_at) - now()))::bigint
    from orlop_login_failures
    join unnest($1::text[], $2::integer[]) as limits (counter, maximum) using (counter)
    where failures >= maximum and ends_at > now()";

/// The counters of failures to which a login belongs, and the limit of each.
#[derive(Debug)]
pub(crate) struct LoginLimits {
    pub(crate) counters: Vec<String>,
    pub(crate) maxima: Vec<i32>,
}

#[derive(Debug)]
pub(crate) struct NewPassword<'a> {
    pub(crate) user: Uuid,
    pub(crate) hash: String,
    /// The only session that does not end.
    pub(crate) kept_session: Option<Uuid>,
    /// The token of a forgotten password that allows the change.
    pub(crate) token: Option<&'a str>,
    /// The ends of the counters of the user's failed logins. They begin again, or the user could not
    /// log in with the new password.
    pub(crate) counters: Vec<String>,
    pub(crate) checks: Vec<Check>,
}

/// Result of presenting a refresh token.
#[derive(Debug)]
pub(crate) enum Rotation {
    /// `generation` is that of the token for the next refresh.
    Valid {
        user: Uuid,
        generation: i64,
    },
    /// The token is old, and its session has ended now.
    Reused {
        user: Uuid,
    },
    Ended,
}

pub(super) async fn add_password(
    transaction: &Transaction<'_>,
    users: &Entity,
    user: Uuid,
    hash: &str,
) -> Result<(), StoreError> {
    let insert = transaction.prepare_cached("insert into orlop_passwords values ($1, $2, $3)");
    transaction
        .execute(&insert.await?, &[&user, &hash, &users.table])
        .await?;
    Ok(())
}

impl Store {
    pub(crate) async fn password(&self, user: Uuid) -> Result<Option<String>, StoreError> {
        let select = "select hash from orlop_passwords where user_id = $1";
        let rows = self.query(select, &[&user]).await?;
        Ok(rows.first().map(|row| row.try_get(0)).transpose()?)
    }

    /// Sets the password if the checks pass, and ends the user's sessions and tokens for a password.
    /// Returns false, and changes nothing, if the token was used meanwhile.
    pub(crate) async fn set_password(
        &self,
        users: EntityId,
        new: &NewPassword<'_>,
    ) -> Result<bool, StoreError> {
        let NewPassword {
            user,
            hash,
            kept_session,
            token,
            counters,
            checks,
        } = new;
        let table = &self.model.entity(users).table;
        let set = "insert into orlop_passwords values ($1, $2, $3)
            on conflict (user_id) do update set hash = excluded.hash";
        // A statement of its own, so that it sees the sessions for which the first one has waited.
        let end = "delete from orlop_sessions where user_id = $1 and id is distinct from $2";
        // Locks in the order of `record_login`.
        let forgive = "delete from orlop_login_failures where counter in (select counter from orlop_login_failures
            where split_part(counter, ' ', -1) = any($1) order by counter for update)";
        let attempt = |mut client: Client| async move {
            let transaction = client.transaction().await?;
            self.check(&transaction, checks, Some(*user)).await?;
            transaction.execute(set, &[user, hash, table]).await?;
            if !account_tokens::end(&transaction, EventOn::PasswordForgotten, *user, *token).await?
            {
                return Ok(false);
            }
            transaction.execute(end, &[user, kept_session]).await?;
            transaction.execute(forgive, &[counters]).await?;
            transaction.commit().await?;
            Ok(true)
        };
        let primary = &self.servers.primary;
        primary.repeat(primary.deadline(), attempt).await
    }

    /// Returns `false` if the password has changed since it was verified.
    pub(crate) async fn begin_session(
        &self,
        id: Uuid,
        user: Uuid,
        hash: &str,
        ttl: Duration,
    ) -> Result<bool, StoreError> {
        let insert = format!(
            "with surplus as (
                delete from orlop_sessions where id in (
                    select id from orlop_sessions where user_id = $2
                    order by expires_at desc offset {SESSIONS_MAX} - 1)
            )
            insert into orlop_sessions (id, user_id, expires_at)
            select $1, user_id, now() + make_interval(secs => $4)
            from orlop_passwords where user_id = $2 and hash = $3 for share
            on conflict (id) do update set expires_at = excluded.expires_at
            returning id"
        );
        let rows = self
            .query(&insert, &[&id, &user, &hash, &ttl.as_secs_f64()])
            .await?;
        Ok(!rows.is_empty())
    }

    /// A session rotates at most once within the grace time, and then all requests with its last two
    /// tokens get the same one. So simultaneous refreshes succeed in any order.
    pub(crate) async fn rotate_session(
        &self,
        id: Uuid,
        generation: i64,
        ttl: Duration,
    ) -> Result<Rotation, StoreError> {
        let is_recent = format!("rotated_at > now() - {GRACE}");
        let rotate = format!(
            "update orlop_sessions set
                generation = generation + case when {is_recent} then 0 else 1 end,
                rotated_at = case when {is_recent} then rotated_at else now() end,
                expires_at = now() + make_interval(secs => $3)
            where id = $1 and expires_at > now()
                and (generation = $2 or (generation - 1 = $2 and {is_recent}))
            returning user_id, generation"
        );
        let rows = self
            .query(&rotate, &[&id, &generation, &ttl.as_secs_f64()])
            .await?;
        if let Some(row) = rows.first() {
            let (user, generation) = (row.try_get(0)?, row.try_get(1)?);
            return Ok(Rotation::Valid { user, generation });
        }
        let user = self.end_session(id).await?;
        Ok(user.map_or(Rotation::Ended, |user| Rotation::Reused { user }))
    }

    /// Returns the user if the session was valid.
    pub(crate) async fn end_session(&self, id: Uuid) -> Result<Option<Uuid>, StoreError> {
        let delete =
            "delete from orlop_sessions where id = $1 and expires_at > now() returning user_id";
        let rows = self.query(delete, &[&id]).await?;
        Ok(rows.first().map(|row| row.try_get(0)).transpose()?)
    }

    /// Time until logins are allowed again, if a counter has reached its limit.
    pub(crate) async fn login_wait(
        &self,
        limits: &LoginLimits,
    ) -> Result<Option<Duration>, StoreError> {
        let LoginLimits { counters, maxima } = limits;
        wait_of(&self.query(LOGIN_WAIT, &[counters, maxima]).await?)
    }

    /// Like [`Self::login_wait`], and counts a failed login that is within the limits.
    ///
    /// Right and wrong passwords wait for the same locks, so a right guess cannot overtake the wrong
    /// ones that were checked before it.
    pub(crate) async fn record_login(
        &self,
        limits: &LoginLimits,
        has_failed: bool,
    ) -> Result<Option<Duration>, StoreError> {
        let LoginLimits { counters, maxima } = limits;
        // Locks in one order, so that two logins do not wait for each other.
        let lock = "insert into orlop_login_failures as old
            select counter, 0, now() + interval '15 minutes'
            from unnest($1::text[]) as counter order by counter
            on conflict (counter) do update set failures = 0, ends_at = excluded.ends_at
            where old.ends_at <= now() or old.failures = 0";
        let count =
            "update orlop_login_failures set failures = failures + $2 where counter = any($1)";
        let attempt = |mut client: Client| async move {
            let transaction = client.transaction().await?;
            transaction.execute(lock, &[counters]).await?;
            let wait = wait_of(&transaction.query(LOGIN_WAIT, &[counters, maxima]).await?)?;
            let added = i32::from(has_failed && wait.is_none());
            transaction.execute(count, &[counters, &added]).await?;
            transaction.commit().await?;
            Ok(wait)
        };
        let primary = &self.servers.primary;
        primary.repeat(primary.deadline(), attempt).await
    }

    /// Private keys by their periods, from the period `oldest`.
    pub(crate) async fn signing_keys(
        &self,
        oldest: i64,
    ) -> Result<BTreeMap<i64, Vec<u8>>, StoreError> {
        let select = "select period, private_key from orlop_signing_keys where period >= $1";
        let rows = self.query(select, &[&oldest]).await?;
        let keys = rows
            .iter()
            .map(|row| Ok((row.try_get(0)?, row.try_get(1)?)));
        keys.collect()
    }

    /// Adds a key unless the period has one, and deletes those before the period `oldest`.
    pub(crate) async fn add_signing_key(
        &self,
        period: i64,
        key: &[u8],
        oldest: i64,
    ) -> Result<(), StoreError> {
        let insert = "with old as (delete from orlop_signing_keys where period < $3)
            insert into orlop_signing_keys values ($1, $2) on conflict do nothing";
        self.query(insert, &[&period, &key, &oldest])
            .await
            .map(drop)
    }

    /// The secret of the refresh tokens. If there is none, `proposed` becomes it.
    pub(crate) async fn refresh_secret(&self, proposed: &[u8]) -> Result<Vec<u8>, StoreError> {
        let mut rows = self
            .query("select secret from orlop_refresh_secret", &[])
            .await?;
        if rows.is_empty() {
            let insert = "insert into orlop_refresh_secret (secret) values ($1)
                on conflict (only_row) do update set only_row = true returning secret";
            rows = self.query(insert, &[&proposed]).await?;
        }
        Ok(rows.first().ok_or(StoreError::NotFound)?.try_get(0)?)
    }

    /// Deletes expired sessions, tokens and failures, and the passwords of deleted users. Passwords of another
    /// type of users stay, so that a release with a wrong `auth.users` can be undone. So do those of an
    /// empty table, which the API may have created in place of one that was renamed by hand.
    pub(crate) async fn delete_expired_accounts(&self, users: EntityId) -> Result<(), StoreError> {
        let users = &self.model.entity(users).table;
        let is_deleted = format!(
            "users_table = '{users}' and exists (select from \"{users}\")
            and not exists (select from \"{users}\" u where u.id = user_id)"
        );
        for (table, condition) in [
            ("orlop_sessions", "expires_at < now()"),
            ("orlop_account_tokens", "expires_at < now()"),
            ("orlop_login_failures", "ends_at < now()"),
            ("orlop_passwords", &is_deleted),
        ] {
            let delete = format!(
                "delete from {table} where ctid = any(array(
                    select ctid from {table} where {condition} limit {DELETED_MAX}))"
            );
            self.query(&delete, &[]).await?;
        }
        Ok(())
    }

    pub(super) async fn query(
        &self,
        text: &str,
        parameters: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>, StoreError> {
        let attempt = |client: Client| async move {
            let statement = client.prepare_cached(text).await?;
            Ok(client.query(&statement, parameters).await?)
        };
        let primary = &self.servers.primary;
        primary.repeat(primary.deadline(), attempt).await
    }
}

/// Ends all ways to log in as these deleted users. An import could give one of the ids to somebody else.
pub(super) async fn delete_credentials(
    transaction: &Transaction<'_>,
    users: &[Uuid],
) -> Result<(), StoreError> {
    let delete = "with passwords as (delete from orlop_passwords where user_id = any($1)),
        sessions as (delete from orlop_sessions where user_id = any($1))
        delete from orlop_account_tokens where user_id = any($1)";
    let delete = transaction.prepare_cached(delete).await?;
    transaction.execute(&delete, &[&users]).await?;
    Ok(())
}

fn wait_of(rows: &[Row]) -> Result<Option<Duration>, StoreError> {
    let seconds: Option<i64> = rows.first().ok_or(StoreError::NotFound)?.try_get(0)?;
    Ok(seconds.map(|it| Duration::from_secs(it.unsigned_abs())))
}
