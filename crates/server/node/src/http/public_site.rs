//! The part of the HTTP server that faces the internet: an HTTPS listener, or the requests that a
//! reverse proxy forwards. It serves the same routes as the local listener, except `/metrics`.

use super::connection_permits::Caller;
use super::host::plain;
use super::no_such_route;
use super::serve::serve;
use super::tls::Tls;
use axum::Router;
use axum::extract::{ConnectInfo, Request};
use axum::http::header;
use axum::http::uri::Authority;
use axum::middleware::{self, Next};
use axum::response::IntoResponse as _;
use outvote_transport::limits::network;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio_rustls::rustls::ServerConfig;

/// The headers with which reverse proxies mark the requests that they forward.
const PROXY_HEADERS: [&str; 4] = ["forwarded", "x-forwarded-for", "x-forwarded-proto", "x-real-ip"];

/// What a replica serves under its public HTTPS address.
pub struct PublicSite {
    /// The DNS name or IP address that users open.
    pub host: String,
    /// The replica's own HTTPS listener, or `None` behind a reverse proxy.
    pub tls: Option<TlsListener>,
    /// Additional routes. They bypass the cross-site guard, the body limits and the timeout.
    pub routes: Router,
}

/// A listening socket with its TLS settings.
pub struct TlsListener {
    /// The socket, in non-blocking mode.
    pub socket: std::net::TcpListener,
    /// The TLS settings. A connection that negotiates a protocol other than HTTP/1.1, such as an
    /// ACME challenge, is closed after its handshake.
    pub config: Arc<ServerConfig>,
    /// Keeps the certificate current. It runs for as long as the listener does.
    pub renewal: Pin<Box<dyn Future<Output = ()> + Send>>,
}

/// Serves `router` on the local listener and on the public site, until this task is aborted.
pub(crate) async fn serve_all(local: TcpListener, router: Router, site: Option<PublicSite>) {
    let Some(PublicSite { host, tls, routes }) = site else {
        return serve(local, for_proxies(router, None), None).await;
    };
    let public = routes.fallback_service(router.clone());
    let Some(TlsListener { socket, config, renewal }) = tls else {
        return serve(local, for_proxies(public, Some(host)), None).await;
    };
    let https = async {
        match TcpListener::from_std(socket) {
            Ok(socket) => {
                let public = hide_metrics(public, |_| true);
                tokio::join!(serve(socket, public, Some(Tls::new(config))), renewal);
            }
            Err(error) => tracing::error!(%error, "cannot serve HTTPS. Restart the replica"),
        }
    };
    tokio::join!(serve(local, for_proxies(router, None), None), https);
}

/// Treats the requests that a reverse proxy forwards as public, even if the settings name no proxy.
fn for_proxies(router: Router, proxied_host: Option<String>) -> Router {
    hide_metrics(router, move |request| is_forwarded(request, proxied_host.as_deref()))
        .layer(middleware::map_request(attribute_to_client))
}

/// Answers public requests for `/metrics` with 404. The metrics are for the operator, and would
/// show an attacker which limits a flood is reaching.
fn hide_metrics(
    router: Router,
    is_public: impl Fn(&Request) -> bool + Clone + Send + Sync + 'static,
) -> Router {
    router.layer(middleware::from_fn(move |request: Request, next: Next| {
        let is_hidden = request.uri().path() == "/metrics" && is_public(&request);
        async move { if is_hidden { no_such_route().into_response() } else { next.run(request).await } }
    }))
}

/// B1: attributes a request from a local proxy to the proxy's client. The limits on event streams,
/// unread responses and relay connections exempt loopback, so one client could otherwise fill them.
async fn attribute_to_client(mut request: Request) -> Request {
    if let Some(client) = forwarded_for(&request).map(network)
        && let Some(caller) = request.extensions_mut().get_mut::<Caller>()
        && caller.from.is_loopback()
    {
        caller.from = client;
        request.extensions_mut().insert(ConnectInfo(client));
    }
    request
}

/// Returns the last address in `X-Forwarded-For`. The proxy appends that one, while the client can
/// choose the others.
fn forwarded_for(request: &Request) -> Option<IpAddr> {
    let header = request.headers().get_all("x-forwarded-for").iter().next_back()?;
    // The client could add bytes that are not text, so only the last entry is decoded.
    let last = str::from_utf8(header.as_bytes().rsplit(|byte| *byte == b',').next()?).ok()?.trim();
    last.parse().or_else(|_| last.parse().map(|address: SocketAddr| address.ip())).ok()
}

/// Returns true if a proxy has marked the request, or if it names the host that a proxy serves.
fn is_forwarded(request: &Request, proxied_host: Option<&str>) -> bool {
    let headers = request.headers();
    let mut hosts =
        headers.get_all(header::HOST).iter().filter_map(|value| Authority::try_from(value.as_bytes()).ok());
    PROXY_HEADERS.iter().any(|name| headers.contains_key(*name))
        || hosts.any(|host| proxied_host.is_some_and(|proxied| plain(host.host()) == proxied))
}
