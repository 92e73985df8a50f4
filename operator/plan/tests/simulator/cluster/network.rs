//! Requests inside the cluster, through a Service to its pods.

use orlop_plan::{Kind, check::CheckFailure};

use super::{Image, endpoints, image_of, is_ready};
use crate::api_server::{ApiServer, Body, Resource};

/// Opens a connection to the pod with this name, or to each pod behind the Service.
pub(crate) fn connect(api: &ApiServer, host: &str) -> Result<(), CheckFailure> {
    match api.get(Resource::Pod, host) {
        Some(pod) if listens(&pod.body) => Ok(()),
        _ => pods_behind(api, host).map(|_| ()),
    }
}

/// Sends a GET request to each pod behind the Service with this host name.
pub(crate) fn get(api: &ApiServer, host: &str) -> Result<(), CheckFailure> {
    let pods = pods_behind(api, host)?;
    let has_errors = |pod: &&Body| image_of(pod).map(Image::of) == Some(Image::Wrong);
    if pods.iter().any(has_errors) {
        return Err(CheckFailure::Bad("answered 500".to_owned()));
    }
    Ok(())
}

fn listens(pod: &Body) -> bool {
    is_ready(pod) && image_of(pod).map(Image::of) != Some(Image::Deaf)
}

/// An error if there is no pod, or if one of them does not listen.
fn pods_behind<'a>(api: &'a ApiServer, host: &str) -> Result<Vec<&'a Body>, CheckFailure> {
    let refused = || CheckFailure::Unreachable("connection refused".to_owned());
    let name = host.split('.').next().unwrap_or_default();
    api.get(Resource::Of(Kind::Service), name)
        .ok_or_else(refused)?;
    let slice = api.get(Resource::EndpointSlice, &endpoints::name_of(name));
    let slice = slice.ok_or_else(refused)?.body.endpoint_slice().unwrap();
    let ready = slice.endpoints.iter().flatten().filter(|endpoint| {
        let conditions = endpoint.conditions.as_ref();
        conditions.and_then(|conditions| conditions.ready) == Some(true)
    });
    let pods = ready.map(|endpoint| {
        let name = endpoint.target_ref.as_ref()?.name.as_deref()?;
        let pod = api.get(Resource::Pod, name)?;
        Some(&pod.body).filter(|pod| listens(pod))
    });
    let pods: Option<Vec<&Body>> = pods.collect();
    pods.filter(|pods| !pods.is_empty()).ok_or_else(refused)
}
