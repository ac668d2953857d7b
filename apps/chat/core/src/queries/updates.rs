//! The query for a room's edits, reactions and deletion notices.
//!
//! The state does not list them by their subject, which in an encrypted room only the members know.
//! The replica therefore examines every entry, but sends only these few.

use super::Result;
use super::entries::EntryReader;
use super::history::PAGE_BYTES_MAX;
use crate::formats::{ChatAnswer, EntryView, MAX_PAGE, Refusal, targets_another_entry};
use crate::keys;
use crate::rules::LoadedRoom;
use crate::state::{Records, entry};

/// The number and the size of the entries at which a query stops examining more.
const EXAMINED_MAX: u64 = 5000;
const EXAMINED_BYTES_MAX: usize = 4 << 20;
/// The number of entries in one read of the state. They have less than 2 MiB together.
const ROWS_PER_READ: usize = 100;

/// G92: returns the updates among the entries from the index `from` on.
pub(super) fn page(room: &LoadedRoom, from: u64, state: Records<'_>) -> Result {
    let end = room.record.next_index.min(from.saturating_add(EXAMINED_MAX));
    let key_of = |index| keys::message(&room.name, index);
    let read = |first| state.0.range(&key_of(first), &key_of(end), ROWS_PER_READ);
    let mut reader = EntryReader::new(state);
    let mut entries = Vec::new();
    let mut next = from;
    let mut last_time_us = 0;
    let mut examined_bytes = 0;
    let mut bytes = 0;
    for (key, row) in (from..end).step_by(ROWS_PER_READ).flat_map(read) {
        if !key.ends_with(&next.to_be_bytes()) {
            return Err(Refusal::StateDamaged);
        }
        let unnamed = entry(&row)?.into_view(next, String::new());
        next += 1;
        last_time_us = unnamed.time_us;
        examined_bytes += row.len();
        if targets_another_entry(&unnamed) {
            bytes += unnamed.content.len();
            entries.push(EntryView { author: reader.name(&unnamed.key)?, ..unnamed });
        }
        let is_full = entries.len() == MAX_PAGE as usize || bytes >= PAGE_BYTES_MAX;
        if is_full || examined_bytes >= EXAMINED_BYTES_MAX {
            break;
        }
    }
    let next = (next < room.record.next_index).then_some(next);
    Ok(ChatAnswer::Updates { entries, next, last_time_us })
}
