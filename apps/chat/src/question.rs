//! What people can ask.

use crate::devices::{ListsAfter, MAX_PEOPLE_ASKED};
use crate::rules::GivenApproval;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::Sign;
use outvote_types::{
    Blob, BoundedVec, DecodeError, Digest, Domain, Kind, PublicKey, Sequence, Signature, WallTime, decode,
    encode,
};

/// Entries of one page at most; `limit`s above it, and 0, mean this many.
pub const MAX_PAGE: u32 = 500;

/// Rooms of which one question may say how far they were read.
pub const MAX_MARKS: usize = 1000;
/// Bytes of a question that is signed for at most.
pub(crate) const MAX_SIGNED_BYTES: usize = 60 * 1024;

/// How far somebody has read a room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ReadMark {
    /// Which room.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub room: String,
    /// The index behind the last entry that was read.
    pub next: u64,
}

/// The name of a room in a list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RoomName(#[borsh(deserialize_with = "outvote_types::bounded::text")] pub String);

/// What only reads. People read what is for members with a signature of their own
/// ([`ChatQuestion::Signed`]). Under the first rules a `reader` or `as_key` was taken at its word,
/// since then it is ignored.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum ChatQuestion {
    /// Public rooms, and the invite-only rooms of `as_key`, by name. Answered by
    /// [`crate::ChatAnswer::Rooms`].
    Rooms {
        /// Whose invite-only rooms to list too.
        as_key: Option<PublicKey>,
        /// Only rooms behind this name; for the next page, the `next` of the last.
        #[borsh(deserialize_with = "outvote_types::bounded::maybe_text")]
        after: Option<String>,
        /// See [`MAX_PAGE`].
        limit: u32,
    } = 0,
    /// One room. Answered by [`crate::ChatAnswer::Room`].
    Room {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 1,
    /// Who is in a room, by key. Answered by [`crate::ChatAnswer::Members`].
    Members {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Who asks; a member, if the room is invite-only.
        reader: Option<PublicKey>,
        /// Only members behind this key; for the next page, the `next` of the last.
        after: Option<PublicKey>,
        /// See [`MAX_PAGE`].
        limit: u32,
    } = 2,
    /// A page of messages, oldest first. Answered by [`crate::ChatAnswer::History`].
    ///
    /// Without `after`, the latest messages (below `before`); with it, the earliest above `after`
    /// (and below `before`). A page may hold fewer than `limit` messages when they are long: go on
    /// from its edge.
    History {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Only messages with a smaller index.
        before: Option<u64>,
        /// Only messages with a larger index; `u64::MAX`, which no message has, stands for the
        /// place before the first.
        after: Option<u64>,
        /// See [`MAX_PAGE`].
        limit: u32,
        /// Who asks; a member, if the room is invite-only.
        reader: Option<PublicKey>,
    } = 3,
    /// The index that the room's next message will get. Answered by [`crate::ChatAnswer::Head`].
    /// Asked of f+1 replicas, it tells whether a gateway withholds the latest messages.
    Head {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 4,
    /// Who has this key. Answered by [`crate::ChatAnswer::Identity`].
    Identity {
        /// The key.
        key: PublicKey,
    } = 5,
    /// Who has this name. Answered by [`crate::ChatAnswer::Identity`].
    IdentityByName {
        /// The name.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        name: String,
    } = 6,
    /// The index of the room's first message at or behind a place of the agreed order; its next
    /// index if there is none. Answered by [`crate::ChatAnswer::Head`].
    IndexAt {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// The place.
        sequence: Sequence,
    } = 7,
    /// Which rules hold, and what time it is in the chat. Answered by [`crate::ChatAnswer::Rules`].
    Rules {} = 8,
    /// A question with its asker's signature: what is for members is told to nobody
    /// else. Answered as the question in it.
    Signed {
        /// Who asks.
        reader: PublicKey,
        /// When it was signed, by the asker's clock. It is good until the chat's own time is ten
        /// minutes later.
        asked: WallTime,
        /// The question.
        question: Blob<MAX_SIGNED_BYTES>,
        /// See [`ChatQuestion::signing_bytes`].
        signature: Signature,
    } = 9,
    /// The asker's rooms, that with the latest message first. Answered by
    /// [`crate::ChatAnswer::MyRooms`].
    MyRooms {
        /// How far they were read, to count what was not.
        seen: BoundedVec<ReadMark, MAX_MARKS>,
        /// See [`MAX_PAGE`].
        limit: u32,
    } = 10,
    /// A page of entries, with `before` and `after` as in `History`. Answered by
    /// [`crate::ChatAnswer::Entries`].
    Entries {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Only entries with a smaller index.
        before: Option<u64>,
        /// Only entries with a larger index; `u64::MAX` stands for the place before the first.
        after: Option<u64>,
        /// See [`MAX_PAGE`].
        limit: u32,
    } = 11,
    /// Who is in a room, by key, with roles. Answered by [`crate::ChatAnswer::People`].
    People {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Only people behind this key; for the next page, the `next` of the last.
        after: Option<PublicKey>,
        /// See [`MAX_PAGE`].
        limit: u32,
    } = 12,
    /// Everybody by name. Answered by [`crate::ChatAnswer::Directory`].
    Directory {
        /// Only names that begin like this.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        starts_with: String,
        /// Only names behind this one; for the next page, the `next` of the last.
        #[borsh(deserialize_with = "outvote_types::bounded::maybe_text")]
        after: Option<String>,
        /// See [`MAX_PAGE`].
        limit: u32,
    } = 13,
    /// Pieces of a file. Answered by [`crate::ChatAnswer::File`].
    File {
        /// In which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Who stored it.
        author: PublicKey,
        /// Which.
        file: Digest,
        /// From which piece on.
        from: u16,
    } = 14,
    /// One room as in `MyRooms`. Answered by [`crate::ChatAnswer::Summary`].
    Summary {
        /// Which room, and how far it was read.
        mark: ReadMark,
    } = 15,
    /// Invitation links to a room: all of them for those who look after it, and one's own for
    /// others. Answered by [`crate::ChatAnswer::Tickets`].
    Tickets {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 16,
    /// Whether an invitation link still works, and, if the link's own key signed the question, who
    /// made it and what it opens. Answered by [`crate::ChatAnswer::Ticket`].
    Ticket {
        /// The public half of its key.
        key: PublicKey,
    } = 17,
    /// The titles of those of these rooms that have one. Answered by
    /// [`crate::ChatAnswer::Titles`].
    Titles {
        /// Which rooms.
        rooms: BoundedVec<RoomName, { MAX_PAGE as usize }>,
    } = 18,
    /// Who came in by which machine's own link. Answered by [`crate::ChatAnswer::Seats`].
    Seats {} = 19,
    /// People's lists of devices with their signatures. Answered by
    /// [`crate::ChatAnswer::Devices`].
    Devices {
        /// Whose, and from where on.
        people: BoundedVec<ListsAfter, MAX_PEOPLE_ASKED>,
    } = 20,
    /// Whose the key is that signed the question. Answered by [`crate::ChatAnswer::MyDevices`].
    MyDevices {} = 21,
    /// An offer to another device, for its own key and its person. Answered by
    /// [`crate::ChatAnswer::Offer`].
    Offer {
        /// The public half of its key.
        key: PublicKey,
    } = 22,
    /// Whose devices these are or were. Answered by [`crate::ChatAnswer::Whose`].
    Whose {
        /// The keys.
        keys: BoundedVec<PublicKey, { MAX_PAGE as usize }>,
    } = 23,
    /// How those of these rooms stand that are sealed. Answered by [`crate::ChatAnswer::Seals`].
    Seals {
        /// Which rooms; none stands for all of the asker's.
        rooms: BoundedVec<RoomName, { MAX_PAGE as usize }>,
    } = 24,
    /// What the next rotation of a room has to name. Answered by [`crate::ChatAnswer::Roster`].
    Roster {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 25,
    /// A page of a room's rotations, oldest first. Answered by [`crate::ChatAnswer::Rotations`].
    Rotations {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Only those with a larger number.
        after: u64,
        /// Whose wrapped keys: a device or a recovery code of the asker.
        reader: PublicKey,
    } = 26,
    /// A page of what was shared, oldest first. Answered by [`crate::ChatAnswer::SharedKeys`].
    SharedKeys {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Only shares with a larger number.
        after: u64,
        /// With whom: a device or a recovery code of the asker.
        reader: PublicKey,
    } = 27,
    /// Which devices wait for room keys. Answered by [`crate::ChatAnswer::KeyRequests`].
    KeyRequests {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 28,
    /// A question that a member's machine asks, for the people who listen there. Answered as the
    /// question in it, with what is open to everybody in the chat.
    Vouched {
        /// Of [`ChatQuestion::statement`]. It is good for as long as a person's signature.
        approval: GivenApproval,
        /// The question.
        question: Blob<MAX_SIGNED_BYTES>,
    } = 30,
}

impl ChatQuestion {
    /// What a member signs for [`ChatQuestion::Vouched`].
    #[must_use]
    pub fn statement(question: &[u8]) -> Digest {
        Digest::of_parts(&[b"outvote chat question", question])
    }

    /// The question, asked by the member that `approve` signs for.
    #[must_use]
    pub fn vouched(&self, approve: impl FnOnce(Digest) -> Option<GivenApproval>) -> Option<Self> {
        let question = Blob::new(self.encode())?;
        Some(Self::Vouched { approval: approve(Self::statement(&question))?, question })
    }

    /// What is signed for [`ChatQuestion::Signed`]: all of the question, who asks it and when, so
    /// that no other one can be asked with it.
    #[must_use]
    pub fn signing_bytes(clients: &Domain, reader: &PublicKey, asked: WallTime, question: &[u8]) -> [u8; 65] {
        clients.signing_bytes(Kind::Question, &Digest::of_canonical(&(reader, asked, question)))
    }

    /// The question, signed by its asker.
    #[must_use]
    pub fn signed<S: Sign + ?Sized>(&self, signer: &S, clients: &Domain, asked: WallTime) -> Self {
        let (reader, question) = (signer.public_key(), Blob::new(self.encode()).unwrap_or_default());
        let signature = signer.sign(&Self::signing_bytes(clients, &reader, asked, &question));
        Self::Signed { reader, asked, question, signature }
    }

    /// The question's bytes, for a query, ordered or not.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Reads a question's bytes.
    ///
    /// # Errors
    /// When these are not exactly the canonical bytes of one.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode(bytes)
    }
}
