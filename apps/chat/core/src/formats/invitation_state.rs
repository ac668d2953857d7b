//! The replicas' view of invitation links, which they identify by the link's public key.

use super::{MemberView, PersonName, hex_key};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::{Digest, PublicKey};
use serde::Serialize;

/// The maximum number of people that one invitation link admits.
pub const MAX_GUESTS: u16 = 100;
/// The maximum number of valid invitation links per room.
pub const MAX_INVITATIONS: usize = 20;
/// The maximum length of an invitation link's label in bytes.
pub const MAX_LABEL_BYTES: usize = 256;

/// The access that an invitation link grants.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Opens {
    /// Membership of a room.
    Room {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The ID of an encrypted room's newest key rotation. All zeros for an unencrypted room.
        previous: Digest,
        /// The number of the oldest room key that guests may have. It is 0 if the room is not
        /// encrypted or the link grants no history.
        first_key: u64,
        /// How many people the link admits, at most [`MAX_GUESTS`].
        uses: u16,
    } = 0,
}

impl Opens {
    /// Grants membership of an unencrypted room to `uses` people.
    #[must_use]
    pub const fn room(room: String, uses: u16) -> Self {
        Self::Room { room, previous: Digest::ZERO, first_key: 0, uses }
    }
}

/// Whether an invitation link is still valid and, if not, why.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum InvitationState {
    /// The link is valid.
    Open = 0,
    /// The link has admitted as many people as it was created for.
    UsedUp = 1,
    /// The link's expiry time has passed.
    Expired = 2,
    /// The link was withdrawn.
    Withdrawn = 3,
    /// No link with this key exists, or its record has been pruned.
    Unknown = 4,
}

impl InvitationState {
    /// Returns a phrase that completes the sentence "this invitation ...".
    #[must_use]
    pub const fn describe(self) -> &'static str {
        match self {
            Self::Open => "works",
            Self::UsedUp => "is used up",
            Self::Expired => "has run out",
            Self::Withdrawn => "was withdrawn",
            Self::Unknown => "is not known here",
        }
    }
}

/// The status of an invitation link, which anybody who knows its public key can query.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct InvitationStatus {
    /// Whether the link is still valid.
    pub state: InvitationState,
    /// How many people the link admits in total.
    pub uses: u16,
    /// How many people have used the link.
    pub came: u16,
    /// When the link expires, in microseconds since the Unix epoch.
    pub until_us: u64,
    /// The link's room. It is disclosed to the link's holder, who signs the query with the link's
    /// key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub room: Option<String>,
    /// The link's creator, disclosed together with the room. Use this field, because the inviter
    /// named in the link itself is not authenticated. The link for a replica's owner has no
    /// creator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<PersonName>,
}

/// The details of an invitation link, as shown to the room's moderators and owners.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct InvitationView {
    /// The link's public key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The label that the creator gave the link.
    pub label: String,
    /// The link's creator.
    pub by: PersonName,
    /// When the link was created, in microseconds since the Unix epoch.
    pub created_us: u64,
    /// Whether the link is still valid.
    pub state: InvitationState,
    /// How many people the link admits in total.
    pub uses: u16,
    /// When the link expires, in microseconds since the Unix epoch.
    pub until_us: u64,
    /// The users who joined through the link, in the order in which they joined.
    pub came: Vec<MemberView>,
}

/// A replica and the user who joined through that replica's owner link.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct OwnerView {
    /// The replica's ID.
    pub replica: u16,
    /// The replica's owner, or `None` until the owner link is used.
    pub owner: Option<PersonName>,
}
