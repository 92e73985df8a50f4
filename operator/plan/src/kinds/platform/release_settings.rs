//! Release settings that depend on the application: its defaults, and previews at its edge.

use orlop_crds::{
    AppPlatformSpec,
    app_platform::ServiceComponent,
    edge::Route,
    pod::{Claim, ServiceTemplate},
    release::Preview,
};

use super::validate::ValidatedPlatform;
use crate::{Invalid, Kind, Object, Observed};

/// An API or a service.
#[derive(Clone, Copy)]
pub(super) struct Released<'a> {
    /// Name of its list in the spec.
    pub(super) list: &'static str,
    pub(super) name: &'a String,
    pub(super) routes: &'a Vec<Route>,
    pub(super) template: &'a ServiceTemplate,
    /// `None` for an API.
    pub(super) service: Option<&'a ServiceComponent>,
}

pub(super) fn components(spec: &AppPlatformSpec) -> impl Iterator<Item = Released<'_>> {
    let apis = spec.apis.iter().map(|it| Released {
        list: "apis",
        name: &it.name,
        routes: &it.routes,
        template: &it.template,
        service: None,
    });
    apis.chain(spec.services.iter().map(|it| Released {
        list: "services",
        name: &it.name,
        routes: &it.routes,
        template: &it.template,
        service: Some(it),
    }))
}

/// The template of a component with the release options of the application as defaults. A service
/// does not get those that would be refused in its own spec.
pub(super) fn template_with_defaults(
    spec: &AppPlatformSpec,
    declared: &ServiceTemplate,
    service: Option<&ServiceComponent>,
) -> ServiceTemplate {
    let mut template = declared.clone();
    if let Some(mut defaults) = spec.release.clone() {
        if let Some(ServiceComponent {
            port, container, ..
        }) = service
        {
            let mut claims = container
                .extensions
                .volumes
                .iter()
                .filter_map(|volume| volume.claim.as_ref());
            if port.is_none() || container.single_instance || claims.any(Claim::is_exclusive) {
                (defaults.preview, defaults.keep_old) = (None, None);
            }
            defaults.drain.take_if(|_| port.is_none());
        }
        let release = template.release.get_or_insert_default();
        release.strategy = release.strategy.or(&defaults);
    }
    template
}

/// Refuses a preview at the edge for a component without routes, which no request could reach. Earlier
/// versions of Orlop accepted it, so a component that already has it keeps running.
pub(super) fn refusal(platform: &ValidatedPlatform, observed: &Observed) -> Option<Invalid> {
    let is_at_edge = |template: &ServiceTemplate| {
        let release = template.release.as_ref();
        let preview = release.and_then(|release| release.strategy.preview.as_ref());
        preview.is_some_and(Preview::is_at_edge)
    };
    let was_accepted = |name: &str| {
        let stored = observed.get(Kind::AppService, &platform.application.object_name(name));
        matches!(stored, Some(Object::AppService(it)) if is_at_edge(&it.spec.template))
    };
    let Released { list, name, .. } = components(&platform.spec)
        .find(|it| it.routes.is_empty() && is_at_edge(it.template) && !was_accepted(it.name))?;
    Some(Invalid::new(
        format!("spec.{list}[{name}].release.preview"),
        format!("must not have `header` or `path` in '{name}', which has no `routes` at the edge"),
    ))
}
