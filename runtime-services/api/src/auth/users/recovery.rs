//! Forgotten passwords and the verification of addresses, with the tokens of `store::account_tokens`.

use std::time::Duration;

use orlop_contract::{
    api::{EMAIL_FIELD, VERIFIED_FIELD},
    types::EventOn,
};
use tokio::time::sleep;
use uuid::Uuid;

use super::{Users, check_password, own_login};
use crate::{
    access::{Caller, Rows, write::Target},
    auth::Tokens,
    predicate::Predicate,
    problem::Problem,
    request::{
        Fault, Rejection,
        etag::Precondition,
        write::{Update, Write},
    },
    selection::Selection,
    store::{StoreError, accounts::NewPassword},
    value::Value,
};

/// Shortest time of the answer to a forgotten password. A known address needs a few milliseconds more
/// than an unknown one, which would show who has an account.
const ANSWER_MIN: Duration = Duration::from_millis(250);

impl Users {
    /// Whether the type of the users declares this event, and so has its routes.
    pub(crate) fn publishes(&self, on: EventOn) -> bool {
        self.policy.model.entity(self.entity).publishes(on)
    }

    /// Sends a token to the user with this address. The answer is the same if there is none.
    pub(crate) async fn forget_password(&self, address: &str) -> Result<(), Problem> {
        let user = self.with(EMAIL_FIELD, &address.trim().to_lowercase());
        let sent = self.store().send_token(EventOn::PasswordForgotten, &user);
        let (sent, ()) = futures::join!(sent, sleep(ANSWER_MIN));
        Ok(sent?)
    }

    /// Sets the password with such a token, ends all sessions and logs the user in. The token also
    /// proves the address.
    pub(crate) async fn recover(&self, token: &str, password: &str) -> Result<Tokens, Problem> {
        check_password(password)?;
        let (user, rows) = self.addressee(EventOn::PasswordForgotten, token).await?;
        let new = NewPassword {
            token: Some(token),
            ..self
                .new_password(&Caller::default(), user, password)
                .await?
        };
        if !self.store().set_password(self.entity, &new).await? {
            return Err(invalid_token());
        }
        if self.publishes(EventOn::AddressUnverified) {
            self.mark_verified(user, rows).await?;
        }
        self.begin(user, &new.hash).await
    }

    /// Sends the caller another token, unless the address is verified.
    pub(crate) async fn send_verification(&self, caller: &Caller) -> Result<(), Problem> {
        let (user, _) = own_login(caller)?;
        let rows = Rows::unchecked(self.entity, Predicate::id(user));
        Ok(self
            .store()
            .send_token(EventOn::AddressUnverified, &rows)
            .await?)
    }

    /// The caller must be the user of the token. Otherwise somebody could sign up with the address of
    /// another person, who would verify that account by opening the link.
    pub(crate) async fn verify_address(&self, caller: &Caller, token: &str) -> Result<(), Problem> {
        let (own, _) = own_login(caller)?;
        let (user, rows) = self.addressee(EventOn::AddressUnverified, token).await?;
        if user != own {
            return Err(invalid_token());
        }
        self.mark_verified(user, rows).await
    }

    /// The user of a valid token. The rows contain that user while it has the address of the token.
    async fn addressee(&self, purpose: EventOn, token: &str) -> Result<(Uuid, Rows), Problem> {
        let (user, address) = self
            .store()
            .find_token(purpose, token)
            .await?
            .ok_or_else(invalid_token)?;
        let rows = self.with(EMAIL_FIELD, &address).and(Predicate::id(user));
        self.find(rows.clone()).await?.ok_or_else(invalid_token)?;
        Ok((user, rows))
    }

    /// An ordinary update, with its events and the invalidation of the cache.
    async fn mark_verified(&self, user: Uuid, rows: Rows) -> Result<(), Problem> {
        let unverified = self.with(VERIFIED_FIELD, "false").predicate().clone();
        let target = Target {
            id: user,
            rows: rows.clone().and(unverified),
            checks: Vec::new(),
            precondition: Precondition::Exists,
        };
        let verified = self.store().position(self.entity, VERIFIED_FIELD);
        let changes = Vec::from_iter(verified.map(|at| (at, Value::Bool(true))));
        let answer = Selection::positional();
        match self
            .store()
            .write_alone(Write::Update(Update {
                target,
                changes,
                answer,
            }))
            .await
        {
            // The address has just changed, and the token for the new one must stay.
            Err(StoreError::NotFound) if self.find(rows).await?.is_none() => return Ok(()),
            // The address is verified already.
            Err(StoreError::NotFound) => {}
            result => result?,
        }
        Ok(self
            .store()
            .end_tokens(EventOn::AddressUnverified, user)
            .await?)
    }
}

fn invalid_token() -> Problem {
    Rejection::from(Fault::pointer(
        "/token",
        "has expired, was used or is not for this account: ask for a new one",
    ))
    .into()
}
