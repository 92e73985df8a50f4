//! Tests of what `kustomize build` and `helm template` print.

use serde_json::json;

use super::*;

const SERVICE: &str = "\
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: api, namespace: shop}
spec: {image: api, port: 80, envFrom: [{configMapRef: {name: settings}}]}
";

fn read(text: &str) -> Result<Manifests, Failure> {
    validate(vec![Source::parse("app.yaml".to_owned(), text)?])
}

fn mistakes(text: &str) -> String {
    read(text).err().unwrap().to_string()
}

fn object(version: &str, kind: &str, metadata: &str) -> String {
    format!("---\napiVersion: {version}\nkind: {kind}\nmetadata: {metadata}\n")
}

#[test]
fn every_object_of_a_chart_is_found() {
    let text = format!(
        "\
---
# Source: shop/templates/empty.yaml
---
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: List
  items:
  - apiVersion: v1
    kind: ServiceAccount
    metadata:
      name: robot
      labels: {{team: a, team: b}}
      annotations:
---
{SERVICE}"
    );
    let manifests = read(&text).unwrap();
    assert_eq!(manifests.objects.len(), 1);
    let [account] = &manifests.others[..] else {
        panic!("{:?}", manifests.others);
    };
    let metadata = json!({"name": "robot", "labels": {"team": "b"}});
    assert_eq!(account.value["metadata"], metadata);
    let list = "apiVersion: v1\nkind: List\nitems: text\n";
    assert!(mistakes(list).contains("metadata.name: must be set"));
    assert!(mistakes(&format!("{SERVICE}spec: {{}}\n")).contains("already set"));
}

#[test]
fn a_typo_in_a_kind_or_the_group_of_orlop_is_a_mistake() {
    for (version, kind) in [
        ("orlop.dev/v1alpha1", "AppPlatfrom"),
        ("orlop.dev/v1alpha1", "Deployment"),
        ("orlop.dev/v1", "AppPlatform"),
        ("orlop.dev", "AppPlatform"),
        ("orlop.io/v1alpha1", "Application"),
        ("olrop.dev/v1alpha1", "Application"),
        ("orlp.io/v1alpha1", "appplatform"),
        ("v1alpha1", "AppService"),
        ("apps/v1", "WorkerPool"),
        ("v1alpha1", "Restore"),
        ("v1", "Secret."),
    ] {
        let mistakes = mistakes(&object(version, kind, "{name: a}"));
        assert!(mistakes.contains(": must "), "{version} {kind}: {mistakes}");
    }
    for (version, kind) in [
        ("v1", "Service"),
        ("workers.example.org/v1", "WorkerPool"),
        ("velero.io/v1", "Restore"),
        ("postgresql.cnpg.io/v1", "Backup"),
        ("orbit.dev/v1", "Backup"),
    ] {
        let manifests = read(&object(version, kind, "{name: a}")).unwrap();
        assert_eq!(manifests.others.len(), 1);
    }
}

#[test]
fn string_data_becomes_data_and_no_mistake_quotes_a_value() {
    let secret = |fields: &str| object("v1", "Secret", "{name: keys}") + fields;
    let valid = secret("data: {a: \"YQ\\n==\", b: YQ==}\nstringData: {b: b, c: }\n");
    let value = read(&valid).unwrap().others.remove(0).value;
    assert_eq!(value["data"], json!({"a": "YQ==", "b": "Yg==", "c": ""}));
    assert!(value.get("stringData").is_none());
    assert_eq!(
        mistakes(&secret("data: {a: hunter2!}\nstringData: {pin: 987654}\n")),
        "app.yaml:5: data.a: must be base64\n\
         app.yaml:6: stringData.pin: must be a string: put quotes around it"
    );
}

#[test]
fn only_hooks_of_an_installation_or_an_upgrade_are_applied() {
    let never = |events: &str| When::Never(format!("it is a hook for '{events}'"));
    for (annotation, events, expected) in [
        ("helm.sh/hook", "pre-install, pre-upgrade", When::Always),
        ("helm.sh/hook", "post-install", When::IfNew),
        ("helm.sh/hook", "test", never("test")),
        ("helm.sh/hook", "pre-delete", never("pre-delete")),
        ("argocd.argoproj.io/hook", "PreSync", When::Always),
        ("argocd.argoproj.io/hook", "SyncFail", never("SyncFail")),
    ] {
        let metadata = format!("{{name: a, annotations: {{{annotation}: '{events}'}}}}");
        let job = read(&object("batch/v1", "Job", &metadata)).unwrap();
        let job = &job.others[0];
        assert_eq!(job.when, expected);
        assert_eq!(job.warnings.is_empty(), matches!(expected, When::Never(_)));
    }
    let test = SERVICE.replace(
        "name: api,",
        "name: api, annotations: {helm.sh/hook: test},",
    );
    assert!(read(&test).unwrap().objects.is_empty());
}

#[test]
fn a_reference_without_the_hash_of_a_generated_name_is_a_warning() {
    let generated = object("v1", "ConfigMap", "{name: prod-settings-7hb92fkc4m}");
    let warnings = |service: &str| {
        let mut manifests = read(&format!("{service}{generated}")).unwrap();
        manifests.others.remove(0).warnings
    };
    assert!(warnings(SERVICE)[0].contains("refer to 'settings'"));
    let changed = SERVICE.replace("settings", "prod-settings-7hb92fkc4m");
    assert_eq!(warnings(&changed), [""; 0]);
}

#[test]
fn the_command_line_moves_the_namespaces_of_orlop_and_no_others() {
    let manifests = read(SERVICE).unwrap();
    for (own, expected) in [
        (None, "review"),
        (Some("shop"), "review"),
        (Some("monitoring"), "monitoring"),
    ] {
        assert_eq!(manifests.namespace_of(own, Some("review")), Some(expected));
    }
    let both = format!("{SERVICE}---\n{}", SERVICE.replace("shop", "staging"));
    let both = read(&both).unwrap();
    assert!(both.check_namespace(None).is_ok());
    let refusal = both
        .check_namespace(Some("review"))
        .unwrap_err()
        .to_string();
    assert!(refusal.contains("in shop and in staging"), "{refusal}");
}
