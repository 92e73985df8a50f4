use serde_json::json;

use super::*;

const TEXT: &str = "\
spec:
  services:
  - name: web
    env:
    - {name: A, value: b}
  labels:
    a.b/c: d
";

/// The value of `a` in the document `a: TEXT`.
fn value(text: &str) -> Result<Value, String> {
    match read(&format!("a: {text}\n")) {
        Ok(documents) => Ok(documents[0].to_value()["a"].take()),
        Err(error) => Err(error.message),
    }
}

fn error(text: &str) -> (usize, String) {
    let error = read(text).unwrap_err();
    (error.line, error.message)
}

#[test]
fn a_field_has_its_line_and_a_missing_field_the_line_of_its_object() {
    let node = &read(TEXT).unwrap()[0];
    for (field, line) in [
        ("spec", 1),
        ("spec.services", 2),
        ("spec.services[0]", 3),
        ("spec.services[0].name", 3),
        ("spec.services[0].port", 3),
        ("spec.services[0].env[0].value", 5),
        ("spec.services[web].env[0].value", 5),
        ("spec.services[other].env", 2),
        ("spec.labels.a.b/c", 7),
        ("spec.edge", 1),
        ("metadata.name", 1),
    ] {
        assert_eq!(node.line(field), line, "{field}");
    }
}

#[test]
fn scalars_have_the_type_that_kubectl_gives_them() {
    for (text, expected) in [
        ("7e12345", json!("7e12345")),
        ("1234e5", json!(123_400_000)),
        ("1234e56", json!(1234e56_f64)),
        ("18446744073709551615", json!(u64::MAX)),
        ("0x1F", json!(31)),
        ("0o17", json!(15)),
        ("017", json!(15)),
        ("08", json!(8)),
        ("0b101", json!(5)),
        ("-0x10", json!(-16)),
        ("1_000", json!(1000)),
        ("+5", json!(5)),
        ("1.0", json!(1)),
        ("1.50", json!(1.5)),
        (".5", json!(0.5)),
        ("yes", json!(true)),
        ("Off", json!(false)),
        ("y", json!(true)),
        ("~", json!(null)),
        ("", json!(null)),
        ("2026-01-02", json!("2026-01-02")),
        ("2026-01-02T03:04:05Z", json!("2026-01-02T03:04:05Z")),
        ("10:30", json!("10:30")),
        ("1.2.3", json!("1.2.3")),
        ("--1", json!("--1")),
        ("_1", json!("_1")),
        ("yEs", json!("yEs")),
        ("'yes'", json!("yes")),
        ("\"0x1F\"", json!("0x1F")),
        ("!!str 5", json!("5")),
        ("!!int '5'", json!(5)),
        ("|\n  5", json!("5\n")),
    ] {
        assert_eq!(value(text), Ok(expected), "{text}");
    }
    assert!(value("123456789012345678901234567890").unwrap().is_f64());
    assert!(value(".inf").unwrap_err().contains("put quotes around it"));
}

#[test]
fn a_converted_scalar_keeps_the_text_of_its_author() {
    let node = &read("a: [1234e56, yes, text, '5']\n").unwrap()[0];
    assert_eq!(node.written("a[0]"), Some("1234e56"));
    assert_eq!(node.written("a[1]"), Some("yes"));
    assert_eq!(node.written("a[2]"), None);
    assert_eq!(node.written("a[3]"), None);
}

#[test]
fn aliases_and_merge_keys_copy_values() {
    let text = "\
base: &base {image: web, port: 80}
other: &other {image: api, args: [a]}
copy: *base
merged: {port: 90, <<: [*base, *other], image: mine}
";
    let value = read(text).unwrap()[0].to_value();
    assert_eq!(value["copy"], json!({"image": "web", "port": 80}));
    // As kubectl: `<<` replaces the port above it, and the image below it replaces the merged one.
    assert_eq!(
        value["merged"],
        json!({"image": "mine", "port": 80, "args": ["a"]})
    );
}

#[test]
fn documents_without_content_are_skipped() {
    let text = "\u{feff}# comment\r\na: 1\r\n---\r\n# nothing\r\n---\r\nb: 2\r\n---\r\n";
    let documents: Vec<_> = read(text).unwrap().iter().map(Node::to_value).collect();
    assert_eq!(documents, [json!({"a": 1}), json!({"b": 2})]);
    assert!(read("").unwrap().is_empty());
    assert!(read("---\n---\n").unwrap().is_empty());
}

#[test]
fn a_list_of_saved_objects_becomes_its_objects_with_their_lines() {
    let text = "\
apiVersion: v1
items:
- kind: AppService
  port: 1
- kind: AppPlatform
kind: List
";
    let objects = read(text).unwrap().remove(0).into_objects();
    assert_eq!(objects.len(), 2);
    assert_eq!(objects[0].line("port"), 4);
    assert_eq!(objects[1].to_value(), json!({"kind": "AppPlatform"}));
}

#[test]
fn mistakes_have_their_line() {
    let (line, message) = error("a: 1\nb: 2\na: 3\n");
    assert_eq!(
        (line, message.as_str()),
        (3, "'a' is already set in line 1")
    );
    for text in [
        "a:\n\tb: 1\n",
        "a:\n\t- 1\n",
        "a:\n  \tb: {c: 1}\n",
        "a: {\n\tb: 1}\n",
    ] {
        let (line, message) = error(text);
        assert_eq!(line, 2, "{text}");
        assert!(message.contains("use spaces"), "{text}: {message}");
    }
    let (_, message) = error("a: &a [*a]\n");
    assert!(message.contains("own alias"), "{message}");
    let (line, _) = error("a: 1\nb: [1\n");
    assert!(line >= 2);
}

#[test]
fn aliases_cannot_fill_the_memory() {
    let levels = (1..10).map(|level| {
        let below = vec![format!("*a{}", level - 1); 10].join(", ");
        format!("a{level}: &a{level} [{below}]")
    });
    let mut lines = vec!["a0: &a0 [x, x, x, x, x, x, x, x, x, x]".to_owned()];
    lines.extend(levels);
    let (_, message) = error(&lines.join("\n"));
    assert!(message.contains("at most 20000 values"), "{message}");
}

#[test]
fn printed_text_is_read_back_as_text() {
    for text in [
        "yes",
        "7e12345",
        "1234e5",
        "0x1F",
        "017",
        "1_000",
        "~",
        "y",
        ".inf",
        "2026-01-02",
    ] {
        let printed = serde_saphyr::to_string(&json!({"a": text, text: "b"})).unwrap();
        let read = read(&printed).unwrap()[0].to_value();
        assert_eq!(read, json!({"a": text, text: "b"}), "{printed}");
    }
}
