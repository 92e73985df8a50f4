//! One connection against a server that sends given bytes.

#![allow(clippy::unwrap_used)]

use std::{io, time::Duration};

use hyper::{Request, body::Bytes};
use orlop_http::Connection;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, duplex},
    time::timeout,
};

/// The server sends one answer for each request, and closes the connection after the last.
fn connection(answers: &'static [&'static str]) -> Connection {
    // The answers arrive in many pieces.
    let (client, server) = duplex(7);
    tokio::spawn(async move {
        let mut lines = BufReader::new(server).lines();
        for answer in answers {
            while lines
                .next_line()
                .await?
                .is_some_and(|line| !line.is_empty())
            {}
            lines.get_mut().write_all(answer.as_bytes()).await?;
        }
        io::Result::Ok(())
    });
    Connection::over(client)
}

fn request() -> Request<Bytes> {
    let request = Request::get("/").header("host", "server");
    request.body(Bytes::new()).unwrap()
}

async fn get(connection: &mut Connection) -> io::Result<Bytes> {
    connection.send(request(), 10).await?.into_body()
}

#[tokio::test]
async fn each_request_gets_its_answer_with_any_kind_of_body() {
    let mut connection = connection(&[
        "HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nfirst",
        "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\nsec\r\n3\r\nond\r\n0\r\nx: y\r\n\r\n",
        "HTTP/1.1 204 No Content\r\n\r\n",
        "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\nlast",
    ]);
    for body in ["first", "second", "", "last"] {
        assert_eq!(get(&mut connection).await.unwrap(), body);
    }
    assert!(get(&mut connection).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn no_request_follows_an_answer_that_is_too_long_or_too_late() {
    const NEXT: &str = "HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\nnext";
    let too_long = &[
        "HTTP/1.1 200 OK\r\ncontent-length: 11\r\n\r\n01234567890",
        NEXT,
    ];
    for answers in [too_long, &["", NEXT]] {
        let mut connection = connection(answers);
        let first = timeout(Duration::from_secs(1), get(&mut connection)).await;
        assert!(!first.is_ok_and(|body| body.is_ok()));
        let second = get(&mut connection).await.unwrap_err();
        assert_eq!(second.kind(), io::ErrorKind::NotConnected);
    }
}

#[tokio::test]
async fn a_server_that_closes_early_causes_an_error() {
    const CUT: &str = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nfir";
    for answers in [&[][..], &[""], &["HTTP/1.1 200"], &[CUT]] {
        assert!(get(&mut connection(answers)).await.is_err(), "{answers:?}");
    }
}

#[tokio::test]
async fn a_peek_does_not_wait_for_the_end_of_the_body() {
    let endless = &["HTTP/1.1 200 OK\r\n\r\ndata: 1", ""];
    let answer = connection(endless).peek(request(), 4).await.unwrap();
    assert!(answer.body().starts_with(b"data"));
}
