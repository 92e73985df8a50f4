//! Argo CD on this machine, for the namespace of one test.

use std::{env, fs, net::SocketAddr, os::unix::fs::PermissionsExt as _, path::Path};

use anyhow::{Context as _, Result, ensure};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams},
};
use orlop_suites::{TestNamespace, WAIT_MAX, document, eventually, free_address};
use serde_json::{Value, json};
use tokio::process::{Child, Command};

use crate::delivery::{Scratch, prepared, repository};

const INTEGRATION: &str = "integrations/argocd";
/// Variable with the folder of Argo CD's module.
const SOURCE: &str = "ORLOP_ARGOCD_SOURCE";
/// A script in that module that the repo server calls.
const VERIFIER: &str = "git-verify-wrapper.sh";
const APPLICATION: &str = "application";
const REFRESH: &str = "argocd.argoproj.io/refresh";
/// With `ARGOCD_FAKE_IN_CLUSTER`, this name means the cluster of `KUBECONFIG`.
const SERVER: &str = "https://kubernetes.default.svc";

/// Redis, the repo server and the application controller, with one Application that follows a local Git
/// repository. The processes end when the value is dropped.
pub(crate) struct ArgoCd<'a> {
    _processes: [Child; 3],
    repo_server: SocketAddr,
    namespace: &'a TestNamespace,
    applications: Api<DynamicObject>,
    scratch: Scratch,
}

impl<'a> ArgoCd<'a> {
    pub(crate) async fn start(namespace: &'a TestNamespace) -> Result<Self> {
        let scratch = Scratch::new(namespace.name())?;
        configure(namespace).await?;
        let git = scratch.path("git");
        fs::create_dir(&git)?;
        let application = application(namespace, &git);
        let repo_server = free_address()?;
        let argo = Self {
            _processes: spawn(namespace, &scratch, repo_server)?,
            repo_server,
            namespace,
            applications: namespace.api_of(&application).await?.0,
            scratch,
        };
        argo.git(&["init", "--initial-branch=main"]).await?;
        argo.commit(&[]).await?;
        namespace.apply(&application).await?;
        Ok(argo)
    }

    /// Commits the manifests and waits until they are synced with this health. Returns the commit.
    pub(super) async fn deliver(&self, manifests: &[&Value], health: &str) -> Result<String> {
        let commit = self.commit(manifests).await?;
        self.is_synced(&commit, health).await?;
        Ok(commit)
    }

    /// Replaces the manifests in the repository, and returns the commit.
    pub(super) async fn commit(&self, manifests: &[&Value]) -> Result<String> {
        let documents: Vec<_> = manifests.iter().map(ToString::to_string).collect();
        fs::write(
            self.scratch.path("git/app.yaml"),
            format!("---\n{}\n", documents.join("\n---\n")),
        )?;
        self.git(&["add", "."]).await?;
        self.git(&["commit", "--message=Change the manifests"])
            .await?;
        Ok(self.git(&["rev-parse", "HEAD"]).await?.trim().to_owned())
    }

    /// Waits until the commit is synced with this health, and returns the status of the Application.
    pub(super) async fn is_synced(&self, commit: &str, health: &str) -> Result<Value> {
        self.refreshed().await?;
        eventually(WAIT_MAX, format!("Synced and {health}"), async || {
            let status = self.application().await?["status"].take();
            let is_synced =
                status["sync"]["status"] == "Synced" && status["sync"]["revision"] == commit;
            let has_ended = status["operationState"]["phase"] == "Succeeded";
            let has_health = status["health"]["status"] == health;
            ensure!(is_synced && has_ended && has_health, "{status}");
            Ok(status)
        })
        .await
    }

    /// Commits an example, applies its ApplicationSet, and waits until the Application of each namespace is
    /// synced and healthy.
    pub(crate) async fn deliver_set(&self, example: &str, namespaces: &[&str]) -> Result<()> {
        let (own, cluster) = (self.namespace.name(), &self.namespace.cluster);
        let folder = self.scratch.path("git").join(example);
        fs::create_dir_all(&folder)?;
        let mut copy = self.scratch.command("cp");
        copy.args(["--recursive", "--no-target-directory"])
            .args([repository(example), folder]);
        cluster.run(copy, "cp", WAIT_MAX).await?;
        self.git(&["add", "."]).await?;
        self.git(&["commit", "--message=Add the example"]).await?;

        let watched =
            json!({"stringData": {"namespaces": format!("{own},{}", namespaces.join(","))}});
        let allowed = json!({"spec": {"destinations": [{"server": SERVER, "namespace": "*"}]}});
        for (object, patch) in [("secret/cluster", watched), ("appproject/default", allowed)] {
            let patch = patch.to_string();
            cluster
                .kubectl(&["patch", object, "-n", own, "--type=merge", "-p", &patch])
                .await?;
        }
        let mut controller = self.scratch.command(prepared("ORLOP_ARGOCD")?);
        controller
            .args([
                "argocd-applicationset-controller",
                "--loglevel=warn",
                "--logformat=text",
            ])
            .args([
                "--repo-server-plaintext",
                "--metrics-addr=0",
                "--probe-addr=0",
                "--namespace",
                own,
            ])
            .arg(format!("--webhook-addr={}", free_address()?))
            .arg(format!("--argocd-repo-server={}", self.repo_server))
            .env("KUBECONFIG", cluster.kubeconfig());
        let _controller = controller.spawn()?;

        let mut set = document(&format!("{example}/applicationset.yaml"))?;
        let url = json!(format!("file://{}", self.scratch.path("git").display()));
        set["spec"]["generators"][0]["git"]["repoURL"] = url.clone();
        set["spec"]["template"]["spec"]["source"]["repoURL"] = url;
        self.namespace.apply(&set).await?;
        for name in namespaces {
            eventually(
                WAIT_MAX,
                format!("{name} is synced and healthy"),
                async || {
                    let status = self.applications.get(name).await?.data["status"].take();
                    ensure!(
                        status["sync"]["status"] == "Synced"
                            && status["health"]["status"] == "Healthy",
                        "{status}"
                    );
                    Ok(())
                },
            )
            .await?;
        }
        Ok(())
    }

    /// Checks that further comparisons find no difference, and that Argo CD owns only the declared object.
    pub(super) async fn stays_synced(&self) -> Result<()> {
        let before = self.refreshed().await?;
        for _ in 0..3 {
            let status = self.refreshed().await?;
            let is_quiet = status["sync"]["status"] == "Synced"
                && status["operationState"] == before["operationState"]
                && status["conditions"].is_null();
            ensure!(is_quiet, "{status}");
            let owned = status["resources"].as_array().map(Vec::len);
            ensure!(owned == Some(1), "{}", status["resources"]);
        }
        Ok(())
    }

    /// Chooses where differences are computed and where manifests are merged.
    pub(super) async fn set_server_side(&self, is_server_side: bool) -> Result<()> {
        let diff = format!("ServerSideDiff={is_server_side}");
        self.patch(json!({
            "metadata": {"annotations": {"argocd.argoproj.io/compare-options": diff}},
            "spec": {"syncPolicy": {"syncOptions": [format!("ServerSideApply={is_server_side}")]}},
        }))
        .await
    }

    /// Status of the Application after a comparison without caches.
    pub(super) async fn refreshed(&self) -> Result<Value> {
        self.patch(json!({"metadata": {"annotations": {REFRESH: "hard"}}}))
            .await?;
        eventually(
            WAIT_MAX,
            "Argo CD has compared the application",
            async || {
                let mut application = self.application().await?;
                let request = &application["metadata"]["annotations"][REFRESH];
                ensure!(request.is_null(), "{}", application["status"]);
                Ok(application["status"].take())
            },
        )
        .await
    }

    /// Runs the cases of the scripts with the code of Argo CD, and returns their number.
    pub(super) async fn cases(&self) -> Result<Value> {
        self.script("cases", &[]).await
    }

    /// Runs an action as the API server of Argo CD does, and returns its patch.
    pub(super) async fn run_action(&self, object: &str, action: &str) -> Result<Value> {
        let (cluster, namespace) = (&self.namespace.cluster, self.namespace.name());
        let get = [
            "get",
            object,
            "-n",
            namespace,
            "-o",
            "json",
            "--show-managed-fields",
        ];
        fs::write(
            self.scratch.path("object.json"),
            cluster.kubectl(&get).await?,
        )?;
        let patch = self.script("patch", &["object.json", action]).await?;
        let text = patch.to_string();
        cluster
            .kubectl(&[
                "patch",
                object,
                "-n",
                namespace,
                "--type=merge",
                "-p",
                &text,
            ])
            .await?;
        Ok(patch)
    }

    async fn script(&self, verb: &str, arguments: &[&str]) -> Result<Value> {
        let mut command = self.scratch.command(prepared("ORLOP_ARGOCD")?);
        command
            .arg(verb)
            .arg(repository(INTEGRATION))
            .args(arguments);
        let output = self.namespace.cluster.run(command, verb, WAIT_MAX).await?;
        Ok(serde_json::from_str(&output)?)
    }

    async fn application(&self) -> Result<Value> {
        Ok(serde_json::to_value(
            self.applications.get(APPLICATION).await?,
        )?)
    }

    async fn patch(&self, patch: Value) -> Result<()> {
        let (parameters, patch) = (PatchParams::default(), Patch::Merge(patch));
        self.applications
            .patch(APPLICATION, &parameters, &patch)
            .await?;
        Ok(())
    }

    async fn git(&self, arguments: &[&str]) -> Result<String> {
        let mut git = self.scratch.command("git");
        git.args([
            "-C",
            "git",
            "-c",
            "user.name=Developer",
            "-c",
            "user.email=developer@shop.example",
        ])
        .args(arguments);
        self.namespace.cluster.run(git, "git", WAIT_MAX).await
    }
}

/// Installs the definitions of Argo CD, which stay, and its settings in the namespace.
async fn configure(namespace: &TestNamespace) -> Result<()> {
    let definitions = prepared(SOURCE)?.join("manifests/crds");
    for kind in ["application", "applicationset", "appproject"] {
        let file = definitions.join(format!("{kind}-crd.yaml"));
        let file = file.to_str().context("the path is not text")?;
        let cluster = &namespace.cluster;
        cluster
            .kubectl(&["apply", "--server-side", "-f", file])
            .await?;
        // kubectl fails instead of waiting while a new definition has no conditions.
        let wait = ["wait", "--for=condition=Established", "-f", file];
        eventually(WAIT_MAX, "the definition is established", async || {
            cluster.kubectl(&wait).await
        })
        .await?;
    }
    let secret = |name: &str, labels: Value, data: Value| {
        let metadata = json!({"name": name, "labels": labels});
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data})
    };
    let objects = [
        document(&format!("{INTEGRATION}/argocd-cm.yaml"))?,
        secret(
            "argocd-secret",
            json!({"app.kubernetes.io/part-of": "argocd"}),
            json!({"server.secretkey": namespace.name()}),
        ),
        secret(
            "cluster",
            json!({"argocd.argoproj.io/secret-type": "cluster"}),
            json!({"name": "local", "server": SERVER, "namespaces": namespace.name(), "config": "{}"}),
        ),
        json!({
            "apiVersion": "argoproj.io/v1alpha1",
            "kind": "AppProject",
            "metadata": {"name": "default"},
            "spec": {
                "sourceRepos": ["*"],
                "destinations": [{"server": SERVER, "namespace": namespace.name()}],
            },
        }),
    ];
    for object in &objects {
        // The API server lists a new kind a moment after it is established.
        eventually(WAIT_MAX, "the object is stored", async || {
            namespace.apply(object).await
        })
        .await?;
    }
    Ok(())
}

fn application(namespace: &TestNamespace, git: &Path) -> Value {
    json!({
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "Application",
        "metadata": {"name": APPLICATION},
        "spec": {
            "project": "default",
            "source": {"repoURL": format!("file://{}", git.display()), "path": ".", "targetRevision": "main"},
            "destination": {"server": SERVER, "namespace": namespace.name()},
            "syncPolicy": {"automated": {"prune": true, "selfHeal": true, "allowEmpty": true}},
        },
    })
}

/// The warnings of the programs are part of the test's log.
fn spawn(
    namespace: &TestNamespace,
    scratch: &Scratch,
    repo_server: SocketAddr,
) -> Result<[Child; 3]> {
    let redis = free_address()?;
    let mut cache = scratch.command("redis-server");
    cache.args([
        "--bind",
        "127.0.0.1",
        "--save",
        "",
        "--loglevel",
        "warning",
        "--port",
    ]);
    cache.arg(redis.port().to_string());
    let part = |name: &str| {
        let mut command: Command = scratch.command(prepared("ORLOP_ARGOCD")?);
        command
            .args([
                name,
                "--loglevel=warn",
                "--logformat=text",
                "--metrics-port=0",
            ])
            .arg(format!("--redis={redis}"))
            .envs([
                ("ARGOCD_GPG_ENABLED", "false"),
                ("ARGOCD_FAKE_IN_CLUSTER", "true"),
            ])
            .env("ARGOCD_ASK_PASS_SOCK", scratch.path("ask-pass.sock"))
            .env("KUBECONFIG", namespace.cluster.kubeconfig());
        anyhow::Ok(command)
    };
    let verifier = scratch.path(VERIFIER);
    fs::copy(prepared(SOURCE)?.join("hack").join(VERIFIER), &verifier)?;
    fs::set_permissions(&verifier, fs::Permissions::from_mode(0o755))?;
    let mut repos = part("argocd-repo-server")?;
    repos
        .env(
            "PATH",
            // The second folder has kustomize.
            format!(
                "{}:{}/bin:{}",
                scratch.path("").display(),
                prepared("ORLOP_OPENTOFU")?.display(),
                env::var("PATH")?
            ),
        )
        .args([
            "--disable-tls",
            "--client-ca-path=",
            "--address=127.0.0.1",
            "--metrics-address=127.0.0.1",
        ])
        .arg(format!("--port={}", repo_server.port()));
    let mut controller = part("argocd-application-controller")?;
    controller
        .args(["--repo-server-plaintext", "--persist-resource-health"])
        .args(["--namespace", namespace.name()])
        .arg(format!("--repo-server={repo_server}"));
    Ok([cache.spawn()?, repos.spawn()?, controller.spawn()?])
}
