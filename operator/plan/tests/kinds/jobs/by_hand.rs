//! Runs that a user asks for.

use super::*;

const SCHEDULED: &str = "shop-import-1";

fn with_scheduled_run(policy: &str) -> Application {
    let mut application = Application::new(&scheduled(&json!({"concurrencyPolicy": policy})));
    application.make_database_ready();
    application.run_schedule(SCHEDULED);
    application.run(SCHEDULED);
    application
}

#[test]
fn with_forbid_runs_by_hand_and_on_schedule_wait_for_each_other() {
    let mut application = with_scheduled_run("Forbid");
    let manual = application.request("1");
    assert_eq!(application.started(), [SCHEDULED]);
    assert_eq!(application.phases(), [RunPhase::Waiting, RunPhase::Running]);
    assert!(application.is_ready());
    application.end(SCHEDULED, "Complete");
    assert_eq!(application.started(), [SCHEDULED, &*manual]);

    application.run_schedule_for("shop-import-2", at("13:00"));
    application.run_schedule_for("shop-import-3", at("14:00"));
    assert_eq!(application.started(), [SCHEDULED, &*manual]);
    application.end(&manual, "Complete");
    assert_eq!(
        application.started(),
        [SCHEDULED, &*manual, "shop-import-3"]
    );
    assert_eq!(
        application.jobs().len(),
        3,
        "only the last time is made up for"
    );
    assert!(!application.is_held());
}

#[test]
fn with_allow_a_run_by_hand_starts_beside_the_other() {
    let mut application = with_scheduled_run("Allow");
    let manual = application.request("1");
    assert_eq!(application.started(), [SCHEDULED, &*manual]);
    assert!(!application.is_held());
}

#[test]
fn with_replace_a_run_by_hand_starts_when_the_other_has_stopped() {
    let mut application = with_scheduled_run("Replace");
    let manual = application.request("1");
    assert_eq!(application.started(), [""; 0], "the pod is stopping");
    assert_eq!(
        application.phases(),
        [RunPhase::Waiting, RunPhase::Cancelled]
    );
    application.pods.clear();
    application.reconcile();
    assert_eq!(application.started(), [&*manual]);

    application.run_schedule("shop-import-2");
    assert_eq!(application.started(), ["shop-import-2"]);
}

#[test]
fn a_scheduled_run_that_waits_too_long_is_skipped() {
    let mut application = Application::new(&scheduled(&json!({"startingDeadline": "5m"})));
    let manual = application.request("1");
    application.run_schedule(SCHEDULED);
    application.now = at("12:06");
    application.end(&manual, "Complete");
    assert_eq!(application.started(), [&*manual]);
    assert_eq!(
        application.phases(),
        [RunPhase::Cancelled, RunPhase::Succeeded]
    );
}

#[test]
fn only_the_newest_of_the_waiting_requests_runs() {
    let mut application = with_scheduled_run("Forbid");
    application.request("1");
    let second = application.request("2");
    application.end(SCHEDULED, "Complete");
    assert_eq!(application.started(), [SCHEDULED, &*second]);
    assert_eq!(application.phases()[1], RunPhase::Cancelled);
}

#[test]
fn a_request_runs_once_however_many_runs_follow() {
    let mut application = Application::new(&scheduled(&json!({})));
    let manual = application.request("1");
    application.end(&manual, "Complete");
    application.delete_job(&manual);
    for number in 0..12 {
        let name = format!("shop-import-{number}");
        application.run_schedule(&name);
        application.end(&name, "Complete");
    }
    assert!(!application.started().contains(&manual));
    assert_eq!(application.phases(), [RunPhase::Succeeded; 10]);
}

#[test]
fn a_request_for_another_spec_or_a_restored_application_does_nothing() {
    let mut application = Application::new(&scheduled(&json!({})));
    for request in ["uid-1@2#1", "uid-0@1#1", "now"] {
        let annotation = (JobRun::request_annotation("import"), request.to_owned());
        application.platform.metadata.annotations = Some([annotation].into());
        application.reconcile();
        assert!(application.jobs().is_empty(), "{request}");
    }
}

#[test]
fn a_suspended_job_runs_by_hand_also_if_its_image_names_its_user() {
    let mut application = Application::new(&scheduled(&json!({"suspend": true})));
    let first = application.request("1");
    let refused = json!({"waiting": {
        "reason": "CreateContainerConfigError", "message": "image has non-numeric user (node)",
    }});
    application.add_pod(&first, "Pending", &refused);
    let replacement = application.request("1");
    assert_ne!(replacement, first);
    assert_eq!(application.started(), [replacement]);
}

#[test]
fn failed_runs_by_hand_do_not_undo_the_success_of_a_job_without_a_schedule() {
    let mut application = Application::new(&single("first"));
    application.make_database_ready();
    let first = application.started().remove(0);
    application.end(&first, "Failed");
    let second = application.request("again");
    application.end(&second, "Complete");
    assert!(application.is_ready());
    for number in 0..12 {
        let run = application.request(&number.to_string());
        application.end(&run, "Failed");
        application.delete_job(&run);
    }
    assert!(application.is_ready());
    assert_eq!(application.started(), [first, second]);
    let warning = "job 'import' ended with exit code 3: no such feed";
    assert_eq!(application.component().message.as_deref(), Some(warning));
}
