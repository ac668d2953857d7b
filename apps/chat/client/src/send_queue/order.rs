//! Decides which queued operations must wait for each other. Order matters only within a room, so
//! an operation that cannot be sent holds up no other room.

use crate::session::ChatSession;
use outvote_chat_core::ChatOperation;
use outvote_sdk::PublicKey;

/// The part of the chat that an operation affects.
pub(super) enum Scope {
    /// One room, and the key of the link that the operation creates for it.
    Room(String, Option<PublicKey>),
    /// The invitation link that the operation revokes.
    Link(PublicKey),
    /// No room, as for a registration. Any later operation may depend on it.
    User,
    /// A room that is not known yet.
    AnyRoom,
}

impl Scope {
    pub(super) fn of(session: &ChatSession, operation: &ChatOperation, is_unresolved: bool) -> Self {
        match (operation, operation.room()) {
            (ChatOperation::Revoke { key }, _) => Self::Link(*key),
            (ChatOperation::CreateTicket { key, .. }, Some(room)) => {
                Self::of_room(session, room, Some(*key), is_unresolved)
            }
            (_, Some(room)) => Self::of_room(session, room, None, is_unresolved),
            (_, None) => Self::User,
        }
    }

    fn of_room(session: &ChatSession, room: &str, link: Option<PublicKey>, is_unresolved: bool) -> Self {
        let known = session.keyring().ok().flatten().and_then(|keyring| keyring.known_room(room));
        known.or((!is_unresolved).then(|| room.into())).map_or(Self::AnyRoom, |room| Self::Room(room, link))
    }

    /// Returns true if an operation with this scope must wait for an earlier one.
    pub(super) fn follows(&self, earlier: &Self) -> bool {
        match (self, earlier) {
            (Self::AnyRoom, _) | (_, Self::AnyRoom | Self::User) => true,
            (Self::Room(room, _), Self::Room(other, _)) => room == other,
            (Self::Link(key), Self::Room(_, created)) => Some(*key) == *created,
            _ => false,
        }
    }
}
