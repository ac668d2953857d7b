//! Records which replies have been sent, so that an event that is delivered again after a crash is
//! not answered twice.
//!
//! A record is a small file in the queue directory. It is written before the reply leaves the
//! queue, so at every moment a reply that was accepted is in the queue or has a record.
//!
//! A reply is sent in four steps. First, the client sends everything that is already queued, and
//! returns the recorded result if the reply's ID has one. Second, it saves the reply with its ID in
//! the send queue. Third, it saves the ciphertext's digest before each attempt. After a restart, it
//! commits an operation without effect, and searches the room for those digests before it encrypts
//! again. Fourth, it records the result and removes the queue entry. The record is deleted when the
//! event stream has moved past the message.

use super::json_file::write_json;
use super::queue::QueueDir;
use super::reply_id::ReplyId;
use crate::error::{Error, ErrorKind};
use outvote_sdk::Digest;
use outvote_sdk::unstable::directory::files;
use std::fs;
use std::path::PathBuf;

const EXTENSION: &str = ".sent";
/// The size limit of a record, which contains one message index.
const RECORD_BYTES_MAX: u64 = 64;

impl QueueDir {
    fn record_path(&self, reply: &ReplyId) -> PathBuf {
        self.0.join(format!("{reply}{EXTENSION}"))
    }

    /// Records durably that a reply was committed as the message with this index.
    pub(crate) fn record_reply(&self, reply: &ReplyId, index: u64) -> Result<(), Error> {
        write_json(&self.record_path(reply), &index)
    }

    /// Returns the index of a reply that has been committed.
    pub(crate) fn sent_reply(&self, reply: &ReplyId) -> Result<Option<u64>, Error> {
        let path = self.record_path(reply);
        if !files::exists(&path)? {
            return Ok(None);
        }
        let index = files::read(&path, RECORD_BYTES_MAX)?.parse().map_err(|_| {
            let message = format!("{} is damaged. Remove it, and the reply is sent again", path.display());
            Error::new(ErrorKind::Directory, message)
        })?;
        Ok(Some(index))
    }

    /// Returns true if the queue has a reply to one of these messages of `room`.
    pub(crate) fn has_queued_reply(&self, room: &str, is_wanted: impl Fn(u64) -> bool) -> bool {
        let room = Digest::of(room.as_bytes());
        let mut replies = self.numbers().into_iter().filter_map(|number| self.peek(number)?.reply);
        replies.any(|reply| reply.room == room && is_wanted(reply.index))
    }

    /// Deletes the records of replies to the messages of `room` that will not be delivered again.
    pub(crate) fn forget_replies(&self, room: &str, is_handled: impl Fn(u64) -> bool) {
        let room = Digest::of(room.as_bytes());
        for file in fs::read_dir(&self.0).into_iter().flatten().flatten() {
            let reply =
                file.file_name().to_str().and_then(|name| ReplyId::parse(name.strip_suffix(EXTENSION)?));
            if reply.is_some_and(|reply| reply.room == room && is_handled(reply.index)) {
                // A record that stays behind is harmless, and the next call tries again.
                let _ = fs::remove_file(file.path());
            }
        }
    }
}
