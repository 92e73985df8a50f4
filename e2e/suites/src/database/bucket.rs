//! An S3 store on this machine: SeaweedFS, with a certificate of its own.

use std::{env, fs, net::SocketAddr, path::PathBuf, process::Stdio};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use rcgen::generate_simple_self_signed;
use serde_json::{Value, json};
use tokio::{
    net::TcpStream,
    process::{Child, Command},
};

use crate::{TestNamespace, WAIT_MAX, eventually, free_address, free_address_at, send};

/// Variable with the path of SeaweedFS's program.
const PROGRAM: &str = "ORLOP_SEAWEEDFS";
const KEY_ID: &str = "suite";
pub const KEY: &str = "key-of-the-suite";
pub const PASSPHRASE: &str = "passphrase of the suite";

/// The server ends, and its files are deleted, when this value is dropped.
pub struct Bucket {
    _server: Child,
    folder: PathBuf,
    address: SocketAddr,
    certificate: String,
}

impl Drop for Bucket {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.folder) {
            eprintln!("failed to delete {}: {error}", self.folder.display());
        }
    }
}

impl Bucket {
    pub async fn start(namespace: &TestNamespace) -> Result<Self> {
        let address = free_address_at(namespace.cluster.address()?)?;
        let folder = env::temp_dir().join(namespace.name());
        fs::create_dir(&folder)?;
        let certified = generate_simple_self_signed([address.ip().to_string()])?;
        let credentials = json!([{"accessKey": KEY_ID, "secretKey": KEY}]);
        let identities = json!({"identities": [{"name": KEY_ID, "credentials": credentials, "actions": ["Admin"]}]});
        let mut command = Command::new(env::var_os(PROGRAM).context(PROGRAM)?);
        command.args([
            "server",
            "-s3",
            "-dir=.",
            "-ip=127.0.0.1",
            "-master.volumeSizeLimitMB=64",
        ]);
        command.args([
            "-volume.max=100",
            "-s3.port.iceberg=0",
            "-master.telemetry=false",
        ]);
        command.arg(format!("-s3.ip.bind={}", address.ip()));
        command.arg(format!("-s3.port={}", address.port()));
        for (option, text) in [
            ("s3.config", identities.to_string()),
            ("s3.cert.file", certified.cert.pem()),
            ("s3.key.file", certified.signing_key.serialize_pem()),
        ] {
            fs::write(folder.join(option), text)?;
            command.arg(format!("-{option}={option}"));
        }
        let filer = free_address()?;
        command.arg(format!("-filer.port={}", filer.port()));
        for part in ["master", "volume"] {
            command.arg(format!("-{part}.port={}", free_address()?.port()));
        }
        for part in ["master", "volume", "filer", "s3"] {
            command.arg(format!("-{part}.port.grpc={}", free_address()?.port()));
        }
        command.current_dir(&folder).kill_on_drop(true);
        let bucket = Self {
            _server: command
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()?,
            folder,
            address,
            certificate: certified.cert.pem(),
        };
        eventually(WAIT_MAX, "the store has a bucket", async || {
            TcpStream::connect(address).await?;
            let created = send(
                filer,
                Request::post("/buckets/backups/").body(String::new())?,
            )
            .await?;
            ensure!(created.status.is_success(), "{created:?}");
            Ok(())
        })
        .await?;
        bucket.give_keys(namespace, KEY, PASSPHRASE).await?;
        Ok(bucket)
    }

    /// Writes the Secret that [`Self::store`] names.
    pub async fn give_keys(
        &self,
        namespace: &TestNamespace,
        key: &str,
        passphrase: &str,
    ) -> Result<()> {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "store"},
            "stringData": {
                "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": key,
                "ca.crt": self.certificate, "passphrase": passphrase,
            },
        });
        namespace.apply(&secret).await.map(drop)
    }

    /// The declaration of an encrypted store.
    #[must_use]
    pub fn store(&self, path: &str) -> Value {
        let endpoint = format!("https://{}", self.address);
        json!({
            "s3": {"bucket": "backups", "path": path, "endpoint": endpoint, "secretName": "store"},
            "encryptionSecretName": "store",
        })
    }
}
