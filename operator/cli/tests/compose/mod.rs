//! `orlop import`.

use std::{fs, os::unix::fs::PermissionsExt as _};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use serde_json::{Value, json};

use crate::{Folder, text};

/// Imports these files, checks that the result can be rendered, and returns the manifest and the notes.
fn import(folder: &Folder, files: &[(&str, &str)]) -> (String, String) {
    for (name, content) in files {
        fs::create_dir_all(folder.0.join(name).parent().unwrap()).unwrap();
        folder.write(name, content);
    }
    let imported = folder.orlop(&["import", "--name", "shop", "--values", "values.yaml"]);
    let (manifest, notes) = (
        text(&imported.stdout).to_owned(),
        text(&imported.stderr).to_owned(),
    );
    assert!(imported.status.success(), "{manifest}{notes}");
    folder.write("app.yaml", &manifest);
    let rendered = folder.orlop(&["render", "-f", "app.yaml"]);
    assert!(
        rendered.status.success(),
        "{manifest}{}",
        text(&rendered.stderr)
    );
    (manifest, notes)
}

fn spec(manifest: &str) -> Value {
    serde_saphyr::from_str::<Value>(manifest).unwrap()["spec"].take()
}

#[test]
fn a_usual_application_gets_tiers_a_pool_one_migration_and_a_note_for_each_guess() {
    let folder = Folder::new("import-shop");
    let files = [
        ("compose.yaml", include_str!("shop.yaml")),
        (
            ".env",
            "DB_PASSWORD=word-of-db\nSECRET_KEY='word-$of-shop'\n",
        ),
        ("search.conf", "language = en\n"),
    ];
    let (manifest, notes) = import(&folder, &files);
    assert_eq!(format!("{manifest}\n{notes}"), include_str!("shop.txt"));
    let values = folder.0.join("values.yaml");
    assert_eq!(
        fs::metadata(&values).unwrap().permissions().mode() & 0o777,
        0o600
    );
    assert!(
        fs::read_to_string(values)
            .unwrap()
            .contains(&BASE64_STANDARD.encode("word-$of-shop"))
    );
    assert_eq!(
        folder
            .orlop(&["import", "--values", "values.yaml"])
            .status
            .code(),
        Some(1)
    );
}

#[test]
fn later_files_extend_replace_and_remove_what_earlier_ones_have() {
    let base = "services: {common: {image: acme/web, env_file: web.env, environment: [A=base, B=base, C=base]}}";
    let first = "
include: [parts/other.yaml]
services:
  web:
    extends: {file: parts/base.yaml, service: common}
    command: [first]
    ports: ['80:3000']
    volumes: ['one:/data']
    environment: {B: first}";
    let second = "
services:
  web:
    command: [second]
    ports: !override ['80:4000']
    volumes: [{type: tmpfs, target: /data}]
    environment: {C: !reset null}";
    let (manifest, _) = import(
        &Folder::new("import-files"),
        &[
            ("compose.yaml", first),
            ("compose.override.yaml", second),
            ("parts/base.yaml", base),
            ("parts/web.env", "\u{feff}A=file\r\nD=1.10\r\n"),
            (
                "parts/other.yaml",
                "services: {other: {image: 'acme/other:${OTHER_TAG}'}}",
            ),
            ("parts/.env", "OTHER_TAG=7"),
        ],
    );
    let services = spec(&manifest)["services"].take();
    let env = [("A", "base"), ("D", "1.10"), ("B", "first")]
        .map(|(name, value)| json!({"name": name, "value": value}));
    let web = json!({
        "name": "web", "image": "acme/web", "args": ["second"], "port": 4000, "routes": [{"name": "root", "path": "/"}],
        "env": env, "volumes": [{"name": "data", "path": "/data", "scratch": {"memory": true}}],
    });
    assert_eq!(
        services,
        json!([web, {"name": "other", "image": "acme/other:7"}])
    );
}

#[test]
fn no_password_reaches_the_manifest_or_a_note() {
    let file = r#"
services:
  web:
    image: acme/web
    command: sh -c 'serve --token hidden1'
    healthcheck: {test: [CMD, check, -phidden2]}
    environment:
      API_KEY: hidden2
      MAIL: smtp://me:hidden/3@mail.example:587
      CONNECTION: Host=sql.example;Password=hidden4
      SETTINGS: '{"secret": "hidden5"}'
      HOOK: https://hooks.example/send?token=hidden6
      COPY: also hidden2
      CHAT_WEBHOOK_URL: https://chat.example/hooks/hidden7
      SOURCE: https://hidden8@git.example/shop.git
      AUTHORIZATION: Basic hidden9
      secretKeyBase: hiddenA
      RELAY: smtp://me:$$hiddenB@mail.example
      CHECK: curl -u me:hiddenC http://localhost
      PING: mysqladmin ping -phidden
      FLUSH: redis-cli -a hiddenD flushdb
      CREDS_IV: hiddenE
      TOKEN_TTL: visible
"#;
    let (manifest, notes) = import(&Folder::new("import-passwords"), &[("compose.yaml", file)]);
    assert!(
        manifest.contains("visible") && !manifest.contains("hidden") && !notes.contains("hidden"),
        "{manifest}{notes}"
    );
}

#[test]
fn no_guess_starts_a_second_server_on_a_volume_publishes_more_or_silently_joins_databases() {
    let file = "
services:
  sql: {image: 'mysql:8', volumes: ['rows:/var/lib/mysql']}
  copy: {image: acme/copy, volumes: ['rows:/rows:ro'], environment: {FROM: 'me:word@tcp(sql:3306)/shop'}}
  db: {image: postgres}
  web:
    image: acme/web
    environment: {DB_HOST: db, DB_NAME: one, OTHER: 'Host=db;Password=word'}
    labels:
      traefik.http.services.web.loadbalancer.server.port: 80
      traefik.http.routers.most.rule: Host(`a.example`) && !PathPrefix(`/admin`)
      traefik.http.routers.help.rule: Host(`b.example`) && PathPrefix(`/help`)";
    let (manifest, notes) = import(&Folder::new("import-guesses"), &[("compose.yaml", file)]);
    let services = spec(&manifest)["services"].take();
    assert_eq!(
        json!([services[0]["port"], services[0]["singleInstance"]]),
        json!([3306, true]),
        "{manifest}"
    );
    assert_eq!(
        services[1]["routes"],
        json!([{"name": "root", "host": "b.example", "path": "/help"}])
    );
    for note in [
        "8: 'one' becomes the only database",
        "8: a value in the Secret still has the old login",
        "11: this rule is dropped",
    ] {
        assert!(notes.contains(note), "{notes}");
    }
}

#[test]
fn a_worker_gets_the_queues_of_its_command_however_they_are_written() {
    for (command, queues) in [
        (
            "rq worker -v --url $$BROKER high low",
            json!(["high", "low"]),
        ),
        ("celery -A shop worker -Qmails", json!(["mails"])),
        (
            "sh -c 'bundle exec sidekiq -q high,3 -q low'",
            json!(["high", "low"]),
        ),
    ] {
        let worker = json!({"image": "acme/shop", "command": command, "environment": {"BROKER": "redis://jobs?db=3"}});
        let file = json!({"services": {"jobs": {"image": "redis"}, "worker": worker}}).to_string();
        let (manifest, _) = import(&Folder::new("import-queues"), &[("compose.yaml", &file)]);
        let source = spec(&manifest)["workers"][0]["source"]["redis"].take();
        assert_eq!(
            json!([source["queues"], source["database"]]),
            json!([queues, 3]),
            "{manifest}"
        );
    }
}

#[test]
fn names_and_commands_show_schedulers_tasks_and_needless_containers() {
    let file = "
services:
  web:
    image: acme/web
    ports: ['80:80']
    environment: {ALLOWED_HOSTS: 'localhost,web,flows'}
    volumes: ['./data_v1.2:/data']
    depends_on: {owners: {condition: service_completed_successfully}}
  owners: {image: busybox, command: sh -c 'chown -R 1000 /data && chmod g+w /data', volumes: ['./data_v1.2:/data']}
  clock: {image: acme/web, command: [/start.sh, beat]}
  flows: {image: n8nio/n8n}
  init: {image: acme/web, command: /init.sh}
  db: {image: postgres, environment: {POSTGRES_INITDB_ARGS: --data-checksums}}";
    let (manifest, _) = import(&Folder::new("import-roles"), &[("compose.yaml", file)]);
    let spec = spec(&manifest);
    let services = spec["services"].as_array().unwrap().iter();
    let single: Value = services
        .map(|service| json!([service["name"], service["singleInstance"]]))
        .collect();
    let web = &spec["services"][0];
    assert_eq!(
        json!([
            single,
            spec["jobs"][0]["name"],
            web["env"][0]["value"],
            web["volumes"][0]["claim"],
            spec["databases"][0]["postgres"]
        ]),
        json!([[["web", null], ["clock", true], ["flows", true]], "init", "localhost,web,flows,shop-web,shop-flows", {"size": "10Gi"}, {"locale": "en-US"}]),
        "{manifest}"
    );
}

#[test]
fn services_of_one_build_share_their_image_and_a_folder_keeps_its_subfolders() {
    let file = "
services:
  web:
    build: {context: ., target: app}
    ports: ['80:80']
    volumes: ['./etc:/etc/app:ro', 'media:/media']
  mailer: {build: {target: app, context: .}, image: mailer, volumes: ['media:/media']}
  tools: {build: {context: ., target: tools}, volumes: ['./data:/a', './data/in:/b']}";
    let files = [
        ("compose.yaml", file),
        ("etc/main.conf", "a"),
        ("etc/sites/on/shop.conf", "b"),
    ];
    let (manifest, notes) = import(&Folder::new("import-builds"), &files);
    assert_eq!(notes.matches("no longer a part of").count(), 1, "{notes}");
    let services = spec(&manifest)["services"].take();
    let of_each = |list: &Value, field: &str| -> Value {
        list.as_array()
            .unwrap()
            .iter()
            .map(|entry| entry[field].clone())
            .collect()
    };
    let [web, tools] = ["web", "tools"].map(|name| format!("registry.example/shop/{name}:1"));
    assert_eq!(
        json!([
            of_each(&services, "image"),
            of_each(&services, "singleInstance"),
            of_each(&services[0]["volumes"], "path")
        ]),
        json!([
            [web, web, tools],
            [null, null, null],
            ["/etc/app", "/etc/app/sites/on", "/media"]
        ]),
        "{manifest}"
    );
}

#[test]
fn a_mistake_is_refused_with_its_line() {
    let folder = Folder::new("import-mistakes");
    for (line, message) in [
        (
            "image: ${NO_SUCH_TAG:?name it}",
            "the variable NO_SUCH_TAG must be set: name it",
        ),
        ("extends: web", "must not form a cycle"),
        ("env_file: missing.env", "there is no file missing.env"),
        ("command: say 'hello", "whose quotes are closed"),
        ("volumes: [data:relative]", "absolute path"),
    ] {
        folder.write(
            "compose.yaml",
            format!("services:\n  web:\n    build: .\n    {line}\n"),
        );
        let output = folder.orlop(&["import"]);
        let printed = text(&output.stderr);
        assert!(
            printed.starts_with("compose.yaml:4: ") && printed.contains(message),
            "{printed}"
        );
        assert_eq!(output.status.code(), Some(3));
    }
}
