//! The read-only queries that clients can send.

use super::{GivenApproval, ListsAfter, MAX_PEOPLE_ASKED};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::keys::{Sign, Signature};
use outvote_sdk::protocol::{Blob, BoundedVec, DecodeError, Domain, Sequence, WallTime, decode, encode};
use outvote_sdk::unstable::statements::Topic;
use outvote_sdk::{Digest, PublicKey};

/// The maximum number of items per page. A `limit` of 0 or above this value is treated as this
/// value.
pub const MAX_PAGE: u32 = 500;

/// The maximum number of read positions in one query.
pub const MAX_MARKS: usize = 1000;
/// The maximum size in bytes of the query inside a signed query.
pub(crate) const MAX_SIGNED_BYTES: usize = 60 * 1024;

/// A user's read position in a room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ReadMark {
    /// The room's name.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub room: String,
    /// The index of the first unread entry.
    pub next: u64,
}

/// A room name as an element of a list in a query.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RoomName(#[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")] pub String);

/// A read-only query. To read a private room, a member wraps the query in [`ChatQuestion::Signed`].
/// The `reader` and `as_key` fields were trusted without authentication under rules version 1, and
/// later versions ignore them.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum ChatQuestion {
    /// Lists the public rooms and the private rooms of `as_key`, sorted by name. Returns
    /// [`crate::ChatAnswer::Rooms`].
    Rooms {
        /// The user whose private rooms are included.
        as_key: Option<PublicKey>,
        /// Lists only rooms after this name. Pass the previous page's `next` to continue.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::maybe_text")]
        after: Option<String>,
        /// The page size; see [`MAX_PAGE`].
        limit: u32,
    } = 0,
    /// Fetches one room's metadata. Returns [`crate::ChatAnswer::Room`].
    Room {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 1,
    /// Lists a room's members, sorted by public key. Returns [`crate::ChatAnswer::Members`].
    Members {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The caller, who must be a member if the room is private.
        reader: Option<PublicKey>,
        /// Lists only members after this key. Pass the previous page's `next` to continue.
        after: Option<PublicKey>,
        /// The page size; see [`MAX_PAGE`].
        limit: u32,
    } = 2,
    /// Fetches a page of messages, oldest first. Returns [`crate::ChatAnswer::History`].
    ///
    /// Without `after`, the page has the latest messages below `before`. With `after`, it has the
    /// earliest messages between `after` and `before`. Long messages can make a page shorter than
    /// `limit`, so continue from the indices that were actually returned.
    History {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// Returns only messages with an index below this one.
        before: Option<u64>,
        /// Returns only messages with an index above this one. Use `u64::MAX` to start from the
        /// first message.
        after: Option<u64>,
        /// The page size; see [`MAX_PAGE`].
        limit: u32,
        /// The caller, who must be a member if the room is private.
        reader: Option<PublicKey>,
    } = 3,
    /// Fetches the index that the room's next message will get. Returns
    /// [`crate::ChatAnswer::Head`]. By asking f+1 replicas, a client can detect that its own
    /// replica is withholding the latest messages.
    Head {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 4,
    /// Looks up a user by public key. Returns [`crate::ChatAnswer::Identity`].
    Identity {
        /// The user's public key.
        key: PublicKey,
    } = 5,
    /// Looks up a user by name. Returns [`crate::ChatAnswer::Identity`].
    IdentityByName {
        /// The user's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        name: String,
    } = 6,
    /// Finds the index of the room's first message in or after a given block, or the room's next
    /// index if there is no such message. Returns [`crate::ChatAnswer::Head`].
    IndexAt {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The block's sequence number.
        sequence: Sequence,
    } = 7,
    /// Fetches the chat's rules version and current time. Returns [`crate::ChatAnswer::Rules`].
    Rules {} = 8,
    /// Wraps a query with the caller's signature, which is required to read members-only data.
    /// Returns the response to the inner query.
    Signed {
        /// The key that signed the query.
        reader: PublicKey,
        /// When the query was signed, by the caller's clock. The signature expires when the chat's
        /// time is ten minutes later.
        asked: WallTime,
        /// The encoded inner query.
        question: Blob<MAX_SIGNED_BYTES>,
        /// The signature over [`ChatQuestion::signing_bytes`].
        signature: Signature,
    } = 9,
    /// Lists the caller's rooms, most recently active first. Returns
    /// [`crate::ChatAnswer::MyRooms`].
    MyRooms {
        /// The caller's read positions, from which unread messages are counted.
        seen: BoundedVec<ReadMark, MAX_MARKS>,
        /// The page size; see [`MAX_PAGE`].
        limit: u32,
    } = 10,
    /// Fetches a page of entries. `before` and `after` work as in `History`. Returns
    /// [`crate::ChatAnswer::Entries`].
    Entries {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// Returns only entries with an index below this one.
        before: Option<u64>,
        /// Returns only entries with an index above this one. Use `u64::MAX` to start from the
        /// first entry.
        after: Option<u64>,
        /// The page size; see [`MAX_PAGE`].
        limit: u32,
    } = 11,
    /// Lists a room's members with their roles, sorted by public key. Returns
    /// [`crate::ChatAnswer::People`].
    People {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// Lists only members after this key. Pass the previous page's `next` to continue.
        after: Option<PublicKey>,
        /// The page size; see [`MAX_PAGE`].
        limit: u32,
    } = 12,
    /// Lists all registered users, sorted by name. Returns [`crate::ChatAnswer::Directory`].
    Directory {
        /// Lists only names with this prefix.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        starts_with: String,
        /// Lists only names after this one. Pass the previous page's `next` to continue.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::maybe_text")]
        after: Option<String>,
        /// The page size; see [`MAX_PAGE`].
        limit: u32,
    } = 13,
    /// Downloads consecutive pieces of a file. Returns [`crate::ChatAnswer::File`].
    File {
        /// The room to which the file was uploaded.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The user who uploaded the file.
        author: PublicKey,
        /// The file's digest.
        file: Digest,
        /// The number of the first piece to return.
        from: u16,
    } = 14,
    /// Fetches one room's summary, in the same form as `MyRooms`. Returns
    /// [`crate::ChatAnswer::Summary`].
    Summary {
        /// The room and the caller's read position in it.
        mark: ReadMark,
    } = 15,
    /// Lists a room's invitation links. Moderators and owners see all links, and other users see
    /// only their own. Returns [`crate::ChatAnswer::Tickets`].
    Tickets {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 16,
    /// Checks whether an invitation link is still valid. If the query is signed with the link's
    /// key, the response also names the link's creator and room. Returns
    /// [`crate::ChatAnswer::Ticket`].
    Ticket {
        /// The link's public key.
        key: PublicKey,
    } = 17,
    /// Fetches the display titles of the given rooms. Returns [`crate::ChatAnswer::Titles`].
    Titles {
        /// The rooms' names.
        rooms: BoundedVec<RoomName, { MAX_PAGE as usize }>,
    } = 18,
    /// Lists the user who joined through each replica's owner link. Returns
    /// [`crate::ChatAnswer::Seats`].
    Seats {} = 19,
    /// Fetches users' signed device lists. Returns [`crate::ChatAnswer::Devices`].
    Devices {
        /// The users, each with the number of the newest list that the caller already has.
        people: BoundedVec<ListsAfter, MAX_PEOPLE_ASKED>,
    } = 20,
    /// Looks up the user to whom the key that signed the query belongs. Returns
    /// [`crate::ChatAnswer::MyDevices`].
    MyDevices {} = 21,
    /// Fetches a device pairing offer, which is visible only to the offer's key and its user.
    /// Returns [`crate::ChatAnswer::Offer`].
    Offer {
        /// The offer's public key.
        key: PublicKey,
    } = 22,
    /// Maps current or revoked device keys to their users. Returns
    /// [`crate::ChatAnswer::UsersOfKeys`].
    UsersOfKeys {
        /// The device keys to look up.
        keys: BoundedVec<PublicKey, { MAX_PAGE as usize }>,
    } = 23,
    /// Fetches the encryption status of rooms, skipping unencrypted ones. Returns
    /// [`crate::ChatAnswer::Seals`].
    Seals {
        /// The rooms' names. An empty list means all of the caller's encrypted rooms.
        rooms: BoundedVec<RoomName, { MAX_PAGE as usize }>,
    } = 24,
    /// Fetches the roster and keys that a room's next key rotation must refer to. Returns
    /// [`crate::ChatAnswer::Roster`].
    Roster {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 25,
    /// Fetches a page of a room's key rotations, oldest first. Returns
    /// [`crate::ChatAnswer::Rotations`].
    Rotations {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// Returns only rotations with a number above this one.
        after: u64,
        /// The caller's device or recovery code whose wrapped room keys are included.
        reader: PublicKey,
    } = 26,
    /// Fetches a page of the room keys that members shared with the caller, oldest first. Returns
    /// [`crate::ChatAnswer::SharedKeys`].
    SharedKeys {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// Returns only shares with a number above this one.
        after: u64,
        /// The caller's device or recovery code with which the keys were shared.
        reader: PublicKey,
    } = 27,
    /// Lists the devices that are waiting for room keys. Returns
    /// [`crate::ChatAnswer::KeyRequests`].
    KeyRequests {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 28,
    /// Wraps a query that a replica signs on behalf of its HTTP clients. Returns the response to
    /// the inner query, limited to data that the lobby's members may read.
    Vouched {
        /// The replica's signature on [`ChatQuestion::statement`]. Like a user's signature, it
        /// expires after ten minutes.
        approval: GivenApproval,
        /// The encoded inner query.
        question: Blob<MAX_SIGNED_BYTES>,
    } = 30,
    /// Describes a blob that the caller may upload or download. Returns
    /// [`crate::ChatAnswer::Blob`]. The signed form of this query also authorises the transfer.
    Blob {
        /// The blob's ID.
        id: BlobId,
    } = 31,
    /// Fetches the quota for blobs and its usage. Returns [`crate::ChatAnswer::Storage`].
    Storage {} = 32,
    /// Fetches the ID and approvals with which a message's blob was posted. Returns
    /// [`crate::ChatAnswer::MessageBlob`].
    MessageBlob {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The message's index.
        index: u64,
    } = 33,
    /// Lists the users whose files occupy the most storage. A replica must vouch for it. Returns
    /// [`crate::ChatAnswer::Usage`].
    Usage {} = 225,
    /// Lists the profiles that have changed, in the order of their revisions. It must be signed.
    /// Returns [`crate::ChatAnswer::Profiles`].
    Profiles {
        /// Lists only profiles with a higher revision. Revisions count from 1.
        after: u64,
    } = 229,
    /// Fetches a user's picture. It must be signed. Returns [`crate::ChatAnswer::Picture`].
    Picture {
        /// The user.
        person: PublicKey,
    } = 230,
    /// Fetches a poll and a page of its votes. It must be signed. Returns
    /// [`crate::ChatAnswer::Poll`].
    Poll {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The poll's index.
        index: u64,
        /// Lists only votes with a higher index.
        after: u64,
    } = 231,
    /// Lists the users whose names already looked alike when the chat began to refuse such names.
    /// It must be signed. Returns [`crate::ChatAnswer::Twins`].
    Twins {} = 232,
    /// Fetches a page of a room's edits, reactions and deletion notices, oldest first. Returns
    /// [`crate::ChatAnswer::Updates`].
    Updates {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The index of the first entry to examine. Pass the previous page's `next` to continue.
        from: u64,
    } = 233,
}

impl ChatQuestion {
    /// Returns the digest that a replica signs for [`ChatQuestion::Vouched`].
    #[must_use]
    pub fn statement(query: &[u8]) -> Digest {
        Digest::of_parts(&[b"outvote chat question", query])
    }

    /// Wraps this query in `Vouched`, calling `approve` to obtain the replica's signature.
    #[must_use]
    pub fn vouched(&self, approve: impl FnOnce(Digest) -> Option<GivenApproval>) -> Option<Self> {
        let query = Blob::new(self.encode())?;
        Some(Self::Vouched { approval: approve(Self::statement(&query))?, question: query })
    }

    /// Returns the bytes to sign for [`ChatQuestion::Signed`]. They cover the whole query, the
    /// caller and the time, so the signature cannot be reused for another query.
    #[must_use]
    pub fn signing_bytes(clients: &Domain, reader: &PublicKey, asked: WallTime, query: &[u8]) -> [u8; 65] {
        Topic::SIGNER.signing_bytes(reader, clients, &encode(&(asked, query)))
    }

    /// Wraps this query in `Signed`, with a signature by `signer`.
    #[must_use]
    pub fn signed<S: Sign + ?Sized>(&self, signer: &S, clients: &Domain, asked: WallTime) -> Self {
        let reader = signer.public_key();
        let query = Blob::new(self.encode()).unwrap_or_default();
        let signature = signer.sign(&Self::signing_bytes(clients, &reader, asked, &query));
        Self::Signed { reader, asked, question: query, signature }
    }

    /// Returns the canonical encoding of the query, for both ordered and unordered reads.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes a query.
    ///
    /// # Errors
    /// Fails unless the bytes are exactly the canonical encoding of a query.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode(bytes)
    }
}
