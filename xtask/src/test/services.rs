//! The data services for the tests of the runtimes.
//!
//! The tests start PostgreSQL and Redis themselves, from Debian's packages. RabbitMQ is a BrokerTier in the
//! local Kubernetes, so it has the version that Orlop installs.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::edge_image;
use super::pool::{Job, Outcome};
use crate::cluster::{Layout, packages};
use crate::command::{output, output_with_input, run};
use crate::progress::Progress;
use crate::workspace;

const NEEDED: [(&str, &str); 2] = [("postgresql", "/usr/lib/postgresql"), packages::REDIS];
/// It has the prefix of the namespaces of live tests. The story of an operator at rest runs at the same
/// time, and ignores writes there.
const NAMESPACE: &str = "suite-runtimes";
const TIER: &str = "mq";
const KUBECTL_LIMIT: Duration = Duration::from_secs(30);
/// A broker needs 20 s on an idle machine.
const READY_SECS: u64 = 180;
/// For the end of the broker's pods.
const REMOVAL_LIMIT: Duration = Duration::from_mins(2);

/// Installs and starts the services, runs the jobs, and removes the broker.
pub(crate) fn with_services(
    mut jobs: Vec<Job>,
    run: impl FnOnce(Vec<Job>) -> Result<Vec<Outcome>>,
) -> Result<Vec<Outcome>> {
    let progress = Progress::new();
    packages::ensure(&NEEDED, progress)?;
    let layout = Layout::of_this_checkout();
    let edge = edge_image::unpack(&workspace::root())?;
    let broker = Broker::start(&layout, progress)?;
    for job in &mut jobs {
        job.variables
            .push(("ORLOP_TEST_EDGE".to_owned(), edge.clone().into()));
        let variables = broker.variables().into_iter();
        job.variables
            .extend(variables.map(|(name, value)| (name.to_owned(), value.into())));
    }
    let outcomes = run(jobs);
    broker.remove()?;
    outcomes
}

/// Variables with the shell commands by which a test restarts RabbitMQ, and raises and ends a memory
/// alarm.
pub(crate) fn disruptions_of_broker(layout: &Layout) -> Vec<(String, String)> {
    let kubectl = format!(
        "'{}' kubectl --kubeconfig='{}' --namespace={NAMESPACE}",
        layout.bin().join("cluster").display(),
        layout.kubeconfig().display()
    );
    let restart = format!(
        "{kubectl} delete pod {TIER}-0 --timeout={READY_SECS}s && \
         {kubectl} rollout status statefulset/{TIER} --timeout={READY_SECS}s"
    );
    // The image has no `rabbitmqctl`. This is the call of its `set_vm_memory_high_watermark`.
    let memory_limit = |fraction: &str| {
        format!(
            "{kubectl} exec {TIER}-0 -- erl -noshell -name alarm@127.0.0.1 -dist_listen false -eval '\
             Node = list_to_atom(os:getenv(\"RABBITMQ_NODENAME\")), \
             erlang:set_cookie(Node, list_to_atom(os:getenv(\"RABBITMQ_ERLANG_COOKIE\"))), \
             ok = erpc:call(Node, vm_memory_monitor, set_vm_memory_high_watermark, [{fraction}], 60000), \
             halt().'"
        )
    };
    [
        ("RESTART", restart),
        ("RAISE_ALARM", memory_limit("0.001")),
        ("END_ALARM", memory_limit("0.6")),
    ]
    .map(|(name, command)| (format!("ORLOP_TEST_RABBITMQ_{name}"), command))
    .into()
}

/// A RabbitMQ for tests.
struct Broker<'a> {
    layout: &'a Layout,
    host: String,
    password: String,
}

impl<'a> Broker<'a> {
    fn start(layout: &'a Layout, progress: Progress) -> Result<Self> {
        let mut broker = Self {
            layout,
            host: String::new(),
            password: String::new(),
        };
        progress.step("start RabbitMQ for the tests", || {
            let objects = objects().to_string();
            let mut apply = broker.kubectl(&["apply", "--server-side", "--filename=-"]);
            output_with_input(&mut apply, &objects, KUBECTL_LIMIT)?;
            let timeout = format!("--timeout={READY_SECS}s");
            let target = format!("brokertier/{TIER}");
            let wait = ["wait", "--for=condition=Ready", &timeout, &target];
            let limit = Duration::from_secs(READY_SECS) + KUBECTL_LIMIT;
            run(&mut broker.kubectl(&wait), limit)
        })?;
        broker.host = broker.read("service", TIER, "{{.spec.clusterIP}}")?;
        let password = "{{index .data \"admin-password\" | base64decode}}";
        broker.password = broker.read("secret", &format!("{TIER}-auth"), password)?;
        Ok(broker)
    }

    /// The variables from which the tests read the address and the password.
    fn variables(&self) -> [(&'static str, String); 3] {
        let Self {
            layout,
            host,
            password,
        } = self;
        [
            (
                "ORLOP_KUBECONFIG",
                layout.kubeconfig().display().to_string(),
            ),
            ("ORLOP_TEST_RABBITMQ", format!("{host} {password}")),
            (
                "ORLOP_TEST_AMQP_URL",
                format!("amqp://orlop-admin:{password}@{host}:5672/orlop"),
            ),
        ]
    }

    fn remove(self) -> Result<()> {
        let mut kubectl = self.layout.kubectl();
        kubectl.args(["delete", "namespace", NAMESPACE, "--ignore-not-found"]);
        run(&mut kubectl, REMOVAL_LIMIT)
    }

    fn read(&self, kind: &str, name: &str, template: &str) -> Result<String> {
        let template = format!("--output=go-template={template}");
        let text = output(
            &mut self.kubectl(&["get", kind, name, &template]),
            KUBECTL_LIMIT,
        )
        .with_context(|| format!("failed to read {kind} {name} of the broker"))?;
        ensure!(
            !text.is_empty(),
            "{kind} {name} of the broker has no value yet"
        );
        Ok(text)
    }

    fn kubectl(&self, words: &[&str]) -> Command {
        let mut kubectl = self.layout.kubectl();
        kubectl.args(["--namespace", NAMESPACE]).args(words);
        kubectl
    }
}

fn objects() -> serde_json::Value {
    json!({"apiVersion": "v1", "kind": "List", "items": [
        {
            "apiVersion": "v1",
            "kind": "Namespace",
            "metadata": {
                "name": NAMESPACE,
                "labels": {"pod-security.kubernetes.io/enforce": "restricted"},
            },
        },
        {
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "BrokerTier",
            "metadata": {"name": TIER, "namespace": NAMESPACE},
            "spec": {"deletion": "Delete", "rabbitmq": {"storage": "512Mi"}},
        },
    ]})
}
