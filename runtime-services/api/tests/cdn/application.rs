//! The edge and the API of an application, as the operator configures them.

use std::{
    env, fs,
    net::{SocketAddr, TcpStream},
    os::unix::fs::PermissionsExt as _,
    path::PathBuf,
    process::{Child, Command},
};

use jiff::Timestamp;
use orlop_api::{
    Service,
    config::{Addresses, Config},
};
use orlop_crds::{AppPlatform, AppService};
use orlop_plan::{Images, Object, Observed, Reconciler, Settings, Write};
use serde_json::{Value, json};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::{
    client::Client,
    support::{free_addresses, postgres::Postgres, until},
};

fn settings() -> Settings {
    Settings {
        cluster_domain: "cluster.local".to_owned(),
        images: Images {
            edge: "edge".to_owned(),
            api: "api".to_owned(),
            ..Images::default()
        },
    }
}

/// Objects of the application `shop`.
fn objects(spec: &Value) -> Vec<Object> {
    let platform: AppPlatform = serde_json::from_value(json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {"name": "shop", "namespace": "test", "uid": "1", "generation": 1},
        "spec": spec,
    }))
    .unwrap();
    let settings = settings();
    let plan =
        Reconciler::new(&platform, &settings).plan(&Observed::default(), Timestamp::UNIX_EPOCH);
    assert!(!plan.writes.is_empty(), "{:?}", plan.status);
    created(plan.writes)
}

fn created(writes: Vec<Write>) -> Vec<Object> {
    let objects = writes.into_iter().map(|write| match write {
        Write::Create(object) => object,
        other => panic!("{other:?} is no create"),
    });
    objects.collect()
}

/// nginx, which ends when it is dropped.
pub(crate) struct Edge {
    pub(crate) client: Client,
    health: Client,
    directory: PathBuf,
    process: Child,
}

impl Edge {
    /// Only the addresses, the directories and the size of the cache differ from those in a pod.
    /// `services`: the name of each Service without `shop-`, and the server in its place.
    pub(crate) async fn start(spec: &Value, services: &[(&str, SocketAddr)]) -> Self {
        let root = PathBuf::from(env::var("ORLOP_TEST_EDGE").unwrap());
        let [address, health] = free_addresses();
        let own = format!("tmp/cdn-{}", address.port());
        let directory = root.join(&own);
        fs::create_dir_all(&directory).unwrap();
        fs::set_permissions(&directory, fs::Permissions::from_mode(0o777)).unwrap();
        fs::write(directory.join("resolver.conf"), "").unwrap();
        let files = objects(spec).into_iter().find_map(|object| match object {
            Object::ConfigMap(config) => config.data,
            _ => None,
        });
        for (name, text) in files.unwrap() {
            let mut text = text
                .replace("/tmp/", &format!("/{own}/"))
                .replace("/dev/stdout", &format!("/{own}/access.log"))
                .replace("max_size=256m", "max_size=2m")
                .replace("listen 8080", &format!("listen {address}"))
                .replace("listen 8081", &format!("listen {health}"));
            for (service, server) in services {
                let host = format!("shop-{service}.test.svc.cluster.local:80 resolve");
                text = text.replace(&host, &server.to_string());
            }
            fs::write(directory.join(name), text).unwrap();
        }
        let mut process = Command::new("chroot")
            .arg("--userspec=65532:65532")
            .arg(root)
            .args(["/usr/sbin/nginx", "-e", "stderr", "-c"])
            .arg(format!("/{own}/nginx.conf"))
            .spawn()
            .unwrap();
        until("nginx listens", async || {
            assert_eq!(process.try_wait().unwrap(), None, "nginx has ended");
            TcpStream::connect(address).is_ok()
        })
        .await;
        Self {
            client: Client(address),
            health: Client(health),
            directory,
            process,
        }
    }

    /// Number of requests in progress, without this one.
    pub(crate) async fn requests(&self) -> usize {
        let status = self.health.get("/status").await.body;
        let status = String::from_utf8_lossy(&status);
        let mut words = status.split_whitespace().skip_while(|it| *it != "Writing:");
        words.nth(1).unwrap().parse::<usize>().unwrap() - 1
    }

    /// Number of responses in the cache.
    pub(crate) fn stored(&self) -> usize {
        let folders = fs::read_dir(self.directory.join("cache")).unwrap();
        let files = folders.map(|folder| fs::read_dir(folder.unwrap().path()).unwrap());
        files.flatten().count()
    }
}

impl Drop for Edge {
    fn drop(&mut self) {
        // After SIGKILL the workers would keep running.
        let id = self.process.id().to_string();
        drop(Command::new("kill").args(["-TERM", &id]).status());
        drop(self.process.wait());
        drop(fs::remove_dir_all(&self.directory));
    }
}

/// An application with the API `api`, whose only route has this `cdn`.
pub(crate) fn with_api(cdn: &Value) -> Value {
    let access = json!([{"name": "all", "roles": ["anonymous"], "allow": ["Read", "Write"]}]);
    let stock = json!({"name": "stock", "type": "Int"});
    json!({
        "databases": [{"name": "db", "postgres": {}}],
        "apis": [{
            "name": "api",
            "database": "db",
            "types": [
                {"name": "Product", "fields": [stock], "access": access},
                {"name": "Variant", "partOf": {"type": "Product", "inverse": "variants"}, "fields": [stock]},
            ],
            "routes": [{"name": "all", "path": "/", "cdn": cdn}],
        }],
    })
}

/// A replica of the API in the process of the test.
pub(crate) struct Api {
    pub(crate) client: Client,
    pub(crate) health: Client,
    stop: CancellationToken,
    task: JoinHandle<anyhow::Result<()>>,
}

impl Api {
    /// `cdn`: the server that gets the purge requests.
    pub(crate) async fn start(spec: &Value, postgres: &Postgres, cdn: Option<SocketAddr>) -> Self {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let addresses = Addresses {
            api: any,
            health: any,
            database: postgres.url(),
            database_read: None,
            redis_url: None,
            redis_nodes: None,
            redis_ca: None,
            purge_url: cdn.map(|cdn| format!("http://{cdn}/purge")),
            administrator: None,
            purge_token: cdn.map(|_| "token\n".to_owned()),
        };
        let service = Service::bind(
            config(spec),
            &addresses,
            orlop_api::events::Brokers::default(),
        )
        .await
        .unwrap();
        let stop = CancellationToken::new();
        let api = Self {
            client: Client(service.address().unwrap()),
            health: Client(service.health_address().unwrap()),
            task: tokio::spawn(service.run(stop.clone())),
            stop,
        };
        until("the API is ready", async || {
            assert!(!api.task.is_finished(), "the API has ended");
            api.health.get("/readyz").await.status.is_success()
        })
        .await;
        api
    }

    pub(crate) async fn stop(self) {
        self.stop.cancel();
        self.task.await.unwrap().unwrap();
    }
}

/// The configuration in the pod template of the API.
fn config(spec: &Value) -> Config {
    let api = objects(spec).into_iter().find_map(|object| match object {
        Object::AppService(api) => Some(*api),
        _ => None,
    });
    let mut api: AppService = api.unwrap();
    api.metadata.uid = Some("2".to_owned());
    let settings = settings();
    let used = Reconciler::new(&api, &settings).references();
    let secret = json!({"metadata": {"name": "cdn"}, "data": {"url": "YQ==", "token": "YQ=="}});
    let observed = Observed {
        existing: used.iter().cloned().collect(),
        ready: used.into_iter().collect(),
        secrets: vec![serde_json::from_value(secret).unwrap()],
        ..Observed::default()
    };
    let pass =
        |api: &AppService| Reconciler::new(api, &settings).plan(&observed, Timestamp::UNIX_EPOCH);
    // The first pass records the revision, the second one creates its objects.
    api.status = Some(pass(&api).status);
    let mut objects = created(pass(&api).writes).into_iter();
    let annotations = objects.find_map(|object| match object {
        Object::Deployment(deployment) => deployment.spec?.template.metadata?.annotations,
        _ => None,
    });
    let text = &annotations.unwrap()["orlop.dev/api-config"];
    Config::new(serde_json::from_str(text).unwrap()).unwrap()
}
