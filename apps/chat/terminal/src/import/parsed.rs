//! The result of parsing one file.

use outvote::Digest;
use outvote_chat::import::Message;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// How many unreadable lines are shown.
pub(super) const EXAMPLES_MAX: usize = 10;

/// The contents of one file.
#[derive(Default)]
pub(super) struct Parsed {
    pub(super) messages: Vec<Message>,
    /// The number of joins, notices and deleted messages, which are left out.
    pub(super) events: u64,
    /// The number of lines or messages that could not be read.
    pub(super) unreadable: u64,
    /// Descriptions of the first few of those.
    pub(super) examples: Vec<String>,
    /// The attachments of which only the name is imported.
    pub(super) skipped_files: Vec<SkippedFile>,
    /// The paths of the other attachments, by digest.
    pub(super) file_paths: BTreeMap<Digest, PathBuf>,
    pub(super) has_twelve_hours: bool,
    /// Whether a messenger wrote the file. Its next export may show the same messages differently.
    pub(super) is_messenger_export: bool,
}

/// An attachment of which only the name is imported.
#[derive(Clone, Serialize)]
pub(super) struct SkippedFile {
    pub(super) name: String,
    /// The place in the export where the file is, or should be.
    pub(super) path: String,
    pub(super) reason: SkipReason,
}

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum SkipReason {
    /// The file is larger than 100 MiB.
    Size,
    Unreadable,
    /// The file does not have the size or the digest that its message states.
    Damaged,
}

impl Parsed {
    pub(super) fn add_unreadable(&mut self, description: impl FnOnce() -> String) {
        self.unreadable += 1;
        if self.examples.len() < EXAMPLES_MAX {
            self.examples.push(description());
        }
    }

    /// Leaves out the messages in which U+FFFD has replaced invalid bytes. Their lines were parsed
    /// nevertheless, so that the other messages keep their dates and their own further lines.
    pub(super) fn skip_undecodable(&mut self, file: &str) {
        let is_undecodable = |message: &mut Message| {
            [&message.nick, &message.text].iter().any(|text| text.contains(char::REPLACEMENT_CHARACTER))
        };
        let lines: Vec<u64> =
            self.messages.extract_if(.., is_undecodable).map(|message| message.line).collect();
        for line in lines {
            self.add_unreadable(|| format!("{file}, line {line}: the message has another encoding"));
        }
    }
}
