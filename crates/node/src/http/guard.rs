//! Who may talk to the HTTP side, and the headers that a browser obeys.
//!
//! There is no password here: everybody who reaches the port may ask, and what changes anything is
//! signed by its author. The guard is for people whose browser reaches a replica that strangers do
//! not reach, such as the one on their own machine. A stranger's page that is open in that browser
//! must not ask in their place. It can try in two ways:
//!
//! - It asks the replica by its address. The browser then names the page in `Origin`, or says
//!   `Sec-Fetch-Site: cross-site`.
//! - It has its own name lead to the replica's address (DNS rebinding). For the browser, page and
//!   replica are then one site, and it may name no `Origin`. But it says the stranger's name in
//!   `Host`.
//!
//! So a request is let in by one of two rules:
//!
//! 1. Its `Origin` is trusted: a page of the committee, or any under a name in `http_hosts`. The
//!    browser vouches for that, whatever `Host` a proxy makes of it, and on any port.
//! 2. Its `Host` is an address, `localhost` or a name in `http_hosts`, none of which a stranger can
//!    have. Its `Origin` is the same as `Host`, or there is none and no other site's page has
//!    caused the request.
//!
//! `/livez` and `/readyz` need no `Host`, since watchers name any: they tell nothing of what people
//! write. `X-Forwarded-Host` counts for nothing, since a page can send it.

use super::error::ApiError;
use super::health;
use super::host::{Origin, is_address, named, plain};
use crate::serving::NodeHandle;
use axum::extract::{Request, State};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use std::sync::{Arc, Mutex, PoisonError};

/// The guard for the pages of the present members.
#[derive(Debug)]
pub(crate) struct Guards {
    handle: NodeHandle,
    hosts: Vec<String>,
    /// The pages that it was made for.
    latest: Mutex<(Vec<String>, Arc<Guard>)>,
}

impl Guards {
    /// With `hosts` besides the loopback names and address literals.
    pub(crate) fn new(handle: &NodeHandle, hosts: &[String]) -> Self {
        let hosts: Vec<String> = hosts.iter().filter_map(|host| listed(host)).collect();
        let latest = Mutex::new((Vec::new(), Arc::new(Guard::new(&hosts, &[]))));
        Self { handle: handle.clone(), hosts, latest }
    }

    fn present(&self) -> Arc<Guard> {
        // Both parts are put in at once.
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        let pages = &self.handle.committee().http;
        if latest.0 != *pages {
            *latest = (pages.clone(), Arc::new(Guard::new(&self.hosts, pages)));
        }
        Arc::clone(&latest.1)
    }
}

/// The names and origins that are let in.
#[derive(Debug)]
struct Guard {
    hosts: Vec<String>,
    origins: Vec<Origin>,
    policy: HeaderValue,
}

impl Guard {
    /// `pages` are the committee's, such as `127.0.0.1:4001`.
    fn new(hosts: &[String], pages: &[String]) -> Self {
        let pages = pages.iter().filter(|http| !http.is_empty());
        let origins: Vec<String> = pages.map(|http| format!("http://{http}")).collect();
        // Trusted types: what builds HTML from text has to be the page's own framework, which does
        // so from its templates alone. The other one names the script that shows notifications.
        let policy = format!(
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self' {}; \
             manifest-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'; \
             require-trusted-types-for 'script'; trusted-types svelte-trusted-html outvote-worker",
            origins.join(" ")
        );
        let policy = HeaderValue::from_str(&policy).unwrap_or(HeaderValue::from_static("default-src 'none'"));
        let origins = origins.iter().filter_map(|origin| Origin::parse(origin)).collect();
        Self { hosts: hosts.to_vec(), origins, policy }
    }

    fn is_listed(&self, host: &str) -> bool {
        self.hosts.contains(&plain(host))
    }

    /// Rule 1.
    fn is_trusted(&self, origin: &Origin) -> bool {
        self.origins.contains(origin) || self.is_listed(&origin.host)
    }

    /// An address cannot be rebound by DNS; a name can, so names must be listed.
    fn is_served(&self, host: &str) -> bool {
        is_address(host) || host.eq_ignore_ascii_case("localhost") || self.is_listed(host)
    }

    /// Why this request is not answered, if it is not.
    fn refusal(&self, request: &Request) -> Option<ApiError> {
        let headers = request.headers();
        let origin = headers.get(header::ORIGIN).map(|origin| origin.to_str().ok().and_then(Origin::parse));
        if let Some(Some(origin)) = &origin
            && self.is_trusted(origin)
        {
            return None;
        }
        // Rule 2.
        let host = host(request);
        if !health::is_asked_for(request) && !host.as_ref().is_some_and(|host| self.is_served(host.host())) {
            return Some(foreign_host(host.as_ref()));
        }
        let is_allowed = match &origin {
            Some(Some(origin)) => host.is_some_and(|host| origin.is_at(&host)),
            // Such as `null`, which any page can have its browser say.
            Some(None) => false,
            None => !is_for_another_site(headers),
        };
        (!is_allowed).then(|| foreign_origin(origin.flatten().as_ref()))
    }
}

/// An entry of `http_hosts` as it is compared, with a word in the log about one that lets nobody
/// in.
fn listed(entry: &str) -> Option<String> {
    let host = named(entry);
    if host.is_none() {
        tracing::warn!(
            "network.http_hosts: {entry:?} is no host name that browsers send, and lets nobody in. Name each host alone, such as \
             \"chat.example.org\", and one with other letters as browsers do: it begins with xn--"
        );
    }
    host
}

/// The host that a request is for. The target's own goes before the header (RFC 9112, 3.2.2); two
/// of them are none.
fn host(request: &Request) -> Option<Authority> {
    if let Some(host) = request.uri().authority() {
        return Some(host.clone());
    }
    let mut hosts = request.headers().get_all(header::HOST).iter();
    let host = hosts.next().filter(|_| hosts.next().is_none())?;
    let host = Authority::try_from(host.as_bytes()).ok()?;
    // Of `[::1].example.org` the parser takes the address for the host.
    let rest = host.as_str().strip_prefix(host.host())?;
    (rest.is_empty() || rest.starts_with(':')).then_some(host)
}

/// Whether a page of somebody else's had a browser ask for this. Where it does not want to read the
/// answer, as for a picture, no origin is named (F-W03); a visitor who follows a link to the page
/// is let in.
fn is_for_another_site(headers: &HeaderMap) -> bool {
    let says = |name: &str, word: &str| headers.get(name).is_some_and(|value| value == word);
    let is_elsewhere = says("sec-fetch-site", "cross-site") || says("sec-fetch-site", "same-site");
    is_elsewhere && !says("sec-fetch-dest", "document")
}

fn foreign_host(host: Option<&Authority>) -> ApiError {
    let (message, hint) = match host.map(Authority::host) {
        Some(name) => (
            format!("this replica is not served under the name {name}"),
            format!("open it by its address, or {}", add(name)),
        ),
        None => ("the request names no host".into(), "send one header `Host`, as browsers do".into()),
    };
    ApiError::new(StatusCode::FORBIDDEN, "host-not-allowed", message, hint)
}

fn foreign_origin(origin: Option<&Origin>) -> ApiError {
    let (message, hint) = match origin {
        Some(Origin { host, .. }) => (
            format!("pages of {host} may not use this replica"),
            format!("if it is your own proxy, {}", add(host)),
        ),
        None => (
            "pages of other sites may not use this replica".into(),
            "open the replica's own page, or its proxy's".into(),
        ),
    };
    ApiError::new(StatusCode::FORBIDDEN, "origin-not-allowed", message, hint)
}

fn add(host: &str) -> String {
    format!("add \"{host}\" to http_hosts in the replica's config/config.toml and restart it")
}

/// The middleware around every route.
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
    let headers = response.headers_mut();
    // On refusals, too: another site's page may put those in a frame.
    headers.insert(header::CONTENT_SECURITY_POLICY, guard.policy.clone());
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY"));
    // Also where none was named: a cache would give that answer to one that is.
    headers.append(header::VARY, HeaderValue::from_static("origin"));
    // What is asked is how things are now. Files say themselves how long they keep.
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if let Some(origin) = allowed {
        // No credentials are ever allowed: no cookie carries authority, each operation is signed by
        // its author's key.
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("GET, POST"));
        headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::from_static("content-type"));
    }
    response
}
