//! The HTTP proxy for an API server, chosen as kubectl does.
//!
//! kube 5.0 compares `NO_PROXY` with the address of the proxy instead of that of the API server.

use std::{env, net::IpAddr};

use anyhow::Context as _;
use http::Uri;
use hyper_util::client::proxy::matcher::Matcher;

/// The variables `HTTPS_PROXY` and `NO_PROXY`. Unset ones are empty.
pub(crate) struct ProxyVariables {
    proxy: String,
    exceptions: String,
}

impl ProxyVariables {
    pub(crate) fn read() -> Self {
        let read = |name: &str| {
            let names = [name.to_owned(), name.to_lowercase()];
            let mut values = names.iter().filter_map(|name| env::var(name).ok());
            values.find(|value| !value.is_empty()).unwrap_or_default()
        };
        Self {
            proxy: read("HTTPS_PROXY"),
            exceptions: read("NO_PROXY"),
        }
    }

    /// `None` if the server is reached directly.
    pub(crate) fn proxy_for(&self, server: &Uri) -> anyhow::Result<Option<Uri>> {
        let Self { proxy, exceptions } = self;
        let host = server.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_loopback = host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
        let matcher = Matcher::builder().https(proxy).no(exceptions).build_lossy();
        if is_loopback || host == "localhost" || matcher.intercept(server).is_none() {
            return Ok(None);
        }
        let scheme = if proxy.contains("://") { "" } else { "http://" };
        let proxy = format!("{scheme}{proxy}").parse();
        proxy.map(Some).context("failed to read HTTPS_PROXY")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exceptions_apply_to_the_api_server_and_not_to_the_proxy() {
        let proxy = Some("http://gate.example:3128/");
        for (variable, exceptions, server, expected) in [
            ("http://gate.example:3128", "", "https://k8s.example", proxy),
            (
                "gate.example:3128",
                "gate.example",
                "https://k8s.example",
                proxy,
            ),
            (
                "gate.example:3128",
                "a.example, k8s.example",
                "https://k8s.example:6443",
                None,
            ),
            (
                "gate.example:3128",
                "192.0.2.0/24",
                "https://192.0.2.7:6443",
                None,
            ),
            ("gate.example:3128", "", "https://127.0.0.1:6443", None),
            ("gate.example:3128", "", "https://[::1]:6443", None),
            ("", "", "https://k8s.example", None),
        ] {
            let variables = ProxyVariables {
                proxy: variable.to_owned(),
                exceptions: exceptions.to_owned(),
            };
            let found = variables.proxy_for(&server.parse().unwrap()).unwrap();
            let found = found.map(|uri| uri.to_string());
            assert_eq!(found.as_deref(), expected, "{server} without {exceptions}");
        }
    }
}
