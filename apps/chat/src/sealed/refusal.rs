//! Why replicas refuse something in a sealed room.

/// The sentences name no room: refusals stand in blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SealRefusal {
    /// The operation is for sealed rooms.
    #[error("this room is not sealed: its owner has to seal it first")]
    NotSealed,
    /// It would show a text to replicas, or let somebody in without a signature.
    #[error("this room is sealed, and takes nothing that machines can read: use a newer program")]
    TextNotSealed,
    /// The room needs a rotation, or has a newer one.
    #[error("the room's key is outdated: get or make a new one, and try again")]
    KeyOutdated,
    /// The operation names another rotation or roster than the newest.
    #[error("the room has changed meanwhile: look at it and try again")]
    RosterChanged,
    /// Somebody would get keys from before their time.
    #[error("that part of the room's past is not yours to read or to give: leave it out")]
    NotTheirHistory,
}

impl SealRefusal {
    /// The stable word for programs.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::NotSealed => "bad-operation",
            Self::TextNotSealed => "text-not-sealed",
            Self::KeyOutdated => "key-outdated",
            Self::RosterChanged => "roster-changed",
            Self::NotTheirHistory => "not-allowed",
        }
    }
}
