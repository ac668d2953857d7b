//! Records the disk space that each replica offers for blobs.

use super::{DAY_US, Result};
use crate::formats::{ChatAnswer, GivenApproval, Refusal};
use crate::injected_bugs;
use crate::keys::blobs as rows;
use crate::state::{Capacity, Writer};
use outvote_sdk::{Context, Digest};

/// Returns the digest that a replica signs to offer this many bytes for blobs.
#[must_use]
pub fn capacity_statement(bytes: u64) -> Digest {
    Digest::of_parts(&[b"outvote chat capacity", &bytes.to_le_bytes()])
}

/// G60: stores a replica's capacity, unless the replica has signed a newer one.
pub(super) fn apply(
    context: &Context,
    bytes: u64,
    approval: &GivenApproval,
    state: &mut Writer<'_, '_>,
) -> Result {
    // A value that was signed far in the future could never be replaced.
    let is_timely = approval.time.0 <= context.time.0.saturating_add(DAY_US);
    let members = state.0.reader().members().filter(|members| {
        is_timely
            && injected_bugs::requires(
                "capacity-signed",
                approval.is_valid(members, capacity_statement(bytes)),
            )
    });
    let replica = members.and_then(|members| members.committee.member(approval.replica));
    let key = rows::capacity(&replica.ok_or(Refusal::BadOperation("signed capacity"))?.consensus_key);
    let known: Option<Capacity> = state.read().load(&key)?;
    // Anybody can submit an old approval again.
    if injected_bugs::requires("capacity-newest", known.is_none_or(|known| known.signed < approval.time)) {
        state.save(&key, &Capacity { bytes, signed: approval.time });
    }
    Ok(ChatAnswer::CapacitySet {})
}
