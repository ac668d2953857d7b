//! The types in responses about an encrypted room's keys.

use super::roster::{RosterDiff, WRAPPED_KEY_BYTES};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::keys::Signature;
use outvote_sdk::{Digest, PublicKey};

/// The current encryption status of a room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct EncryptionStatus {
    /// The room's name, as spelled in the query.
    pub room: String,
    /// The number of the newest rotation, counting from 1.
    pub number: u64,
    /// The ID of the newest rotation.
    pub id: Digest,
    /// True if the room key must be rotated before the next message is encrypted. Since rules
    /// version 10, age alone does not cause this.
    pub is_outdated: bool,
    /// When the room key becomes seven days old, in microseconds since the Unix epoch.
    /// Clients also compare it with their own clock, because the chat's time does not advance while
    /// the chat is idle.
    pub until_us: u64,
    /// The index of the notice that marks where the room became encrypted.
    pub since: u64,
    /// The number of the oldest room key that the caller may have. It is 0 if the caller is an
    /// invitation link.
    pub first_key: u64,
    /// The number of `RequestKeys` operations so far, from which clients detect new requests.
    pub requests: u64,
    /// The number of `ShareKeys` operations so far, from which clients detect new shares.
    pub shares: u64,
}

/// A key rotation as the replicas store it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Rotation {
    /// The changes from the previous rotation's roster.
    pub step: RosterDiff,
    /// The user who generated the room key.
    pub person: PublicKey,
    /// The device that generated the room key.
    pub device: PublicKey,
    /// A hash of the room key, with which recipients verify the key.
    pub commitment: [u8; 32],
    /// The device's signature over [`super::RotationHeader::signing_bytes`].
    pub signature: Signature,
    /// The index of the room's next entry at the time of the rotation.
    pub index: u64,
    /// The block's timestamp, in microseconds since the Unix epoch.
    pub time_us: u64,
    /// The room key as wrapped for the query's `reader`, if that key was among the recipients.
    pub wrapped: Option<[u8; WRAPPED_KEY_BYTES]>,
}

/// The roster and encryption keys that a room's next rotation must refer to.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct NextRoster {
    /// The number of the newest rotation, or 0 if the room is not encrypted yet.
    pub number: u64,
    /// The changes from the newest rotation's roster to the current members.
    pub step: RosterDiff,
    /// The encryption key of each device and recovery code, in roster order. No key is wrapped for
    /// an all-zero entry.
    pub readers: Vec<[u8; 32]>,
}

/// Room keys that a member encrypted for one device or recovery code.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct KeyShare {
    /// The share's number among all shares in the room, counting from 1.
    pub number: u64,
    /// The encrypted room keys.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::bytes")]
    pub sealed: Vec<u8>,
}

/// A device's outstanding request for a range of room keys.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct KeyRequest {
    /// The user who requested the keys.
    pub person: PublicKey,
    /// The device that needs the keys.
    pub device: PublicKey,
    /// The number of the oldest missing key.
    pub first: u64,
    /// The number of the newest missing key.
    pub last: u64,
    /// When the request was made, in microseconds since the Unix epoch.
    pub time_us: u64,
}
