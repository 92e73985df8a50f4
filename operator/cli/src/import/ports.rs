//! Ports, routes and probes.
//!
//! In Compose, each container reaches any port of another one without a declaration. So the ports of a program are
//! collected from everything that shows one: `ports`, `expose`, its health check, and the addresses that others have.

use serde_json::{Value, json};

use super::{
    Notes, addresses,
    compose::{Item, Place},
    container::{Container, seconds},
    environment::escaped,
    values::Values,
};

/// Usual ports of SSH, mail, LDAP, MQTT, MySQL, NATS, OTLP, PostgreSQL, PgBouncer, Redis and memcached, and of TLS.
const NOT_HTTP: [u16; 17] = [
    22, 25, 389, 443, 465, 587, 1025, 1883, 2222, 3306, 4222, 4317, 5432, 6379, 6432, 8443, 11211,
];
/// A probe decides when a new pod gets requests, so it should be more frequent than a health check.
const PERIOD_SECS_MAX: i64 = 10;
/// The default of Docker.
const TIMEOUT_SECS: i64 = 30;

#[derive(Default)]
pub(super) struct Ports {
    published: Vec<(u16, Place)>,
    /// Whether a published port is open to other machines.
    pub(super) is_public: bool,
    exposed: Vec<u16>,
    /// The port in its health check, and the usual one of its image.
    own: Vec<u16>,
    /// Ports at which other programs expect it. `None` is one that they do not name.
    pub(super) expected: Vec<Option<u16>>,
    /// Host and path from each of its rules for Traefik.
    rules: Vec<(Option<String>, String)>,
}

impl Ports {
    /// Also converts the health check.
    pub(super) fn take(
        container: &mut Container,
        spec: &mut Value,
        values: &Values,
        notes: &Notes,
    ) -> Self {
        let mut ports = Self::default();
        for entry in container.rest.take("ports").items() {
            let text = entry.text().or(entry.text_of("target")).unwrap_or_default();
            let target = text
                .rsplit(':')
                .next()
                .unwrap_or_default()
                .trim_end_matches("/tcp")
                .parse();
            let address = entry.text_of("host_ip").unwrap_or(text);
            ports.is_public |=
                !address.starts_with("127.") && !address.trim_start_matches('[').starts_with("::1");
            match target
                .ok()
                .filter(|_| entry.text_of("protocol") != Some("udp"))
            {
                Some(port) => ports.published.push((port, entry.place.clone())),
                None => notes.add(
                    &entry.place,
                    "this port is dropped, because it is not one port of TCP",
                ),
            }
        }
        ports.add_labels(&container.rest.take("labels"), notes);
        if let Some(probe) = probe(&container.rest.take("healthcheck"), values, notes) {
            ports.own.extend(
                probe["httpGet"]["port"]
                    .as_u64()
                    .and_then(|port| u16::try_from(port).ok()),
            );
            spec["probes"] = json!({"readiness": probe});
        }
        for entry in container.rest.take("expose").items() {
            match entry
                .text()
                .and_then(|text| text.trim_end_matches("/tcp").parse().ok())
            {
                Some(port) => ports.exposed.push(port),
                None => notes.add(
                    &entry.place,
                    "this port is dropped, because it is not one port of TCP",
                ),
            }
        }
        if ["mysql", "mariadb"].contains(&container.image_name()) {
            ports.own.push(3306);
        }
        ports
    }

    /// A route must not publish more than Traefik did, so a rule with a middleware or another condition gets none.
    fn add_labels(&mut self, labels: &Item, notes: &Notes) {
        let mut names = labels.entries().iter().map(|(name, _)| name);
        let is_open = !names.any(|name| name.ends_with(".middlewares"))
            && labels.entry("traefik.enable").is_none_or(Item::is_true);
        for (name, label) in labels.entries() {
            let text = label.text().unwrap_or_default();
            match name.strip_prefix("traefik.http.").and_then(|rest| rest.rsplit('.').next()) {
                Some("port") => self.exposed.extend(text.parse::<u16>()),
                Some("rule") => match route_of(text).filter(|_| is_open) {
                    Some(route) => self.rules.push(route),
                    None => notes.add(&label.place, "this rule is dropped, because a route would lack its conditions or middlewares"),
                },
                _ => notes.add(&label.place, format!("the label {name} is dropped")),
            }
        }
    }

    /// Whether anybody connects to the program. A port only for its health check does not make it a server.
    pub(super) fn has_clients(&self) -> bool {
        !(self.published.is_empty() && self.expected.is_empty() && self.rules.is_empty())
    }

    pub(super) fn main(&self) -> Option<u16> {
        let published = self.published.iter().map(|(port, _)| *port);
        let all = published
            .chain(self.own.iter().chain(&self.exposed).copied())
            .chain(self.expected.iter().flatten().copied());
        // The Service has the main port of HTTP as 80, so no other one can be 80.
        all.min_by_key(|port| (*port != 80, NOT_HTTP.contains(port)))
    }

    /// Sets the ports and the routes of a service. `has_root`: whether a service answers for all hosts by now.
    pub(super) fn add_to(
        &self,
        spec: &mut Value,
        container: &Container,
        has_root: &mut bool,
        notes: &Notes,
    ) {
        let name = &container.name;
        // The usual command of an image starts its server, and other programs of the image have a command.
        let is_server =
            self.has_clients() || !self.exposed.is_empty() || container.command.is_empty();
        let Some(main) = self.main().filter(|_| is_server) else {
            return notes.add(
                &container.place,
                format!("guess: '{name}' gets no requests; set `port` if it does"),
            );
        };
        let is_http = !NOT_HTTP.contains(&main);
        spec["port"] = json!(main);
        if !is_http {
            spec["protocol"] = json!("TCP");
        }
        let mut further: Vec<_> = self
            .expected
            .iter()
            .map(|port| port.unwrap_or(main))
            .collect();
        further.extend(&self.exposed);
        let mut routes = self.rules.clone();
        for (port, place) in &self.published {
            if *port != main || !is_http || (*has_root && !self.is_public) {
                notes.add(place, format!("the port {port} is only reachable in the cluster: see `routes` and `expose`"));
                further.push(*port);
            } else if routes.is_empty() {
                let host = std::mem::replace(has_root, true).then(|| format!("{name}.localhost"));
                notes.add(
                    place,
                    format!(
                        "guess: the port {port} speaks HTTP, and gets the edge's requests for {}",
                        host.as_deref().unwrap_or("any host")
                    ),
                );
                if !self.is_public {
                    notes.add(
                        place,
                        "the route is open to all who reach the edge, and not only to this machine",
                    );
                }
                routes.push((host, "/".to_owned()));
            }
        }
        further.retain(|port| *port != if is_http { 80 } else { main });
        further.sort_unstable();
        further.dedup();
        if !further.is_empty() {
            spec["ports"] = further
                .iter()
                .map(|port| json!({"name": format!("port-{port}"), "port": port}))
                .collect();
        }
        routes.sort();
        routes.dedup();
        if !routes.is_empty() {
            spec["routes"] = routes.iter().enumerate().map(|(index, (host, path))| {
                let mut route = json!({"name": if index == 0 { "root".to_owned() } else { format!("route-{index}") }, "path": path});
                if let Some(host) = host {
                    route["host"] = json!(host);
                }
                route
            }).collect();
        }
    }
}

/// Host and path of a rule of Traefik that has nothing else.
fn route_of(rule: &str) -> Option<(Option<String>, String)> {
    let (mut host, mut path) = (None, "/");
    for condition in rule.split("&&") {
        match condition.trim().split('`').collect::<Vec<_>>()[..] {
            ["Host(", name, ")"] => host = Some(name.to_owned()),
            ["PathPrefix(", prefix, ")"] => path = prefix,
            _ => return None,
        }
    }
    Some((host, path.to_owned()))
}

fn probe(check: &Item, values: &Values, notes: &Notes) -> Option<Value> {
    let test = check
        .entry("test")
        .filter(|_| !check.entry("disable").is_some_and(Item::is_true))?;
    let words: Vec<_> = test.items().iter().filter_map(Item::text).collect();
    let line = words.join(" ");
    let command = match words[..] {
        [] | ["NONE", ..] => return None,
        ["CMD", ..] => words[1..].to_vec(),
        _ => vec!["/bin/sh", "-c", line.trim_start_matches("CMD-SHELL ")],
    };
    if values.has_secret(&line) {
        notes.add(&test.place, "the health check is dropped, because it has a password: add a probe that reads it from a variable");
        return None;
    }
    let time = |key| check.text_of(key).and_then(seconds);
    let mut probe = json!({"timeoutSeconds": time("timeout").unwrap_or(TIMEOUT_SECS)});
    if let Some(request) = request(&line) {
        probe["httpGet"] = request;
    } else {
        probe["exec"] = json!({"command": command.into_iter().map(escaped).collect::<Vec<_>>()});
        probe["periodSeconds"] = json!(
            time("interval").map_or(PERIOD_SECS_MAX, |interval| interval.min(PERIOD_SECS_MAX))
        );
    }
    notes.add(&check.place, "the health check is a readiness probe, with Orlop's own interval, retries and time to start");
    Some(probe)
}

/// The request of a check that only runs curl or wget, which the kubelet can make itself.
fn request(line: &str) -> Option<Value> {
    let line = line
        .trim_start_matches("CMD-SHELL ")
        .trim_start_matches("CMD ")
        .trim_end()
        .trim_end_matches("|| exit 1");
    let is_plain = (line.starts_with("curl ") || line.starts_with("wget "))
        && !line.contains(['|', ';', '&', '$']);
    let has_options = line
        .split(' ')
        .any(|word| ["-H", "-u", "-X", "-d"].contains(&word) || word.starts_with("--header"));
    let address = addresses::find(line)
        .pop()
        .filter(|_| is_plain && !has_options)?;
    let is_local = ["localhost", "127.0.0.1"].contains(&address.host)
        && ["", "http://"].contains(&address.scheme);
    let path = if address.rest.is_empty() {
        "/"
    } else {
        address.rest
    };
    // Frameworks such as Django refuse the address of the pod as a host.
    is_local.then(|| json!({"path": path, "port": address.port.unwrap_or(80), "httpHeaders": [{"name": "Host", "value": address.host}]}))
}
