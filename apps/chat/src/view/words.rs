//! A message as one text, as a terminal and a transcript have it.

use super::timeline::MessageItem;
use crate::import::VIA;
use crate::terminal::{escape, escape_name};

/// Characters of a message that an answer repeats at most.
const QUOTED: usize = 60;
/// Stands for a message that this program cannot read.
pub(crate) const UNKNOWN_KIND: &str = "(this takes a newer version of this program)";

impl MessageItem {
    /// Who said it. A nick never stands alone, since its author may write any.
    #[must_use]
    pub fn speaker(&self) -> String {
        match &self.nick {
            Some(nick) => format!("{nick}{VIA}{})", self.author),
            None => self.author.clone(),
        }
    }

    /// The text, with the name of the file that it goes with.
    #[must_use]
    pub fn said(&self) -> String {
        match &self.file {
            Some(file) => format!("[file {}] {}", file.name, self.text).trim_end().into(),
            None => self.text.clone(),
        }
    }

    /// Who said it, and how it begins: what an answer to it shows.
    #[must_use]
    pub fn quoted(&self) -> String {
        let said = if self.is_deleted || self.is_unknown { self.in_words() } else { self.said() };
        let said = said.split_whitespace().collect::<Vec<_>>().join(" ");
        let quoted: String = said.chars().take(QUOTED).collect();
        let rest = if quoted.len() < said.len() { "..." } else { "" };
        format!("{}: {}{rest}", escape_name(&self.speaker()), escape(&quoted))
    }

    /// What was said, with what there is to say about it.
    #[must_use]
    pub fn in_words(&self) -> String {
        if self.is_deleted {
            return match &self.deleted_by {
                Some(name) => format!("(deleted by {})", escape_name(name)),
                None => "(deleted)".into(),
            };
        }
        if self.is_unknown {
            return UNKNOWN_KIND.into();
        }
        let remarks = self.remarks();
        if remarks.is_empty() { self.said() } else { format!("{} {remarks}", self.said()) }
    }

    /// What there is to say about it, such as `(to message 3) (edited) [👍 2]`.
    #[must_use]
    pub fn remarks(&self) -> String {
        let reply = self.reply.map(|reply| format!("(to message {reply})"));
        let edited = self.is_edited.then(|| "(edited)".into());
        let signs = self.reactions.iter().map(|one| format!("[{} {}]", one.symbol, one.keys.len()));
        reply.into_iter().chain(edited).chain(signs).collect::<Vec<_>>().join(" ")
    }
}
