//! One messaging application, written with the typed layer and again on bytes.
//!
//! A post reads and increments its room's counter, and stores its author and text. Both versions
//! make the same reads and writes. The version on bytes uses fixed layouts and never copies a
//! command, so the comparison includes the whole cost of serde and of typed tables.

use outvote::prelude::*;
use outvote::{Answer, Application};

/// The length of each post's text.
pub(super) const TEXT_BYTES: usize = 100;
const ROOMS: usize = 256;
/// Each room keeps only this many messages, so that the state has the same size in every round.
const MESSAGES_PER_ROOM: u64 = 64;

const COUNTS: Table<String, u64> = Table::new("counts");
const MESSAGES: Table<(String, u64), (PublicKey, String)> = Table::new("messages");

#[derive(Serialize, Deserialize)]
pub(super) struct Post {
    room: String,
    text: String,
}

impl Post {
    pub(super) fn numbered(number: usize) -> Self {
        let mut text = "x".repeat(TEXT_BYTES);
        let digits = number.to_string();
        text.replace_range(..digits.len(), &digits);
        Self { room: format!("room-{:03}", number % ROOMS), text }
    }

    /// Encodes the post for `BytesChat`, with a zero byte between the room and the text.
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        [self.room.as_bytes(), &[0], self.text.as_bytes()].concat()
    }
}

/// Decodes a counter or a result of `BytesChat`.
pub(super) fn decode_index(bytes: &[u8]) -> Option<u64> {
    bytes.try_into().ok().map(u64::from_le_bytes)
}

pub(super) struct TypedChat;

impl StateMachine for TypedChat {
    const PRIVATE: bool = false;

    type Command = Post;
    type Output = u64;
    type Query = String;
    type Response = u64;
    type Error = ();

    fn apply(&self, context: &Context, post: Post, state: &mut StateWriter<'_>) -> Result<u64, Self::Error> {
        let index = COUNTS.get(state, &post.room).unwrap_or(0);
        COUNTS.insert(state, &post.room, &(index + 1));
        MESSAGES.insert(state, &(post.room, index % MESSAGES_PER_ROOM), &(context.author, post.text));
        Ok(index)
    }

    fn query(&self, room: String, state: &StateReader<'_>) -> Result<u64, Self::Error> {
        Ok(COUNTS.get(state, &room).unwrap_or(0))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(COUNTS).add(MESSAGES);
    }
}

pub(super) struct BytesChat;

impl Application for BytesChat {
    fn apply(&self, context: &Context, command: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let mut parts = command.splitn(2, |byte| *byte == 0);
        let (Some(room), Some(text)) = (parts.next(), parts.next()) else {
            return Answer::refused("malformed", "a post needs a room and a text");
        };
        let counter = [b"counts/", room].concat();
        let index = state.get(&counter).and_then(|bytes| decode_index(&bytes)).unwrap_or(0);
        state.put(&counter, &(index + 1).to_le_bytes());
        let key = [b"messages/", room, &[0], &(index % MESSAGES_PER_ROOM).to_be_bytes()].concat();
        state.put(&key, &[&context.author.0, text].concat());
        Answer::done(index.to_le_bytes().to_vec())
    }

    fn query(&self, room: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(&[b"counts/", room].concat()).unwrap_or_else(|| vec![0; 8]))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}
