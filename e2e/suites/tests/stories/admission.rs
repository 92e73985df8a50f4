//! An admission policy that changes a field which the operator sets.

use anyhow::{Result, ensure};
use k8s_openapi::api::{
    apps::v1::{Deployment, StatefulSet},
    core::v1::{Namespace, PodTemplateSpec},
};
use kube::{
    Api, ResourceExt as _,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams},
};
use orlop_suites::{TestNamespace, WAIT_MAX, eventually, fixture, in_namespace, ready_object};
use serde_json::{Value, json};

/// Request of CPU that the policy sets. No container of Orlop has it by default.
const CPU: &str = "17m";
const EDGE: &str = "admitted-edge";

#[tokio::test]
async fn an_application_is_ready_and_edits_are_restored_under_a_mutating_policy() -> Result<()> {
    in_namespace("admission", async |namespace| {
        create_policy(namespace).await?;
        let platform = fixture("admitted")?;
        namespace.start(&platform).await?;

        let deployments = namespace.api::<Deployment>();
        let template = async || anyhow::Ok(deployments.get(EDGE).await?.spec.map(|it| it.template));
        let edge = template().await?;
        ensure_changed(edge.as_ref())?;
        let sets = namespace.api::<StatefulSet>();
        let node = sets.get("admitted-cache-0-0").await?.spec;
        ensure_changed(node.map(|spec| spec.template).as_ref())?;

        let edit = json!({"spec": {"template": {"spec": {"terminationGracePeriodSeconds": 7}}}});
        let edit = Patch::Merge(edit);
        deployments
            .patch(EDGE, &PatchParams::default(), &edit)
            .await?;
        eventually(WAIT_MAX, "the edit is restored", async || {
            let now = template().await?;
            ensure!(now == edge, "the pods have the template {now:?}");
            Ok(())
        })
        .await?;
        ready_object(namespace, &platform, WAIT_MAX).await?;
        namespace.settled().await
    })
    .await
}

/// Creates a policy for this namespace only, and waits until it is in effect. Kubernetes deletes it
/// with the namespace.
async fn create_policy(namespace: &TestNamespace) -> Result<()> {
    let name = namespace.name();
    let owner = Api::<Namespace>::all(namespace.client()).get(name).await?;
    let owner = json!({"apiVersion": "v1", "kind": "Namespace", "name": name, "uid": owner.uid()});
    let selector = json!({"matchLabels": {"kubernetes.io/metadata.name": name}});
    let patch = format!(
        "[JSONPatch{{op: 'add', value: '{CPU}', \
         path: '/spec/template/spec/containers/0/resources/requests/cpu'}}]"
    );
    let policy = json!({
        "matchConstraints": {
            "namespaceSelector": selector,
            "resourceRules": [{
                "apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"],
                "resources": ["deployments", "statefulsets"],
            }],
        },
        "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}],
    });
    let binding = json!({"policyName": name, "matchResources": {"namespaceSelector": selector}});
    for (kind, spec) in [
        ("MutatingAdmissionPolicy", policy),
        ("MutatingAdmissionPolicyBinding", binding),
    ] {
        let kind = GroupVersionKind::gvk("admissionregistration.k8s.io", "v1", kind);
        let resource = ApiResource::from_gvk(&kind);
        let mut object = DynamicObject::new(name, &resource).data(json!({"spec": spec}));
        object.metadata.owner_references = Some(vec![serde_json::from_value(owner.clone())?]);
        let api = Api::<DynamicObject>::all_with(namespace.client(), &resource);
        api.create(&PostParams::default(), &object).await?;
    }
    let dry_run = PostParams {
        dry_run: true,
        ..PostParams::default()
    };
    let trial: Deployment = serde_json::from_value(trial_deployment())?;
    eventually(WAIT_MAX, "the policy is in effect", async || {
        let stored = namespace
            .api::<Deployment>()
            .create(&dry_run, &trial)
            .await?;
        ensure_changed(stored.spec.map(|spec| spec.template).as_ref())
    })
    .await
}

fn trial_deployment() -> Value {
    let labels = json!({"app": "trial"});
    let resources = json!({"requests": {"cpu": "1m"}});
    let container = json!({"name": "main", "image": "trial", "resources": resources});
    json!({
        "metadata": {"name": "trial"},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
        },
    })
}

fn ensure_changed(template: Option<&PodTemplateSpec>) -> Result<()> {
    let cpu = &json!(template)["spec"]["containers"][0]["resources"]["requests"]["cpu"];
    ensure!(cpu == CPU, "the container requests {cpu}");
    Ok(())
}
