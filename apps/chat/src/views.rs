//! What clients are shown since the second rules.

use crate::answer::RoomView;
use crate::content::Content;
use crate::operation::{Access, ChatOperation, Role};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Blob, BoundedVec, PublicKey};
use serde::{Serialize, Serializer};

pub(crate) fn hex_key<S: Serializer>(key: &PublicKey, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&key.to_hex())
}

fn hex_keys<S: Serializer>(keys: &[PublicKey], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(keys.iter().map(PublicKey::to_hex))
}

pub(crate) fn hex_bytes<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    let digits = b"0123456789abcdef";
    let pairs =
        bytes.iter().flat_map(|byte| [digits[usize::from(byte >> 4)], digits[usize::from(byte & 15)]]);
    serializer.serialize_str(&pairs.map(char::from).collect::<String>())
}

/// What only a client's checks read: in JSON it is its canonical bytes.
pub(crate) fn hex_encoded<S: Serializer>(
    value: &impl BorshSerialize,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    hex_bytes(&outvote_types::encode(value), serializer)
}

/// A message as it is shown. Its JSON is the one of `chat history`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct MessageView {
    /// Its place in the room, from 0 without gaps.
    pub index: u64,
    /// The block that holds it.
    pub sequence: u64,
    /// Its place among that block's results: with `sequence`, what its receipt is asked by.
    pub position: u32,
    /// The room.
    pub room: String,
    /// The author's name.
    pub author: String,
    /// The author's key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The agreed time, microseconds since the Unix epoch.
    pub time_us: u64,
    /// What was said, byte for byte.
    pub text: String,
    /// Whether the text is not the first one.
    pub edited: bool,
    /// Whether the text was taken away.
    pub deleted: bool,
}

/// An entry of a room: what somebody said, or a replica's note of what somebody did.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct EntryView {
    /// Its place in the room, from 0 without gaps.
    pub index: u64,
    /// The block that holds it.
    pub sequence: u64,
    /// Its place among that block's results: with `sequence`, what its receipt is asked by.
    pub position: u32,
    /// The author's name.
    pub author: String,
    /// The author's key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The agreed time, microseconds since the Unix epoch.
    pub time_us: u64,
    /// Who was to hear of it.
    #[serde(serialize_with = "hex_keys")]
    pub notify: Vec<PublicKey>,
    /// See [`crate::Content`]. Of what was hidden its kind alone.
    #[serde(serialize_with = "hex_bytes")]
    pub content: Vec<u8>,
    /// Whether it was taken away.
    pub hidden: bool,
}

impl EntryView {
    /// Whether it is a message of its own, or something that takes a newer program: not an edit, a
    /// reaction or a replica's note.
    #[must_use]
    pub fn is_message(&self) -> bool {
        Content::is_said(&self.content)
    }

    /// What the operation may say that posted it in this room: programs of two ages may have done
    /// so. A reader who was shown the entry may have its receipt by it.
    #[must_use]
    pub fn payloads(&self, room: &str) -> Vec<Vec<u8>> {
        let text = match Content::read(&self.content) {
            Some(Content::Text { text, .. }) => Some(ChatOperation::Post { room: room.into(), text }),
            _ => None,
        };
        let notify = BoundedVec::truncated(self.notify.clone());
        let content = Blob::new(self.content.clone()).unwrap_or_default();
        let posted = ChatOperation::PostContent { room: room.into(), notify, content };
        std::iter::once(posted).chain(text).map(|operation| operation.encode()).collect()
    }
}

/// Somebody's key and name.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct PersonName {
    /// The key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The name.
    pub name: String,
}

/// A room as its reader finds it in a list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct RoomSummary {
    /// Its name; of a direct room, what it is asked by.
    pub room: String,
    /// For whom it is.
    pub access: Access,
    /// The other one of a direct room; oneself for the notebook.
    pub direct: Option<PersonName>,
    /// When it was opened, microseconds since the Unix epoch.
    pub created_us: u64,
    /// The index that its next entry will get.
    pub next_index: u64,
    /// The number of members.
    pub members: u64,
    /// What the reader may do there; nothing if they are not in it.
    pub role: Option<Role>,
    /// Until when the reader may not write, if that lies ahead.
    pub muted_until_us: u64,
    /// Until when the reader may not be there, if that lies ahead.
    pub banned_until_us: u64,
    /// Who has the last word.
    pub owners: Vec<PersonName>,
    /// Who helps them.
    pub moderators: Vec<PersonName>,
    /// The latest message, shortened.
    pub latest: Option<EntryView>,
    /// Messages by others that were not read: a hundred stand for more.
    pub unread: u32,
    /// How many of them name the reader.
    pub mentions: u32,
}

impl From<RoomView> for RoomSummary {
    /// A room that its reader is not in, or of which the first rules told.
    fn from(view: RoomView) -> Self {
        let owner = PersonName { key: view.owner, name: view.owner_name };
        Self {
            room: view.room,
            access: view.access,
            direct: None,
            created_us: view.created_us,
            next_index: view.next_index,
            members: view.members,
            role: None,
            muted_until_us: 0,
            banned_until_us: 0,
            // No person was there yet.
            owners: Some(owner).filter(|owner| !owner.name.is_empty()).into_iter().collect(),
            moderators: Vec::new(),
            latest: None,
            unread: 0,
            mentions: 0,
        }
    }
}

/// Somebody in a room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct PersonInRoom {
    /// The key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The name.
    pub name: String,
    /// What they may do.
    pub role: Role,
    /// Since when, microseconds since the Unix epoch.
    pub since_us: u64,
    /// Until when they may not write; 0 if they may.
    pub muted_until_us: u64,
}

/// Somebody who may not be in a room for a time.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct BannedPerson {
    /// The key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The name.
    pub name: String,
    /// Until when, microseconds since the Unix epoch.
    pub until_us: u64,
}
