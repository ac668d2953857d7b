//! What members are told about the keys of a sealed room.

use super::roster::{Step, WRAPPED_KEY_BYTES};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{Digest, PublicKey, Signature};

/// How a sealed room stands.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Seal {
    /// Which room, as it was asked for.
    pub room: String,
    /// The number of the newest rotation. They count from 1.
    pub number: u64,
    /// Its id.
    pub id: Digest,
    /// Whether the next writer has to rotate.
    pub is_outdated: bool,
    /// When the key's seven days end, microseconds since the Unix epoch. The chat's own time stands
    /// still while nothing happens, so writers compare their clock too.
    pub until_us: u64,
    /// The index of the note that the room is sealed.
    pub since: u64,
    /// The number of the oldest key that the asker may have; 0 for the key of a link.
    pub first_key: u64,
    /// Rises with each `RequestKeys`.
    pub requests: u64,
    /// Rises with each `ShareKeys`.
    pub shares: u64,
}

/// A room key, as the log has it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Rotation {
    /// How its roster came from the one before.
    pub step: Step,
    /// Who made the key.
    pub person: PublicKey,
    /// On which device.
    pub device: PublicKey,
    /// What tells the key from any other.
    pub commitment: [u8; 32],
    /// See [`super::RotationHeader::signing_bytes`].
    pub signature: Signature,
    /// The index of the room's next entry at the time.
    pub index: u64,
    /// The agreed time, microseconds since the Unix epoch.
    pub time_us: u64,
    /// The key, if it was wrapped for the reader who was asked for.
    pub wrapped: Option<[u8; WRAPPED_KEY_BYTES]>,
}

/// What the next rotation of a room has to name.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct NextRoster {
    /// The number of the newest rotation; 0 if the room is not sealed.
    pub number: u64,
    /// From that one's roster to today's.
    pub step: Step,
    /// The encryption key of each key of each seat. Nothing is wrapped for zeros.
    pub readers: Vec<[u8; 32]>,
}

/// Room keys that a member encrypted for one device or recovery code.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Share {
    /// Its place among all shares of the room, from 1.
    pub number: u64,
    /// The keys.
    #[borsh(deserialize_with = "outvote_types::bounded::bytes")]
    pub sealed: Vec<u8>,
}

/// Room keys that a device asked for and did not get yet.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct KeyRequest {
    /// Who asks.
    pub person: PublicKey,
    /// For which device.
    pub device: PublicKey,
    /// The number of the oldest key.
    pub first: u64,
    /// That of the newest.
    pub last: u64,
    /// When, microseconds since the Unix epoch.
    pub time_us: u64,
}
