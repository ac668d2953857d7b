//! The parts of a blob transfer that single files and imports share.

use super::reader::Reader;
use crate::error::{Error, ErrorKind};
use outvote_chat_core::{BlobRefusal, ChatOperation};
use outvote_client::BlobError;
use outvote_types::Digest;

/// The first rules version with blobs.
const BLOB_RULES: u16 = 6;
/// The first rules version in which a reservation can be cancelled.
const CANCELLATION_RULES: u16 = 8;

impl Reader {
    /// Returns true if the chat stores files as blobs, which allows files of up to 100 MiB.
    pub async fn has_blobs(&self) -> Result<bool, Error> {
        Ok(self.rules().await? >= BLOB_RULES)
    }

    /// G71: returns the operation that cancels this user's reservation of a blob, if the chat's
    /// rules allow that.
    pub(crate) async fn blob_cancellation(
        &self,
        room: &str,
        digest: Digest,
    ) -> Result<Option<ChatOperation>, Error> {
        if self.rules().await? < CANCELLATION_RULES {
            return Ok(None);
        }
        Ok(self.person().await?.map(|author| ChatOperation::DropFile {
            room: room.into(),
            author,
            file: digest,
        }))
    }
}

/// Converts the error of an upload or download. Only temporary failures become retryable.
pub(crate) fn transfer_error(error: BlobError) -> Error {
    match error {
        BlobError::Denied | BlobError::NotFound => {
            Error::rejected(BlobRefusal::NotFound.code(), &BlobRefusal::NotFound.to_string())
        }
        error if error.is_permanent() => Error::new(ErrorKind::Directory, error),
        error => Error::new(ErrorKind::Unavailable, error),
    }
}
