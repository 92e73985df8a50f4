//! TLS to clients and to servers. One proxy is the server of the other.

use std::net::SocketAddr;

use redis::{TlsCertificates, TypedCommands as _};
use serde_json::json;

use crate::support::{DEADLINE, PASSWORD, proxy::Proxy, server::Server, until};

#[test]
#[ignore = "needs redis-server"]
fn large_values_pass_both_ends_of_tls_and_an_unknown_certificate_is_refused() {
    let issue = || rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let (issued, server) = (issue(), Server::standalone());
    let chain = issued.cert.pem();
    let files = json!({"tls.crt": chain, "tls.key": issued.signing_key.serialize_pem()});
    let secure = Proxy::start(
        server.address,
        json!({"tls": {"path": "."}, "files": files}),
    );
    let url = format!("rediss://:{PASSWORD}@{}", secure.address);

    let certificates = TlsCertificates {
        client_tls: None,
        root_cert: Some(chain.clone().into_bytes()),
    };
    let client = redis::Client::build_with_tls(url.as_str(), certificates).unwrap();
    let mut connection = client.get_connection_with_timeout(DEADLINE).unwrap();
    let large = "x".repeat(8 << 20);
    connection.set("large", &large).unwrap();

    let unused = SocketAddr::from(([127, 0, 0, 1], 1));
    let trusting =
        |authority: &str| json!({"files": {"direct-uri": url, "direct-ca.crt": authority}});
    let outer = Proxy::start(unused, trusting(&chain));
    let replies = outer
        .connect()
        .ask(&format!("GET large;SET copy {large};BLPOP none 0.01"));
    assert_eq!(replies, format!("{large};+OK;*-1"));
    assert_eq!(connection.get("copy").unwrap(), Some(large));

    let suspicious = Proxy::listen(unused, trusting(&issue().cert.pem()));
    until("the cause is logged", || {
        suspicious
            .process
            .log()
            .contains("invalid peer certificate")
    });
    assert!(!suspicious.is_ready());
}
