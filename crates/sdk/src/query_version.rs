//! Labels queries with the client's `QUERY_VERSION`, so that no client misreads a response.
//! `packages/client/src/application/typed-client.ts` writes the same bytes.

use crate::codec::{Codec, CodecError};
use crate::state_machine::StateMachine;
use crate::typed_client::encode_checked;
use outvote_application::{Answer, StateReader};

/// From version 2 on, a query starts with these bytes and the version.
const MARK: &[u8] = b"\xff\xff\xff\xff\xffoutvote-query/1";
/// The code of the rejection for a query of another version.
pub(crate) const TYPES_CHANGED: &str = "types-changed";

/// Returns the bytes that a client sends for a query.
///
/// # Errors
/// Fails if the query cannot be encoded.
pub fn encode_query<M: StateMachine>(query: &M::Query) -> Result<Vec<u8>, CodecError> {
    let bytes = encode_checked(query)?;
    Ok(if M::QUERY_VERSION > 1 { [MARK, &M::QUERY_VERSION.to_le_bytes(), &bytes].concat() } else { bytes })
}

/// Decodes a query, or returns its rejection.
pub(crate) fn decode_query<M: StateMachine>(
    bytes: &[u8],
    state: &StateReader<'_>,
) -> Result<M::Query, Answer> {
    // An ordered query's result is replicated, so the version must not affect it.
    let body = if M::QUERY_VERSION == 1 || state.is_ordered() {
        Some(bytes)
    } else {
        bytes.strip_prefix(MARK).and_then(|rest| rest.strip_prefix(&M::QUERY_VERSION.to_le_bytes()))
    };
    let message = "the application's types have changed; reload the page or update the client";
    Codec::from_bytes(body.ok_or_else(|| Answer::refused(TYPES_CHANGED, message))?)
        .map_err(|_| M::malformed())
}
