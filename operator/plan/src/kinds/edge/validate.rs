//! Validation of the settings that become a part of the edge's configuration.

use orlop_contract::address::Range;
use orlop_crds::{
    edge::{Cors, Edge, EdgeTls, Route},
    release::PreviewHeader,
};

use super::{Routed, nginx};
use crate::Invalid;

/// Characters that have no meaning in a quoted argument of nginx.
const PLAIN: &str = "-._~/:*+";
/// Largest number of routes in all servers of the edge. Their configuration fits into a ConfigMap
/// and into the default memory limit.
const ROUTES_MAX: usize = 500;
/// Largest number of routes with a rate limit. Each can use 1 MiB of the edge's memory.
const RATE_LIMITS_MAX: usize = 64;

/// `field_of` returns the path of a component below `spec`, such as `services[web]`.
pub(crate) fn validate(
    routed: &[Routed<'_>],
    edge: &Edge,
    field_of: impl Fn(&str) -> String,
) -> Result<(), Invalid> {
    for component in routed {
        let field = field_of(component.name);
        for route in component.routes {
            texts(&format!("{field}.routes[{}]", route.name), route)?;
        }
        let preview = component.preview.as_ref();
        let path = preview.and_then(|preview| preview.path.as_deref());
        plain(&format!("{field}.release.preview.path"), path.into_iter())?;
        if let Some(PreviewHeader { name, value }) = preview.and_then(|it| it.header.as_ref()) {
            let field = format!("{field}.release.preview.header");
            plain(&field, [&**name, value].into_iter())?;
        }
    }
    for EdgeTls { hosts, secret_name } in &edge.tls {
        plain("edge.tls[].hosts", hosts.iter().map(String::as_str))?;
        plain("edge.tls[].secretName", [&**secret_name].into_iter())?;
    }
    origins("edge.cors", edge.cors.as_ref())?;
    for range in &edge.trusted_proxies {
        if Range::parse(range).is_none() {
            let message = format!("must be IP addresses or ranges of them, but one is '{range}'");
            return Err(Invalid::in_spec("edge.trustedProxies", &message));
        }
    }
    // A limit for all routes together is reported at the component that has the most.
    let too_many = |message: &str| {
        let largest = routed.iter().max_by_key(|component| component.routes.len());
        let field = field_of(largest.map_or("", |component| component.name));
        Err(Invalid::in_spec(&format!("{field}.routes"), message))
    };
    let all = routed.iter().flat_map(|it| it.routes);
    if all.filter(|it| it.rate_limit.is_some()).count() > RATE_LIMITS_MAX {
        let message = format!(
            "must have at most {RATE_LIMITS_MAX} with a `rateLimit` in all components together"
        );
        return too_many(&message);
    }
    let servers = nginx::servers(routed, &edge.tls);
    let count: usize = servers.iter().map(nginx::Server::route_count).sum();
    if count > ROUTES_MAX {
        let message = format!(
            "must be at most {ROUTES_MAX} for all hosts together, but are {count}; a route without `host` counts for each host, and a route with `cdn` counts six times, and one with `compress` once more"
        );
        return too_many(&message);
    }
    Ok(())
}

fn texts(field: &str, route: &Route) -> Result<(), Invalid> {
    let Route {
        name,
        host,
        path,
        protocol: _,
        max_body_size: _,
        timeout: _,
        buffering: _,
        cors,
        cdn,
        rate_limit: _,
        keep_assets: _,
        compress: _,
    } = route;
    let texts = [name, path].into_iter().chain(host);
    plain(field, texts.map(String::as_str))?;
    let keys = cdn.iter().flat_map(|cdn| &cdn.keys);
    plain(&format!("{field}.cdn.keys"), keys.map(String::as_str))?;
    origins(&format!("{field}.cors"), cors.as_ref())
}

fn origins(field: &str, cors: Option<&Cors>) -> Result<(), Invalid> {
    let origins = cors.iter().flat_map(|cors| &cors.origins);
    plain(field, origins.map(String::as_str))
}

fn plain<'a>(field: &str, mut texts: impl Iterator<Item = &'a str>) -> Result<(), Invalid> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || PLAIN.contains(c);
    let other = texts.find(|text| !text.chars().all(is_plain));
    other.map_or(Ok(()), |text| {
        let message = format!(
            "must only have letters, digits and the characters {PLAIN}, but has '{}'",
            text.escape_debug()
        );
        Err(Invalid::in_spec(field, &message))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_ranges_are_recognized() {
        for range in ["10.0.0.0/8", "192.0.2.1", "2001:db8::/32", "::1"] {
            assert_eq!(
                Range::parse(range).map(|it| it.to_string()).as_deref(),
                Some(range),
                "{range}"
            );
        }
        for other in ["10.0.0.0/33", "300.0.0.1", "10.0.0.0/", "example.com", ""] {
            assert_eq!(Range::parse(other), None, "{other}");
        }
    }

    #[test]
    fn texts_with_a_meaning_for_nginx_are_refused() {
        for text in [
            "a b", "a;", "a\"", "$host", "{", "a\n", "a\\", "#", "ä", "'",
        ] {
            assert!(plain("host", [text].into_iter()).is_err(), "{text}");
        }
        assert!(plain("host", ["https://*.example.com:80"].into_iter()).is_ok());
    }
}
