//! Services with several ports, other protocols than HTTP, and volumes.

use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{PodSpec, Service},
};
use orlop_crds::{AppPlatform, AppService, Reason};
use orlop_plan::{Kind, Object, ObjectName, Observed, Reconcile as _};
use serde_json::{Value, json};

use crate::render::{platform_objects, second_pass, service_objects, settings, store};

/// Objects of the services of an application, by the name of the component.
fn services(components: &Value) -> Vec<(String, Vec<Object>)> {
    let platform = json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {"name": "shop"},
        "spec": {"services": components},
    });
    let mut platform: AppPlatform = serde_json::from_value(platform).unwrap();
    store(&mut platform.metadata);
    let children = platform_objects(&platform).into_iter();
    let services = children.filter_map(|child| match child {
        Object::AppService(mut service) => {
            store(&mut service.metadata);
            Some((service.metadata.name.clone()?, service_objects(&service)))
        }
        _ => None,
    });
    services.collect()
}

fn service(objects: &[Object]) -> &Service {
    let mut services = objects.iter().filter_map(|object| match object {
        Object::Service(service) => Some(&**service),
        _ => None,
    });
    services.next().unwrap()
}

fn deployment(objects: &[Object]) -> &Deployment {
    let mut deployments = objects.iter().filter_map(|object| match object {
        Object::Deployment(deployment) => Some(&**deployment),
        _ => None,
    });
    deployments.next().unwrap()
}

fn pod(objects: &[Object]) -> &PodSpec {
    let spec = deployment(objects).spec.as_ref().unwrap();
    spec.template.spec.as_ref().unwrap()
}

#[test]
fn a_tcp_service_has_its_own_port_and_its_users_know_it() {
    let services = services(&json!([
        {
            "name": "store", "image": "acme/store:1", "port": 6380, "protocol": "TCP",
            "ports": [{"name": "admin", "port": 9000}],
        },
        {"name": "web", "image": "acme/web:1", "port": 80, "uses": [{"name": "store"}]},
    ]));
    let [(_, store), (_, web)] = &services[..] else {
        panic!("{services:?}");
    };
    let ports = service(store)
        .spec
        .as_ref()
        .unwrap()
        .ports
        .as_ref()
        .unwrap();
    let ports: Vec<_> = ports
        .iter()
        .map(|it| (it.name.as_deref().unwrap(), it.port))
        .collect();
    assert_eq!(ports, [("tcp", 6380), ("admin", 9000)]);
    let container = pod(store).containers[0].ports.as_ref().unwrap();
    let container: Vec<_> = container.iter().map(|it| it.container_port).collect();
    assert_eq!(container, [6380, 9000]);

    let env = pod(web).containers[0].env.as_ref().unwrap();
    let value = |name: &str| env.iter().find(|it| it.name == name)?.value.as_deref();
    assert_eq!(value("STORE_PORT"), Some("6380"));
    let host = "shop-store.quay.svc.cluster.local";
    assert_eq!(value("STORE_HOST"), Some(host));
    assert_eq!(value("STORE_URL"), Some(&*format!("tcp://{host}:6380")));
}

#[test]
fn the_pod_of_a_volume_of_one_node_is_replaced_and_not_doubled() {
    for (modes, strategy) in [
        (json!(["ReadWriteOnce"]), "Recreate"),
        (json!(["ReadWriteMany"]), "RollingUpdate"),
    ] {
        let claim = json!({"size": "1Gi", "accessModes": modes});
        let services = services(&json!([{
            "name": "web", "image": "acme/web:1", "port": 80,
            "volumes": [{"name": "data", "path": "/data", "claim": claim}],
        }]));
        let (_, objects) = &services[0];
        let spec = deployment(objects).spec.as_ref().unwrap();
        let declared = spec.strategy.as_ref().unwrap().type_.as_deref();
        assert_eq!(declared, Some(strategy));
    }
}

#[test]
fn a_migration_has_the_files_and_sidecars_of_the_service_but_not_its_disk() {
    let object = json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppService",
        "metadata": {"name": "web"},
        "spec": {
            "image": "acme/web:1", "port": 80,
            "volumes": [
                {"name": "scratch", "path": "/tmp", "scratch": {}},
                {"name": "data", "path": "/data", "claim": {"size": "1Gi"}},
            ],
            "sidecars": [
                {"name": "proxy", "image": "acme/proxy:1", "probes": {"readiness": {"tcpSocket": {"port": 5432}}}},
                {"name": "backup", "image": "acme/backup:1", "mounts": [{"volume": "data", "path": "/data"}]},
            ],
            "release": {"migrate": {"args": ["up"]}},
        },
    });
    let mut object: AppService = serde_json::from_value(object).unwrap();
    store(&mut object.metadata);
    let objects = service_objects(&object);
    let mut stored = objects.iter().filter_map(|object| match object {
        Object::ControllerRevision(revision) => revision.data.as_ref(),
        _ => None,
    });
    let pod = &stored.next().unwrap().0["migration"]["template"]["spec"];
    let volumes = pod["volumes"].as_array().unwrap();
    let names: Vec<_> = volumes.iter().map(|volume| &volume["name"]).collect();
    assert_eq!(names, ["volume-scratch"]);
    let [sidecar] = &pod["initContainers"].as_array().unwrap()[..] else {
        panic!("{pod}");
    };
    assert_eq!(sidecar["name"], "proxy");
    assert_eq!(sidecar["restartPolicy"], "Always");
    // The migration starts when the proxy listens.
    assert_eq!(sidecar["startupProbe"]["tcpSocket"]["port"], 5432);
}

#[test]
fn a_script_can_be_run_and_a_probe_can_have_a_query() {
    let script = json!({"name": "scripts", "key": "start.sh", "executable": true});
    let services = services(&json!([{
        "name": "web", "image": "acme/web:1", "port": 80,
        "probes": {"readiness": {"httpGet": {"path": "/health?deep=1&who=kubelet"}}},
        "volumes": [
            {"name": "start", "path": "/start.sh", "configMap": script},
            {"name": "text", "path": "/text", "configMap": {"name": "texts"}},
        ],
    }]));
    let pod = json!(pod(&services[0].1));
    assert_eq!(pod["volumes"][0]["configMap"]["defaultMode"], 0o555);
    assert_eq!(pod["volumes"][1]["configMap"]["defaultMode"], Value::Null);
    let probe = &pod["containers"][0]["readinessProbe"];
    assert_eq!(probe["httpGet"]["path"], "/health?deep=1&who=kubelet");
}

#[test]
fn only_the_first_pods_wait_for_a_data_service() {
    let service = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "AppService", "metadata": {"name": "web"},
        "spec": {"image": "acme/web:1", "port": 80, "uses": [{"name": "db", "database": {"name": "db"}}]},
    });
    let mut service: AppService = serde_json::from_value(service).unwrap();
    store(&mut service.metadata);
    let starts_pods = |observed: &Observed| {
        let writes = second_pass(&service, observed).writes;
        writes.iter().any(|it| it.target().kind == Kind::Deployment)
    };
    let unready = Observed {
        existing: [ObjectName::new(Kind::DatabaseTier, "db")].into(),
        ..Observed::default()
    };
    assert!(!starts_pods(&unready));
    let cause = second_pass(&service, &unready).status.cause.unwrap();
    assert_eq!(cause.reason, Reason::DependencyNotReady);
    assert_eq!(
        cause.detail,
        "its first pods wait for DatabaseTier 'db' to be ready"
    );

    let mut stored = service_objects(&service);
    assert!(stored.iter().any(|it| it.kind() == Kind::Deployment));
    stored.retain(|it| it.kind() == Kind::ControllerRevision);
    let without_deployment = Observed {
        children: stored,
        ..unready
    };
    assert!(starts_pods(&without_deployment));
}

#[test]
fn an_exposed_port_leads_to_the_revision_that_serves_and_starts_no_release() {
    let mut git = json!({
        "name": "git", "image": "acme/git:1", "port": 3000, "ports": [{"name": "ssh", "port": 2222}],
    });
    let (_, before) = services(&json!([git])).remove(0);
    git["appProtocol"] = json!("tcp");
    git["expose"] = json!({"ports": [{"name": "ssh", "port": 22, "nodePort": 30022}]});
    let (_, objects) = services(&json!([git])).remove(0);
    assert_eq!(deployment(&objects), deployment(&before));

    let own = json!(service(&objects).spec);
    assert_eq!(own["ports"][0]["appProtocol"], "tcp");
    let name = ObjectName::new(Kind::Service, "shop-git-exposed");
    let exposed = objects.iter().find(|it| it.name() == name).unwrap();
    let port = json!({"name": "tcp-ssh", "port": 22, "targetPort": 2222, "nodePort": 30022, "protocol": "TCP"});
    assert_eq!(
        exposed.to_value().unwrap()["spec"],
        json!({"type": "LoadBalancer", "selector": own["selector"], "ports": [port]})
    );
}

#[test]
fn an_exposed_port_that_the_container_does_not_have_is_refused() {
    let service = json!({
        "metadata": {"name": "git"},
        "spec": {"image": "acme/git:1", "port": 3000, "expose": {"ports": [{"name": "ssh"}]}},
    });
    let service: AppService = serde_json::from_value(service).unwrap();
    let refusal = format!("{:?}", service.validate(&settings()).unwrap_err());
    assert!(
        refusal.contains("a name in `ports`, but is 'ssh'"),
        "{refusal}"
    );
}

#[test]
fn only_the_containers_that_ask_for_root_leave_the_restricted_profile() {
    let services = services(&json!([{
        "name": "web", "image": "acme/web:1", "port": 80, "runAsUser": 999, "runAsGroup": 0,
        "initContainers": [{"name": "own", "image": "acme/tools:1", "runAsUser": 0}],
    }]));
    let pod = json!(pod(&services[0].1));
    assert_eq!(
        pod["containers"][0]["securityContext"],
        json!({"runAsUser": 999, "runAsGroup": 0, "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}})
    );
    let root = json!({
        "runAsUser": 0, "runAsNonRoot": false, "allowPrivilegeEscalation": false,
        "capabilities": {"drop": ["MKNOD", "NET_RAW"]},
    });
    assert_eq!(pod["initContainers"][0]["securityContext"], root);
    assert_eq!(pod["securityContext"]["runAsNonRoot"], true);
    assert_eq!(
        pod["securityContext"]["sysctls"][0]["name"],
        "net.ipv4.ip_unprivileged_port_start"
    );
}

#[test]
fn a_program_without_a_port_must_stay_up_and_gets_its_signal_without_a_pause() {
    let services =
        services(&json!([{"name": "jobs", "image": "acme/web:1", "stopTimeout": "10m"}]));
    let objects = &services[0].1;
    assert_eq!(
        deployment(objects).spec.as_ref().unwrap().min_ready_seconds,
        Some(5)
    );
    assert_eq!(pod(objects).termination_grace_period_seconds, Some(600));
    let container = &pod(objects).containers[0];
    assert_eq!(
        (
            &container.ports,
            &container.readiness_probe,
            &container.lifecycle
        ),
        (&None, &None, &None)
    );
}

#[test]
fn nothing_gets_the_address_of_a_component_that_has_none() {
    let jobs = json!({"name": "jobs", "image": "acme/web:1"});
    let web = json!({"name": "web", "image": "acme/web:1", "port": 80, "uses": [{"name": "jobs"}]});
    for (field, spec) in [
        (
            "spec.services[web].uses[].name",
            json!({"services": [jobs, web]}),
        ),
        (
            "spec.hostNames[jobs].component",
            json!({"services": [jobs], "hostNames": [{"name": "jobs"}]}),
        ),
        (
            "spec.hostNames[db].component",
            json!({"hostNames": [{"name": "db"}]}),
        ),
        (
            "spec.hostNames[shop-db].name",
            json!({"hostNames": [{"name": "shop-db"}]}),
        ),
    ] {
        let platform = AppPlatform::new("shop", serde_json::from_value(spec).unwrap());
        assert_eq!(platform.validate(&settings()).unwrap_err().field, field);
    }
}
