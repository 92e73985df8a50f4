//! Jobs of an application: their schedules, their runs, and the record of both.

mod by_hand;
mod changes;
mod volumes;

use jiff::Timestamp;
use k8s_openapi::{
    api::{
        batch::v1::{CronJob, Job},
        core::v1::Pod,
    },
    apimachinery::pkg::apis::meta::v1::{OwnerReference, Time},
};
use orlop_crds::{
    AppPlatform, Reason,
    app_platform::{ComponentStatus, JobRun, RunPhase},
};
use orlop_plan::{Images, Object, Observed, Settings, Write, labels};
use serde_json::{Value, json};

use crate::pass::{plan, store};

/// Most passes until an application without changes writes nothing.
const PASSES_MAX: u64 = 10;

/// An application with the database `data` and one job, in a cluster that runs no pods.
struct Application {
    platform: AppPlatform,
    objects: Vec<Object>,
    pods: Vec<Pod>,
    /// Everything else that a pass reads.
    further: Observed,
    now: Timestamp,
    /// Version of the last write, and the second of the creation of an object.
    version: u64,
}

impl Application {
    fn new(job: &Value) -> Self {
        let platform = json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "AppPlatform",
            "metadata": {
                "name": "shop", "namespace": "test", "uid": "uid-1",
                "generation": 1, "resourceVersion": "1",
            },
            "spec": {"databases": [{"name": "data", "postgres": {}}], "jobs": [job]},
        });
        let mut application = Self {
            platform: serde_json::from_value(platform).unwrap(),
            objects: Vec::new(),
            pods: Vec::new(),
            further: Observed::default(),
            now: at("12:00"),
            version: 1,
        };
        application.reconcile();
        application
    }

    fn declare(&mut self, jobs: &Value) {
        self.platform.spec.jobs = serde_json::from_value(jobs.clone()).unwrap();
        self.reconcile();
    }

    /// Makes passes until nothing changes.
    fn reconcile(&mut self) {
        let settings = Settings {
            cluster_domain: "cluster.local".to_owned(),
            images: Images::default(),
        };
        for _ in 0..PASSES_MAX {
            let observed = Observed {
                children: self.objects.clone(),
                pods: self.pods.clone(),
                ..self.further.clone()
            };
            let plan = plan(&self.platform, &observed, &settings, self.now);
            let is_settled =
                plan.writes.is_empty() && self.platform.status.as_ref() == Some(&plan.status);
            self.platform.status = Some(plan.status);
            if is_settled {
                return;
            }
            for write in plan.writes {
                self.apply(write);
            }
        }
        panic!(
            "the application does not settle: {:?}",
            self.platform.status
        );
    }

    fn apply(&mut self, write: Write) {
        self.version += 1;
        let target = write.target();
        if let Write::Delete { .. } = write {
            self.objects.retain(|object| object.name() != target);
            return;
        }
        let mut objects = self.objects.iter();
        let before = objects.find(|object| object.name() == target).cloned();
        let object = store(&mut self.objects, write, self.version);
        let created = Time(Timestamp::from_second(self.version.cast_signed()).unwrap());
        let created = before.as_ref().map_or(Some(created), |before| {
            before.metadata().creation_timestamp.clone()
        });
        object.metadata_mut().creation_timestamp = created;
        match (object, before) {
            (Object::Job(job), Some(Object::Job(before))) => job.status = before.status,
            (Object::CronJob(job), Some(Object::CronJob(before))) => job.status = before.status,
            _ => (),
        }
    }

    fn make_database_ready(&mut self) {
        for object in &mut self.objects {
            if let Object::DatabaseTier(database) = object {
                let condition = json!({
                    "type": "Ready", "status": "True", "reason": "Available", "message": "",
                    "lastTransitionTime": "2026-01-01T00:00:00Z",
                });
                let status = json!({"observedGeneration": 1, "conditions": [condition]});
                database.status = serde_json::from_value(status).unwrap();
            }
        }
        self.reconcile();
    }

    fn cron_job(&self) -> &CronJob {
        let mut objects = self.objects.iter();
        let cron_job = objects.find_map(|object| match object {
            Object::CronJob(job) => Some(job),
            _ => None,
        });
        cron_job.unwrap()
    }

    fn jobs(&self) -> Vec<&Job> {
        let jobs = self.objects.iter().filter_map(|object| match object {
            Object::Job(job) => Some(&**job),
            _ => None,
        });
        jobs.collect()
    }

    fn job(&self) -> &Job {
        let jobs = self.jobs();
        let [job] = jobs[..] else {
            panic!("{jobs:?}");
        };
        job
    }

    /// Names of the Jobs that are not suspended.
    fn started(&self) -> Vec<String> {
        let jobs = self.jobs().into_iter();
        let started = jobs.filter(|job| job.spec.as_ref().unwrap().suspend == Some(false));
        started
            .map(|job| job.metadata.name.clone().unwrap())
            .collect()
    }

    /// Adds the Job that the CronJob creates now.
    fn run_schedule(&mut self, name: &str) {
        self.run_schedule_for(name, self.now);
    }

    /// Adds the Job that the CronJob creates for this time of its schedule.
    fn run_schedule_for(&mut self, name: &str, due: Timestamp) {
        let cron_job = self.cron_job();
        let template = cron_job.spec.job_template.clone();
        let mut job = Job {
            metadata: template.metadata.unwrap(),
            spec: template.spec,
            ..Job::default()
        };
        job.metadata.owner_references = Some(vec![OwnerReference {
            api_version: "batch/v1".to_owned(),
            kind: "CronJob".to_owned(),
            name: cron_job.metadata.name.clone().unwrap(),
            controller: Some(true),
            ..OwnerReference::default()
        }]);
        job.metadata.name = Some(name.to_owned());
        let annotations = job.metadata.annotations.get_or_insert_default();
        let scheduled = "batch.kubernetes.io/cronjob-scheduled-timestamp";
        annotations.insert(scheduled.to_owned(), due.to_string());
        self.apply(Write::Create(job.into()));
        for object in &mut self.objects {
            if let Object::CronJob(cron_job) = object {
                cron_job.status.get_or_insert_default().last_schedule_time = Some(Time(due));
            }
        }
        self.reconcile();
    }

    /// Whether the CronJob leaves the start of its Jobs to the operator.
    fn is_held(&self) -> bool {
        let job = self.cron_job().spec.job_template.spec.as_ref();
        job.unwrap().suspend == Some(true)
    }

    /// Asks for a run like `orlop job run`. Returns the name of its Job.
    fn request(&mut self, text: &str) -> String {
        let request = JobRun::request_prefix(&self.platform.metadata) + text;
        let annotations = self.platform.metadata.annotations.get_or_insert_default();
        annotations.insert(JobRun::request_annotation("import"), request.clone());
        self.reconcile();
        let mut runs = self.component().runs.iter();
        let run = runs.find(|run| run.request.as_ref() == Some(&request));
        run.unwrap().name.clone()
    }

    /// Adds a pod of the Job whose program runs.
    fn run(&mut self, job: &str) {
        self.add_pod(job, "Running", &json!({"running": {}}));
        self.reconcile();
    }

    /// Adds a pod of the Job.
    fn add_pod(&mut self, job: &str, phase: &str, state: &Value) {
        let status = json!({"phase": phase, "containerStatuses": [container("import", state)]});
        self.add_pod_with(job, status);
    }

    fn add_pod_with(&mut self, job: &str, status: Value) {
        let mut jobs = self.jobs().into_iter();
        let job = jobs.find(|it| it.metadata.name.as_deref() == Some(job));
        let job = job.unwrap();
        let template = &job.spec.as_ref().unwrap().template;
        let mut metadata = template.metadata.clone().unwrap();
        let labels = metadata.labels.get_or_insert_default();
        let uid = job.metadata.uid.clone().unwrap();
        labels.insert(labels::JOB_UID.to_owned(), uid);
        metadata.creation_timestamp = Some(Time(self.now));
        self.pods.push(Pod {
            metadata,
            status: serde_json::from_value(status).unwrap(),
            ..Pod::default()
        });
    }

    /// Ends a Job with the condition `Complete` or `Failed`.
    fn end(&mut self, name: &str, condition: &str) {
        let uid = format!("uid of Job/{name}");
        let is_other = |pod: &Pod| pod.metadata.labels.as_ref().unwrap()[labels::JOB_UID] != uid;
        self.pods.retain(is_other);
        if condition == "Failed" {
            let ended = json!({"exitCode": 3, "message": "no such feed"});
            self.add_pod(name, "Failed", &json!({"terminated": ended}));
        }
        for object in &mut self.objects {
            if let Object::Job(job) = object
                && job.metadata.name.as_deref() == Some(name)
            {
                let status = json!({"conditions": [{
                    "type": condition, "status": "True",
                    "lastTransitionTime": "2026-01-01T00:00:00Z",
                }]});
                job.status = serde_json::from_value(status).unwrap();
            }
        }
        self.reconcile();
    }

    fn delete_job(&mut self, name: &str) {
        let is_deleted = |object: &Object| match object {
            Object::Job(job) => job.metadata.name.as_deref() == Some(name),
            _ => false,
        };
        self.objects.retain(|object| !is_deleted(object));
        self.pods.clear();
        self.reconcile();
    }

    fn component(&self) -> &ComponentStatus {
        let components = &self.platform.status.as_ref().unwrap().components;
        components.iter().find(|it| it.name == "import").unwrap()
    }

    fn phases(&self) -> Vec<RunPhase> {
        let runs = self.component().runs.iter();
        runs.map(|run| run.phase).collect()
    }

    fn is_ready(&self) -> bool {
        let status = self.platform.status.as_ref().unwrap();
        let mut conditions = status.conditions.iter();
        conditions.any(|it| it.type_ == "Ready" && it.status == "True")
    }
}

/// A time of the day of the tests, such as `12:00`.
fn at(time: &str) -> Timestamp {
    format!("2026-01-01T{time}:00Z").parse().unwrap()
}

/// Status of a container.
fn container(name: &str, state: &Value) -> Value {
    json!({
        "name": name, "image": "acme/shop:1", "imageID": "", "ready": false, "restartCount": 0,
        "state": state,
    })
}

/// A job with a schedule and these further fields.
fn scheduled(fields: &Value) -> Value {
    let mut job = json!({"name": "import", "image": "acme/shop:1", "schedule": "0 * * * *"});
    let further = fields.as_object().unwrap().clone();
    job.as_object_mut().unwrap().extend(further);
    job
}

fn single(command: &str) -> Value {
    json!({"name": "import", "image": "acme/shop:1", "args": [command], "uses": [{"name": "data"}]})
}

#[test]
fn a_failed_scheduled_run_is_a_warning_of_a_ready_application() {
    let mut application = Application::new(&json!({
        "name": "import", "image": "acme/shop:1", "schedule": "30 3 * * *",
        "timeZone": "Europe/Berlin", "startingDeadline": "5m", "timeout": "1h",
    }));
    application.make_database_ready();
    let spec = &application.cron_job().spec;
    assert_eq!(spec.schedule, "30 3 * * *");
    assert_eq!(spec.time_zone.as_deref(), Some("Europe/Berlin"));
    assert_eq!(spec.concurrency_policy.as_deref(), Some("Forbid"));
    assert_eq!(spec.starting_deadline_seconds, Some(300));
    let job = spec.job_template.spec.as_ref().unwrap();
    assert_eq!(job.active_deadline_seconds, Some(3600));
    assert!(application.is_ready() && application.jobs().is_empty());

    application.run_schedule("shop-import-1");
    application.end("shop-import-1", "Failed");
    let component = application.component();
    let warning = "job 'import' ended with exit code 3: no such feed";
    assert!(component.ready && application.is_ready());
    assert_eq!(component.message.as_deref(), Some(warning));
    assert_eq!(application.phases(), [RunPhase::Failed]);

    application.run_schedule("shop-import-2");
    application.end("shop-import-2", "Complete");
    assert_eq!(application.component().message, None);
    let phases = [RunPhase::Succeeded, RunPhase::Failed];
    assert_eq!(application.phases(), phases);
}

#[test]
fn the_status_announces_a_retry_only_if_one_is_left() {
    for (retries, is_retried) in [(0, false), (1, true)] {
        let mut application = Application::new(&scheduled(&json!({"retries": retries})));
        application.run_schedule("shop-import-1");
        let ended = json!({"terminated": {"exitCode": 3}});
        application.add_pod("shop-import-1", "Failed", &ended);
        application.reconcile();
        let message = application.component().message.as_ref().unwrap();
        assert_eq!(message.ends_with("it is retried"), is_retried, "{message}");
    }
}

#[test]
fn a_job_without_a_schedule_runs_once_for_each_change() {
    let mut application = Application::new(&single("first"));
    assert_eq!(application.started(), [""; 0]);
    let component = application.component();
    assert_eq!(component.reason, Reason::DependencyNotReady);
    let message = component.message.as_ref().unwrap();
    assert!(
        message.contains("the job waits for 'data' to be ready"),
        "{message}"
    );

    application.make_database_ready();
    let first = application.job().metadata.name.clone().unwrap();
    assert_eq!(application.started(), [&*first]);
    assert!(!application.is_ready());
    application.end(&first, "Complete");
    assert!(application.is_ready());
    application.delete_job(&first);
    assert!(application.is_ready() && application.jobs().is_empty());

    application.declare(&json!([single("second")]));
    let second = application.started();
    assert_ne!(second, [&*first]);
    application.end(&second[0], "Complete");
    assert!(application.is_ready());
    application.declare(&json!([single("first")]));
    assert_eq!(application.started(), [&*second[0], &*first]);

    application.declare(&json!([]));
    assert_eq!(application.started(), [&*first], "it is still running");
    application.end(&first, "Complete");
    assert!(application.jobs().is_empty());
}

#[test]
fn a_failed_job_is_the_cause_and_runs_again_when_it_is_deleted() {
    let mut application = Application::new(&single("first"));
    application.make_database_ready();
    let name = application.job().metadata.name.clone().unwrap();
    application.end(&name, "Failed");
    let status = application.platform.status.as_ref().unwrap();
    let cause = status.cause.as_ref().unwrap();
    assert_eq!(cause.reason, Reason::JobFailed);
    assert_eq!(cause.object, format!("Job/{name}"));
    assert_eq!(cause.detail, "the job ended with exit code 3: no such feed");
    application.delete_job(&name);
    assert_eq!(application.started(), [&*name]);
    application.end(&name, "Complete");
    assert!(application.is_ready());
}

#[test]
fn a_run_whose_image_names_its_user_is_replaced() {
    let refused = json!({"waiting": {
        "reason": "CreateContainerConfigError",
        "message": "container has runAsNonRoot and image has non-numeric user (node), cannot \
                    verify user is non-root",
    }});
    let user = |job: &Job| {
        let pod = job.spec.as_ref()?.template.spec.as_ref()?;
        pod.containers[0].security_context.as_ref()?.run_as_user
    };
    let scheduled = json!({"name": "import", "image": "acme/shop:1", "schedule": "@daily"});
    for job in [single("first"), scheduled] {
        let mut application = Application::new(&job);
        application.make_database_ready();
        if job.get("schedule").is_some() {
            application.run_schedule("shop-import-1");
        }
        let stuck = application.job().metadata.name.clone().unwrap();
        application.add_pod(&stuck, "Pending", &refused);
        application.reconcile();
        let replacement = application.job();
        assert_eq!(user(replacement), Some(1000));
        let name = replacement.metadata.name.clone().unwrap();
        assert_ne!(name, stuck);
        assert_eq!(application.started(), [&*name]);

        application.pods.clear();
        application.end(&name, "Complete");
        assert!(application.is_ready());
        assert_eq!(application.jobs().len(), 1);
        let runs = &application.component().runs;
        assert!(matches!(
            &runs[..],
            [JobRun {
                phase: RunPhase::Succeeded,
                ..
            }]
        ));
    }
}
