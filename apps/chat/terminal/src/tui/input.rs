//! The text field in which the user types a message.

use outvote_chat::MAX_TEXT_BYTES;

/// An editable multi-line text with a cursor.
#[derive(Clone, Debug, Default)]
pub(super) struct Input {
    text: String,
    /// The cursor position, as a byte offset at a character boundary.
    at: usize,
}

impl Input {
    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// Returns the text before and after the cursor.
    pub(super) fn around(&self) -> (&str, &str) {
        self.text.split_at(self.at)
    }

    /// Returns the text and clears the field.
    pub(super) fn take(&mut self) -> String {
        std::mem::take(self).text
    }

    /// Inserts text at the cursor. Returns false, and inserts nothing, if the message would become
    /// too long.
    pub(super) fn insert(&mut self, text: &str) -> bool {
        let fits = self.text.len() + text.len() <= MAX_TEXT_BYTES;
        if fits {
            self.text.insert_str(self.at, text);
            self.at += text.len();
        }
        fits
    }

    /// Puts a text on its own line before the current one. The cursor keeps its place.
    pub(super) fn prepend_line(&mut self, line: &str) {
        let separator = if self.text.is_empty() { "" } else { "\n" };
        self.text = format!("{line}{separator}{}", self.text);
        self.at += line.len() + separator.len();
    }

    /// Inserts a character at the cursor, unless the message would become too long.
    pub(super) fn push(&mut self, character: char) {
        self.insert(character.encode_utf8(&mut [0; 4]));
    }

    pub(super) fn left(&mut self) {
        self.at -= last_of(self.around().0);
    }

    pub(super) fn right(&mut self) {
        self.at += self.around().1.chars().next().map_or(0, char::len_utf8);
    }

    /// Moves the cursor to the beginning of the line.
    pub(super) fn home(&mut self) {
        self.at = self.around().0.rfind('\n').map_or(0, |end| end + 1);
    }

    /// Moves the cursor to the end of the line.
    pub(super) fn end(&mut self) {
        let behind = self.around().1;
        self.at += behind.find('\n').unwrap_or(behind.len());
    }

    /// Deletes the character before the cursor.
    pub(super) fn backspace(&mut self) {
        self.delete_before(last_of(self.around().0));
    }

    /// Deletes the character after the cursor.
    pub(super) fn delete(&mut self) {
        if !self.around().1.is_empty() {
            self.text.remove(self.at);
        }
    }

    /// Deletes the word before the cursor, with any white space that follows it.
    pub(super) fn delete_word(&mut self) {
        let before = self.around().0;
        let is_blank = |(_, character): &(usize, char)| character.is_whitespace();
        let blank = before.trim_end().char_indices().rfind(is_blank);
        let rest = blank.map_or(0, |(at, character)| at + character.len_utf8());
        self.delete_before(before.len() - rest);
    }

    /// Deletes from the beginning of the line to the cursor.
    pub(super) fn delete_line(&mut self) {
        let before = self.around().0;
        self.delete_before(before.len() - before.rfind('\n').map_or(0, |end| end + 1));
    }

    fn delete_before(&mut self, bytes: usize) {
        self.text.replace_range(self.at - bytes..self.at, "");
        self.at -= bytes;
    }
}

/// Returns the length in bytes of a text's last character.
fn last_of(text: &str) -> usize {
    text.chars().next_back().map_or(0, char::len_utf8)
}
