//! Decides whether an edit applies to its message, and puts its text in place of the original.

use super::{Content, EntryView, MAX_SEALED_CONTENT_BYTES, PollContent, PollTag, Reported};
use borsh::BorshDeserialize as _;

/// How long after posting a message its author can edit it.
pub const EDITABLE_US: u64 = 24 * 3600 * 1_000_000;

/// The trailing fields of a text before the salt of its stamp.
type FieldsBeforeSalt = (Option<Reported>, Option<String>, Option<[u8; 32]>, Option<u64>);
const SALT_BYTES: usize = 16;

/// G16: returns the text that `edit` gives to `message`, or `None` if it does not apply. Both
/// entries must be decrypted.
#[must_use]
pub fn edited_text(message: &EntryView, edit: &EntryView) -> Option<String> {
    let Content::Edit { index, text } = Content::read(&edit.content)? else { return None };
    let fits = match Content::read(&message.content)? {
        // G78: replicas cannot reject an encrypted edit of a poll.
        Content::Text { .. } => {
            !text.is_empty() && PollContent::read(&message.notify, &message.content).is_none()
        }
        Content::File(_) | Content::Blob(_) => true,
        _ => false,
    };
    let is_by_author = index == message.index && edit.key == message.key;
    let is_in_time = edit.time_us <= message.time_us.saturating_add(EDITABLE_US);
    (fits && is_by_author && is_in_time && !PollTag::is_of_vote(&edit.notify)).then_some(text)
}

/// G93: returns a message's plain content with another text or caption, and all its other fields.
/// If that would be too long, the text is left empty, and readers get it from the edit.
#[must_use]
pub fn with_text(mut content: &[u8], new: &str) -> Option<Vec<u8>> {
    let mut message = Content::deserialize(&mut content).ok()?;
    let mut trailing = content.to_vec();
    if matches!(message, Content::Text { .. }) {
        clear_salt(&mut trailing);
    }
    let mut encode_with = |new: &str| {
        match &mut message {
            Content::Text { text, .. } => new.clone_into(text),
            Content::File(file) => new.clone_into(&mut file.text),
            Content::Blob(file) => new.clone_into(&mut file.text),
            _ => return None,
        }
        Some([&message.encode()[..], &trailing].concat())
    };
    encode_with(new).filter(|whole| whole.len() <= MAX_SEALED_CONTENT_BYTES).or_else(|| encode_with(""))
}

/// U16: with the salt, the ID in a later message would confirm a guess of the erased text.
fn clear_salt(trailing: &mut [u8]) {
    let mut rest = &*trailing;
    if FieldsBeforeSalt::deserialize(&mut rest).is_ok() && rest.len() > SALT_BYTES && rest[0] == 1 {
        let start = trailing.len() - rest.len() + 1;
        trailing[start..start + SALT_BYTES].fill(0);
    }
}
