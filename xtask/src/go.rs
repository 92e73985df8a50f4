//! The programs that are built from the Go modules below `e2e`. They are built again only if their
//! sources change.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};
use sha2::{Digest, Sha256};

use crate::cluster::Layout;
use crate::command::{output, run};
use crate::folder;
use crate::progress::Progress;

/// Kubernetes needs about eight minutes on two idle cores, and much longer if they are busy.
const BUILD_LIMIT: Duration = Duration::from_mins(40);
const QUERY_LIMIT: Duration = Duration::from_mins(5);

/// The module of the local Kubernetes.
const CLUSTER_MODULE: &str = "cluster";

/// Variables of every call of `go`. They replace settings that users have for their own modules.
pub(crate) const ENVIRONMENT: [(&str, &str); 7] = [
    ("CGO_ENABLED", "0"),
    ("GOOS", ""),
    ("GOARCH", ""),
    ("GOWORK", "off"),
    // git refuses to give root the state of another user's checkout.
    ("GOFLAGS", "-buildvcs=false"),
    // The compiler spends a fifth of its time on garbage collection. It does less of it until one
    // process uses 3 GiB.
    ("GOGC", "800"),
    ("GOMEMLIMIT", "3GiB"),
];

/// Large packages in which the programs spend little time. They compile faster without optimisation.
const RARELY_RUN: &[&str] = &[
    "cloud.google.com",
    "github.com/Azure",
    "github.com/AzureAD",
    "github.com/ProtonMail",
    "github.com/argoproj",
    "github.com/casbin",
    "github.com/cloudflare",
    "github.com/container-storage-interface",
    "github.com/elastic",
    "github.com/go-git",
    "github.com/google/gnostic-models",
    "github.com/google/go-github",
    "github.com/open-telemetry",
    "github.com/opensearch-project",
    "github.com/quic-go",
    "github.com/redis",
    "go.opentelemetry.io/collector",
    "go.opentelemetry.io/otel/semconv",
    "helm.sh",
    "k8s.io/client-go/applyconfigurations",
    "k8s.io/client-go/informers",
    "k8s.io/client-go/kubernetes",
    "k8s.io/client-go/listers",
    "k8s.io/dynamic-resource-allocation",
    "k8s.io/kubectl",
    "k8s.io/kubernetes/cmd",
    "k8s.io/kubernetes/pkg/apis",
    "k8s.io/kubernetes/pkg/controller",
    "k8s.io/kubernetes/pkg/generated",
    "k8s.io/kubernetes/pkg/registry",
    "k8s.io/kubernetes/pkg/scheduler",
    "k8s.io/kubernetes/pkg/volume",
    "k8s.io/kubernetes/plugin",
    "oras.land",
    "sigs.k8s.io/kustomize",
];

struct Program {
    name: &'static str,
    /// Folder of the module below `e2e`.
    module: &'static str,
    package: &'static str,
    /// Folders of the module with sources of this program.
    sources: &'static [&'static str],
}

/// All components of the local Kubernetes.
const CLUSTER: Program = Program {
    name: "cluster",
    module: CLUSTER_MODULE,
    package: ".",
    sources: &[".", "certificates", "podevents"],
};
const HELM: Program = Program {
    name: "helm",
    module: "helm",
    package: "helm.sh/helm/v3/cmd/helm",
    sources: &[],
};
/// Argo Rollouts, which the benchmarks compare with.
const ROLLOUTS: Program = Program {
    name: "rollouts-controller",
    module: "bench/peers/rollouts",
    package: "github.com/argoproj/argo-rollouts/cmd/rollouts-controller",
    sources: &[],
};
/// The operator of CloudNativePG, which the benchmarks compare with.
const CLOUDNATIVE_PG: Program = Program {
    name: "manager",
    module: "bench/peers/cloudnative-pg",
    package: "github.com/cloudnative-pg/cloudnative-pg/cmd/manager",
    sources: &[],
};
/// The two programs of KEDA, which the benchmarks compare with.
const KEDA_OPERATOR: Program = Program {
    name: "keda",
    module: "bench/peers/keda",
    package: "github.com/kedacore/keda/v2/cmd/operator",
    sources: &[],
};
const KEDA_ADAPTER: Program = Program {
    name: "keda-adapter",
    package: "github.com/kedacore/keda/v2/cmd/adapter",
    ..KEDA_OPERATOR
};
/// KWOK, which simulates the nodes of the fleet's benchmark.
const KWOK: Program = Program {
    name: "kwok",
    module: "bench/kwok",
    package: "sigs.k8s.io/kwok/cmd/kwok",
    sources: &[],
};
/// The controllers and the repo server of Argo CD, and its engine for scripts.
const ARGOCD: Program = Program {
    name: "argocd",
    module: "delivery/argocd",
    package: ".",
    sources: &[".", "../lua"],
};
/// The OpenTelemetry Collector with the components of the chart.
const COLLECTOR: Program = Program {
    name: "collector",
    module: "collector",
    package: ".",
    sources: &["."],
};
const ACTIONLINT: Program = Program {
    name: "actionlint",
    module: "delivery/actionlint",
    package: "github.com/rhysd/actionlint/cmd/actionlint",
    sources: &[],
};

/// Builds the components of the local Kubernetes, and helm.
/// Returns a digest that changes with the components.
pub(crate) fn cluster(layout: &Layout, progress: Progress) -> anyhow::Result<String> {
    build(layout, &[&CLUSTER], "build Kubernetes", progress)?;
    helm(layout, progress)?;
    digest(layout, &CLUSTER)
}

pub(crate) fn helm(layout: &Layout, progress: Progress) -> anyhow::Result<PathBuf> {
    build(layout, &[&HELM], "build helm", progress)?;
    Ok(layout.bin().join(HELM.name))
}

/// Returns the controller of Argo Rollouts and the folder of its definitions.
pub(crate) fn rollouts(layout: &Layout, progress: Progress) -> anyhow::Result<(PathBuf, PathBuf)> {
    build(layout, &[&ROLLOUTS], "build Argo Rollouts", progress)?;
    let source = source(layout, ROLLOUTS.module, "github.com/argoproj/argo-rollouts")?;
    Ok((
        layout.bin().join(ROLLOUTS.name),
        source.join("manifests/crds"),
    ))
}

/// Returns the operator of CloudNativePG and its released manifest.
pub(crate) fn cloudnative_pg(
    layout: &Layout,
    progress: Progress,
) -> anyhow::Result<(PathBuf, PathBuf)> {
    build(layout, &[&CLOUDNATIVE_PG], "build CloudNativePG", progress)?;
    let module = "github.com/cloudnative-pg/cloudnative-pg";
    let source = source(layout, CLOUDNATIVE_PG.module, module)?;
    let version = source.to_string_lossy();
    let version = version.rsplit("@v").next().unwrap_or_default();
    let manifest = source.join(format!("releases/cnpg-{version}.yaml"));
    Ok((layout.bin().join(CLOUDNATIVE_PG.name), manifest))
}

/// Returns the operator of KEDA, beside which its adapter is, and the folder of its manifests.
pub(crate) fn keda(layout: &Layout, progress: Progress) -> anyhow::Result<(PathBuf, PathBuf)> {
    build(
        layout,
        &[&KEDA_OPERATOR, &KEDA_ADAPTER],
        "build KEDA",
        progress,
    )?;
    let source = source(layout, KEDA_OPERATOR.module, "github.com/kedacore/keda/v2")?;
    Ok((
        layout.bin().join(KEDA_OPERATOR.name),
        source.join("config/minimal"),
    ))
}

/// Returns the folder of KWOK's source.
pub(crate) fn kwok(layout: &Layout, progress: Progress) -> anyhow::Result<PathBuf> {
    build(layout, &[&KWOK], "build KWOK", progress)?;
    source(layout, KWOK.module, "sigs.k8s.io/kwok")
}

/// Returns Argo CD and the folder of its source.
pub(crate) fn argocd(layout: &Layout, progress: Progress) -> anyhow::Result<(PathBuf, PathBuf)> {
    build(layout, &[&ARGOCD], "build Argo CD", progress)?;
    let source = source(layout, ARGOCD.module, "github.com/argoproj/argo-cd/v3")?;
    Ok((layout.bin().join(ARGOCD.name), source))
}

pub(crate) fn collector(layout: &Layout, progress: Progress) -> anyhow::Result<PathBuf> {
    build(layout, &[&COLLECTOR], "build the collector", progress)?;
    Ok(layout.bin().join(COLLECTOR.name))
}

pub(crate) fn actionlint(layout: &Layout, progress: Progress) -> anyhow::Result<PathBuf> {
    build(layout, &[&ACTIONLINT], "build actionlint", progress)?;
    Ok(layout.bin().join(ACTIONLINT.name))
}

/// The program of the containers that keep the namespaces of pods open. It is compiled from
/// Kubernetes' own source.
pub(crate) fn pause(layout: &Layout) -> anyhow::Result<PathBuf> {
    let binary = layout.bin().join("pause");
    if binary.exists() {
        return Ok(binary);
    }
    let kubernetes = source(layout, CLUSTER_MODULE, "k8s.io/kubernetes")?;
    let unfinished = layout.bin().join("pause.new");
    let mut compile = Command::new("gcc");
    compile
        .args(["-Os", "-static", "-DVERSION=local", "-o"])
        .arg(&unfinished)
        .arg(kubernetes.join("build/pause/linux/pause.c"));
    run(&mut compile, QUERY_LIMIT)?;
    fs::rename(&unfinished, &binary)?;
    Ok(binary)
}

/// Builds those programs of one module whose digest has changed, in one run of the compiler.
fn build(
    layout: &Layout,
    programs: &[&Program],
    step: &str,
    progress: Progress,
) -> anyhow::Result<()> {
    let mut changed = Vec::new();
    for program in programs {
        let digest = digest(layout, program)?;
        let built = fs::read_to_string(digest_file(layout, program));
        if !layout.bin().join(program.name).exists() || built.ok().as_ref() != Some(&digest) {
            changed.push((*program, digest));
        }
    }
    let Some((Program { module, .. }, _)) = changed.first() else {
        return Ok(());
    };
    progress.step(step, || {
        let unfinished = layout.bin().join("new");
        fs::create_dir_all(&unfinished)?;
        let mut build = go(layout, module);
        build
            .args(["build", "-trimpath"])
            // One compiler runs on each core. Further threads in each of them only cost time.
            .arg("-toolexec=env GOMAXPROCS=1")
            .args(flags_of(module))
            .arg("-ldflags")
            .arg(linker_flags(layout, module)?)
            .arg("-o")
            .arg(&unfinished)
            .args(changed.iter().map(|(program, _)| program.package));
        run(&mut build, BUILD_LIMIT)?;
        for (program, digest) in &changed {
            // The present file may be running, so it is replaced and not overwritten.
            let binary = program.package.rsplit('/').next().filter(|it| *it != ".");
            fs::rename(
                unfinished.join(binary.unwrap_or(program.name)),
                layout.bin().join(program.name),
            )
            .with_context(|| format!("failed to replace {}", program.name))?;
            fs::write(digest_file(layout, program), digest)?;
        }
        Ok(())
    })
}

fn digest_file(layout: &Layout, program: &Program) -> PathBuf {
    layout.bin().join(format!("{}.digest", program.name))
}

/// Covers everything that a program is built from: sources, versions, flags and compiler.
fn digest(layout: &Layout, program: &Program) -> anyhow::Result<String> {
    let module = layout.modules().join(program.module);
    let mut files = vec![module.join("go.mod"), module.join("go.sum")];
    for folder in program.sources {
        files.extend(folder::files(&module.join(folder), &["go"])?);
    }
    let mut digest = Sha256::new();
    for file in files {
        digest
            .update(fs::read(&file).with_context(|| format!("failed to read {}", file.display()))?);
    }
    digest.update(flags_of(program.module).concat());
    digest.update(linker_flags(layout, program.module)?);
    let compiler = output(Command::new("go").arg("version"), QUERY_LIMIT)
        .context("Kubernetes is built with Go; install Go 1.27 or newer")?;
    digest.update(compiler);
    Ok(hex::encode(digest.finalize()))
}

/// Where the source of a dependency of a module is.
fn source(layout: &Layout, module: &str, dependency: &str) -> anyhow::Result<PathBuf> {
    let mut list = go(layout, module);
    list.args(["list", "-m", "-f", "{{.Dir}}", dependency]);
    Ok(output(&mut list, QUERY_LIMIT)?.trim().into())
}

fn go(layout: &Layout, module: &str) -> Command {
    let mut command = Command::new("go");
    command
        .current_dir(layout.modules().join(module))
        .envs(ENVIRONMENT);
    command
}

/// The linker removes debug information, so the compiler need not create it. This saves a tenth of its
/// time. Modules with the same flags share compiled packages.
pub(crate) fn compiler_flags() -> Vec<String> {
    let unoptimised = RARELY_RUN.iter();
    let unoptimised = unoptimised.map(|path| format!("-gcflags={path}/...=-dwarf=false -N -l"));
    let all = "-gcflags=all=-dwarf=false".to_owned();
    [all].into_iter().chain(unoptimised).collect()
}

/// A peer of a benchmark is optimised completely, as its makers build it. KEDA only waits for
/// its timers, and has large libraries for other scalers.
fn flags_of(module: &str) -> Vec<String> {
    if [ROLLOUTS.module, CLOUDNATIVE_PG.module].contains(&module) {
        return Vec::new();
    }
    compiler_flags()
}

/// Removes symbols, and sets the version of Kubernetes, which is v0.0.0-master otherwise.
fn linker_flags(layout: &Layout, module: &str) -> anyhow::Result<String> {
    let mut flags = String::from("-s -w");
    if module != CLUSTER_MODULE {
        return Ok(flags);
    }
    let go_mod = layout.modules().join(module).join("go.mod");
    let version = kubernetes_version(&fs::read_to_string(go_mod)?)?;
    let (major, minor) = major_and_minor(&version)?;
    for package in [
        "k8s.io/component-base/version",
        "k8s.io/client-go/pkg/version",
    ] {
        for (name, value) in [
            ("gitVersion", version.as_str()),
            ("gitMajor", major),
            ("gitMinor", minor),
        ] {
            flags.push_str(" -X ");
            flags.push_str(&[package, ".", name, "=", value].concat());
        }
    }
    Ok(flags)
}

fn kubernetes_version(go_mod: &str) -> anyhow::Result<String> {
    go_mod
        .lines()
        .find_map(|line| line.trim().strip_prefix("k8s.io/kubernetes "))
        .map(|version| version.trim().to_owned())
        .context("go.mod does not require k8s.io/kubernetes")
}

fn major_and_minor(version: &str) -> anyhow::Result<(&str, &str)> {
    let mut parts = version.trim_start_matches('v').split('.');
    let pair = (
        parts.next().unwrap_or_default(),
        parts.next().unwrap_or_default(),
    );
    ensure!(
        !pair.0.is_empty() && !pair.1.is_empty(),
        "{version:?} is not a version"
    );
    Ok(pair)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_of_kubernetes_is_the_one_that_go_mod_requires() {
        let go_mod =
            "module x\n\nrequire (\n\tk8s.io/kubectl v0.36.3\n\tk8s.io/kubernetes v1.36.3\n)\n";
        let version = kubernetes_version(go_mod).unwrap();
        assert_eq!(version, "v1.36.3");
        assert_eq!(major_and_minor(&version).unwrap(), ("1", "36"));
    }

    #[test]
    fn a_go_mod_without_kubernetes_is_an_error() {
        assert!(kubernetes_version("module x\n").is_err());
    }
}
