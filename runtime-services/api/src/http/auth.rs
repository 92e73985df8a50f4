//! The routes below `/auth`.
//!
//! A browser can keep its refresh token in a cookie that scripts cannot read. Pages of other sites
//! cannot use it: the cookie is `SameSite=Strict`, and only requests with JSON are accepted, which a
//! browser sends to another origin only after a preflight. No other route accepts the cookie.

use axum::{
    body::Body,
    http::{HeaderMap, HeaderValue, Method, StatusCode, header},
    response::{IntoResponse as _, Response},
};
use orlop_contract::types::EventOn;
use serde_json::{Map, Value as Json, json};

use super::{Api, Call, header_text, header_value, response, route::Account};
use crate::{
    auth::{Tokens, Users},
    problem::Problem,
    request::{Fault, Rejection},
    value,
};

const COOKIE: &str = "__Secure-orlop-refresh";
/// Other services can keep the keys so long. A new key is published a month before it signs.
const KEYS_CACHE: HeaderValue = HeaderValue::from_static("max-age=300");

impl Api {
    pub(super) async fn account(
        &self,
        account: Account,
        call: &Call,
        body: Body,
    ) -> Result<Response, Problem> {
        let users = self.auth.as_ref().and_then(|auth| auth.users.as_ref());
        let users = users.filter(|users| is_declared(account, users));
        let users = users.ok_or_else(Problem::not_found)?;
        match (account, &call.head.method) {
            (Account::Keys, &Method::GET | &Method::HEAD) => {
                let mut response = response::json(StatusCode::OK, users.sessions.published_keys());
                response
                    .headers_mut()
                    .insert(header::CACHE_CONTROL, KEYS_CACHE);
                return Ok(response);
            }
            (Account::Keys, _) => return Err(Problem::method("GET, HEAD")),
            (_, &Method::POST) => {}
            _ => return Err(Problem::method("POST")),
        }
        let Json::Object(members) = self.read_json(&call.head.headers, body).await? else {
            return Err(Rejection::from(Fault::pointer("", "must be an object")).into());
        };
        let mut response = self.post(account, users, call, Form(members)).await?;
        response
            .headers_mut()
            .insert(header::CACHE_CONTROL, response::NO_STORE);
        Ok(response)
    }

    async fn post(
        &self,
        account: Account,
        users: &Users,
        call: &Call,
        mut form: Form,
    ) -> Result<Response, Problem> {
        Ok(match account {
            Account::SignUp => {
                let (password, as_cookie) = (form.text("password")?, form.flag("cookie")?);
                let tokens = users.sign_up(&form.0.into(), &password).await?;
                self.tokens(StatusCode::CREATED, &tokens, as_cookie)?
            }
            Account::Login => {
                let (email, password) = (form.text("email")?, form.text("password")?);
                let as_cookie = form.flag("cookie")?;
                form.finish()?;
                let tokens = users.log_in(&email, &password, self.client(call)).await?;
                self.tokens(StatusCode::OK, &tokens, as_cookie)?
            }
            Account::Refresh => {
                let (token, as_cookie) = refresh_token(form, &call.head.headers)?;
                self.tokens(StatusCode::OK, &users.refresh(&token).await?, as_cookie)?
            }
            Account::Logout => {
                let (token, as_cookie) = refresh_token(form, &call.head.headers)?;
                users.sessions.end(&token).await?;
                let mut response = StatusCode::NO_CONTENT.into_response();
                if as_cookie {
                    self.set_cookie(&mut response, "", 0)?;
                }
                response
            }
            Account::ForgotPassword => {
                users.forget_password(&form.into_text("email")?).await?;
                StatusCode::ACCEPTED.into_response()
            }
            Account::ResetPassword => {
                let (password, as_cookie) = (form.text("password")?, form.flag("cookie")?);
                let tokens = users.recover(&form.into_text("token")?, &password).await?;
                self.tokens(StatusCode::OK, &tokens, as_cookie)?
            }
            Account::SendVerification => {
                form.finish()?;
                users.send_verification(&call.caller).await?;
                StatusCode::ACCEPTED.into_response()
            }
            Account::Verify => {
                users
                    .verify_address(&call.caller, &form.into_text("token")?)
                    .await?;
                StatusCode::NO_CONTENT.into_response()
            }
            Account::Password | Account::Keys => self.password(users, call, form).await?,
        })
    }

    async fn password(
        &self,
        users: &Users,
        call: &Call,
        mut form: Form,
    ) -> Result<Response, Problem> {
        let new = form.text("password")?;
        if form.0.contains_key("user") {
            let user = value::uuid(&form.text("user")?);
            let user =
                user.ok_or_else(|| Rejection::from(Fault::pointer("/user", "must be a UUID")))?;
            form.finish()?;
            users.reset_password(&call.caller, user, &new).await?;
        } else {
            let current = form.text("currentPassword")?;
            form.finish()?;
            users
                .change_password(&call.caller, &current, &new, self.client(call))
                .await?;
        }
        Ok(StatusCode::NO_CONTENT.into_response())
    }

    fn tokens(
        &self,
        status: StatusCode,
        tokens: &Tokens,
        as_cookie: bool,
    ) -> Result<Response, Problem> {
        let mut body = json!({
            "user": tokens.user.to_string(),
            "accessToken": tokens.access,
            "expiresIn": tokens.access_ttl.as_secs(),
        });
        if !as_cookie {
            body["refreshToken"] = tokens.refresh.as_str().into();
        }
        let mut response = response::json(status, body.to_string().into());
        if as_cookie {
            self.set_cookie(&mut response, &tokens.refresh, tokens.refresh_ttl.as_secs())?;
        }
        Ok(response)
    }

    fn set_cookie(&self, response: &mut Response, value: &str, secs: u64) -> Result<(), Problem> {
        let base = self.routes.base();
        let cookie = header_value(&format!(
            "{COOKIE}={value}; Path={base}/auth; Max-Age={secs}; HttpOnly; Secure; SameSite=Strict"
        ))?;
        response.headers_mut().insert(header::SET_COOKIE, cookie);
        Ok(())
    }
}

fn is_declared(account: Account, users: &Users) -> bool {
    match account {
        Account::SignUp => users.has_sign_up,
        Account::ForgotPassword | Account::ResetPassword => {
            users.publishes(EventOn::PasswordForgotten)
        }
        Account::SendVerification | Account::Verify => users.publishes(EventOn::AddressUnverified),
        Account::Login | Account::Refresh | Account::Logout | Account::Password | Account::Keys => {
            true
        }
    }
}

/// The token of the body, or else that of the cookie, and whether it is the latter.
fn refresh_token(mut form: Form, headers: &HeaderMap) -> Result<(String, bool), Problem> {
    let sent = form
        .0
        .contains_key("refreshToken")
        .then(|| form.text("refreshToken"));
    form.finish()?;
    if let Some(token) = sent {
        return Ok((token?, false));
    }
    if header_text(headers, "sec-fetch-site") == Some("cross-site") {
        return Err(Problem::forbidden("the cookie"));
    }
    // Other cookies of the site may contain any bytes.
    let lines = headers.get_all(header::COOKIE).iter();
    let cookies = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    let mut cookies = cookies.filter_map(|it| str::from_utf8(it).ok()?.trim().split_once('='));
    let token = cookies.find(|(name, _)| *name == COOKIE);
    Ok((token.map_or("", |(_, value)| value).to_owned(), true))
}

/// The members of a body that are not taken yet.
struct Form(Map<String, Json>);

impl Form {
    fn text(&mut self, name: &str) -> Result<String, Rejection> {
        match self.0.remove(name) {
            Some(Json::String(text)) => Ok(text),
            _ => Err(Fault::pointer(format!("/{name}"), "must be a string").into()),
        }
    }

    /// The text with this name, which must be the only member that is left.
    fn into_text(mut self, name: &str) -> Result<String, Rejection> {
        let text = self.text(name)?;
        self.finish().map(|()| text)
    }

    fn flag(&mut self, name: &str) -> Result<bool, Rejection> {
        let flag = self.0.remove(name).map_or(Some(false), |it| it.as_bool());
        flag.ok_or_else(|| Fault::pointer(format!("/{name}"), "must be true or false").into())
    }

    fn finish(self) -> Result<(), Rejection> {
        match self.0.keys().next() {
            Some(name) => Err(Fault::pointer("", format!("must not have `{name}`")).into()),
            None => Ok(()),
        }
    }
}
