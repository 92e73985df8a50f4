//! `up --context` with stand-ins for docker, kind, helm and kubectl, which record their arguments.

#![allow(clippy::unwrap_used)]

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

const ALL: [&str; 4] = ["docker", "helm", "kind", "kubectl"];

#[test]
fn kind_gets_the_images_of_the_example_for_the_architecture_of_its_nodes() {
    let run = up("kind", &ALL, "--context kind-team", &[]);
    run.assert_calls(&[
        "docker build --platform linux/arm64 --build-arg IMAGES=orlop-edge orlop-fixture-page orlop-operator --",
        "kind load image-archive --name team /",
        "helm --kube-context kind-team upgrade --install orlop",
        r#"{"images":{"edge":"orlop.dev/orlop-edge:1a","operator":"orlop.dev/orlop-operator:1a"}}"#,
        "image: orlop.dev/fixture-page:1",
    ]);
    let address = "port-forward service/hello-edge 8080:80";
    assert!(run.printed.contains(address), "{}", run.printed);
}

#[test]
fn docker_desktop_needs_neither_kind_nor_a_registry() {
    let programs = ["docker", "helm", "kubectl"];
    let run = up("desktop", &programs, "--context docker-desktop", &[]);
    run.assert_calls(&["docker build", "docker load --input /", "rollout status"]);
    assert!(!run.calls.contains("docker push"));
}

#[test]
fn a_registry_gets_all_names_of_the_images_for_the_chosen_platform() {
    let arguments = "--context cloud --push registry.example/team --platform linux/amd64";
    up("registry", &ALL, arguments, &[]).assert_calls(&[
        "docker build --platform linux/amd64 --build-arg IMAGES=orlop-api orlop-cache",
        "docker load --input /",
        "docker tag orlop.dev/orlop-api:1a registry.example/team/orlop-api:1a",
        "docker push registry.example/team/orlop-api:1a",
        "docker push registry.example/team/fixture-page:1",
        r#""operator":"registry.example/team/orlop-operator:1a""#,
        "image: registry.example/team/fixture-page:1",
    ]);
}

#[test]
fn podman_replaces_docker_and_reaches_a_local_registry_without_tls() {
    let programs = ["podman", "helm", "kubectl"];
    up(
        "podman",
        &programs,
        "--context c --push localhost:5000",
        &[],
    )
    .assert_calls(&[
        "podman build",
        "podman push --tls-verify=false localhost:5000/orlop-api:1a",
    ]);
}

#[test]
fn values_have_precedence_and_those_of_the_release_are_kept() {
    let installed = r#"{"images": {"api": "orlop.dev/orlop-api:0", "edge": "acme/nginx:1"}}"#;
    let arguments = "--context kind-kind --set replicas=2 -f team.yaml";
    up("values", &ALL, arguments, &[("INSTALLED", installed)]).assert_calls(&[
        "--dry-run=server --output=json --set replicas=2 --values team.yaml",
        "IMAGES=orlop-api ",
        "--reset-then-reuse-values --values - --set replicas=2 --values team.yaml",
        r#"{"images":{"api":"orlop.dev/orlop-api:1a","operator":"orlop.dev/orlop-operator:1a"}}"#,
    ]);
}

#[test]
fn all_missing_programs_are_named_at_once() {
    let run = up("missing", &["kubectl"], "--context kind-kind", &[]);
    assert!(!run.has_passed && run.calls.is_empty());
    let names = "docker, kind, helm in PATH";
    assert!(run.printed.contains(names), "{}", run.printed);
}

#[test]
fn a_problem_of_a_program_is_reported_before_the_build() {
    for (failing, message) in [
        ("get nodes", "the nodes of context kind-kind"),
        ("docker version", "start it"),
        ("buildx version", "docker-buildx"),
        ("--dry-run", "the chart and its values"),
    ] {
        let run = up(
            "early",
            &ALL,
            "--context kind-kind",
            &[("FAILING", failing)],
        );
        assert!(run.printed.contains(message), "{}", run.printed);
        assert!(!run.has_passed && !run.calls.contains("docker build "));
    }
}

struct Run {
    has_passed: bool,
    printed: String,
    /// The command lines of the stand-ins, and their input.
    calls: String,
}

impl Run {
    /// Checks that the command has passed, and that the calls contain the texts in this order.
    fn assert_calls(&self, texts: &[&str]) {
        assert!(self.has_passed, "{}", self.printed);
        let mut rest = self.calls.as_str();
        for text in texts {
            let found = rest.split_once(text);
            assert!(found.is_some(), "{text} is missing in:\n{}", self.calls);
            rest = found.unwrap().1;
        }
    }
}

/// Installs `examples/hello` with only these programs in `PATH`.
fn up(name: &str, programs: &[&str], arguments: &str, variables: &[(&str, &str)]) -> Run {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folder =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}-{}", std::process::id()));
    fs::create_dir_all(&folder).unwrap();
    for program in programs {
        symlink(package.join("tests/stand_in.sh"), folder.join(program)).unwrap();
    }
    let calls = folder.join("calls");
    fs::write(&calls, "").unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_xtask"))
        .arg("up")
        .args(arguments.split(' '))
        .arg(package.join("../examples/hello"))
        .env_clear()
        .env("PATH", &folder)
        .env("CALLS", &calls)
        .envs(variables.iter().copied())
        .output()
        .unwrap();
    let calls = fs::read_to_string(calls).unwrap();
    fs::remove_dir_all(folder).unwrap();
    Run {
        has_passed: output.status.success(),
        printed: String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
        calls,
    }
}
