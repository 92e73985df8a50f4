//! A fake API server with what `orlop` uses of the real one, and a fake operator that answers commands.

use std::{
    collections::{BTreeMap, HashMap},
    env, fs,
    io::Write as _,
    path::PathBuf,
    process::{Command, Output, Stdio},
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::{
    Router,
    body::to_bytes,
    extract::Request,
    http::{HeaderMap, Method, StatusCode, Uri, header::CONTENT_TYPE},
    response::{IntoResponse as _, Response},
};
use serde_json::{Map, Value, json};
use tokio::{net::TcpListener, runtime::Runtime};

use crate::port_forward::{self, Pods};

const COMMAND: &str = "release.orlop.dev/command";
/// Field manager of `orlop`.
const MANAGER: &str = "orlop-cli";

type Answer = (StatusCode, Value);

/// A change of an object by another client.
pub(crate) type Change = Box<dyn FnOnce(&mut Value) + Send>;

/// Reaction of the operator to the present state of an object.
pub(crate) type Reconcile = Box<dyn FnMut(&mut Value) + Send>;

/// What the operator does with a command.
pub(crate) enum Operator {
    Executes,
    Refuses(&'static str),
    DoesNotRun,
}

pub(crate) struct Cluster {
    /// By plural and name.
    objects: BTreeMap<(String, String), Value>,
    pub(crate) operator: Operator,
    /// Changes an object just before its first write, which then has an old version.
    pub(crate) before_write: Option<Change>,
    /// Changes an object after this number of reads.
    pub(crate) after_reads: Option<(usize, Change)>,
    /// Field of the spec that the cluster's definition lacks.
    pub(crate) unknown_field: Option<&'static str>,
    /// Runs before each read of a single object.
    pub(crate) reconcile: Option<Reconcile>,
    /// Number of objects that the first page of each list announces for its further pages.
    pub(crate) announced: Option<u32>,
    pub(crate) pods: Pods,
    writes: usize,
}

impl Cluster {
    pub(crate) fn new(objects: impl IntoIterator<Item = Value>) -> Self {
        let objects = objects.into_iter().flat_map(with_replicas);
        let objects = objects.map(|mut object| {
            object["metadata"]["resourceVersion"] = "1".into();
            let kind = object["kind"].as_str().unwrap().to_lowercase();
            let name = object["metadata"]["name"].as_str().unwrap().to_owned();
            ((format!("{kind}s"), name), object)
        });
        Self {
            objects: objects.collect(),
            operator: Operator::Executes,
            before_write: None,
            after_reads: None,
            unknown_field: None,
            reconcile: None,
            announced: None,
            pods: Pods::new(),
            writes: 0,
        }
    }

    fn answer(&mut self, method: &Method, uri: &Uri, headers: &HeaderMap, body: &[u8]) -> Answer {
        let mut path: Vec<_> = uri.path().trim_matches('/').split('/').collect();
        if path[0] == "api" {
            path.insert(1, "");
        }
        // /apis/GROUP/VERSION/namespaces/NAMESPACE/PLURAL[/NAME]
        match (method.as_str(), &path[..]) {
            ("GET", [_, _, _, _, "test", plural]) => (StatusCode::OK, self.list(plural, uri)),
            ("GET", [_, _, _, _, "test", plural, name]) => self.read(plural, name),
            ("POST", [_, _, _, _, "test", plural]) => {
                let object: Value = serde_json::from_slice(body).unwrap();
                let name = object["metadata"]["name"].as_str().unwrap().to_owned();
                self.objects
                    .insert(((*plural).to_owned(), name), object.clone());
                self.writes += 1;
                (StatusCode::CREATED, object)
            }
            ("DELETE", [_, _, _, _, "test", plural, name]) => {
                let key = ((*plural).to_owned(), (*name).to_owned());
                (StatusCode::OK, self.objects.remove(&key).unwrap())
            }
            ("PATCH", [_, _, _, _, "test", plural, name]) => {
                let key = ((*plural).to_owned(), (*name).to_owned());
                let body = serde_json::from_slice(body).unwrap();
                let query = uri.query().unwrap_or_default();
                assert!(query.contains(&format!("fieldManager={MANAGER}")));
                if headers[CONTENT_TYPE] == "application/apply-patch+yaml" {
                    self.apply(key, &body, query.contains("force=true"))
                } else {
                    self.merge(&key, &body)
                }
            }
            _ => refused(StatusCode::NOT_FOUND, "NotFound"),
        }
    }

    fn list(&self, plural: &str, uri: &Uri) -> Value {
        let query = uri.query().unwrap_or_default().as_bytes();
        let query: HashMap<_, _> = form_urlencoded::parse(query).into_owned().collect();
        let selector = query.get("labelSelector").cloned().unwrap_or_default();
        let is_selected = |object: &Value| {
            let mut terms = selector.split(',').filter(|term| !term.is_empty());
            let labels = &object["metadata"]["labels"];
            terms.all(|term| match term.split_once('=') {
                Some((label, value)) => labels[label] == value,
                None => labels.get(term).is_some(),
            })
        };
        let objects = self.objects.iter().filter(|((of, _), _)| of == plural);
        let start = query
            .get("continue")
            .map_or(0, |token| token.parse().unwrap());
        let mut items: Vec<_> = objects
            .map(|(_, object)| object)
            .filter(|object| is_selected(object))
            .skip(start)
            .collect();
        // A page may have fewer objects than its limit. With one, every test needs all pages.
        let mut metadata = json!({"remainingItemCount": self.announced.filter(|_| start == 0)});
        if query.contains_key("limit") && items.len() > 1 {
            items.truncate(1);
            metadata["continue"] = (start + 1).to_string().into();
        }
        json!({"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": items})
    }

    fn read(&mut self, plural: &str, name: &str) -> Answer {
        let Some(object) = self.objects.get_mut(&(plural.to_owned(), name.to_owned())) else {
            return refused(StatusCode::NOT_FOUND, "NotFound");
        };
        if let Some(reconcile) = &mut self.reconcile {
            reconcile(object);
        }
        match self.after_reads.take() {
            Some((0, change)) => change(object),
            Some((reads, change)) => self.after_reads = Some((reads - 1, change)),
            None => {}
        }
        (StatusCode::OK, object.clone())
    }

    /// Server-side apply. Only the fields directly in `spec` have owners.
    fn apply(&mut self, key: (String, String), applied: &Value, force: bool) -> Answer {
        if let Some(field) = self
            .unknown_field
            .filter(|it| !applied["spec"][it].is_null())
        {
            let message = format!(
                "failed to create typed patch object: .spec.{field}: field not declared in schema"
            );
            return refused(StatusCode::INTERNAL_SERVER_ERROR, &message);
        }
        let object = self.objects.entry(key).or_insert_with(|| applied.clone());
        let entries = object["metadata"]["managedFields"].as_array();
        let mut entries = entries.cloned().unwrap_or_default();
        let is_own = |entry: &Value| entry["manager"] == MANAGER && entry["operation"] == "Apply";
        let position = entries.iter().position(is_own);
        let own = position.map(|position| entries.remove(position));
        let own = own.unwrap_or_default();

        let spec = applied["spec"].as_object().unwrap();
        let has_other_owner = |name: &str| entries.iter().any(|entry| owns(entry, name));
        let mut changed = spec
            .iter()
            .filter(|(name, value)| object["spec"][name] != **value);
        if !force && changed.any(|(name, _)| has_other_owner(name)) {
            return refused(StatusCode::CONFLICT, "Conflict");
        }
        let stored = object["spec"].as_object_mut().unwrap();
        stored.retain(|name, _| {
            spec.contains_key(name) || !owns(&own, name) || has_other_owner(name)
        });
        stored.extend(spec.clone());
        let names = spec.keys().map(|name| (format!("f:{name}"), json!({})));
        let fields = json!({"f:spec": names.collect::<Map<_, _>>()});
        entries.push(managed_fields(MANAGER, "Apply", &fields));
        object["metadata"]["managedFields"] = entries.into();
        self.writes += 1;
        (StatusCode::OK, object.clone())
    }

    /// JSON merge patch. The operator answers a new command at once.
    fn merge(&mut self, key: &(String, String), patch: &Value) -> Answer {
        let Some(object) = self.objects.get_mut(key) else {
            return refused(StatusCode::NOT_FOUND, "NotFound");
        };
        if let Some(change) = self.before_write.take() {
            change(object);
            object["metadata"]["resourceVersion"] = "2".into();
        }
        let condition = &patch["metadata"]["resourceVersion"];
        if !condition.is_null() && *condition != object["metadata"]["resourceVersion"] {
            return refused(StatusCode::CONFLICT, "Conflict");
        }
        self.writes += 1;
        merge(object, patch);
        let command = patch["metadata"]["annotations"][COMMAND].as_str();
        let answer = match self.operator {
            Operator::Executes => command.map(|text| ("Done", format!("did {text}"))),
            Operator::Refuses(reason) => command.map(|_| ("Refused", reason.to_owned())),
            Operator::DoesNotRun => None,
        };
        if let Some((outcome, message)) = answer {
            object["status"]["command"] = json!({
                "command": command, "outcome": outcome, "message": message,
                "at": "2026-01-01T00:00:00Z",
            });
        }
        (StatusCode::OK, object.clone())
    }
}

/// The object, and the Service and the pods of an AppService whose status has ready replicas.
fn with_replicas(object: Value) -> Vec<Value> {
    let (name, status) = (&object["metadata"]["name"], &object["status"]);
    let ready = status["readyReplicas"].as_u64();
    let Some(ready) = ready.filter(|_| object["kind"] == "AppService") else {
        return vec![object];
    };
    let labels = json!({
        "orlop.dev/owner-kind": "AppService",
        "orlop.dev/owner-name": name,
        "orlop.dev/revision": status["activeRevision"],
    });
    let service = json!({
        "kind": "Service", "metadata": {"name": name, "labels": labels}, "spec": {"selector": labels},
    });
    let pods = (0..ready).map(|index| {
        let name = format!("{}-{index}", name.as_str().unwrap());
        let status = json!({"conditions": [{"type": "Ready", "status": "True"}]});
        json!({"kind": "Pod", "metadata": {"name": name, "labels": labels}, "status": status})
    });
    pods.chain([service, object.clone()]).collect()
}

fn merge(target: &mut Value, patch: &Value) {
    match patch {
        Value::Object(fields) => {
            for (name, value) in fields {
                if let (Value::Null, Some(present)) = (value, target.as_object_mut()) {
                    present.remove(name);
                } else {
                    merge(&mut target[name], value);
                }
            }
        }
        other => *target = other.clone(),
    }
}

/// Entry of `metadata.managedFields`.
pub(crate) fn managed_fields(manager: &str, operation: &str, fields: &Value) -> Value {
    json!({
        "manager": manager, "operation": operation, "apiVersion": "orlop.dev/v1alpha1",
        "fieldsType": "FieldsV1", "fieldsV1": fields,
    })
}

fn owns(entry: &Value, name: &str) -> bool {
    !entry["fieldsV1"]["f:spec"][format!("f:{name}")].is_null()
}

fn refused(code: StatusCode, reason: &str) -> Answer {
    let status = json!({
        "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure",
        "reason": reason, "message": reason, "code": code.as_u16(),
    });
    (code, status)
}

/// A running server and its kubeconfig. Both are removed at the end of the test.
pub(crate) struct ApiServer {
    cluster: Arc<Mutex<Cluster>>,
    kubeconfig: PathBuf,
    _runtime: Runtime,
}

impl ApiServer {
    pub(crate) fn start(cluster: Cluster) -> Self {
        static STARTED: AtomicUsize = AtomicUsize::new(0);
        let cluster = Arc::new(Mutex::new(cluster));
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = listener.local_addr().unwrap();
        let shared = Arc::clone(&cluster);
        let answer = move |request: Request| async move {
            if request.uri().path().ends_with("/portforward") {
                return port_forward::accept(request, &shared.lock().unwrap().pods);
            }
            let (head, body) = request.into_parts();
            let body = to_bytes(body, usize::MAX).await.unwrap();
            let mut cluster = shared.lock().unwrap();
            let (code, value) = cluster.answer(&head.method, &head.uri, &head.headers, &body);
            let json = [("content-type", "application/json")];
            let reply: Response = (code, json, value.to_string()).into_response();
            reply
        };
        let router = Router::new().fallback(answer);
        runtime.spawn(async move { axum::serve(listener, router).await });
        let number = STARTED.fetch_add(1, Ordering::Relaxed);
        let name = format!("orlop-cli-cluster-{}-{number}.json", std::process::id());
        let kubeconfig = env::temp_dir().join(name);
        let config = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "fake",
            "clusters": [{"name": "fake", "cluster": {"server": format!("http://{address}")}}],
            "contexts": [{"name": "fake", "context": {"cluster": "fake", "user": "fake", "namespace": "test"}}],
            "users": [{"name": "fake", "user": {}}],
        });
        fs::write(&kubeconfig, config.to_string()).unwrap();
        Self {
            cluster,
            kubeconfig,
            _runtime: runtime,
        }
    }

    pub(crate) fn release(&self, arguments: &[&str]) -> Output {
        self.orlop()
            .arg("release")
            .args(arguments)
            .output()
            .unwrap()
    }

    /// Passes the manifest on standard input.
    pub(crate) fn apply(&self, manifest: &str, arguments: &[&str]) -> Output {
        let mut orlop = self
            .orlop()
            .args(["apply", "-f", "-"])
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut stdin = orlop.stdin.take().unwrap();
        stdin.write_all(manifest.as_bytes()).unwrap();
        drop(stdin);
        orlop.wait_with_output().unwrap()
    }

    pub(crate) fn orlop(&self) -> Command {
        let mut orlop = Command::new(env!("CARGO_BIN_EXE_orlop"));
        orlop.env("KUBECONFIG", &self.kubeconfig);
        // The server is on this machine.
        orlop.env("NO_PROXY", "127.0.0.1");
        orlop
    }

    /// Returns an object, or null.
    pub(crate) fn object(&self, plural: &str, name: &str) -> Value {
        let cluster = self.cluster.lock().unwrap();
        let object = cluster.objects.get(&(plural.to_owned(), name.to_owned()));
        object.cloned().unwrap_or_default()
    }

    /// Returns the last command that was written to the service.
    pub(crate) fn command(&self, service: &str) -> String {
        let object = self.object("appservices", service);
        let command = &object["metadata"]["annotations"][COMMAND];
        command.as_str().unwrap_or_default().to_owned()
    }

    pub(crate) fn writes(&self) -> usize {
        self.cluster.lock().unwrap().writes
    }
}

impl Drop for ApiServer {
    fn drop(&mut self) {
        fs::remove_file(&self.kubeconfig).unwrap();
    }
}
