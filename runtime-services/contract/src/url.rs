//! URLs of data services, such as `rediss://user:password@host:6380/2`.

use http::Uri;
use percent_encoding::percent_decode_str;

/// The scheme without TLS and the one with TLS, each with its default port.
pub type Schemes = [(&'static str, u16); 2];

/// The parts of a URL. It has no `Debug`, because it contains a password.
pub struct Url {
    pub scheme: &'static str,
    pub has_tls: bool,
    /// An IPv6 address has its brackets.
    pub host: String,
    pub port: u16,
    /// With its percent-encoding.
    pub path: String,
    /// User and password, without percent-encoding. The user can be empty.
    pub credentials: Option<(String, String)>,
}

impl Url {
    /// Returns `None` for another scheme, and for a user without a password.
    #[must_use]
    pub fn parse(text: &str, schemes: Schemes) -> Option<Self> {
        let uri: Uri = text.parse().ok()?;
        let known = schemes
            .into_iter()
            .find(|(it, _)| Some(*it) == uri.scheme_str())?;
        let credentials = match uri.authority()?.as_str().rsplit_once('@') {
            Some((credentials, _)) => Some(credentials.split_once(':')?),
            None => None,
        };
        Some(Self {
            scheme: known.0,
            has_tls: known == schemes[1],
            host: uri.host().filter(|it| !it.is_empty())?.to_owned(),
            port: uri.port_u16().unwrap_or(known.1),
            path: uri.path().to_owned(),
            credentials: credentials.map(|(user, password)| (decoded(user), decoded(password))),
        })
    }

    /// The address without credentials and path.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("{}://{}:{}", self.scheme, self.host, self.port)
    }
}

/// A part of a URL without its percent-encoding.
#[must_use]
pub fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
