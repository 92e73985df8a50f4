//! `cargo xtask soak laptop`: what a machine without Debian needs, checked without such a machine.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::cargo::{self, Profile};
use crate::cluster::packages::{self, Package};
use crate::images::{
    self, Architecture, Image, MICROMAMBA_IMAGE_VARIABLE, RUST_IMAGE_VARIABLE, Selection,
};
use crate::progress::Progress;
use crate::stages::Stages;
use crate::{command, folder, workspace};

const MACOS: &str = "aarch64-apple-darwin";

/// One image with a small program from the stable suite, and one from a suite with a snapshot.
const IMAGES: [&str; 2] = ["orlop-fixture-page", "orlop-valkey"];

const PROGRAMS: [Package; 2] = [
    ("buildah", "/usr/bin/buildah"),
    ("debootstrap", "/usr/sbin/debootstrap"),
];

/// For a step that downloads a hundred megabytes or checks a small crate.
const LIMIT: Duration = Duration::from_mins(30);

const STAND_IN: &str = "localhost/rust-stand-in";

pub(super) fn soak() -> Result<()> {
    let root = workspace::root();
    let mut stages = Stages::new();
    stages.run("xtask compiles for macOS", || check_for_macos(&root));
    stages.run_visibly("the Dockerfile builds the same images", || {
        compare_builds(&root, Progress::new())
    });
    stages.finish()
}

fn check_for_macos(root: &Path) -> Result<()> {
    command::run(Command::new("rustup").args(["target", "add", MACOS]), LIMIT)?;
    let mut check = cargo::command(root);
    check.args(["check", "--locked", "--package", "xtask", "--target", MACOS]);
    command::run(&mut check, LIMIT)
}

/// Equal archives have the same files, configuration and tag.
fn compare_builds(root: &Path, progress: Progress) -> Result<()> {
    packages::ensure(&PROGRAMS, progress)?;
    // Not below target/soak, whose files are logs.
    let scratch = root.join("target/laptop");
    let names = IMAGES.map(str::to_owned);
    // Older bases may lack a security update that the container gets.
    let store = scratch.join("native");
    folder::create_empty(&store)?;
    let selection = Selection::Named(names.to_vec());
    let native = images::build_into(&store, root, &selection, Profile::Release, progress)?;
    progress.step("create a stand-in for Rust's image", || {
        create_stand_in(&scratch)
    })?;
    let built = build_with_buildah(root, &scratch, &names)?;
    for (native, built) in native.iter().zip(&built) {
        let (one, other) = (&native.archive, &built.archive);
        ensure!(
            fs::read(one)? == fs::read(other)?,
            "{} differs from {}; if only a program differs, update gcc, binutils and libc6-dev",
            one.display(),
            other.display()
        );
        progress.line(&format!("  equal: {}:{}", built.name, built.tag));
    }
    folder::remove(&scratch)
}

/// The packages of `rust:slim`, for the Debian release of this machine and with its network settings.
fn create_stand_in(scratch: &Path) -> Result<()> {
    let files = scratch.join("stand-in");
    folder::create_empty(&files)?;
    let (release, mirror) = images::release_and_mirror()?;
    let mut debootstrap = Command::new("debootstrap");
    debootstrap
        .args([
            "--variant=minbase",
            "--include=ca-certificates,gcc,libc6-dev",
        ])
        .arg(release)
        .arg(&files)
        .arg(mirror);
    command::run(&mut debootstrap, LIMIT)?;
    let mut copy = Command::new("cp");
    copy.args(["--recursive", "--dereference", "--parents"])
        .args(["/etc/apt/sources.list.d", "/etc/apt/trusted.gpg.d"])
        .args(["/etc/ssl/certs/ca-certificates.crt", "/usr/share/keyrings"]);
    if Path::new("/etc/apt/sources.list").exists() {
        copy.arg("/etc/apt/sources.list");
    }
    fs::remove_file(files.join("etc/apt/sources.list"))?;
    command::run(copy.arg(&files), LIMIT)?;
    let dockerfile = "FROM scratch\nCOPY . /\nENV PATH=/opt/rust/bin:/usr/sbin:/usr/bin";
    // Programs contain the paths of their crates, so both builds need the same ones.
    let dockerfile = format!("{dockerfile} CARGO_HOME={:?}\n", cargo_home()?);
    fs::write(files.join("Dockerfile"), dockerfile)?;
    let mut build = buildah(scratch)?;
    command::run(build.args(["--tag", STAND_IN]).arg(&files), LIMIT)
}

fn build_with_buildah(root: &Path, scratch: &Path, names: &[String]) -> Result<Vec<Image>> {
    let mut print = Command::new("rustc");
    let toolchain = command::output(print.args(["--print", "sysroot"]), LIMIT)?;
    let home = cargo_home()?;
    let mut build = buildah(scratch)?;
    build
        .arg(format!("--volume={}:/opt/rust:ro", toolchain.trim()))
        .arg(format!("--volume={home}:{home}"))
        .env(RUST_IMAGE_VARIABLE, STAND_IN)
        .env(MICROMAMBA_IMAGE_VARIABLE, STAND_IN)
        .args(["--build-arg", RUST_IMAGE_VARIABLE])
        .args(["--build-arg", MICROMAMBA_IMAGE_VARIABLE]);
    let architecture = Architecture::of_this_machine()?;
    let archives = scratch.join("archives");
    images::build_in_container(build, root, names, architecture, &archives)
}

/// rustup sets the variable.
fn cargo_home() -> Result<String> {
    std::env::var("CARGO_HOME").context("failed to read CARGO_HOME")
}

/// `buildah build` with all its files below `scratch`. It needs neither a runtime nor a registry.
fn buildah(scratch: &Path) -> Result<Command> {
    let temporary = scratch.join("tmp");
    fs::create_dir_all(&temporary)?;
    let mut buildah = Command::new("buildah");
    buildah
        .env("TMPDIR", temporary)
        .arg("--root")
        .arg(scratch.join("storage"))
        .arg("--runroot")
        .arg(scratch.join("run"))
        .args(["--storage-driver=vfs", "build"])
        .args(["--isolation=chroot", "--pull-never"]);
    Ok(buildah)
}
