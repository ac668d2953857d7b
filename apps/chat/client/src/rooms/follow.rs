//! Delivers a room's new entries as they are committed.

use crate::error::Error;
use crate::session::{Reader, WatchedQuery};
use outvote_chat_core::{ChatAnswer, ChatQuestion, EntryView, MAX_PAGE};
use std::time::Duration;
use tokio::time::sleep;

/// The interval between queries after a failure, and while too few replicas run for a watch.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The entries of one room from an index on. The watched query is the next page itself, so an entry
/// arrives one round trip after a replica has reported it.
#[doc(hidden)]
pub struct NewEntries {
    reader: Reader,
    room: String,
    /// The index of the first entry that has not been returned.
    next: u64,
    watch: WatchedQuery,
    /// The pause before an ordinary query, if the next call must not wait for the watch.
    query_after: Option<Duration>,
}

impl NewEntries {
    /// Starts at the entry with the index `next`.
    pub fn new(reader: &Reader, room: &str, next: u64) -> Self {
        let watch = WatchedQuery::new(reader, page_from(room, next), POLL_INTERVAL);
        Self { reader: reader.clone(), room: room.into(), next, watch, query_after: None }
    }

    /// Waits for news, and returns the new entries in order, decrypted. There may be none, as when
    /// the replicas are back after an error. This method is not cancel safe.
    pub async fn next(&mut self) -> Result<Vec<EntryView>, Error> {
        let entries = self.fetch().await;
        match &entries {
            Ok(entries) => {
                if let Some(last) = entries.last() {
                    self.next = last.index.saturating_add(1);
                    self.watch.replace(page_from(&self.room, self.next));
                }
            }
            // The watch reports when the user gets access.
            Err(error) if error.is_rejection() => {}
            Err(_) => self.query_after = Some(POLL_INTERVAL),
        }
        entries
    }

    async fn fetch(&mut self) -> Result<Vec<EntryView>, Error> {
        let watched = match self.query_after.take() {
            Some(pause) => {
                sleep(pause).await;
                None
            }
            None => self.watch.next().await,
        };
        if let Some(ChatAnswer::Entries { entries, .. }) = watched {
            return self.reader.decrypt(&self.room, entries).await;
        }
        let after = Some(self.next.wrapping_sub(1));
        let (entries, ..) = self.reader.entries(&self.room, (None, after), MAX_PAGE).await?;
        // More pages may follow.
        self.query_after = (!entries.is_empty()).then_some(Duration::ZERO);
        Ok(entries)
    }
}

fn page_from(room: &str, next: u64) -> ChatQuestion {
    // `u64::MAX` stands for the position before the first entry.
    ChatQuestion::Entries {
        room: room.into(),
        before: None,
        after: Some(next.wrapping_sub(1)),
        limit: MAX_PAGE,
    }
}
