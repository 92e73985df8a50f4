//! What a revision no longer declares holds while an older one runs, and is not in the way after that.

use serde_json::{Value, json};

use crate::{
    support::{postgres::Postgres, until},
    test_server::{TestServer, count, database, open_config},
};

async fn start(postgres: &Postgres, types: &Value) -> TestServer {
    TestServer::ready(postgres, None, open_config(types.clone())).await
}

/// Tasks with a label, steps and a unique code, and the same without these.
fn revisions() -> (Value, Value) {
    let old = json!([
        {"name": "Label"},
        {"name": "Task", "fields": [{"name": "code", "type": "Int"}, {"name": "fax", "type": "Text"}],
         "relations": [{"name": "label", "to": "Label"}],
         "indexes": [{"name": "code", "fields": ["code"], "kind": "Unique"}]},
        {"name": "Step", "partOf": {"type": "Task", "inverse": "steps"}},
    ]);
    (
        old,
        json!([{"name": "Label"}, {"name": "Task", "fields": [{"name": "code", "type": "Int"}]}]),
    )
}

/// Stores a task with all that is removed later. Returns its path and that of its label.
async fn whole_task(server: &TestServer, code: u8) -> [String; 2] {
    let label = server.api.post("/api/labels", &json!({})).await.expect(201);
    let task = json!({"code": code, "fax": "0", "label": label.json()["id"], "steps": [{}]});
    let task = server.api.post("/api/tasks", &task).await.expect(201);
    [task, label].map(|created| created.header("location").to_owned())
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn removed_relations_parts_and_unique_indexes_hold_until_the_old_revision_has_ended() {
    let (postgres, (old, new)) = (Postgres::start().await, revisions());
    let blue = start(&postgres, &old).await;
    let ([_, label], [task, _]) = (whole_task(&blue, 1).await, whole_task(&blue, 2).await);
    let green = start(&postgres, &new).await;
    let api = green.api;
    let refused = api.delete(&label, "*").await.expect(409).json();
    assert_eq!(
        refused["detail"],
        "A row refers to it by the foreign key `task_label_id_fkey`, which is from another revision that still runs or was made by hand."
    );
    api.delete(&task, "*").await.expect(409);
    api.post("/api/tasks", &json!({"code": 1}))
        .await
        .expect(409);

    blue.end(&postgres, 1).await;
    api.delete(&label, "*").await.expect(204);
    api.delete(&task, "*").await.expect(204);
    let twin = api
        .post("/api/tasks", &json!({"code": 1}))
        .await
        .expect(201);
    assert_eq!(count(&database(&postgres).await, "step").await, 2);

    // An undo can live with references to nothing, but cannot keep its promise of unique codes.
    let error = TestServer::start(&postgres, open_config(old.clone()))
        .await
        .error()
        .await;
    assert!(
        error.contains("rows of table `task` have the same code"),
        "{error}"
    );
    api.patch(twin.header("location"), "*", &json!({"code": 3}))
        .await
        .expect(200);
    let blue = start(&postgres, &old).await;
    let tasks = blue
        .api
        .all("/api/tasks?include=label&sort=fax&limit=1")
        .await;
    let shown: Vec<_> = tasks
        .iter()
        .map(|task| json!([task["code"], task["fax"], task["label"]]))
        .collect();
    assert_eq!(shown, [json!([1, "0", null]), json!([3, null, null])]);
    let [_, label] = whole_task(&blue, 4).await;
    blue.api.delete(&label, "*").await.expect(409);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn old_data_is_listed_with_the_statements_that_drop_it_and_nothing_else_is() {
    let (postgres, (old, new)) = (Postgres::start().await, revisions());
    let blue = start(&postgres, &old).await;
    let [task, _] = whole_task(&blue, 1).await;
    let database = database(&postgres).await;
    let by_hand = "create table invoice (task_id uuid references task); insert into invoice select id from task;
        alter table task add column remark text";
    database.batch_execute(by_hand).await.unwrap();
    let green = start(&postgres, &new).await;
    assert_eq!(count(&database, "orlop_unused()").await, 0);

    blue.end(&postgres, 1).await;
    let unused = database
        .query(
            "select kind || ' ' || name, statement from shop.orlop_unused()",
            &[],
        )
        .await
        .unwrap();
    assert_eq!(
        unused.iter().map(|row| row.get(0)).collect::<Vec<&str>>(),
        [
            "foreign key step_task_id_fkey",
            "foreign key task_label_id_fkey",
            "index task_code_key",
            "index task_label_id_ref",
            "column task.fax",
            "column task.label_id",
            "table step",
        ]
    );
    for row in unused {
        database.batch_execute(row.get(1)).await.unwrap();
    }
    assert_eq!(count(&database, "orlop_unused()").await, 0);
    assert_eq!(green.api.get(&task).await.expect(200).json()["code"], 1);
    let refused = green.api.delete(&task, "*").await.expect(409).json();
    assert!(
        refused["detail"]
            .as_str()
            .unwrap()
            .contains("invoice_task_id_fkey"),
        "{refused}"
    );

    green.end(&postgres, 0).await;
    assert_eq!(
        count(&database, "orlop_unused()").await,
        0,
        "no revision says what is used"
    );
    let blue = start(&postgres, &old).await;
    assert_eq!(
        blue.api.get(&task).await.expect(200).json()["fax"],
        Value::Null
    );
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn rows_with_a_removed_value_of_an_enum_are_found_and_paged_but_get_no_company() {
    let postgres = Postgres::start().await;
    let states = |values: Value| json!([{"name": "Task", "fields": [{"name": "state", "type": "Enum", "values": values}]}]);
    let blue = start(&postgres, &states(json!(["done", "held"]))).await;
    for state in ["held", "done", "held"] {
        blue.api
            .post("/api/tasks", &json!({"state": state}))
            .await
            .expect(201);
    }
    let green = start(&postgres, &states(json!(["done"]))).await;
    assert_eq!(
        green.api.all("/api/tasks?sort=-state&limit=1").await.len(),
        3
    );
    assert_eq!(
        green.api.all("/api/tasks?state=held&limit=1").await.len(),
        2
    );
    green.api.get("/api/tasks?state=never").await.expect(400);
    start(&postgres, &states(json!(["done", "later"]))).await;
    until(
        "the running revision knows the value of the next one",
        async || green.api.get("/api/tasks?state=later").await.status == 200,
    )
    .await;
    green
        .api
        .post("/api/tasks", &json!({"state": "held"}))
        .await
        .expect(422);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn the_texts_of_a_field_that_has_become_an_enum_are_found() {
    let postgres = Postgres::start().await;
    let with = |field: Value| json!([{"name": "Task", "fields": [field]}]);
    let blue = start(&postgres, &with(json!({"name": "state", "type": "Text"}))).await;
    let states = with(json!({"name": "state", "type": "Enum", "values": ["done"]}));
    // The second pod of the new revision finds a record that the first one has already changed.
    start(&postgres, &states).await;
    let (green, task) = (start(&postgres, &states).await, json!({"state": "on hold"}));
    for _ in 0..2 {
        blue.api.post("/api/tasks", &task).await.expect(201);
    }
    let found = green
        .api
        .all("/api/tasks?state=on+hold&sort=state&limit=1")
        .await;
    assert_eq!(found.len(), 2);
    green.api.post("/api/tasks", &task).await.expect(422);
}

#[tokio::test]
#[ignore = "needs postgresql"]
async fn a_constraint_that_cannot_be_dropped_during_a_dump_is_named_and_goes_after_it() {
    let (postgres, (old, new)) = (Postgres::start().await, revisions());
    let blue = start(&postgres, &old).await;
    let [_, label] = whole_task(&blue, 1).await;
    let green = start(&postgres, &new).await;
    blue.end(&postgres, 1).await;
    let (dump, api, twin) = (database(&postgres).await, green.api, json!({"code": 1}));
    dump.batch_execute("begin; lock task, label in access share mode")
        .await
        .unwrap();
    for (answer, constraint) in [
        (api.delete(&label, "*").await, "task_label_id_fkey"),
        (api.post("/api/tasks", &twin).await, "task_code_key"),
    ] {
        let detail = answer.expect(503).json()["detail"].to_string();
        assert!(
            detail.contains(constraint) && detail.contains("pg_dump"),
            "{detail}"
        );
    }
    assert_eq!(count(&dump, "pg_index where not indisvalid").await, 0);
    dump.batch_execute("commit").await.unwrap();
    api.delete(&label, "*").await.expect(204);
    api.post("/api/tasks", &twin).await.expect(201);
}
