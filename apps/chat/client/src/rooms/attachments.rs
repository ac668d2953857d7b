//! Decides whether a file must be encrypted, and downloads the small files that are stored in
//! pieces in the state. Imports and earlier rules versions create those.

use crate::e2ee::Device;
use crate::error::{Error, ErrorKind};
use crate::session::{ChatSession, Reader, unexpected_response};
use outvote_chat_core::sealed::FileKey;
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::{Attachment, ChatAnswer, ChatQuestion, EntryView, MAX_FILE_BYTES};
use outvote_sdk::Digest;

impl ChatSession {
    /// Returns true if the room is encrypted. No piece may be uploaded before this is known.
    pub(super) async fn must_encrypt_file(&self, room: &str) -> Result<bool, Error> {
        let keyring = self.require_keyring()?;
        if keyring.is_public(room) || keyring.is_encrypted(room) {
            return Ok(keyring.is_encrypted(room));
        }
        let device = Device::for_session(self).await?;
        if self.confirm_room(room).await? != room {
            return Err(Error::new(
                ErrorKind::Unavailable,
                "the file was not sent, because the replicas did not respond in time when the room was \
                 looked up by its name. Send the file again",
            ));
        }
        device.requires_encryption(room).await
    }
}

impl Reader {
    /// Downloads a `Content::File`, verifies it against the digest in its message, and decrypts
    /// it if necessary. [`Reader::save_file`] also downloads a `Content::Blob`.
    pub async fn download(&self, room: &str, entry: &EntryView, file: &Attachment) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::new();
        let mut from = Some(0);
        while let Some(next) = from.filter(|_| bytes.len() <= MAX_FILE_BYTES as usize) {
            let query =
                ChatQuestion::File { room: room.into(), author: entry.key, file: file.file, from: next };
            let (ChatAnswer::File { data, next: after, .. }, _) = self.query(&query).await? else {
                return Err(unexpected_response());
            };
            bytes.extend(data);
            from = after.filter(|after| *after > next);
        }
        let stored = Some(bytes).filter(|bytes| Digest::of(bytes) == file.file);
        let bytes = match FileKey::read(&entry.content) {
            Some(key) => stored.and_then(|stored| key.open(&stored, file.size)),
            None => stored,
        };
        bytes.ok_or_else(|| mismatch(&file.name))
    }
}

pub(super) fn mismatch(name: &str) -> Error {
    let message = format!(
        "the stored file {} does not match its message. Ask its author to send it again",
        escape_name(name)
    );
    Error::new(ErrorKind::UnexpectedResponse, message)
}
