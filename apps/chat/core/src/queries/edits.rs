//! Looks up the edits of a message in a replica's own state. A corrupt record counts as missing.

use super::entries::EntryReader;
use crate::formats::{EntryView, Refusal};
use crate::rules::edit;
use crate::state::Records;
use outvote_sdk::StateReader;

/// G16: returns a message followed by its edits, or nothing if it has none. The caller must have
/// checked that the reader may see the room.
#[must_use]
pub fn edited_entries(room: &str, index: u64, state: &StateReader<'_>) -> Vec<EntryView> {
    read(room, index, Records(*state)).unwrap_or_default()
}

fn read(room: &str, index: u64, state: Records<'_>) -> Result<Vec<EntryView>, Refusal> {
    let room = state.load_room(room)?.name;
    let edits = edit::listed(&room, index, state)?;
    let message = (!edits.is_empty()).then_some(index);
    let mut reader = EntryReader::new(state);
    message.into_iter().chain(edits).map(|index| reader.read(&room, index)).collect()
}
