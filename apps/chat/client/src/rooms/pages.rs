//! Reads a long range of a room one page at a time, so that memory does not grow with the number
//! of messages.
//!
//! An edit or a reaction can come any time after its message. A first pass therefore collects those
//! entries, and a second pass applies them to each page of messages. A text that follows a later
//! entry (U17) moves to that entry's page.

use super::updates::UpdateSearch;
use crate::error::Error;
use crate::session::Reader;
use outvote_chat_core::view::{
    EDITABLE_US, Item, NAME_REACH, Stamp, Timeline, subject_of, targets_another_entry,
};
use outvote_chat_core::{EntryView, MAX_PAGE};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{decode, encode};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

/// The pages of a room, oldest first.
pub struct Pages<'r> {
    reader: &'r Reader,
    room: &'r str,
    /// The index of the next entry to return.
    next: u64,
    /// The index after the last entry to return.
    end: u64,
    /// The pages from `next` on that were fetched already, stored and decrypted.
    ahead: VecDeque<(Vec<EntryView>, Vec<EntryView>)>,
    /// The last decrypted entries before `next`, which a reply may quote by their IDs.
    behind: Vec<EntryView>,
    /// The texts before `next` that belong on a later page, by index: stored, decrypted and shown.
    held: BTreeMap<u64, (EntryView, EntryView, Item)>,
    /// Edits, reactions and deletions by the index of their subject and their own. They are kept
    /// encoded, which takes a fraction of the memory.
    updates: BTreeMap<(u64, u64), Box<[u8]>>,
    search: UpdateSearch,
    /// The names of all authors on the pages that [`Pages::latest`] has prepared.
    pub authors: BTreeMap<PublicKey, String>,
}

/// One page of a room.
#[non_exhaustive]
pub struct Page {
    /// The entries as the replicas store them, in order of index.
    pub stored: Vec<EntryView>,
    /// The same entries, decrypted.
    pub entries: Vec<EntryView>,
    /// The messages and membership changes among them, with edits and reactions applied, in the
    /// order of the conversation.
    pub items: Vec<Item>,
}

impl<'r> Pages<'r> {
    /// Prepares to read the parts of a room that are passed to [`Pages::select`].
    #[must_use]
    pub fn new(reader: &'r Reader, room: &'r str) -> Self {
        Self {
            reader,
            room,
            next: 0,
            end: 0,
            ahead: VecDeque::new(),
            behind: Vec::new(),
            held: BTreeMap::new(),
            updates: BTreeMap::new(),
            search: UpdateSearch::default(),
            authors: BTreeMap::new(),
        }
    }

    /// Prepares to read the latest `limit` messages before the index `before`.
    pub async fn latest(
        reader: &'r Reader,
        room: &'r str,
        before: Option<u64>,
        limit: u64,
    ) -> Result<Self, Error> {
        let (newest, ..) = reader.stored_entries(room, (before, None), MAX_PAGE).await?;
        let end = newest.last().map_or(0, |last| last.index + 1);
        let mut pages = Self { end, ..Self::new(reader, room) };
        if limit >= end && newest.first().is_some_and(|first| first.index > 0) {
            pages.scan_all().await?;
        } else {
            pages.scan_backwards(newest, limit).await?;
        }
        if before.is_some() && end > 0 {
            let first = pages.ahead.front().and_then(|(stored, _)| stored.first());
            let subjects = first.map_or(0, |first| first.index)..end;
            // A reaction can come at any time, so the whole rest of the room is searched.
            pages.scan_updates(end, subjects, u64::MAX).await?;
        }
        Ok(pages)
    }

    /// Fetches the entries with these indices, which [`Pages::next`] then returns. Select ranges in
    /// ascending order, and read each to its end. The room is then searched for edits only once.
    /// Reactions that came after the time for edits may be missing, unless a message is deleted.
    pub async fn select(&mut self, range: Range<u64>) -> Result<(), Error> {
        self.next = range.start;
        self.end = range.end;
        self.fetch_through(range.end).await?;
        let last = self.ahead.back().and_then(|(stored, _)| stored.last());
        let Some(last_time_us) = last.map(|last| last.time_us) else { return Ok(()) };
        // G95: the record of a deletion can come at any time.
        let has_deleted = self
            .ahead
            .iter()
            .flat_map(|(_, entries)| entries)
            .any(|entry| entry.hidden && entry.is_message());
        let until_us = if has_deleted { u64::MAX } else { last_time_us.saturating_add(EDITABLE_US) };
        self.scan_updates(range.start, range.start..u64::MAX, until_us).await
    }

    /// Collects the edits and reactions of `subjects` from the index `from` to the time `until_us`.
    async fn scan_updates(&mut self, from: u64, subjects: Range<u64>, until_us: u64) -> Result<(), Error> {
        self.search.skip_to(from);
        while let Some(updates) = self.search.next_page(self.reader, self.room, &subjects, until_us).await? {
            self.collect(&updates);
        }
        Ok(())
    }

    /// The first pass over a whole room. Nothing has to be counted, so few messages are decrypted.
    async fn scan_all(&mut self) -> Result<(), Error> {
        let mut next = 0;
        let mut seen = BTreeSet::new();
        loop {
            let mut stored = self.fetch(next).await?;
            let Some(last) = stored.last() else { return Ok(()) };
            next = last.index + 1;
            stored.retain(|entry| targets_another_entry(entry) || seen.insert(entry.key));
            let entries = self.reader.decrypt(self.room, stored).await?;
            self.collect(&entries);
        }
    }

    /// The first pass from the newest page back to the one with the first message that is wanted.
    async fn scan_backwards(&mut self, mut stored: Vec<EntryView>, mut wanted: u64) -> Result<(), Error> {
        loop {
            let mut entries = self.reader.decrypt(self.room, stored.clone()).await?;
            let is_wanted = |entry: &&EntryView| {
                let is_within = wanted > 0;
                wanted -= u64::from(is_within && entry.is_message());
                is_within
            };
            let surplus = entries.len() - entries.iter().rev().take_while(is_wanted).count();
            stored.drain(..surplus);
            entries.drain(..surplus);
            self.collect(&entries);
            let first = stored.first().map(|entry| entry.index);
            if wanted == 0 || first.is_none_or(|first| first == 0) {
                self.ahead.push_back((stored, entries));
                return Ok(());
            }
            stored = self.reader.stored_entries(self.room, (first, None), MAX_PAGE).await?.0;
        }
    }

    fn collect(&mut self, entries: &[EntryView]) {
        for entry in entries {
            match subject_of(entry) {
                Some(subject) => drop(self.updates.insert((subject, entry.index), encode(entry).into())),
                None if entry.is_message() => drop(self.authors.insert(entry.key, entry.author.clone())),
                None => {}
            }
        }
    }

    /// Fetches one page of stored entries, starting at index `from`.
    async fn fetch(&self, from: u64) -> Result<Vec<EntryView>, Error> {
        if from >= self.end {
            return Ok(Vec::new());
        }
        // `u64::MAX` stands for the position before the first entry.
        let range = (Some(self.end), Some(from.wrapping_sub(1)));
        Ok(self.reader.stored_entries(self.room, range, MAX_PAGE).await?.0)
    }

    /// Fetches pages until `ahead` has the entry at this index, or the last one.
    async fn fetch_through(&mut self, index: u64) -> Result<(), Error> {
        loop {
            let last = self.ahead.back().and_then(|(stored, _)| stored.last());
            let from = last.map_or(self.next, |last| last.index + 1);
            let stored = if from > index { Vec::new() } else { self.fetch(from).await? };
            if stored.is_empty() {
                return Ok(());
            }
            self.ahead.push_back((stored.clone(), self.reader.decrypt(self.room, stored).await?));
        }
    }

    /// Returns the next page, or `None` after the last.
    pub async fn next(&mut self) -> Result<Option<Page>, Error> {
        if self.ahead.is_empty() {
            self.fetch_through(self.next).await?;
        }
        let Some((_, entries)) = self.ahead.front() else { return Ok(None) };
        let Some(first) = entries.first() else { return Ok(None) };
        let Some(last) = entries.last() else { return Ok(None) };
        let own = first.index..last.index + 1;
        let has_names = !self.held.is_empty() || entries.iter().any(names_another);
        if has_names {
            self.fetch_through(last.index.saturating_add(NAME_REACH)).await?;
        }
        let (stored, entries) = self.ahead.pop_front().unwrap_or_default();
        self.next = own.end;
        let timeline = self.timeline(&entries, has_names);
        self.behind.extend(entries.iter().cloned());
        self.behind.retain(|entry| entry.index.saturating_add(NAME_REACH) >= own.end);

        let mut page = Page { stored, entries, items: Vec::new() };
        let mut is_later = false;
        for item in timeline.items() {
            let index = item.index();
            is_later |= index >= own.end;
            if !is_later && own.contains(&index) {
                page.items.push(item);
            } else if !is_later && let Some((stored, entry, item)) = self.held.remove(&index) {
                let at = page.entries.partition_point(|other| other.index < index);
                page.stored.insert(at, stored);
                page.entries.insert(at, entry);
                page.items.push(item);
            } else if own.contains(&index)
                && let Ok(at) = page.entries.binary_search_by_key(&index, |entry| entry.index)
            {
                self.held.insert(index, (page.stored.remove(at), page.entries.remove(at), item));
            }
        }
        Ok(Some(page))
    }

    /// Returns the timeline of a page. If it `has_names`, that includes all texts within reach.
    fn timeline(&self, page: &[EntryView], has_names: bool) -> Timeline {
        let held = self.held.values().map(|(_, entry, _)| entry);
        let around = held.chain(&self.behind).chain(self.ahead.iter().flat_map(|(_, entries)| entries));
        let mut timeline = Timeline::default();
        for entry in page.iter().chain(around.filter(|_| has_names)) {
            let updates = self.updates.range((entry.index, 0)..=(entry.index, u64::MAX));
            updates.filter_map(|(_, bytes)| decode(bytes).ok()).for_each(|update| timeline.take(update));
            timeline.take(entry.clone());
        }
        timeline
    }
}

fn names_another(entry: &EntryView) -> bool {
    Stamp::read(&entry.content).is_some_and(|stamp| !stamp.after.is_empty() || stamp.quoted.is_some())
}
