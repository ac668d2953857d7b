//! The parts of a blob transfer that single files and imports share.

use super::reader::Reader;
use crate::error::{Error, ErrorKind};
use outvote_chat_core::{BlobRefusal, ChatOperation};
use outvote_sdk::Digest;
use outvote_sdk::blobs::BlobError;

impl Reader {
    /// G71: returns the operation that cancels this user's reservation of a blob, or `None` if the
    /// reader has no user.
    pub(crate) async fn blob_cancellation(
        &self,
        room: &str,
        digest: Digest,
    ) -> Result<Option<ChatOperation>, Error> {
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
