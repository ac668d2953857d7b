//! Converts failures of the gateway into the common HTTP error format.

use axum::http::StatusCode;
use outvote_client::ClientError;
use outvote_node::ApiError;

/// Converts an error of the internal client into an HTTP error.
pub fn from_client(error: &ClientError) -> ApiError {
    match error {
        ClientError::Submit(error) => ApiError::new(
            StatusCode::CONFLICT,
            "not-taken",
            error.to_string(),
            "sign the request with its session's next nonce",
        ),
        ClientError::Refused { reason, .. } => {
            ApiError::new(StatusCode::BAD_REQUEST, "refused", reason.clone(), "use another replica")
        }
        other => ApiError::unavailable(other.to_string(), "try again, or use another replica"),
    }
}

/// Returns the error for a request that waits for disk space. It may still be executed.
pub(crate) fn disk_full() -> ApiError {
    ApiError::new(
        StatusCode::INSUFFICIENT_STORAGE,
        "disk-full",
        "the request is still pending, because the replicas' disks are nearly full",
        "ask the operators to free some space, and then send the same request again",
    )
}

/// Returns the error for a request that arrives after the replica's background tasks have stopped.
pub fn stopping() -> ApiError {
    ApiError::unavailable("this replica is shutting down", "use another replica")
}

/// Handles a request for an existing path with the wrong HTTP method.
#[allow(clippy::unused_async, reason = "axum's handlers are asynchronous")]
pub async fn wrong_method() -> ApiError {
    let hint = "see /openapi.json for the routes";
    ApiError::new(
        StatusCode::METHOD_NOT_ALLOWED,
        "wrong-method",
        "this path does not support this HTTP method",
        hint,
    )
}
