//! Job queues, and the caches and sessions of web frameworks, each with its default settings. They use
//! the proxy as `mode: Replicated` has it: before one primary that a Sentinel names.

use std::path::Path;

use serde_json::json;

use crate::{
    node_packages, prepare, run, source,
    support::{proxy::Proxy, server::Server},
};

#[test]
fn bullmq_works() {
    check(&node_packages(), "node jobs.mjs");
}

#[test]
fn celery_rq_and_django_work() {
    let install =
        "python3 -m pip install --upgrade --target packages --requirement requirements.txt";
    check(
        &prepare("python-frameworks", install),
        "export PYTHONPATH=packages:.
        python3 celery_jobs.py
        python3 rq_jobs.py
        python3 django_cache.py",
    );
}

#[test]
fn sidekiq_and_the_cache_of_rails_work() {
    check(
        &source("ruby"),
        "/usr/bin/ruby jobs.rb && /usr/bin/ruby cache.rb",
    );
}

#[test]
fn the_cache_of_laravel_works() {
    check(&source("php"), "php cache.php");
}

#[test]
fn the_cache_and_the_sessions_of_spring_work() {
    let install = "mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=jars";
    check(
        &prepare("spring", install),
        "java --class-path 'jars/*' Check.java",
    );
}

fn check(folder: &Path, script: &str) {
    let server = Server::standalone();
    // What `keyspaceEvents: Egx` sets. Spring's indexed sessions need it.
    server.run("CONFIG SET notify-keyspace-events Egx");
    let sentinel = Server::sentinel(server.address, 1);
    let proxy = Proxy::start(server.address, json!({"sentinels": [sentinel.address]}));
    // Another database than 0 is the harder case for the proxy.
    run(folder, script, &proxy.url().replace("/0", "/2"));
    assert_eq!(proxy.disconnects("Protocol"), 0);
    let errors = server.ask("INFO errorstats");
    assert!(!errors.contains("NOPERM"), "{errors}");
}
