//! `POST /api/v1/confirm`: runs a caller query, and returns only the replicas' signatures.
//!
//! Replicas sign a response's digest, so a client can verify these signatures against the response
//! that it already has. An idle watch does that all day, which is why both bodies are binary.

use crate::callers::Callers;
use crate::response_format::{BINARY, signatures_of};
use axum::Extension;
use axum::body::Bytes;
use axum::extract::State;
use outvote_node::{ApiError, MinimalHeaders, Route};
use outvote_types::caller::{CallerQuery, Delegation, Purpose};
use outvote_types::client::MAX_WATCHED_QUERY_BYTES;
use outvote_types::{Blob, PublicKey, decode, encode};

/// The total size of the caller's key, the expiry time, the random bytes and the signature.
const HEAD_BYTES: usize = 32 + 8 + 16 + 64;

pub(crate) fn about() -> Route {
    let about = "Runs a caller query, and returns the signatures of f + 1 replicas without the response";
    Route::text(about, BINARY).binary_body()
}

/// Restores a caller query from the fields that the gateway cannot know.
fn caller_query(body: &[u8], presenter: PublicKey) -> Option<CallerQuery> {
    let (head, query) =
        body.split_at_checked(HEAD_BYTES).filter(|(_, query)| query.len() <= MAX_WATCHED_QUERY_BYTES)?;
    let (caller, expires, nonce, signature) = decode(head).ok()?;
    let delegation = Some(Delegation { presenter, expires, nonce, signature });
    Some(CallerQuery { purpose: Purpose::Query, caller, delegation, query: Blob::new(query.to_vec())? })
}

/// The request needs no content type against forgery, because it is signed and changes nothing.
pub(crate) async fn confirm(
    State(callers): State<Callers>,
    body: Bytes,
) -> Result<(Extension<MinimalHeaders>, Vec<u8>), ApiError> {
    let query = caller_query(&body, callers.relay()?.presenter()).ok_or_else(|| {
        ApiError::bad_input(
            "the request body is too short or too long",
            "send the caller, the expiry time, the random bytes, the signature, and a query of at most 4 KiB",
        )
    })?;
    let signatures = signatures_of(&callers.query_latest(query.to_bytes()).await?);
    // The usual headers would be most of the response's size.
    Ok((Extension(MinimalHeaders), signatures.iter().flat_map(encode).collect()))
}
