//! Tells apart the different senders of one export who have the same name.

use outvote::Digest;
use outvote_chat::MAX_NAME_BYTES;
use outvote_chat::import::Message;
use std::collections::{BTreeMap, BTreeSet};

/// The start of a tag, as in `Alex (#0a041b)`, and its number of hexadecimal digits.
const TAG_START: &str = " (#";
const TAG_DIGITS: usize = 6;

/// Adds a tag to each name that several senders share, and returns the new names. `senders`
/// identifies the sender of each message, where the export does.
///
/// A tag depends only on the sender, so it means the same person in every export.
pub(crate) fn tag_namesakes(messages: &mut [Message], senders: &[Option<Digest>]) -> BTreeSet<String> {
    let mut by_name = BTreeMap::<String, BTreeSet<Digest>>::new();
    for (message, sender) in messages.iter().zip(senders) {
        by_name.entry(message.nick.clone()).or_default().extend(sender);
    }
    by_name.retain(|_, senders| senders.len() > 1);
    let mut tagged = BTreeSet::new();
    for (Message { nick, .. }, sender) in messages.iter_mut().zip(senders) {
        let Some(sender) = sender.filter(|_| by_name.contains_key(nick.as_str())) else { continue };
        let tag = format!("{TAG_START}{})", &sender.to_hex()[..TAG_DIGITS]);
        nick.truncate(nick.floor_char_boundary(MAX_NAME_BYTES - tag.len()));
        nick.push_str(&tag);
        tagged.insert(nick.clone());
    }
    tagged
}

/// Removes a name's tag, which an export from before the namesake's first message does not get.
pub(super) fn without_tag(name: &str) -> &str {
    let parts = name.strip_suffix(')').and_then(|name| name.rsplit_once(TAG_START));
    parts
        .filter(|(_, tag)| tag.len() == TAG_DIGITS && tag.bytes().all(|byte| byte.is_ascii_hexdigit()))
        .map_or(name, |(name, _)| name)
}
