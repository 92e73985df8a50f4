//! Changes of the types of an API. The forecast runs the operator, so these also test what it holds back.

use super::*;

fn blog() -> Value {
    let fields = json!([{"name": "title", "type": "Text"}, {"name": "hidden", "type": "Bool", "default": "false"}]);
    let api =
        json!({"name": "api", "database": "db", "types": [{"name": "Post", "fields": fields}]});
    alone(
        "AppPlatform",
        &json!({"databases": [{"name": "db", "postgres": {}}], "apis": [api]}),
    )
}

fn warnings(document: &Document) -> String {
    let all = document
        .components
        .iter()
        .flat_map(|component| component.warnings.clone());
    all.collect::<Vec<_>>().join("\n")
}

fn releases(document: &Document) -> bool {
    let mut components = document.components.iter();
    components.any(|component| component.release.is_some())
}

#[test]
fn a_rename_waits_until_the_manifest_says_where_the_data_is() {
    for (renamed, name, setting, old) in [
        (
            "/spec/apis/0/types/0/fields/1",
            "isHidden",
            "column",
            "hidden",
        ),
        ("/spec/apis/0/types/0", "Article", "table", "post"),
        ("/spec/apis/0", "backend", "schema", "api"),
    ] {
        let (namespace, mut new) = (running(&blog()), blog());
        new.pointer_mut(renamed).unwrap()["name"] = json!(name);
        let unanswered = new.clone();
        let is_held = |namespace: &Namespace| {
            let held = plan(namespace, &unanswered);
            let question = warnings(&held);
            assert!(!releases(&held), "{held:?}");
            assert!(
                question.contains(&format!("{setting}` must be set")),
                "{question}"
            );
            assert!(question.contains(&format!("`{old}` keeps")), "{question}");
        };
        is_held(&namespace);

        new.pointer_mut(renamed).unwrap()[setting] = json!(old);
        let kept = plan(&applied(&namespace, &unanswered), &new);
        assert!(releases(&kept), "{kept:?}");
        assert_eq!(warnings(&kept), "");
        // Without the setting, the data would be hidden just the same.
        is_held(&applied(&namespace, &new));

        new.pointer_mut(renamed).unwrap()[setting] = json!("fresh");
        assert!(releases(&plan(&namespace, &new)));
    }
}

#[test]
fn the_types_of_an_earlier_revision_return_without_a_question() {
    let mut new = blog();
    new["spec"]["apis"][0]["types"][0]["fields"][1] =
        json!({"name": "pinned", "type": "Bool", "default": "false", "column": "pinned"});
    let reverted = plan(&applied(&running(&blog()), &new), &blog());
    assert!(releases(&reverted), "{reverted:?}");
    assert_eq!(
        warnings(&reverted),
        "column `pinned` of table `post` keeps its values, but no field shows them"
    );
}

#[test]
fn a_field_that_is_renamed_together_with_its_api_waits_too() {
    let held = edited(&blog(), |spec| {
        let api = &mut spec["apis"][0];
        (api["name"], api["schema"]) = (json!("backend"), json!("api"));
        api["types"][0]["fields"][1]["name"] = json!("isHidden");
    });
    assert!(!releases(&held), "{held:?}");
    let question = warnings(&held);
    assert!(question.contains("`hidden` keeps its values"), "{question}");
}

#[test]
fn a_removed_name_that_returns_with_another_default_or_other_rules_waits() {
    let with_types = |types: Value| {
        let mut manifest = blog();
        manifest["spec"]["apis"][0]["types"] = types;
        manifest
    };
    let title = json!({"name": "title", "type": "Text"});
    let without_field = with_types(json!([{"name": "Post", "fields": [title]}]));
    let without_type =
        with_types(json!([{"name": "Tag", "fields": [{"name": "label", "type": "Text"}]}]));
    let mut other_default = blog();
    other_default["spec"]["apis"][0]["types"][0]["fields"][1]["default"] = json!("true");
    let mut public = blog();
    public["spec"]["apis"][0]["types"][0]["access"] =
        json!([{"name": "all", "roles": ["anonymous"], "allow": ["Read"]}]);
    for (removed, mut returned, at, setting, name) in [
        (
            without_field,
            other_default,
            "/spec/apis/0/types/0/fields/1",
            "column",
            "hidden",
        ),
        (
            without_type,
            public,
            "/spec/apis/0/types/0",
            "table",
            "post",
        ),
    ] {
        let namespace = applied(&running(&blog()), &removed);
        let held = plan(&namespace, &returned);
        assert!(!releases(&held), "{held:?}");
        let question = warnings(&held);
        assert!(
            question.contains(&format!("`{name}` shows that data again")),
            "{question}"
        );
        returned.pointer_mut(at).unwrap()[setting] = json!(name);
        assert!(releases(&plan(&namespace, &returned)));
    }
}

#[test]
fn a_plan_shows_new_columns_hidden_data_and_refused_changes() {
    let document = edited(&blog(), |spec| {
        spec["apis"][0]["types"][0]["fields"] = json!([{"name": "title", "type": "Int"}, {"name": "stars", "type": "Int", "optional": true}]);
    });
    let api = component(&document, "alone-api");
    assert_eq!(api.notes, ["column `stars` is added to table `post`"]);
    assert_eq!(
        api.warnings,
        [
            "the API refuses to change column `title` of table `post` from text to bigint: set another `column`",
            "column `hidden` of table `post` keeps its values, but no field shows them",
        ]
    );
    let moved = edited(&blog(), |spec| spec["apis"][0]["schema"] = json!("other"));
    assert_eq!(
        warnings(&moved),
        "the tables in schema `api` of 'alone-db' keep their rows, which are not copied to schema `other` of 'alone-db'"
    );
}

#[test]
fn two_apis_cannot_share_their_tables() {
    let document = edited(&blog(), |spec| {
        let mut second = spec["apis"][0].clone();
        (second["name"], second["schema"]) = (json!("second"), json!("api"));
        spec["apis"].as_array_mut().unwrap().push(second);
    });
    let refusal = warnings(&document);
    assert!(
        refusal.contains("must not be 'api', which has the tables of 'api'"),
        "{refusal}"
    );
}
