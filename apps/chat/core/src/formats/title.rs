//! A room's display title. Programs still identify the room by its name, which never changes.

use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;

/// The maximum length of a room's symbol in bytes.
pub const MAX_SIGN_BYTES: usize = 32;

/// A room's display title and icon. Clients choose a default for each part that is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Title {
    /// The text shown instead of the room's name. It need not be unique, but must satisfy
    /// [`crate::is_name`].
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub title: String,
    /// The icon's symbol: one letter or emoji. Replicas limit its length but cannot check that it
    /// is a single symbol, because Unicode keeps adding new ones.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub sign: String,
    /// The hue of the icon's background, from 0 to 359 degrees.
    pub hue: Option<u16>,
}

/// A room's name together with its display title.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct RoomTitle {
    /// The room's name, as spelled in the query.
    pub room: String,
    /// The room's title and icon.
    #[serde(flatten)]
    pub shown: Title,
}
