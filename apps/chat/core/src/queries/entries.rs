//! Paginated queries for a room's raw entries, starting from any index.

use super::Result;
use super::history::{PAGE_BYTES_MAX, Window};
use crate::formats::{ChatAnswer, EntryView, Refusal};
use crate::rules::LoadedRoom;
use crate::state::Records;
use outvote_sdk::PublicKey;
use std::collections::BTreeMap;

pub(super) fn page(room: &LoadedRoom, window: &Window, state: Records<'_>) -> Result {
    let next_index = room.record.next_index;
    let mut reader = EntryReader::new(state);
    let mut entries = Vec::new();
    let mut bytes = 0;
    for index in window.indices(next_index) {
        let entry = reader.read(&room.name, index)?;
        bytes += entry.content.len();
        // The first entry is always included, whatever its size.
        if bytes > PAGE_BYTES_MAX && !entries.is_empty() {
            break;
        }
        entries.push(entry);
    }
    if window.after.is_none() {
        entries.reverse();
    }
    Ok(ChatAnswer::Entries { entries, next_index })
}

/// Reads entries together with their authors' names, and caches the names.
pub(super) struct EntryReader<'a> {
    state: Records<'a>,
    names: BTreeMap<PublicKey, String>,
}

impl<'a> EntryReader<'a> {
    pub(super) fn new(state: Records<'a>) -> Self {
        Self { state, names: BTreeMap::new() }
    }

    pub(super) fn name(&mut self, key: &PublicKey) -> std::result::Result<String, Refusal> {
        if let Some(name) = self.names.get(key) {
            return Ok(name.clone());
        }
        let name = self.state.name_of(key)?;
        self.names.insert(*key, name.clone());
        Ok(name)
    }

    pub(super) fn read(&mut self, room: &str, index: u64) -> std::result::Result<EntryView, Refusal> {
        let state = self.state;
        state.entry_view(room, index, |author| self.name(author))
    }
}
