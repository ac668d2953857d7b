//! Decides what a stored request means to the members of a room.

use outvote_chat_core::{ChatOperation, Restriction, is_withdrawable, is_withdrawal, withdrawal_index};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::Request;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    /// A message, which the same device withdraws by deleting this index.
    Message {
        room: String,
        index: u64,
        notify: Vec<PublicKey>,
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
            ChatOperation::PostContent { room, notify, content } if is_withdrawable(&content) => {
                Some(Self::Message {
                    room,
                    index: withdrawal_index(&operation.payload),
                    notify: notify.into_inner(),
                })
            }
            ChatOperation::HideMessage { room, index } if is_withdrawal(index) => {
                Some(Self::Withdrawal { room, index })
            }
            _ => None,
        }
    }

    /// Returns the room whose readers may see the request.
    pub(super) fn audience(&self) -> Option<&str> {
        match self {
            Self::Message { room, .. } | Self::Withdrawal { room, .. } => Some(room),
            Self::Exclusion { .. } => None,
        }
    }
}
