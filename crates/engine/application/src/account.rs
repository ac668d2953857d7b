//! The accounts between which a replica shares its capacity.

use outvote_types::Digest;

/// The party that a command counts against when a replica decides whether to admit it.
///
/// Keys are free to create, so a limit per key limits nothing. An account is something that your
/// application hands out, such as a user name or an invitation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Account {
    /// The author's key is its own account once one of its commands has succeeded. Until then, the
    /// author is a stranger.
    #[default]
    Author,
    /// The command has no account. All strangers share one small budget.
    Stranger,
    /// An account of the application. Create it with [`Account::named`].
    Named(Digest),
}

impl Account {
    /// Returns the account with this name, which may be any bytes.
    #[must_use]
    pub fn named(name: impl AsRef<[u8]>) -> Self {
        Self::Named(Digest::of(name.as_ref()))
    }
}
