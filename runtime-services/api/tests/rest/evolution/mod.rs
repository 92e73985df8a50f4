//! Random lives of an API: releases of changed types, undos, restarts and writes, with two revisions
//! serving. After each step, all answers are compared with a [`model`].
//!
//! `ORLOP_TEST_SEED` replays one life, and `ORLOP_TEST_LIVES` sets their number.

mod model;

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::IndexedRandom as _};
use serde_json::{Map, Value, json};

use self::model::{COLUMNS, Database, Field, Revision, Row, STATES, changed, text};
use crate::{
    client::Client,
    support::postgres::Postgres,
    test_server::{TestServer, config, until_running},
};

const STEPS: usize = 80;

#[tokio::test]
#[ignore = "needs postgresql"]
async fn all_answers_follow_the_model_while_the_types_change() {
    let number = |name: &str| {
        std::env::var(name)
            .ok()
            .map(|value| value.parse::<u64>().unwrap())
    };
    let seeds = number("ORLOP_TEST_SEED")
        .map_or(0..number("ORLOP_TEST_LIVES").unwrap_or(3), |seed| {
            seed..seed + 1
        });
    for seed in seeds {
        println!("seed {seed}");
        let mut life = Life {
            postgres: Postgres::start().await,
            random: StdRng::seed_from_u64(seed),
            model: Database::default(),
            running: Vec::new(),
            previous: None,
        };
        let first = Revision {
            is_renamed: false,
            fields: [
                ("stars", life.field("stars")),
                ("label", life.field("label")),
            ]
            .into(),
            states: STATES.into(),
            is_guarded: false,
        };
        life.start(first).await;
        for _ in 0..STEPS {
            life.step().await;
            life.compare().await;
        }
    }
}

struct Life {
    postgres: Postgres,
    random: StdRng,
    model: Database,
    /// One or two revisions. The last one is the newest.
    running: Vec<(Revision, TestServer)>,
    /// The revision that has ended last.
    previous: Option<Revision>,
}

impl Life {
    async fn step(&mut self) {
        let at = self.random.random_range(0..self.running.len());
        let (revision, api) = (self.running[at].0.clone(), self.running[at].1.api);
        match (self.random.random_range(0..20), self.previous.clone()) {
            // The end of a release, or its abortion.
            (0..=3, _) if self.running.len() == 2 => self.previous = Some(self.end(at).await),
            (0..=1, Some(previous)) => drop(self.start(previous).await),
            (0..=6, _) if self.running.len() == 1 => {
                let next = self.edit(revision);
                self.start(next).await;
            }
            (7, _) => {
                self.end(at).await;
                assert!(
                    self.start(revision).await,
                    "a revision that has served cannot start again"
                );
            }
            (8, _) => self.delete_label(api).await,
            (9, _) => self.delete_note(&revision, api).await,
            (10..=13, _) => self.update(&revision, api).await,
            _ => self.create(&revision, api).await,
        }
    }

    fn edit(&mut self, mut revision: Revision) -> Revision {
        for _ in 0..self.random.random_range(1..=2) {
            let column = *COLUMNS.choose(&mut self.random).unwrap();
            match self.random.random_range(0..9) {
                0 => revision.is_renamed ^= true,
                1 => revision.is_guarded ^= true,
                // The first state stays, because it is the default.
                2 => revision.states = STATES[..self.random.random_range(1..=3)].into(),
                3 | 4 => drop(revision.fields.remove(column)),
                _ => drop(revision.fields.insert(column, self.field(column))),
            }
        }
        revision
    }

    fn field(&mut self, column: &str) -> Field {
        let default = match column {
            "stars" => Some(json!(self.random.random_range(0..3))),
            "state" => Some(json!(STATES[0])),
            "title" => Some(json!("a")),
            _ => None,
        };
        let default = default.filter(|_| self.random.random_bool(0.4));
        let index = *[None, Some("Plain"), Some("Unique")]
            .choose(&mut self.random)
            .unwrap();
        // The API finds duplicates in a new column only after it has added that, so the refusal would change the table.
        let is_new_and_filled = default.is_some() && !self.model.has_column(column);
        Field {
            is_renamed: self.random.random(),
            is_optional: self.random.random_bool(0.6),
            index: index.filter(|kind| *kind == "Plain" || !is_new_and_filled),
            default,
        }
    }

    /// Returns whether the rows allow the revision.
    async fn start(&mut self, revision: Revision) -> bool {
        println!("start {revision:?}");
        let server = TestServer::start(&self.postgres, config(revision.types())).await;
        if !self.model.start(&revision) {
            let error = server.error().await;
            assert!(
                error.starts_with("the stored data does not allow"),
                "{error}"
            );
            until_running(&self.postgres, self.running.len()).await;
            return false;
        }
        server.until_ready().await;
        self.running.push((revision, server));
        true
    }

    async fn end(&mut self, at: usize) -> Revision {
        let (revision, server) = self.running.remove(at);
        println!("end {revision:?}");
        server.end(&self.postgres, self.running.len()).await;
        revision
    }

    fn revisions(&self) -> Vec<&Revision> {
        self.running.iter().map(|(revision, _)| revision).collect()
    }

    /// Random values for some fields, and their JSON. Nulls and unknown states are among them.
    async fn values(&mut self, revision: &Revision, api: Client, share: f64) -> (Row, Value) {
        let mut sent = Row::new();
        for &column in revision.fields.keys() {
            let value = match column {
                _ if !self.random.random_bool(share) => continue,
                _ if self.random.random_bool(0.1) => Value::Null,
                "stars" => json!(self.random.random_range(0..6)),
                "state" => json!(STATES.choose(&mut self.random)),
                "title" => json!(["a", "b", "c", "d", "e"].choose(&mut self.random)),
                _ => json!(self.label(api).await),
            };
            sent.insert(column, value);
        }
        let body: Map<_, _> = sent
            .iter()
            .map(|(column, value)| (revision.name(column), value.clone()))
            .collect();
        (sent, body.into())
    }

    async fn label(&mut self, api: Client) -> String {
        if self.model.labels.is_empty() || self.random.random() {
            let created = api.post("/api/labels", &json!({})).await.expect(201);
            self.model.labels.push(text(&created.json()["id"]));
        }
        self.model.labels.choose(&mut self.random).unwrap().clone()
    }

    fn note(&mut self) -> Option<(String, Row)> {
        let notes: Vec<_> = self.model.notes.clone().into_iter().collect();
        notes.choose(&mut self.random).cloned()
    }

    async fn create(&mut self, revision: &Revision, api: Client) {
        let (sent, body) = self.values(revision, api, 0.85).await;
        let row = self.model.new_row(revision, &sent);
        let is_complete = revision
            .fields
            .iter()
            .all(|(column, field)| field.is_optional || row.contains_key(column));
        println!("create {body} at {}", revision.path());
        let answer = api.post(revision.path(), &body).await;
        if !revision.accepts(&sent) || !is_complete {
            answer.expect(422);
        } else if self.model.has_conflict(&self.revisions(), "", &row) {
            answer.expect(409);
        } else {
            self.model
                .notes
                .insert(text(&answer.expect(201).json()["id"]), row);
        }
    }

    async fn update(&mut self, revision: &Revision, api: Client) {
        let (sent, body) = self.values(revision, api, 0.5).await;
        let Some((id, before)) = self.note().filter(|_| !sent.is_empty()) else {
            return;
        };
        let row = changed(&before, &sent);
        let status = match () {
            () if !revision.accepts(&sent) => 422,
            () if !revision.can_read(&before) => 404,
            () if !revision.can_read(&row) => 403,
            () if self.model.has_conflict(&self.revisions(), &id, &row) => 409,
            () => 200,
        };
        println!("update {id} with {body}");
        api.patch(&format!("{}/{id}", revision.path()), "*", &body)
            .await
            .expect(status);
        if status == 200 {
            self.model.notes.insert(id, row);
        }
    }

    async fn delete_note(&mut self, revision: &Revision, api: Client) {
        let Some((id, row)) = self.note() else { return };
        println!("delete {id}");
        let answer = api.delete(&format!("{}/{id}", revision.path()), "*").await;
        if revision.can_read(&row) {
            answer.expect(204);
            self.model.notes.remove(&id);
        } else {
            answer.expect(404);
        }
    }

    async fn delete_label(&mut self, api: Client) {
        let label = self.label(api).await;
        println!("delete label {label}");
        let answer = api.delete(&format!("/api/labels/{label}"), "*").await;
        if self.model.is_label_in_use(&self.revisions(), &label) {
            answer.expect(409);
        } else {
            answer.expect(204);
            self.model.labels.retain(|other| *other != label);
        }
    }

    /// Reads all notes from each revision in small pages, in a random order and with a filter for a stored value.
    async fn compare(&mut self) {
        for (revision, server) in &self.running {
            let columns: Vec<_> = revision.fields.keys().copied().collect();
            let sort: Vec<_> = columns.sample(&mut self.random, 2).collect();
            let sort: Vec<_> = sort
                .into_iter()
                .map(|column| (*column, self.random.random::<bool>()))
                .collect();
            let keys = sort.iter().map(|(column, is_descending)| {
                format!(
                    "{}{}",
                    if *is_descending { "-" } else { "" },
                    revision.name(column)
                )
            });
            let keys = if sort.is_empty() {
                "id".to_owned()
            } else {
                keys.collect::<Vec<_>>().join(",")
            };
            let mut path = format!("{}?limit=3&sort={keys}", revision.path());
            let mut ids = self.model.sorted(revision, &sort);
            // A process knows the states of the revisions before it, but not those of a later one.
            let wanted = sort
                .last()
                .zip(ids.first())
                .and_then(|((column, _), id)| Some((*column, self.model.notes[*id].get(column)?)));
            let wanted = wanted.filter(|(column, value)| {
                revision.accepts(&Row::from([(*column, (*value).clone())]))
            });
            if let Some((column, value)) = wanted.filter(|_| self.random.random_bool(0.3)) {
                path = format!("{path}&{}={}", revision.name(column), text(value));
                ids.retain(|id| self.model.notes[*id].get(column) == Some(value));
            }
            let expected = ids
                .into_iter()
                .map(|id| (id.clone(), revision.show(&self.model.notes[id])));
            let listed = server.api.all(&path).await.into_iter().map(|object| {
                let mut members = object.as_object().unwrap().clone();
                members.retain(|name, _| {
                    !["id", "createdAt", "updatedAt", "version"].contains(&name.as_str())
                });
                (text(&object["id"]), members)
            });
            assert_eq!(
                listed.collect::<Vec<_>>(),
                expected.collect::<Vec<_>>(),
                "{path}"
            );
        }
    }
}
