//! The responses that clients receive for operations and queries.

use super::{
    Access, BannedPerson, EntryView, GivenApproval, InvitationStatus, InvitationView, MessageView, OfferView,
    OwnDevices, OwnerView, PersonDevices, PersonInRoom, ProfileView, Restriction, Role, RoomSummary,
    RoomTitle, UserUsage, as_hexes, hex_bytes, hex_key,
};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::protocol::{DecodeError, decode, encode};
use outvote_sdk::{Answer, Digest, PublicKey};
use serde::{Serialize, Serializer};

fn hex_digest<S: Serializer>(digest: &Digest, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&digest.to_hex())
}

fn hex_optional_key<S: Serializer>(key: &Option<PublicKey>, serializer: S) -> Result<S::Ok, S::Error> {
    Serialize::serialize(&key.map(|key| key.to_hex()), serializer)
}

/// A room's metadata, as returned by a query.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct RoomView {
    /// The room's name.
    pub room: String,
    /// Whether the room is public or private.
    pub access: Access,
    /// The public key of the room's owner.
    #[serde(serialize_with = "hex_key")]
    pub owner: PublicKey,
    /// The name of the room's owner.
    pub owner_name: String,
    /// When the room was created, in microseconds since the Unix epoch. It is 0 for the lobby until
    /// the chat's first operation.
    pub created_us: u64,
    /// The index of the room's next message, which equals the number of messages so far.
    pub next_index: u64,
    /// The number of members.
    pub members: u64,
}

/// A member of a room, as returned by a query.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct MemberView {
    /// The member's public key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The member's name.
    pub name: String,
    /// When the member joined, in microseconds since the Unix epoch.
    pub since_us: u64,
}

/// A registered user, as returned by a query.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct IdentityView {
    /// The user's name.
    pub name: String,
    /// The public key that identifies the user.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// When the user registered, in microseconds since the Unix epoch.
    pub since_us: u64,
}

/// The successful response to a [`crate::ChatOperation`] or a [`crate::ChatQuestion`].
///
/// The variant numbers are part of the wire format, and are never reused. The result of a concealed
/// operation has empty room and user fields, which [`crate::ChatOperation::completed`] fills in.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[borsh(use_discriminant = true)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[repr(u8)]
pub enum ChatAnswer {
    /// The name is now registered to the operation's author.
    Registered {
        /// The registered name.
        name: String,
    } = 0,
    /// The room was created.
    RoomCreated {
        /// The room's name.
        room: String,
    } = 1,
    /// The author is now a member of the room.
    Joined {
        /// The room's name.
        room: String,
    } = 2,
    /// The author has left the room.
    Left {
        /// The room's name.
        room: String,
    } = 3,
    /// The invited user is now a member of the room.
    Invited {
        /// The room's name.
        room: String,
        /// The invited user's public key.
        #[serde(serialize_with = "hex_key")]
        member: PublicKey,
    } = 4,
    /// The user was removed from the room.
    Removed {
        /// The room's name.
        room: String,
        /// The removed user's public key.
        #[serde(serialize_with = "hex_key")]
        member: PublicKey,
    } = 5,
    /// The message was appended to the room.
    Posted {
        /// The room's name.
        room: String,
        /// The message's index in the room. Indices count from 0 without gaps.
        index: u64,
        /// The sequence number of the block that contains the message.
        sequence: u64,
        /// The message's position among that block's results.
        position: u32,
        /// The block's timestamp, in microseconds since the Unix epoch.
        time_us: u64,
    } = 6,
    /// The chat was upgraded to a newer rules version.
    RulesUsed {
        /// The rules version that is now in effect.
        version: u16,
    } = 7,
    /// The device's new encryption key was stored.
    EncryptionKeySet {
        /// The version number of the encryption key.
        version: u32,
    } = 8,
    /// The invitation link was created.
    TicketCreated {
        /// The room to which the link admits people.
        room: String,
        /// The link's public key.
        #[serde(serialize_with = "hex_key")]
        key: PublicKey,
    } = 9,
    /// A user joined a room through an invitation link.
    TicketRedeemed {
        /// The room's name.
        room: String,
        /// The user's public key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
        /// The user's name.
        name: String,
    } = 10,
    /// The new device list took effect, or is waiting for a second signature.
    DevicesSet {
        /// The number of the device list.
        number: u32,
        /// True if the list takes effect only when a second device signs it.
        waits: bool,
    } = 11,
    /// The invitation link was withdrawn.
    TicketRevoked {
        /// The room to which the link admitted people.
        room: String,
        /// The link's public key.
        #[serde(serialize_with = "hex_key")]
        key: PublicKey,
    } = 12,
    /// The user is now a member of the encrypted room.
    Admitted {} = 13,
    /// The room key was rotated.
    KeyRotated {
        /// The number of the new room key, counting from 1.
        number: u64,
    } = 14,
    /// The request for room keys was recorded.
    KeysRequested {} = 15,
    /// The shared room keys were stored for the recipient to fetch.
    KeysShared {} = 16,
    /// The offer to pair a new device is open for a response.
    DeviceOffered {
        /// When the offer expires, in microseconds since the Unix epoch.
        until_us: u64,
    } = 17,
    /// The new device's response was recorded. The pairing offer accepts no further response.
    DeviceProposed {} = 18,
    /// The direct message room exists, whether it was just created or existed before.
    DirectOpened {
        /// The room's generated name, to be used in operations and queries.
        room: String,
        /// The other user's public key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
    } = 19,
    /// The message was deleted.
    MessageHidden {
        /// The room's name.
        room: String,
        /// The deleted message's index.
        index: u64,
    } = 20,
    /// The piece of the file was stored, or was ignored because another piece was expected.
    PieceStored {
        /// The room's name.
        room: String,
        /// The file's digest.
        #[serde(serialize_with = "hex_digest")]
        file: Digest,
        /// The number of the piece to upload next. Equals the piece count once the file is
        /// complete.
        next: u16,
    } = 22,
    /// The file was deleted.
    FileDropped {
        /// The room's name.
        room: String,
        /// The file's digest.
        #[serde(serialize_with = "hex_digest")]
        file: Digest,
    } = 23,
    /// A member's role was set.
    RoleSet {
        /// The room's name.
        room: String,
        /// The member's public key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
        /// The member's new role.
        role: Role,
    } = 24,
    /// A user was muted or banned, or such a restriction was lifted.
    Restricted {
        /// The room's name.
        room: String,
        /// The affected user's public key.
        #[serde(serialize_with = "hex_key")]
        person: PublicKey,
        /// Whether the restriction is a mute or a ban.
        what: Restriction,
        /// When the restriction ends, in microseconds since the Unix epoch, or 0 if it was lifted.
        until_us: u64,
    } = 25,
    /// A member claimed ownership of a room whose owners are inactive.
    RoomClaimed {
        /// The room's name.
        room: String,
        /// The best-placed claimant so far.
        #[serde(serialize_with = "hex_key")]
        owner: PublicKey,
        /// When the waiting period ends. After that, a further claim by any member transfers the
        /// room to `owner`.
        from_us: u64,
    } = 26,
    /// The room's title was changed. The result omits the title, because results are public.
    RoomRenamed {
        /// The room's name.
        room: String,
    } = 27,
    /// The invitation link for a replica's owner was registered.
    SeatOpened {} = 28,
    /// The device's push subscription was stored or removed.
    PushSet {} = 29,
    /// Storage was reserved for a blob. Its ID consists of `sequence`, `position` and the
    /// manifest's digest, which the result omits because results are public.
    BlobReserved {
        /// The sequence number of the block that contains the reservation.
        sequence: u64,
        /// The reservation's position among that block's results.
        position: u32,
        /// When the reservation expires, in microseconds since the Unix epoch.
        expires_us: u64,
    } = 30,
    /// The replica's capacity was recorded, unless the replica had signed a newer one.
    CapacitySet {} = 32,
    /// A page of rooms, sorted by name.
    Rooms {
        /// The rooms on this page.
        rooms: Vec<RoomView>,
        /// The cursor for the next page, or `None` on the last page. A page can be empty without
        /// being the last.
        next: Option<String>,
    } = 128,
    /// The metadata of a single room.
    Room {
        /// The requested room.
        room: RoomView,
    } = 129,
    /// A page of a room's members, sorted by public key.
    Members {
        /// The members on this page.
        members: Vec<MemberView>,
        /// The cursor for the next page, or `None` on the last page.
        #[serde(serialize_with = "hex_optional_key")]
        next: Option<PublicKey>,
    } = 130,
    /// A page of messages, oldest first.
    History {
        /// The messages on this page.
        messages: Vec<MessageView>,
        /// The index that the room's next message will get.
        next_index: u64,
    } = 131,
    /// A message index in a room.
    Head {
        /// The room's name.
        room: String,
        /// The room's next index, or the index that an `IndexAt` query found.
        next_index: u64,
    } = 132,
    /// A single registered user.
    Identity {
        /// The requested user.
        identity: IdentityView,
    } = 133,
    /// The chat's current rules version and time.
    Rules {
        /// The rules version that is in effect.
        version: u16,
        /// The time recorded in the chat's state, in microseconds since the Unix epoch. It is up to
        /// a minute older than the last operation.
        time_us: u64,
    } = 134,
    /// The caller's rooms, most recently active first.
    MyRooms {
        /// A summary of each room.
        rooms: Vec<RoomSummary>,
        /// The names of further rooms whose summaries did not fit into this response.
        others: Vec<String>,
    } = 135,
    /// A page of a room's entries, oldest first.
    Entries {
        /// The entries on this page.
        entries: Vec<EntryView>,
        /// The index that the room's next entry will get.
        next_index: u64,
    } = 136,
    /// A page of a room's members with their roles, sorted by public key.
    People {
        /// The members on this page.
        people: Vec<PersonInRoom>,
        /// The banned users and the end of each ban. Only the first page includes them.
        banned: Vec<BannedPerson>,
        /// The cursor for the next page, or `None` on the last page.
        #[serde(serialize_with = "hex_optional_key")]
        next: Option<PublicKey>,
    } = 137,
    /// A page of registered users, sorted by name.
    Directory {
        /// The users on this page.
        people: Vec<IdentityView>,
        /// The cursor for the next page, or `None` on the last page.
        next: Option<String>,
    } = 138,
    /// Consecutive pieces of a file.
    File {
        /// The size of the whole file in bytes.
        size: u32,
        /// The pieces, concatenated.
        #[serde(serialize_with = "hex_bytes")]
        data: Vec<u8>,
        /// The number of the next piece to fetch, or `None` at the end of the file.
        next: Option<u16>,
    } = 139,
    /// The summary of a single room.
    Summary {
        /// The requested room's summary.
        summary: Box<RoomSummary>,
    } = 140,
    /// A room's invitation links, newest first.
    Tickets {
        /// The links that the caller may see.
        tickets: Vec<InvitationView>,
    } = 141,
    /// The status of a single invitation link.
    Ticket {
        /// The link's status.
        ticket: InvitationStatus,
    } = 142,
    /// The display titles of rooms.
    Titles {
        /// One item for each requested room that has a title and that the caller may see.
        titles: Vec<RoomTitle>,
    } = 143,
    /// The users who own the replicas.
    Seats {
        /// One item for each replica, in order of replica ID.
        seats: Vec<OwnerView>,
    } = 144,
    /// The device lists of users.
    Devices {
        /// The users in the order requested. The last ones are missing if the response reached its
        /// size limit.
        people: Vec<PersonDevices>,
    } = 147,
    /// The user to whom the key that signed the query belongs.
    MyDevices {
        /// The user and the status of their device list.
        own: OwnDevices,
    } = 148,
    /// An offer to pair a new device.
    Offer {
        /// The offer, or `None` if it has ended or does not belong to the caller.
        offer: Option<OfferView>,
    } = 149,
    /// The users to whom the requested keys belong.
    #[serde(rename = "whose")]
    UsersOfKeys {
        /// For each requested key, its user, or `None` if the key is unknown.
        #[serde(serialize_with = "as_hexes")]
        people: Vec<Option<PublicKey>>,
    } = 150,
    /// The status of encrypted rooms.
    Seals {
        /// One item for each requested room that is encrypted and that the caller may see.
        #[serde(serialize_with = "super::hex_encoded")]
        seals: Vec<super::EncryptionStatus>,
    } = 153,
    /// The values that the room's next key rotation must refer to.
    Roster {
        /// The current roster and its members' encryption keys.
        #[serde(serialize_with = "super::hex_encoded")]
        next: super::NextRoster,
    } = 154,
    /// A page of a room's key rotations, oldest first and without gaps.
    Rotations {
        /// The rotations on this page.
        #[serde(serialize_with = "super::hex_encoded")]
        rotations: Vec<super::Rotation>,
        /// The number of the room's newest rotation.
        newest: u64,
    } = 155,
    /// A page of the room keys that were shared with one device or recovery code.
    SharedKeys {
        /// The shares on this page. An empty list means that there are no more.
        #[serde(serialize_with = "super::hex_encoded")]
        shares: Vec<super::KeyShare>,
    } = 156,
    /// The devices that are waiting for room keys.
    KeyRequests {
        /// One request for each waiting device.
        #[serde(serialize_with = "super::hex_encoded")]
        requests: Vec<super::KeyRequest>,
    } = 157,
    /// A blob that the caller may upload or download.
    Blob {
        /// The blob's size in bytes.
        size: u64,
        /// The index of the blob's message, or `None` while the blob is only reserved.
        index: Option<u64>,
        /// When the reservation expires, in microseconds since the Unix epoch, or 0 once posted.
        expires_us: u64,
    } = 158,
    /// The storage for blobs, in bytes.
    Storage {
        /// The cluster's quota.
        quota: u64,
        /// The part of the quota that reserved and posted blobs use.
        used: u64,
        /// Each replica's capacity, in order of replica ID.
        capacities: Vec<u64>,
    } = 159,
    /// The fields of a message's `PostBlob` operation that its entry lacks; see
    /// [`EntryView::blob_payload`].
    MessageBlob {
        /// The blob's ID.
        #[serde(serialize_with = "super::hex_encoded")]
        id: BlobId,
        /// The approvals with which the blob was posted.
        #[serde(serialize_with = "super::hex_encoded")]
        approvals: Vec<GivenApproval>,
    } = 160,
    /// The decision needs more approvals.
    Approved {
        /// The number of replicas whose approvals are valid.
        approvals: u16,
        /// The size of a quorum.
        needed: u16,
    } = 224,
    /// The cluster's storage, and the users who occupy the most.
    Usage {
        /// The cluster's quota in bytes.
        quota: u64,
        /// The bytes of all reserved and posted blobs.
        used: u64,
        /// The users, in descending order of their own and their guests' bytes.
        users: Vec<UserUsage>,
    } = 225,
    /// A quorum has approved, and this operation carried out all or part of the decision.
    Decided {
        /// The storage that this operation freed.
        released_bytes: u64,
        /// False if the operation must be submitted again to examine the remaining blobs.
        is_complete: bool,
    } = 226,
    /// The profile was changed.
    ProfileSet {} = 227,
    /// The poll is closed.
    PollCertified {
        /// The [`crate::poll_digest`] of its last vote.
        #[serde(serialize_with = "hex_digest")]
        digest: Digest,
    } = 228,
    /// A page of profiles.
    Profiles {
        /// The profiles, in the order of their revisions.
        #[serde(serialize_with = "super::hex_encoded")]
        profiles: Vec<ProfileView>,
        /// The highest revision of any profile, or 0.
        newest: u64,
    } = 229,
    /// A user's picture.
    Picture {
        /// The file, which is empty if the user has no picture.
        #[serde(serialize_with = "hex_bytes")]
        bytes: Vec<u8>,
    } = 230,
    /// A poll and a page of its votes.
    Poll {
        /// The poll's entry.
        poll: EntryView,
        /// The votes, in the order of their indices.
        votes: Vec<EntryView>,
        /// The number of all votes.
        total: u64,
        /// True if a block has reached the deadline.
        is_closed: bool,
    } = 231,
    /// The users whom clients must always show with the start of their keys.
    Twins {
        /// The users' keys, in ascending order. The list never changes.
        #[serde(serialize_with = "super::hex_keys")]
        people: Vec<PublicKey>,
    } = 232,
    /// A page of a room's edits, reactions and deletion notices.
    Updates {
        /// Those among the examined entries, and the encrypted entries that may be such. The list
        /// can be empty although more pages follow.
        entries: Vec<EntryView>,
        /// The index of the first entry that was not examined, or `None` at the end of the room.
        next: Option<u64>,
        /// The time of the last examined entry, or 0 if there was none.
        last_time_us: u64,
    } = 233,
    /// The original text of an edited message is erased.
    TextErased {} = 234,
    /// The room was replaced by another one.
    RoomReplaced {} = 235,
    /// The user may write in the room, although it was replaced.
    StayedInRoom {} = 236,
}

/// The reason why a response could not be parsed as a successful [`ChatAnswer`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChatError {
    /// The chat rejected the operation or query. All honest replicas give the same reason.
    #[error("refused: {message} ({code})")]
    Refused {
        /// A stable error code, such as `no-such-room`.
        code: String,
        /// A human-readable error message.
        message: String,
    },
    /// The response could not be decoded, so it comes from another application or a newer version.
    #[error("the cluster runs a different application, or a newer version of the chat: {0}")]
    Foreign(#[from] DecodeError),
}

impl ChatAnswer {
    /// Returns the room that the operation affected, if the result names one.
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

    /// Returns the canonical encoding of the response.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes a response from the cluster.
    ///
    /// # Errors
    /// Fails if the cluster rejected the operation, or if it runs another application.
    pub fn parse(answer: &Answer) -> Result<Self, ChatError> {
        match answer {
            Answer::Done(bytes) => Ok(decode(bytes)?),
            Answer::Refused { code, message } => {
                Err(ChatError::Refused { code: code.clone(), message: message.clone() })
            }
        }
    }
}
