//! Connections to one node, and the meaning of their errors.

use std::{io, net::IpAddr, time::Duration};

use futures::FutureExt as _;
use orlop_plan::ValkeySource;
use redis::{
    Cmd, ErrorKind, Pipeline, RedisError, RedisFuture, RedisResult, ServerErrorKind, Value,
    aio::ConnectionLike, cmd, parse_redis_value_async,
};
use tokio::{
    io::{AsyncWriteExt as _, BufReader},
    net::TcpStream,
    time::timeout,
};

/// Time to connect and to authenticate. The caller has a deadline for all calls together.
const CONNECT_DEADLINE: Duration = Duration::from_secs(1);

/// The [`message`] of a port on which nothing listens.
pub(crate) const REFUSED: &str = "connection refused";

/// A connection that is only its socket between two calls. The operator keeps one open to each node of each
/// cache, and the `MultiplexedConnection` of the crate `redis` would need a task and about 25 KiB for each.
///
/// It is closed when a call ends before its answers, so no call gets the answer of an earlier one.
#[derive(Debug)]
pub(crate) struct Connection(Option<TcpStream>);

pub(crate) async fn connect(source: &ValkeySource, address: IpAddr) -> RedisResult<Connection> {
    let login = async {
        let mut connection = Connection(Some(TcpStream::connect((address, source.port)).await?));
        let mut command = cmd("AUTH");
        command.arg(&source.user).arg(source.password.reveal());
        command.exec_async(&mut connection).await?;
        Ok(connection)
    };
    let login = timeout(CONNECT_DEADLINE, login).await;
    login.map_err(io::Error::from)?
}

impl Connection {
    async fn exchange(&mut self, commands: Vec<u8>, count: usize) -> RedisResult<Vec<Value>> {
        let closed = || io::Error::from(io::ErrorKind::NotConnected);
        let mut stream = BufReader::new(self.0.take().ok_or_else(closed)?);
        stream.write_all(&commands).await?;
        #[expect(
            clippy::default_trait_access,
            reason = "the library does not export the type"
        )]
        let (mut decoder, mut answers) = (Default::default(), Vec::with_capacity(count));
        for _ in 0..count {
            answers.push(parse_redis_value_async(&mut decoder, &mut stream).await?);
        }
        self.0 = Some(stream.into_inner());
        Ok(answers)
    }
}

impl ConnectionLike for Connection {
    fn req_packed_command<'a>(&'a mut self, command: &'a Cmd) -> RedisFuture<'a, Value> {
        let answers = self.exchange(command.get_packed_command(), 1);
        async { Ok(answers.await?.remove(0)) }.boxed()
    }

    fn req_packed_commands<'a>(
        &'a mut self,
        pipeline: &'a Pipeline,
        skipped: usize,
        count: usize,
    ) -> RedisFuture<'a, Vec<Value>> {
        let answers = self.exchange(pipeline.get_packed_pipeline(), skipped + count);
        async move { Ok(answers.await?.split_off(skipped)) }.boxed()
    }

    fn get_db(&self) -> i64 {
        0
    }
}

/// Whether the node refuses the user or the password. A node with too many clients answers a login with an
/// error too, but with another code.
pub(super) fn is_refusal(error: &RedisError) -> bool {
    has_code(error, &["WRONGPASS", "NOAUTH", "NOPERM"])
}

/// Whether the node runs a script, and so executes nothing else.
pub(super) fn is_busy(error: &RedisError) -> bool {
    has_code(error, &["BUSY"])
}

/// `RedisError::code` has no answer for most errors of a pipeline.
fn has_code(error: &RedisError, codes: &[&str]) -> bool {
    let errors = error.clone().into_server_errors();
    errors.is_some_and(|all| all.iter().any(|(_, it)| codes.contains(&it.code())))
}

pub(super) fn is_loading(error: &RedisError) -> bool {
    error.kind() == ErrorKind::Server(ServerErrorKind::BusyLoading)
}

/// The text does not change while the cause is the same.
pub(super) fn message(error: &RedisError) -> String {
    if error.is_connection_refusal() {
        REFUSED.to_owned()
    } else if error.is_timeout() {
        "no answer in time".to_owned()
    } else if error.is_connection_dropped() {
        "connection closed".to_owned()
    } else {
        error.category().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use orlop_plan::Password;
    use tokio::{io::AsyncReadExt as _, net::TcpListener};

    use super::*;

    /// Connects to a node that sends one answer for each packet of requests.
    async fn connect_to(answers: &'static [&'static str]) -> RedisResult<Connection> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await?;
            for answer in answers {
                assert!(stream.read(&mut [0; 1024]).await? > 0);
                stream.write_all(answer.as_bytes()).await?;
            }
            io::Result::Ok(())
        });
        let source = ValkeySource {
            nodes: Vec::new(),
            port: address.port(),
            has_move_log: false,
            user: "admin".to_owned(),
            password: Password::new("secret".to_owned()),
        };
        connect(&source, address.ip()).await
    }

    async fn ping(connection: &mut Connection) -> RedisResult<String> {
        cmd("PING").query_async(connection).await
    }

    #[tokio::test]
    async fn a_node_with_too_many_clients_does_not_count_as_refusing_the_password() {
        let wrong = connect_to(&["-WRONGPASS invalid username-password pair\r\n"]).await;
        assert!(is_refusal(&wrong.unwrap_err()));
        let full = connect_to(&["-ERR max number of clients reached\r\n"]).await;
        assert!(!is_refusal(&full.unwrap_err()));
    }

    #[tokio::test]
    async fn an_error_in_a_pipeline_leaves_the_connection_usable() {
        let answers = &["+OK\r\n", "-BUSY a script runs\r\n+PONG\r\n", "+next\r\n"];
        let mut connection = connect_to(answers).await.unwrap();
        let mut pipeline = redis::pipe();
        let both = pipeline.cmd("INFO").cmd("PING").exec_async(&mut connection);
        assert!(is_busy(&both.await.unwrap_err()));
        assert_eq!(ping(&mut connection).await.unwrap(), "next");
        let closed = ping(&mut connection).await.unwrap_err();
        assert_eq!(message(&closed), "connection closed");
    }

    #[tokio::test]
    async fn no_call_follows_one_that_was_given_up() {
        let mut connection = connect_to(&["+OK\r\n", "+late\r\n"]).await.unwrap();
        assert!(ping(&mut connection).now_or_never().is_none());
        let closed = ping(&mut connection).await.unwrap_err();
        assert_eq!(message(&closed), "connection closed");
    }
}
