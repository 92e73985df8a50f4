//! A change of a job removes runs that cannot start, interrupts none, and starts none.

use orlop_plan::{Kind, ObjectName, Refusal};

use super::*;

const RUN: &str = "shop-import-1";

fn waiting(name: &str, reason: &str) -> Value {
    container(name, &json!({"waiting": {"reason": reason}}))
}

/// Status of a pending pod with this init container or sidecar.
fn initializing(first: &Value) -> Value {
    json!({
        "phase": "Pending", "initContainerStatuses": [first],
        "containerStatuses": [waiting("import", "PodInitializing")],
    })
}

fn with_containers(image: &str) -> Value {
    scheduled(&json!({
        "image": image,
        "sidecars": [{"name": "proxy", "image": "acme/proxy:1"}],
        "initContainers": [{"name": "fetch", "image": "acme/fetch:1"}],
    }))
}

/// The application after a change of the image, five minutes after the creation of this pod.
fn corrected_with_pod(status: Value) -> Application {
    let mut application = Application::new(&with_containers("acme/shop:typo"));
    application.run_schedule(RUN);
    application.add_pod_with(RUN, status);
    application.now = at("12:05");
    application.reconcile();
    assert_eq!(application.started(), [RUN], "nothing was corrected yet");
    application.declare(&json!([with_containers("acme/shop:1")]));
    application
}

#[test]
fn a_correction_removes_a_run_that_never_started() {
    let pending =
        |reason| json!({"phase": "Pending", "containerStatuses": [waiting("import", reason)]});
    let unschedulable = json!({"type": "PodScheduled", "status": "False"});
    let no_command = json!({"terminated": {"exitCode": 128, "reason": "StartError"}});
    for status in [
        pending("ImagePullBackOff"),
        pending("CreateContainerConfigError"),
        // The Secret of a volume is missing.
        pending("ContainerCreating"),
        json!({"phase": "Pending", "conditions": [unschedulable]}),
        json!({"phase": "Failed", "containerStatuses": [container("import", &no_command)]}),
        initializing(&waiting("fetch", "ErrImagePull")),
        initializing(&container("proxy", &json!({"running": {}}))),
    ] {
        let application = corrected_with_pod(status.clone());
        assert!(application.jobs().is_empty(), "{status}");
        assert_eq!(application.phases(), [RunPhase::Cancelled], "{status}");
        assert_eq!(application.component().message, None, "{status}");
    }
}

#[test]
fn a_correction_removes_a_run_whose_pods_a_quota_refuses() {
    let mut application = Application::new(&scheduled(&json!({"args": ["large"]})));
    application.further.refusals = vec![Refusal {
        object: ObjectName::new(Kind::Job, RUN),
        message: "pods \"x\" is forbidden: exceeded quota: small".to_owned(),
    }];
    application.run_schedule(RUN);
    assert_eq!(application.phases(), [RunPhase::Waiting]);
    application.declare(&json!([scheduled(&json!({}))]));
    assert!(application.jobs().is_empty());
}

#[test]
fn a_change_interrupts_no_run_that_has_started() {
    let running = json!({"running": {}});
    let crashed = json!({"terminated": {"exitCode": 1}});
    for status in [
        json!({"phase": "Running", "containerStatuses": [container("import", &running)]}),
        // The next attempt follows.
        json!({"phase": "Failed", "containerStatuses": [container("import", &crashed)]}),
        initializing(&container("fetch", &running)),
    ] {
        let application = corrected_with_pod(status.clone());
        assert_eq!(application.started(), [RUN], "{status}");
        assert_eq!(application.phases(), [RunPhase::Running], "{status}");
    }
}

#[test]
fn a_run_that_is_just_starting_survives_a_change() {
    let mut application = Application::new(&scheduled(&json!({})));
    application.run_schedule(RUN);
    let creating = json!({"waiting": {"reason": "ContainerCreating"}});
    application.add_pod(RUN, "Pending", &creating);
    application.declare(&json!([scheduled(&json!({"image": "acme/shop:2"}))]));
    assert_eq!(application.started(), [RUN]);
}

#[test]
fn the_status_names_what_a_pending_pod_does_not_report() {
    let volume = json!({"name": "keys", "path": "/keys", "secret": {"name": "tls"}});
    let mut application = Application::new(&scheduled(&json!({"volumes": [volume]})));
    application.run_schedule(RUN);
    let message = "job 'import' does not run: Secret/tls does not exist";
    assert_eq!(application.component().message.as_deref(), Some(message));
}

#[test]
fn a_run_outlives_its_schedule_and_its_job() {
    let once = json!([{"name": "import", "image": "acme/shop:1"}]);
    for (jobs, afterwards) in [(json!([]), 0), (once, 2)] {
        let mut application = Application::new(&scheduled(&json!({})));
        application.run_schedule(RUN);
        application.run(RUN);
        application.declare(&jobs);
        assert_eq!(application.started(), [RUN]);
        // Kubernetes would delete the Job with the CronJob.
        assert_eq!(application.cron_job().spec.suspend, Some(true));
        application.end(RUN, "Complete");
        assert_eq!(application.started().len(), afterwards);
        let mut objects = application.objects.iter();
        assert!(objects.all(|it| it.kind() != Kind::CronJob));
    }
}

#[test]
fn no_run_is_made_up_for_a_time_before_the_change_of_the_times() {
    let after = scheduled(&json!({"concurrencyPolicy": "Replace"}));
    for (field, value) in [
        ("schedule", json!("0 22 * * *")),
        ("timeZone", json!("Asia/Kolkata")),
        ("suspend", json!(true)),
    ] {
        let mut before = after.clone();
        before[field] = value;
        let mut application = Application::new(&before);
        application.run_schedule_for(RUN, at("03:00"));
        if field == "suspend" {
            application.end(RUN, "Complete");
        } else {
            application.run(RUN);
        }
        let runs = application.component().runs.clone();
        application.now = at("12:30");
        application.declare(&json!([after]));
        let policy = &application.cron_job().spec.concurrency_policy;
        assert_eq!(policy.as_deref(), Some("Allow"), "it must not stop the run");

        application.run_schedule_for("shop-import-2", at("12:00"));
        assert_eq!(application.started(), [RUN], "{field}");
        assert_eq!(application.component().runs, runs, "{field}");
        assert!(application.is_held(), "{field}");

        application.end(RUN, "Complete");
        application.now = at("13:00");
        application.run_schedule("shop-import-3");
        assert_eq!(application.started(), [RUN, "shop-import-3"], "{field}");
        assert!(!application.is_held(), "{field}");
    }
}

#[test]
fn a_new_image_leaves_the_runs_to_the_cron_job() {
    let mut application = Application::new(&scheduled(&json!({})));
    application.declare(&json!([scheduled(&json!({"image": "acme/shop:2"}))]));
    assert!(!application.is_held() && application.jobs().is_empty());
}

#[test]
fn a_suspension_stops_the_schedule_but_not_its_run() {
    let mut application = Application::new(&scheduled(&json!({})));
    application.run_schedule(RUN);
    application.run(RUN);
    application.declare(&json!([scheduled(&json!({"suspend": true}))]));
    assert_eq!(application.cron_job().spec.suspend, Some(true));
    assert_eq!(application.started(), [RUN]);
    let component = application.component();
    assert!(component.ready);
    assert_eq!(
        component.message.as_deref(),
        Some("job 'import' is suspended")
    );
}

#[test]
fn a_suspended_job_without_a_schedule_runs_once_after_the_suspension() {
    let mut suspended = single("first");
    suspended["suspend"] = true.into();
    let mut application = Application::new(&single("first"));
    application.declare(&json!([suspended]));
    application.make_database_ready();
    assert!(application.is_ready() && application.jobs().is_empty());

    application.declare(&json!([single("first")]));
    let run = application.started().remove(0);
    application.end(&run, "Complete");
    application.declare(&json!([suspended]));
    application.declare(&json!([single("first")]));
    assert_eq!(application.phases(), [RunPhase::Succeeded]);
}
