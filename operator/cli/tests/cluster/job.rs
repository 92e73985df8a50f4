//! `orlop job`.

use serde_json::{Value, json};

use crate::{
    api_server::{ApiServer, Cluster},
    ended,
};

/// A server whose operator answers a request with a run in this state.
fn answering(phase: &'static str, message: Option<&'static str>) -> ApiServer {
    let earlier = json!({
        "name": "shop-report-1", "revision": "0a", "phase": "Succeeded",
        "createdAt": "2026-01-01T00:00:00Z", "endedAt": "2026-01-01T00:01:00Z",
    });
    let mut cluster = Cluster::new([json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {"name": "shop", "namespace": "test", "uid": "u-shop", "generation": 3},
        "spec": {"jobs": [{"name": "report", "image": "report:1", "schedule": "@daily"}]},
        "status": {"components": [{
            "name": "report", "kind": "CronJob", "ready": true, "reason": "Available",
            "runs": [earlier],
        }]},
    })]);
    cluster.reconcile = Some(Box::new(move |application: &mut Value| {
        let request = &application["metadata"]["annotations"]["run.orlop.dev/report"];
        if request
            .as_str()
            .is_some_and(|it| it.starts_with("u-shop@3#"))
        {
            let run = json!({
                "name": "shop-report-2", "revision": "0a", "phase": phase, "message": message,
                "request": request, "createdAt": "2026-01-02T00:00:00Z",
            });
            application["status"]["components"][0]["runs"] = json!([run, earlier]);
        }
    }));
    ApiServer::start(cluster)
}

fn job(server: &ApiServer, arguments: &str, code: i32) -> String {
    let mut orlop = server.orlop();
    let output = orlop.arg("job").args(arguments.split(' ')).output();
    ended(&output.unwrap(), code)
}

#[test]
fn the_exit_code_of_a_wait_is_the_result_of_the_requested_run() {
    for (phase, message, code, text) in [
        ("Succeeded", None, 0, "Job/shop-report-2 has succeeded"),
        ("Failed", Some("ended with exit code 3"), 4, "exit code 3"),
        ("Cancelled", None, 4, "was cancelled"),
        ("Running", None, 4, "has not ended in time, and continues"),
    ] {
        let server = answering(phase, message);
        let printed = job(&server, "run shop report --wait --timeout 1ms", code);
        assert!(printed.contains(text), "{printed}");
    }
}

#[test]
fn a_run_by_hand_is_listed_beside_the_others() {
    let server = answering("Waiting", Some("waits for the end of the previous run"));
    assert_eq!(
        job(&server, "run shop report", 0),
        "Job/shop-report-2 waits for the end of the previous run\n"
    );
    let table = "\
JOB     RUN            PHASE      BY    CREATED               ENDED                 MESSAGE
report  shop-report-2  Waiting    hand  2026-01-02T00:00:00Z  -                     waits for the end of the previous run
report  shop-report-1  Succeeded  spec  2026-01-01T00:00:00Z  2026-01-01T00:01:00Z
";
    assert_eq!(job(&server, "list shop", 0), table);
    let listed: Value = serde_json::from_str(&job(&server, "list shop report -o json", 0)).unwrap();
    assert_eq!(listed["items"][1]["job"], "report");
}

#[test]
fn an_unknown_job_is_refused_without_a_write() {
    let server = answering("Succeeded", None);
    let printed = job(&server, "run shop repot", 2);
    assert!(printed.contains("its jobs are: report"), "{printed}");
    assert_eq!(server.writes(), 0);
}
