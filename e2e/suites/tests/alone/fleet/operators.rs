//! A namespace moves between two operators by its label, and its pods do not notice.
//!
//! Both operators use one account, so the audit log cannot tell them apart. Their metrics can: only the
//! operator that has the namespace reports its pods, and each counts its own writes.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Result, ensure};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt as _, api::ListParams};
use orlop_suites::{
    Cluster, OPERATOR_NAMESPACE, Operator, TestEnvironment, TestNamespace, WAIT_MAX, eventually,
    fixture, in_environment, observe_for, repository, with,
};
use serde_json::{Value, json};

use super::urgent::Urgent;

const SECOND: &str = "second";
/// The new operator waits 10 seconds for the previous one, and then makes its first passes.
const FIRST_PASSES_WITHIN: Duration = Duration::from_secs(12);

#[tokio::test]
async fn a_second_operator_takes_a_namespace_and_gives_it_back_when_it_is_removed() -> Result<()> {
    in_environment("moved", json!({}), async |environment| {
        let (namespace, application) = (&environment.namespace, fixture("one-service")?);
        let release = async |value: &str| {
            let variables = json!([{"name": "CHANGED", "value": value}]);
            let changed = with(application.clone(), "/spec/services/0/env", variables)?;
            namespace.start(&changed).await.map(drop)
        };
        release("first").await?;
        with_second_operator(environment, async |operators| {
            operators.move_to(Some(SECOND)).await?;
            operators.is_done_by_the_second(release("second")).await?;
            // The main operator has the Environment, and the second one its part in the namespace.
            environment.set(json!({"quota": {"pods": 20}})).await
        })
        .await?;
        // The label now names no operator.
        release("third").await?;
        // The Environment takes the label over, and removes it together with its field.
        for name in [Some("other"), None] {
            let settings = name.map_or_else(|| json!({}), |name| json!({"operator": name}));
            environment.set(settings).await?;
            let namespaces = Api::<Namespace>::all(namespace.cluster.client());
            let labelled = namespaces.get(namespace.name()).await?;
            let label = labelled.labels().get("orlop.dev/operator");
            ensure!(label.map(String::as_str) == name, "the label is {label:?}");
        }
        Ok(())
    })
    .await
}

#[tokio::test]
#[ignore = "takes minutes: cargo xtask soak fleet"]
async fn a_move_writes_nothing_and_the_new_operator_scales_workers_and_watches_a_failover()
-> Result<()> {
    in_environment("moved", json!({"network": "Open"}), async |environment| {
        let namespace = &environment.namespace;
        let urgent = Urgent::start(namespace).await?;
        with_second_operator(environment, async |operators| {
            for name in [Some(SECOND), None, Some(SECOND)] {
                namespace.settled().await?;
                let since = Timestamp::now();
                operators.move_to(name).await?;
                namespace.settled().await?;
                let writes = namespace.operator_writes(since).await?;
                ensure!(writes.is_empty(), "the move to {name:?} wrote {writes:#?}");
            }
            let work = Box::pin(urgent.is_done_during("moved"));
            operators.is_done_by_the_second(work).await
        })
        .await
    })
    .await
}

/// The two operators, and the namespace that moves between them.
struct Operators<'a> {
    namespace: &'a TestNamespace,
    main: Operator,
    second: Operator,
}

/// Runs `work` while the chart has a second operator.
async fn with_second_operator(
    environment: &TestEnvironment,
    work: impl AsyncFnOnce(&Operators<'_>) -> Result<()>,
) -> Result<()> {
    let namespace = &environment.namespace;
    let cluster = &namespace.cluster;
    let operators = Operators {
        namespace,
        main: Operator::of(cluster),
        second: Operator::additional(cluster, SECOND),
    };
    let done = async {
        install(cluster, &json!([{"name": SECOND}])).await?;
        operators.second.leads().await?;
        work(&operators).await
    };
    let done = done.await;
    done.and(install(cluster, &json!([])).await)
}

async fn install(cluster: &Cluster, additional: &Value) -> Result<()> {
    let chart = repository("charts/orlop").display().to_string();
    let arguments = [
        "upgrade",
        "orlop",
        &chart,
        "--namespace",
        OPERATOR_NAMESPACE,
        "--reuse-values",
        &format!("--set-json=operator.additional={additional}"),
        "--wait",
        "--timeout=4m",
    ];
    cluster.helm(&arguments).await?;
    Operator::of(cluster).leads().await
}

impl Operators<'_> {
    /// `None` removes the label.
    async fn move_to(&self, name: Option<&str>) -> Result<()> {
        let (namespace, pods) = (self.namespace.name(), self.pods().await?);
        let (label, from, to) = match name {
            Some(name) => (
                format!("orlop.dev/operator={name}"),
                &self.main,
                &self.second,
            ),
            None => ("orlop.dev/operator-".to_owned(), &self.second, &self.main),
        };
        let command = format!("label namespace {namespace} {label}");
        self.namespace.kubectl(&command).await?;
        let reported = async |operator: &Operator| -> Result<f64> {
            let metrics = operator.metrics().await?;
            Ok(metrics.sum_in("orlop_status_ready_replicas", namespace))
        };
        eventually(
            WAIT_MAX,
            "only the new operator has the objects",
            async || {
                let (old, new) = (reported(from).await?, reported(to).await?);
                ensure!(old < 1.0 && new >= 1.0, "they report {old} and {new} pods");
                Ok(())
            },
        )
        .await?;
        observe_for(FIRST_PASSES_WITHIN, "the first passes after the move").await;
        let now = self.pods().await?;
        ensure!(now == pods, "the pods {pods:?} have become {now:?}");
        Ok(())
    }

    /// The containers of each pod of Orlop that runs.
    async fn pods(&self) -> Result<BTreeMap<String, String>> {
        let running = ListParams::default().fields("status.phase=Running");
        self.namespace
            .containers(&running.labels("orlop.dev/owner"))
            .await
    }

    async fn is_done_by_the_second(&self, work: impl Future<Output = Result<()>>) -> Result<()> {
        let writes =
            async || -> Result<f64> { Ok(self.second.metrics().await?.sum("orlop_writes_total")) };
        let before = writes().await?;
        work.await?;
        ensure!(
            writes().await? > before,
            "the second operator wrote nothing"
        );
        let metrics = self.main.metrics().await?;
        let reported = metrics.sum_in("orlop_status_replicas", self.namespace.name());
        ensure!(reported < 1.0, "the main operator still has the objects");
        Ok(())
    }
}
