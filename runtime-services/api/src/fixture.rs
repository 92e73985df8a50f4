//! Declared types for the tests of this crate.

use orlop_contract::{
    api::{ApiConfig, ApiLimits},
    types::Model,
};

pub(crate) fn model() -> Model {
    config().validate().unwrap()
}

pub(crate) fn config() -> ApiConfig {
    ApiConfig {
        name: "shop".into(),
        base_path: "/api".into(),
        schema: "shop".into(),
        types: serde_json::from_str(include_str!("../tests/fixtures/declared-types.json")).unwrap(),
        cache_classes: Vec::new(),
        cdn: None,
        limits: ApiLimits::default(),
    }
}
