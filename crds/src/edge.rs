//! The edge of an application: its routes and the settings of the proxy.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Duration, Quantity,
    cdn::Cdn,
    pod::{NodeLabelValue, PodOptions, Resources},
    rules,
};

/// Requests that the edge forwards to the component.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.cdn) || !has(self.protocol) || self.protocol != 'GRPC'",
    "message": "`cdn` must not be set with the protocol GRPC"
}]))]
pub struct Route {
    /// Name of the route, unique in the component.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub name: String,
    /// Host name of the requests, for example `shop.example.com`. `*.example.com` matches all names
    /// below `example.com`. For the same path, a route with the host wins over one without a host.
    /// Default: all hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 100), regex(pattern = rules::HOST))]
    pub host: Option<String>,
    /// Absolute path. It includes everything below it: `/api` matches `/api` and `/api/x`, but not
    /// `/apis`.
    #[schemars(length(min = 1, max = 128), regex(pattern = rules::URL_PATH))]
    pub path: String,
    /// Protocol of the service. `HTTP`: HTTP/1.1 with WebSockets. `GRPC`: HTTP/2 without TLS.
    /// Default: `HTTP`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protocol: Option<RouteProtocol>,
    /// Maximum size of the body of a request. Larger ones get the status 413. With `GRPC` there is
    /// no limit unless it is set. Default: 64Mi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("1Ki", "1Ti")))]
    pub max_body_size: Option<Quantity>,
    /// Longest time without data from the service, also between two messages of a WebSocket. With
    /// `GRPC` also the longest time without data from the client. Default: 1h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "24h")))]
    pub timeout: Option<Duration>,
    /// `None`: each part of a response is sent to the client at once. `Responses`: the edge accepts
    /// up to 256 KiB of a response before the client reads it, so that slow clients occupy the
    /// service for a shorter time. With `cdn.edgeTtl` it is always `Responses`. Default: `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buffering: Option<Buffering>,
    /// Access for web pages from other origins. Default: `cors` of the edge.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cors: Option<Cors>,
    /// Caching of the responses in a CDN and in the edge. Default: none, and the headers of the
    /// component apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cdn: Option<Cdn>,
    /// Limit on the rate of requests. Further ones get the status 429. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate_limit: Option<RateLimit>,
    /// Time after a release for which browsers still get the scripts and other files of the previous
    /// revision. One of its pods keeps running, and gets the `GET` requests that the new revision
    /// answers with 404. Only for services with HTTP. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "720h")))]
    pub keep_assets: Option<Duration>,
    /// Whether the edge compresses text with gzip. Only for services with HTTP. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub compress: bool,
}

/// Limit on the rate of a route's requests. Each replica of the edge counts on its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RateLimit {
    /// Number of requests in a minute, in the long run.
    #[schemars(range(min = 1, max = 1_000_000))]
    pub per_minute: i32,
    /// Number of requests that can come at once. Default: `perMinute`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub burst: Option<i32>,
    /// `Client`: each address has its own count. `Route`: all requests share one. Default: `Client`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per: Option<RatePer>,
}

impl RateLimit {
    #[must_use]
    pub fn burst(&self) -> i32 {
        self.burst.unwrap_or(self.per_minute)
    }
}

/// Who has a count of their own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum RatePer {
    #[default]
    Client,
    Route,
}

impl Route {
    pub const DEFAULT_MAX_BODY_SIZE: &str = "64Mi";
    pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3600);

    #[must_use]
    pub fn protocol(&self) -> RouteProtocol {
        self.protocol.unwrap_or(RouteProtocol::Http)
    }

    #[must_use]
    pub fn max_body_size(&self) -> Quantity {
        let default = || Quantity::new(Self::DEFAULT_MAX_BODY_SIZE);
        self.max_body_size.clone().unwrap_or_else(default)
    }

    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(Self::DEFAULT_TIMEOUT)
    }

    #[must_use]
    pub fn buffering(&self) -> Buffering {
        // nginx stores only buffered responses.
        if self.is_cached_at_edge() {
            return Buffering::Responses;
        }
        self.buffering.unwrap_or(Buffering::None)
    }

    #[must_use]
    pub fn is_cached_at_edge(&self) -> bool {
        self.cdn.as_ref().is_some_and(|cdn| cdn.edge_ttl.is_some())
    }
}

/// Protocol between the edge and the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum RouteProtocol {
    #[serde(rename = "HTTP")]
    Http,
    #[serde(rename = "GRPC")]
    Grpc,
}

/// Data that the edge stores until the client reads it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Buffering {
    None,
    Responses,
}

/// Access for web pages from other origins (CORS). The edge answers the preflight requests of
/// browsers, and pages can read `ETag`, `Link`, `Location` and the headers of rate limits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.credentials) || !self.credentials || !self.origins.exists(o, o == '*')",
    "message": "`credentials` must not be true with the origin '*'"
}]))]
pub struct Cors {
    /// Origins of the pages, for example `https://shop.example.com` or `http://localhost:5173`.
    /// `https://*.example.com` matches all hosts below `example.com`, and `*` matches every origin.
    #[schemars(
        length(min = 1, max = 16),
        inner(length(min = 1, max = 100), regex(pattern = rules::ORIGIN))
    )]
    pub origins: Vec<String>,
    /// Whether browsers send cookies and other credentials. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub credentials: bool,
}

/// Proxy in front of the application.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Edge {
    /// Number of replicas. Default: 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 100))]
    pub replicas: Option<i32>,
    /// Type of the Service of the edge. With `ClusterIP`, the edge is reachable in the cluster and
    /// through an Ingress or a Gateway. Default: `ClusterIP`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_type: Option<EdgeServiceType>,
    /// Whether the Service of the edge has an IPv4 and an IPv6 address. The cluster must have both.
    /// Default: false, and it has the first family of the cluster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dual_stack: bool,
    /// CPU and memory of each replica. Default: requests of 20m CPU and 32Mi memory, and a limit of
    /// 256Mi memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    #[serde(flatten)]
    pub pods: PodOptions,
    /// Annotations of the pods and of the Service, for example for a load balancer. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend(
        "maxProperties" = 16,
        "x-kubernetes-validations" = rules::label_keys()
    ))]
    pub annotations: BTreeMap<String, AnnotationValue>,
    /// Labels of the pods and of the Service. The labels of Orlop cannot be changed. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend(
        "maxProperties" = 16,
        "x-kubernetes-validations" = rules::label_keys()
    ))]
    pub labels: BTreeMap<String, NodeLabelValue>,
    /// Addresses of proxies in front of the edge, for example `10.0.0.0/8`. Services get the
    /// headers `Forwarded`, `X-Forwarded-*` and `X-Real-IP` of these proxies. Those of all other
    /// clients are replaced. Default: all private addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(min = 2, max = 43), regex(pattern = rules::ADDRESS_RANGE))
    )]
    pub trusted_proxies: Vec<String>,
    /// Certificates for HTTPS on port 443. Default: none, and the edge has no HTTPS.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["secretName"])
    )]
    pub tls: Vec<EdgeTls>,
    /// Access for web pages from other origins to all routes that have no `cors`. Default: none,
    /// and the services answer such requests themselves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cors: Option<Cors>,
    /// Ingress that forwards requests for all hosts of the routes to the edge. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ingress: Option<EdgeIngress>,
    /// Percentage of the requests without a `traceparent` header that are traced. If it is set, the
    /// edge writes spans and gives every request this header. Default: none, and the edge only
    /// passes the header on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 100))]
    pub trace_percent: Option<i32>,
}

impl Edge {
    pub const DEFAULT_REPLICAS: i32 = 2;

    #[must_use]
    pub fn replicas(&self) -> i32 {
        self.replicas.unwrap_or(Self::DEFAULT_REPLICAS)
    }

    #[must_use]
    pub fn service_type(&self) -> EdgeServiceType {
        self.service_type.unwrap_or(EdgeServiceType::ClusterIP)
    }
}

/// Type of the Service of the edge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum EdgeServiceType {
    ClusterIP,
    NodePort,
    LoadBalancer,
}

impl EdgeServiceType {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ClusterIP => "ClusterIP",
            Self::NodePort => "NodePort",
            Self::LoadBalancer => "LoadBalancer",
        }
    }
}

/// Certificate of the edge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EdgeTls {
    /// Host names of the certificate. Default: all hosts that no other certificate names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        inner(length(min = 1, max = 100), regex(pattern = rules::HOST))
    )]
    pub hosts: Vec<String>,
    /// Secret with the keys `tls.crt` and `tls.key`. When it changes, the pods of the edge are
    /// replaced. While it is missing or invalid, they keep its last good certificate.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,
}

/// Ingress in front of the edge. It uses the certificates in `tls`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EdgeIngress {
    /// Name of the IngressClass. Default: the default class of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub class_name: Option<String>,
    /// Annotations of the Ingress. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend(
        "maxProperties" = 16,
        "x-kubernetes-validations" = rules::label_keys()
    ))]
    pub annotations: BTreeMap<String, AnnotationValue>,
}

/// Value of the annotation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct AnnotationValue(#[schemars(length(max = 1024))] pub String);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_route_streams_responses_and_allows_an_hour_of_silence_by_default() {
        let route: Route = serde_json::from_str(r#"{"name": "root", "path": "/"}"#).unwrap();
        assert_eq!(route.protocol(), RouteProtocol::Http);
        assert_eq!(route.buffering(), Buffering::None);
        assert_eq!(route.timeout().to_string(), "1h");
        assert_eq!(route.max_body_size().units(), Some(64 << 20));
    }
}
