//! Finds the edits, reactions and deletion notices of messages, which are called updates.

use crate::error::Error;
use crate::session::{Reader, unexpected_response};
use outvote_chat_core::{ChatAnswer, ChatQuestion, EntryView, MAX_PAGE};
use std::ops::Range;

/// A search for updates that moves forward through a room.
#[derive(Default)]
pub(super) struct UpdateSearch {
    /// The index of the first entry that has not been examined.
    next: u64,
    /// The time of the last entry that has been examined.
    last_time_us: u64,
    is_at_end: bool,
}

impl UpdateSearch {
    /// Leaves out the entries before this index.
    pub(super) fn skip_to(&mut self, index: u64) {
        self.next = self.next.max(index);
    }

    /// G92: returns the next updates whose subjects are among these indices, decrypted. Returns
    /// `None` once all entries up to the time `until_us` have been examined.
    pub(super) async fn next_page(
        &mut self,
        reader: &Reader,
        room: &str,
        subjects: &Range<u64>,
        until_us: u64,
    ) -> Result<Option<Vec<EntryView>>, Error> {
        if self.is_at_end || self.last_time_us > until_us {
            return Ok(None);
        }
        let from = self.next;
        match reader.query(&ChatQuestion::Updates { room: room.into(), from }).await {
            Ok((ChatAnswer::Updates { entries, next, last_time_us }, _))
                if next.is_none_or(|next| next > from) =>
            {
                let updates = reader.decrypt_updates(room, entries, subjects).await?;
                *self = Self { next: next.unwrap_or(from), last_time_us, is_at_end: next.is_none() };
                Ok(Some(updates))
            }
            Ok(_) => Err(unexpected_response()),
            // Rules version 1 has neither updates nor this query.
            Err(error) if error.is_rejection() && reader.has_first_rules().await? => Ok(None),
            Err(error) => Err(error),
        }
    }
}

impl Reader {
    /// Fetches all edits, reactions and deletion notices of a message. The queries tell the
    /// replicas no more about the message than those of [`Reader::entry`].
    pub async fn updates_of(&self, room: &str, index: u64) -> Result<Vec<EntryView>, Error> {
        let page = u64::from(MAX_PAGE);
        let (_, end, _) = self.stored_entries(room, (None, None), 1).await?;
        let latest = end.saturating_sub(page);
        let mut search = UpdateSearch::default();
        search.skip_to(if index >= latest { latest } else { index - index % page });
        let subjects = index..index.saturating_add(1);
        let mut found = Vec::new();
        while let Some(updates) = search.next_page(self, room, &subjects, u64::MAX).await? {
            found.extend(updates.into_iter().filter(|update| update.index > index));
        }
        Ok(found)
    }
}
