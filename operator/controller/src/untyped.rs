//! Objects travel from the API server without a type, and get theirs afterwards.
//!
//! A typed `Api<T>` makes the compiler generate a client, a watcher and a JSON parser for each `T`. For
//! about thirty kinds that takes minutes. So all watches and the reads of a pass use one
//! `Api<DynamicObject>`, and [`decode`] converts a JSON value, for which `orlop-plan` has compiled the code
//! already. Only events, nodes and the lease have typed clients.

use kube::{
    Api, Client, Resource,
    api::{ApiResource, DynamicObject},
};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::client::{CallError, call};

/// The objects of one namespace. With an empty name, those of all namespaces, or of a kind that belongs
/// to the whole cluster.
pub(crate) fn api(client: &Client, resource: &ApiResource, namespace: &str) -> Api<DynamicObject> {
    match namespace {
        "" => Api::all_with(client.clone(), resource),
        namespace => Api::namespaced_with(client.clone(), namespace, resource),
    }
}

/// The same for the kind `T`.
pub(crate) fn api_of<T: Resource<DynamicType = ()>>(
    client: &Client,
    namespace: &str,
) -> Api<DynamicObject> {
    api(client, &ApiResource::erase::<T>(&()), namespace)
}

/// Reads an object by its name. `None` if it does not exist.
pub(crate) async fn get<T: Resource<DynamicType = ()> + DeserializeOwned>(
    client: &Client,
    namespace: &str,
    name: &str,
) -> Result<Option<T>, CallError> {
    let found = call(api_of::<T>(client, namespace).get_opt(name)).await?;
    Ok(found.map(decode).transpose()?)
}

/// # Errors
/// The object does not fit the type, for example because a newer version of Orlop has stored it.
pub(crate) fn decode<T: Resource + DeserializeOwned>(object: DynamicObject) -> kube::Result<T> {
    let DynamicObject {
        metadata, mut data, ..
    } = object;
    // The metadata is decoded already, but Orlop's kinds require the field.
    data["metadata"] = json!({});
    let mut typed: T = serde_json::from_value(data).map_err(kube::Error::SerdeError)?;
    *typed.meta_mut() = metadata;
    Ok(typed)
}
