//! Who can add a part to an object that exists.

use serde_json::{Value, json};

use crate::{
    issuer::Issuer,
    support::postgres::Postgres,
    test_server::{TestServer, count, database, protected},
    user::{User, code},
};

/// The rule for `Create` has no condition, because `setFrom` sets the author.
fn recipes() -> Value {
    let author = json!({
        "name": "author", "type": "Text", "optional": true,
        "setFrom": {"claim": "sub"}, "writeRoles": ["importer"],
    });
    json!([
        {"name": "Recipe", "fields": [author], "access": [
            {"name": "publish", "roles": ["anonymous"], "allow": ["Read", "Create"]},
            {"name": "edit", "roles": ["editor"], "allow": ["Update"]},
        ]},
        {
            "name": "Step", "partOf": {"type": "Recipe", "inverse": "steps"},
            "fields": [{"name": "text", "type": "Text", "optional": true}],
        },
        {
            "name": "Hint", "partOf": {"type": "Step", "inverse": "hints"},
            "fields": [{"name": "text", "type": "Text", "optional": true}],
        },
    ])
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_part_is_added_only_by_a_caller_who_could_have_created_its_parent_or_can_change_it() {
    let (postgres, issuer) = (Postgres::start().await, Issuer::start().await);
    let settings = protected(&json!({"auth": issuer.auth(), "types": recipes()}));
    let server = TestServer::ready(&postgres, None, settings).await;
    let user = |name: &str, roles: &[&str]| {
        User::with(
            server.api,
            &issuer.token(&json!({"sub": name, "roles": roles})),
        )
    };
    let (author, stranger) = (user("author", &[]), user("stranger", &[]));
    let anonymous = User::anonymous(server.api);
    let recipe = author.create("/recipes", &json!({})).await;
    let step = author.create("/steps", &json!({"recipe": recipe})).await;

    for (caller, status) in [
        (&stranger, 403),
        (&anonymous, 401),
        (&author, 201),
        (&user("another", &["editor"]), 201),
        (&user("another", &["importer"]), 201),
    ] {
        let (of_recipe, of_step) = (json!({"recipe": recipe}), json!({"step": step}));
        caller.post("/steps", &of_recipe).await.expect(status);
        caller.post("/hints", &of_step).await.expect(status);
    }
    let mutation = format!("mutation {{ createStep(input: {{recipe: \"{recipe}\"}}) {{ id }} }}");
    let refused = stranger.graphql(&mutation, &Value::Null).await;
    assert_eq!(code(&refused), "FORBIDDEN");
    let database = database(&postgres).await;
    assert_eq!(count(&database, "step").await, 4);
    assert_eq!(count(&database, "hint").await, 3);

    // Without a token, only recipes without an author can be created.
    let unsigned = json!({"recipe": anonymous.create("/recipes", &json!({})).await});
    anonymous.post("/steps", &unsigned).await.expect(201);
    stranger.post("/steps", &unsigned).await.expect(403);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_part_is_no_membership_because_a_rule_of_another_type_follows_the_same_name() {
    let (postgres, issuer) = (Postgres::start().await, Issuer::start().await);
    let mut types = recipes();
    let of_guide = json!([{"field": "steps.guide", "claim": "sub"}]);
    types.as_array_mut().unwrap().extend([
        json!({"name": "Tour", "access": [
            {"name": "guides", "roles": ["authenticated"], "allow": ["Read"], "where": of_guide},
        ]}),
        json!({
            "name": "Stage", "partOf": {"type": "Tour", "inverse": "steps"},
            "fields": [{"name": "guide", "type": "Text"}],
        }),
    ]);
    let settings = protected(&json!({"auth": issuer.auth(), "types": types}));
    let server = TestServer::ready(&postgres, None, settings).await;
    let author = User::with(server.api, &issuer.token(&json!({"sub": "author"})));
    let recipe = author.create("/recipes", &json!({})).await;
    author
        .post("/steps", &json!({"recipe": recipe}))
        .await
        .expect(201);
}
