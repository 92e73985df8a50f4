//! Validation of `cdn` in routes.

use orlop_crds::{
    AppPlatformSpec,
    cdn::Purge,
    edge::{Route, RouteProtocol},
};

use crate::Invalid;

pub(super) fn validate(spec: &AppPlatformSpec) -> Result<(), Invalid> {
    for api in &spec.apis {
        let first = api.routes.iter().find_map(purge);
        for route in &api.routes {
            let field = format!("apis[{}].routes[{}].cdn", api.name, route.name);
            combination(&field, route)?;
            if purge(route).is_some_and(|purge| Some(purge) != first) {
                let message = "must be equal in all routes of the API that have it";
                return Err(Invalid::in_spec(&format!("{field}.purge"), message));
            }
        }
    }
    for service in &spec.services {
        for route in &service.routes {
            let field = format!("services[{}].routes[{}].cdn", service.name, route.name);
            combination(&field, route)?;
            if purge(route).is_some() {
                let message = "must not be set for a service: only an API purges; let the service send the purge requests";
                return Err(Invalid::in_spec(&format!("{field}.purge"), message));
            }
        }
    }
    Ok(())
}

fn combination(field: &str, route: &Route) -> Result<(), Invalid> {
    if route.cdn.is_some() && route.protocol() == RouteProtocol::Grpc {
        return Err(Invalid::in_spec(
            field,
            "must not be set with the protocol GRPC",
        ));
    }
    if route.is_cached_at_edge() && purge(route).is_some() {
        let message =
            "must not be set with `purge`, because the cache of the edge cannot be purged";
        return Err(Invalid::in_spec(&format!("{field}.edgeTtl"), message));
    }
    Ok(())
}

fn purge(route: &Route) -> Option<&Purge> {
    route.cdn.as_ref()?.purge.as_ref()
}
