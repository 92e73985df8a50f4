//! Finds the line of the manifest that causes a problem.

use orlop_crds::Reason;
use serde_json::Value;

use super::Problem;
use crate::{
    manifest::{Source, is_other},
    report::Report,
};

/// Returns file, line and field. `None` if the file does not contain the object.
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
    let spec = &value["spec"];
    let reason = report.known_reason();
    let path = match report.kind {
        "AppPlatform" if reason == Some(Reason::RuleBroken) => {
            first_component(spec, &report.name, &problem.text).unwrap_or("spec".to_owned())
        }
        "AppPlatform" => component(spec, &problem.component).unwrap_or("spec.edge".to_owned()),
        _ => "spec".to_owned(),
    };
    let pointer = format!("/{}", path.replace(['.', '['], "/").replace(']', ""));
    let declared = value.pointer(&pointer).unwrap_or(spec);
    // A missing Secret or ConfigMap, or a refused image: the line that names it.
    let reference = document
        .find_text(&path, &|name| is_quoted(&problem.text, name))
        .filter(|_| matches!(reason, Some(Reason::ConfigMissing | Reason::RuleBroken)));
    let job = job(&problem.object).filter(|_| declared.pointer("/release").is_some());
    let field = reference.unwrap_or_else(|| {
        let field = job.map_or_else(|| field(declared, reason, &problem.text), str::to_owned);
        format!("{path}{field}")
    });
    Some(format!(
        "{}:{} ({field})",
        source.name,
        document.line(&field)
    ))
}

/// Whether the sentence contains the name in quotation marks.
fn is_quoted(sentence: &str, name: &str) -> bool {
    let mut quotes = ['\'', '"', '`'].into_iter();
    !name.is_empty() && quotes.any(|quote| sentence.contains(&format!("{quote}{name}{quote}")))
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

/// Returns the path of the first component that a sentence names, as in `DatabaseTier/shop-db`.
fn first_component(spec: &Value, application: &str, sentence: &str) -> Option<String> {
    sentence.split(' ').find_map(|word| {
        let (_, name) = word.split_once('/')?;
        component(spec, name.strip_prefix(application)?.strip_prefix('-')?)
    })
}

/// Returns the field that usually causes this reason.
fn field(declared: &Value, reason: Option<Reason>, sentence: &str) -> String {
    const ENGINES: [&str; 5] = ["postgres", "mongodb", "valkey", "rabbitmq", "kafka"];
    let engine = ENGINES
        .into_iter()
        .find(|engine| declared.get(engine).is_some());
    let of_engine = |field: &str| match engine {
        Some(engine) => format!(".{engine}{field}"),
        None => field.to_owned(),
    };
    match reason {
        Some(Reason::ImagePullFailed | Reason::CrashLooping) => of_engine(".image"),
        Some(Reason::ConfigMissing) if declared.get("external").is_some() => {
            ".external.secretName".to_owned()
        }
        Some(Reason::ConfigMissing) => ".env".to_owned(),
        Some(Reason::Unschedulable) => of_engine(".resources.requests"),
        Some(Reason::OutOfMemory) => of_engine(".resources.limits.memory"),
        Some(Reason::VolumePending | Reason::DiskFull) => of_engine(".storage"),
        Some(Reason::MemoryFull) => of_engine(".memory"),
        Some(Reason::ResizeBlocked) if engine == Some("rabbitmq") => of_engine(".nodes"),
        Some(Reason::TooFewZones | Reason::ResizeBlocked) => of_engine(".shards"),
        Some(Reason::ProbeFailing) => ".probes".to_owned(),
        Some(Reason::RestoreRefused) if declared.get("to").is_some() => ".to".to_owned(),
        Some(Reason::DependencyMissing) if declared.get("database").is_some() => String::new(),
        Some(Reason::DependencyMissing | Reason::BindingMissing) => ".uses".to_owned(),
        Some(Reason::QueueMissing) if declared.pointer("/source/kafka").is_some() => {
            ".source.kafka.topic".to_owned()
        }
        Some(Reason::QueueMissing) => ".source.rabbitmq.queue".to_owned(),
        Some(Reason::HandlerFailing) => ".handler".to_owned(),
        Some(Reason::QuotaExceeded) => ".replicas".to_owned(),
        Some(Reason::RuleBroken) => match sentence
            .split(';')
            .next()
            .and_then(|it| it.split('`').nth(1))
        {
            Some("backup") if engine == Some("mongodb") => of_engine(""),
            Some("backup") => ".backup".to_owned(),
            Some(field) => of_engine(&format!(".{field}")),
            None => String::new(),
        },
        _ => String::new(),
    }
}
