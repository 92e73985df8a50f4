//! The commands and the CI scripts in the environments of users.

#![allow(clippy::unwrap_used)]

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const XTASK: &str = env!("CARGO_BIN_EXE_xtask");
const LIBRARY: &str = "target/debug/build/serde/1/out/libserde-1.rlib";
const OWN_LIBRARY: &str = "target/debug/build/own/2/out/libown-2.rlib";
const IMAGE: &str = "runtime-services/images/one/image.toml";
const LAYER: &str = "target/images/base/1/layer.tar";
const UNFINISHED_LAYER: &str = "target/images/base/2.unfinished/layer.tar";

#[test]
fn a_reader_that_has_ended_is_no_failure() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let output = Command::new(XTASK)
        .arg("--help")
        .stdout(writer)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn the_program_of_another_checkout_refuses_to_run() {
    let mut xtask = Command::new(XTASK);
    xtask.arg("--help").env("CARGO_PKG_NAME", "xtask");
    let output = xtask
        .env("CARGO_MANIFEST_DIR", "/other/xtask")
        .output()
        .unwrap();
    assert!(!output.status.success());
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(message.contains("its own target folder"), "{message}");
}

#[test]
fn stored_dependencies_are_restored_without_the_crates_of_the_workspace() {
    let checkout = Checkout::with_saved_dependencies("restored");
    checkout.write("target/debug.new/left", "of an interrupted run");
    checkout.dependencies("restore");
    assert_eq!(fs::read(checkout.0.join(LIBRARY)).unwrap(), b"compiled");
    assert!(!checkout.0.join(OWN_LIBRARY).exists());
}

#[test]
fn complete_layers_are_restored_until_an_image_changes() {
    let checkout = Checkout::with_saved_dependencies("layers");
    checkout.dependencies("restore");
    assert_eq!(fs::read(checkout.0.join(LAYER)).unwrap(), b"unpacked");
    assert!(!checkout.0.join(UNFINISHED_LAYER).exists());
    fs::remove_dir_all(checkout.0.join("target")).unwrap();
    checkout.write(IMAGE, "packages = ['two']");
    checkout.dependencies("restore");
    assert!(checkout.0.join(LIBRARY).exists() && !checkout.0.join(LAYER).exists());
}

#[test]
fn a_damaged_store_is_deleted_instead_of_restored() {
    let checkout = Checkout::with_saved_dependencies("damaged");
    let mut stores = fs::read_dir(checkout.0.join("cache/orlop/dependencies")).unwrap();
    let store = stores.next().unwrap().unwrap().path();
    fs::write(store.join("build/serde/1/out/libserde-1.rlib"), "").unwrap();
    let output = checkout.dependencies("restore");
    assert!(String::from_utf8_lossy(&output.stderr).contains("damaged"));
    assert!(!store.exists() && !checkout.0.join("target/debug").exists());
}

#[test]
fn the_last_line_of_a_run_of_more_than_an_hour_says_so() {
    let checkout = Checkout::with_saved_dependencies("slow");
    let last_line = |minutes| {
        let output = checkout.run_checks(minutes, "true");
        assert!(output.status.success(), "{output:?}");
        let text = String::from_utf8(output.stdout).unwrap();
        text.lines().last().unwrap().to_owned()
    };
    assert!(last_line(50).starts_with("The checks took 5"));
    assert!(last_line(61).starts_with("The goal is less than 60 min"));
}

#[test]
fn each_failed_check_fails_the_run() {
    let checkout = Checkout::with_saved_dependencies("failed");
    for verb in ["lint", "gen", "test", "build"] {
        let cargo = format!(r#"[ "$1" != {verb} ] && [ "$2" != {verb} ] || exit 7"#);
        let output = checkout.run_checks(0, &cargo);
        assert_eq!(output.status.code(), Some(7), "{verb}: {output:?}");
    }
}

#[test]
fn the_compiler_of_the_checks_fails_on_a_finding_of_clippy() {
    let checkout = Checkout::with_saved_dependencies("clippy");
    for (body, is_clean) in [("text.is_empty()", true), ("text.len() == 0", false)] {
        checkout.write(
            "lib.rs",
            &format!("pub fn f(text: &str) -> bool {{ {body} }}"),
        );
        let output = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.ci/clippy"))
            .args(["rustc", "--crate-type=lib", "--out-dir"])
            .args([&checkout.0, &checkout.0.join("lib.rs")])
            .output()
            .unwrap();
        assert_eq!(output.status.success(), is_clean, "{output:?}");
        assert_eq!(checkout.0.join("liblib.rlib").exists(), is_clean);
        fs::remove_file(checkout.0.join("liblib.rlib")).ok();
    }
}

/// A repository with the scripts and with its own cache folder.
struct Checkout(PathBuf);

impl Checkout {
    /// Its target folder is empty.
    fn with_saved_dependencies(name: &str) -> Self {
        let folder = format!("orlop-{name}-{}", std::process::id());
        let checkout = Self(std::env::temp_dir().join(folder));
        let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.ci");
        fs::create_dir_all(checkout.0.join(".ci")).unwrap();
        for name in ["dependencies", "run"] {
            symlink(scripts.join(name), checkout.0.join(".ci").join(name)).unwrap();
        }
        for (path, content) in [
            ("Cargo.toml", "[profile.dev]\n"),
            (
                "Cargo.lock",
                "name = \"own\"\nname = \"serde\"\nsource = \"registry\"\n",
            ),
            (LIBRARY, "compiled"),
            (OWN_LIBRARY, "compiled"),
            (IMAGE, "packages = ['one']"),
            (LAYER, "unpacked"),
            (UNFINISHED_LAYER, "unpacked"),
        ] {
            checkout.write(path, content);
        }
        for words in [&["init"][..], &["add", "Cargo.toml", IMAGE]] {
            let git = Command::new("git")
                .args(words)
                .current_dir(&checkout.0)
                .output();
            assert!(git.unwrap().status.success());
        }
        checkout.dependencies("save");
        fs::remove_dir_all(checkout.0.join("target")).unwrap();
        checkout
    }

    fn write(&self, path: &str, content: &str) {
        let path = self.0.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    /// Runs `.ci/run` as if it had started `minutes` ago. `cargo` is a shell command that replaces cargo.
    fn run_checks(&self, minutes: u32, cargo: &str) -> Output {
        Command::new("bash")
            .arg(self.0.join(".ci/run"))
            .env("SECONDS", (minutes * 60).to_string())
            .env("BASH_FUNC_cargo%%", format!("() {{ ({cargo}); }}"))
            .env("XDG_CACHE_HOME", self.0.join("cache"))
            .output()
            .unwrap()
    }

    fn dependencies(&self, verb: &str) -> Output {
        let mut script = Command::new("bash");
        script.arg(self.0.join(".ci/dependencies")).arg(verb);
        let output = script
            .env("XDG_CACHE_HOME", self.0.join("cache"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        output
    }
}

impl Drop for Checkout {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).unwrap();
    }
}
