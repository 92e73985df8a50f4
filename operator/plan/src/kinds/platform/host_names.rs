//! Further host names of components, for programs that have a name such as `db` in their code.
//!
//! Each is a Service of the type `ExternalName`, which is only an alias in DNS. So connections still go to the
//! component's own Service, and releases, failovers and NetworkPolicies need not know of the name.

use k8s_openapi::api::core::v1::{Service, ServiceSpec};
use orlop_crds::{AppPlatformSpec, app_platform::HostName};

use super::handover::{Handover, hosts};
use crate::{Invalid, Object, ObjectName, Observed, names};

pub(super) fn validate(spec: &AppPlatformSpec, application: &str) -> Result<(), Invalid> {
    for host in &spec.host_names {
        let refused = |field: &str, message: String| {
            Invalid::in_spec(&format!("hostNames[{}].{field}", host.name), &message)
        };
        if host.name.starts_with(&format!("{application}-")) {
            return Err(refused(
                "name",
                format!(
                    "must not start with '{application}-', as the Services of the components do"
                ),
            ));
        }
        let component = host.component();
        if !has_service(spec, component) {
            let message = format!(
                "must name an API, a service with a `port`, or a data service that is not external, but is '{component}'"
            );
            return Err(refused("component", message));
        }
    }
    Ok(())
}

fn has_service(spec: &AppPlatformSpec, name: &str) -> bool {
    spec.apis.iter().any(|api| api.name == name)
        || spec
            .services
            .iter()
            .any(|service| service.name == name && service.port.is_some())
        || spec
            .databases
            .iter()
            .any(|tier| tier.name == name && tier.spec.external.is_none())
        || spec
            .caches
            .iter()
            .any(|tier| tier.name == name && tier.spec.external.is_none())
        || spec
            .brokers
            .iter()
            .any(|tier| tier.name == name && tier.spec.external.is_none())
}

/// The name of the Service to which an alias leads. `None` for any other object.
pub(super) fn target_of(alias: &Object) -> Option<&str> {
    let Object::Service(alias) = alias else {
        return None;
    };
    alias
        .spec
        .as_ref()?
        .external_name
        .as_ref()?
        .split('.')
        .next()
}

/// The aliases whose names have left the spec.
pub(super) fn removed(spec: &AppPlatformSpec, observed: &Observed) -> Vec<ObjectName> {
    let aliases = observed
        .children
        .iter()
        .filter(|child| target_of(child).is_some());
    aliases
        .map(Object::name)
        .filter(|alias| spec.host_names.iter().all(|host| host.name != alias.name))
        .collect()
}

pub(super) fn objects(handover: &Handover<'_>) -> Vec<Object> {
    let platform = handover.platform;
    let application = &platform.application;
    let alias = |host: &HostName| {
        let service = hosts::target(handover, host);
        Object::from(Service {
            metadata: platform.metadata(host.name.clone()),
            spec: Some(ServiceSpec {
                type_: Some("ExternalName".to_owned()),
                external_name: Some(names::host(
                    &service,
                    &application.namespace,
                    &application.cluster_domain,
                )),
                ..ServiceSpec::default()
            }),
            status: None,
        })
    };
    platform.spec.host_names.iter().map(alias).collect()
}
