//! The messages that an import posts.

use super::log_time::LogTime;
use crate::formats::Attachment;
use std::sync::Arc;

/// A message that was read from a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The sender's nickname.
    pub nick: String,
    /// The message's text. An action has the form `* rose waves`.
    pub text: String,
    /// The timestamp according to the log.
    pub time: LogTime,
    /// The line number in the log file, counting from 1.
    pub line: u64,
    /// The attached file, if it was saved together with the log.
    pub file: Option<Arc<LoggedFile>>,
}

/// An attachment that was saved together with a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedFile {
    /// The attachment's metadata, such as its name and size.
    pub about: Attachment,
    /// The attachment's contents. They may be left empty for a file that is sent as a blob, if the
    /// importer knows the file's path.
    pub bytes: Vec<u8>,
}
