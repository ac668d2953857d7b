//! Accepts and serves HTTP connections within limits. These cover the number of connections
//! ([`ConnectionPermits`]), the size of the headers, and the time to send the headers, to send the
//! body, to start the response and to read it. A client that sends a byte per minute is
//! disconnected, and an idle client is evicted when its slot is needed.

use super::connection_permits::{Caller, ConnectionPermits};
use super::open_connections::RequestActivity;
use super::request_target;
use super::tls::{Tls, handshake};
use axum::Router;
use axum::extract::ConnectInfo;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use outvote_transport::failure_log::FailureLog;
use outvote_transport::limits::MAX_UNAUTHENTICATED_BYTES;
use outvote_transport::socket::ListenerGuard;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

/// The timeout for the headers of a connection's first request.
const HEAD_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for the next request on a keep-alive connection. It exceeds the idle timeouts of
/// common proxies (1 minute for nginx, 2 for Caddy, 10 for load balancers), which lose a request if
/// they send it just as the server closes the connection. An idle connection is evicted earlier if
/// its slot is needed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(11 * 60);
/// The maximum size of a request's headers. It equals the amount that an unauthenticated peer may
/// send to the replica port.
const HEAD_BYTES_MAX: usize = MAX_UNAUTHENTICATED_BYTES;
/// The connection is closed if sent data stays unacknowledged this long, so that a client that does
/// not read cannot hold a slot.
#[cfg(target_os = "linux")]
const UNREAD_TIMEOUT: Duration = Duration::from_secs(15);
/// The size of the kernel's send buffer, which the kernel doubles for its own overhead. By default,
/// the buffer could grow to megabytes, which none of our limits would count.
const UNSENT_BYTES: usize = 128 << 10;
/// The limits for discarding a client's data after the last response.
const LINGER_TIME: Duration = Duration::from_secs(2);
const LINGER_BYTES: u64 = 16 << 20;
/// The pause after an accept error, such as too many open files.
const PAUSE: Duration = Duration::from_millis(100);

/// Serves connections until this task is aborted, which also closes all of them.
pub(crate) async fn serve(listener: TcpListener, router: Router, mut tls: Option<Tls>) {
    let listener = ListenerGuard::from(listener);
    if tls.is_none() {
        warn_of_plain_http(&listener);
    }
    let mut places = ConnectionPermits::default();
    let failures = FailureLog::default();
    let mut connections = JoinSet::new();
    loop {
        match listener.accept().await {
            Ok((stream, from)) => {
                if let Some(tls) = &mut tls
                    && !tls.admit(from.ip()).await
                {
                    continue;
                }
                let acceptor = tls.as_ref().map(|tls| tls.acceptor.clone());
                let (place, caller) = places.take(from.ip()).await;
                let router = router.clone();
                let known = caller.clone();
                let task = connections.spawn(async move {
                    connection(stream, acceptor, router, known).await;
                    drop(place);
                });
                places.add(task, &caller);
            }
            Err(error) => {
                // Rate-limit the warning, because the error may persist for hours.
                if failures.count(Instant::now(), &error.to_string().into()) {
                    tracing::warn!(%error, "the HTTP server temporarily cannot accept connections");
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
        // Remove the finished connection tasks.
        while connections.try_join_next().is_some() {}
    }
}

/// Logs a notice if plain HTTP is served beyond loopback. An attacker on the network path could
/// modify the web app, and browsers do not protect keys for such a page.
fn warn_of_plain_http(listener: &TcpListener) {
    if let Ok(address) = listener.local_addr()
        && !address.ip().is_loopback()
    {
        tracing::info!(
            %address,
            "the web app is served to other machines over plain HTTP, so anyone on the network path can \
             modify it and steal users' keys. Keep network.http on loopback and start with \
             --https, as docs/networks.md shows"
        );
    }
}

async fn connection(stream: TcpStream, tls: Option<TlsAcceptor>, router: Router, caller: Caller) {
    // Ignore errors, because these socket options are only optimisations.
    let _ = stream.set_nodelay(true);
    let _ = socket2::SockRef::from(&stream).set_send_buffer_size(UNSENT_BYTES);
    #[cfg(target_os = "linux")]
    let _ = socket2::SockRef::from(&stream).set_tcp_user_timeout(Some(UNREAD_TIMEOUT));
    // Limit the lifetime of connections in health check slots, because the accept loop waits for
    // these slots.
    let longest = if caller.is_health_only { HEAD_TIMEOUT } else { Duration::MAX };
    let served = async {
        let Some(acceptor) = tls else { return serve_stream(stream, router, caller).await };
        // Boxed, so that plain connections do not pay for the size of the TLS state.
        Box::pin(async {
            if let Some(stream) = handshake(&acceptor, stream).await {
                serve_stream(stream, router, caller).await;
            }
        })
        .await;
    };
    let _ = tokio::time::timeout(longest, served).await;
}

/// Serves one connection until it closes.
pub(crate) async fn serve_stream<S: AsyncRead + AsyncWrite + Unpin + Send + 'static>(
    stream: S,
    router: Router,
    caller: Caller,
) {
    let routes = TowerToHyperService::new(router);
    let is_kept_open = !caller.is_health_only;
    let evict_signal = Arc::clone(&caller.evict_signal);
    let activity = Arc::clone(&caller.activity);
    let service = service_fn(move |mut request: Request<Incoming>| {
        let under_way = caller.activity.begin();
        if request.uri().path().ends_with('/') {
            request.extensions_mut().insert(request_target::TrailingSlash);
        }
        request_target::clean(request.uri_mut());
        request.extensions_mut().insert(caller.clone());
        request.extensions_mut().insert(ConnectInfo(caller.from));
        let answer = routes.call(request);
        async move {
            let answer = answer.await;
            // A response that the kernel cannot accept at once keeps the request marked as in
            // progress itself (see `response_budget`).
            drop(under_way);
            answer
        }
    });
    let mut served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_TIMEOUT)
        .keep_alive(is_kept_open)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service)
        .with_upgrades();
    tokio::select! {
        ended = &mut served => if let Err(error) = ended {
            tracing::debug!(%error, "an HTTP connection ended");
        },
        // B1: other clients need the budget that this connection's unread responses hold.
        () = evict_signal.notified() => return,
        () = first_request_timeout(&activity) => return,
    }
    // An upgraded connection belongs to its route.
    let Some(stream) = served.into_parts().map(|parts| parts.io.into_inner()) else { return };
    let _ = tokio::time::timeout(LINGER_TIME, linger(stream)).await;
}

/// Discards the client's data until it closes its side (RFC 9112, section 9.6). Closing a socket
/// with unread data resets the connection, and Windows then discards the unread response. A client
/// would never learn that its request was too large.
async fn linger(mut stream: impl AsyncRead + AsyncWrite + Unpin) {
    // Hyper has usually shut this side down already.
    let _ = stream.shutdown().await;
    let _ = tokio::io::copy(&mut stream.take(LINGER_BYTES), &mut tokio::io::sink()).await;
}

/// Completes if the connection's first request has not arrived within `HEAD_TIMEOUT`, and otherwise
/// never completes.
async fn first_request_timeout(activity: &RequestActivity) {
    tokio::time::sleep(HEAD_TIMEOUT).await;
    if activity.has_begun() {
        std::future::pending().await
    }
}
