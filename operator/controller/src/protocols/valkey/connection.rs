//! Connections to one node, and the meaning of their errors.

use std::{net::IpAddr, time::Duration};

use orlop_plan::ValkeySource;
use redis::{
    AsyncConnectionConfig, Client, ConnectionAddr, ErrorKind, IntoConnectionInfo as _,
    RedisConnectionInfo, RedisError, ServerErrorKind, aio::MultiplexedConnection,
};

/// Time to connect and to authenticate.
const CONNECT_DEADLINE: Duration = Duration::from_secs(1);

/// The [`message`] of a port on which nothing listens.
pub(crate) const REFUSED: &str = "connection refused";

pub(crate) async fn connect(
    source: &ValkeySource,
    address: IpAddr,
) -> Result<MultiplexedConnection, RedisError> {
    let credentials = RedisConnectionInfo::default()
        .set_username(&source.user)
        .set_password(source.password.reveal())
        .set_skip_set_lib_name();
    let info = ConnectionAddr::Tcp(address.to_string(), source.port)
        .into_connection_info()?
        .set_redis_settings(credentials);
    let config = AsyncConnectionConfig::new()
        .set_connection_timeout(Some(CONNECT_DEADLINE))
        // The caller has a deadline for all calls together.
        .set_response_timeout(None);
    Client::open(info)?
        .get_multiplexed_async_connection_with_config(&config)
        .await
}

/// Whether the node refuses the user or the password.
pub(super) fn is_refusal(error: &RedisError) -> bool {
    error.kind() == ErrorKind::AuthenticationFailed
        || has_code(error, &["WRONGPASS", "NOAUTH", "NOPERM"])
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
