//! Monitors, alerts and dashboards. `cargo xtask soak monitoring` runs them with Prometheus.

use std::{collections::BTreeSet, fs};

use serde_json::{Value, json};

use super::{chart, objects, of_kind, rendered, repository};

const ENABLED: [&str; 4] = [
    "metrics.serviceMonitor.enabled=true",
    "metrics.podMonitor.enabled=true",
    "metrics.prometheusRule.enabled=true",
    "metrics.dashboards.enabled=true",
];

/// Files that register or read metrics, and the prefixes that they add to the names.
const SOURCES: [(&str, &[&str]); 19] = [
    (
        "operator/controller/src/metrics.rs",
        &["", "controller_runtime_", "workqueue_"],
    ),
    ("operator/controller/src/gauges.rs", &[""]),
    ("operator/controller/src/gauges/pools.rs", &[""]),
    ("operator/controller/src/gauges/status.rs", &[""]),
    (
        "operator/controller/src/protocols/rabbitmq/metrics.rs",
        &["rabbitmq_detailed_"],
    ),
    (
        "operator/controller/src/protocols/mongodb/statistics.rs",
        &["orlop_mongodb_"],
    ),
    (
        "operator/controller/src/protocols/postgres.rs",
        &["orlop_postgres_"],
    ),
    (
        "operator/controller/src/protocols/valkey/statistics.rs",
        &["orlop_valkey_"],
    ),
    ("operator/controller/src/statistics.rs", &[""]),
    ("runtime-services/agent/src/metrics.rs", &[""]),
    ("runtime-services/api/src/metrics.rs", &[""]),
    ("runtime-services/api/src/store/servers.rs", &[""]),
    ("runtime-services/api/src/cache/metrics.rs", &[""]),
    ("runtime-services/api/src/events/metrics.rs", &[""]),
    ("runtime-services/edge-metrics/src/errors.rs", &[""]),
    ("runtime-services/postgres/src/metrics.rs", &[""]),
    ("runtime-services/telemetry/src/build.rs", &[""]),
    ("runtime-services/telemetry/src/process.rs", &[""]),
    ("runtime-services/worker/src/stats.rs", &["orlop_worker_"]),
];

fn with_monitoring(settings: &[&str]) -> Vec<Value> {
    objects(&[settings, &ENABLED, &["crds.enabled=false"]].concat())
}

fn alerts(objects: &[Value]) -> &[Value] {
    let rule = of_kind(objects, "PrometheusRule")[0];
    rule["spec"]["groups"][0]["rules"].as_array().unwrap()
}

fn dashboards(objects: &[Value]) -> Vec<Value> {
    let files = of_kind(objects, "ConfigMap")[0]["data"]
        .as_object()
        .unwrap();
    let parse = |text: &Value| serde_json::from_str(text.as_str().unwrap()).unwrap();
    files.values().map(parse).collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap()
}

/// Names before a label selector. All queries of the chart have selectors.
fn metrics(query: &str) -> impl Iterator<Item = &str> {
    let is_separator = |it: char| !it.is_ascii_alphanumeric() && it != '_';
    let selectors = query.match_indices('{');
    selectors.map(move |(at, _)| query[..at].rsplit(is_separator).next().unwrap())
}

/// Whether a source contains the name, apart from the unit and the type that the library appends.
fn exists(metric: &str) -> bool {
    fn without<'a>(name: &'a str, suffixes: &[&str]) -> &'a str {
        let mut shorter = suffixes.iter().filter_map(|it| name.strip_suffix(it));
        shorter.next().unwrap_or(name)
    }
    let family = without(metric, &["_total", "_bucket", "_sum", "_count"]);
    let names = [metric, family, without(family, &["_seconds", "_bytes"])];
    SOURCES.iter().any(|(file, prefixes)| {
        // The operator builds the name of `orlop_postgres_up` from that of the server.
        let server = metric
            .split('_')
            .nth(1)
            .filter(|it| ["mongodb", "postgres"].contains(it));
        let source = read(file).replace("{server}", server.unwrap_or_default());
        let code = source.split("#[cfg(test)]").next().unwrap();
        let is_named = |prefix: &&str| {
            let mut names = names.iter().filter_map(|name| name.strip_prefix(prefix));
            names.any(|name| code.contains(&format!("\"{name}\"")))
        };
        prefixes.iter().any(is_named)
    })
}

#[test]
fn every_metric_of_a_panel_or_an_alert_exists_and_is_documented() {
    let objects = with_monitoring(&[]);
    let dashboards = dashboards(&objects);
    assert_eq!(dashboards.len(), 3);
    let panels = dashboards.iter().flat_map(|it| items(&it["panels"]));
    let targets = panels.flat_map(|panel| items(&panel["targets"]));
    let mut used = BTreeSet::new();
    for query in targets.chain(alerts(&objects)) {
        let query = query["expr"].as_str().unwrap();
        assert!(metrics(query).count() > 0, "{query} has no selector");
        used.extend(metrics(query));
    }
    // Prometheus adds this metric.
    assert!(used.remove("up"));
    let manual = read("docs/guides/monitoring.md");
    for metric in used {
        assert!(exists(metric), "no program has the metric {metric}");
        let histogram = ["_bucket", "_sum", "_count"].map(|it| metric.strip_suffix(it));
        let name = histogram.into_iter().flatten().next().unwrap_or(metric);
        assert!(manual.contains(&format!("`{name}`")), "{name}");
    }
    assert!(!exists("orlop_worker_job_total"));
}

#[test]
fn every_alert_has_a_runbook_and_every_runbook_an_alert() {
    let url = r#"metrics.prometheusRule.runbookUrl="https://docs.example/alerts""#;
    let objects = with_monitoring(&[url]);
    let mut names = Vec::new();
    for alert in alerts(&objects) {
        let name = alert["alert"].as_str().unwrap();
        let link = format!("https://docs.example/alerts#{}", name.to_lowercase());
        assert_eq!(alert["annotations"]["runbook_url"], link);
        assert!(alert["labels"]["severity"].is_string(), "{name}");
        assert!(!alert.to_string().contains("${"), "{alert}");
        names.push(name);
    }
    let manual = read("docs/alerts.md");
    let runbooks = manual.lines().filter_map(|line| line.strip_prefix("## "));
    assert_eq!(names, runbooks.collect::<Vec<_>>());
}

#[test]
fn helm_does_not_change_the_dashboards_and_they_name_no_data_source() {
    for dashboard in dashboards(&with_monitoring(&[])) {
        let file = format!(
            "files/dashboards/{}.json",
            dashboard["uid"].as_str().unwrap()
        );
        let written = fs::read_to_string(chart().join(file)).unwrap();
        assert_eq!(dashboard, serde_json::from_str::<Value>(&written).unwrap());
        assert_eq!(dashboard["templating"]["list"][0]["name"], "datasource");
        for panel in items(&dashboard["panels"]).filter(|it| it["type"] != "row") {
            assert_eq!(panel["datasource"]["uid"], "${datasource}", "{panel}");
        }
    }
}

#[test]
fn monitors_and_alerts_cover_the_watched_namespaces() {
    let objects = with_monitoring(&[r#"operator.watchNamespaces=["bay","1"]"#]);
    let monitors = of_kind(&objects, "PodMonitor");
    assert_eq!(monitors.len(), 7);
    for monitor in monitors {
        let namespaces = &monitor["spec"]["namespaceSelector"];
        assert_eq!(*namespaces, json!({"matchNames": ["bay", "1"]}));
    }
    for alert in alerts(&objects) {
        let query = alert["expr"].as_str().unwrap();
        let is_of_operator = query.contains(r#"job="orlop-operator-metrics""#);
        let watched = query.matches(r#"namespace=~"bay|1""#).count();
        assert!(
            is_of_operator || watched == metrics(query).count(),
            "{query}"
        );
    }
}

#[test]
fn alerts_cover_each_additional_operator() {
    let objects = with_monitoring(&[r#"operator.additional=[{"name":"second"}]"#]);
    let queries = alerts(&objects)
        .iter()
        .map(|alert| alert["expr"].as_str().unwrap());
    for query in queries {
        let of_main = query.matches("orlop-operator-metrics").count();
        let of_second = query.matches("orlop-operator-second-metrics").count();
        assert_eq!(of_main, of_second, "{query}");
    }
    let down = alerts(&objects)[0]["expr"].as_str().unwrap();
    assert_eq!(down.matches("absent(").count(), 2, "{down}");
}

#[test]
fn a_rate_contains_four_scrapes_and_its_alert_waits_longer() {
    let objects = with_monitoring(&[r#"metrics.podMonitor.interval="2m""#]);
    let has_rate = |alert: &&Value| alert["expr"].as_str().unwrap().contains("rate(");
    let with_rates: Vec<_> = alerts(&objects).iter().filter(has_rate).collect();
    assert!(!with_rates.is_empty());
    for alert in with_rates {
        assert!(
            alert["expr"].as_str().unwrap().contains("[480s]"),
            "{alert}"
        );
        assert_eq!(alert["for"], "720s");
    }
}

#[test]
fn a_disabled_alert_is_left_out() {
    let has_it = |objects: &[Value]| {
        alerts(objects)
            .iter()
            .any(|it| it["alert"] == "OrlopApiSlow")
    };
    assert!(has_it(&with_monitoring(&[])));
    let disabled = r#"metrics.prometheusRule.disabled=["OrlopApiSlow"]"#;
    assert!(!has_it(&with_monitoring(&[disabled])));
}

#[test]
fn settings_with_which_alerts_cannot_work_are_named() {
    for (setting, named) in [
        ("podMonitor.enabled=false", "set metrics.podMonitor.enabled"),
        (
            r#"prometheusRule.disabled=["Slow"]"#,
            "unknown alerts: Slow",
        ),
        ("prometheusRule.latencySeconds=10", "latencySeconds"),
        // As after `helm upgrade --reuse-values` from a chart without this value.
        (
            "prometheusRule.forSeconds=null",
            "--reset-then-reuse-values",
        ),
    ] {
        let setting = format!("metrics.{setting}");
        let refusal = rendered(&[&ENABLED[..], &[setting.as_str()]].concat()).expect_err(&setting);
        assert!(refusal.contains(named), "{setting}: {refusal}");
    }
}
