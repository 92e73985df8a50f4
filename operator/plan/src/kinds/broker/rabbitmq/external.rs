//! A RabbitMQ that runs elsewhere: its binding, and the address of its management interface.

use http::Uri;
use k8s_openapi::api::core::v1::Secret;
use orlop_contract::queue::AMQP_PORT;
use percent_encoding::percent_decode_str;

use super::protocol::{ExternalAccess, RabbitMqSource};
use crate::{
    Password,
    kinds::{
        broker::external::{AUTHORITY, Entries},
        tier::credentials::text,
    },
};

const URI: &str = "uri";
const MANAGEMENT_URI: &str = "management-uri";
/// The required keys of the user's Secret, and the optional ones.
pub(super) const KEYS: (&[&str], &[&str]) = (&[URI, MANAGEMENT_URI], &["provider"]);

const AMQP: [(&str, u16); 2] = [("amqp", AMQP_PORT), ("amqps", 5671)];
const HTTP: [(&str, u16); 2] = [("http", 80), ("https", 443)];

/// The parts of a URL, without percent-encoding in the credentials.
struct Address {
    has_tls: bool,
    host: String,
    port: u16,
    path: String,
    credentials: Option<(String, String)>,
}

impl Address {
    /// `schemes` has the one without and the one with TLS, each with its default port.
    fn parse(text: &str, schemes: [(&str, u16); 2]) -> Option<Self> {
        let uri: Uri = text.parse().ok()?;
        let known = schemes
            .iter()
            .find(|(it, _)| Some(*it) == uri.scheme_str())?;
        let credentials = uri.authority()?.as_str().rsplit_once('@');
        let credentials = credentials.and_then(|(credentials, _)| credentials.split_once(':'));
        Some(Self {
            has_tls: *known == schemes[1],
            host: uri.host().filter(|it| !it.is_empty())?.to_owned(),
            port: uri.port_u16().unwrap_or(known.1),
            path: uri.path().to_owned(),
            credentials: credentials.map(|(user, password)| (decoded(user), decoded(password))),
        })
    }

    fn vhost(&self) -> String {
        match self.path.strip_prefix('/') {
            None | Some("") => "/".to_owned(),
            Some(vhost) => decoded(vhost),
        }
    }
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Adds the keys of a binding that follow from `uri`.
///
/// # Errors
/// What is wrong with the Secret. The text contains none of its values.
pub(super) fn complete(mut entries: Entries) -> Result<Entries, String> {
    let address = |key, schemes| Address::parse(entries.get(key)?, schemes);
    let amqp = address(URI, AMQP).and_then(|it| Some((it.credentials.clone()?, it)));
    let Some(((username, password), amqp)) = amqp else {
        return Err(format!(
            "has no '{URI}' of the form amqps://user:password@host/vhost, in which special characters are percent-encoded"
        ));
    };
    if address(MANAGEMENT_URI, HTTP).is_none() {
        return Err(format!(
            "has no '{MANAGEMENT_URI}' of the form https://host:port"
        ));
    }
    entries.extend([
        ("type", "rabbitmq".to_owned()),
        ("virtual-host", amqp.vhost()),
        ("host", amqp.host),
        ("port", amqp.port.to_string()),
        ("username", username),
        ("password", password),
    ]);
    Ok(entries)
}

/// The address for the status, without credentials.
pub(super) fn endpoint(entries: &Entries) -> Option<String> {
    let address = Address::parse(entries.get(URI)?, AMQP)?;
    let (scheme, _) = AMQP[usize::from(address.has_tls)];
    Some(format!("{scheme}://{}:{}", address.host, address.port))
}

/// The source of the broker with this binding.
pub(super) fn source(binding: &Secret) -> Option<RabbitMqSource> {
    let amqp = Address::parse(&text(binding, URI)?, AMQP)?;
    let management = Address::parse(&text(binding, MANAGEMENT_URI)?, HTTP)?;
    let vhost = amqp.vhost();
    let (user, password) = management.credentials.or(amqp.credentials)?;
    let path = management.path.trim_end_matches('/');
    Some(RabbitMqSource {
        host: management.host.trim_matches(['[', ']']).to_owned(),
        port: management.port,
        vhost,
        user,
        password: Password::new(password),
        nodes: Vec::new(),
        external: Some(ExternalAccess {
            has_tls: management.has_tls,
            authority: text(binding, AUTHORITY),
            path: path.strip_suffix("/api").unwrap_or(path).to_owned(),
        }),
    })
}
