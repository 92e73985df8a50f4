//! Writes the status of an object, then its events.

use http::{HeaderValue, header::ACCEPT};
use jiff::Timestamp;
use k8s_openapi::{
    api::{core::v1::ObjectReference, events::v1::Event},
    apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta},
};
use kube::{
    Api, Client,
    api::{Patch, PatchParams, PostParams},
    core::{PartialObjectMeta, Request},
};
use orlop_crds::Reason;
use orlop_plan::{Notice, NoticeLevel};
use serde_json::json;

use crate::{
    api_error::WriteFailure,
    client::{CallError, call},
    controller::Context,
    error_chain::ErrorChain,
    key::ObjectKey,
    kinds::Primary,
    metrics::WriteLabels,
    release_metrics::record_releases,
};

/// The answer contains only the metadata.
const METADATA_ONLY: HeaderValue =
    HeaderValue::from_static("application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1");
/// Longest note of an event that the API server accepts.
const NOTE_BYTES: usize = 1024;

/// Result of writing a status.
#[derive(Debug)]
pub(crate) enum Reported {
    /// The object has this status already.
    Unchanged,
    /// The new resource version of the object, if it can be read.
    Written(Option<u64>),
    /// The object has changed since it was observed, or is deleted.
    Stale,
    Failed(CallError),
}

/// Writes the status if it differs. Its events and metrics follow only after a written status.
///
/// The write contains the observed resource version, so a replaced leader cannot overwrite a newer
/// status.
pub(crate) async fn report<K: Primary>(
    context: &Context,
    object: &K,
    status: &K::Status,
    notices: &[Notice],
    now: Timestamp,
) -> Reported {
    let Context {
        client, metrics, ..
    } = context;
    if object.status() == Some(status) {
        return Reported::Unchanged;
    }
    let applied = match call(apply_status(client, object, status)).await {
        Ok(applied) => applied,
        Err(error) => {
            publish(
                client,
                object,
                old_definition(&error).as_slice(),
                &context.identity,
            )
            .await;
            return match error.into() {
                WriteFailure::Conflict | WriteFailure::NotFound(_) | WriteFailure::Terminating => {
                    Reported::Stale
                }
                WriteFailure::Refused { error, .. } | WriteFailure::Unclear(error) => {
                    Reported::Failed(error)
                }
            };
        }
    };
    let version = applied.metadata.resource_version;
    let is_unchanged = version == object.meta().resource_version;
    let operation = if is_unchanged { "unchanged" } else { "status" };
    let labels = WriteLabels {
        kind: K::KIND.as_str(),
        operation,
    };
    metrics.writes.get_or_create(&labels).inc();
    publish(client, object, notices, &context.identity).await;
    record_releases::<K>(metrics, object.status(), status, now);
    Reported::Written(version.and_then(|version| version.parse().ok()))
}

/// The event for a status with a field that its definition lacks. The status itself cannot report that.
fn old_definition(error: &CallError) -> Option<Notice> {
    let CallError::Answered(answer) = error else {
        return None;
    };
    // The code of this answer is 500, so only its text tells it from a passing fault.
    answer.message.contains("field not declared in schema").then(|| Notice {
        level: NoticeLevel::Warning,
        reason: Reason::ApplyFailed,
        action: "Reconcile",
        message: format!(
            "the status cannot be written, so apply the CustomResourceDefinitions of the operator's version: {}",
            answer.message
        ),
    })
}

async fn apply_status<K: Primary>(
    client: &Client,
    object: &K,
    status: &K::Status,
) -> kube::Result<PartialObjectMeta<K>> {
    let (namespace, name) = (
        object.meta().namespace.as_deref(),
        ObjectKey::of(object.meta()).name,
    );
    let body = json!({
        "apiVersion": K::api_version(&()),
        "kind": K::kind(&()),
        "metadata": {
            "namespace": namespace,
            "name": name,
            "resourceVersion": object.meta().resource_version,
        },
        "status": status,
    });
    let parameters = PatchParams::apply(&format!("{}-status", K::FIELD_MANAGER)).force();
    let mut request = Request::new(K::url_path(&(), namespace))
        .patch_subresource("status", &name, &parameters, &Patch::Apply(body))
        .map_err(kube::Error::BuildRequest)?;
    request.headers_mut().insert(ACCEPT, METADATA_ONLY);
    client.request(request).await
}

/// Publishes events. A failure is only logged, since the status has the same content.
///
/// The recorder of kube-runtime is not used: within six minutes it repeats the first note of a
/// reason, so a second release would get the event of the first one.
async fn publish<K: Primary>(client: &Client, object: &K, notices: &[Notice], identity: &str) {
    // Kubernetes keeps the events of objects without a namespace in `default`.
    let namespace = object.meta().namespace.as_deref().unwrap_or("default");
    let api: Api<Event> = Api::namespaced(client.clone(), namespace);
    for notice in notices {
        let event = event(object.object_ref(&()), notice, identity, Timestamp::now());
        let created = call(api.create(&PostParams::default(), &event)).await;
        if let Err(error) = created
            && !error.is_terminating()
        {
            let reason = notice.reason.as_str();
            tracing::warn!(reason, error = %ErrorChain(&error), "failed to publish an event");
        }
    }
}

fn event(regarding: ObjectReference, notice: &Notice, identity: &str, now: Timestamp) -> Event {
    let level = match notice.level {
        NoticeLevel::Normal => "Normal",
        NoticeLevel::Warning => "Warning",
    };
    let name = regarding.name.as_deref().unwrap_or_default();
    Event {
        metadata: ObjectMeta {
            namespace: regarding.namespace.clone(),
            name: Some(format!("{name}.{:016x}", rand::random::<u64>())),
            ..ObjectMeta::default()
        },
        action: Some(notice.action.to_owned()),
        reason: Some(notice.reason.as_str().to_owned()),
        note: Some(shortened(&notice.message, NOTE_BYTES).to_owned()),
        type_: Some(level.to_owned()),
        event_time: Some(MicroTime(now)),
        regarding: Some(regarding),
        reporting_controller: Some("orlop.dev/operator".to_owned()),
        reporting_instance: Some(identity.to_owned()),
        ..Event::default()
    }
}

/// The beginning of a text, at most `bytes` long.
fn shortened(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}

#[cfg(test)]
mod tests {
    use orlop_crds::AppService;
    use orlop_plan::{Images, Settings};
    use serde_json::Value;

    use super::*;
    use crate::{
        fake_api_server::{Reply, Script, failure, metadata},
        metrics::Metrics,
    };

    fn service(status: &Value) -> AppService {
        serde_json::from_value(json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "AppService",
            "metadata": {"namespace": "test", "name": "web", "resourceVersion": "5"},
            "spec": {"image": "web:1", "port": 80},
            "status": status,
        }))
        .unwrap()
    }

    /// Reports the status `2/2` of a service with this recorded status.
    async fn report(recorded: &Value, replies: &[Reply]) -> (Reported, Script) {
        let script = Script::new(replies.iter().cloned());
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: Images::default(),
        };
        let identity = "test".to_owned();
        let context = Context::new(script.client(), settings, Metrics::new(), identity);
        let planned = service(&json!({"summary": "2/2"})).status.unwrap();
        let recorded = service(recorded);
        let reported = super::report(&context, &recorded, &planned, &[], Timestamp::now());
        (reported.await, script)
    }

    #[tokio::test]
    async fn an_unchanged_status_is_not_written() {
        let (reported, script) = report(&json!({"summary": "2/2"}), &[]).await;
        assert!(matches!(reported, Reported::Unchanged), "{reported:?}");
        assert_eq!(script.calls(), []);
    }

    #[tokio::test]
    async fn a_changed_status_is_written_over_the_observed_version() {
        let reply = metadata(&json!({"resourceVersion": "6"}));
        let (reported, script) = report(&json!({"summary": "1/2"}), &[reply]).await;
        assert!(
            matches!(reported, Reported::Written(Some(6))),
            "{reported:?}"
        );
        let call = script.calls().pop().unwrap();
        assert_eq!(
            call.line,
            "PATCH /apis/orlop.dev/v1alpha1/namespaces/test/appservices/web/status?\
             &force=true&fieldManager=orlop-appservice-status"
        );
        assert_eq!(call.body["metadata"]["resourceVersion"], "5");
        assert_eq!(call.body["status"], json!({"summary": "2/2"}));
        assert_eq!(call.body["spec"], Value::Null);
    }

    #[tokio::test]
    async fn the_status_of_a_changed_object_is_stale() {
        let (reported, _) = report(&json!({}), &[failure(409, "changed")]).await;
        assert!(matches!(reported, Reported::Stale), "{reported:?}");
    }

    #[tokio::test]
    async fn a_definition_that_lacks_a_field_of_the_status_is_reported_in_an_event() {
        let refusal = failure(500, ".status.summary: field not declared in schema");
        let (reported, script) = report(&json!({}), &[refusal, metadata(&json!({}))]).await;
        assert!(matches!(reported, Reported::Failed(_)), "{reported:?}");
        let note = script.calls().pop().unwrap().body["note"].to_string();
        assert!(
            note.contains("apply the CustomResourceDefinitions"),
            "{note}"
        );
    }

    #[test]
    fn notes_are_shortened_between_characters() {
        assert_eq!(shortened("aöb", 2), "a");
        assert_eq!(shortened("aöb", 3), "aö");
        assert_eq!(shortened("aöb", 9), "aöb");
    }
}
