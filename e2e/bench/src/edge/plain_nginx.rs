//! The nginx of the edge's image with a short configuration.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::ListParams};
use orlop_suites::{TestNamespace, WAIT_MAX, eventually, get};
use serde_json::{Value, json};

/// One way to configure it.
pub(super) struct Peer {
    /// Its column in the results.
    pub(super) title: &'static str,
    /// Name of its objects.
    name: &'static str,
    /// Directives for the log and for the headers of requests.
    directives: &'static str,
}

/// The least that a proxy can do. The service learns nothing about the client.
pub(super) const PLAIN: Peer = Peer {
    title: "nginx with keep-alive",
    name: "plain-nginx",
    directives: "access_log /dev/stdout combined buffer=4k flush=1s;",
};

/// It sends the headers that the edge sends, and logs the same facts. So it shows how much of the
/// difference these cost. It does not keep the headers of trusted proxies, or remove forged spellings.
pub(super) const EQUIPPED: Peer = Peer {
    title: "nginx with the edge's headers and log",
    name: "equipped-nginx",
    directives: r#"proxy_set_header Host $http_host;
    proxy_set_header X-Forwarded-For $remote_addr;
    proxy_set_header X-Forwarded-Host $http_host;
    proxy_set_header X-Forwarded-Proto $scheme;
    proxy_set_header X-Real-IP $remote_addr;
    proxy_set_header X-Request-ID $request_id;
    log_format json escape=json
        '{"time":"$time_iso8601","application":"app","component":"edge",'
        '"request_id":"$request_id","trace_id":"$request_id",'
        '"remote":"$remote_addr","method":"$request_method","host":"$host","uri":"$request_uri",'
        '"status":$status,"bytes":$body_bytes_sent,"seconds":$request_time,'
        '"route":"web/root","upstream":"$upstream_addr",'
        '"upstream_status":"$upstream_status","upstream_seconds":"$upstream_response_time",'
        '"error":""}';
    access_log /dev/stdout json buffer=4k flush=1s;"#,
};

/// Starts it in front of a service, and returns its address. Each pod of the edge gets a plain one
/// on its node, so that requests take the same routes. `edge`: name of the edge's Deployment.
pub(super) async fn start(
    namespace: &TestNamespace,
    peer: &Peer,
    edge: &str,
    service: SocketAddr,
) -> Result<SocketAddr> {
    let name = peer.name;
    let labels = json!({"app": name});
    let mut objects = vec![
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name},
            "data": {"nginx.conf": config(peer.directives, service)},
        }),
        json!({
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"selector": labels, "ports": [{"port": 80, "targetPort": 8080}]},
        }),
    ];
    let pods = namespace.api::<Pod>();
    let mut of_edge = pods.list(&ListParams::default()).await?.items;
    of_edge.retain(|pod| pod.name_any().starts_with(edge));
    for (number, pod) in of_edge.iter().enumerate() {
        objects.push(json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": format!("{name}-{number}"), "labels": labels},
            "spec": beside(pod, name)?,
        }));
    }
    for object in &objects {
        namespace.apply(object).await?;
    }
    eventually(WAIT_MAX, "the plain pods run", async || {
        for pod in pods.list(&ListParams::default()).await? {
            let name = pod.name_any();
            let phase = pod.status.and_then(|status| status.phase);
            ensure!(phase.as_deref() == Some("Running"), "{name} is {phase:?}");
        }
        Ok(())
    })
    .await?;
    let address = SocketAddr::new(namespace.service_ip(name).await?, 80);
    eventually(WAIT_MAX, "the plain nginx answers", async || {
        let status = get(address, "/").await?.status;
        ensure!(status.is_success(), "the status is {status}");
        Ok(())
    })
    .await?;
    Ok(address)
}

/// Spec of a plain pod with the node, image and resources of this pod of the edge.
fn beside(edge: &Pod, config_map: &str) -> Result<Value> {
    let spec = edge.spec.as_ref().context("the edge's pod has no spec")?;
    let nginx = spec
        .containers
        .first()
        .context("the edge has no container")?;
    Ok(json!({
        "nodeName": spec.node_name,
        "securityContext": spec.security_context,
        "containers": [{
            "name": "nginx",
            "image": nginx.image,
            "command": ["/usr/sbin/nginx", "-e", "stderr", "-c", "/etc/plain/nginx.conf"],
            "resources": nginx.resources,
            "securityContext": nginx.security_context,
            "volumeMounts": [
                {"name": "config", "mountPath": "/etc/plain"},
                {"name": "tmp", "mountPath": "/tmp"},
            ],
        }],
        "volumes": [
            {"name": "config", "configMap": {"name": config_map}},
            {"name": "tmp", "emptyDir": {"medium": "Memory"}},
        ],
    }))
}

fn config(directives: &str, service: SocketAddr) -> String {
    format!(
        "daemon off;
worker_processes 2;
pid /tmp/nginx.pid;
events {{ worker_connections 4096; }}
http {{
    client_body_temp_path /tmp/client_body;
    proxy_temp_path /tmp/proxy;
    fastcgi_temp_path /tmp/fastcgi;
    uwsgi_temp_path /tmp/uwsgi;
    scgi_temp_path /tmp/scgi;
    {directives}
    proxy_http_version 1.1;
    proxy_set_header Connection '';
    upstream service {{
        server {service};
        keepalive 64;
    }}
    server {{
        listen 8080;
        location / {{
            proxy_pass http://service;
        }}
    }}
}}
"
    )
}
