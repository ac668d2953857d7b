//! Decides what a stored request means to the members of a room.

use outvote_chat_core::{ChatOperation, Restriction};
use outvote_types::{Digest, Request};

/// U4: deletions from this index on are withdrawals. No room has that many entries.
const FIRST_WITHDRAWAL: u64 = 1 << 52;
/// The first bytes of a text, and of an encrypted message that may be one.
const TEXT_KINDS: [u8; 2] = [0, 4];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    /// A message, which the same device withdraws by deleting this index.
    Message {
        room: String,
        index: u64,
    },
    Withdrawal {
        room: String,
        index: u64,
    },
    /// It may take somebody's access to this room away, or to every room if none is named.
    Exclusion {
        room: Option<String>,
    },
}

impl Subject {
    /// Returns `None` for a request that matters to other members only once it is confirmed.
    pub(super) fn of(request: &Request) -> Option<Self> {
        let operation = request.body.operations.first().filter(|operation| !operation.query)?;
        match ChatOperation::decode(&operation.payload).ok()? {
            ChatOperation::Remove { room, .. }
            | ChatOperation::Restrict { room, what: Restriction::Ban, .. } => {
                Some(Self::Exclusion { room: Some(room) })
            }
            ChatOperation::SetDevices { .. } => Some(Self::Exclusion { room: None }),
            // The chat's rules would act for that author, and not for the session's device.
            _ if operation.author.is_some() => None,
            ChatOperation::PostContent { room, content, .. }
                if content.first().is_some_and(|kind| TEXT_KINDS.contains(kind)) =>
            {
                let start = u64::from_be_bytes(*Digest::of(&operation.payload).0.first_chunk()?);
                Some(Self::Message { room, index: FIRST_WITHDRAWAL + (start >> 16) })
            }
            ChatOperation::HideMessage { room, index } if index >> 48 == FIRST_WITHDRAWAL >> 48 => {
                Some(Self::Withdrawal { room, index })
            }
            _ => None,
        }
    }

    /// Returns the room whose members may see the request.
    pub(super) fn audience(&self) -> Option<&str> {
        match self {
            Self::Message { room, .. } | Self::Withdrawal { room, .. } => Some(room),
            Self::Exclusion { .. } => None,
        }
    }
}
