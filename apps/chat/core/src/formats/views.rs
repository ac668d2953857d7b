//! The types in query responses, most of which were added in rules version 2.

use super::{Access, ChatOperation, Content, GivenApproval, Role, RoomView};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::blobs::BlobId;
use outvote_sdk::protocol::{Blob, BoundedVec};
use serde::{Serialize, Serializer};

pub(crate) fn hex_key<S: Serializer>(key: &PublicKey, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&key.to_hex())
}

pub(crate) fn hex_keys<S: Serializer>(keys: &[PublicKey], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(keys.iter().map(PublicKey::to_hex))
}

pub(crate) fn hex_bytes<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    let digits = b"0123456789abcdef";
    let pairs =
        bytes.iter().flat_map(|byte| [digits[usize::from(byte >> 4)], digits[usize::from(byte & 15)]]);
    serializer.serialize_str(&pairs.map(char::from).collect::<String>())
}

/// Serialises a value as the hexadecimal form of its canonical encoding. Used for data that only a
/// client's verification code reads.
pub(crate) fn hex_encoded<S: Serializer>(
    value: &impl BorshSerialize,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    hex_bytes(&outvote_sdk::protocol::encode(value), serializer)
}

/// A message as plain text. `chat history` prints this type as JSON.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct MessageView {
    /// The message's index in the room. Indices count from 0 without gaps.
    pub index: u64,
    /// The sequence number of the block that contains the message.
    pub sequence: u64,
    /// The position among that block's results. `sequence` and `position` identify the message's
    /// receipt.
    pub position: u32,
    /// The room's name.
    pub room: String,
    /// The author's name.
    pub author: String,
    /// The author's key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The block's timestamp, in microseconds since the Unix epoch.
    pub time_us: u64,
    /// The message's text, exactly as it was posted.
    pub text: String,
    /// True if the message was edited.
    pub edited: bool,
    /// True if the message was deleted.
    pub deleted: bool,
}

/// An entry of a room: either content that a user posted, or a system notice about a user's action.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct EntryView {
    /// The entry's index in the room. Indices count from 0 without gaps.
    pub index: u64,
    /// The sequence number of the block that contains the entry.
    pub sequence: u64,
    /// The position among that block's results. `sequence` and `position` identify the entry's
    /// receipt.
    pub position: u32,
    /// The author's name.
    pub author: String,
    /// The author's key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The block's timestamp, in microseconds since the Unix epoch.
    pub time_us: u64,
    /// The users whom the entry mentions.
    #[serde(serialize_with = "hex_keys")]
    pub notify: Vec<PublicKey>,
    /// An encoded [`crate::Content`]. For a deleted entry, only the kind byte remains.
    #[serde(serialize_with = "hex_bytes")]
    pub content: Vec<u8>,
    /// True if the entry was deleted.
    pub hidden: bool,
}

impl EntryView {
    /// Returns true if the entry is a standalone message or has an unknown kind. Returns false for
    /// edits, reactions and system notices.
    #[must_use]
    pub fn is_message(&self) -> bool {
        Content::is_standalone(&self.content)
    }

    /// Reconstructs the possible encodings of the operation that posted this entry: `PostContent`,
    /// and for a text also the older `Post`. A reader presents them to obtain the entry's receipt.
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

    /// Reconstructs the `PostBlob` operation that posted this entry, from the response to a
    /// `MessageBlob` query. A reader presents it to obtain the entry's receipt.
    #[must_use]
    pub fn blob_payload(&self, room: &str, id: BlobId, approvals: Vec<GivenApproval>) -> Vec<u8> {
        let notify = BoundedVec::truncated(self.notify.clone());
        let approvals = BoundedVec::truncated(approvals);
        let content = Blob::new(self.content.clone()).unwrap_or_default();
        ChatOperation::PostBlob { room: room.into(), notify, content, id, approvals }.encode()
    }
}

/// A user's public key and name.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct PersonName {
    /// The user's public key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The user's name.
    pub name: String,
}

/// The summary of a room in a user's room list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct RoomSummary {
    /// The room's name. For a direct message room, this is the generated name.
    pub room: String,
    /// Whether the room is public or private.
    pub access: Access,
    /// The other user of a direct message room. For the notebook, it is the caller.
    pub direct: Option<PersonName>,
    /// When the room was created, in microseconds since the Unix epoch.
    pub created_us: u64,
    /// The index that the room's next entry will get.
    pub next_index: u64,
    /// The number of members.
    pub members: u64,
    /// The caller's role, or `None` if the caller is not a member.
    pub role: Option<Role>,
    /// When the caller's mute ends, or 0 if the caller is not muted.
    pub muted_until_us: u64,
    /// When the caller's ban ends, or 0 if the caller is not banned.
    pub banned_until_us: u64,
    /// The room's owners.
    pub owners: Vec<PersonName>,
    /// The room's moderators.
    pub moderators: Vec<PersonName>,
    /// A truncated preview of the latest message.
    pub latest: Option<EntryView>,
    /// The number of unread messages from other users, capped at 100.
    pub unread: u32,
    /// How many of the unread messages mention the caller.
    pub mentions: u32,
}

impl From<RoomView> for RoomSummary {
    /// Builds a summary from basic metadata, for a room that the caller has not joined or for a
    /// chat with rules version 1.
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
            // The lobby has no owner until the first user registers.
            owners: Some(owner).filter(|owner| !owner.name.is_empty()).into_iter().collect(),
            moderators: Vec::new(),
            latest: None,
            unread: 0,
            mentions: 0,
        }
    }
}

/// A member of a room, with their role.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct PersonInRoom {
    /// The member's public key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The member's name.
    pub name: String,
    /// The member's role in the room.
    pub role: Role,
    /// When the member joined, in microseconds since the Unix epoch.
    pub since_us: u64,
    /// When the member's mute ends, or 0 if the member is not muted.
    pub muted_until_us: u64,
}

/// A user who is temporarily banned from a room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct BannedPerson {
    /// The user's public key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The user's name.
    pub name: String,
    /// When the ban ends, in microseconds since the Unix epoch.
    pub until_us: u64,
}
