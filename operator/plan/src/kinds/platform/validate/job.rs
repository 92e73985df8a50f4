//! Validation of the jobs.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_crds::app_platform::{JobComponent, JobRun};
use serde_json::Value;

use crate::{
    Invalid, names,
    program::{self, revision::Revision, volumes},
};

/// A validated job of an application.
#[derive(Clone, Debug)]
pub(crate) struct ValidatedJob {
    /// Name of its CronJob, and the first part of the names of its Jobs.
    pub(crate) name: String,
    /// Hash of the settings for which the job runs again if it has no schedule.
    pub(crate) revision: Revision,
    pub(crate) declared: JobComponent,
    /// Request for a run by hand, if it names the present spec of the application.
    pub(crate) request: Option<String>,
}

/// `application`, `metadata`: name and metadata of the application.
pub(super) fn validate(
    declared: &JobComponent,
    application: &str,
    metadata: &ObjectMeta,
) -> Result<ValidatedJob, Invalid> {
    let field = format!("jobs[{}]", declared.name);
    program::check((&declared.program, &declared.extensions), &declared.name, 1).map_err(
        |refused| {
            let within = refused.field.trim_start_matches("spec.");
            Invalid::in_spec(&format!("{field}.{within}"), &refused.message)
        },
    )?;
    let revision =
        revision(declared).map_err(|error| Invalid::in_spec(&field, &error.to_string()))?;
    let annotations = metadata.annotations.as_ref();
    let request = annotations.and_then(|all| all.get(&JobRun::request_annotation(&declared.name)));
    let request = request.filter(|text| {
        text.starts_with(&JobRun::request_prefix(metadata))
            && text.len() <= JobRun::REQUEST_CHARS_MAX
    });
    Ok(ValidatedJob {
        name: names::of_component(application, &declared.name),
        request: request.cloned(),
        revision,
        declared: declared.clone(),
    })
}

/// # Errors
/// None in practice: a spec is made of maps with string keys.
fn revision(declared: &JobComponent) -> Result<Revision, serde_json::Error> {
    let mut spec = serde_json::to_value(declared)?;
    if let Value::Object(fields) = &mut spec {
        for field in [
            "concurrencyPolicy",
            "egress",
            "history",
            "migratedBy",
            "startingDeadline",
            "suspend",
            "timeZone",
        ] {
            fields.remove(field);
        }
        volumes::remove_sizes(fields);
    }
    Ok(Revision::of_value(&spec))
}
