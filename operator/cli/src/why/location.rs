//! Finds the line of the manifest that causes a problem.

use orlop_crds::{Fix, Remedy};
use serde_json::Value;

use super::Problem;
use crate::{
    manifest::{Source, is_other},
    report::Report,
};

/// Returns file, line and field. `None` if the file does not contain the object, or the fix is in another.
pub(super) fn find(source: &Source, report: &Report, problem: &Problem) -> Option<String> {
    let (document, value) = source
        .documents
        .iter()
        .map(|document| (document, document.to_value()))
        .filter(|(_, value)| !is_other(value))
        .filter(|(_, value)| {
            value["kind"] == report.kind && value["metadata"]["name"] == report.name.as_str()
        })
        // A file can have the same application for several namespaces.
        .min_by_key(|(_, value)| value["metadata"]["namespace"] != report.namespace.as_str())?;
    // A Backup can have its fix in a DatabaseTier, whose fields are not in this document.
    let own = format!("{}/{}", report.kind, report.name);
    let is_other_object =
        |remedy: &Remedy| remedy.object.as_ref().is_some_and(|object| *object != own);
    let remedy = problem.remedy.as_ref();
    if report.kind != "AppPlatform" && remedy.is_some_and(is_other_object) {
        return None;
    }
    let path = section(&value["spec"], report, problem);
    let is_declared = |field: &String| value.pointer(&pointer(field)).is_some();
    let named = remedy.and_then(|remedy| remedy.field.as_ref());
    let field = named.and_then(|field| Some(format!("{path}{}", field.strip_prefix("spec")?)));
    // An earlier operator names no field.
    let usual = report.known_reason().filter(|_| remedy.is_none());
    let usual = usual.and_then(|reason| Fix::from(reason).remedy.field);
    let usual = usual.map(|setting| format!("{path}.{setting}"));
    let job = job(&problem.object).map(|field| format!("{path}{field}"));
    // A missing Secret or a refused image: the line that names it.
    let name = remedy.and_then(|remedy| remedy.value.as_ref());
    let find =
        |below: &str| document.find_text(below, &|text| name.is_some_and(|name| name == text));
    let reference = field.as_deref().and_then(find).or_else(|| find(&path));
    let field = reference
        .or(job.filter(is_declared))
        .or(field)
        .or(usual.filter(is_declared))
        .unwrap_or(path);
    Some(format!(
        "{}:{} ({field})",
        source.name,
        document.line(&field)
    ))
}

/// The part of the manifest that has the fields of the fix: a component of an application, or the whole spec.
fn section(spec: &Value, report: &Report, problem: &Problem) -> String {
    let remedy = problem
        .remedy
        .as_ref()
        .filter(|remedy| remedy.field.is_some());
    let owner = remedy.and_then(|remedy| remedy.object.as_ref()?.split_once('/'));
    let path = match (report.kind, owner) {
        ("AppPlatform", Some(("AppPlatform", _))) => None,
        ("AppPlatform", Some((_, name))) => {
            let name = name.strip_prefix(&format!("{}-", report.name));
            name.and_then(|name| component(spec, name))
        }
        ("AppPlatform", None) if problem.component == "edge" => Some("spec.edge".to_owned()),
        ("AppPlatform", None) => component(spec, &problem.component)
            .or_else(|| (problem.component == "secrets").then(|| "spec.secrets".to_owned())),
        _ => None,
    };
    path.unwrap_or_else(|| "spec".to_owned())
}

/// `/spec/services/0` for `spec.services[0]`.
fn pointer(path: &str) -> String {
    format!("/{}", path.replace(['.', '['], "/").replace(']', ""))
}

/// Returns the field that declares a Job. `object` is `Kind/name`.
fn job(object: &str) -> Option<&'static str> {
    let name = object.strip_prefix("Job/")?;
    Some(if name.ends_with("-migrate") {
        ".release.migrate"
    } else {
        ".release.checks"
    })
}

/// Returns the path of a component of an application.
fn component(spec: &Value, name: &str) -> Option<String> {
    const LISTS: [&str; 7] = [
        "databases",
        "caches",
        "brokers",
        "apis",
        "services",
        "workers",
        "jobs",
    ];
    LISTS.into_iter().find_map(|list| {
        let mut components = spec[list].as_array()?.iter();
        let index = components.position(|component| component["name"] == name)?;
        Some(format!("spec.{list}[{index}]"))
    })
}
