//! Paginated queries for a room's messages as plain text, starting from any index.

use super::Result;
use crate::formats::{ChatAnswer, MessageView, Refusal};
use crate::state::Records;
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::Sequence;
use std::collections::BTreeMap;

/// The maximum bytes of message text per page, which keeps a response far below the protocol's size
/// limit.
pub(super) const PAGE_BYTES_MAX: usize = 512 * 1024;

/// The range of message indices that a query requests.
pub(super) struct Window {
    pub(super) before: Option<u64>,
    pub(super) after: Option<u64>,
    pub(super) limit: u32,
}

impl Window {
    /// Returns the requested indices, ascending from `after` if it is given, and otherwise
    /// descending from `before`.
    pub(super) fn indices(&self, next_index: u64) -> Box<dyn Iterator<Item = u64>> {
        let end = self.before.unwrap_or(u64::MAX).min(next_index);
        let limit = self.limit as usize;
        match self.after {
            // `u64::MAX` means "before the first message", and wraps around to 0.
            Some(after) => Box::new((after.wrapping_add(1)..end).take(limit)),
            None => Box::new((0..end).rev().take(limit)),
        }
    }
}

pub(super) fn page(name: String, window: Window, reader: Option<PublicKey>, state: Records<'_>) -> Result {
    let room = state.room(&name)?;
    state.check_access(&name, &room, reader.as_ref())?;
    let mut page = Page { name, state, names: BTreeMap::new(), messages: Vec::new(), bytes: 0 };
    page.take(window.indices(room.next_index))?;
    if window.after.is_none() {
        page.messages.reverse();
    }
    Ok(ChatAnswer::History { messages: page.messages, next_index: room.next_index })
}

pub(super) fn head(name: String, state: Records<'_>) -> Result {
    let room = state.room(&name)?;
    Ok(ChatAnswer::Head { room: name, next_index: room.next_index })
}

pub(super) fn index_at(name: String, sequence: Sequence, state: Records<'_>) -> Result {
    let room = state.room(&name)?;
    // Block numbers never decrease within a room, so a binary search finds the first message in or
    // after the given block.
    let mut low = 0;
    let mut high = room.next_index;
    while low < high {
        let middle = low + (high - low) / 2;
        if state.message(&name, middle)?.sequence < sequence {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    Ok(ChatAnswer::Head { room: name, next_index: low })
}

struct Page<'a> {
    name: String,
    state: Records<'a>,
    names: BTreeMap<PublicKey, String>,
    messages: Vec<MessageView>,
    bytes: usize,
}

impl Page<'_> {
    /// Adds messages until the page is full. The first message is always included.
    fn take(&mut self, indices: impl Iterator<Item = u64>) -> std::result::Result<(), Refusal> {
        for index in indices {
            let message = self.state.message(&self.name, index)?;
            self.bytes += message.text.len();
            if self.bytes > PAGE_BYTES_MAX && !self.messages.is_empty() {
                break;
            }
            let author = match self.names.get(&message.author) {
                Some(name) => name.clone(),
                None => {
                    let name = self.state.name_of(&message.author)?;
                    self.names.insert(message.author, name.clone());
                    name
                }
            };
            self.messages.push(MessageView {
                index,
                sequence: message.sequence.0,
                position: message.position,
                room: self.name.clone(),
                author,
                key: message.author,
                time_us: message.time.0,
                text: message.text,
                edited: message.edited,
                deleted: message.deleted,
            });
        }
        Ok(())
    }
}
