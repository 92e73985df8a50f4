//! The order in which programs start. Compose has any order, and Orlop has one migration for which programs wait.

use serde_json::{Map, Value, json};

use super::{Application, Program, remove};
use crate::import::roles;

impl Application<'_> {
    /// The task for which most programs wait becomes their migration. A service with the same settings runs it, or
    /// else one of its own that has no replicas.
    pub(super) fn add_migration(&mut self) {
        let follows = |program: &Program, task: &Program| {
            let (own, task) = (&program.container, &task.container);
            roles::waits_for_end(own, task)
                || program.list != "jobs" && roles::is_migration(task) && own.image == task.image
        };
        let followers = |task: &Program| {
            self.programs
                .iter()
                .filter(|program| follows(program, task))
                .count()
        };
        let tasks = self
            .programs
            .iter()
            .enumerate()
            .filter(|(_, task)| task.list == "jobs" && followers(task) > 0);
        if let Some((index, _)) =
            tasks.max_by_key(|(_, task)| (roles::is_migration(&task.container), followers(task)))
        {
            let mut task = self.programs.remove(index);
            let migrate = take_command(&mut task.spec);
            let leader = self.programs.iter().position(|program| {
                program.list == "services"
                    && follows(program, &task)
                    && can_run(&program.spec, &task.spec)
            });
            let name = leader
                .map_or(&task, |index| &self.programs[index])
                .container
                .name
                .clone();
            self.notes.add(
                &task.container.place,
                format!("guess: this is a migration, which runs before each release of '{name}'"),
            );
            for program in self
                .programs
                .iter_mut()
                .filter(|program| program.container.name != name && follows(program, &task))
            {
                program.spec["migratedBy"] = json!(name);
            }
            let leader = leader.unwrap_or_else(|| {
                (task.list, task.spec["replicas"]) = ("services", json!(0));
                self.programs.insert(index, task);
                index
            });
            self.programs[leader].spec["release"] = json!({"migrate": migrate});
        }
        for Program {
            container, list, ..
        } in &self.programs
        {
            if *list == "jobs" {
                self.notes.add(
                    &container.place,
                    format!(
                        "guess: '{}' runs once for each change; no program waits for it",
                        container.name
                    ),
                );
            }
            let servers = self
                .programs
                .iter()
                .filter(|other| !roles::waits_for_end(container, &other.container));
            for entry in servers.filter_map(|other| container.depends_on(&other.container)) {
                self.notes.add(
                    &entry.place,
                    "this order is dropped: a program only waits for data services and a migration",
                );
            }
        }
    }
}

/// The field `release.migrate` for a task. It needs a command, or else an image, which then needs its own user.
fn take_command(task: &mut Value) -> Map<String, Value> {
    let taken = ["command", "args"].map(|field| Some((field.to_owned(), remove(task, field)?)));
    let mut migrate: Map<_, _> = taken.into_iter().flatten().collect();
    if migrate.is_empty() {
        let copied = ["image", "runAsUser", "runAsGroup"]
            .map(|field| Some((field.to_owned(), task.get(field)?.clone())));
        migrate.extend(copied.into_iter().flatten());
    }
    migrate
}

/// Whether a migration of the service would have all that the task has.
fn can_run(service: &Value, task: &Value) -> bool {
    let has_all = |field: &str| {
        let mut needed = task[field].as_array().into_iter().flatten();
        needed.all(|entry| {
            service[field]
                .as_array()
                .is_some_and(|own| own.contains(entry))
        })
    };
    ["image", "runAsUser", "runAsGroup"]
        .iter()
        .all(|field| service[field] == task[field])
        && ["env", "uses", "volumes"].into_iter().all(has_all)
}
