//! The API's own users: sign-up, login, refresh and the change of a password.

mod recovery;

use std::{io, sync::Arc, time::Duration};

use anyhow::{Context as _, anyhow};
use orlop_contract::{
    api::{self, ADMINISTRATOR_ROLE, EMAIL_FIELD, ROLE_FIELD},
    types::{Action, EntityId, Rule},
};
use serde_json::{Value as Json, json};
use tracing::Instrument as _;
use uuid::Uuid;

use super::{
    Sessions, Tokens,
    keys::RefreshToken,
    passwords::{self, Passwords},
    sessions,
    token::Claims,
};
use crate::{
    access::{Caller, Policy, Rows},
    config::Administrator,
    limits::Client,
    member,
    predicate::Predicate,
    problem::Problem,
    request::{
        Fault, Rejection, body, etag,
        page::Page,
        write::{Creation, Write},
    },
    selection::{Read, Returns, Selection},
    store::{
        Store, StoreError,
        accounts::{LoginLimits, NewPassword},
    },
    value::Value,
};

/// Interval in which a replica reads the keys. They change when somebody deletes them.
const RELOAD: Duration = Duration::from_secs(10);
/// Number of these intervals between two deletions of what has expired.
const RELOADS_PER_CLEANUP: u32 = 60;
/// Failed logins that are allowed in a quarter of an hour: of one client, of one client for one
/// user, and of all clients for one user. So one client cannot lock a user out.
const FAILURES_MAX: [i32; 3] = [300, 10, 100];

#[derive(Debug)]
pub(crate) struct Users {
    pub(crate) sessions: Sessions,
    pub(crate) has_sign_up: bool,
    entity: EntityId,
    policy: Arc<Policy>,
    passwords: Passwords,
}

impl Users {
    pub(super) fn new(
        entity: EntityId,
        auth: &api::Auth,
        policy: Arc<Policy>,
        sessions: Sessions,
    ) -> io::Result<Self> {
        Ok(Self {
            sessions,
            has_sign_up: auth.sign_up,
            entity,
            policy,
            passwords: Passwords::start()?,
        })
    }

    /// Creates a user from the `fields` that everybody can set, and logs the user in.
    pub(crate) async fn sign_up(&self, fields: &Json, password: &str) -> Result<Tokens, Problem> {
        let (user, hash) = self.create(&Caller::default(), fields, password).await??;
        self.begin(user, &hash).await
    }

    pub(crate) async fn log_in(
        &self,
        email: &str,
        password: &str,
        client: Client,
    ) -> Result<Tokens, Problem> {
        let email = email.trim().to_lowercase();
        let user = self.find_by(EMAIL_FIELD, &email).await?.map(|(id, _)| id);
        let (user, hash) = self.verify(user, &email, password, client).await?;
        self.begin(user, &hash).await
    }

    /// The new access token has the current role and claims of the user.
    pub(crate) async fn refresh(&self, token: &str) -> Result<Tokens, Problem> {
        let (user, next) = self.sessions.rotate(token).await?;
        self.tokens(user, next).await
    }

    /// Changes the caller's own password, and ends the user's other sessions.
    pub(crate) async fn change_password(
        &self,
        caller: &Caller,
        current: &str,
        new: &str,
        client: Client,
    ) -> Result<(), Problem> {
        let (user, session) = own_login(caller)?;
        check_password(new)?;
        self.verify(Some(user), &user.to_string(), current, client)
            .await?;
        let new = NewPassword {
            kept_session: Some(session),
            ..self.new_password(caller, user, new).await?
        };
        self.store().set_password(self.entity, &new).await?;
        Ok(())
    }

    /// Lets an administrator set the password of a user, and ends all sessions of that user.
    pub(crate) async fn reset_password(
        &self,
        caller: &Caller,
        user: Uuid,
        new: &str,
    ) -> Result<(), Problem> {
        if !caller.has_role(ADMINISTRATOR_ROLE) {
            return Err(Problem::forbidden("passwords"));
        }
        check_password(new)?;
        let access = self.policy.of(caller);
        let rows = access.rows(self.entity)?.and(Predicate::id(user));
        self.find(rows.clone())
            .await?
            .ok_or_else(Problem::not_found)?;
        // A rule that limits whom administrators change would be void if they could log in as the others.
        let is_for_administrators = |rule: &Rule| {
            rule.actions.contains(&Action::Update)
                && rule.roles.iter().any(|role| role == ADMINISTRATOR_ROLE)
        };
        if access
            .model
            .rules(self.entity)
            .iter()
            .any(is_for_administrators)
        {
            let changeable = rows.and(access.allowed(self.entity, Action::Update)?);
            let found = self.find(changeable).await?;
            found.ok_or_else(|| Problem::forbidden("passwords"))?;
        }
        let new = self.new_password(caller, user, new).await?;
        self.store().set_password(self.entity, &new).await?;
        Ok(())
    }

    async fn new_password(
        &self,
        caller: &Caller,
        user: Uuid,
        password: &str,
    ) -> Result<NewPassword<'static>, Problem> {
        let found = self
            .find(Rows::unchecked(self.entity, Predicate::id(user)))
            .await?;
        let address = found
            .as_ref()
            .and_then(|(_, fields)| fields.get(EMAIL_FIELD)?.as_str());
        let id = user.to_string();
        Ok(NewPassword {
            user,
            hash: self.passwords.hash(password).await?,
            kept_session: None,
            token: None,
            counters: address
                .into_iter()
                .chain([id.as_str()])
                .map(counter_of)
                .collect(),
            checks: Vec::from_iter(self.policy.of(caller).present_rights(self.entity)),
        })
    }

    /// Creates the first administrator if there is none. An existing user is never promoted, because
    /// anybody may have signed up with that address.
    pub(super) async fn create_administrator(
        &self,
        values: Option<&Administrator>,
    ) -> anyhow::Result<()> {
        const FAILED: &str =
            "failed to create the administrator from the keys `email` and `password` of the Secret";
        let failed = |problem: Problem| anyhow!("{FAILED}: {}", problem.summary());
        let exists = async || {
            self.find_by(ROLE_FIELD, ADMINISTRATOR_ROLE)
                .await
                .map_err(failed)
        };
        if exists().await?.is_some() {
            return Ok(());
        }
        let Administrator { email, password } = values.context(FAILED)?;
        let columns = self.policy.model.entity(self.entity).columns.iter();
        let writer = Caller::server(
            columns
                .flat_map(|column| column.write_roles.clone())
                .collect(),
        );
        let fields = json!({EMAIL_FIELD: email, ROLE_FIELD: ADMINISTRATOR_ROLE});
        // A Secret from a file often ends with a line break.
        let password = password.trim_end_matches(['\r', '\n']);
        match self
            .create(&writer, &fields, password)
            .await
            .map_err(failed)?
        {
            Ok((user, _)) => tracing::info!(%user, "created the first administrator"),
            // Another replica was first.
            Err(StoreError::Conflict(_)) if exists().await?.is_some() => {}
            Err(StoreError::Conflict(_)) => tracing::warn!(
                "there is no administrator, and another user has the address in the Secret: choose another `email`"
            ),
            Err(error) => return Err(error).context(FAILED),
        }
        Ok(())
    }

    /// Creates the first administrator again if a restore has gone back to before it. It never returns.
    pub(super) async fn keep_administrator(&self, values: &Administrator) {
        loop {
            self.store().tables_changed().await;
            while let Err(error) = self.create_administrator(Some(values)).await {
                let error = format!("{error:#}");
                tracing::warn!(error, "failed to check for an administrator; trying again");
                tokio::time::sleep(RELOAD).await;
            }
        }
    }

    /// Reads the keys again and again, and deletes what has expired. It never returns.
    pub(super) async fn maintain(&self) {
        loop {
            if let Err(error) = self.store().delete_expired_accounts(self.entity).await {
                let error = &error as &dyn std::error::Error;
                tracing::warn!(
                    error,
                    "failed to delete expired sessions; trying again later"
                );
            }
            for _ in 0..RELOADS_PER_CLEANUP {
                tokio::time::sleep(RELOAD).await;
                if let Err(error) = self.sessions.reload_keys().await {
                    let error = format!("{error:#}");
                    tracing::warn!(
                        error,
                        "failed to read the signing keys; the known ones stay"
                    );
                }
            }
        }
    }

    fn store(&self) -> &Store {
        &self.sessions.store
    }

    /// Returns the id and the hash of the password, or else why the database has refused the user.
    async fn create(
        &self,
        writer: &Caller,
        fields: &Json,
        password: &str,
    ) -> Result<Result<(Uuid, String), StoreError>, Problem> {
        let access = self.policy.of(writer);
        let object = body::create(access, self.entity, fields, &mut Uuid::now_v7)?;
        check_password(password)?;
        let (user, checks) = (object.id, access.references_of_new(&object));
        let hash = self.passwords.hash(password).await?;
        let creation = Write::Create(Creation {
            object,
            checks,
            answer: Selection::positional(),
            is_import: false,
            password_hash: Some(hash.clone()),
        });
        Ok(self
            .store()
            .write_alone(creation)
            .await
            .map(|()| (user, hash)))
    }

    /// Returns the user and the hash if the password is right.
    ///
    /// The limits are checked before the hash, which is expensive, and again after it, so that
    /// simultaneous guesses cannot pass them. Only a wrong password counts: a program may log in many
    /// times at once.
    async fn verify(
        &self,
        user: Option<Uuid>,
        name: &str,
        password: &str,
        client: Client,
    ) -> Result<(Uuid, String), Problem> {
        let name = counter_of(name);
        let limits = LoginLimits {
            counters: vec![client.to_string(), format!("{client} {name}"), name],
            maxima: FAILURES_MAX.to_vec(),
        };
        refuse_during(self.store().login_wait(&limits).await?)?;
        let turn = self.passwords.turn(&limits.counters).await?;
        // The logins before this one may have reached a limit.
        refuse_during(self.store().login_wait(&limits).await?)?;
        let hash = match user {
            Some(user) => self.store().password(user).await?,
            None => None,
        };
        let (store, passwords) = (Arc::clone(&self.sessions.store), self.passwords.clone());
        let password = password.to_owned();
        let check = async move {
            let is_right = passwords.verify(&password, hash.as_deref()).await?;
            refuse_during(store.record_login(&limits, !is_right).await?)?;
            drop(turn);
            Ok::<_, Problem>(hash.filter(|_| is_right))
        };
        // The task outlives the request. A client could otherwise hang up before each guess is counted,
        // and keep the threads of the hashes busy without a limit.
        let verified = tokio::spawn(check.in_current_span()).await;
        if let Some(found) = user.zip(verified.map_err(Problem::internal)??) {
            return Ok(found);
        }
        self.sessions.metrics.failed_logins.inc();
        Err(wrong_login())
    }

    async fn begin(&self, user: Uuid, hash: &str) -> Result<Tokens, Problem> {
        let token = self.sessions.begin(user, hash).await?;
        self.tokens(user, token.ok_or_else(wrong_login)?).await
    }

    async fn tokens(&self, user: Uuid, refresh: RefreshToken) -> Result<Tokens, Problem> {
        let found = self
            .find(Rows::unchecked(self.entity, Predicate::id(user)))
            .await?;
        let (_, mut fields) = found.ok_or_else(sessions::ended)?;
        let role = fields.get(ROLE_FIELD).filter(|role| !role.is_null());
        let roles = Json::Array(role.cloned().into_iter().collect());
        fields.retain(|name, value| self.policy.user_claims.contains(name) && !value.is_null());
        fields.insert("roles".to_owned(), roles);
        self.sessions.tokens(user, fields, refresh)
    }

    async fn find_by(&self, field: &str, text: &str) -> Result<Option<(Uuid, Claims)>, Problem> {
        self.find(self.with(field, text)).await
    }

    /// The users that have this value in a field.
    fn with(&self, field: &str, text: &str) -> Rows {
        let member = member::named(self.policy.model.entity(self.entity), field);
        let filter = member.map_or(Predicate::FALSE, |member| {
            let values = Value::from_text(&member.kind, text).into_iter().collect();
            Predicate::one_of(member, values)
        });
        Rows::unchecked(self.entity, filter)
    }

    /// Id and fields of the first of the rows.
    async fn find(&self, rows: Rows) -> Result<Option<(Uuid, Claims)>, Problem> {
        let is_needed = |name: &String| {
            name == ROLE_FIELD || name == EMAIL_FIELD || self.policy.user_claims.contains(name)
        };
        let members = member::those(self.policy.model.entity(self.entity), |it| {
            is_needed(&it.name)
        });
        let returns = Returns::List(Page::first(Vec::new(), 1), Selection::named(members));
        let json = self.store().all(&[Read { rows, returns }]).await?.concat();
        let found: Vec<Claims> = serde_json::from_str(&json).map_err(Problem::internal)?;
        let with_id = |fields: Claims| Some((fields.get("id")?.as_str()?.parse().ok()?, fields));
        Ok(found.into_iter().find_map(with_id))
    }
}

/// The user and the session of a caller who is one of the API's own users.
fn own_login(caller: &Caller) -> Result<(Uuid, Uuid), Problem> {
    let own = caller
        .identity()
        .and_then(|identity| Some((identity.subject.parse().ok()?, identity.session?)));
    own.ok_or_else(|| Problem::forbidden("passwords"))
}

/// The counter of the failed logins with an address or an id. It does not show the address.
fn counter_of(name: &str) -> String {
    etag::fingerprint(name.as_bytes())
}

fn check_password(password: &str) -> Result<(), Rejection> {
    passwords::check(password).map_err(|detail| Fault::pointer("/password", detail).into())
}

fn refuse_during(wait: Option<Duration>) -> Result<(), Problem> {
    wait.map_or(Ok(()), |wait| {
        Err(Problem::too_many("Too many logins have failed.", wait))
    })
}

fn wrong_login() -> Problem {
    Problem::unauthorized("wrong-login", "The email address or the password is wrong.")
}
