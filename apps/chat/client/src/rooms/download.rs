//! Saves a message's file to disk, and reconstructs the operation that posted a blob.

use super::attachments::mismatch;
use super::upload::Progress;
use crate::error::Error;
use crate::session::{Reader, transfer_error, unexpected_response};
use outvote_chat_core::{BlobAttachment, ChatAnswer, ChatQuestion, Content, EntryView};
use outvote_sdk::Digest;
use outvote_sdk::unstable::directory::files;
use outvote_util::fs::atomic_file::Replacement;
use sha2::{Digest as _, Sha256};
use std::fs::File;
use std::io::Write as _;
use std::path::Path;

impl Reader {
    /// Downloads the file of a decrypted entry to `path`, and returns the file's SHA-256 digest.
    ///
    /// The file is verified and decrypted one chunk at a time, so its size does not affect memory
    /// use. It appears at `path` only when it is complete.
    pub async fn save_file(
        &self,
        room: &str,
        entry: &EntryView,
        path: &Path,
        progress: Progress,
    ) -> Result<Digest, Error> {
        let cannot_write = |error| files::cannot("write", path, &error);
        let output = Replacement::begin(path, 0o644).map_err(cannot_write)?;
        let digest = self.write_file(room, entry, output.file(), path, progress).await?;
        output.keep().map_err(cannot_write)?;
        Ok(digest)
    }

    /// Like [`Reader::save_file`], but writes to an open file or pipe, which errors call `path`.
    /// After an error, `output` may have received the beginning of the file.
    pub async fn write_file(
        &self,
        room: &str,
        entry: &EntryView,
        mut output: &File,
        path: &Path,
        progress: Progress,
    ) -> Result<Digest, Error> {
        match Content::read(&entry.content) {
            Some(Content::Blob(file)) => self.write_blob(&file, output, path, progress).await,
            Some(Content::File(file)) => {
                let bytes = self.download(room, entry, &file).await?;
                output.write_all(&bytes).map_err(|error| files::cannot("write", path, &error))?;
                Ok(Digest::of(&bytes))
            }
            _ => Err(Error::invalid_input(format!("message {} has no attachment", entry.index))),
        }
    }

    async fn write_blob(
        &self,
        file: &BlobAttachment,
        mut output: &File,
        path: &Path,
        progress: Progress,
    ) -> Result<Digest, Error> {
        let layout = file.layout().ok_or_else(|| mismatch(&file.name))?;
        let mut download = self.client().download_blob(file.id, self.blob_access(file.id).await?);
        if download.size().await.map_err(transfer_error)? != layout.stored_size() {
            return Err(mismatch(&file.name));
        }
        let cannot_write = |error| files::cannot("write", path, &error);
        let mut digest = Sha256::new();
        let preview = file.preview_size as usize;
        for chunk in 0..layout.chunk_count() {
            // The final chunk is always decrypted, because only it proves that the blob ends there.
            let range = layout.plaintext_range(chunk);
            if range.is_empty() && chunk + 1 < layout.chunk_count() {
                continue;
            }
            let stored = download.chunk(chunk).await.map_err(transfer_error)?;
            let plaintext = stored.and_then(|stored| layout.decode_chunk(chunk, stored));
            let plaintext = plaintext.ok_or_else(|| mismatch(&file.name))?;
            let bytes = plaintext.get(preview.saturating_sub(range.start)..).unwrap_or_default();
            output.write_all(bytes).map_err(cannot_write)?;
            digest.update(bytes);
            progress(range.end.saturating_sub(preview) as u64, file.size.into());
        }
        Ok(Digest(digest.finalize().into()))
    }

    /// Returns the possible encodings of the operation that posted an entry, which a reader
    /// presents to get its receipt. `stored` is the entry as the replicas store it.
    pub async fn receipt_payloads(
        &self,
        room: &str,
        stored: &EntryView,
        decrypted: &EntryView,
    ) -> Result<Vec<Vec<u8>>, Error> {
        let mut payloads = stored.payloads(room);
        if matches!(Content::read(&decrypted.content), Some(Content::Blob(_))) {
            match self.blob_payload(room, stored).await {
                // A message can describe a blob without having been posted with it.
                Err(error) if error.is_rejection() => {}
                payload => payloads.push(payload?),
            }
        }
        Ok(payloads)
    }

    /// Reconstructs the `PostBlob` operation that posted a stored entry.
    pub(super) async fn blob_payload(&self, room: &str, stored: &EntryView) -> Result<Vec<u8>, Error> {
        match self.query(&ChatQuestion::MessageBlob { room: room.into(), index: stored.index }).await?.0 {
            ChatAnswer::MessageBlob { id, approvals } => Ok(stored.blob_payload(room, id, approvals)),
            _ => Err(unexpected_response()),
        }
    }
}
