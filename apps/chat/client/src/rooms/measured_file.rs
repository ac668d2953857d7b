//! Reads a file twice: once to measure it, and once to send it. The second read fails if the
//! content has changed, because the recipients would otherwise get a mixed or truncated file.

use crate::error::Error;
use crate::store::unreadable_file;
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::{Attachment, MAX_BLOB_FILE_BYTES};
use outvote_sdk::Digest;
use outvote_sdk::blobs::BLOB_CHUNK_BYTES;
use sha2::{Digest as _, Sha256};
use std::io::{self, Read, Seek, Take};

/// A reader that reports an error instead of the last bytes if the file has changed.
pub(super) struct MeasuredFile<R> {
    source: Take<R>,
    expected: Digest,
    hasher: Sha256,
}

impl<R: Read + Seek> MeasuredFile<R> {
    /// Sets the attachment's digest and size from `source`, and rewinds `source`.
    pub(super) fn measure(attachment: &mut Attachment, mut source: R) -> Result<Self, Error> {
        let unreadable = |error: io::Error| unreadable_file(&attachment.name, &error);
        let mut hasher = Sha256::new();
        let mut size = 0;
        let mut chunk = Vec::new();
        source.rewind().map_err(unreadable)?;
        while source.by_ref().take(BLOB_CHUNK_BYTES as u64).read_to_end(&mut chunk).map_err(unreadable)? > 0 {
            size += chunk.len() as u32;
            if size > MAX_BLOB_FILE_BYTES {
                let name = escape_name(&attachment.name);
                return Err(Error::invalid_input(format!(
                    "{name} is larger than 100 MiB. Make it smaller first"
                )));
            }
            hasher.update(&chunk);
            chunk.clear();
        }
        source.rewind().map_err(unreadable)?;
        attachment.file = Digest(hasher.finalize().into());
        attachment.size = size;
        Ok(Self { source: source.take(size.into()), expected: attachment.file, hasher: Sha256::new() })
    }
}

impl<R: Read> Read for MeasuredFile<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.source.read(buffer)?;
        self.hasher.update(&buffer[..length]);
        if self.source.limit() == 0 && Digest(self.hasher.clone().finalize().into()) != self.expected {
            return Err(io::Error::other("its content changed while it was being read"));
        }
        Ok(length)
    }
}
