//! The ID that makes a reply idempotent.

use outvote_sdk::Digest;
use std::fmt::{self, Display};

/// Identifies the n-th reply of this device to one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReplyId {
    /// The digest of the room's ID, which is safe in a file name.
    pub(super) room: Digest,
    pub(super) index: u64,
    ordinal: u32,
}

impl ReplyId {
    pub(crate) fn new(room: &str, index: u64, ordinal: u32) -> Self {
        Self { room: Digest::of(room.as_bytes()), index, ordinal }
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (room, rest) = text.split_once('-')?;
        let (index, ordinal) = rest.split_once('-')?;
        Some(Self {
            room: Digest::from_hex(room)?,
            index: index.parse().ok()?,
            ordinal: ordinal.parse().ok()?,
        })
    }
}

impl Display for ReplyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}", self.room.to_hex(), self.index, self.ordinal)
    }
}
