//! A replica's HTTP server, which serves health checks, status, metrics and the application's own
//! routes.

mod blobs;
mod body_budget;
mod connection_permits;
mod error;
mod former_members;
mod guard;
mod health;
mod host;
mod metrics;
mod mounted;
mod open_connections;
mod openapi;
mod page_policy;
mod public_site;
mod report_schema;
mod request_target;
mod response_budget;
mod routes;
mod runtime;
pub mod schema;
mod serve;
mod tls;

pub(crate) use connection_permits::Caller;
pub use error::ApiError;
pub(crate) use former_members::record_former_members;
pub use guard::MinimalHeaders;
pub(crate) use host::named as host_in_setting;
pub use host::web_url;
pub use mounted::mountable_router;
pub use openapi::Route;
pub use page_policy::PagePolicy;
pub(crate) use public_site::serve_all;
pub use public_site::{PublicSite, TlsListener};
pub use request_target::TrailingSlash;
pub use routes::AppRoutes;
pub(crate) use runtime::HttpRuntime;
pub(crate) use serve::serve_stream;

use crate::process::NodeError;
use crate::serving::NodeHandle;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::StatusCode;
use axum::{Json, Router, middleware};
use guard::Guards;
use outvote_transport::limits::BACKLOG;
use serde_json::Value;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::TcpListener;
use tower_http::limit::RequestBodyLimitLayer;
use tower_http::timeout::TimeoutLayer;

/// The maximum size of a request body: the largest signed request in hexadecimal, plus a margin.
const BODY_BYTES_MAX: usize = 2 * outvote_types::limits::MAX_REQUEST_BYTES + 64 * 1024;
/// The time limit until a response begins, including the time to receive the request's body. An
/// event stream may continue beyond it.
pub(crate) const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);
/// How often `/readyz` checks that pending requests lead to commits.
pub(crate) const PROGRESS_WINDOW: Duration = Duration::from_secs(5);

/// Builds the router from the node's routes and the application's. `hosts` lists additional host
/// names under which browsers may reach the server.
pub(crate) fn router(
    handle: &NodeHandle,
    application: AppRoutes,
    hosts: &[String],
    time_limit: Duration,
) -> Router {
    // The OpenAPI document is filled in once all routes are known, including its own.
    let document = Arc::new(OnceLock::new());
    // The application may have its own fallback, such as its web app. Otherwise, `to_api_error`
    // converts the bare 404 into a JSON error.
    let (router, documented) = own(handle, Arc::clone(&document)).merge(application).into_parts();
    document.get_or_init(|| openapi::document(&documented));
    with_middleware(router, Guards::new(handle, hosts), time_limit)
}

/// Adds the limits and checks through which every request passes.
fn with_middleware(router: Router, guards: Guards, time_limit: Duration) -> Router {
    router
        .method_not_allowed_fallback(|| async { error::method_not_allowed() })
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(middleware::from_fn_with_state(body_budget::BodyBudget::default(), body_budget::take))
        .layer(middleware::from_fn_with_state(
            response_budget::ResponseBudget::default(),
            response_budget::hold,
        ))
        .layer(RequestBodyLimitLayer::new(BODY_BYTES_MAX))
        .layer(TimeoutLayer::with_status_code(StatusCode::GATEWAY_TIMEOUT, time_limit))
        .layer(middleware::map_response(error::to_api_error))
        .layer(middleware::from_fn(health::first))
        .layer(middleware::from_fn_with_state(Arc::new(guards), guard::check))
}

/// Returns the routes that every node serves.
fn own(handle: &NodeHandle, document: Arc<OnceLock<Value>>) -> AppRoutes {
    let health = AppRoutes::new()
        .get(
            "/livez",
            Route::text("Liveness check: succeeds while the process runs", "text/plain"),
            health::livez,
        )
        .get("/readyz", health::about_readyz(), health::readyz)
        .with_state(health::Health::watch(handle));
    let reports = AppRoutes::new()
        .get(
            "/status",
            Route::new("The cluster's status as this replica sees it", report_schema::report()),
            status,
        )
        .get("/metrics", Route::text("Prometheus metrics", metrics::MEDIA_TYPE), metrics::metrics)
        .with_state(handle.clone());
    let about = Route::new("This OpenAPI document", schema::open_object(&[], "OpenAPI 3.1"));
    let own = move || async move { Json(document.get().cloned().unwrap_or_default()) };
    health.merge(reports).merge(blobs::routes(handle)).merge(AppRoutes::new().get(
        "/openapi.json",
        about,
        own,
    ))
}

async fn status(State(handle): State<NodeHandle>) -> Json<impl serde::Serialize> {
    Json(handle.http_status())
}

/// Binds the HTTP server's listening socket.
pub(crate) async fn bind(address: SocketAddr) -> Result<TcpListener, NodeError> {
    let listening = async {
        let listener = TcpListener::bind(address).await?;
        socket2::SockRef::from(&listener).listen(BACKLOG)?;
        Ok(listener)
    };
    listening.await.map_err(|source| NodeError::Listen { address, key: "network.http", source })
}

/// Returns the 404 error for a path that no route matches.
pub fn no_such_route() -> ApiError {
    ApiError::new(
        StatusCode::NOT_FOUND,
        "no-such-route",
        "this path does not exist",
        "see /openapi.json for the routes",
    )
}
