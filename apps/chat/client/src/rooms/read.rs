//! Fetches single messages, and the latest messages of a room.

use crate::e2ee::HIDDEN_CONTENT;
use crate::error::Error;
use crate::session::{Reader, unexpected_response};
use outvote_chat_core::view::Timeline;
use outvote_chat_core::{EditTag, EntryView, MAX_PAGE};
use outvote_sdk::protocol::Sequence;

impl Reader {
    /// Fetches the latest `limit` messages before the index `before`, with their edits and
    /// reactions. Also returns the index of the room's next entry, and the block at which the first
    /// page was read.
    pub async fn latest_messages(
        &self,
        room: &str,
        before: Option<u64>,
        limit: u64,
    ) -> Result<(Timeline, u64, Sequence), Error> {
        self.inspect_latest_messages(room, before, limit, |_| {}).await
    }

    /// Like [`Reader::latest_messages`], but also passes each decrypted entry to `inspect`.
    pub(crate) async fn inspect_latest_messages(
        &self,
        room: &str,
        mut before: Option<u64>,
        limit: u64,
        mut inspect: impl FnMut(&EntryView),
    ) -> Result<(Timeline, u64, Sequence), Error> {
        let mut timeline = Timeline::default();
        let mut newest = None;
        let mut found = 0;
        loop {
            let (entries, next_index, sequence) = self.entries(room, (before, None), MAX_PAGE).await?;
            let newest = *newest.get_or_insert((next_index, sequence));
            let first = entries.first().map(|entry| entry.index);
            found += entries.iter().filter(|entry| entry.is_message()).count() as u64;
            entries.iter().for_each(&mut inspect);
            entries.into_iter().for_each(|entry| timeline.take(entry));
            match first {
                Some(first) if first > 0 && found < limit => before = Some(first),
                _ => return Ok((timeline, newest.0, newest.1)),
            }
        }
    }

    /// Fetches and decrypts one entry of a room. Unless the room is public, the queries do not
    /// single out the entry, because that would tell the replicas what a reply or an edit is about.
    pub async fn entry(&self, room: &str, index: u64) -> Result<EntryView, Error> {
        let stored = if self.keyring().is_none_or(|keyring| keyring.is_public(room)) {
            self.stored_entry(room, index).await?
        } else {
            self.stored_among_others(room, index).await?.ok_or_else(|| no_message(index))?
        };
        self.decrypt(room, vec![stored]).await?.pop().ok_or_else(unexpected_response)
    }

    /// Looks for an entry on the latest page, and then in the fixed range that contains it.
    async fn stored_among_others(&self, room: &str, index: u64) -> Result<Option<EntryView>, Error> {
        let find = |page: Vec<EntryView>| page.into_iter().find(|entry| entry.index == index);
        let (latest, ..) = self.stored_entries(room, (None, None), MAX_PAGE).await?;
        if latest.first().is_none_or(|first| first.index <= index) {
            return Ok(find(latest));
        }
        let mut next = index - index % u64::from(MAX_PAGE);
        let end = next.saturating_add(MAX_PAGE.into());
        let mut found = None;
        // Long messages spread the range over several pages, and stopping early would narrow it.
        while next < end {
            let (page, ..) =
                self.stored_entries(room, (Some(end), Some(next.wrapping_sub(1))), MAX_PAGE).await?;
            let Some(last) = page.last().filter(|last| last.index >= next) else { break };
            next = last.index.saturating_add(1);
            found = found.or_else(|| find(page));
        }
        Ok(found)
    }

    /// Fetches one entry of a room without decrypting it.
    pub async fn stored_entry(&self, room: &str, index: u64) -> Result<EntryView, Error> {
        let around = (Some(index.saturating_add(1)), index.checked_sub(1));
        let found = self.stored_entries(room, around, 1).await?.0.pop().filter(|entry| entry.index == index);
        found.ok_or_else(|| no_message(index))
    }

    /// G93: returns the entry whose receipt proves a message's text, as stored and decrypted. That
    /// is the message itself, unless an edit has erased its text, or `None` if that edit is gone.
    pub async fn proving_entry(
        &self,
        room: &str,
        stored: &EntryView,
        decrypted: &EntryView,
    ) -> Result<Option<(EntryView, EntryView)>, Error> {
        let Some(EditTag(index)) = EditTag::of(&stored.notify) else {
            return Ok(Some((stored.clone(), decrypted.clone())));
        };
        let (mut found, ..) = self.stored_entries(room, (None, Some(index.wrapping_sub(1))), 1).await?;
        let edit = found.pop().filter(|edit| edit.index == index && edit.key == stored.key && !edit.hidden);
        let Some(edit) = edit else { return Ok(None) };
        Ok(self.decrypt(room, vec![edit.clone()]).await?.pop().map(|decrypted| (edit, decrypted)))
    }

    /// Fetches an entry and checks that it is a readable message. Replicas do not check this for
    /// replies, edits or reactions.
    pub async fn message(&self, room: &str, index: u64) -> Result<EntryView, Error> {
        let entry = self.entry(room, index).await?;
        if entry.hidden {
            return Err(Error::refused(format!("message {index} was deleted")));
        }
        if entry.content == HIDDEN_CONTENT {
            return Err(Error::invalid_input(format!(
                "entry {index} is not a message that this device can read"
            )));
        }
        if !entry.is_message() {
            return Err(Error::invalid_input(format!(
                "entry {index} is an edit, a reaction or a notice, not a message"
            )));
        }
        Ok(entry)
    }
}

fn no_message(index: u64) -> Error {
    Error::refused(format!("the room has no message {index}"))
}
