//! Prepares messages for display, using the chat's `Timeline`.

use super::polls::{ShownItem, poll_json};
use crate::error::CommandError;
use outvote_chat::EntryView;
use outvote_chat::view::{Item, MessageItem, NAME_REACH, People, Timeline, subject_of};
use outvote_chat_client::rooms::RoomNames;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::ops::Deref;

/// A message with its edits and reactions applied. Its JSON keeps all fields that earlier versions
/// of `chat history` printed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct DisplayedMessage {
    room: String,
    edited: bool,
    deleted: bool,
    /// The author's display name. G85: `author` is always the unique name.
    #[serde(skip_serializing_if = "Option::is_none")]
    display_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    poll: Option<Value>,
    #[serde(flatten)]
    message: MessageItem,
}

impl Deref for DisplayedMessage {
    type Target = MessageItem;
    fn deref(&self) -> &MessageItem {
        &self.message
    }
}

impl DisplayedMessage {
    pub(crate) fn of(room: &str, item: Item) -> Option<Self> {
        let Item::Message(message) = item else { return None };
        let edited = message.is_edited;
        let deleted = message.is_deleted;
        Some(Self { room: room.into(), edited, deleted, display_name: None, poll: None, message: *message })
    }

    /// Like `of`, but with a poll's result and the author's display name.
    pub(crate) fn with_details(room: &str, shown: ShownItem, people: &People) -> Option<Self> {
        let message = Self::of(room, shown.item)?;
        let display_name = people.display_name(&message.key).map(String::from);
        Some(Self { display_name, poll: shown.poll.as_ref().map(poll_json), ..message })
    }

    /// The message as JSON, with the title of an encrypted room in place of its id.
    pub(crate) fn to_json(&self, names: &RoomNames) -> Result<Value, CommandError> {
        let mut value = serde_json::to_value(self).map_err(CommandError::failed)?;
        if !is_confirmed(self)
            && let Some(fields) = value.as_object_mut()
        {
            fields.retain(|field, _| !["index", "sequence", "position"].contains(&field.as_str()));
        }
        if replies_to_unconfirmed(self) {
            value["reply"] = Value::Null;
        }
        names.replace_in_json(&mut value);
        Ok(value)
    }
}

/// The remark on a message that waits for the quorum.
pub(crate) const UNCONFIRMED: &str = "(not confirmed yet)";

/// Returns false for a message that is in no block yet, and therefore has no number.
pub(crate) const fn is_confirmed(message: &MessageItem) -> bool {
    message.sequence > 0
}

/// Returns true if a message replies to an unconfirmed one, whose index only gives its order.
pub(super) fn replies_to_unconfirmed(message: &MessageItem) -> bool {
    !is_confirmed(message) && message.reply.is_some_and(|index| index.abs_diff(message.index) <= NAME_REACH)
}

/// Returns the items of entries that nothing else refers to, such as unconfirmed ones.
pub(crate) fn items_of(entries: Vec<EntryView>) -> Vec<Item> {
    changed_items(&mut Timeline::default(), entries)
}

/// Adds new entries to the timeline, and returns the items that they created or changed.
pub(crate) fn changed_items(timeline: &mut Timeline, entries: Vec<EntryView>) -> Vec<Item> {
    let about = |entry: &EntryView| subject_of(entry).unwrap_or(entry.index);
    let changed: BTreeSet<u64> = entries.iter().map(about).collect();
    entries.into_iter().for_each(|entry| timeline.take(entry));
    changed.into_iter().filter_map(|index| timeline.item(index)).collect()
}

/// Returns the latest `limit` messages of a timeline, with the membership changes since the first
/// of them.
pub(crate) fn latest_items(timeline: &Timeline, limit: u64) -> Vec<Item> {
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
pub(crate) fn shown_messages(timeline: &Timeline, room: &str, limit: u64) -> Vec<DisplayedMessage> {
    let mut messages: Vec<DisplayedMessage> =
        timeline.items().filter_map(|item| DisplayedMessage::of(room, item)).collect();
    let surplus = messages.len().saturating_sub(usize::try_from(limit).unwrap_or(usize::MAX));
    messages.split_off(surplus)
}
