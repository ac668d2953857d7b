//! Fitting another messenger's names and texts into this chat's limits.

use super::lines::ImportErrorKind;
use outvote_chat::import::{LogTime, Message};
use outvote_chat::{MAX_NAME_BYTES, MAX_TEXT_BYTES, composed, is_name};

/// Converts one message of another messenger. A name that is too long is shortened, and a text that
/// is too long becomes several consecutive messages.
///
/// # Errors
/// Fails if the sender has no usable name.
pub fn messenger_messages(
    sender: &str,
    text: &str,
    time: LogTime,
    line: u64,
) -> Result<Vec<Message>, ImportErrorKind> {
    let name = composed(sender.replace(char::is_control, " ").trim());
    let nick = name[..name.floor_char_boundary(MAX_NAME_BYTES)].trim_end();
    if !is_name(nick) {
        return Err(ImportErrorKind::Nick);
    }
    let mut messages = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let mut end = rest.floor_char_boundary(MAX_TEXT_BYTES);
        if end < rest.len() {
            let space = rest[..end].rfind(['\n', ' ']).filter(|space| *space > end / 2);
            end = space.map_or(end, |space| space + 1);
        }
        messages.push(Message { nick: nick.into(), text: rest[..end].into(), time, line, file: None });
        rest = &rest[end..];
    }
    Ok(messages)
}
