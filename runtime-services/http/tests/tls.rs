//! Both sorts of client against a server with TLS on this machine.

use std::{io, sync::Arc};

use hyper::{Request, body::Bytes};
use orlop_http::{Client, Connection, tls::Authorities};
use rustls::ServerConfig;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    net::{TcpListener, TcpStream},
};
use tokio_rustls::TlsAcceptor;

const HOST: &str = "127.0.0.1";
const REDIRECT: &[u8] = b"HTTP/1.1 302 Found\r\nlocation: /\r\nconnection: close\r\n\r\nmoved";

#[tokio::test]
async fn only_a_trusted_server_is_asked_and_its_redirect_is_returned() {
    let [own, other] =
        [HOST; 2].map(|host| rcgen::generate_simple_self_signed([host.into()]).unwrap());
    #[expect(deprecated, reason = "ring is the only provider that is compiled")]
    let config = ServerConfig::builder().with_no_client_auth();
    let config = config.with_single_cert(vec![own.cert.der().clone()], own.signing_key.into());
    let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
    let listener = TcpListener::bind((HOST, 0)).await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(redirect(acceptor.clone(), stream));
        }
    });
    let trusting = |certificate: &rcgen::Certificate| {
        Authorities::none()
            .and(certificate.pem().as_bytes())
            .unwrap()
    };
    let get = |url: &str| Request::get(url).body(Bytes::new()).unwrap();
    let (client, url) = (
        Client::tls(trusting(&own.cert)),
        format!("https://{address}"),
    );

    let answer = client.send(get(&url)).await.unwrap();
    assert_eq!(answer.status(), 302);
    assert_eq!(answer.into_body().read(5).await.unwrap(), "moved");
    assert!(
        Client::tls(trusting(&other.cert))
            .send(get(&url))
            .await
            .is_err()
    );

    let connect = async || TcpStream::connect(address).await.unwrap();
    let stream = trusting(&own.cert).secure(connect().await, HOST).await;
    let mut connection = Connection::over(stream.unwrap());
    let body = connection.send(get("/"), 4).await.unwrap().into_body();
    assert_eq!(body.unwrap_err().to_string(), "length limit exceeded");
    assert!(
        trusting(&own.cert)
            .secure(connect().await, "other.example")
            .await
            .is_err()
    );
}

async fn redirect(acceptor: TlsAcceptor, stream: TcpStream) -> io::Result<()> {
    let mut lines = BufReader::new(acceptor.accept(stream).await?).lines();
    while lines
        .next_line()
        .await?
        .is_some_and(|line| !line.is_empty())
    {}
    lines.get_mut().write_all(REDIRECT).await?;
    lines.get_mut().shutdown().await
}
