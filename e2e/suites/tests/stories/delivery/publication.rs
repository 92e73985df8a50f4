//! The scripts of the release workflow, with the images of the local cluster and a registry on loopback.

use std::{env, fs, net::SocketAddr, process::Stdio, time::Duration};

use anyhow::{Context as _, Result, ensure};
use orlop_suites::{Cluster, WAIT_MAX, document, eventually, free_address, get};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{Scratch, repository};

/// All layers are compressed, which takes a minute on an idle machine.
const SCRIPT_WITHIN: Duration = Duration::from_mins(20);

#[tokio::test]
#[ignore = "needs a registry, skopeo and buildah"]
async fn a_release_has_a_chart_with_images_for_two_architectures() -> Result<()> {
    let release = Release {
        cluster: Cluster::connect().await?,
        scratch: Scratch::new("publication")?,
        registry: free_address()?,
    };
    let settings = json!({
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": release.scratch.path("registry")}},
        "http": {"addr": release.registry},
    });
    fs::write(release.scratch.path("registry.yml"), settings.to_string())?;
    let mut registry = release.scratch.command("docker-registry");
    registry.args(["serve", "registry.yml"]);
    let _registry = registry
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    eventually(WAIT_MAX, "the registry answers", async || {
        get(release.registry, "/v2/").await
    })
    .await?;

    release.collect().await?;
    let chart = document("charts/orlop/Chart.yaml")?;
    let version = chart["version"].as_str().context("it has no version")?;
    let tag = format!("v{version}");
    for (tag, cause) in [("v0.0.0", "is not the version"), (&tag, ".tar is missing")] {
        let refusal = format!("{:?}", release.publish(tag).await);
        ensure!(refusal.contains(cause), "{refusal}");
    }
    let pushed = get(release.registry, "/v2/_catalog").await?.body;
    ensure!(
        !pushed.contains("orlop"),
        "a refused release has pushed {pushed}"
    );

    release.add_other_architecture().await?;
    let subjects = release.publish(&tag).await?;
    release.check(version, &subjects).await
}

struct Release {
    cluster: Cluster,
    scratch: Scratch,
    registry: SocketAddr,
}

impl Release {
    async fn collect(&self) -> Result<()> {
        // cargo needs the settings of the user.
        let mut collect = Command::new(repository(".github/scripts/collect.sh"));
        collect
            .arg(
                self.cluster
                    .kubeconfig()
                    .with_file_name("../images/images.json"),
            )
            .arg(self.scratch.path("dist"));
        self.run(collect).await.map(drop)
    }

    /// Copies each image, and changes only the architecture in its configuration.
    async fn add_other_architecture(&self) -> Result<()> {
        let (own, other) = match env::consts::ARCH {
            "aarch64" => ("arm64", "amd64"),
            _ => ("amd64", "arm64"),
        };
        let mut copy = self.scratch.command("bash");
        copy.args([
            "-euc",
            r#"
            for archive in dist/*-"$0".tar; do
                name=${archive%-*}
                mkdir copy && tar -xf "$archive" -C copy
                sed -i "s/\"$0\"/\"$1\"/" copy/config.json
                (cd copy && tar -c -- *) > "$name-$1.tar" && rm -r copy
                cp "$name-$0.cdx.json" "$name-$1.cdx.json"
            done"#,
            own,
            other,
        ]);
        self.run(copy).await.map(drop)
    }

    /// Returns the output `subjects`.
    async fn publish(&self, tag: &str) -> Result<Vec<Value>> {
        let mut publish = self
            .scratch
            .command(repository(".github/scripts/publish.sh"));
        let programs = self.cluster.kubeconfig().with_file_name("bin");
        publish
            .args(["dist", &format!("{}/Team/Orlop", self.registry), tag])
            .env(
                "PATH",
                format!("{}:{}", programs.display(), env::var("PATH")?),
            )
            .env("GITHUB_OUTPUT", "outputs");
        self.run(publish).await?;
        let outputs = fs::read_to_string(self.scratch.path("outputs"))?;
        let subjects = outputs.strip_prefix("subjects=");
        Ok(serde_json::from_str(subjects.context("no subjects")?)?)
    }

    async fn check(&self, version: &str, subjects: &[Value]) -> Result<()> {
        let chart = format!("oci://{}/team/orlop/charts/orlop", self.registry);
        let template = ["template", &chart, "--version", version, "--plain-http"];
        let template = [&template[..], &["--kube-version", "1.36.0"]].concat();
        let objects = self.cluster.helm(&template).await?;
        ensure!(
            !objects.contains("orlop.dev/orlop-"),
            "an image is not replaced"
        );
        let mut indexes = 0;
        for subject in subjects {
            let text = |field: &str| subject[field].as_str().unwrap_or_default();
            let (name, digest) = (text("name"), text("digest"));
            let mut inspect = self.scratch.command("skopeo");
            let reference = format!("docker://{name}@{digest}");
            inspect.args(["inspect", "--raw", "--tls-verify=false", &reference]);
            let manifest: Value = serde_json::from_str(&self.run(inspect).await?)?;
            if let Some(images) = manifest["manifests"].as_array() {
                let found: Vec<_> = images
                    .iter()
                    .map(|it| &it["platform"]["architecture"])
                    .collect();
                ensure!(found == ["amd64", "arm64"], "{manifest}");
                for image in images {
                    let subject = subjects.iter().find(|it| it["digest"] == image["digest"]);
                    self.has_bill_of_materials(subject.context("an image is not attested")?)?;
                }
                let image = format!("{name}:{version}@{digest}");
                ensure!(objects.contains(&image), "the chart does not use {image}");
                indexes += 1;
            }
        }
        ensure!(
            indexes > 0 && subjects.len() == 3 * indexes + 1,
            "{subjects:?}"
        );
        Ok(())
    }

    fn has_bill_of_materials(&self, subject: &Value) -> Result<()> {
        let file = subject["sbom"].as_str().unwrap_or_default();
        let text = fs::read_to_string(self.scratch.path("dist").join(file))?;
        ensure!(text.contains("pkg:deb/debian/libc6@"), "{file} has no libc");
        let has_crates = text.contains("pkg:cargo/tokio@");
        ensure!(
            has_crates || !file.starts_with("orlop-operator"),
            "{file} has no crates"
        );
        Ok(())
    }

    async fn run(&self, command: Command) -> Result<String> {
        let name = command.as_std().get_program().display().to_string();
        self.cluster.run(command, &name, SCRIPT_WITHIN).await
    }
}
