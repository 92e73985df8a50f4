//! Declared types for the tests of this crate.

use orlop_contract::{api::ApiConfig, types::Model};
use serde_json::{Value, json};

use crate::{
    access::{Caller, Policy},
    request::{Bounds, Rejection, list::List},
    sql::schema::Schema,
};

pub(crate) fn model() -> Model {
    policy().model
}

pub(crate) fn policy() -> Policy {
    policy_of(json!({"types": config().types}))
}

pub(crate) fn config() -> ApiConfig {
    let types: Value =
        serde_json::from_str(include_str!("../tests/fixtures/declared-types.json")).unwrap();
    config_of(json!({"types": types}))
}

pub(crate) fn policy_of(settings: Value) -> Policy {
    let config = config_of(settings);
    Policy::new(
        &config,
        config.validate().unwrap(),
        tokio::sync::watch::channel(Schema::default()).1,
    )
}

fn config_of(mut settings: Value) -> ApiConfig {
    for (name, value) in [("name", "shop"), ("basePath", "/api"), ("schema", "shop")] {
        settings[name] = value.into();
    }
    serde_json::from_value(settings).unwrap()
}

/// The query of an anonymous caller.
pub(crate) fn list(path: &str, query: &str) -> Result<List, Rejection> {
    list_of(&policy(), path, query)
}

pub(crate) fn list_of(policy: &Policy, path: &str, query: &str) -> Result<List, Rejection> {
    let entity = policy.model.by_path(path).unwrap();
    List::parse(policy.of(&Caller::default()), Bounds::REST, entity, query)
}
