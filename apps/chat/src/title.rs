//! How a room is shown. Its name stays what programs ask for it by.

use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;

/// Bytes of a room's sign at most.
pub const MAX_SIGN_BYTES: usize = 32;

/// A room's title and picture. Each part may be left empty, and clients then choose.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Title {
    /// Shown in place of the name, and not unique. See [`crate::is_name`].
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub title: String,
    /// A letter or an emoji. Replicas cannot tell, since Unicode grows, and check its length alone.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub sign: String,
    /// The colour behind the sign, in degrees below 360.
    pub hue: Option<u16>,
}

/// The title of one room.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct RoomTitle {
    /// The room's name, as it was asked for.
    pub room: String,
    /// How it is shown.
    #[serde(flatten)]
    pub shown: Title,
}
