//! Puts the converted containers together, with what depends on several of them: who connects to whom, who shares a
//! volume, and who waits for a migration.

mod migration;

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{
    Notes, addresses,
    compose::Project,
    container::{Container, Names, seconds},
    environment::{self, Mention},
    mounts::{self, Mount},
    ports::Ports,
    roles,
    tiers::{self, Engine},
    values::Values,
};
use crate::Failure;

/// A container that keeps its image.
struct Program {
    container: Container,
    /// Its list in the application, and its entry there.
    list: &'static str,
    spec: Value,
    mentions: Vec<Mention>,
    ports: Ports,
    mounts: Vec<Mount>,
}

struct Application<'a> {
    name: String,
    tiers: Vec<Container>,
    programs: Vec<Program>,
    lists: BTreeMap<&'static str, Vec<Value>>,
    notes: &'a Notes,
}

/// Returns the AppPlatform, and the Secrets and ConfigMaps to which it refers.
pub(super) fn convert(mut project: Project, notes: &Notes) -> Result<(Value, Vec<Value>), Failure> {
    let name = Names::default().unique(&project.name);
    let containers = containers(&mut project, &name, notes)?;
    let of_project = project
        .variables
        .iter()
        .map(|(name, value)| (name.as_str(), value.as_str()));
    let of_containers = containers
        .iter()
        .flat_map(Container::variables)
        .map(|(name, value, _)| (name, value));
    let options = containers
        .iter()
        .flat_map(|container| container.command.windows(2));
    let options = options
        .filter(|pair| pair[0].starts_with("--"))
        .map(|pair| (pair[0].as_str(), pair[1].as_str()));
    let mut values = Values::new(&name, of_containers.chain(of_project).chain(options));
    let images = containers
        .iter()
        .filter(|container| Engine::of(container).is_none());
    let specs: Vec<_> = images
        .map(|program| environment::convert(program, &containers, &name, &mut values, notes))
        .collect();

    let mut application = Application {
        name,
        tiers: Vec::new(),
        programs: Vec::new(),
        lists: BTreeMap::new(),
        notes,
    };
    let mut specs = specs.into_iter();
    for mut container in containers {
        if let Some(engine) = Engine::of(&container) {
            let (list, entry) = tiers::convert(&mut container, engine, notes);
            application.lists.entry(list).or_default().push(entry);
            container.rest.report_rest("", notes);
            application.tiers.push(container);
        } else if let Some((mut spec, mentions)) = specs.next() {
            container.add_user(&mut spec, notes);
            container.add_resources(&mut spec, notes);
            let ports = Ports::take(&mut container, &mut spec, &values, notes);
            let mounts = mounts::take(&mut container, &project, &mut values, notes)?;
            application.programs.push(Program {
                container,
                list: "services",
                spec,
                mentions,
                ports,
                mounts,
            });
        }
    }
    application.connect(&values);
    application.choose_lists();
    application.add_volumes();
    application.add_migration();
    application.warn_of_root();

    for (_, volume) in project.rest.take("volumes").entries() {
        let mut volume = volume.clone();
        if volume.text_of("driver") == Some("local") {
            volume.take("driver");
        }
        volume.report_rest("", notes);
    }
    project.rest.take("secrets");
    project.rest.take("configs");
    project.rest.report_rest("", notes);
    let Application {
        name,
        programs,
        mut lists,
        ..
    } = application;
    for program in programs {
        lists.entry(program.list).or_default().push(program.spec);
    }
    let manifest = json!({"apiVersion": "orlop.dev/v1alpha1", "kind": "AppPlatform", "metadata": {"name": name}, "spec": lists});
    Ok((manifest, values.into_objects()))
}

fn containers(
    project: &mut Project,
    application: &str,
    notes: &Notes,
) -> Result<Vec<Container>, Failure> {
    let mut names = Names::default();
    names.unique("edge");
    let mut all = Vec::new();
    for (name, item) in project.services.drain(..) {
        let mut container = Container::new(name, item, application, &mut names, notes)?;
        container.share_image(&all);
        all.push(container);
    }
    // A link can give another container a further name.
    let links: Vec<_> = all
        .iter_mut()
        .flat_map(|container| container.rest.take("links").items().to_vec())
        .collect();
    for (service, alias) in links.iter().filter_map(|link| link.text()?.split_once(':')) {
        let linked = all
            .iter_mut()
            .filter(|container| container.hosts[0] == service);
        linked.for_each(|container| container.hosts.push(alias.to_owned()));
    }
    let has_kafka = all
        .iter()
        .any(|container| Engine::of(container) == Some(Engine::Kafka));
    all.retain(|container| {
        let why = tiers::why_needless(container, has_kafka);
        if let Some(why) = why {
            notes.add(
                &container.place,
                format!("'{}' is dropped: {why}", container.hosts[0]),
            );
        }
        why.is_none()
    });
    Ok(all)
}

fn remove(spec: &mut Value, field: &str) -> Option<Value> {
    spec.as_object_mut()?.remove(field)
}

impl Application<'_> {
    /// Opens the ports that others expect, and keeps the names that may be in a mounted file or in a program's code.
    fn connect(&mut self, values: &Values) {
        let in_files: Vec<_> = values.texts().flat_map(addresses::find).collect();
        let mentions = || self.programs.iter().flat_map(|program| &program.mentions);
        let mut expected: Vec<_> = mentions()
            .map(|mention| (mention.component.clone(), mention.port))
            .collect();
        let servers = self
            .programs
            .iter()
            .map(|program| (&program.container, program.ports.main().is_some()));
        for (server, has_port) in self.tiers.iter().map(|tier| (tier, true)).chain(servers) {
            let named: Vec<_> = in_files
                .iter()
                .filter(|address| server.hosts.iter().any(|host| host == address.host))
                .collect();
            let host = named
                .first()
                .map_or(server.hosts[0].as_str(), |address| address.host);
            // Programs of one image only depend on each other for the order of their start.
            let may_connect = |client: &Container| {
                client.image != server.image && client.depends_on(server).is_some()
            };
            let has_silent_client = self.programs.iter().any(|client| {
                let is_named = client
                    .mentions
                    .iter()
                    .any(|mention| mention.component == server.name);
                let is_in_script = client
                    .container
                    .words()
                    .windows(2)
                    .any(|pair| pair[1] == host && ["-h", "-z"].contains(&pair[0]));
                is_in_script || !is_named && may_connect(&client.container)
            });
            let is_unused_tier = Engine::of(server).is_some()
                && mentions().all(|mention| mention.component != server.name);
            if named.is_empty() && !(has_port && (has_silent_client || is_unused_tier)) {
                continue;
            }
            let ports = named
                .iter()
                .map(|address| address.port.or(Some(80)))
                .chain(named.is_empty().then_some(None));
            expected.extend(ports.map(|port| (server.name.clone(), port)));
            let new = format!("{}-{}", self.name, server.name);
            let login =
                Engine::of(server).map_or("", |_| "; its clients need the login of its binding");
            if Names::default().unique(host) == host
                && !host.starts_with(&format!("{}-", self.name))
            {
                let alias = if host == server.name {
                    json!({"name": host})
                } else {
                    json!({"name": host, "component": server.name})
                };
                self.lists.entry("hostNames").or_default().push(alias);
                self.notes.add(&server.place, format!("guess: a program has the host '{host}' in its code or files, so that name stays{login}"));
            } else {
                self.notes.add(&server.place, format!("a program may have the host '{host}' in its code or files, which must be '{new}'{login}"));
            }
        }
        for program in &mut self.programs {
            let own = expected
                .iter()
                .filter(|(component, _)| *component == program.container.name);
            program.ports.expected = own.map(|(_, port)| *port).collect();
        }
    }

    fn choose_lists(&mut self) {
        let (notes, mut has_root) = (self.notes, false);
        // The first public server gets the requests for any host.
        self.programs
            .sort_by_key(|program| (!program.ports.is_public, !program.ports.has_clients()));
        for index in 0..self.programs.len() {
            let is_awaited = self.programs.iter().any(|other| {
                roles::waits_for_end(&other.container, &self.programs[index].container)
            });
            let Program {
                container,
                list,
                spec,
                mentions,
                ports,
                ..
            } = &mut self.programs[index];
            if is_awaited || roles::is_task(container) && !ports.has_clients() {
                *list = "jobs";
                remove(spec, "probes");
                container.rest.take("restart");
                container.rest.report_rest("", notes);
                continue;
            }
            let replicas = ["deploy.replicas", "scale"]
                .map(|key| container.parsed(key, |text| text.parse::<u64>().ok(), notes));
            let replicas = replicas.into_iter().flatten().next();
            let stop = container.parsed("stop_grace_period", seconds, notes);
            let is_scheduler = roles::is_scheduler(container);
            if !is_scheduler
                && !ports.has_clients()
                && replicas != Some(0)
                && roles::make_pool(container, mentions, spec, notes)
            {
                *list = "workers";
                spec["scale"]["max"] = json!(replicas.or(spec["scale"]["max"].as_u64()));
            } else {
                ports.add_to(spec, container, &mut has_root, notes);
                if is_scheduler {
                    spec["singleInstance"] = json!(true);
                    notes.add(
                        &container.place,
                        format!(
                            "guess: '{}' is a scheduler, of which only one may run",
                            container.name
                        ),
                    );
                }
                if let Some(replicas) = replicas {
                    spec["replicas"] = json!(replicas);
                }
            }
            if let Some(seconds) = stop {
                spec[if *list == "workers" {
                    "drain"
                } else {
                    "stopTimeout"
                }] = json!(format!("{seconds}s"));
            }
            container.rest.report_rest("", notes);
        }
    }

    /// Docker starts an image without a user as root, and Kubernetes then refuses to start it here.
    fn warn_of_root(&self) {
        let mut programs = self.programs.iter();
        if let Some(first) = programs.find(|program| program.spec["runAsUser"].is_null()) {
            self.notes.add(
                &first.container.place,
                "this image, like any other, does not start if it names no user: set `runAsUser` then, to 0 if it needs root",
            );
        }
    }

    /// Data that one pod has to itself gets a claim for one writer, and the rest is shared.
    fn add_volumes(&mut self) {
        let all: Vec<_> = self
            .programs
            .iter()
            .flat_map(|program| &program.mounts)
            .collect();
        mounts::report_nested(&all, self.notes);
        let mut pods: BTreeMap<&str, u64> = BTreeMap::new();
        for program in &self.programs {
            let replicas = if program.list == "services" {
                program.spec["replicas"].as_u64().unwrap_or(1).clamp(1, 2)
            } else {
                2
            };
            for source in program.mounts.iter().filter_map(Mount::data) {
                *pods.entry(source).or_default() += replicas;
            }
        }
        let mut folders = Names::default();
        let shared = pods.into_iter().filter(|(_, pods)| *pods > 1);
        let shared: BTreeMap<_, _> = shared
            .map(|(source, _)| (source.to_owned(), folders.unique(mounts::last_part(source))))
            .collect();
        if !shared.is_empty() {
            self.lists.insert(
                "volumes",
                vec![json!({"name": mounts::SHARED_VOLUME, "size": mounts::SIZE})],
            );
        }
        self.keep_single_writers(&shared);
        for program in self
            .programs
            .iter_mut()
            .filter(|program| !program.mounts.is_empty())
        {
            program.spec["volumes"] = mounts::volumes(&program.mounts, &shared, self.notes).into();
        }
    }

    /// A database may share its volume with a container that only copies it, and two revisions would destroy its
    /// files. They may only overlap if a second pod of the same image already uses the volume.
    fn keep_single_writers(&mut self, shared: &BTreeMap<String, String>) {
        for index in 0..self.programs.len() {
            let Program {
                container,
                list,
                spec,
                mounts,
                ..
            } = &self.programs[index];
            let has_twin = |source: &str| {
                self.programs.iter().any(|other| {
                    let is_twin = other.container.name != container.name
                        && other.container.image == container.image;
                    // Two containers of a database's image are a server and a client.
                    is_twin
                        && other.list != "jobs"
                        && spec["protocol"].is_null()
                        && other
                            .mounts
                            .iter()
                            .any(|mount| mount.data() == Some(source))
                })
            };
            let is_alone = mounts
                .iter()
                .filter_map(Mount::data)
                .any(|source| shared.contains_key(source) && !has_twin(source));
            if is_alone && *list == "services" && spec["replicas"].as_u64() <= Some(1) {
                let note = format!(
                    "guess: two pods of '{}' must not use its files at once, so its releases have a pause",
                    container.name
                );
                self.notes.add(&container.place, note);
                self.programs[index].spec["singleInstance"] = json!(true);
            }
        }
    }
}
