//! A fault at each write of a creation, a release, an abort and a removal. The final state must be
//! that of a run without faults.

use std::{cell::Cell, collections::BTreeMap, env};

use orlop_crds::{AppPlatformSpec, release::Verb};
use orlop_plan::Kind;
use serde_json::{Value, json};

use crate::{
    api_server::Resource,
    cluster::at,
    faults::{Faults, WriteOutcome},
    final_state::{all_are_ready, writes_nothing_more},
    manifests::{self, PLATFORM, PLATFORMS, STANDALONE},
    results::{Statistics, Violation, expect_ok},
    simulation::Simulation,
    snapshot::{difference, snapshot},
    user_actions,
};

const APP_SERVICES: Resource = Resource::Of(Kind::AppService);
const FAULTS: [WriteOutcome; 4] = [
    WriteOutcome::CrashBefore,
    WriteOutcome::CrashAfter,
    WriteOutcome::ResponseLost,
    WriteOutcome::RequestLost,
];
/// Each of the tests makes more writes than this.
const WRITES_MIN: usize = 5;

#[test]
fn a_creation_survives_a_fault_at_any_write() {
    let begin = Simulation::new(1, 1, 100);
    with_fault_at_each_write("creation", &begin, |simulation| {
        create_platform(simulation);
        simulation.run_until_stable()
    });
}

#[test]
fn a_creation_of_a_data_service_survives_a_fault_at_any_write() {
    let begin = Simulation::new(1, 1, 100);
    for (kind, spec) in manifests::data_kinds() {
        with_fault_at_each_write(kind.as_str(), &begin, |simulation| {
            let body = manifests::data_service(kind, &spec);
            simulation.api.create(body, at(simulation.now)).unwrap();
            simulation.run_until_stable()
        });
    }
}

#[test]
fn a_creation_of_workers_survives_a_fault_at_any_write() {
    let mut data = manifests::data_services("backend");
    data["databases"] = json!([]);
    data["caches"] = json!([]);
    let workers = data["workers"].take();
    data["workers"] = json!([]);
    let mut spec =
        manifests::platform_spec(&[manifests::service("backend", "example/backend:1", 1)]);
    manifests::set_data_services(&mut spec, data.clone());
    let mut begin = Simulation::new(1, 1, 100);
    let body = manifests::platform(spec.clone());
    begin.api.create(body, at(begin.now)).unwrap();
    begin.settle();

    data["workers"] = workers;
    manifests::set_data_services(&mut spec, data);
    with_fault_at_each_write("workers", &begin, |simulation| {
        set_platform_spec(simulation, spec.clone());
        simulation.run_until_stable()
    });
}

#[test]
fn a_creation_of_jobs_and_an_ingress_survives_a_fault_at_any_write() {
    let spec = AppPlatformSpec {
        jobs: manifests::jobs("backend"),
        edge: serde_json::from_value(json!({"ingress": {"className": "public"}})).unwrap(),
        ..platform_spec(1)
    };
    with_fault_at_each_write("jobs", &running_platform(), |simulation| {
        set_platform_spec(simulation, spec.clone());
        simulation.run_until_stable()?;
        let created = [
            Kind::CronJob,
            Kind::Ingress,
            Kind::Job,
            Kind::PersistentVolumeClaim,
        ];
        let count = |kind| simulation.api.list(Resource::Of(kind)).count();
        assert_eq!(created.map(count), [1, 1, 1, 1], "{created:?}");
        Ok(())
    });
}

#[test]
fn a_creation_of_a_secret_and_a_host_name_survives_a_fault_at_any_write() {
    let env = json!([{"name": "KEY", "secretKeyRef": {"name": "key", "key": "value"}}]);
    let spec = json!({
        "secrets": [{"name": "key"}], "hostNames": [{"name": "backend"}],
        "services": [manifests::service("backend", "example/backend:1", 1)],
        "jobs": [{"name": "report", "image": "example/report:1", "schedule": "30 3 * * *", "env": env}],
    });
    with_fault_at_each_write("secrets", &Simulation::new(1, 1, 100), |simulation| {
        let body = manifests::platform(serde_json::from_value(spec.clone()).unwrap());
        simulation.api.create(body, at(simulation.now)).unwrap();
        simulation.run_until_stable()
    });
}

#[test]
fn a_release_of_an_application_survives_a_fault_at_any_write() {
    with_fault_at_each_write("application", &running_platform(), |simulation| {
        set_platform_spec(simulation, platform_spec(2));
        simulation.run_until_stable()
    });
}

#[test]
fn a_removal_survives_a_fault_at_any_write() {
    let backend = manifests::service("backend", "example/backend:1", 1);
    let spec = manifests::platform_spec(&[backend]);
    with_fault_at_each_write("removal", &running_platform(), |simulation| {
        set_platform_spec(simulation, spec.clone());
        simulation.run_until_stable()
    });
}

#[test]
fn a_release_with_all_phases_survives_a_fault_at_any_write() {
    with_fault_at_each_write("release", &running_service(), |simulation| {
        declare_next_image(simulation);
        simulation.run_until_stable()
    });
}

#[test]
fn an_abort_survives_a_fault_at_any_write() {
    let is_aborted = Cell::new(false);
    with_fault_at_each_write("abort", &running_service(), |simulation| {
        declare_next_image(simulation);
        // A fault delays the release, so the abort may come in any phase. The promotion after it
        // always leads to the new revision.
        for verb in [Verb::Abort, Verb::PromoteFull] {
            for _ in 0..60 {
                simulation.step()?;
            }
            user_actions::command_declared(simulation, STANDALONE, verb);
            simulation.run_until_stable()?;
            let service = simulation.api.get(APP_SERVICES, STANDALONE).unwrap();
            let record = service.body.primary().unwrap().release_record().unwrap();
            is_aborted.set(is_aborted.get() || record.hold.is_some());
        }
        Ok(())
    });
    assert!(is_aborted.get(), "no release is aborted");
}

fn running_platform() -> Simulation {
    let mut simulation = Simulation::new(1, 1, 100);
    create_platform(&mut simulation);
    simulation.settle();
    simulation
}

fn create_platform(simulation: &mut Simulation) {
    let body = manifests::platform(platform_spec(1));
    simulation.api.create(body, at(simulation.now)).unwrap();
}

fn platform_spec(version: u32) -> AppPlatformSpec {
    let frontend = manifests::service("frontend", &format!("example/frontend:{version}"), 2);
    let frontend = manifests::with_route(manifests::with_use(frontend, "backend"), "/");
    let backend = manifests::service("backend", &format!("example/backend:{version}"), 1);
    manifests::platform_spec(&[frontend, backend])
}

fn set_platform_spec(simulation: &mut Simulation, spec: AppPlatformSpec) {
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        body.app_platform_mut().unwrap().spec = spec;
    });
}

fn running_service() -> Simulation {
    let mut simulation = Simulation::new(1, 1, 100);
    let spec = manifests::spec_with_all_phases("example/standalone:1", 2);
    let body = manifests::standalone(spec);
    simulation.api.create(body, at(simulation.now)).unwrap();
    simulation.settle();
    simulation
}

fn declare_next_image(simulation: &mut Simulation) {
    simulation.api.edit(APP_SERVICES, STANDALONE, |body| {
        let spec = manifests::spec_with_all_phases("example/standalone:2", 2);
        body.app_service_mut().unwrap().spec = spec;
    });
}

/// Repeats `change` from the same begin, with a fault at another write each time.
fn with_fault_at_each_write(
    name: &str,
    begin: &Simulation,
    change: impl Fn(&mut Simulation) -> Result<(), Violation>,
) {
    let run = |faults: Faults| {
        let mut simulation = begin.clone();
        simulation.faults = faults.after(simulation.statistics.writes);
        change(&mut simulation).map(|()| simulation)
    };
    let expected = snapshot(&expect_ok(run(Faults::None)).api);
    let mut statistics = Statistics::default();
    let mut writes = 0;
    loop {
        let mut is_reached = false;
        for outcome in faults_at(writes) {
            let fault = Faults::At {
                write: writes,
                outcome: *outcome,
            };
            let finished = run(fault).and_then(|mut simulation| {
                is_reached |= simulation.faults.is_reached(simulation.statistics.writes);
                ends_as_expected(&mut simulation, &expected)?;
                Ok(simulation.finished())
            });
            statistics.add(finished.unwrap_or_else(|violation| {
                panic!("{name}, write {writes}, {outcome:?}: {violation}")
            }));
        }
        if !is_reached {
            break;
        }
        writes += 1;
    }
    assert!(writes > WRITES_MIN, "{name}: only {writes} writes");
    println!("{name}: {writes} writes with faults; {statistics}");
}

/// All faults if `ORLOP_SIM_SEEDS` is set. Otherwise one fault, which changes from write to write, so
/// that the tests stay below 20 s without optimisation.
fn faults_at(write: usize) -> &'static [WriteOutcome] {
    if env::var_os("ORLOP_SIM_SEEDS").is_some() {
        return &FAULTS;
    }
    let index = write % FAULTS.len();
    &FAULTS[index..=index]
}

fn ends_as_expected(
    simulation: &mut Simulation,
    expected: &BTreeMap<String, Value>,
) -> Result<(), Violation> {
    if let Some(difference) = difference(&snapshot(&simulation.api), expected) {
        return Err(simulation.violation(difference));
    }
    all_are_ready(simulation)?;
    writes_nothing_more(simulation)
}
