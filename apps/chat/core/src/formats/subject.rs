//! Finds the *subject* of an edit, a reaction or a deletion, which is the entry that it refers to.

use super::{Content, EncryptedMessage, EntryView};

/// Returns true if an entry is an edit, a reaction or a deletion, or may be one when decrypted.
#[must_use]
pub fn targets_another_entry(entry: &EntryView) -> bool {
    EncryptedMessage::is_about(&entry.content) || subject_of(entry).is_some()
}

/// Returns the index of the entry that a decrypted edit, reaction or deletion refers to.
#[must_use]
pub fn subject_of(entry: &EntryView) -> Option<u64> {
    if entry.is_message() { None } else { subject_in(&Content::read(&entry.content)?) }
}

/// Returns the index of the entry that an edit, a reaction or a deletion refers to.
pub(crate) const fn subject_in(content: &Content) -> Option<u64> {
    match content {
        Content::Edit { index, .. } | Content::Reaction { index, .. } | Content::Hidden { index } => {
            Some(*index)
        }
        Content::Text { .. }
        | Content::File(_)
        | Content::Blob(_)
        | Content::Changed { .. }
        | Content::Renamed(_) => None,
    }
}
