//! An application's own HTTP routes for browsers.
//!
//! [`Program::web_api`](crate::Program::web_api) serves the standard routes. An application that
//! needs others builds an [`AppRoutes`](outvote::AppRoutes) from these parts, and passes it to
//! [`Node::routes`](outvote::Node::routes). Each [`Route`](outvote::Route) appears in
//! `/openapi.json`, and [`schema`] helps to describe its JSON.
//!
//! The replica acts as an untrusted [`Gateway`]: it forwards requests that a browser has signed,
//! and relays the replicas' signatures, which the browser verifies.
//!
//! ```
//! use axum::extract::State;
//! use outvote::replica::ApiError;
//! use outvote::{AppRoutes, NodeHandle, Route};
//! use outvote_operator::unstable::web::extract::Json;
//! use outvote_operator::unstable::web::schema::{count, object};
//! use outvote_operator::unstable::web::submission::Submission;
//! use outvote_operator::unstable::web::{Gateway, Statements, read_routes};
//!
//! /// Verifies a request's signatures without submitting it.
//! async fn check(
//!     State(gateway): State<Gateway>,
//!     Json(submission): Json<Submission>,
//! ) -> Result<axum::Json<serde_json::Value>, ApiError> {
//!     let request = submission.decode()?;
//!     gateway.check(&request).await?;
//!     Ok(axum::Json(serde_json::json!({"nonce": request.body.nonce.0})))
//! }
//!
//! fn routes(replica: &NodeHandle) -> AppRoutes {
//!     let gateway = Gateway::new(replica, None);
//!     let statements = Statements::new(replica, &gateway);
//!     let about = Route::new("Checks a signed request", object(&[("nonce", count())]));
//!     AppRoutes::new()
//!         .post("/api/v1/check", about.body(Submission::schema()), check)
//!         .with_state(gateway.clone())
//!         .merge(read_routes(&gateway, &statements, "a query of the shop"))
//! }
//! ```

pub use outvote_gateway::{Gateway, Statements, read_routes, with_slot};
pub use outvote_gateway::{extract, file_headers, listener_slots, submission};
#[doc(inline)]
pub use outvote_node::schema;

/// The errors that every application's routes need, in the common JSON format.
pub mod errors {
    pub use outvote_gateway::error::{from_client, stopping, wrong_method};
    pub use outvote_node::no_such_route;
}

/// Requests from a replica to other servers. The caller resolves the name and opens the
/// connection, so that it can check each address that a user has supplied.
///
/// ```
/// use outvote_operator::unstable::web::outgoing::{TlsClient, exchange};
///
/// # type Error = Box<dyn std::error::Error + Send + Sync>;
/// async fn prices(tls: &TlsClient, checked: std::net::SocketAddr) -> Result<Vec<u8>, Error> {
///     let stream = tokio::net::TcpStream::connect(checked).await?;
///     let stream = tls.connect("example.org", stream).await?;
///     let request = axum::http::Request::get("https://example.org/prices").body(String::new())?;
///     Ok(exchange(stream, request).await?.body().to_vec())
/// }
/// ```
pub mod outgoing {
    #[doc(inline)]
    pub use outvote_https::{TlsClient, exchange};
}
