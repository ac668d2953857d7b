//! Finds the bytes of the operations that a block applied. An operation that was ordered before an
//! earlier request of its session is held, and a later block applies it without its bytes.

use outvote::replica::ExecutedResult;
use outvote::unstable::local::ExecutedRequest;
use outvote_sdk::Digest;
use outvote_sdk::protocol::ResultKind;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// B1: the maximum total bytes of remembered held operations.
const HELD_BYTES_MAX: usize = 8 << 20;
/// The estimated memory overhead per remembered operation.
const HELD_OVERHEAD_BYTES: usize = 128;

/// The operation behind one result of a block.
pub(crate) enum Applied<'a> {
    /// The block applied the operation with these bytes.
    Payload(Cow<'a, [u8]>),
    /// The block applied a held operation whose bytes were missed or forgotten.
    Unknown,
    /// The block did not apply the operation.
    No,
}

/// Remembers held operations. It must see the results of all blocks in order.
#[derive(Default)]
pub(crate) struct AppliedOperations {
    /// The payloads of held operations, by request digest and index.
    held: BTreeMap<(Digest, u32), Vec<u8>>,
    held_bytes: usize,
}

impl AppliedOperations {
    pub(crate) fn read<'a>(
        &mut self,
        result: ExecutedResult<'_>,
        request: ExecutedRequest<'a>,
    ) -> Applied<'a> {
        let place = (request.digest, request.index);
        match (result.kind, request.payload) {
            (ResultKind::Held, Some(payload)) => {
                if self.held_bytes > HELD_BYTES_MAX {
                    *self = Self::default();
                }
                self.held_bytes += payload.len() + HELD_OVERHEAD_BYTES;
                self.held.insert(place, payload.into());
                Applied::No
            }
            (ResultKind::Applied, Some(payload)) => Applied::Payload(payload.into()),
            (ResultKind::Applied, None) => self.held.remove(&place).map_or(Applied::Unknown, |payload| {
                self.held_bytes = self.held_bytes.saturating_sub(payload.len() + HELD_OVERHEAD_BYTES);
                Applied::Payload(payload.into())
            }),
            _ => Applied::No,
        }
    }
}
