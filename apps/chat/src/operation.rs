//! What people can do.

use crate::content::MAX_CONTENT_BYTES;
use crate::devices::DeviceList;
use crate::invitation::Invitation;
use crate::invitation_state::Opens;
use crate::rules::{GivenApproval, Registration};
use crate::title::Title;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::limits::MAX_REPLICAS;
use outvote_types::{Blob, BoundedVec, DecodeError, Digest, PublicKey, WallTime, decode, encode};

/// Bytes of one message's text at most, UTF-8.
pub const MAX_TEXT_BYTES: usize = 16 * 1024;

/// People whom one message may notify at most.
pub const MAX_NOTIFIED: usize = 16;
/// Bytes of one piece of a file; the last piece may be shorter.
pub const PIECE_BYTES: usize = 60 * 1024;
/// Bytes of a file at most.
pub const MAX_FILE_BYTES: u32 = 1024 * 1024;

/// What somebody may do in a room. Each may do what the one before may.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize, serde::Serialize,
)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Role {
    /// Reads and writes.
    Member = 0,
    /// Invites, and hides, mutes, removes and bans what and whom members are.
    Moderator = 1,
    /// Does that with moderators, too, and says who has which role.
    Owner = 2,
}

/// What somebody may not do in a room for a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Restriction {
    /// Write.
    Mute = 0,
    /// Be there.
    Ban = 1,
}

/// Who may read and post in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Access {
    /// Everybody who is registered.
    Public = 0,
    /// Its members, whom the owner invites and removes.
    InviteOnly = 1,
}

/// What changes the chat. The author is the operation's author key, otherwise its session's key.
///
/// The numbers are the wire format: they are never reused, and what comes later takes the next one.
/// A ticket, in the names of that format, is the key of an invitation link.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum ChatOperation {
    /// Takes a name for the author's key. First come, for ever.
    Register {
        /// See [`crate::is_name`].
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        name: String,
    } = 0,
    /// Opens a room, owned by the author, who is its first member.
    CreateRoom {
        /// See [`crate::is_name`].
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// For whom.
        access: Access,
    } = 1,
    /// Enters a public room's list of members.
    Join {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 2,
    /// Leaves a room. Its owner stays the owner.
    Leave {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 3,
    /// The owner lets somebody into an invite-only room.
    Invite {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Whom.
        member: PublicKey,
    } = 4,
    /// The owner puts somebody out of an invite-only room.
    Remove {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Whom.
        member: PublicKey,
    } = 5,
    /// Says something.
    Post {
        /// Where.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// At most [`MAX_TEXT_BYTES`]; any characters, kept byte for byte.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        text: String,
    } = 6,
    /// Ends the rules that hold and begins newer ones. Replicas do that by themselves, see
    /// [`crate::NEWEST_RULES`].
    UseRules {
        /// Which.
        version: u16,
        /// Who may take a name then.
        registration: Registration,
        /// The members who can follow, by rising number.
        approvals: BoundedVec<GivenApproval, MAX_REPLICAS>,
    } = 7,
    /// A device says with which key things are encrypted for it from now on. It takes the author's
    /// own signature.
    SetEncryptionKey {
        /// X25519; zeros put the device to sleep.
        key: [u8; 32],
        /// One more than the last time, from 1.
        version: u32,
    } = 8,
    // 8, 11 and 13 to 18 are for encrypted rooms.
    /// Makes an invitation link: who has the secret half of its key may come in.
    CreateTicket {
        /// The public half.
        key: PublicKey,
        /// For what.
        opens: Opens,
        /// Until when.
        until: WallTime,
        /// What its maker calls it, maybe nothing. See [`crate::MAX_LABEL_BYTES`].
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        label: String,
    } = 9,
    /// Comes in by an invitation link. The author is the link's key, and the guest is the session:
    /// the signature is bound to it, so it lets in nobody else.
    RedeemTicket {
        /// The name that a new person takes; people who have one keep it.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        name: String,
        /// Random bytes since the fifth rules, or zeros: strangers see the digest of an operation,
        /// and would find its name by guessing.
        encryption_key: [u8; 32],
        /// Zeros, unless the room is sealed.
        previous: Digest,
    } = 10,
    /// Replaces the list of a person's devices and recovery codes. It takes the author's own
    /// signature.
    SetDevices {
        /// The next one.
        list: DeviceList,
    } = 11,
    /// Ends an invitation link.
    Revoke {
        /// The public half of its key.
        key: PublicKey,
    } = 12,
    /// Lets somebody into a sealed room. It carries its author's own signature.
    Admit {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// The id of its newest rotation.
        previous: Digest,
        /// Whom.
        person: PublicKey,
        /// The newest of their lists of devices that the author knows.
        list: u32,
        /// The oldest room key that they may have, or [`crate::sealed::FROM_NOW_ON`].
        first_key: u64,
    } = 13,
    /// Gives a room a new key. The first one seals it.
    RotateKey {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// The id of its newest rotation; zeros for the first.
        previous: Digest,
        /// See [`crate::sealed::readers_digest`].
        readers: Digest,
        /// See [`crate::sealed::Roster::digest`].
        roster: Digest,
        /// What tells the key from any other.
        commitment: [u8; 32],
        /// See [`crate::sealed::RotationHeader::signing_bytes`].
        signature: outvote_types::Signature,
        /// The key, wrapped for each reader who is awake.
        wrapped: Blob<{ crate::sealed::MAX_READERS * crate::sealed::WRAPPED_KEY_BYTES }>,
    } = 14,
    /// Asks the members of a sealed room for keys that this device lacks.
    RequestKeys {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// The number of the oldest.
        first: u64,
        /// That of the newest.
        last: u64,
    } = 15,
    /// Leaves room keys for a member's device or recovery code.
    ShareKeys {
        /// Which room.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// For whom.
        device: PublicKey,
        /// The number of the oldest.
        first: u64,
        /// That of the newest.
        last: u64,
        /// The keys, encrypted.
        sealed: Blob<{ crate::sealed::MAX_SHARE_BYTES }>,
    } = 16,
    /// Lets one new device ask to be listed.
    OfferDevice {
        /// The public half of the key that the offer's code gives.
        key: PublicKey,
        /// Until when, ten minutes at most. A time that is over withdraws the offer.
        until: WallTime,
    } = 17,
    /// Asks to be listed. The author is the offer's key, and the new device is the session.
    ProposeDevice {
        /// Its first one.
        encryption_key: [u8; 32],
        /// See [`crate::devices::Listed::label`].
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        label: String,
    } = 18,
    /// Opens the one room of two people, or one's own notebook.
    OpenDirect {
        /// With whom.
        person: PublicKey,
    } = 19,
    /// Takes a message away for good: its content leaves the state, and so do its edits.
    HideMessage {
        /// Where.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Which.
        index: u64,
    } = 20,
    /// Says something that replicas order and do not read.
    PostContent {
        /// Where.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Who is to hear of it.
        notify: BoundedVec<PublicKey, MAX_NOTIFIED>,
        /// See [`crate::Content`].
        content: Blob<MAX_CONTENT_BYTES>,
    } = 21,
    /// Stores the next piece of a file.
    PutPiece {
        /// Whose members may read it.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// SHA-256 of the whole file.
        file: Digest,
        /// Bytes of the whole file.
        size: u32,
        /// Which piece, from 0.
        number: u16,
        /// The piece.
        data: Blob<PIECE_BYTES>,
    } = 22,
    /// Takes a file away.
    DropFile {
        /// Where.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Who stored it.
        author: PublicKey,
        /// Which.
        file: Digest,
    } = 23,
    /// Says what somebody may do in a room.
    SetRole {
        /// Where.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Who.
        person: PublicKey,
        /// What.
        role: Role,
    } = 24,
    /// Says what somebody may not do in a room until a time.
    Restrict {
        /// Where.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// Who.
        person: PublicKey,
        /// What.
        what: Restriction,
        /// Until when; 0 lifts it.
        until: WallTime,
    } = 25,
    /// Asks for a room whose owners are gone.
    ClaimRoom {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
    } = 26,
    /// Says how a room is shown. Its name stays.
    RenameRoom {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// How, from now on.
        shown: Title,
    } = 27,
    /// Makes the link by which a machine's owner comes in. The author is the link's key.
    OpenSeat {
        /// The public half.
        key: PublicKey,
        /// The machine's, of [`crate::seat_statement`].
        approval: GivenApproval,
    } = 28,
}

impl ChatOperation {
    /// The room in which it says or does something.
    #[must_use]
    pub fn room(&self) -> Option<&str> {
        match self {
            Self::Register { .. }
            | Self::UseRules { .. }
            | Self::OpenSeat { .. }
            | Self::RedeemTicket { .. }
            | Self::Revoke { .. }
            | Self::SetEncryptionKey { .. }
            | Self::SetDevices { .. }
            | Self::OfferDevice { .. }
            | Self::ProposeDevice { .. }
            | Self::OpenDirect { .. } => None,
            Self::CreateRoom { room, .. }
            | Self::CreateTicket { opens: Opens::Room { room, .. }, .. }
            | Self::Join { room }
            | Self::Leave { room }
            | Self::Invite { room, .. }
            | Self::Admit { room, .. }
            | Self::RotateKey { room, .. }
            | Self::RequestKeys { room, .. }
            | Self::ShareKeys { room, .. }
            | Self::Remove { room, .. }
            | Self::Post { room, .. }
            | Self::HideMessage { room, .. }
            | Self::PostContent { room, .. }
            | Self::PutPiece { room, .. }
            | Self::DropFile { room, .. }
            | Self::SetRole { room, .. }
            | Self::Restrict { room, .. }
            | Self::RenameRoom { room, .. }
            | Self::ClaimRoom { room } => Some(room),
        }
    }

    /// Whether it has a part of an invitation link where a room or a person is named.
    #[must_use]
    pub fn names_invitation(&self) -> bool {
        let name = match self {
            Self::RenameRoom { shown, .. } if Invitation::is_part(&shown.title) => return true,
            Self::Register { name } | Self::RedeemTicket { name, .. } => Some(name.as_str()),
            _ => self.room(),
        };
        name.is_some_and(Invitation::is_part)
    }

    /// The first rules that know it.
    #[must_use]
    pub const fn rules(&self) -> u16 {
        match self {
            Self::Register { .. }
            | Self::CreateRoom { .. }
            | Self::Join { .. }
            | Self::Leave { .. }
            | Self::Invite { .. }
            | Self::Remove { .. }
            | Self::Post { .. } => 1,
            Self::UseRules { .. }
            | Self::OpenDirect { .. }
            | Self::HideMessage { .. }
            | Self::PostContent { .. }
            | Self::PutPiece { .. }
            | Self::DropFile { .. }
            | Self::SetRole { .. }
            | Self::Restrict { .. }
            | Self::ClaimRoom { .. } => 2,
            Self::Admit { .. }
            | Self::RotateKey { .. }
            | Self::RequestKeys { .. }
            | Self::ShareKeys { .. } => 5,
            Self::CreateTicket { .. } | Self::RedeemTicket { .. } | Self::Revoke { .. } => 3,
            Self::RenameRoom { .. } => 4,
            Self::SetEncryptionKey { .. }
            | Self::SetDevices { .. }
            | Self::OfferDevice { .. }
            | Self::ProposeDevice { .. } => 5,
            Self::OpenSeat { .. } => 5,
        }
    }

    /// Whether the first rules know it.
    #[must_use]
    pub const fn is_of_first_rules(&self) -> bool {
        self.rules() == 1
    }

    /// The operation's bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Reads an operation's bytes.
    ///
    /// # Errors
    /// When these are not exactly the canonical bytes of one.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode(bytes)
    }
}
