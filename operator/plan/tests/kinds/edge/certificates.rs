//! Certificates of the edge: their checks, the last good one, and their end.

use std::{env, fs, path::Path};

use jiff::Timestamp;
use k8s_openapi::{ByteString, api::core::v1::Secret};
use orlop_crds::{AppPlatform, AppPlatformStatus, Reason, app_platform::ComponentStatus};
use orlop_plan::{Kind, Object, Observed, Owner, Reconciler, Write};
use rcgen::{CertificateParams, KeyPair, SignatureAlgorithm, date_time_ymd};
use serde_json::{Value, json};

use super::{nginx_test, object, platform, settings};
use crate::pass::store;

/// `tls.crt` and `tls.key`.
type Files = [String; 2];

/// The application with the certificates `shop` and `blog`. Pods start at once unless `is_stuck`.
struct Site {
    platform: AppPlatform,
    objects: Vec<Object>,
    now: Timestamp,
    is_stuck: bool,
}

impl Site {
    fn new(blog: &Files) -> Self {
        let tls = json!([
            {"secretName": "shop", "hosts": ["shop.example.com"]},
            {"secretName": "blog", "hosts": ["blog.example.com"]},
        ]);
        let mut site = Self {
            platform: platform(
                &json!([{"name": "root", "path": "/"}]),
                &json!({"tls": tls}),
            ),
            objects: vec![secret("shop", &files("rsa.crt", "rsa.key"))],
            now: "2030-01-15T00:00:00Z".parse().unwrap(),
            is_stuck: false,
        };
        site.set_blog(Some(blog));
        site
    }

    fn set_blog(&mut self, files: Option<&Files>) {
        self.objects.retain(|it| it.name().name != "blog");
        self.objects.extend(files.map(|it| secret("blog", it)));
        self.settle();
    }

    fn settle(&mut self) {
        let is_at_rest = (0..10).any(|_| !self.pass());
        assert!(is_at_rest, "the passes do not end");
    }

    /// Returns whether something has changed. As in a cluster, Secrets are only found by name.
    fn pass(&mut self) -> bool {
        let owner = Owner {
            kind: "AppPlatform",
            name: "shop",
            namespace: "test",
            uid: "uid-1",
        };
        let settings = settings();
        let reconciler = Reconciler::new(&self.platform, &settings);
        let watched = self.objects.iter().filter(|it| it.kind() != Kind::Secret);
        let mut observed = Observed::of_owner(watched.cloned(), &owner);
        let mut names = reconciler.unwatched(&observed);
        names.extend(reconciler.recorded_secrets());
        for object in self.objects.iter().filter(|it| names.contains(&it.name())) {
            observed.add(object.clone(), &owner);
        }
        let plan = reconciler.plan(&observed, self.now);
        let has_changed =
            !plan.writes.is_empty() || self.platform.status != Some(plan.status.clone());
        for write in plan.writes {
            if let Write::Delete { name, .. } = write {
                self.objects.retain(|it| it.name() != name);
            } else if let Object::Deployment(it) = store(&mut self.objects, write, 1) {
                let (all, updated) = if self.is_stuck { (3, 1) } else { (2, 2) };
                let status = json!({
                    "observedGeneration": 1, "readyReplicas": 2,
                    "replicas": all, "updatedReplicas": updated,
                });
                it.status = serde_json::from_value(status).unwrap();
            }
        }
        self.platform.status = Some(plan.status);
        has_changed
    }

    fn status(&self) -> &AppPlatformStatus {
        self.platform.status.as_ref().unwrap()
    }

    fn edge(&self) -> &ComponentStatus {
        self.status().components.last().unwrap()
    }

    fn pod(&self) -> Value {
        object(&self.objects, Kind::Deployment)["spec"]["template"].take()
    }

    /// The files that a new pod of this template has for a Secret, if its nginx reads them.
    fn mounted_in(&self, pod: &Value, secret: &str) -> Option<Files> {
        let named = |kind, name: &Value| {
            let mut objects = self.objects.iter();
            objects
                .find(|it| it.kind() == kind && it.name().name == *name)
                .unwrap()
        };
        let volumes = &pod["spec"]["volumes"];
        let config = named(Kind::ConfigMap, &volumes[0]["configMap"]["name"]);
        let config = config.to_value().unwrap().to_string();
        let volume = &volumes[2]["secret"];
        let Object::Secret(copy) = named(Kind::Secret, &volume["secretName"]) else {
            unreachable!()
        };
        config.contains(&format!("/{secret}/tls.crt")).then(|| {
            ["tls.crt", "tls.key"].map(|key| {
                let mut items = volume["items"].as_array().unwrap().iter();
                let item = items.find(|it| it["path"] == format!("{secret}/{key}"));
                let file = &copy.data.as_ref().unwrap()[item.unwrap()["key"].as_str().unwrap()];
                String::from_utf8(file.0.clone()).unwrap()
            })
        })
    }

    fn mounted(&self, secret: &str) -> Option<Files> {
        self.mounted_in(&self.pod(), secret)
    }

    fn count(&self, kind: Kind) -> usize {
        self.objects.iter().filter(|it| it.kind() == kind).count()
    }
}

fn secret(name: &str, [chain, key]: &Files) -> Object {
    let data = [("tls.crt", chain), ("tls.key", key)];
    let data = data.map(|(name, text)| (name.to_owned(), ByteString(text.clone().into())));
    Object::from(Secret {
        metadata: serde_json::from_value(json!({"name": name})).unwrap(),
        data: Some(data.into()),
        ..Secret::default()
    })
}

fn file(name: &str) -> String {
    fs::read_to_string(format!("tests/fixtures/certificates/{name}")).unwrap()
}

fn files(chain: &str, key: &str) -> Files {
    [chain.split(' ').map(file).collect(), file(key)]
}

/// A new key, and a certificate from the first day of one month in 2030 to that of another.
fn issued(algorithm: &'static SignatureAlgorithm, from: u8, until: u8) -> Files {
    let key = KeyPair::generate_for(algorithm).unwrap();
    let mut certificate = CertificateParams::new(["blog.example.com".to_owned()]).unwrap();
    certificate.not_before = date_time_ymd(2030, from, 1);
    certificate.not_after = date_time_ymd(2030, until, 1);
    [
        certificate.self_signed(&key).unwrap().pem(),
        key.serialize_pem(),
    ]
}

fn valid(from: u8, until: u8) -> Files {
    issued(&rcgen::PKCS_ECDSA_P256_SHA256, from, until)
}

fn usable() -> Vec<(&'static str, Files)> {
    let chain = files("ec.crt rsa.crt", "ec.key");
    let saved = |save: fn(&str) -> String| chain.each_ref().map(|text| save(text));
    let both = chain.concat();
    let wrong_label = file("rsa-pkcs8.key").replace("PRIVATE", "RSA PRIVATE");
    vec![
        ("PKCS #1", files("rsa.crt", "rsa.key")),
        ("SHA-1", files("sha1.crt", "ec.key")),
        ("PKCS #8", files("rsa.crt", "rsa-pkcs8.key")),
        ("a wrong label", [file("rsa.crt"), wrong_label]),
        ("SEC 1 after its parameters", chain.clone()),
        ("no public part", files("ec.crt", "ec-without-public.key")),
        ("a compressed point", files("ec.crt", "ec-compressed.key")),
        ("P-384", issued(&rcgen::PKCS_ECDSA_P384_SHA384, 1, 4)),
        ("Ed25519", files("ed25519.crt", "ed25519.key")),
        (
            "Ed25519 with its public part",
            issued(&rcgen::PKCS_ED25519, 1, 4),
        ),
        ("one file for both", [both.clone(), both]),
        ("CRLF", saved(|it| it.replace('\n', "\r\n"))),
        ("a byte order mark", saved(|it| format!("\u{feff}{it}"))),
        (
            "UTF-16",
            saved(|it| it.chars().flat_map(|c| [c, '\0']).collect()),
        ),
        ("indentation", saved(|it| it.replace('\n', "\n  "))),
        ("no line ends", saved(|it| it.replace('\n', ""))),
        (
            "comments",
            saved(|it| it.replace("-----BEGIN", "Bag Attributes\n\n-----BEGIN") + "end"),
        ),
    ]
}

/// Inputs with which nginx does not start, each with a part of its message.
fn unusable() -> Vec<(&'static str, Files)> {
    let chain = file("ec.crt") + &file("rsa.crt");
    let with_chain = |chain: &str| [chain.to_owned(), file("ec.key")];
    let mut lines: Vec<_> = chain.lines().collect();
    lines.remove(3);
    let [_, other_ed25519] = issued(&rcgen::PKCS_ED25519, 1, 4);
    vec![
        ("does not belong", files("rsa.crt", "small.key")),
        ("does not belong", with_chain(&valid(1, 4)[0])),
        ("does not belong", [file("ed25519.crt"), other_ed25519]),
        (
            "wrong order",
            with_chain(&(valid(1, 4)[0].clone() + &chain)),
        ),
        ("password", files("ec.crt", "encrypted.key")),
        ("password", files("ec.crt", "encrypted-pkcs8.key")),
        ("below 2048 bits: number 1", files("small.crt", "small.key")),
        (
            "below 2048 bits: number 2",
            files("ec.crt small.crt", "ec.key"),
        ),
        ("no certificate", with_chain("")),
        ("no certificate", with_chain("<html>404</html>")),
        ("no certificate", files("ec.key", "ec.crt")),
        ("no private key", files("ec.crt", "ec.crt")),
        ("damaged PEM block", with_chain(&chain[..chain.len() - 100])),
        ("is damaged: number 1", with_chain(&lines.join("\n"))),
    ]
}

#[test]
fn certificates_are_accepted_as_people_save_them() {
    for (name, files) in usable() {
        let site = Site::new(&files);
        assert_eq!(site.edge().message, None, "{name}");
        let [chain, _] = site.mounted("blog").unwrap();
        assert!(chain.starts_with("-----BEGIN CERTIFICATE-----\n"), "{name}");
    }
}

#[test]
fn an_unusable_certificate_is_named_and_the_other_host_is_served() {
    let others = [
        ("does not belong", files("rsa.crt", "ec.key")),
        (
            "more than 60 KiB",
            [file("rsa.crt").repeat(60), file("rsa.key")],
        ),
    ];
    for (problem, files) in unusable().into_iter().chain(others) {
        let site = Site::new(&files);
        let cause = site.edge().cause.as_ref().unwrap();
        assert_eq!(cause.reason, Reason::CertificateInvalid, "{problem}");
        assert!(cause.detail.starts_with("Secret 'blog' "), "{cause}");
        assert!(cause.detail.contains(problem), "{problem}: {cause}");
        assert_eq!(site.mounted("blog"), None, "{problem}");
        assert!(site.mounted("shop").is_some(), "{problem}");
    }
}

#[test]
fn a_missing_certificate_is_the_cause_of_the_edge_and_is_left_out() {
    let mut site = Site::new(&files("ec.crt", "ec.crt"));
    site.set_blog(None);
    let cause = site.edge().cause.as_ref().unwrap();
    assert_eq!(cause.reason, Reason::ConfigMissing);
    assert_eq!(cause.detail, "Secret 'blog' of `edge.tls` does not exist");
    assert_eq!(site.mounted("blog"), None);
}

#[test]
fn a_changed_certificate_replaces_the_pods_and_the_old_ones_keep_their_files() {
    let (first, second) = (valid(1, 4), valid(1, 5));
    let mut site = Site::new(&first);
    let old = site.pod();
    site.is_stuck = true;
    site.set_blog(Some(&second));
    assert_eq!(site.mounted("blog"), Some(second));
    assert_eq!(site.mounted_in(&old, "blog"), Some(first));
    assert!(!site.edge().ready);

    site.is_stuck = false;
    site.objects.retain(|it| it.kind() != Kind::Deployment);
    site.settle();
    assert!(site.edge().ready);
    // The record of the routes and one configuration; the Secrets of the user and one copy.
    assert_eq!(
        [Kind::ConfigMap, Kind::Secret].map(|it| site.count(it)),
        [2, 3]
    );
}

#[test]
fn the_last_good_certificate_stays_through_all_other_changes() {
    let good = valid(1, 4);
    let wrong_key = [valid(1, 5)[0].clone(), good[1].clone()];
    let (expired, early) = (valid(1, 1), valid(2, 5));
    for bad in [Some(wrong_key), Some(expired), Some(early), None] {
        let mut site = Site::new(&good);
        let pod = site.pod();
        site.set_blog(bad.as_ref());
        assert_eq!(site.pod(), pod);
        let detail = &site.edge().cause.as_ref().unwrap().detail;
        let remark = "keeps its last good certificate, which is valid until 2030-04-01T00:00:00Z";
        assert!(detail.ends_with(remark), "{detail}");

        site.platform.spec.services[0].routes[0].path = "/other".to_owned();
        site.settle();
        assert_ne!(site.pod(), pod);
        for lost in [Kind::Deployment, Kind::ConfigMap] {
            site.platform.status = None;
            site.objects.retain(|it| it.kind() != lost);
            site.settle();
            assert_eq!(site.mounted("blog").as_ref(), Some(&good), "{lost}");
        }
    }
}

#[test]
fn a_host_keeps_its_certificate_until_its_next_secret_exists() {
    let good = valid(1, 4);
    let mut site = Site::new(&good);
    site.platform.spec.edge.as_mut().unwrap().tls[1].secret_name = "next".to_owned();
    site.settle();
    assert_eq!(site.edge().reason, Reason::ConfigMissing);
    assert_eq!(site.mounted("next"), Some(good));
}

#[test]
fn the_copies_are_deleted_with_the_last_certificate() {
    let mut site = Site::new(&valid(1, 4));
    site.platform.spec.edge = None;
    site.settle();
    assert_eq!(site.count(Kind::Secret), 2);
}

#[test]
fn a_certificate_has_a_warning_before_its_end_and_is_a_cause_after_it() {
    // A quarter of 90 days is more than three weeks, and a quarter of 31 days is less.
    for (until, renew_by) in [(4, "2030-03-11T00:00:00Z"), (2, "2030-01-24T06:00:00Z")] {
        let files = valid(1, until);
        let mut site = Site::new(&files);
        let status = site.status().certificates[1].clone();
        assert_eq!(status.renew_by.0.to_string(), renew_by);
        assert_eq!(site.edge().message, None);

        site.now = status.renew_by.0;
        site.settle();
        let end = status.expires_at.0;
        let warning = format!(
            "the certificate in Secret 'blog' of `edge.tls` expires at {end}; renew the certificate in the named Secret"
        );
        assert!(site.edge().ready);
        assert_eq!(site.edge().message, Some(warning));

        site.now = "2030-06-01T00:00:00Z".parse().unwrap();
        site.settle();
        assert_eq!(site.edge().reason, Reason::CertificateInvalid);
        assert_eq!(site.mounted("blog"), Some(files));
    }
}

#[test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
fn nginx_starts_with_the_accepted_certificates_and_not_with_the_others() {
    let root = env::var("ORLOP_TEST_EDGE").unwrap();
    let folder = Path::new(&root).join("tmp/certificates");
    fs::create_dir_all(&folder).unwrap();
    let paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let paths = paths
        .map(|it| format!("{it}_temp_path /tmp/{it};"))
        .concat();
    let server = "listen 8443 ssl; ssl_certificate tls.crt; ssl_certificate_key tls.key;";
    let config = format!(
        "pid /tmp/certificates.pid; events {{}} http {{ access_log off; {paths} server {{ {server} }} }}"
    );
    fs::write(folder.join("nginx.conf"), config).unwrap();
    let test = |[chain, key]: Files| {
        fs::write(folder.join("tls.crt"), chain).unwrap();
        fs::write(folder.join("tls.key"), key).unwrap();
        nginx_test("/tmp/certificates/nginx.conf")
    };
    for (name, files) in usable() {
        let copy = Site::new(&files).mounted("blog").unwrap();
        assert_eq!(test(copy), Ok(()), "{name}");
    }
    for (problem, files) in unusable() {
        assert!(test(files).is_err(), "{problem}");
    }
}
