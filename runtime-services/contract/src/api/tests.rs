use serde_json::{Value, json};

use super::*;

fn valid() -> Value {
    let issuer =
        json!({"name": "a", "url": "https://a.example", "audience": "shop", "subjectPrefix": "a:"});
    let remote = json!({"of": "Note", "name": "score", "type": "Int", "remote": {"service": "a", "path": "/"}});
    json!({
        "name": "shop",
        "schema": "shop",
        "auth": {"users": "User", "signUp": true, "administratorSecretName": "a", "claims": ["team"], "issuers": [issuer]},
        "graphql": {"fields": [remote]},
        "limits": {"rates": [{"name": "a", "requests": 1, "window": "1m", "per": "User", "path": "/notes"}]},
        "types": [
            {
                "name": "User",
                "fields": [
                    {"name": "email", "type": "Text"},
                    {"name": "role", "type": "Enum", "values": ["admin", "a"], "default": "a", "writeRoles": ["admin"]},
                    {"name": "team", "type": "Text", "optional": true, "writeRoles": ["admin"]},
                ],
                "indexes": [{"name": "email", "fields": ["email"], "kind": "Unique"}],
                "events": [{"name": "reset", "when": "PasswordForgotten", "publish": {"queue": "mails"}}],
            },
            {
                "name": "Note",
                "fields": [{"name": "price", "type": "Decimal"}],
                "relations": [{"name": "author", "to": "User", "onDelete": "Delete"}],
                "access": [{"name": "a", "roles": ["a"], "allow": ["Read", "Write"], "where": [{"field": "author.team", "claim": "team"}]}],
            },
        ],
    })
}

#[test]
#[rustfmt::skip]
fn settings_that_cannot_work_or_that_give_rights_away_are_refused() {
    let validate = |json: Value| {
        serde_json::from_value::<ApiConfig>(json)
            .unwrap()
            .validate()
    };
    assert_eq!(validate(valid()).err(), None);
    let condition = "/types/1/access/0/where/0";
    for (pointer, value, expected) in [
        ("/auth", json!(null), "no caller has one: set `auth`"),
        ("/auth", json!({}), "must have `users` or `issuers`"),
        ("/auth/users", json!(null), "auth.signUp: is allowed only with `users`"),
        ("/auth/users", json!("Nobody"), "type `Nobody` is not declared"),
        ("/auth/users", json!("Note"), "events[reset].when: is allowed only for the type in `auth.users`"),
        ("/types/0/events/0/when", json!("AddressUnverified"), "needs the field {name: emailVerified"),
        ("/types/1/relations/0/onDelete", json!("Clear"), "unless the relation is optional"),
        ("/auth/claims/0", json!("email"), "`email` is part of the tokens"),
        ("/auth/claims/0", json!("colour"), "`colour` must be a field of the users"),
        ("/auth/issuers/0/subjectPrefix", json!(null), "set `a:`"),
        ("/types/0/indexes", json!([]), "`email` with a unique index"),
        ("/types/0/fields/1/writeRoles", json!([]), "`role` is part of the tokens"),
        ("/types/0/fields/1/writeRoles/0", json!("authenticated"), "`role` is part of the tokens"),
        ("/types/0/fields/1/values/0", json!("b"), "with the value `admin`"),
        ("/types/0/fields/1/default", json!(null), "auth.signUp: cannot set fields"),
        ("/types/0/fields/2/optional", json!(false), "sets only `email` and `role`"),
        ("/types/1/access/0/allow/0", json!("Create"), "can only change objects that it can read"),
        (condition, json!({"field": "price.a", "claim": "a"}), "`Note` has no relation or inverse `price`"),
        (condition, json!({"field": "author.a", "claim": "a"}), "`User` has no field `a`"),
        (condition, json!({"field": "price", "claim": "a"}), "must not be a `Decimal`"),
        (condition, json!({"field": "author.role", "values": ["b"]}), "`b` is not a valid value"),
        (condition, json!({"field": "author"}), "either `claim` or `values`"),
        ("/types/1/fields/0", json!({"name": "a", "type": "Bool", "list": true}), "list: is allowed only for a Text"),
        ("/types/1/fields/0", json!({"name": "a", "type": "Text", "locale": "de'"}), "must be a language"),
        ("/types/1/fields/0", json!({"name": "a", "type": "Json", "default": "1"}), "is not a valid value"),
        ("/types/0/fields/0", json!({"name": "email", "type": "Text", "list": true}), "only field of a Plain index"),
        ("/types/0/indexes/0", json!({"name": "a", "fields": ["role"], "kind": "Search"}), "must be a Text to be searched"),
        ("/types/1/fields/0/name", json!("not"), "needs the name `not` in GraphQL"),
        ("/types/1/name", json!("UserPage"), "`UserPage` in GraphQL, which User already uses"),
        ("/graphql/fields/0/name", json!("price"), "needs the name `price` in GraphQL"),
        ("/graphql/fields/0/type", json!(null), "either `type` or `fields`"),
        ("/limits/rates/0/path", json!("/api/notes"), "without its base path"),
        ("/limits/rates/0/window", json!("1500ms"), "must be whole seconds"),
    ] {
        let mut json = valid();
        *json.pointer_mut(pointer).unwrap() = value;
        let problems: Vec<_> = validate(json)
            .unwrap_err()
            .iter()
            .map(Problem::to_string)
            .collect();
        assert!(
            problems.iter().any(|it| it.contains(expected)),
            "{pointer}: {problems:?}"
        );
    }
}

fn config(base_path: &str) -> ApiConfig {
    ApiConfig {
        name: "shop".into(),
        base_path: base_path.into(),
        schema: "shop".into(),
        ..ApiConfig::default()
    }
}

#[test]
fn a_base_path_is_empty_or_starts_with_a_slash() {
    for good in ["", "/api", "/shop/api-2"] {
        assert_eq!(config(good).validate().err(), None, "{good}");
    }
    for bad in ["/", "api", "/api/", "//", "/{id}", "/a b"] {
        assert_eq!(
            config(bad).validate().unwrap_err()[0].path,
            "basePath",
            "{bad}"
        );
    }
}

#[test]
fn a_key_prefix_contains_no_separator_of_keys() {
    let problems = |prefix: &str| {
        let mut config = config("");
        config.cdn = Some(Cdn {
            key_prefix: prefix.into(),
            purge: None,
        });
        config.validate().err()
    };
    assert_eq!(problems("shop-api"), None);
    for bad in ["", "a b", "a,b", "a:b", "a\n"] {
        assert_eq!(problems(bad).unwrap()[0].path, "cdn.keyPrefix", "{bad}");
    }
}

#[test]
fn an_unknown_cache_class_is_rejected() {
    let mut config = config("");
    config.types = vec![Type {
        name: "Product".into(),
        cache: Some(crate::types::TypeCache {
            class: "products".into(),
        }),
        ..Type::default()
    }];
    assert!(
        config.validate().is_ok(),
        "without a cache the class has no effect"
    );
    config.cache_classes = vec![CacheClass {
        name: "customers".into(),
        prefix: "customer:".into(),
        ttl_seconds: 60,
    }];
    let problems = config.validate().unwrap_err();
    assert_eq!(
        problems[0].to_string(),
        "types[Product].cache.class: must be a class of the cache"
    );
}
