//! Downloads a blob one verified chunk at a time.

use super::error::{BlobError, Failure};
use super::options::BlobOptions;
use super::replicas::Replicas;
use super::transfer::Transfer;
use crate::client::Client;
use outvote_blobs::Manifest;
use outvote_types::BlobId;
use std::sync::Arc;
use std::time::Instant;

impl Client {
    /// Prepares the download of a blob. Read its chunks from the returned value.
    ///
    /// `access` returns the bytes that the application's `may_access` receives. It is called before
    /// every request, so it can renew a signed query that expires during a long download.
    pub fn download_blob(
        &self,
        id: BlobId,
        access: impl Fn() -> Vec<u8> + Send + Sync + 'static,
    ) -> BlobDownload {
        BlobDownload::new(self, id, move || Ok(access()))
    }
}

/// A download, which fetches each chunk when you ask for it and verifies it against the blob's ID.
/// It switches to another replica when one fails, lies or is slow.
///
/// After an error or a cancelled call, you can call the same method again.
///
/// ```
/// # use outvote_client::BlobDownload;
/// # use std::{error::Error, fs::File, io::Write};
/// # async fn save(mut download: BlobDownload, mut file: File) -> Result<(), Box<dyn Error>> {
/// while let Some(chunk) = download.next_chunk().await? {
///     file.write_all(&chunk)?;
/// }
/// # Ok(()) }
/// ```
#[derive(Debug)]
#[must_use = "a download does nothing until you read from it"]
pub struct BlobDownload {
    replicas: Replicas,
    manifest: Option<Arc<Manifest>>,
    next: u32,
}

impl BlobDownload {
    /// Like [`Client::download_blob`], for the typed client, whose queries may fail to encode.
    #[doc(hidden)]
    pub fn new(
        client: &Client,
        id: BlobId,
        access: impl Fn() -> Result<Vec<u8>, String> + Send + Sync + 'static,
    ) -> Self {
        Self { replicas: Replicas::new(Transfer::new(client, id, Arc::new(access))), manifest: None, next: 0 }
    }

    /// Replaces the default settings.
    pub fn options(self, options: BlobOptions) -> Self {
        Self { replicas: Replicas::new(Transfer { options, ..self.replicas.transfer().clone() }), ..self }
    }

    /// Returns the blob's size in bytes.
    ///
    /// # Errors
    /// Fails if no replica supplies the blob's manifest.
    pub async fn size(&mut self) -> Result<u64, BlobError> {
        Ok(self.manifest().await?.size())
    }

    /// Returns the next chunk, or `None` at the end of the blob.
    ///
    /// # Errors
    /// Fails if no replica supplies the chunk.
    pub async fn next_chunk(&mut self) -> Result<Option<Vec<u8>>, BlobError> {
        self.chunk(self.next).await
    }

    /// Returns the chunk that starts at byte `index * BLOB_CHUNK_BYTES`, or `None` if the blob ends
    /// before it. [`next_chunk`](Self::next_chunk) continues after this chunk, so use this method
    /// to seek, or to resume an earlier download.
    ///
    /// # Errors
    /// Fails if no replica supplies the chunk.
    pub async fn chunk(&mut self, index: u32) -> Result<Option<Vec<u8>>, BlobError> {
        let manifest = self.manifest().await?;
        if index >= manifest.chunk_count() {
            self.next = index;
            return Ok(None);
        }
        let verify = |bytes: Vec<u8>| match manifest.verify_chunk(index, &bytes) {
            Ok(()) => Ok(bytes),
            Err(_) => Err(Failure::other("it sent a wrong chunk")),
        };
        let bytes = self.fetch(Some(index), verify).await?;
        self.next = index + 1;
        Ok(Some(bytes))
    }

    /// Returns all remaining chunks in one buffer, which may take up to 128 MiB of memory. After an
    /// error, the next call starts again with the first of those chunks.
    ///
    /// # Errors
    /// Fails if no replica supplies one of the chunks.
    pub async fn read_to_end(&mut self) -> Result<Vec<u8>, BlobError> {
        let first = self.next;
        let mut bytes = Vec::new();
        for index in first.. {
            let Some(chunk) = self.chunk(index).await? else { break };
            bytes.extend_from_slice(&chunk);
            // The caller has received nothing if a later chunk fails.
            self.next = first;
        }
        Ok(bytes)
    }

    async fn manifest(&mut self) -> Result<Arc<Manifest>, BlobError> {
        if let Some(manifest) = &self.manifest {
            return Ok(Arc::clone(manifest));
        }
        let id = self.replicas.transfer().id;
        let verify = |bytes: Vec<u8>| {
            Manifest::parse_for(id, &bytes).map_err(|_| Failure::other("it sent a wrong manifest"))
        };
        let manifest = Arc::new(self.fetch(None, verify).await?);
        self.manifest = Some(Arc::clone(&manifest));
        Ok(manifest)
    }

    /// Asks one replica after another for a chunk, or for the manifest if `chunk` is `None`.
    async fn fetch<T>(
        &mut self,
        chunk: Option<u32>,
        verify: impl Fn(Vec<u8>) -> Result<T, Failure>,
    ) -> Result<T, BlobError> {
        // The time that the caller spent between two calls does not count against the replicas.
        self.replicas.record_progress();
        loop {
            self.replicas.choose().await?;
            let started = Instant::now();
            match self.replicas.connection().get(chunk).await.and_then(&verify) {
                Ok(verified) => {
                    self.replicas.record_delay(started.elapsed());
                    return Ok(verified);
                }
                Err(failure) => self.replicas.record_failure(failure)?,
            }
        }
    }
}
