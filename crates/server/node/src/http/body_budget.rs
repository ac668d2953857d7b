//! Buffers a request's entire body, within a timeout, before any handler sees it.

use super::error::{self, ApiError};
use super::{BODY_BYTES_MAX, blobs};
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use http_body_util::{BodyExt as _, LengthLimitError};
use outvote_types::BLOB_CHUNK_BYTES;
use outvote_util::bounds::{Budget, Reservation};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The time limit from the end of the headers to the end of the body. Sending the largest body in
/// this time requires 2 Mbit/s.
const BODY_TIMEOUT: Duration = Duration::from_secs(10);
/// A blob upload gains time for as long as it keeps this rate, which is half of 64 kbit/s. The
/// response timeout still ends it after a minute.
const UPLOAD_BYTES_PER_SECOND_MIN: u32 = 4000;
/// The memory budget for large bodies that are being received or handled, across all connections.
const ALL_BODIES_BYTES_MAX: usize = 64 << 20;
/// This many bytes of each body are exempt from the budget, so that large bodies cannot block small
/// ones. The connection limit bounds the exempt memory.
const SHORT_BODY_BYTES: usize = 32 << 10;

/// The memory budget for request bodies, shared by all connections.
#[derive(Clone)]
pub(crate) struct BodyBudget(Budget);

impl Default for BodyBudget {
    fn default() -> Self {
        Self(Budget::new(ALL_BODIES_BYTES_MAX))
    }
}

/// Middleware that buffers the request's body within the time and memory limits.
pub(crate) async fn take(State(room): State<BodyBudget>, request: Request, next: Next) -> Response {
    let (head, body) = request.into_parts();
    if head.method == Method::GET || head.method == Method::HEAD {
        // GET and HEAD requests have no body. If one is sent anyway, it is discarded.
        return next.run(Request::from_parts(head, Body::empty())).await;
    }
    let is_upload = head.method == Method::PUT && head.uri.path().starts_with(blobs::PREFIX);
    match collect(body, &room, is_upload).await {
        Ok((bytes, _held)) => next.run(Request::from_parts(head, Body::from(bytes))).await,
        Err(refusal) => refusal,
    }
}

/// The timeout prevents a client that sends a byte per second from holding a connection slot
/// forever.
fn too_slow() -> Response {
    ApiError::new(
        StatusCode::REQUEST_TIMEOUT,
        "timeout",
        "the request body did not arrive in time",
        "send the whole body at once",
    )
    .into_response()
}

/// Copies the body's chunks into one buffer, so that many small chunks use no more memory than one
/// large chunk. A blob upload may take longer than other bodies, but must be smaller.
async fn collect(
    mut body: Body,
    room: &BodyBudget,
    is_upload: bool,
) -> Result<(Vec<u8>, Option<Reservation>), Response> {
    let mut bytes = Vec::new();
    let mut held = room.0.take(0);
    let mut deadline = Instant::now() + BODY_TIMEOUT;
    let time_per_byte = Duration::from_secs(is_upload.into()) / UPLOAD_BYTES_PER_SECOND_MIN;
    let bytes_max = if is_upload { BLOB_CHUNK_BYTES } else { BODY_BYTES_MAX };
    while let Some(frame) = timeout_at(deadline, body.frame()).await.map_err(|_| too_slow())? {
        let frame = frame.map_err(|error| broken(&error))?;
        let Ok(data) = frame.into_data() else { continue };
        if bytes.len() + data.len() > bytes_max {
            return Err(StatusCode::PAYLOAD_TOO_LARGE.into_response());
        }
        let before = bytes.len().max(SHORT_BODY_BYTES);
        let more = (bytes.len() + data.len()).saturating_sub(before);
        if !held.as_mut().is_some_and(|held| held.grow(more)) {
            return Err(error::busy("too many requests are being received at once"));
        }
        bytes.extend_from_slice(&data);
        deadline += time_per_byte * u32::try_from(data.len()).unwrap_or(0);
    }
    Ok((bytes, held))
}

fn broken(error: &axum::Error) -> Response {
    let cause = std::error::Error::source(error);
    if cause.is_some_and(<dyn std::error::Error>::is::<LengthLimitError>) {
        return StatusCode::PAYLOAD_TOO_LARGE.into_response();
    }
    ApiError::bad_input("the request body is incomplete", "send as many bytes as Content-Length announces")
        .into_response()
}
