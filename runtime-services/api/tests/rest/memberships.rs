//! Rules that follow an inverse: the members of a team, each with a role in that team.

use serde_json::{Value, json};

use crate::{
    issuer::Issuer,
    support::{postgres::Postgres, redis::Redis, until},
    test_server::{TestServer, config, count, database},
    user::User,
};

/// A rule for the members of the team behind `path` that have one of these roles.
fn members(name: &str, allow: &[&str], path: &str, roles: &[&str]) -> Value {
    json!({"name": name, "roles": ["authenticated"], "allow": allow, "where": [
        {"field": format!("{path}memberships.user"), "claim": "sub"},
        {"field": format!("{path}memberships.role"), "values": roles},
    ]})
}

/// Starts the API, and returns the founder of all teams and another user.
async fn start(
    postgres: &Postgres,
    redis: Option<&Redis>,
    issuer: &Issuer,
) -> (TestServer, User, User) {
    let rules = |path: &str| {
        json!([
            {"name": "founder", "roles": ["founder"], "allow": ["Read", "Write"]},
            members("read", &["Read"], path, &["viewer", "editor"]),
            members("write", &["Write"], path, &["editor"]),
        ])
    };
    let text = json!({"name": "text", "type": "Text", "optional": true});
    let mut settings = config(json!([
        {"name": "Team", "fields": [text], "access": rules("")},
        {"name": "Membership", "access": rules("team."),
         "fields": [{"name": "user", "type": "Text", "maxLength": 40}, {"name": "role", "type": "Enum", "values": ["viewer", "editor"]}],
         "relations": [{"name": "team", "to": "Team", "inverse": "memberships"}]},
        {"name": "Document", "fields": [text], "access": rules("team."), "cache": {"class": "document"},
         "relations": [{"name": "team", "to": "Team", "inverse": "documents"}]},
        {"name": "Line", "partOf": {"type": "Document", "inverse": "lines"}},
    ]));
    settings.auth = serde_json::from_value(issuer.auth()).unwrap();
    settings.graphql = serde_json::from_value(json!({})).unwrap();
    settings.cache_classes =
        serde_json::from_value(json!([{"name": "document", "prefix": "d:", "ttlSeconds": 300}]))
            .unwrap();
    let server = TestServer::ready(postgres, redis, settings).await;
    let founder = User::with(
        server.api,
        &issuer.token(&json!({"sub": "founder", "roles": ["founder"]})),
    );
    let member = User::with(server.api, &issuer.token(&json!({"sub": "member"})));
    (server, founder, member)
}

async fn join(founder: &User, team: &str, user: &str, role: &str) -> String {
    let membership = json!({"team": team, "user": user, "role": role});
    format!(
        "/memberships/{}",
        founder.create("/memberships", &membership).await
    )
}

async fn delete(user: &User, path: &str) -> u16 {
    let answer = user
        .send("DELETE", path, &[("if-match", "*")], &Value::Null)
        .await;
    answer.status.as_u16()
}

#[tokio::test]
#[ignore = "needs postgresql and redis-server"]
async fn a_member_has_the_rights_of_the_role_in_each_team_until_the_membership_ends() {
    let (postgres, redis, issuer) = (
        Postgres::start().await,
        Redis::start().await,
        Issuer::start().await,
    );
    let (_server, founder, member) = start(&postgres, Some(&redis), &issuer).await;
    let (mut teams, mut documents) = (Vec::new(), Vec::new());
    // The statuses of: read, update and create a document, add a line, rename the team, and become an editor.
    for (role, expected) in [
        (Some("editor"), [200, 200, 201, 201, 200, 201]),
        (Some("viewer"), [200, 403, 403, 403, 403, 403]),
        (None, [404, 404, 422, 422, 404, 422]),
    ] {
        let team = founder.create("/teams", &json!({})).await;
        let id = founder
            .create("/documents", &json!({"team": team, "lines": [{}]}))
            .await;
        // The role of another member must not count.
        join(&founder, &team, "another", "editor").await;
        if let Some(role) = role {
            join(&founder, &team, "member", role).await;
        }
        let (document, change) = (format!("/documents/{id}"), json!({"text": "new"}));
        let answers = [
            member.get(&document).await,
            member.patch(&document, &change).await,
            member.post("/documents", &json!({"team": team})).await,
            member.post("/lines", &json!({"document": id})).await,
            member.patch(&format!("/teams/{team}"), &change).await,
            member
                .post(
                    "/memberships",
                    &json!({"team": team, "user": "friend", "role": "editor"}),
                )
                .await,
        ];
        assert_eq!(
            answers.map(|answer| answer.status.as_u16()),
            expected,
            "{role:?}"
        );
        teams.push(team);
        documents.push(document);
    }
    member.post("/teams", &json!({})).await.expect(403);
    member
        .patch(&documents[0], &json!({"team": teams[1]}))
        .await
        .expect(403);
    assert_eq!(delete(&member, &documents[1]).await, 403);
    let visible = async || {
        let nested = member
            .data("{ teams { items { documents { items { id } } } } }")
            .await;
        let teams = nested["teams"]["items"].as_array().unwrap().iter();
        let nested: usize = teams
            .map(|team| team["documents"]["items"].as_array().unwrap().len())
            .sum();
        let counted = async |path: &str| member.get(path).await.json()["count"].clone();
        json!([
            nested,
            counted("/documents/count").await,
            counted("/lines/count").await
        ])
    };
    assert_eq!(visible().await, json!([3, 3, 3]));

    until("the document is cached", async || {
        founder.get(&documents[1]).await.header("cache-status") == "orlop; hit"
    })
    .await;
    let found = founder
        .get(&format!("/memberships?user=member&team={}", teams[1]))
        .await
        .json();
    assert_eq!(
        delete(
            &founder,
            &format!("/memberships/{}", found["items"][0]["id"].as_str().unwrap())
        )
        .await,
        204
    );
    member.get(&documents[1]).await.expect(404);
    assert_eq!(visible().await, json!([2, 2, 2]));
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_member_who_is_being_removed_cannot_join_again() {
    let (postgres, issuer) = (Postgres::start().await, Issuer::start().await);
    let (_server, founder, member) = start(&postgres, None, &issuer).await;
    let team = founder.create("/teams", &json!({})).await;
    join(&founder, &team, "member", "editor").await;
    let (mut other, watcher) = (database(&postgres).await, database(&postgres).await);
    let removal = other.transaction().await.unwrap();
    removal
        .batch_execute("delete from membership")
        .await
        .unwrap();
    let again = json!({"team": team, "user": "member", "role": "editor"});
    let again = tokio::spawn(async move { member.post("/memberships", &again).await });
    until("the request waits for the removal", async || {
        again.is_finished()
            || count(&watcher, "pg_stat_activity where wait_event_type = 'Lock'").await == 1
    })
    .await;
    removal.commit().await.unwrap();
    again.await.unwrap().expect(422);
    assert_eq!(count(&watcher, "membership").await, 0);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn only_those_who_can_change_a_team_add_a_membership_that_is_its_part() {
    let (postgres, issuer) = (Postgres::start().await, Issuer::start().await);
    let mut settings = config(json!([
        {"name": "Team", "access": [
            {"name": "found", "roles": ["authenticated"], "allow": ["Create"]},
            members("read", &["Read"], "", &["viewer", "editor"]),
            members("write", &["Update"], "", &["editor"]),
        ]},
        {"name": "Membership", "partOf": {"type": "Team", "inverse": "memberships"},
         "fields": [{"name": "user", "type": "Text"}, {"name": "role", "type": "Enum", "values": ["viewer", "editor"]}]},
    ]));
    settings.auth = serde_json::from_value(issuer.auth()).unwrap();
    let server = TestServer::ready(&postgres, None, settings).await;
    let [editor, viewer] = ["editor", "viewer"]
        .map(|name| User::with(server.api, &issuer.token(&json!({"sub": name}))));
    let both = ["editor", "viewer"].map(|name| json!({"user": name, "role": name}));
    let team = editor.create("/teams", &json!({"memberships": both})).await;
    let promotion = json!({"team": team, "user": "viewer", "role": "editor"});
    viewer.post("/memberships", &promotion).await.expect(403);
    editor.post("/memberships", &promotion).await.expect(201);
}
