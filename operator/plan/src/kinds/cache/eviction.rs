//! Default eviction policy of caches that an API uses.
//!
//! With `NoEviction`, a full cache refuses the invalidations of an API, and each update waits until
//! no process trusts the cache any more. All keys of an API expire, so `VolatileLru` makes room for
//! them and never removes a key without expiry, which may belong to another component.

use std::collections::BTreeSet;

use orlop_crds::cache_tier::EvictionPolicy;

use crate::{Kind, Object, Observed};

const DEFAULT: EvictionPolicy = EvictionPolicy::VolatileLru;

/// Sets the eviction policy of the application's caches that an API uses and whose author declares
/// none.
///
/// An existing cache that was created without a policy stays without one, because another policy
/// restarts its nodes.
pub(crate) fn set_eviction_defaults(components: &mut [Object], observed: &Observed) {
    let used: BTreeSet<String> = components
        .iter()
        .filter_map(|component| match component {
            Object::AppService(service) => service.spec.api.as_ref()?.cache.clone(),
            _ => None,
        })
        .collect();
    for component in components {
        let Object::CacheTier(cache) = component else {
            continue;
        };
        let name = cache.metadata.name.as_deref().unwrap_or_default();
        let has_none = matches!(
            observed.get(Kind::CacheTier, name),
            Some(Object::CacheTier(live)) if live.spec.valkey.iter().all(|it| it.eviction_policy.is_none())
        );
        if let Some(valkey) = cache
            .spec
            .valkey
            .as_mut()
            .filter(|_| used.contains(name) && !has_none)
        {
            valkey.eviction_policy.get_or_insert(DEFAULT);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn cache(valkey: &Value) -> Object {
        let cache = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "CacheTier",
            "metadata": {"name": "cache"}, "spec": {"valkey": valkey},
        });
        Object::from_value(Kind::CacheTier, cache).unwrap()
    }

    fn api(cache: Option<&str>) -> Object {
        let api = json!({
            "apiVersion": "orlop.dev/v1alpha1", "kind": "AppService",
            "metadata": {"name": "api"},
            "spec": {"api": {"database": "database", "cache": cache, "types": []}},
        });
        Object::from_value(Kind::AppService, api).unwrap()
    }

    fn policy(declared: &Value, api: Object, live: Option<Object>) -> Option<EvictionPolicy> {
        let observed = Observed {
            children: live.into_iter().collect(),
            ..Observed::default()
        };
        let mut components = [cache(declared), api];
        set_eviction_defaults(&mut components, &observed);
        match &components[0] {
            Object::CacheTier(cache) => cache.spec.valkey.as_ref()?.eviction_policy,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_new_cache_of_an_api_evicts_keys_that_expire() {
        let new = policy(&json!({}), api(Some("cache")), None);
        assert_eq!(new, Some(EvictionPolicy::VolatileLru));
        let created = cache(&json!({"evictionPolicy": "VolatileLru"}));
        let next_pass = policy(&json!({}), api(Some("cache")), Some(created));
        assert_eq!(next_pass, Some(EvictionPolicy::VolatileLru));
    }

    #[test]
    fn a_declared_policy_stays() {
        let declared = json!({"evictionPolicy": "NoEviction"});
        let policy = policy(&declared, api(Some("cache")), None);
        assert_eq!(policy, Some(EvictionPolicy::NoEviction));
    }

    #[test]
    fn an_existing_cache_and_one_without_an_api_stay_without_a_policy() {
        let existing = cache(&json!({}));
        assert_eq!(policy(&json!({}), api(Some("cache")), Some(existing)), None);
        assert_eq!(policy(&json!({}), api(None), None), None);
    }
}
