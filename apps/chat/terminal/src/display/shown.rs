//! Fetches messages and prepares them for display, using the chat's `Timeline`.

use crate::answers::misfit;
use crate::reader::Reader;
use crate::sealing::{NOTHING, Names};
use crate::transcript::Transcript;
use outvote_chat::view::{Item, MessageItem, Timeline, subject_of};
use outvote_chat::{EntryView, MAX_PAGE};
use outvote_command::failure::Failure;
use outvote_types::Sequence;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::ops::Deref;

/// A message with its edits and reactions applied. Its JSON keeps all fields that earlier versions
/// of `chat history` printed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Shown {
    room: String,
    edited: bool,
    deleted: bool,
    #[serde(flatten)]
    message: MessageItem,
}

impl Deref for Shown {
    type Target = MessageItem;
    fn deref(&self) -> &MessageItem {
        &self.message
    }
}

impl Shown {
    pub(super) fn of(room: &str, item: Item) -> Option<Self> {
        let Item::Message(message) = item else { return None };
        let (edited, deleted) = (message.is_edited, message.is_deleted);
        Some(Self { room: room.into(), edited, deleted, message: *message })
    }

    /// The message as JSON, with the title of an encrypted room in place of its id.
    pub(super) fn to_json(&self, names: &Names) -> Result<Value, Failure> {
        let mut value = serde_json::to_value(self).map_err(Failure::failed)?;
        names.in_json(&mut value);
        Ok(value)
    }
}

/// Formats messages as a transcript.
pub(super) fn in_words(messages: &[Shown]) -> String {
    let mut transcript = Transcript::default();
    messages.iter().map(|message| transcript.tell_message(message)).collect::<Vec<_>>().join("\n")
}

/// Fetches the latest `limit` messages before the index `before`, with their edits and reactions.
/// Also returns the index of the room's next entry, and the block at which the first page was read.
pub(super) async fn latest(
    reader: &Reader,
    room: &str,
    mut before: Option<u64>,
    limit: u64,
) -> Result<(Timeline, u64, Sequence), Failure> {
    let (mut timeline, mut newest, mut found) = (Timeline::default(), None, 0);
    loop {
        let (entries, next_index, sequence) = reader.entries(room, (before, None), MAX_PAGE).await?;
        let newest = *newest.get_or_insert((next_index, sequence));
        let first = entries.first().map(|entry| entry.index);
        found += entries.iter().filter(|entry| entry.is_message()).count() as u64;
        entries.into_iter().for_each(|entry| timeline.take(entry));
        match first {
            Some(first) if first > 0 && found < limit => before = Some(first),
            _ => return Ok((timeline, newest.0, newest.1)),
        }
    }
}

/// Fetches and decrypts one entry of a room.
pub(super) async fn entry(reader: &Reader, room: &str, index: u64) -> Result<EntryView, Failure> {
    let stored = stored_entry(reader, room, index).await?;
    reader.open(room, vec![stored]).await?.pop().ok_or_else(misfit)
}

/// Fetches one entry of a room without decrypting it.
pub(super) async fn stored_entry(reader: &Reader, room: &str, index: u64) -> Result<EntryView, Failure> {
    let around = (Some(index.saturating_add(1)), index.checked_sub(1));
    let found = reader.stored_entries(room, around, 1).await?.0.pop().filter(|entry| entry.index == index);
    found.ok_or_else(|| Failure::rejected(format!("the room has no message {index}")))
}

/// Fetches an entry and checks that it is a readable message. Replicas do not check this for
/// replies, edits or reactions.
pub(super) async fn message(reader: &Reader, room: &str, index: u64) -> Result<EntryView, Failure> {
    let entry = entry(reader, room, index).await?;
    if entry.hidden {
        return Err(Failure::rejected(format!("message {index} was deleted")));
    }
    if entry.content == NOTHING {
        return Err(Failure::usage(format!("{index} is no message that can be read here")));
    }
    if !entry.is_message() {
        return Err(Failure::usage(format!("{index} is no message, but something about one")));
    }
    Ok(entry)
}

/// Adds new entries to the timeline, and returns the items that they created or changed.
pub(super) fn changed(timeline: &mut Timeline, entries: Vec<EntryView>) -> Vec<Item> {
    let about = |entry: &EntryView| subject_of(entry).unwrap_or(entry.index);
    let changed: BTreeSet<u64> = entries.iter().map(about).collect();
    entries.into_iter().for_each(|entry| timeline.take(entry));
    changed.into_iter().filter_map(|index| timeline.item(index)).collect()
}

/// Returns the latest `limit` messages of a timeline, with the membership changes since the first
/// of them.
pub(super) fn lines(timeline: &Timeline, limit: u64) -> Vec<Item> {
    let mut left = limit;
    let is_wanted = |item: &Item| {
        let is_within = left > 0;
        left -= u64::from(is_within && matches!(item, Item::Message(_)));
        is_within
    };
    let mut lines: Vec<Item> = timeline.items().rev().take_while(is_wanted).collect();
    lines.reverse();
    lines
}

/// Returns the latest `limit` messages of a timeline, oldest first.
pub(super) fn messages(timeline: &Timeline, room: &str, limit: u64) -> Vec<Shown> {
    let mut messages: Vec<Shown> = timeline.items().filter_map(|item| Shown::of(room, item)).collect();
    let surplus = messages.len().saturating_sub(usize::try_from(limit).unwrap_or(usize::MAX));
    messages.split_off(surplus)
}
