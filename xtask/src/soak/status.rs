//! `cargo xtask soak --status`: which soaks have not run since their code changed.
//!
//! Nearly every change could break nearly every soak, but nobody runs them all after each. So the
//! status tells a change of a soak's own code, after which it is due, from any other change.

use std::path::Path;

use anyhow::Result;
use clap::ValueEnum as _;

use super::{Kind, Name};
use crate::cargo::Profile;
use crate::last_run::Run;
use crate::progress::print_result;
use crate::{name_of, workspace};

pub(super) fn print() -> Result<()> {
    let root = workspace::root();
    for &name in Name::value_variants() {
        let status = run_of(name, &root).status()?;
        print_result(&format!("{:<13} {status}", name_of(&name)));
    }
    Ok(())
}

/// What is recorded about a run of the soak, and where.
pub(super) fn run_of(name: Name, root: &Path) -> Run<'_> {
    let kind = name.kind();
    let profile = match kind {
        Kind::Laptop | Kind::Storefront => Some(Profile::Release),
        _ => kind.soak().and_then(|soak| soak.images),
    };
    let tests = kind.soak().map_or(&[][..], |soak| soak.tests);
    let files = tests.iter().filter_map(|start| files_of_live_tests(start));
    let subject = subject(name).split_whitespace().map(str::to_owned);
    Run {
        root,
        file: format!("docs/soaks/{}.jsonl", name_of(&name)).into(),
        arguments: format!("soak {}", name_of(&name)),
        profile: profile.or(Some(Profile::Dev)),
        own_code: files.chain(subject).collect(),
    }
}

/// A pattern for the module of the tests whose names begin like this. The names of tests outside
/// of `e2e/suites` begin with a path, and the subject of their soak contains them.
fn files_of_live_tests(start: &str) -> Option<String> {
    let (program, test) = start.split_once("::")?;
    let module = test.split("::").next()?;
    (!program.contains('/')).then(|| format!("e2e/suites/tests/{program}/{module}*"))
}

/// The code that a soak is about, as patterns for git with spaces between them.
fn subject(name: Name) -> &'static str {
    match name {
        Name::Api => "runtime-services/api runtime-services/descriptions operator/cli/src/client*",
        Name::Apps => {
            "e2e/apps operator/cli/src/import operator/job-queues operator/plan/src/kinds/volume
             operator/plan/src/kinds/worker operator/plan/src/program"
        }
        Name::Brokers => {
            "operator/plan/src/kinds/broker operator/plan/src/kinds/worker runtime-services/kafka
             operator/plan/src/protocols/rabbitmq operator/plan/src/protocols/kafka* operator/plan/src/tier
             runtime-services/worker operator/controller/src/protocols/rabbitmq*"
        }
        Name::Cache => "runtime-services/cache",
        Name::CacheFaults | Name::Reshard => {
            "operator/plan/src/kinds/cache operator/*/src/protocols/valkey* operator/plan/src/tier
             operator/*/src/protocols/replicated* runtime-services/cache/src"
        }
        Name::Clusters => {
            "charts operator/plan/src/engine operator/plan/src/kube xtask/src/cluster"
        }
        Name::Complete => "crds operator/schema operator/plan/src/engine",
        Name::Database => {
            "operator/plan/src/kinds/database operator/plan/src/kinds/restore runtime-services/agent
             operator/*/src/protocols/agents* operator/plan/src/tier runtime-services/postgres"
        }
        Name::Delivery => "charts terraform integrations .github e2e/delivery",
        Name::Documents => {
            "operator/plan/src/kinds/database operator/plan/src/kinds/restore runtime-services/agent
             operator/*/src/protocols/mongodb* operator/*/src/protocols/agents* operator/plan/src/tier
             runtime-services/mongodb*"
        }
        Name::Dumps => "operator/cli/src/db runtime-services/postgres",
        Name::Environments => "operator/plan/src/kinds/environment operator/plan/src/isolation",
        Name::Fleet => "operator/controller/src charts/orlop/values.yaml",
        Name::Jobs => "runtime-services/api runtime-services/worker",
        Name::Laptop => "Dockerfile runtime-services/images xtask/src",
        Name::Lives => {
            "e2e/suites/src/lives e2e/suites/tests/lives operator/plan/src/kinds/broker operator/plan/src/kinds/cache
             operator/plan/src/kinds/database operator/plan/src/tier runtime-services/kafka
             runtime-services/mongodb runtime-services/postgres runtime-services/volume operator/plan/src/kinds/volume"
        }
        Name::Logs => "charts e2e/collector runtime-services/telemetry",
        Name::Manual => "docs/tutorial.md docs/guides operator/cli",
        Name::Monitoring => "charts operator/controller/src runtime-services/edge-metrics",
        Name::Outages => "operator/controller/src runtime-services/api/src examples/shop",
        Name::Plans => "operator/cli operator/plan/src",
        Name::Queues => "operator/job-queues operator/plan/src/kinds/worker operator/*/src/protocols/job_queues*",
        Name::Releases => "operator/plan/src/release operator/plan/src/program runtime-services/worker/src",
        Name::Schema => "crds operator/schema",
        Name::Simulator => "operator/plan",
        Name::Speed | Name::Variants => "operator/controller/src operator/plan/src",
        Name::Sizes => "runtime-services/agent runtime-services/mongodb runtime-services/postgres",
        Name::Storefront => "examples/storefront e2e/storefront",
        Name::Upgrade => "charts crds operator/plan/src xtask/src/released.rs",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_of_each_soak_exists_and_its_record_can_be_read() {
        let root = workspace::root();
        for &name in Name::value_variants() {
            let run = run_of(name, &root);
            assert!(run.hash(&run.own_code).unwrap().is_some(), "{name:?}");
            run.status().unwrap();
        }
    }

    #[test]
    fn the_code_of_a_soak_includes_its_live_tests() {
        let code = run_of(Name::Database, Path::new("")).own_code;
        assert_eq!(code[0], "e2e/suites/tests/alone/databases*");
    }
}
