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

pub(crate) fn encode_query<M: StateMachine>(query: &M::Query) -> Result<Vec<u8>, CodecError> {
    let bytes = encode_checked(query)?;
    Ok(if M::QUERY_VERSION > 1 { [MARK, &M::QUERY_VERSION.to_le_bytes(), &bytes].concat() } else { bytes })
}

/// Decodes a query, or returns its rejection.
pub(crate) fn decode_query<M: StateMachine>(
    bytes: &[u8],
    state: &StateReader<'_>,
) -> Result<M::Query, Answer> {
    let body = match bytes.strip_prefix(MARK) {
        _ if M::QUERY_VERSION <= 1 => Some(bytes),
        Some(rest) => rest.strip_prefix(&M::QUERY_VERSION.to_le_bytes()),
        // R10: a barrier has no label, and its replicated result must be that of older programs.
        None => state.is_ordered().then_some(bytes),
    };
    // This text is replicated and must never change.
    let message = "the application's types have changed; reload the page or update the client";
    Codec::from_bytes(body.ok_or_else(|| Answer::refused(TYPES_CHANGED, message))?)
        .map_err(|_| M::malformed())
}
