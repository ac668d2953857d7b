//! The format of all HTTP errors: `{"error":{"code","message","hint"}}`. Invalid input always has a
//! 4xx status.

use axum::Json;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde_json::json;

/// The `Retry-After` value, in seconds, when the server is overloaded.
const RETRY_SECONDS: &str = "5";

/// An error response of the HTTP API.
#[derive(Clone, Debug)]
pub struct ApiError {
    status: StatusCode,
    code: &'static str,
    message: String,
    hint: String,
}

impl ApiError {
    /// Creates an error with a stable `code`, a `message` that describes the problem, and a `hint`
    /// on how to fix it.
    pub fn new(
        status: StatusCode,
        code: &'static str,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) -> Self {
        Self { status, code, message: message.into(), hint: hint.into() }
    }

    /// Returns the error's stable, machine-readable code.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        self.code
    }

    /// Creates a 400 error for malformed input.
    pub fn bad_input(message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad-input", message, hint)
    }

    /// Creates a 404 error for a resource that does not exist.
    pub fn not_found(message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "not-found", message, hint)
    }

    /// Creates a 503 error for a request that this replica cannot currently serve.
    pub fn unavailable(message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", message, hint)
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let body = json!({"error": {"code": self.code, "message": self.message, "hint": self.hint}});
        (self.status, Json(body)).into_response()
    }
}

/// Returns a 503 response with a `Retry-After` header, for a shared resource that is temporarily
/// exhausted.
pub(crate) fn busy(message: &str) -> Response {
    let error = ApiError::unavailable(message, "try again in a few seconds, or use another replica");
    ([(header::RETRY_AFTER, RETRY_SECONDS)], error).into_response()
}

/// Returns the 405 error for a method that the route does not support.
pub(crate) fn method_not_allowed() -> ApiError {
    ApiError::new(
        StatusCode::METHOD_NOT_ALLOWED,
        "method-not-allowed",
        "this route does not support this HTTP method",
        "see /openapi.json for the routes",
    )
}

/// Converts plain-text errors from the inner middleware into the standard JSON error format.
pub(crate) async fn to_api_error(response: Response) -> Response {
    let status = response.status();
    let is_json = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| {
        kind.to_str().is_ok_and(|kind| kind.starts_with("application/") && kind.contains("json"))
    });
    let is_bare = status.is_client_error() || status == StatusCode::GATEWAY_TIMEOUT;
    if !is_bare || is_json {
        return response;
    }
    let (code, message, hint) = match status {
        StatusCode::PAYLOAD_TOO_LARGE => {
            let hint = "a signed request may have at most 1 MiB, and a blob's chunk 256 KiB";
            ("body-too-large", "the request body is too large", hint)
        }
        StatusCode::GATEWAY_TIMEOUT => {
            ("timeout", "the request timed out", "try again, or use another replica")
        }
        StatusCode::NOT_FOUND => return super::no_such_route().into_response(),
        StatusCode::METHOD_NOT_ALLOWED => return method_not_allowed().into_response(),
        _ => ("bad-request", "the request is malformed", "see /openapi.json for the routes"),
    };
    let mut shaped = ApiError::new(status, code, message, hint).into_response();
    if let Some(allow) = response.headers().get(header::ALLOW) {
        shaped.headers_mut().insert(header::ALLOW, allow.clone());
    }
    shaped
}
