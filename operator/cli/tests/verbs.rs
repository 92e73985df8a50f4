//! The program in a process of its own, without a cluster: output and exit codes.

#![allow(
    clippy::unwrap_used,
    reason = "a failed assumption of a test must end it, also in functions that are no tests"
)]

mod compose;

use std::{
    env, fs,
    path::PathBuf,
    process::{Command, Output},
};

use serde_json::Value;

/// Working directory of one test. It is removed at the end of the test.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let path = env::temp_dir().join(format!("orlop-cli-{name}-{}", std::process::id()));
        fs::create_dir_all(&path).unwrap();
        Self(path)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.0.join(name), content).unwrap();
    }

    fn orlop(&self, arguments: &[&str]) -> Output {
        Command::new(env!("CARGO_BIN_EXE_orlop"))
            .args(arguments)
            .current_dir(&self.0)
            .env("KUBECONFIG", self.0.join("missing"))
            .output()
            .unwrap()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).unwrap();
    }
}

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).unwrap()
}

fn examples() -> Vec<PathBuf> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../examples");
    let mut examples: Vec<_> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        // An example with overlays for kustomize has its application in `base`.
        .map(|it| {
            if it.join("base").is_dir() {
                it.join("base")
            } else {
                it
            }
        })
        .map(|it| it.join("app.yaml"))
        .collect();
    examples.sort();
    assert!(!examples.is_empty());
    examples
}

/// Kind and name of each object, in order.
fn objects(json: &[u8]) -> Vec<String> {
    let list: Value = serde_json::from_slice(json).unwrap();
    let name =
        |object: &Value, field: &str| object.pointer(field).unwrap().as_str().unwrap().to_owned();
    list["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|object| {
            format!(
                "{}/{}",
                name(object, "/kind"),
                name(object, "/metadata/name")
            )
        })
        .collect()
}

#[test]
fn each_example_renders_to_objects() {
    let folder = Folder::new("examples");
    for example in examples() {
        let output = folder.orlop(&["render", "-f", example.to_str().unwrap(), "-o", "json"]);
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        let objects = objects(&output.stdout);
        for kind in ["AppService/", "Deployment/", "Service/", "ConfigMap/"] {
            assert!(
                objects.iter().any(|object| object.starts_with(kind)),
                "{}: no {kind} among {objects:?}",
                example.display()
            );
        }
    }
}

#[test]
fn rendering_twice_gives_the_same_text() {
    let folder = Folder::new("twice");
    let example = examples()[0].to_str().unwrap().to_owned();
    let once = folder.orlop(&["render", "-f", &example]);
    let twice = folder.orlop(&["render", "-f", &example]);
    assert!(text(&once.stdout).starts_with("---\napiVersion: orlop.dev/v1alpha1\n"));
    assert_eq!(once.stdout, twice.stdout);
}

#[test]
fn objects_are_rendered_in_the_namespace_of_the_command_line() {
    let folder = Folder::new("alone");
    folder.write(
        "api.yaml",
        "apiVersion: orlop.dev/v1alpha1\nkind: AppService\nmetadata: {name: api}\nspec: {image: api, port: 80}\n",
    );
    let output = folder.orlop(&["render", "-f", "api.yaml", "-n", "test", "-o", "json"]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let list: Value = serde_json::from_slice(&output.stdout).unwrap();
    for object in list["items"].as_array().unwrap() {
        assert_eq!(object["metadata"]["namespace"], "test", "{object}");
    }
}

const SERVICE: &str = "\
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: api}
spec:
  image: api
  port: 80
  env:
  - name: COMMIT
    value: 7e12345
";

#[test]
fn text_that_looks_like_a_number_without_being_one_needs_no_quotation_marks() {
    let folder = Folder::new("commit");
    folder.write("api.yaml", SERVICE);
    let output = folder.orlop(&["render", "-f", "api.yaml"]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert!(text(&output.stdout).contains("7e12345"));

    folder.write("api.yaml", SERVICE.replace("7e12345", "1234e56"));
    let output = folder.orlop(&["render", "-f", "api.yaml"]);
    assert_eq!(output.status.code(), Some(3));
    assert_eq!(
        text(&output.stderr),
        "api.yaml:9: spec.env[0].value: must be a string, but is a number: put quotes around 1234e56\n"
    );
}

#[test]
fn the_encoding_and_the_line_ends_of_a_file_change_nothing() {
    let folder = Folder::new("encodings");
    let windows = SERVICE.replace('\n', "\r\n");
    let windows = format!("\u{feff}{windows}");
    let utf16: Vec<_> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    folder.write("unix.yaml", SERVICE);
    folder.write("utf8.yaml", &windows);
    folder.write("utf16.yaml", utf16);
    let expected = folder.orlop(&["render", "-f", "unix.yaml"]);
    assert_eq!(expected.status.code(), Some(0));
    for file in ["utf8.yaml", "utf16.yaml"] {
        let output = folder.orlop(&["render", "-f", file]);
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        assert_eq!(output.stdout, expected.stdout, "{file}");
    }
}

#[test]
fn mistakes_have_their_file_line_and_field() {
    let folder = Folder::new("mistakes");
    folder.write(
        "app.yaml",
        "\
apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata: {name: shop}
spec:
  services:
  - name: web
    imge: web
    port: 70000
    uses: [{name: missing}]
",
    );
    let output = folder.orlop(&["render", "-f", "app.yaml"]);
    assert_eq!(output.status.code(), Some(3));
    assert_eq!(text(&output.stdout), "");
    assert_eq!(
        text(&output.stderr),
        "\
app.yaml:7: spec.services[0].imge: is not a known field; did you mean 'image'?
app.yaml:6: spec.services[0].image: must be set
app.yaml:8: spec.services[0].port: must be at least 1 and at most 65535, but is 70000
"
    );
}

#[test]
fn release_settings_that_cannot_work_are_refused_unless_they_are_defaults_of_the_application() {
    let folder = Folder::new("release-settings");
    let render = |application: &str, service: &str| {
        let manifest = format!(
            "apiVersion: orlop.dev/v1alpha1\nkind: AppPlatform\nmetadata: {{name: files}}\n\
             spec: {{release: {application}, services: [{{name: web, image: web, port: 80, {service}}}]}}\n"
        );
        folder.write("app.yaml", manifest);
        folder.orlop(&["render", "-f", "app.yaml"])
    };
    let volume = "volumes: [{name: data, path: /data, claim: {size: 1Gi}}]";
    let refused = [
        (format!("{volume}, replicas: 2"), "ReadWriteMany"),
        (
            format!("{volume}, release: {{keepOld: 1m}}"),
            "`spec.release.keepOld` must be 0s",
        ),
        (
            format!("{volume}, release: {{preview: {{}}}}"),
            "cannot run beside the old one",
        ),
        (
            "release: {preview: {path: /next}}".to_owned(),
            "has no `routes`",
        ),
    ];
    for (service, reason) in refused {
        let output = render("{}", &service);
        let message = text(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{service}: {message}");
        assert!(message.contains(reason), "{service}: {message}");
    }
    let output = render("{keepOld: 1m, preview: {path: /next}}", volume);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
}

#[test]
fn mistakes_in_several_files_are_reported_together() {
    let folder = Folder::new("several");
    folder.write("a.yaml", "kind: Pod\n");
    folder.write("b.yaml", "");
    let output = folder.orlop(&["apply", "-f", "a.yaml", "-f", "b.yaml"]);
    assert_eq!(output.status.code(), Some(3));
    let printed = text(&output.stderr);
    assert!(
        printed.contains("a.yaml:1: kind: must be one of AppPlatform, AppService"),
        "{printed}"
    );
    assert!(
        printed.contains("b.yaml: there is no document in it"),
        "{printed}"
    );
}

#[test]
fn init_writes_a_valid_manifest_and_replaces_no_file() {
    let folder = Folder::new("init");
    let written = folder.orlop(&["init", "--name", "shop"]);
    assert_eq!(written.status.code(), Some(0), "{}", text(&written.stderr));
    let rendered = folder.orlop(&["render", "-f", "app.yaml", "-o", "json"]);
    assert_eq!(
        rendered.status.code(),
        Some(0),
        "{}",
        text(&rendered.stderr)
    );
    assert!(objects(&rendered.stdout).contains(&"AppService/shop-web".to_owned()));

    folder.write("app.yaml", "edited");
    let again = folder.orlop(&["init"]);
    assert_eq!(again.status.code(), Some(1));
    assert!(text(&again.stderr).contains("must not exist yet"));
    assert_eq!(
        fs::read_to_string(folder.0.join("app.yaml")).unwrap(),
        "edited"
    );
}

#[test]
fn a_wrong_command_line_ends_with_2_and_help_with_0() {
    let folder = Folder::new("usage");
    for (arguments, code) in [
        (&["render"][..], 2),
        (&["unknown"], 2),
        (&["apply", "-f", "a", "--timeout", "soon"], 2),
        (&["--help"], 0),
        (&["why", "--help"], 0),
        (&["--version"], 0),
    ] {
        let output = folder.orlop(arguments);
        assert_eq!(output.status.code(), Some(code), "{arguments:?}");
    }
    let help = folder.orlop(&["--help"]);
    assert!(text(&help.stdout).contains("4  an application is not ready"));
}

#[test]
fn verbs_that_need_a_cluster_name_the_options_to_choose_one() {
    let folder = Folder::new("no-cluster");
    for verb in [
        &["status"][..],
        &["why"],
        &["release", "status", "web"],
        &["queue", "list"],
    ] {
        let output = folder.orlop(verb);
        assert_eq!(output.status.code(), Some(1), "{verb:?}");
        let printed = text(&output.stderr);
        assert!(printed.contains("--kubeconfig"), "{verb:?}: {printed}");
    }
}

#[test]
fn the_plugin_of_kubectl_is_the_same_program() {
    let output = Command::new(env!("CARGO_BIN_EXE_kubectl-orlop"))
        .arg("--help")
        .output()
        .unwrap();
    assert!(text(&output.stdout).contains("Usage: kubectl orlop"));
}

#[test]
fn bash_completes_a_verb() {
    let folder = Folder::new("completion");
    folder.write("script", folder.orlop(&["completion", "bash"]).stdout);
    let complete = "source ./script; COMP_WORDS=(orlop rel); COMP_CWORD=1; _orlop orlop rel orlop; echo ${COMPREPLY[@]}";
    let output = Command::new("bash")
        .args(["-c", complete])
        .current_dir(&folder.0)
        .output()
        .unwrap();
    assert_eq!(text(&output.stdout), "release\n");
}
