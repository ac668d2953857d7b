//! G93: the tag with which replicas mark a message whose original text an edit has erased.

use super::MAX_NOTIFIED;
use outvote_sdk::PublicKey;

const PREFIX: &[u8; 24] = b"outvote edit\0\0\0\0\0\0\0\0\0\0\0\0";

/// The kind of the notice that an encrypted message's text was erased. It has no fields.
pub(crate) const ERASED_NOTE: u8 = 133;

/// The last item in a message's list of users to notify, once its original text is erased. It has
/// the index of the edit that last replaced the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EditTag(pub u64);

impl EditTag {
    /// Returns the tag in a list of users to notify.
    #[must_use]
    pub fn of(notify: &[PublicKey]) -> Option<Self> {
        let index = notify.last()?.0.strip_prefix(PREFIX)?;
        Some(Self(u64::from_le_bytes(index.try_into().ok()?)))
    }

    pub(crate) fn is_tag(key: &PublicKey) -> bool {
        key.0.starts_with(PREFIX)
    }

    /// Puts this tag in place of an earlier one. In a full list, it replaces the last user.
    pub(crate) fn put_into(self, notify: &mut Vec<PublicKey>) {
        let mut tag = [0; 32];
        tag[..24].copy_from_slice(PREFIX);
        tag[24..].copy_from_slice(&self.0.to_le_bytes());
        notify.retain(|key| !Self::is_tag(key));
        notify.truncate(MAX_NOTIFIED - 1);
        notify.push(PublicKey(tag));
    }
}
