//! What people are told.

use crate::devices::{OfferView, OwnDevices, PersonDevices, as_hexes};
use crate::invitation_state::{InvitationStatus, InvitationView, SeatView};
use crate::operation::{Access, Restriction, Role};
use crate::title::RoomTitle;
use crate::views::{BannedPerson, EntryView, MessageView, PersonInRoom, RoomSummary, hex_bytes, hex_key};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Answer, DecodeError, Digest, PublicKey, decode, encode};
use serde::{Serialize, Serializer};

fn hex_digest<S: Serializer>(digest: &Digest, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&digest.to_hex())
}

fn hex_optional_key<S: Serializer>(key: &Option<PublicKey>, serializer: S) -> Result<S::Ok, S::Error> {
    Serialize::serialize(&key.map(|key| key.to_hex()), serializer)
}

/// A room as it is shown.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct RoomView {
    /// Its name.
    pub room: String,
    /// For whom it is.
    pub access: Access,
    /// Its owner's key.
    #[serde(serialize_with = "hex_key")]
    pub owner: PublicKey,
    /// Its owner's name.
    pub owner_name: String,
    /// When it was opened, microseconds since the Unix epoch; 0 for the lobby of a chat in which
    /// nothing has happened yet.
    pub created_us: u64,
    /// The index that its next message will get, which is the number of messages.
    pub next_index: u64,
    /// The number of members.
    pub members: u64,
}

/// A member as it is shown.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct MemberView {
    /// The key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The name.
    pub name: String,
    /// Since when, microseconds since the Unix epoch.
    pub since_us: u64,
}

/// A person as shown.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct IdentityView {
    /// The name.
    pub name: String,
    /// The key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// Since when, microseconds since the Unix epoch.
    pub since_us: u64,
}

/// The answer to a [`crate::ChatOperation`] or a [`crate::ChatQuestion`].
///
/// Answers to operations have the operation's number, answers to questions count from 128.
/// Those to concealed operations leave out rooms and people: see
/// [`crate::ChatOperation::completed`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[borsh(use_discriminant = true)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[repr(u8)]
pub enum ChatAnswer {
    /// The name is taken, by the author.
    Registered {
        /// The name.
        name: String,
    } = 0,
    /// The room is open.
    RoomCreated {
        /// The room.
        room: String,
    } = 1,
    /// The author is a member.
    Joined {
        /// The room.
        room: String,
    } = 2,
    /// The author is no member any more.
    Left {
        /// The room.
        room: String,
    } = 3,
    /// The person is a member.
    Invited {
        /// The room.
        room: String,
        /// Whose key.
        #[serde(serialize_with = "hex_key")]
        member: PublicKey,
    } = 4,
    /// The person is no member any more.
    Removed {
        /// The room.
        room: String,
        /// Whose key.
        #[serde(serialize_with = "hex_key")]
        member: PublicKey,
    } = 5,
    /// The message stands.
    Posted {
        /// The room.
        room: String,
        /// Its place in the room, from 0 without gaps.
        index: u64,
        /// The block that holds it.
        sequence: u64,
        /// Its place among that block's results.
        position: u32,
        /// The agreed time, microseconds since the Unix epoch.
        time_us: u64,
    } = 6,
    /// Newer rules hold.
    RulesUsed {
        /// Which.
        version: u16,
    } = 7,
    /// The device has that encryption key.
    EncryptionKeySet {
        /// Its version.
        version: u32,
    } = 8,
    /// The invitation link works.
    TicketCreated {
        /// The room that it opens.
        room: String,
        /// The public half of its key.
        #[serde(serialize_with = "hex_key")]
        key: PublicKey,
    } = 9,
    /// Somebody is a member.
    TicketRedeemed {
        /// The room.
        room: String,
        /// Whose key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
        /// Their name.
        name: String,
    } = 10,
    /// The list of devices holds, or waits.
    DevicesSet {
        /// Its number.
        number: u32,
        /// Whether it counts only once a second device signs it.
        waits: bool,
    } = 11,
    /// The invitation link works no more.
    TicketRevoked {
        /// The room that it opened.
        room: String,
        /// The public half of its key.
        #[serde(serialize_with = "hex_key")]
        key: PublicKey,
    } = 12,
    /// The person is a member of the sealed room.
    Admitted {} = 13,
    /// The room has the new key.
    KeyRotated {
        /// Its number, from 1.
        number: u64,
    } = 14,
    /// The request stands.
    KeysRequested {} = 15,
    /// The keys wait for their reader.
    KeysShared {} = 16,
    /// The offer takes an answer.
    DeviceOffered {
        /// Until when, microseconds since the Unix epoch.
        until_us: u64,
    } = 17,
    /// This is the offer's one answer.
    DeviceProposed {} = 18,
    /// The room of two people is there.
    DirectOpened {
        /// What it is asked by.
        room: String,
        /// The other one's key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
    } = 19,
    /// The message is gone.
    MessageHidden {
        /// The room.
        room: String,
        /// The message.
        index: u64,
    } = 20,
    /// The piece is stored, or another one is wanted.
    PieceStored {
        /// The room.
        room: String,
        /// The file.
        #[serde(serialize_with = "hex_digest")]
        file: Digest,
        /// The piece that is wanted next; the number of pieces once all are there.
        next: u16,
    } = 22,
    /// The file is gone.
    FileDropped {
        /// The room.
        room: String,
        /// The file.
        #[serde(serialize_with = "hex_digest")]
        file: Digest,
    } = 23,
    /// Somebody has that role.
    RoleSet {
        /// The room.
        room: String,
        /// Whose key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
        /// Which.
        role: Role,
    } = 24,
    /// Somebody may not do that for a time, or may again.
    Restricted {
        /// The room.
        room: String,
        /// Whose key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
        /// What.
        what: Restriction,
        /// Until when, microseconds since the Unix epoch; 0 if it was lifted.
        until_us: u64,
    } = 25,
    /// Somebody asked for a room without owners.
    RoomClaimed {
        /// The room.
        room: String,
        /// Who has the best right so far.
        #[serde(serialize_with = "hex_key")]
        owner: PublicKey,
        /// From when on it is theirs: then it takes another claim by any member.
        from_us: u64,
    } = 26,
    /// The room is shown as was asked. Answers stand in blocks, so this one leaves the title out.
    RoomRenamed {
        /// The room.
        room: String,
    } = 27,
    /// The link of a machine's owner is known.
    SeatOpened {} = 28,
    /// Rooms by name.
    Rooms {
        /// The rooms.
        rooms: Vec<RoomView>,
        /// Where the next page begins; `None` at the end. A page may be empty and not the last.
        next: Option<String>,
    } = 128,
    /// One room.
    Room {
        /// The room.
        room: RoomView,
    } = 129,
    /// Members by key.
    Members {
        /// The members.
        members: Vec<MemberView>,
        /// Where the next page begins; `None` at the end.
        #[serde(serialize_with = "hex_optional_key")]
        next: Option<PublicKey>,
    } = 130,
    /// Messages, oldest first.
    History {
        /// The messages.
        messages: Vec<MessageView>,
        /// The index that the room's next message will get.
        next_index: u64,
    } = 131,
    /// A place in a room.
    Head {
        /// The room.
        room: String,
        /// The index.
        next_index: u64,
    } = 132,
    /// One person.
    Identity {
        /// The person.
        identity: IdentityView,
    } = 133,
    /// Which rules hold.
    Rules {
        /// Which.
        version: u16,
        /// The chat's own time, up to a minute old, microseconds since the Unix epoch.
        time_us: u64,
    } = 134,
    /// The reader's rooms, that with the latest message first.
    MyRooms {
        /// The rooms.
        rooms: Vec<RoomSummary>,
        /// The names of those for which there was no room here.
        others: Vec<String>,
    } = 135,
    /// Entries, oldest first.
    Entries {
        /// The entries.
        entries: Vec<EntryView>,
        /// The index that the room's next entry will get.
        next_index: u64,
    } = 136,
    /// People of a room by key.
    People {
        /// The people.
        people: Vec<PersonInRoom>,
        /// On the first page: who is banned, and until when.
        banned: Vec<BannedPerson>,
        /// Where the next page begins; `None` at the end.
        #[serde(serialize_with = "hex_optional_key")]
        next: Option<PublicKey>,
    } = 137,
    /// People by name.
    Directory {
        /// The people.
        people: Vec<IdentityView>,
        /// Where the next page begins; `None` at the end.
        next: Option<String>,
    } = 138,
    /// Pieces of a file.
    File {
        /// Bytes of the whole file.
        size: u32,
        /// The pieces, one behind the other.
        #[serde(serialize_with = "hex_bytes")]
        data: Vec<u8>,
        /// Which piece comes next; `None` at the end.
        next: Option<u16>,
    } = 139,
    /// One room.
    Summary {
        /// The room.
        summary: Box<RoomSummary>,
    } = 140,
    /// Invitation links to a room, the latest first.
    Tickets {
        /// The invitations.
        tickets: Vec<InvitationView>,
    } = 141,
    /// One invitation link.
    Ticket {
        /// How it stands.
        ticket: InvitationStatus,
    } = 142,
    /// How rooms are shown.
    Titles {
        /// Of the rooms that have a title and are open to the asker.
        titles: Vec<RoomTitle>,
    } = 143,
    /// Whose the machines are.
    Seats {
        /// One for each member, by number.
        seats: Vec<SeatView>,
    } = 144,
    /// Lists of devices.
    Devices {
        /// As they were asked for. Where the answer was full, those at the end are missing.
        people: Vec<PersonDevices>,
    } = 147,
    /// Whose the asker's key is.
    MyDevices {
        /// The person, and how their list stands.
        own: OwnDevices,
    } = 148,
    /// An offer to another device.
    Offer {
        /// `None` where it is over, or not the asker's.
        offer: Option<OfferView>,
    } = 149,
    /// Whose keys are.
    Whose {
        /// For each key its person, if it has one.
        #[serde(serialize_with = "as_hexes")]
        people: Vec<Option<PublicKey>>,
    } = 150,
    /// How sealed rooms stand.
    Seals {
        /// Of the rooms that are sealed and open to the asker.
        #[serde(serialize_with = "crate::views::hex_encoded")]
        seals: Vec<crate::sealed::Seal>,
    } = 153,
    /// What the next rotation has to name.
    Roster {
        /// The roster, and its encryption keys.
        #[serde(serialize_with = "crate::views::hex_encoded")]
        next: crate::sealed::NextRoster,
    } = 154,
    /// Rotations, oldest first and without gaps.
    Rotations {
        /// The rotations.
        #[serde(serialize_with = "crate::views::hex_encoded")]
        rotations: Vec<crate::sealed::Rotation>,
        /// The number of the room's newest one.
        newest: u64,
    } = 155,
    /// What was shared with one key.
    SharedKeys {
        /// The shares; none at the end.
        #[serde(serialize_with = "crate::views::hex_encoded")]
        shares: Vec<crate::sealed::Share>,
    } = 156,
    /// Who waits for room keys.
    KeyRequests {
        /// One for each device.
        #[serde(serialize_with = "crate::views::hex_encoded")]
        requests: Vec<crate::sealed::KeyRequest>,
    } = 157,
}

/// Why there is no [`ChatAnswer`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChatError {
    /// All honest replicas refused alike.
    #[error("refused: {message} ({code})")]
    Refused {
        /// A stable word for programs, such as `no-such-room`.
        code: String,
        /// A sentence for people.
        message: String,
    },
    /// The answer is no answer of this application.
    #[error("the cluster does not run this chat, or a newer one: {0}")]
    Foreign(#[from] DecodeError),
}

impl ChatAnswer {
    /// The room in which an operation did something.
    #[must_use]
    pub fn room(&self) -> Option<&str> {
        match self {
            Self::RoomCreated { room }
            | Self::Joined { room }
            | Self::Left { room }
            | Self::Invited { room, .. }
            | Self::Removed { room, .. }
            | Self::TicketRedeemed { room, .. }
            | Self::Posted { room, .. }
            | Self::DirectOpened { room, .. }
            | Self::MessageHidden { room, .. }
            | Self::PieceStored { room, .. }
            | Self::FileDropped { room, .. }
            | Self::RoleSet { room, .. }
            | Self::Restricted { room, .. }
            | Self::RoomRenamed { room }
            | Self::RoomClaimed { room, .. } => Some(room),
            _ => None,
        }
    }

    /// The answer's bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Reads what the cluster answered.
    ///
    /// # Errors
    /// When the cluster refused the operation, or runs another application.
    pub fn parse(answer: &Answer) -> Result<Self, ChatError> {
        match answer {
            Answer::Done(bytes) => Ok(decode(bytes)?),
            Answer::Refused { code, message } => {
                Err(ChatError::Refused { code: code.clone(), message: message.clone() })
            }
        }
    }
}
