//! An HTTP server that records its requests, in place of a service, a CDN or an issuer.

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
};

use axum::{Router, extract::Request, response::Response};
use bytes::Bytes;
use http_body_util::BodyExt as _;
use tokio::{net::TcpListener, sync::RwLock};

pub(crate) type Received = http::Request<Bytes>;

#[derive(Debug)]
pub(crate) struct Mock {
    pub(crate) address: SocketAddr,
    /// Responses wait while a test holds the lock for writing.
    pub(crate) gate: Arc<RwLock<()>>,
    received: Arc<Mutex<Vec<Received>>>,
}

impl Mock {
    /// `answer` also gets the number of the request, from 1.
    pub(crate) async fn start(
        answer: impl Fn(&Received, usize) -> Response + Clone + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mock = Self {
            address: listener.local_addr().unwrap(),
            gate: Arc::default(),
            received: Arc::default(),
        };
        let (gate, received) = (Arc::clone(&mock.gate), Arc::clone(&mock.received));
        let serve = move |request: Request| async move {
            let (head, body) = request.into_parts();
            let request = Received::from_parts(head, body.collect().await.unwrap().to_bytes());
            let response = {
                let mut received = received.lock().unwrap();
                received.push(request.clone());
                answer(&request, received.len())
            };
            drop(gate.read().await);
            response
        };
        tokio::spawn(axum::serve(listener, Router::new().fallback(serve)).into_future());
        mock
    }

    pub(crate) fn received(&self) -> Vec<Received> {
        self.received.lock().unwrap().clone()
    }
}
