//! A volume for one writer never gets a second one.

use super::*;

fn own_claim(mode: &str) -> Value {
    json!([{"name": "data", "path": "/data", "claim": {"size": "1Gi", "accessModes": [mode]}}])
}

/// Volumes with the claim `shop-web-data`, which becomes visible to the application.
fn existing_claim(application: &mut Application) -> Value {
    let claim = json!({
        "metadata": {"name": "shop-web-data"}, "spec": {"accessModes": ["ReadWriteOnce"]},
    });
    application.further.claims = vec![serde_json::from_value(claim).unwrap()];
    json!([{"name": "data", "path": "/data", "existingClaim": {"name": "shop-web-data"}}])
}

/// The schema refuses `Allow` with such a `claim`, but an older version has stored it.
#[test]
fn concurrent_runs_take_turns_unless_the_volume_allows_several_writers() {
    for (mode, at_once) in [("ReadWriteOnce", 1), ("ReadWriteMany", 3)] {
        let job = scheduled(&json!({"concurrencyPolicy": "Allow", "volumes": own_claim(mode)}));
        let mut application = Application::new(&job);
        application.run_schedule("shop-import-1");
        application.run_schedule_for("shop-import-2", at("13:00"));
        application.request("1");
        assert_eq!(application.started().len(), at_once, "{mode}");
        let affinity = &json!(application.jobs()[0])["spec"]["template"]["spec"]["affinity"];
        assert_eq!(affinity["podAntiAffinity"].is_object(), at_once == 1);
        application.end("shop-import-1", "Complete");
        assert_eq!(application.started().len(), at_once.max(2), "{mode}");
    }
}

#[test]
fn a_changed_job_waits_for_the_pod_of_a_deleted_run() {
    let job = |command| {
        let mut job = single(command);
        job["volumes"] = own_claim("ReadWriteOnce");
        job
    };
    let mut application = Application::new(&job("first"));
    application.make_database_ready();
    let first = application.started().remove(0);
    application.run(&first);
    application.declare(&json!([job("second")]));
    assert_eq!(application.started(), [&*first]);
    application.objects.retain(|it| it.name().name != first);
    application.reconcile();
    assert_eq!(application.started(), [""; 0]);
    application.pods.clear();
    application.reconcile();
    assert_eq!(application.started().len(), 1);
}

#[test]
fn jobs_with_one_claim_run_one_after_another_also_after_a_renaming() {
    let mut application = Application::new(&scheduled(&json!({})));
    let volumes = existing_claim(&mut application);
    let job = |name| json!({"name": name, "image": "acme/shop:1", "volumes": volumes});
    application.declare(&json!([job("export"), job("import")]));
    let [export] = &application.started()[..] else {
        panic!("{:?}", application.started());
    };
    assert_eq!(application.component().reason, Reason::VolumeInUse);

    application.declare(&json!([job("import")]));
    assert_eq!(application.started(), [&**export]);
    application.end(export, "Complete");
    assert!(application.started()[0].starts_with("shop-import-"));
}

#[test]
fn a_job_waits_for_a_pod_of_somebody_else() {
    let mut application = Application::new(&scheduled(&json!({})));
    let volumes = existing_claim(&mut application);
    let pod = json!({"metadata": {"name": "debug"}, "spec": {
        "containers": [{"name": "shell", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "shop-web-data"}}],
    }});
    application.further.pods_with_claims = vec![serde_json::from_value(pod).unwrap()];
    application.declare(&json!([{"name": "import", "image": "acme/shop:1", "volumes": volumes}]));
    assert_eq!(application.started(), [""; 0]);
    let message = application.component().message.as_ref().unwrap();
    assert!(message.contains("Pod 'debug' uses it"), "{message}");
}

#[test]
fn a_job_waits_while_a_service_has_its_claim() {
    let mut application = Application::new(&scheduled(&json!({})));
    let web = json!([{
        "name": "web", "image": "acme/web:1", "port": 80, "volumes": own_claim("ReadWriteOnce"),
    }]);
    application.platform.spec.services = serde_json::from_value(web).unwrap();
    let volumes = existing_claim(&mut application);
    application.declare(&json!([scheduled(&json!({"volumes": volumes}))]));
    let warning = "job 'import' waits for its volume 'data', which allows one writer and is in use \
                   by AppService/shop-web";
    assert_eq!(application.component().message.as_deref(), Some(warning));
    application.run_schedule("shop-import-1");
    assert_eq!(application.started(), [""; 0]);

    application.platform.spec.services[0].template.replicas = Some(0);
    application.reconcile();
    assert_eq!(application.started(), ["shop-import-1"]);
}
