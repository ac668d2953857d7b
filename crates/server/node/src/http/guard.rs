//! Protects the HTTP server against cross-site requests, and sets the browser security headers.
//!
//! There is no password. Anyone who can reach the port may send requests, and every change is
//! signed by its author. The guard protects users whose browser can reach a replica that attackers
//! cannot, such as one on the user's own machine. A malicious page in that browser must not be able
//! to send requests on the user's behalf. It can try in two ways:
//!
//! - It sends a request to the replica's address. The browser then names the page in `Origin`, or
//!   sends `Sec-Fetch-Site: cross-site`.
//! - It makes its own domain resolve to the replica's address (DNS rebinding). The browser then
//!   treats the page and the replica as one site and may omit `Origin`, but it sends the attacker's
//!   domain in `Host`.
//!
//! A request is therefore accepted if it satisfies either of two rules:
//!
//! 1. Its `Origin` is trusted: it is the web app of a committee member or of a member that left in
//!    the last 90 days, or its host is in `http_hosts` (with any port and scheme). The browser
//!    guarantees this header, even if a proxy rewrites `Host`.
//! 2. Its `Host` is an IP address, `localhost` or a name in `http_hosts`, none of which an attacker
//!    can control. In addition, either its `Origin` matches `Host`, or it has no `Origin` and was
//!    not triggered by another site's page.
//!
//! `/livez` and `/readyz` are exempt from the `Host` check, because monitoring tools send arbitrary
//! hosts and these routes reveal no user data. `X-Forwarded-Host` is ignored, because a page can
//! set it.

use super::error::ApiError;
use super::former_members::{self, FormerAddress};
use super::health;
use super::host::{Origin, is_address, named, plain, web_url};
use super::page_policy::PagePolicy;
use crate::process::Clock;
use crate::serving::NodeHandle;
use axum::extract::{Request, State};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use outvote_types::{Epoch, WallTime};
use std::sync::{Arc, Mutex, PoisonError};

/// Maintains the `Guard` for the current members' web addresses.
#[derive(Debug)]
pub(crate) struct Guards {
    handle: NodeHandle,
    hosts: Vec<String>,
    latest: Mutex<Option<CachedGuard>>,
}

/// A guard, with the epoch and the members' HTTP addresses for which it was built.
#[derive(Debug)]
struct CachedGuard {
    epoch: Epoch,
    pages: Vec<String>,
    guard: Arc<Guard>,
}

impl Guards {
    /// Creates guards that accept `hosts` in addition to loopback names and IP addresses.
    pub(crate) fn new(handle: &NodeHandle, hosts: &[String]) -> Self {
        let hosts: Vec<String> = hosts.iter().filter_map(|host| listed(host)).collect();
        Self { handle: handle.clone(), hosts, latest: Mutex::default() }
    }

    fn present(&self) -> Arc<Guard> {
        // The value is replaced in a single step, so it is valid even if the mutex is poisoned.
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        let file = self.handle.committee();
        let epoch = file.committee.epoch();
        let pages = &file.http;
        if let Some(cached) = latest.as_ref().filter(|cached| cached.epoch == epoch && cached.pages == *pages)
        {
            return Arc::clone(&cached.guard);
        }
        let guard = Arc::new(Guard::new(&self.hosts, pages, &former_members::load(self.handle.home())));
        *latest = Some(CachedGuard { epoch, pages: pages.clone(), guard: Arc::clone(&guard) });
        guard
    }
}

/// The allowed hosts and origins, and the content security policy.
#[derive(Debug)]
struct Guard {
    hosts: Vec<String>,
    origins: Vec<Origin>,
    /// The origins of removed members, each with the time until which it is allowed.
    ///
    /// These origins may send requests, but are not added to the content security policy.
    former_origins: Vec<(Origin, WallTime)>,
    policy: HeaderValue,
    /// The members' origins, as a policy lists them.
    replicas: String,
}

impl Guard {
    /// Builds a guard. `pages` are the members' HTTP addresses, such as `127.0.0.1:4001`.
    fn new(hosts: &[String], pages: &[String], former: &[FormerAddress]) -> Self {
        let pages = pages.iter().filter(|http| !http.is_empty());
        let origins: Vec<String> = pages.flat_map(|http| origins_of(http)).collect();
        let replicas = origins.join(" ");
        // Trusted Types: only the web app's framework may build HTML from strings, and it does so
        // only from its own templates. The second policy creates the URL of the service worker.
        let policy = format!(
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; \
             media-src 'self' blob:; connect-src 'self' {replicas}; \
             manifest-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'; \
             require-trusted-types-for 'script'; trusted-types svelte-trusted-html outvote-worker"
        );
        let policy = HeaderValue::from_str(&policy).unwrap_or(HeaderValue::from_static("default-src 'none'"));
        let origins = origins.iter().filter_map(|origin| Origin::parse(origin)).collect();
        let former_origins = former.iter().flat_map(|former| {
            let origins = origins_of(&former.http).into_iter();
            origins.filter_map(|origin| Some((Origin::parse(&origin)?, former.allowed_until)))
        });
        Self { hosts: hosts.to_vec(), origins, former_origins: former_origins.collect(), policy, replicas }
    }

    fn is_listed(&self, host: &str) -> bool {
        self.hosts.contains(&plain(host))
    }

    /// Returns true if the origin satisfies rule 1 in the module documentation.
    fn is_trusted(&self, origin: &Origin) -> bool {
        self.origins.contains(origin)
            || self.is_listed(&origin.host)
            || self.former_origins.iter().any(|(former, until)| former == origin && Clock::wall() < *until)
    }

    /// Returns true if `host` is allowed. DNS rebinding affects names but not IP addresses, so only
    /// names must be listed.
    fn is_served(&self, host: &str) -> bool {
        is_address(host) || host.eq_ignore_ascii_case("localhost") || self.is_listed(host)
    }

    /// Returns the error with which to refuse this request, or `None` if it is allowed.
    fn refusal(&self, request: &Request) -> Option<ApiError> {
        let headers = request.headers();
        let origin = headers.get(header::ORIGIN).map(|origin| origin.to_str().ok().and_then(Origin::parse));
        if let Some(Some(origin)) = &origin
            && self.is_trusted(origin)
        {
            return None;
        }
        // Apply rule 2 from the module documentation.
        let host = host(request);
        if !health::is_health_request(request)
            && !host.as_ref().is_some_and(|host| self.is_served(host.host()))
        {
            return Some(foreign_host(host.as_ref()));
        }
        let is_allowed = match &origin {
            Some(Some(origin)) => host.is_some_and(|host| origin.is_at(&host)),
            // Refuse an unparseable origin such as `null`, which any page can make the browser
            // send.
            Some(None) => false,
            None => !is_for_another_site(headers),
        };
        (!is_allowed).then(|| foreign_origin(origin.flatten().as_ref()))
    }
}

/// Returns the origins under which a browser may use the web app announced as `HOST:PORT`. A host
/// name may serve HTTPS on any port, which the announcement cannot express, so both schemes
/// are included.
fn origins_of(address: &str) -> Vec<String> {
    let url = web_url(address);
    let has_name = crate::host_setting::parse(address)
        .is_some_and(|parsed| parsed.domain().is_some_and(|name| name != "localhost"));
    let may_use_https = url.starts_with("http://") && has_name;
    std::iter::once(url).chain(may_use_https.then(|| format!("https://{address}"))).collect()
}

/// Normalises an entry of `http_hosts`. Logs a warning and returns `None` if the entry could never
/// match.
fn listed(entry: &str) -> Option<String> {
    let host = named(entry);
    if host.is_none() {
        tracing::warn!(
            "network.http_hosts: {entry:?} is not a host name that a browser would send, so it matches \
             no request. Give only the host, such as \"app.example.org\""
        );
    }
    host
}

/// Returns the request's host. An authority in the request target takes precedence over the `Host`
/// header (RFC 9112, 3.2.2). Returns `None` if there are several `Host` headers.
fn host(request: &Request) -> Option<Authority> {
    if let Some(host) = request.uri().authority() {
        return Some(host.clone());
    }
    let mut hosts = request.headers().get_all(header::HOST).iter();
    let host = hosts.next().filter(|_| hosts.next().is_none())?;
    let host = Authority::try_from(host.as_bytes()).ok()?;
    // Reject trailing text, because the parser would take the address in `[::1].example.org` as the
    // host.
    let rest = host.as_str().strip_prefix(host.host())?;
    (rest.is_empty() || rest.starts_with(':')).then_some(host)
}

/// Returns true if another site's page made the browser send this request. Browsers omit `Origin`
/// if the page does not read the response, as for an image (F-W03). A user who follows a link to
/// the web app is allowed.
fn is_for_another_site(headers: &HeaderMap) -> bool {
    let has_header = |name: &str, expected: &str| headers.get(name).is_some_and(|value| value == expected);
    let is_cross_origin =
        has_header("sec-fetch-site", "cross-site") || has_header("sec-fetch-site", "same-site");
    // A navigation has no destination after the web app's own service worker has forwarded it.
    let is_forwarded = has_header("sec-fetch-mode", "navigate") && has_header("sec-fetch-dest", "empty");
    is_cross_origin && !has_header("sec-fetch-dest", "document") && !is_forwarded
}

fn foreign_host(host: Option<&Authority>) -> ApiError {
    let (message, hint) = match host.map(Authority::host) {
        Some(name) => (
            format!("this replica does not accept requests for the host name {name}"),
            format!("use its IP address, or {}", add(name)),
        ),
        None => ("the request has no valid Host header".into(), "send exactly one `Host` header".into()),
    };
    ApiError::new(StatusCode::FORBIDDEN, "host-not-allowed", message, hint)
}

fn foreign_origin(origin: Option<&Origin>) -> ApiError {
    let (message, hint) = match origin {
        Some(Origin { host, .. }) => (
            format!("cross-origin requests from {host} are not allowed"),
            format!("if that is your own proxy, {}", add(host)),
        ),
        None => (
            "cross-origin requests are not allowed".into(),
            "open the web app from this replica or its proxy".into(),
        ),
    };
    ApiError::new(StatusCode::FORBIDDEN, "origin-not-allowed", message, hint)
}

fn add(host: &str) -> String {
    format!("add \"{host}\" to http_hosts in the replica's config/config.toml and restart it")
}

/// A response extension that omits the security and caching headers. Use it only for a binary
/// response to a POST request, which browsers neither display nor cache.
#[derive(Clone, Copy, Debug)]
pub struct MinimalHeaders;

/// Middleware that refuses cross-site requests and adds the security and CORS headers.
pub(crate) async fn check(State(guards): State<Arc<Guards>>, request: Request, next: Next) -> Response {
    let guard = guards.present();
    let origin = request.headers().get(header::ORIGIN).cloned();
    let refusal = guard.refusal(&request);
    let allowed = origin.filter(|_| refusal.is_none());
    let is_preflight = request.method() == Method::OPTIONS
        && request.headers().contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
    let mut response = match refusal {
        Some(refusal) => refusal.into_response(),
        None if is_preflight => StatusCode::NO_CONTENT.into_response(),
        None => next.run(request).await,
    };
    let policy = response.extensions().get::<PagePolicy>().and_then(|page| page.header(&guard.replicas));
    let is_minimal = response.extensions().get::<MinimalHeaders>().is_some();
    let headers = response.headers_mut();
    if is_minimal {
        headers.extend(allowed.map(|origin| (header::ACCESS_CONTROL_ALLOW_ORIGIN, origin)));
        return response;
    }
    // Set these headers on refusals too, because another site could embed a refusal in a frame.
    headers.insert(header::CONTENT_SECURITY_POLICY, policy.unwrap_or_else(|| guard.policy.clone()));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY"));
    // Send `Vary` even if the request had no origin. Otherwise a cache could reuse this response
    // for a request that has one.
    headers.append(header::VARY, HeaderValue::from_static("origin"));
    // API responses describe the current state and must not be cached. Static files set their own
    // caching header.
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if let Some(origin) = allowed {
        // Credentials are never allowed. Cookies carry no authority, because each operation is
        // signed with its author's key.
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("GET, POST, PUT"));
        headers.insert(
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            HeaderValue::from_static("content-type, authorization"),
        );
        if is_preflight {
            headers.insert(header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600"));
        }
    }
    response
}
