//! Port forwarding of the fake API server, to pods that answer fixed requests.

use std::collections::BTreeMap;

use axum::{
    extract::Request,
    http::{StatusCode, header},
    response::{IntoResponse as _, Response},
};
use futures::{SinkExt as _, StreamExt as _};
use hyper_util::rt::TokioIo;
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{Message, handshake::derive_accept_key, protocol::Role},
};

/// Requests that each pod expects, in their order, with their replies. Another request ends the
/// connection.
pub(crate) type Pods = BTreeMap<String, Vec<(Vec<u8>, Vec<u8>)>>;

pub(crate) fn accept(request: Request, pods: &Pods) -> Response {
    let pod = request.uri().path().rsplit('/').nth(1).unwrap();
    let dialogue = pods[pod].clone();
    let port = request.uri().query().unwrap().rsplit('=').next().unwrap();
    assert_eq!(port, "6379");
    let [low, high] = port.parse::<u16>().unwrap().to_le_bytes();
    let key = derive_accept_key(request.headers()[header::SEC_WEBSOCKET_KEY].as_bytes());
    tokio::spawn(async move {
        let stream = TokioIo::new(hyper::upgrade::on(request).await.unwrap());
        let mut socket = WebSocketStream::from_raw_socket(stream, Role::Server, None).await;
        // The first byte is the channel: 0 for data, 1 for errors. Each starts with the port.
        for channel in [0, 1] {
            let start = Message::binary(vec![channel, low, high]);
            socket.send(start).await.unwrap();
        }
        for (expected, reply) in dialogue {
            let mut received = Vec::new();
            while received != expected {
                assert!(
                    expected.starts_with(&received),
                    "{}",
                    received.escape_ascii()
                );
                let data = socket.next().await.unwrap().unwrap().into_data();
                received.extend_from_slice(&data[1..]);
            }
            let reply = Message::binary([&[0], &reply[..]].concat());
            socket.send(reply).await.unwrap();
        }
        while let Some(Ok(_)) = socket.next().await {}
    });
    let headers = [
        (header::CONNECTION, "Upgrade"),
        (header::UPGRADE, "websocket"),
        (header::SEC_WEBSOCKET_PROTOCOL, "v4.channel.k8s.io"),
        (header::SEC_WEBSOCKET_ACCEPT, &key),
    ];
    (StatusCode::SWITCHING_PROTOCOLS, headers).into_response()
}
