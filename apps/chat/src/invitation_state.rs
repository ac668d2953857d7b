//! Invitation links as the log knows them: by the public half of a key.

use crate::answer::MemberView;
use crate::views::{PersonName, hex_key};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Digest, PublicKey};
use serde::Serialize;

/// People whom one invitation lets in at most.
pub const MAX_GUESTS: u16 = 100;
/// Invitations of one room that work at a time.
pub const MAX_INVITATIONS: usize = 20;
/// Bytes of an invitation's label at most.
pub const MAX_LABEL_BYTES: usize = 256;

/// What an invitation opens.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Opens {
    /// A room.
    Room {
        /// Which.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// For encrypted rooms; zeros until there are any.
        previous: Digest,
        /// As above.
        first_key: u64,
        /// For how many people, see [`MAX_GUESTS`].
        uses: u16,
    } = 0,
}

impl Opens {
    /// A room, for so many people.
    #[must_use]
    pub const fn room(room: String, uses: u16) -> Self {
        Self::Room { room, previous: Digest::ZERO, first_key: 0, uses }
    }
}

/// Whether an invitation lets people in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum InvitationState {
    /// It does.
    Open = 0,
    /// As many came as it was for.
    UsedUp = 1,
    /// Its time is over.
    Expired = 2,
    /// Somebody ended it.
    Withdrawn = 3,
    /// There is none with this key, or none any more.
    Unknown = 4,
}

impl InvitationState {
    /// What is to be said of an invitation.
    #[must_use]
    pub const fn in_words(self) -> &'static str {
        match self {
            Self::Open => "works",
            Self::UsedUp => "is used up",
            Self::Expired => "has run out",
            Self::Withdrawn => "was withdrawn",
            Self::Unknown => "is not known here",
        }
    }
}

/// An invitation as everybody is told of it who has its key.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct InvitationStatus {
    /// Whether it lets people in.
    pub state: InvitationState,
    /// For how many people it is.
    pub uses: u16,
    /// How many came.
    pub came: u16,
    /// Until when it works, microseconds since the Unix epoch.
    pub until_us: u64,
    /// What it opens, for who asks with the link's own key: whoever holds the link.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub room: Option<String>,
    /// Who made it, told with the room: nothing signs the name that a link gives. Nobody made the
    /// link of a machine's owner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<PersonName>,
}

/// An invitation as those see it who look after its room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct InvitationView {
    /// Its key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// What its maker calls it.
    pub label: String,
    /// Who made it.
    pub by: PersonName,
    /// When, microseconds since the Unix epoch.
    pub created_us: u64,
    /// Whether it lets people in.
    pub state: InvitationState,
    /// For how many people it is.
    pub uses: u16,
    /// Until when it works, microseconds since the Unix epoch.
    pub until_us: u64,
    /// Who came, in this order.
    pub came: Vec<MemberView>,
}

/// A machine, and who came in by its own link.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct SeatView {
    /// The member's number.
    pub replica: u16,
    /// Its owner, once the link is used.
    pub owner: Option<PersonName>,
}
