//! G75: finds the text that a withdrawal deletes.
//!
//! Each text has a row for this, because a search through the room would either miss old texts or
//! let a rejected operation read without a limit.

use super::Outcome;
use crate::formats::{ChatOperation, is_withdrawable, is_withdrawal, withdrawal_index};
use crate::keys;
use crate::state::{Records, RoomEntry, Writer};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{Blob, BoundedVec};

/// Returns the key of the row that leads from a text's withdrawal to its index.
pub(super) fn key(room: &str, author: &PublicKey, notify: &[PublicKey], content: &[u8]) -> Option<Vec<u8>> {
    if !is_withdrawable(content) {
        return None;
    }
    let operation = ChatOperation::PostContent {
        room: room.into(),
        notify: BoundedVec::new(notify.to_vec())?,
        content: Blob::new(content.to_vec())?,
    };
    Some(keys::withdrawal(room, author, withdrawal_index(&operation.encode())))
}

/// Returns the index of the author's text if `index` withdraws one, and otherwise `index` itself.
pub(super) fn resolve(room: &str, author: &PublicKey, index: u64, state: Records<'_>) -> Outcome<u64> {
    if !is_withdrawal(index) {
        return Ok(index);
    }
    Ok(state.load(&keys::withdrawal(room, author, index))?.unwrap_or(index))
}

/// Removes the row of a text that is being deleted, because its hash would confirm a guess of the
/// text.
pub(super) fn forget(room: &str, index: u64, entry: &RoomEntry, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if let Some(key) = key(room, &entry.message.author, &entry.body.notify, &entry.body.content)
        && state.read().load(&key)? == Some(index)
    {
        state.0.delete(&key);
    }
    Ok(())
}
