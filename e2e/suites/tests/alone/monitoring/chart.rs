//! Monitors, alerts and dashboards of the chart, in the form that Prometheus reads.
//!
//! The local cluster has no Prometheus operator. This module converts the monitors as that operator
//! does, and rejects fields that it does not convert.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use orlop_suites::{Cluster, OPERATOR_NAMESPACE};
use serde::Deserialize;
use serde_json::{Value, json};

use super::discovery::{PODS_FILE, SERVICES_FILE, meta};

pub(super) struct Chart {
    objects: Vec<Value>,
}

/// One query of a panel.
pub(super) struct PanelQuery {
    /// Dashboard and title.
    pub(super) panel: String,
    pub(super) expression: String,
}

impl Chart {
    /// Renders the chart with all monitoring objects. `settings` are arguments of `--set-json`.
    pub(super) async fn render(cluster: &Cluster, settings: &[String]) -> Result<Self> {
        let chart = orlop_suites::repository("charts/orlop");
        let chart = chart.display().to_string();
        let mut arguments = vec!["template", "orlop", &chart, "-n", OPERATOR_NAMESPACE];
        arguments.extend(["--kube-version=1.36.0", "--set=crds.enabled=false"]);
        arguments.extend([
            "--set=metrics.serviceMonitor.enabled=true,metrics.podMonitor.enabled=true",
            "--set=metrics.prometheusRule.enabled=true,metrics.dashboards.enabled=true",
        ]);
        for setting in settings {
            arguments.extend(["--set-json", setting]);
        }
        let objects = serde_saphyr::from_multiple(&cluster.helm(&arguments).await?)?;
        Ok(Self { objects })
    }

    /// Content of a rule file.
    pub(super) fn rules(&self) -> Result<&Value> {
        let rule = self.of_kind("PrometheusRule").next();
        Ok(&rule.context("the chart has no PrometheusRule")?["spec"])
    }

    pub(super) fn scrape_configs(&self) -> Result<Vec<Value>> {
        let mut configs = Vec::new();
        for (kind, role, file) in [
            ("ServiceMonitor", Role::Service, SERVICES_FILE),
            ("PodMonitor", Role::Pod, PODS_FILE),
        ] {
            for object in self.of_kind(kind) {
                let name = &object["metadata"]["name"];
                let monitor = Monitor::deserialize(&object["spec"]);
                let monitor =
                    monitor.with_context(|| format!("failed to convert {kind} {name}"))?;
                for endpoint in &monitor.endpoints {
                    configs.push(json!({
                        "job_name": format!("{kind}/{}", configs.len()),
                        "scrape_interval": endpoint.interval,
                        "metrics_path": endpoint.path.as_deref().unwrap_or("/metrics"),
                        "params": endpoint.params,
                        "honor_labels": endpoint.honor_labels,
                        "file_sd_configs": [{"files": [file]}],
                        "relabel_configs": monitor.relabelings(role, endpoint),
                    }));
                }
            }
        }
        Ok(configs)
    }

    pub(super) fn panel_queries(&self) -> Result<Vec<PanelQuery>> {
        let map = self.of_kind("ConfigMap").next();
        let map = map.context("the chart has no dashboards")?;
        let mut queries = Vec::new();
        for (file, text) in BTreeMap::<String, String>::deserialize(&map["data"])? {
            let dashboard: Dashboard = serde_json::from_str(&text)?;
            for Panel { title, targets } in dashboard.panels {
                queries.extend(targets.into_iter().map(|target| PanelQuery {
                    panel: format!("{file}: {title}"),
                    expression: target.expr,
                }));
            }
        }
        Ok(queries)
    }

    fn of_kind(&self, kind: &'static str) -> impl Iterator<Item = &Value> {
        self.objects.iter().filter(move |it| it["kind"] == kind)
    }
}

#[derive(Deserialize)]
struct Dashboard {
    panels: Vec<Panel>,
}

#[derive(Deserialize)]
struct Panel {
    title: String,
    #[serde(default)]
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    expr: String,
}

/// What a monitor selects.
#[derive(Clone, Copy)]
enum Role {
    Service,
    Pod,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Monitor {
    namespace_selector: Option<Namespaces>,
    selector: Selector,
    #[serde(alias = "podMetricsEndpoints")]
    endpoints: Vec<Endpoint>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Namespaces {
    match_names: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Selector {
    match_labels: BTreeMap<String, String>,
    #[serde(default)]
    match_expressions: Vec<Expression>,
}

#[derive(Deserialize)]
#[serde(tag = "operator", deny_unknown_fields)]
enum Expression {
    DoesNotExist { key: String },
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Endpoint {
    port: String,
    interval: String,
    path: Option<String>,
    #[serde(default)]
    params: BTreeMap<String, Vec<String>>,
    #[serde(default)]
    honor_labels: bool,
    #[serde(default)]
    relabelings: Vec<BTreeMap<String, Value>>,
}

impl Monitor {
    fn relabelings(&self, role: Role, endpoint: &Endpoint) -> Vec<Value> {
        let (object, port) = match role {
            Role::Service => ("service", "endpoint_port_name"),
            Role::Pod => ("pod", "pod_container_port_name"),
        };
        let namespaces = match &self.namespace_selector {
            Some(selector) => selector.match_names.join("|"),
            None => OPERATOR_NAMESPACE.to_owned(),
        };
        let source = |name: &str| [meta(name)];
        let filter = |action: &str, name: &str, regex: &str| json!({"action": action, "source_labels": source(name), "regex": regex});
        let copy = |name, target| json!({"source_labels": source(name), "target_label": target});
        let mut rules = vec![
            filter("keep", "namespace", &namespaces),
            filter("drop", "pod_phase", "Failed|Succeeded"),
            filter("keep", port, &endpoint.port),
            copy("namespace", "namespace"),
            copy("pod_name", "pod"),
            copy("pod_container_name", "container"),
        ];
        if let Role::Service = role {
            rules.extend([copy("service_name", "service"), copy("service_name", "job")]);
        }
        for (key, value) in &self.selector.match_labels {
            rules.push(filter("keep", &format!("{object}_label_{key}"), value));
        }
        for Expression::DoesNotExist { key } in &self.selector.match_expressions {
            let is_present = format!("{object}_labelpresent_{key}");
            rules.push(filter("drop", &is_present, "true"));
        }
        for relabeling in &endpoint.relabelings {
            let fields = relabeling.iter();
            let fields =
                fields.map(|(name, value)| (name.replace("Label", "_label"), value.clone()));
            rules.push(fields.collect());
        }
        rules
    }
}
