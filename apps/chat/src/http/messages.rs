//! The JSON form of messages in the HTTP API. It has the fields from rules version 1, plus those
//! that version 2 added.

use super::authorization::LocalReader;
use super::error::{stopping, unexpected};
use outvote::NodeHandle;
use outvote::replica::ApiError;
use outvote::unstable::local::read_state;
use outvote_chat_core::view::{Item, Timeline};
use outvote_chat_core::{ChatAnswer, ChatQuestion, Content, EntryView, MessageView, Nick, edited_entries};
use outvote_operator::unstable::web::schema::{count, flag, hexadecimal, list, maybe, object, text};
use outvote_sdk::PublicKey;
use serde::Serialize;
use serde_json::Value;

/// A message as the HTTP API returns it, with both its plain text and its raw content.
#[derive(Debug, Serialize)]
pub(crate) struct ShownMessage {
    pub(crate) index: u64,
    sequence: u64,
    position: u32,
    room: String,
    author: String,
    key: String,
    /// For an imported message, the original sender's nickname.
    nick: Option<Nick>,
    time_us: u64,
    /// The content rendered as plain text, for clients that do not decode `content`.
    text: String,
    edited: bool,
    deleted: bool,
    /// The encoded [`Content`] in hexadecimal, as it was posted.
    content: String,
    notify: Vec<String>,
    hidden: bool,
}

pub(super) fn schema() -> Value {
    object(&[
        ("index", count()),
        ("sequence", count()),
        ("position", count()),
        ("room", text()),
        ("author", text()),
        ("key", hexadecimal()),
        ("nick", maybe(text())),
        ("time_us", count()),
        ("text", text()),
        ("edited", flag()),
        ("deleted", flag()),
        ("content", hexadecimal()),
        ("notify", list(hexadecimal())),
        ("hidden", flag()),
    ])
}

impl ShownMessage {
    /// Returns true for a system notice, whose kind byte is 0x80 or above.
    pub(crate) fn is_note(&self) -> bool {
        self.content.as_bytes().first().is_some_and(|digit| *digit >= b'8')
    }

    fn of_entry(room: &str, entry: EntryView) -> Self {
        let text = if entry.hidden { String::new() } else { Content::as_text(&entry.content) };
        Self {
            index: entry.index,
            sequence: entry.sequence,
            position: entry.position,
            room: room.into(),
            author: entry.author,
            key: entry.key.to_hex(),
            nick: Nick::read(&entry.content),
            time_us: entry.time_us,
            text,
            edited: false,
            deleted: entry.hidden,
            content: hex::encode(&entry.content),
            notify: entry.notify.iter().map(PublicKey::to_hex).collect(),
            hidden: entry.hidden,
        }
    }

    fn of_message(message: MessageView) -> Self {
        let content = Content::text(&message.text).encode();
        Self {
            index: message.index,
            sequence: message.sequence,
            position: message.position,
            room: message.room,
            author: message.author,
            key: message.key.to_hex(),
            nick: None,
            time_us: message.time_us,
            text: message.text,
            edited: message.edited,
            deleted: message.deleted,
            content: hex::encode(&content),
            notify: Vec::new(),
            hidden: message.deleted,
        }
    }
}

/// Fetches a page of a public room's messages, and the index of the room's next message. `before`
/// and `after` work as in [`ChatQuestion::History`].
pub(crate) async fn page(
    local_reader: &LocalReader,
    room: &str,
    before: Option<u64>,
    after: Option<u64>,
    limit: u32,
    reader: Option<PublicKey>,
) -> Result<(Vec<ShownMessage>, u64), ApiError> {
    let query = ChatQuestion::Entries { room: room.into(), before, after, limit };
    match local_reader.ask(&query).await {
        Ok(ChatAnswer::Entries { entries, next_index }) => {
            let shown = entries.into_iter().map(|entry| ShownMessage::of_entry(room, entry));
            return Ok((shown.collect(), next_index));
        }
        Ok(_) => return Err(unexpected()),
        // Rules version 1 rejects the `Entries` query as unknown, so fall back to `History`.
        Err(error) if error.code() == "bad-operation" => {}
        Err(error) => return Err(error),
    }
    let query = ChatQuestion::History { room: room.into(), before, after, limit, reader };
    match local_reader.ask(&query).await? {
        ChatAnswer::History { messages, next_index } => {
            Ok((messages.into_iter().map(ShownMessage::of_message).collect(), next_index))
        }
        _ => Err(unexpected()),
    }
}

/// G16: gives each edited message on a page its current text, also if the edit is on a later page.
pub(crate) async fn with_edits(
    handle: &NodeHandle,
    mut messages: Vec<ShownMessage>,
) -> Result<Vec<ShownMessage>, ApiError> {
    let edited = read_state(handle, move |state| {
        for message in &mut messages {
            let mut timeline = Timeline::default();
            edited_entries(&message.room, message.index, state)
                .into_iter()
                .for_each(|entry| timeline.take(entry));
            if let Some(Item::Message(current)) = timeline.item(message.index)
                && current.is_edited
                && !message.deleted
            {
                message.text = current.text_with_file_name();
                message.edited = true;
            }
        }
        messages
    });
    edited.await.ok_or_else(stopping)
}
