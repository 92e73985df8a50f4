//! Generated secrets, such as the key with which an application encrypts its data.
//!
//! A tier can replace a lost password, because it can tell its engine the new one. Nobody can do that for a key:
//! with another one the application would start, and could not read its own rows. So a value is generated only
//! if nothing shows that there has been one before. Two things show that:
//!
//! - The status records each Secret that a pass has seen.
//! - The application has volumes that it has not created. It was applied again, or has moved to another cluster.
//!
//! A lost value is then reported, until a user restores it or gives it up with an annotation. The Secret is
//! immutable, so that two passes which both miss it cannot store two values.

use std::collections::BTreeMap;

use base64::{
    Engine as _,
    prelude::{BASE64_STANDARD, BASE64_URL_SAFE},
};
use k8s_openapi::{ByteString, api::core::v1::Secret, apimachinery::pkg::apis::meta::v1::Time};
use orlop_crds::{
    AppPlatform, AppPlatformSpec, AppPlatformStatus, DeletionPolicy, Fix, Reason, RootCause,
    app_platform::{GeneratedSecret, SecretEncoding, SecretRecord},
    pod::{PodExtensions, ProgramOptions},
};

use super::{shared_volumes, validate::ValidatedPlatform};
use crate::{
    Entropy, Invalid, Kind, Object, ObjectName, Observed,
    engine::validation::bounded,
    kube::{labels, metadata::is_of_other_application},
    program::volumes,
    tier::{Volumes, may_have_data},
};

/// Removed entries that the status remembers: as many as one change of the spec can remove.
const REMOVED_MAX: usize = 32;

/// An entry of `secrets`, with what the application has recorded about it.
#[derive(Clone, Debug)]
pub(crate) struct ValidatedSecret {
    declared: GeneratedSecret,
    object: ObjectName,
    length: usize,
    history: History,
    /// UID of the lost Secret that a user has given up.
    given_up: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum History {
    /// The application has no status yet.
    Unknown,
    /// No pass has seen it since the application was created at this time.
    NeverSeen {
        since: Option<Time>,
    },
    Seen {
        uid: String,
    },
}

/// The generated secrets in one pass.
#[derive(Default)]
pub(super) struct Secrets {
    pub(super) objects: Vec<Object>,
    pub(super) records: Vec<SecretRecord>,
    pub(super) problems: Vec<RootCause>,
    /// For the message of the application. Each remark starts with a semicolon.
    pub(super) remarks: Vec<String>,
    /// Whether a Secret was not found. No watch reports its creation.
    pub(super) is_incomplete: bool,
}

pub(super) fn validate(
    object: &AppPlatform,
    application: &str,
) -> Result<Vec<ValidatedSecret>, Invalid> {
    // The API server gives a new object an empty status, and a refused spec gets no summary.
    let status = object
        .status
        .as_ref()
        .filter(|status| status.summary.is_some());
    let annotations = object.metadata.annotations.as_ref();
    let validated = |declared: &GeneratedSecret| {
        let length = declared.length.unwrap_or(GeneratedSecret::DEFAULT_LENGTH);
        let history = status.map_or(History::Unknown, |status| {
            let record = status
                .secrets
                .iter()
                .find(|record| record.name == declared.name);
            let since = object.metadata.creation_timestamp.clone();
            record.map_or(History::NeverSeen { since }, |record| History::Seen {
                uid: record.uid.clone(),
            })
        });
        Ok(ValidatedSecret {
            declared: declared.clone(),
            object: ObjectName::new(Kind::Secret, &object_name(application, &declared.name)),
            length: bounded(
                &format!("spec.secrets[{}].length", declared.name),
                length,
                16..=256,
            )?,
            history,
            given_up: annotations
                .and_then(|all| all.get(&declared.replacement_annotation()).cloned()),
        })
    };
    object.spec.secrets.iter().map(validated).collect()
}

/// No name of an application or a component has a dot, so no other Secret of Orlop can have this name.
fn object_name(application: &str, secret: &str) -> String {
    format!("{application}.{secret}")
}

/// The spec in which programs refer to the Secrets by their whole names, such as `shop.key` for `key`.
pub(super) fn with_object_names(declared: &AppPlatformSpec, application: &str) -> AppPlatformSpec {
    let mut spec = declared.clone();
    let mut names = Vec::new();
    for api in &mut spec.apis {
        names.extend(references(&mut api.template.program, None));
    }
    for service in &mut spec.services {
        names.extend(references(
            &mut service.template.program,
            Some(&mut service.container.extensions),
        ));
    }
    for worker in &mut spec.workers {
        names.extend(references(
            &mut worker.spec.program,
            Some(&mut worker.spec.extensions),
        ));
    }
    for job in &mut spec.jobs {
        names.extend(references(&mut job.program, Some(&mut job.extensions)));
    }
    for name in names {
        if declared.secrets.iter().any(|secret| secret.name == *name) {
            *name = object_name(application, name);
        }
    }
    spec
}

/// The names of the Secrets that a program reads.
fn references<'a>(
    program: &'a mut ProgramOptions,
    pod: Option<&'a mut PodExtensions>,
) -> Vec<&'a mut String> {
    let sources = program.env_from.iter_mut();
    let mut names: Vec<_> = sources
        .filter_map(|source| Some(&mut source.secret_ref.as_mut()?.name))
        .collect();
    let mut variables: Vec<_> = program.env.iter_mut().collect();
    if let Some(pod) = pod {
        let containers = pod.init_containers.iter_mut().chain(&mut pod.sidecars);
        variables.extend(containers.flat_map(|container| &mut container.env));
        let files = pod
            .volumes
            .iter_mut()
            .filter_map(|volume| volume.secret.as_mut());
        names.extend(files.map(|source| &mut source.name));
    }
    let keys = variables
        .into_iter()
        .filter_map(|variable| variable.secret_key_ref.as_mut());
    names.extend(keys.map(|key| &mut key.name));
    names
}

/// The objects that [`Secrets::new`] needs.
pub(super) fn to_read(platform: &ValidatedPlatform) -> Vec<ObjectName> {
    let secrets = platform.secrets.iter();
    let mut names: Vec<_> = secrets
        .clone()
        .map(|secret| secret.object.clone())
        .collect();
    if secrets
        .clone()
        .any(|secret| !matches!(secret.history, History::Seen { .. }))
    {
        names.extend(claims(platform));
    }
    names
}

/// Claims on which the application may have left data: that of the first node of each database, and those that
/// it or its services declare.
fn claims(platform: &ValidatedPlatform) -> Vec<ObjectName> {
    let name = |component| platform.application.object_name(component);
    let first_pods = platform
        .spec
        .databases
        .iter()
        .map(|database| format!("{}-0", name(&database.name)));
    let mut claims: Vec<_> = first_pods.map(|pod| Volumes::claim_of(&pod)).collect();
    claims.extend(shared_volumes::claim_names(platform));
    for service in &platform.spec.services {
        let mut own = service.container.extensions.volumes.clone();
        own.retain(|volume| volume.claim.is_some());
        claims.extend(volumes::claim_names(&own, &name(&service.name)));
    }
    claims
}

impl Secrets {
    pub(super) fn new(
        platform: &ValidatedPlatform,
        recorded: Option<&AppPlatformStatus>,
        observed: &Observed,
    ) -> Self {
        let mut all = Self::default();
        for secret in &platform.secrets {
            let uid = match observed.secret(&secret.object.name) {
                // Kubernetes is about to delete it, so its end is no loss.
                Some(stored)
                    if is_of_other_application(&stored.metadata, &platform.application.uid) =>
                {
                    all.is_incomplete = true;
                    None
                }
                Some(stored) => {
                    all.keep(secret, stored, platform, observed);
                    stored.metadata.uid.clone()
                }
                None => all.generate_unless_lost(secret, platform, observed),
            };
            let name = secret.declared.name.clone();
            all.records
                .extend(uid.map(|uid| SecretRecord { name, uid }));
        }
        // An entry that is removed and added again must not hide a loss.
        let declared = &platform.spec.secrets;
        let earlier = recorded.iter().flat_map(|status| &status.secrets);
        let removed =
            earlier.filter(|record| declared.iter().all(|secret| secret.name != record.name));
        all.records.extend(removed.take(REMOVED_MAX).cloned());
        all
    }

    /// A Secret that a user or another tool has created is only read.
    fn keep(
        &mut self,
        secret: &ValidatedSecret,
        stored: &Secret,
        platform: &ValidatedPlatform,
        observed: &Observed,
    ) {
        let value = stored
            .data
            .as_ref()
            .and_then(|data| data.get(GeneratedSecret::KEY));
        let Some(value) = value.filter(|value| !value.0.is_empty()) else {
            let fix = Fix::outside("create the Secret again, with the value in that key");
            self.problems
                .push(secret.cause("its key 'value' is missing or empty", fix));
            return;
        };
        if observed.get(Kind::Secret, &secret.object.name).is_none() {
            return;
        }
        let annotations = stored.metadata.annotations.as_ref();
        let format = annotations.and_then(|all| all.get(labels::GENERATED_WITH).cloned());
        let format = format.unwrap_or_else(|| secret.format());
        if format != secret.format() {
            let name = &secret.declared.name;
            self.remarks.push(format!(
                "; the secret '{name}' keeps its value, which has {format}"
            ));
        }
        self.objects
            .push(secret.object(value.clone(), format, platform));
    }

    /// Returns the UID for the record, which stays until a pass has seen the next Secret.
    fn generate_unless_lost(
        &mut self,
        secret: &ValidatedSecret,
        platform: &ValidatedPlatform,
        observed: &Observed,
    ) -> Option<String> {
        self.is_incomplete = true;
        let application = &platform.application;
        let names = claims(platform);
        let claims = names.iter().filter_map(|claim| observed.claim(&claim.name));
        let mut claims = claims.filter(|claim| may_have_data(claim));
        let lost = match &secret.history {
            History::Seen { uid } => Some(uid),
            History::Unknown => claims.next().map(|_| &application.uid),
            History::NeverSeen { since } => claims
                .any(|claim| claim.metadata.creation_timestamp < *since)
                .then_some(&application.uid),
        };
        if let Some(uid) = lost.filter(|uid| secret.given_up.as_ref() != Some(uid)) {
            let detail = if *uid == application.uid {
                "does not exist, but the application has volumes from before, whose data may need its value"
            } else {
                "was deleted, and stored data may need its value"
            };
            let annotation = secret.declared.replacement_annotation();
            let command = format!(
                "kubectl annotate appplatform {} {annotation}={uid} --overwrite",
                application.name
            );
            let sentence = format!(
                "create the Secret again with the old value in the key 'value'; or run `{command}` for a new \
                 value, which gives up all that was encrypted with the old one"
            );
            self.problems
                .push(secret.cause(detail, Fix::run([command], sentence)));
        } else {
            let value = ByteString(secret.generate(&observed.entropy).into_bytes());
            self.objects
                .push(secret.object(value, secret.format(), platform));
        }
        lost.cloned()
    }
}

impl ValidatedSecret {
    fn generate(&self, entropy: &Entropy) -> String {
        let purpose = &self.object.name;
        let bytes = || entropy.bytes(purpose).take(self.length).collect::<Vec<_>>();
        match self.declared.encoding.unwrap_or_default() {
            SecretEncoding::Alphanumeric => entropy.letters_and_digits(purpose, self.length),
            SecretEncoding::Hex => hex::encode(bytes()),
            SecretEncoding::Base64 => BASE64_STANDARD.encode(bytes()),
            SecretEncoding::Base64Url => BASE64_URL_SAFE.encode(bytes()),
        }
    }

    fn format(&self) -> String {
        format!(
            "{{length: {}, encoding: {:?}}}",
            self.length,
            self.declared.encoding.unwrap_or_default()
        )
    }

    fn object(&self, value: ByteString, format: String, platform: &ValidatedPlatform) -> Object {
        let mut metadata = platform.metadata(self.object.name.clone());
        metadata.annotations = Some([(labels::GENERATED_WITH.to_owned(), format)].into());
        let labels = metadata.labels.get_or_insert_default();
        labels.insert(
            labels::GENERATED_SECRET.to_owned(),
            self.declared.name.clone(),
        );
        if self.declared.deletion != Some(DeletionPolicy::Delete) {
            metadata.owner_references = None;
        }
        Object::from(Secret {
            metadata,
            immutable: Some(true),
            type_: Some("Opaque".to_owned()),
            data: Some(BTreeMap::from([(GeneratedSecret::KEY.to_owned(), value)])),
            ..Secret::default()
        })
    }

    fn cause(&self, detail: &str, fix: Fix) -> RootCause {
        RootCause::new(Reason::ConfigMissing, "secrets", &self.object, detail).with_fix(fix)
    }
}
