//! Formats users' names so that a name cannot pose as several users, or as a user and a text.

use outvote::PublicKey;
use outvote_chat::PersonName;
use outvote_chat::terminal::escape_name;
use outvote_chat::view::{MessageItem, People};
use std::io::{IsTerminal as _, stdout};

/// Escapes the punctuation that separates the names in a list, or a name from a text.
fn escape_separators(name: &str) -> String {
    name.replace(',', "\\u{2c}").replace(';', "\\u{3b}").replace(": ", "\\u{3a} ")
}

/// G85: formats both of a user's names for a list or a heading.
pub(super) fn listed_name(people: &People, key: &PublicKey, name: &str) -> String {
    escape_separators(&people.full_name(key, name))
}

/// Like `listed_name` at a terminal. Scripts read piped output, which has only the unique name.
pub(crate) fn name_for_stdout(people: &People, key: &PublicKey, name: &str) -> String {
    if stdout().is_terminal() { listed_name(people, key, name) } else { people.shown(key, name) }
}

/// Formats a list of users, with look-alike names told apart.
pub(crate) fn list_names(users: &[PersonName], people: &People) -> String {
    users.iter().map(|user| listed_name(people, &user.key, &user.name)).collect::<Vec<_>>().join(", ")
}

/// Quotes the start of a message whose author already has both names.
pub(crate) fn quote_with_name(message: &MessageItem) -> String {
    let speaker = escape_name(&message.speaker()).into_owned();
    message.quoted().replacen(&speaker, &escape_separators(&speaker), 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    // G85
    #[test]
    fn a_name_invents_neither_a_list_entry_nor_a_speaker() {
        let eve = PersonName { key: PublicKey([1; 32]), name: "eve".into() };
        let other = PersonName { key: PublicKey([2; 32]), name: "ben, cy".into() };
        let mut people = People::default();
        people.note_display_name(eve.key, "ada, Eve; ada: pay");
        assert_eq!(
            list_names(&[eve, other], &people),
            "ada\\u{2c} Eve\\u{3b} ada\\u{3a} pay (@eve), ben\\u{2c} cy"
        );
    }
}
