//! Serves connections with bounds: how many ([`ConnectionPermits`]), how long a request's head may
//! take and may be, how long its body may take, how long the answer takes to begin, and how long
//! what was sent may stay unread. A client that sends a byte a minute is cut off, and one that asks
//! nothing gives way to the next.

use super::connection_places::{Caller, ConnectionPermits};
use super::open_connections::RequestActivity;
use super::request_target;
use axum::Router;
use axum::extract::ConnectInfo;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use outvote_transport::limits::MAX_UNAUTHENTICATED_BYTES;
use outvote_transport::refusals::Refusals;
use outvote_transport::socket::ListenerGuard;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

/// The head of a connection's first request comes within this time.
const HEAD_TIMEOUT: Duration = Duration::from_secs(5);
/// The next one, on a connection that is kept open, comes within this time. Proxies keep
/// connections for 1 minute (nginx), 2 (Caddy) or 10 (load balancers); they lose the request that
/// they send on one that is closed here just then. Who needs the place gets it earlier.
const IDLE_TIMEOUT: Duration = Duration::from_secs(11 * 60);
/// A request's head is at most this long: as much as anybody may send to the links' port before a
/// key is shown.
const HEAD_BYTES_MAX: usize = MAX_UNAUTHENTICATED_BYTES;
/// What was sent is taken by the other end within this time, or the connection ends: a client that
/// does not read holds no place.
#[cfg(target_os = "linux")]
const UNREAD_TIMEOUT: Duration = Duration::from_secs(15);
/// What the system may hold of an answer that is not read (twice as much, with what it costs to
/// hold it). Left to itself it would take megabytes, which no bound of ours counts.
const UNSENT_BYTES: usize = 128 << 10;
/// A pause after an error of the listener, such as too many open files.
const PAUSE: Duration = Duration::from_millis(100);

/// Serves until it is aborted; all connections end with it.
pub(crate) async fn serve(listener: TcpListener, router: Router) {
    let listener = ListenerGuard::from(listener);
    tell_of_plain_http(&listener);
    let (mut places, failures) = (ConnectionPermits::default(), Refusals::default());
    let mut connections = JoinSet::new();
    loop {
        match listener.accept().await {
            Ok((stream, from)) => {
                let (place, caller) = places.take(from.ip()).await;
                let (router, known) = (router.clone(), caller.clone());
                let task = connections.spawn(async move {
                    connection(stream, router, known).await;
                    drop(place);
                });
                places.add(task, &caller);
            }
            Err(error) => {
                // Not each time: it may go on for hours.
                if failures.count(Instant::now(), &error.to_string().into()) {
                    tracing::warn!(%error, "the HTTP side cannot accept connections for a while");
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
        // Those that ended are forgotten.
        while connections.try_join_next().is_some() {}
    }
}

/// Over plain HTTP anybody on the way can change the page, and browsers protect no key for it.
fn tell_of_plain_http(listener: &TcpListener) {
    if let Ok(address) = listener.local_addr()
        && !address.ip().is_loopback()
    {
        tracing::info!(
            %address,
            "the page is served to other machines over plain HTTP: anybody on the way can change it, and take the keys of people who write \
             there. Put a proxy with HTTPS before it, as docs/deploy.md shows"
        );
    }
}

async fn connection(stream: TcpStream, router: Router, caller: Caller) {
    // A failure costs latency and nothing else.
    let _ = stream.set_nodelay(true);
    let _ = socket2::SockRef::from(&stream).set_send_buffer_size(UNSENT_BYTES);
    #[cfg(target_os = "linux")]
    let _ = socket2::SockRef::from(&stream).set_tcp_user_timeout(Some(UNREAD_TIMEOUT));
    // The listener waits for the places that are kept for questions about health.
    let longest = if caller.is_for_health { HEAD_TIMEOUT } else { Duration::MAX };
    let _ = tokio::time::timeout(longest, serve_stream(stream, router, caller)).await;
}

/// Serves one connection until it ends.
pub(crate) async fn serve_stream<S: AsyncRead + AsyncWrite + Unpin + Send + 'static>(
    stream: S,
    router: Router,
    caller: Caller,
) {
    let routes = TowerToHyperService::new(router);
    let (is_kept_open, gives_way) = (!caller.is_for_health, Arc::clone(&caller.gives_way));
    let activity = Arc::clone(&caller.activity);
    let service = service_fn(move |mut request: Request<Incoming>| {
        let under_way = caller.activity.begin();
        request_target::clean(request.uri_mut());
        request.extensions_mut().insert(caller.clone());
        request.extensions_mut().insert(ConnectInfo(caller.from));
        let answer = routes.call(request);
        async move {
            let answer = answer.await;
            // What is longer than the system takes at once goes on by itself (`unread_answers`).
            drop(under_way);
            answer
        }
    });
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_TIMEOUT)
        .keep_alive(is_kept_open)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service)
        .with_upgrades();
    tokio::select! {
        ended = served => if let Err(error) = ended {
            tracing::debug!(%error, "a connection to the HTTP side ended");
        },
        // B1: others need the room of what is not taken here.
        () = gives_way.notified() => {}
        () = nothing_is_asked(&activity) => {}
    }
}

/// Ends where no request has come in time.
async fn nothing_is_asked(activity: &RequestActivity) {
    tokio::time::sleep(HEAD_TIMEOUT).await;
    if activity.has_begun() {
        std::future::pending().await
    }
}
