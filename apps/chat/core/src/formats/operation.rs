//! The operations with which users change the chat.

use super::{
    Decision, DeviceList, GivenApproval, Invitation, MAX_CONTENT_BYTES, Opens, PushSubscription,
    Registration, Title,
};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::protocol::{Blob, BoundedVec, DecodeError, WallTime, decode, encode};
use outvote_sdk::unstable::encoding::{MAX_OPERATION_BYTES, MAX_REPLICAS};
use outvote_sdk::{Digest, PublicKey};

/// The maximum length of a message's text in bytes of UTF-8.
pub const MAX_TEXT_BYTES: usize = 16 * 1024;

/// The maximum number of users that one message can notify.
pub const MAX_NOTIFIED: usize = 16;
/// The size in bytes of the pieces in which files are uploaded. The last piece may be shorter.
pub const PIECE_BYTES: usize = 60 * 1024;
/// The maximum size of a file in bytes.
pub const MAX_FILE_BYTES: u32 = 1024 * 1024;

/// A member's role in a room. Each role includes the permissions of the roles before it.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize, serde::Serialize,
)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Role {
    /// Can read and write.
    Member = 0,
    /// Can invite users, delete messages, and mute, remove or ban ordinary members.
    Moderator = 1,
    /// Can also mute, remove or ban moderators, and assigns roles.
    Owner = 2,
}

/// A temporary restriction of a user in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Restriction {
    /// The user cannot write.
    Mute = 0,
    /// The user is removed from the room and cannot rejoin.
    Ban = 1,
}

/// Who may read and post in a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, serde::Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Access {
    /// A public room, which is open to the lobby's members.
    Public = 0,
    /// A private room, which is open only to members who were invited.
    InviteOnly = 1,
}

/// An operation that changes the chat. Its author is the key that signed the operation itself, if
/// there is one, and otherwise the key of the client session.
///
/// The variant numbers are part of the wire format. They are never reused, and a new operation
/// takes the next free number. "Ticket" in these names means the key of an invitation link.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum ChatOperation {
    /// Registers a name for the author's key. The first key to register a name keeps it
    /// permanently.
    Register {
        /// The new user's name; see [`crate::is_name`].
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        name: String,
    } = 0,
    /// Creates a room. The author becomes its owner and first member.
    CreateRoom {
        /// The new room's name; see [`crate::is_name`].
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// Whether the room is public or private.
        access: Access,
    } = 1,
    /// Joins a public room.
    Join {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 2,
    /// Leaves a room. If the room's last owner leaves, they remain its owner.
    Leave {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 3,
    /// Adds a user to an unencrypted room. The author must be a moderator or an owner.
    Invite {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The user to add.
        member: PublicKey,
    } = 4,
    /// Removes a member from a room. The author must be a moderator or an owner.
    Remove {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The member to remove.
        member: PublicKey,
    } = 5,
    /// Posts a plain text message.
    Post {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The text, of at most [`MAX_TEXT_BYTES`]. Any characters are allowed and stored
        /// unchanged.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        text: String,
    } = 6,
    /// Upgrades the chat to the next rules version. Replicas submit this operation automatically,
    /// until the chat has reached `version`; see [`crate::NEWEST_RULES`].
    UseRules {
        /// The rules version that the replicas have approved.
        version: u16,
        /// Whether registration needs an invitation after the upgrade.
        registration: Registration,
        /// The approvals of the replicas that support the version, in ascending order of replica
        /// ID.
        approvals: BoundedVec<GivenApproval, MAX_REPLICAS>,
    } = 7,
    /// Publishes a device's new encryption key. The operation must carry the author's own
    /// signature.
    SetEncryptionKey {
        /// The X25519 public key. All zeros means that the device receives no room keys.
        key: [u8; 32],
        /// The key's version, which starts at 1 and increases by one each time.
        version: u32,
    } = 8,
    // Variants 8, 11 and 13 to 18 support devices and encrypted rooms.
    /// Creates an invitation link. Anybody who holds the link's secret key can join.
    CreateTicket {
        /// The link's public key.
        key: PublicKey,
        /// The access that the link grants.
        opens: Opens,
        /// When the link expires.
        until: WallTime,
        /// The creator's label for the link, which may be empty; see [`crate::MAX_LABEL_BYTES`].
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        label: String,
    } = 9,
    /// Joins through an invitation link. The link's key is the author, and the guest's key is the
    /// session. The signature is bound to that session, so a copy of the operation admits nobody
    /// else.
    RedeemTicket {
        /// The name to register for a new user. An existing user keeps their name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        name: String,
        /// A salt, despite its name: random bytes since rules version 5, or zeros. Outsiders see
        /// the operation's digest, and could otherwise find `name` by guessing.
        encryption_key: [u8; 32],
        /// The guest mark for an encrypted room (see `sealed::guest_mark`), and otherwise zeros.
        previous: Digest,
    } = 10,
    /// Replaces a user's list of devices and recovery codes. The operation must carry the author's
    /// own signature.
    SetDevices {
        /// The new device list.
        list: DeviceList,
    } = 11,
    /// Withdraws an invitation link.
    Revoke {
        /// The link's public key.
        key: PublicKey,
    } = 12,
    /// Adds a user to an encrypted room. The operation must carry the author's own signature.
    Admit {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The ID of the room's newest key rotation.
        previous: Digest,
        /// The user to add.
        person: PublicKey,
        /// The number of that user's newest device list, as far as the author knows.
        list: u32,
        /// The number of the oldest room key that the user may have, or
        /// [`crate::sealed::FROM_NOW_ON`].
        first_key: u64,
    } = 13,
    /// Rotates a room's key. The first rotation turns on end-to-end encryption.
    RotateKey {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The ID of the room's newest rotation, or zeros for the first rotation.
        previous: Digest,
        /// The digest of the recipients' encryption keys; see [`crate::sealed::readers_digest`].
        readers: Digest,
        /// The digest of the room's roster; see [`crate::sealed::Roster::digest`].
        roster: Digest,
        /// A hash of the new room key, with which recipients verify the key.
        commitment: [u8; 32],
        /// The device's signature over [`crate::sealed::RotationHeader::signing_bytes`].
        signature: outvote_sdk::keys::Signature,
        /// The room key, encrypted separately for each device and recovery code that has an
        /// encryption key.
        wrapped: Blob<{ super::MAX_READERS * super::WRAPPED_KEY_BYTES }>,
    } = 14,
    /// Asks the members of an encrypted room for a range of room keys that this device lacks.
    RequestKeys {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The number of the oldest requested key.
        first: u64,
        /// The number of the newest requested key.
        last: u64,
    } = 15,
    /// Stores a range of room keys for a member's device or recovery code to fetch.
    ShareKeys {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The device or recovery code that receives the keys.
        device: PublicKey,
        /// The number of the oldest shared key.
        first: u64,
        /// The number of the newest shared key.
        last: u64,
        /// The room keys, encrypted for the recipient.
        sealed: Blob<{ super::MAX_SHARE_BYTES }>,
    } = 16,
    /// Opens a pairing offer, which lets one new device ask to be added to the author's device
    /// list.
    OfferDevice {
        /// The public key that is derived from the pairing code.
        key: PublicKey,
        /// When the offer expires, at most ten minutes from now. A past time withdraws the offer.
        until: WallTime,
    } = 17,
    /// Responds to a pairing offer. The offer's key is the author, and the new device's key is the
    /// session.
    ProposeDevice {
        /// The new device's first encryption key.
        encryption_key: [u8; 32],
        /// The new device's label; see [`crate::devices::DeviceEntry::label`].
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        label: String,
    } = 18,
    /// Opens the direct message room with another user. A user's room with themselves is their
    /// notebook.
    OpenDirect {
        /// The other user.
        person: PublicKey,
    } = 19,
    /// Deletes a message permanently, by removing its content and its edits from the state.
    HideMessage {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The index of the message to delete.
        index: u64,
    } = 20,
    /// Posts an entry, such as a message, an edit or a reaction, which replicas treat as opaque
    /// bytes.
    PostContent {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The mentioned users, who should be notified.
        notify: BoundedVec<PublicKey, MAX_NOTIFIED>,
        /// An encoded [`crate::Content`], or its ciphertext in an encrypted room.
        content: Blob<MAX_CONTENT_BYTES>,
    } = 21,
    /// Uploads the next piece of a file.
    PutPiece {
        /// The room whose readers may download the file.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The SHA-256 digest of the whole file.
        file: Digest,
        /// The size of the whole file in bytes.
        size: u32,
        /// The number of this piece, counting from 0.
        number: u16,
        /// The piece's bytes.
        data: Blob<PIECE_BYTES>,
    } = 22,
    /// Deletes a file. From rules version 8, it also cancels the author's own reservation of a
    /// blob with this digest.
    DropFile {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The user who uploaded the file.
        author: PublicKey,
        /// The file's digest.
        file: Digest,
    } = 23,
    /// Assigns a role to a member of a room.
    SetRole {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The member whose role changes.
        person: PublicKey,
        /// The new role.
        role: Role,
    } = 24,
    /// Mutes or bans a user in a room until a given time.
    Restrict {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The user to restrict.
        person: PublicKey,
        /// Whether to mute or to ban.
        what: Restriction,
        /// When the restriction ends. A value of 0 lifts the restriction.
        until: WallTime,
    } = 25,
    /// Claims ownership of a room whose owners are inactive.
    ClaimRoom {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 26,
    /// Sets a room's display title, symbol and colour. The name that identifies the room does not
    /// change.
    RenameRoom {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The new title, symbol and colour.
        shown: Title,
    } = 27,
    /// Registers the invitation link through which a replica's owner joins. The link's key is the
    /// author. It replaces the replica's earlier link.
    OpenSeat {
        /// The link's public key.
        key: PublicKey,
        /// The replica's signature on [`crate::owner_link_statement`].
        approval: GivenApproval,
    } = 28,
    /// Replaces the Web Push subscription of the author's device. Replicas always conceal this
    /// operation, because it contains secrets.
    SetPush {
        /// The new subscription, or `None` to unsubscribe.
        subscription: Option<PushSubscription>,
    } = 29,
    /// Reserves storage for a blob, which the author may then upload and post within 24 hours.
    ReserveBlob {
        /// The room in which the blob will be posted.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The digest of the blob's manifest.
        digest: Digest,
        /// The blob's size in bytes.
        size: u64,
    } = 30,
    /// Posts the message to which an uploaded blob belongs.
    PostBlob {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The mentioned users, who should be notified.
        notify: BoundedVec<PublicKey, MAX_NOTIFIED>,
        /// An encoded [`crate::Content::Blob`], or its ciphertext in an encrypted room.
        content: Blob<MAX_CONTENT_BYTES>,
        /// The reserved blob.
        id: BlobId,
        /// A quorum's signatures on [`BlobId::approval_statement`], in ascending order of replica
        /// ID.
        approvals: BoundedVec<GivenApproval, MAX_REPLICAS>,
    } = 31,
    /// Publishes the disk space that a replica offers for blobs. Replicas submit this operation
    /// automatically.
    SetCapacity {
        /// The replica's capacity in bytes.
        bytes: u64,
        /// The replica's signature on [`crate::capacity_statement`].
        approval: GivenApproval,
    } = 32,
    /// Records one replica's approval, and carries the decision out once a quorum has approved.
    /// Any session may submit it.
    Approve {
        /// The decision.
        decision: Decision,
        /// The replica's signature on [`Decision::statement`].
        approval: GivenApproval,
    } = 224,
    /// Changes the author's profile. A field that is `None` stays unchanged.
    SetProfile {
        /// The new display name. An empty one removes it.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::maybe_text")]
        display_name: Option<String>,
        /// The new picture. An empty one removes it.
        picture: Option<Blob<MAX_OPERATION_BYTES>>,
        /// Whether the user shares read marks.
        shares_reading: Option<bool>,
    } = 227,
    /// Returns the digest of a closed poll and its votes, which the receipt then proves.
    CertifyPoll {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The poll's index.
        index: u64,
    } = 228,
    /// Erases the original text of the author's encrypted message, which an edit has replaced.
    EraseText {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The message's index.
        index: u64,
        /// The edit's index.
        edit: u64,
        /// The message without its original text, encrypted with the same room key as before.
        content: Blob<MAX_CONTENT_BYTES>,
    } = 234,
    /// Declares that one encrypted room continues in another. The author must own both. The members
    /// of the new room cannot write in the old one until they submit `StayInRoom`.
    ReplaceRoom {
        /// The old room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The new room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        successor: String,
    } = 235,
    /// Lets the author write again in a room that was replaced.
    StayInRoom {
        /// The old room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
    } = 236,
}

impl ChatOperation {
    /// Returns true if the bytes start like a `SetPush` operation. They may then contain secrets,
    /// even if the rest is malformed.
    pub(crate) const fn is_set_push(bytes: &[u8]) -> bool {
        matches!(bytes, [29, ..])
    }

    /// G37: returns true if the rules store the operation with its author's own signature, for
    /// clients to verify. The request's signature cannot replace that one.
    #[must_use]
    pub fn needs_author_signature(&self) -> bool {
        match self {
            Self::SetDevices { .. } | Self::SetEncryptionKey { .. } | Self::Admit { .. } => true,
            // Only a link to an encrypted room has these fields.
            Self::CreateTicket { opens: Opens::Room { previous, first_key, .. }, .. } => {
                *previous != Digest::ZERO || *first_key != 0
            }
            Self::RedeemTicket { previous, .. } => *previous != Digest::ZERO,
            _ => false,
        }
    }

    /// Returns the room that the operation names, if any.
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
            | Self::SetPush { .. }
            | Self::SetCapacity { .. }
            | Self::Approve { .. }
            | Self::SetProfile { .. }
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
            | Self::ReserveBlob { room, .. }
            | Self::PostBlob { room, .. }
            | Self::PutPiece { room, .. }
            | Self::DropFile { room, .. }
            | Self::SetRole { room, .. }
            | Self::Restrict { room, .. }
            | Self::RenameRoom { room, .. }
            | Self::CertifyPoll { room, .. }
            | Self::EraseText { room, .. }
            | Self::ReplaceRoom { room, .. }
            | Self::StayInRoom { room }
            | Self::ClaimRoom { room } => Some(room),
        }
    }

    /// Returns true if a user name, room name or title in the operation contains part of an
    /// invitation link.
    #[must_use]
    pub fn refers_to_invitation(&self) -> bool {
        let name = match self {
            Self::RenameRoom { shown, .. } if Invitation::is_part(&shown.title) => return true,
            Self::Register { name } | Self::RedeemTicket { name, .. } => Some(name.as_str()),
            _ => self.room(),
        };
        name.is_some_and(Invitation::is_part)
    }

    /// Returns the canonical encoding of the operation.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes an operation.
    ///
    /// # Errors
    /// Fails unless the bytes are exactly the canonical encoding of an operation.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode(bytes)
    }
}
