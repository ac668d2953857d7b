//! A device's Web Push subscription, in the form that `SetPush` carries and replicas store.

use super::RoomName;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::BoundedVec;
use std::fmt;

/// The maximum number of rooms with their own notification level.
const MAX_ROOM_LEVELS: usize = 500;

/// Selects the unread messages that cause a notification.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
#[non_exhaustive]
pub enum PushLevel {
    /// For a room, the subscription's default level. As the default level, `Always` in rooms of up
    /// to 20 members and `Mentions` in larger ones.
    Automatic = 0,
    /// Every unread message.
    Always = 1,
    /// Only messages that mention the user.
    Mentions = 2,
    /// No messages.
    Never = 3,
}

/// Everything that a replica needs to notify one device. Anybody who has these values can make the
/// device show a notification, so `Debug` omits them.
#[derive(Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[non_exhaustive]
pub struct PushSubscription {
    /// The push service's URL for the device, of at most 2,048 bytes. It is unchecked user input.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub endpoint: String,
    /// The scalar of the device's own P-256 key for VAPID (RFC 8292).
    pub vapid_private: [u8; 32],
    /// The matching public key, as an uncompressed point.
    pub vapid_public: [u8; 65],
    /// The body of every push, of at most 1 KiB, which the device encrypted for itself (RFC 8291).
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::bytes")]
    pub payload: Vec<u8>,
    /// The level of rooms that have no level of their own.
    pub default_level: PushLevel,
    /// The levels of up to 500 individual rooms.
    #[borsh(deserialize_with = "room_levels")]
    pub rooms: Vec<(String, PushLevel)>,
}

fn room_levels<R: borsh::io::Read>(reader: &mut R) -> borsh::io::Result<Vec<(String, PushLevel)>> {
    let levels = BoundedVec::<(RoomName, PushLevel), MAX_ROOM_LEVELS>::deserialize_reader(reader)?;
    Ok(levels.into_inner().into_iter().map(|(RoomName(room), level)| (room, level)).collect())
}

impl PushSubscription {
    /// Creates a subscription with automatic levels in all rooms.
    #[must_use]
    pub const fn new(
        endpoint: String,
        vapid_private: [u8; 32],
        vapid_public: [u8; 65],
        payload: Vec<u8>,
    ) -> Self {
        Self {
            endpoint,
            vapid_private,
            vapid_public,
            payload,
            default_level: PushLevel::Automatic,
            rooms: Vec::new(),
        }
    }
}

impl fmt::Debug for PushSubscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PushSubscription").finish_non_exhaustive()
    }
}
