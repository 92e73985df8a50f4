//! A cache that runs elsewhere. Its binding is a copy of the user's Secret, or leads to a proxy.

use jiff::Timestamp;
use orlop_contract::{
    cache::{DIRECT_AUTHORITY, DIRECT_URI, SCHEMES},
    url::Url,
};
use orlop_crds::{BindingReference, CacheTierStatus};

use super::{
    build, conflicts,
    proxy::{self, Proxy},
    tls::{self, Certificate},
};
use crate::{
    Object, ObjectName, Observed, Readiness, Report, Writes,
    engine::soon,
    tier::{
        self, Credential, Credentials, Tier,
        external::{self, AUTHORITY, Entries},
    },
};

const URI: &str = "uri";
/// The password of the proxy's clients. The server may have none, and its own may change.
const PASSWORD: Credential = Credential {
    key: "password",
    published: None,
};

#[derive(Clone, Debug)]
pub struct ExternalCache {
    pub(super) tier: Tier,
    pub(super) secret: String,
    pub(super) proxy: Option<Proxy>,
}

pub(super) fn secrets(cache: &ExternalCache) -> Vec<String> {
    let own = [cache.tier.auth_secret(), cache.tier.binding_secret()];
    [
        &own[..],
        std::slice::from_ref(&cache.secret),
        &tls::secrets(cache.proxy.as_ref()),
    ]
    .concat()
}

pub(super) fn plan(
    cache: &ExternalCache,
    recorded: Option<&CacheTierStatus>,
    observed: &Observed,
    now: Timestamp,
) -> Report<CacheTierStatus> {
    let ExternalCache {
        tier,
        secret,
        proxy,
    } = cache;
    let mut status = CacheTierStatus {
        binding: Some(BindingReference::of(&tier.name)),
        conflicts: conflicts::of(recorded, observed, now),
        ..CacheTierStatus::default()
    };
    let direct =
        match external::entries((tier, observed), secret, (&[URI], &["provider"]), complete) {
            Ok(direct) => direct,
            Err(cause) => {
                // The clients and the proxy go on with the last good address.
                status.endpoint = recorded.and_then(|it| it.endpoint.clone());
                let keep: Vec<ObjectName> = observed.children.iter().map(Object::name).collect();
                return Report::new(
                    status,
                    Readiness::from(cause),
                    Writes::new(Vec::new(), keep, recorded, observed),
                );
            }
        };
    let certificate = Certificate::of(proxy.as_ref(), observed, now);
    let (mut entries, mut objects) = (direct.clone(), Vec::new());
    if let Some(proxy) = proxy {
        let credentials = Credentials::of(tier, &[PASSWORD], observed);
        let password = credentials.get(PASSWORD.key);
        // The proxy reads the password from the binding, so the binding cannot wait for it.
        entries = build::entries(&proxy.host, password, &certificate);
        let path = direct
            .get(URI)
            .and_then(|uri| Url::parse(uri, SCHEMES))
            .map(|url| url.path);
        let database = path.filter(|path| path != "/").unwrap_or_default();
        entries.entry(URI).or_default().push_str(&database);
        entries.extend(
            direct
                .iter()
                .filter(|(key, _)| key.starts_with("direct-"))
                .map(|(key, value)| (*key, value.clone())),
        );
        objects.push(credentials.auth(tier).into());
        objects.push(build::service(tier, true).into());
        objects.extend(proxy::objects(
            proxy,
            &format!("{password}{direct:?}"),
            &certificate,
        ));
    }
    status.endpoint = entries
        .get(URI)
        .and_then(|uri| Url::parse(uri, SCHEMES))
        .map(|url| url.endpoint());
    objects.insert(0, tier::binding(tier, entries).into());
    let writes = Writes::new(objects, [], recorded, observed);
    let problem = certificate
        .problem
        .map(|problem| tier.blamed(problem))
        .or_else(|| proxy::cause(proxy.as_ref()?, observed, now));
    let wake_at = problem.is_some().then(|| soon(now));
    let remark = conflicts::remark(&status.conflicts);
    let readiness = problem.map_or_else(
        || Readiness::available(format!("the binding follows Secret '{secret}'{remark}")),
        Readiness::from,
    );
    Report {
        wake_at,
        ..Report::new(status, readiness, writes)
    }
}

/// Adds the keys of a binding that follow from `uri`.
///
/// # Errors
/// What is wrong with the Secret. The text contains none of its values.
fn complete(mut entries: Entries) -> Result<Entries, String> {
    let uri = entries.get(URI).cloned().unwrap_or_default();
    let url = Url::parse(&uri, SCHEMES).ok_or_else(|| {
        format!("has no '{URI}' of the form rediss://user:password@host:port, in which special characters are percent-encoded")
    })?;
    let (username, password) = url.credentials.unwrap_or_default();
    let further = [
        ("type", "redis".to_owned()),
        ("host", url.host),
        ("port", url.port.to_string()),
        ("ssl", url.has_tls.to_string()),
        ("username", username),
        ("password", password),
        (DIRECT_URI, uri),
        (
            DIRECT_AUTHORITY,
            entries.get(AUTHORITY).cloned().unwrap_or_default(),
        ),
    ];
    entries.extend(further.into_iter().filter(|(_, value)| !value.is_empty()));
    Ok(entries)
}
