//! Patterns and CEL rules that several kinds share.
//!
//! The API server puts the path of the field before each message. A message about one field starts
//! with `must`. A message about several fields names them.

mod meanings;

use serde_json::{Value, json};

pub use self::meanings::pattern_meaning;

/// RFC 1035 label: Services.
pub(crate) const LABEL: &str = "^[a-z]([-a-z0-9]*[a-z0-9])?$";
/// A shared volume: `<application>.<volume>`.
pub(crate) const SHARED_VOLUME: &str = "^[a-z]([-a-z0-9]*[a-z0-9])?\\.[a-z]([-a-z0-9]*[a-z0-9])?$";
/// Name of a queue that an application declares itself.
pub(crate) const QUEUE: &str = "^[-a-zA-Z0-9._:/@+]+$";
/// Name or prefix of a job library's queue. Braces are a hash tag of Redis.
pub(crate) const JOB_QUEUE: &str = "^[-a-zA-Z0-9._:/@+{} ]+$";
/// RFC 1123 label: namespaces.
pub const NAMESPACE: &str = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";
/// RFC 1123 subdomain: Secrets, ConfigMaps, ServiceAccounts.
pub const SUBDOMAIN: &str = orlop_contract::SUBDOMAIN;
/// Name of an environment variable: `IsEnvVarName` of apimachinery.
pub(crate) const ENV_NAME: &str = "^(\\.[-_a-zA-Z0-9]|[-_a-zA-Z])[-._a-zA-Z0-9]*$";
/// Field of a pod that an environment variable can have, as the API documents `fieldRef`.
pub(crate) const POD_FIELD: &str = concat!(
    "^(metadata\\.(name|namespace|uid|(labels|annotations)\\['[^']+'\\])",
    "|spec\\.(nodeName|serviceAccountName)|status\\.(hostIPs?|podIPs?))$"
);
/// Key in a Secret or ConfigMap. It becomes a file name, so it is not `.` and does not start with
/// `..`.
pub(crate) const DATA_KEY: &str = "^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$";
/// Image reference without white space. The registry checks the rest.
pub(crate) const IMAGE: &str = "^[a-zA-Z0-9][-a-zA-Z0-9._/:@+]*$";
/// Absolute URL path of unreserved characters, which need no quoting in a proxy's configuration.
pub(crate) const URL_PATH: &str = orlop_contract::URL_PATH;
/// Absolute URL path with an optional query, which Orlop or the kubelet requests.
pub(crate) const REQUEST_TARGET: &str = "^/[-a-zA-Z0-9._~/%:@,+=&?]*$";
/// Absolute path in a container.
pub(crate) const FILE_PATH: &str = URL_PATH;
/// HTTP URL with an optional port and path.
pub(crate) const HTTP_ADDRESS: &str =
    "^http://[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?(/[-a-zA-Z0-9._~/]*)?$";
/// HTTPS URL with an optional port and without a path.
pub(crate) const HTTPS_HOST: &str = "^https://[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?/?$";
/// Form of a cron schedule. The API server checks the numbers.
pub(crate) const SCHEDULE: &str = concat!(
    "^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)",
    "|[0-9A-Za-z*?/,-]+( +[0-9A-Za-z*?/,-]+){4})$"
);
/// Name in the IANA time zone database.
pub(crate) const TIME_ZONE: &str = "^[A-Za-z][-A-Za-z0-9+_/]*$";
/// Hours and minutes.
pub(crate) const TIME_OF_DAY: &str = "^([01]?[0-9]|2[0-3]):[0-5][0-9]$";
/// Decimal number.
pub(crate) const DECIMAL: &str = "^-?[0-9]{1,12}([.][0-9]{1,6})?$";
/// URL path with segments of lowercase letters, digits and dashes.
pub(crate) const BASE_PATH: &str = "^(/[a-z0-9-]+)+$";
/// Name of an HTTP header: a subset of the characters that RFC 9110 allows.
pub(crate) const HEADER_NAME: &str = "^[A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*$";
/// Value of an HTTP header that needs no quoting.
pub(crate) const HEADER_WORD: &str = "^[-A-Za-z0-9._]+$";
/// Value of an HTTP header that is sent as it is.
pub(crate) const HEADER_VALUE: &str = "^[ -~]*$";
/// Key of a label or taint, with an optional DNS prefix.
pub const QUALIFIED_NAME: &str = concat!(
    "^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?",
    "[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
);
/// Value of a label.
pub const LABEL_VALUE: &str = "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$";
/// CEL: every key of a map is a [`QUALIFIED_NAME`].
const LABEL_KEYS: &str = concat!(
    "self.all(key, key.size() <= 317 && key.matches('",
    "^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?",
    "[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))"
);
/// Host name, with `*.` for all names below it.
pub(crate) const HOST: &str =
    "^([*]\\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$";
/// Origin of a web page (RFC 6454), with `*.` for all hosts below a name, or `*`.
pub(crate) const ORIGIN: &str = concat!(
    "^([*]|[a-z][-a-z0-9+.]*://([*]\\.)?",
    "[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*(:[0-9]{1,5})?)$"
);
/// IP address or a range in CIDR notation. The operator checks the numbers.
pub(crate) const ADDRESS_RANGE: &str =
    "^([0-9]{1,3}(\\.[0-9]{1,3}){3}(/[0-9]{1,2})?|[0-9a-f]*:[0-9a-f:]+(/[0-9]{1,3})?)$";
/// Destination of `egress`: a word, or an [`ADDRESS_RANGE`]. The operator checks the numbers.
pub(crate) const NETWORK: &str = "^(Internet|ApiServer|[0-9a-f]*[.:][0-9a-f.:]+(/[0-9]{1,3})?)$";
/// Prefix of the keys in a cache. A `{` would change the slot of a key.
pub(crate) const KEY_PREFIX: &str = "^[-a-zA-Z0-9_.:/]+$";
/// The letters of Valkey's `notify-keyspace-events`.
pub(crate) const KEYSPACE_EVENTS: &str = "^[KEg$lshzxetdmnA]+$";

/// CEL rule for the name of an object whose own objects add a suffix to it.
pub(crate) const SHORT_NAME: &str =
    "self.metadata.name.size() <= 52 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')";
pub(crate) const SHORT_NAME_MESSAGE: &str = "`metadata.name` must be at most 52 lowercase letters, digits and dashes, start with a letter and not end with a dash";

/// CEL rule for services: the number of replicas is either fixed or scaled.
pub(crate) fn scale_or_replicas() -> Value {
    json!({
        "rule": "!has(self.scale) || !has(self.replicas)",
        "message": "`replicas` must not be set with `scale`",
    })
}

/// CEL rule for services: the target of the autoscaler is a percentage of the requested CPU. A
/// limit without a request counts as the request. `default` is a CEL expression for services
/// without `resources`: whether their default resources request CPU.
pub(crate) fn scale_needs_cpu(default: &str) -> Value {
    let amount =
        |list: &str| format!("has(self.resources.{list}) && has(self.resources.{list}.cpu)");
    json!({
        "rule": format!(
            "!has(self.scale) || (has(self.resources) ? ({}) || ({}) : {default})",
            amount("requests"),
            amount("limits"),
        ),
        "message": "`resources.requests.cpu` must be set with `scale`, because `scale.cpuPercent` is a percentage of it",
    })
}

/// CEL rule for maps of labels or annotations.
pub(crate) fn label_keys() -> Value {
    json!([{
        "rule": LABEL_KEYS,
        "message": "must only have label keys: up to 63 letters, digits, '-', '_' and '.', with an optional DNS name and '/' before them",
    }])
}

/// CEL rule for the keys of a pod's labels and annotations. Selectors depend on those of Orlop.
pub(crate) fn keys_of_pods() -> Value {
    let own = "^orlop[.]dev/|^app[.]kubernetes[.]io/(name|part-of|managed-by)$";
    json!([{
        "rule": LABEL_KEYS.replacen("key.matches(", &format!("!key.matches('{own}') && key.matches("), 1),
        "message": "must only have label keys that Orlop does not set itself",
    }])
}

/// CEL rule for names of components.
pub(crate) fn not_the_edge() -> Value {
    json!([{
        "rule": "self != 'edge'",
        "message": "must not be 'edge', because the edge of the application has this name",
    }])
}

/// CEL rule for containers of Jobs: the image of the service without a command would start another
/// replica of the service.
pub(crate) fn image_or_command() -> Value {
    json!([{
        "rule": "has(self.image) || has(self.command) || has(self.args)",
        "message": "at least one of `image`, `command`, `args` must be set",
    }])
}

/// CEL rule for objects with a `release`: Jobs of an API need an image, because the API runtime
/// cannot run them. `exception` is a CEL expression with `||` after it, for services that are no
/// APIs.
pub(crate) fn jobs_need_an_image(exception: &str) -> Value {
    json!({
        "rule": format!(
            "{exception}!has(self.release) || ((!has(self.release.migrate) || has(self.release.migrate.image)) && (!has(self.release.checks) || self.release.checks.all(c, !has(c.job) || has(c.job.image))))"
        ),
        "fieldPath": ".release",
        "message": "`image` must be set in `migrate` and `checks[].job` of an API",
    })
}

/// CEL: two routes `q` and `r` match the same requests.
const SAME_ADDRESS: &str =
    "q.path == r.path && (has(q.host) ? q.host : '') == (has(r.host) ? r.host : '')";

/// CEL rule for the routes of a component.
pub(crate) fn unique_paths() -> Value {
    json!([{
        "rule": format!("self.all(r, self.exists_one(q, {SAME_ADDRESS}))"),
        "message": "`path` must be unique among the routes of the component with the same `host`",
    }])
}

/// Lists of components in an application.
const COMPONENTS: [&str; 7] = [
    "databases",
    "caches",
    "brokers",
    "apis",
    "services",
    "workers",
    "jobs",
];
/// Lists of components that can be in `uses`.
const USABLE: [&str; 5] = ["databases", "caches", "brokers", "apis", "services"];

/// CEL rules for references between the components of an application.
pub(crate) fn application() -> Value {
    let rule = |field: &str, rule: String, message: &str| json!({"rule": rule, "fieldPath": format!(".{field}"), "message": message});
    let usable = USABLE.map(|list| has_named(list, "u.name")).join(" || ");
    let mut rules = json!([
        {
            "rule": unique_names(),
            "message": "`name` must be unique among all components of the application",
        },
        rule(
            "services",
            format!(
                "!has(self.services) || self.services.all(s, !has(s.uses) || s.uses.all(u, u.name != s.name && ({usable})))"
            ),
            "`uses[].name` must be the name of a database, a cache, a broker, an API or another service of this application",
        ),
        rule("services", no_shared_route("services", "services"), SHARED_ROUTE),
        rule("services", no_shared_route("services", "apis"), SHARED_ROUTE),
        rule("apis", no_shared_route("apis", "apis"), SHARED_ROUTE),
        rule(
            "apis",
            format!("!has(self.apis) || self.apis.all(a, {})", has_named("databases", "a.database")),
            "`database` must be the name of a database of this application",
        ),
        rule(
            "apis",
            format!(
                "!has(self.apis) || self.apis.all(a, !has(a.cache) || ({}))",
                has_named("caches", "a.cache")
            ),
            "`cache` must be the name of a cache of this application",
        ),
        rule(
            "jobs",
            format!("!has(self.jobs) || self.jobs.all(j, !has(j.uses) || j.uses.all(u, {usable}))"),
            "`uses[].name` must be the name of a database, a cache, a broker, an API or a service of this application",
        ),
    ]);
    if let Value::Array(rules) = &mut rules {
        rules.extend(of_workers(&usable).map(|(text, message)| rule("workers", text, message)));
        rules.extend(object_names());
    }
    rules
}

/// CEL rules for the references of the workers of an application, with their messages. `usable` checks
/// the entry `u` of `uses`.
fn of_workers(usable: &str) -> [(String, &'static str); 4] {
    let source = |engine: &str, is_of_engine: &str, list: &str, item: &str| {
        let source = format!("w.source.{engine}");
        let declares = format!(
            "has(b.{engine}) && has(b.{engine}.{list}) && b.{engine}.{list}.exists(q, q.name == {source}.{item})"
        );
        format!(
            "!has({source}) || (has(self.brokers) && self.brokers.exists(b, b.name == {source}.broker && (has(w.handler) ? {declares} : {is_of_engine})))"
        )
    };
    let handler = has_named("services", "w.handler.http.service");
    [
        (
            source("rabbitmq", "!has(b.kafka)", "queues", "queue"),
            "`source.rabbitmq` must name a broker of this application and a queue that is declared on it",
        ),
        (
            source("kafka", "has(b.kafka)", "topics", "topic"),
            "`source.kafka` must name a Kafka of this application and a topic that is declared on it",
        ),
        (
            format!("!has(w.handler) || ({handler})"),
            "`handler.http.service` must be the name of a service of this application",
        ),
        (
            format!("!has(w.uses) || w.uses.all(u, {usable})"),
            "`uses[].name` must be the name of a database, a cache, a broker, an API or a service of this application",
        ),
    ]
    .map(|(rule, message)| (format!("!has(self.workers) || self.workers.all(w, {rule})"), message))
}

/// CEL rules on an application: no two components need an object of the same kind and name.
fn object_names() -> [Value; 4] {
    let previews = "`name` must not be the name of another service with `-preview` after it: a new revision of that service answers under this name before it is promoted";
    let clash = previews_clash("self");
    [
        json!({
            "rule": format!("!{clash} || oldSelf.hasValue()"),
            "optionalOldSelf": true,
            "message": previews,
        }),
        // An application that was stored with such names can still be updated.
        json!({
            "rule": format!("!{clash} || {}", previews_clash("oldSelf")),
            "message": previews,
        }),
        json!({
            "rule": format!("!{}", nodes_clash()),
            "message": "`name` must not be the name of a database, a cache or a broker with `-nodes` after it: the nodes of that component answer under this name",
        }),
        json!({
            "rule": format!("!{}", cache_nodes_clash()),
            "message": "`name` of a database or a broker must not be the name of a cache with two numbers after it, such as `cache-0-1`: the nodes of the cache have such names",
        }),
    ]
}

/// CEL expression: a component has the same name as the preview Service of another component.
/// `application` is `self` or `oldSelf`.
fn previews_clash(application: &str) -> String {
    let taken = has_service(application, "s.name + '-preview'");
    let previewed = format!(
        "(has(s.release) && (has(s.release.promote) || has(s.release.preview) || has(s.release.checks)) || has({application}.release) && (has({application}.release.promote) || has({application}.release.preview)))"
    );
    any_component(
        application,
        "s",
        &format!("{previewed} && {taken}"),
        &["apis", "services"],
    )
}

/// CEL expression: a component has the name of the Service for the nodes of a data service.
fn nodes_clash() -> String {
    let taken = has_service("self", "s.name + '-nodes'");
    any_component("self", "s", &taken, &["databases", "caches", "brokers"])
}

/// CEL expression: a component has the name of the StatefulSet for a node of a cache.
fn cache_nodes_clash() -> String {
    let taken = "t.name.startsWith(s.name + '-') && t.name.substring(s.name.size()).matches('^-[0-9]+-[0-9]+$')";
    let taken = any_component("self", "t", taken, &["databases", "brokers"]);
    any_component("self", "s", &taken, &["caches"])
}

/// CEL expression: a component of this name has a Service of its own.
fn has_service(application: &str, name: &str) -> String {
    any_component(application, "t", &format!("t.name == {name}"), &USABLE)
}

/// CEL expression: `condition` is true for a component in one of these lists. `variable` is the
/// name of the component in the condition.
fn any_component(application: &str, variable: &str, condition: &str, lists: &[&str]) -> String {
    let lists: Vec<_> = lists
        .iter()
        .map(|list| {
            // An external database has only a binding, and no Services or StatefulSets.
            let own = match *list {
                "databases" => format!("!has({variable}.external) && "),
                _ => String::new(),
            };
            format!("has({application}.{list}) && {application}.{list}.exists({variable}, {own}{condition})")
        })
        .collect();
    format!("({})", lists.join(" || "))
}

/// Compares each pair of lists, because the API server cannot estimate the cost of a rule with a
/// combined list. Names within one list are unique already.
fn unique_names() -> String {
    let mut pairs = Vec::new();
    for (index, first) in COMPONENTS.iter().enumerate() {
        for second in &COMPONENTS[index + 1..] {
            pairs.push(format!(
                "(!has(self.{first}) || !has(self.{second}) || !self.{first}.exists(a, self.{second}.exists(b, a.name == b.name)))"
            ));
        }
    }
    pairs.join(" && ")
}

const SHARED_ROUTE: &str =
    "`routes[].path` must be unique among the routes of the application with the same `host`";

/// CEL rule: no component of `list` has a route with the same path and host as another component of
/// `other`. The API server limits the cost of each rule, so there is one for each pair of lists, and
/// two components of one list are compared only once.
fn no_shared_route(list: &str, other: &str) -> String {
    let is_compared = if list == other {
        "s.name < t.name && "
    } else {
        ""
    };
    format!(
        "!has(self.{list}) || !has(self.{other}) || !self.{list}.exists(s, has(s.routes) && \
         self.{other}.exists(t, {is_compared}has(t.routes) && \
         s.routes.exists(r, t.routes.exists(q, {SAME_ADDRESS}))))"
    )
}

fn has_named(list: &str, name: &str) -> String {
    format!("(has(self.{list}) && self.{list}.exists(t, t.name == {name}))")
}

/// CEL rule for a duration from `min` to `max`.
pub(crate) fn duration_between(min: &str, max: &str) -> Value {
    json!([{
        "rule": format!("duration(self) >= duration('{min}') && duration(self) <= duration('{max}')"),
        "message": format!("must be at least {min} and at most {max}"),
    }])
}

/// CEL rule for a quantity from `min` to `max`.
pub(crate) fn quantity_between(min: &str, max: &str) -> Value {
    json!([{
        "rule": format!(
            "quantity(string(self)).compareTo(quantity('{min}')) >= 0 && quantity(string(self)).compareTo(quantity('{max}')) <= 0"
        ),
        "message": format!("must be at least {min} and at most {max}"),
    }])
}

/// CEL rule for a field that cannot change. An absent field has the value `default`, a CEL
/// expression. `object` is the noun in the message.
pub(crate) fn immutable(field: &str, default: &str, object: &str) -> Value {
    json!({
        "rule": format!(
            "(has(self.{field}) ? self.{field} : {default}) == (has(oldSelf.{field}) ? oldSelf.{field} : {default})"
        ),
        "message": format!("`{field}` of an existing {object} cannot be changed; create another {object}"),
    })
}
