//! Edits a message. An edit is a separate entry, which replicas index under the edited message so
//! that deleting the message can delete its edits too.

use super::{LoadedRoom, Outcome};
use crate::formats::{Content, MAX_EDITS, Refusal};
use crate::keys;
use crate::state::{Records, Writer};
use outvote_sdk::Context;

/// G16: indexes the room's next entry as an edit of `message`, which must be the author's own
/// message and must not be deleted.
pub(super) fn list(
    context: &Context,
    room: &LoadedRoom,
    message: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let next = room.record.next_index;
    let edited = (message < next).then(|| state.read().entry(&room.name, message)).transpose()?;
    // G18: reject an edit of a deleted message, because nothing would ever delete that edit.
    let is_editable = edited.is_some_and(|edited| {
        edited.message.author == context.author
            && !edited.message.deleted
            && Content::is_standalone(&edited.body.content)
    });
    if !is_editable {
        return Err(Refusal::NotEditable(room.name.clone(), message));
    }
    // Without a bound, an author could make a message too expensive to delete.
    if listed(&room.name, message, state.read())?.len() == MAX_EDITS {
        return Err(Refusal::TooMany("edits of this message: write a new one"));
    }
    state.0.put(&keys::edit(&room.name, message, next), &[]);
    Ok(())
}

/// Returns the indices of a message's edits.
pub(crate) fn listed(room: &str, message: u64, state: Records<'_>) -> Outcome<Vec<u64>> {
    let prefix = keys::all_edits(room, message);
    let index = |key: &[u8]| key[prefix.len()..].try_into().map(u64::from_be_bytes);
    let rows = state.0.prefix(&prefix, MAX_EDITS);
    rows.iter().map(|(key, _)| index(key).map_err(|_| Refusal::StateDamaged)).collect()
}
