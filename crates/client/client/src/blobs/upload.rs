//! Uploads a blob to one replica, from which the others copy it, and waits for their approvals.

use super::approvals::Approvals;
use super::error::{BlobError, Failure};
use super::options::BlobOptions;
use super::replicas::Replicas;
use super::transfer::Transfer;
use crate::client::Client;
use outvote_blobs::Manifest;
use outvote_crypto::BlobCertificate;
use outvote_types::BlobId;
use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, Read, Seek, SeekFrom};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

impl Client {
    /// Uploads a reserved blob. Await the result to get the certificate for the command that posts
    /// the blob.
    ///
    /// `source` holds the bytes that `manifest` describes, such as a `File` or a `Cursor<Vec<u8>>`.
    /// It is read one chunk at a time on a blocking thread. `access` returns the bytes that the
    /// application's `may_access` receives. It is called before every request, so it can renew a
    /// signed query that expires during a long upload.
    ///
    /// To resume after an error or a restart, call this again with the same ID. Only the missing
    /// chunks are sent. Dropping the future cancels the upload.
    pub fn upload_blob(
        &self,
        id: BlobId,
        manifest: Manifest,
        source: impl Read + Seek + Send + 'static,
        access: impl Fn() -> Vec<u8> + Send + Sync + 'static,
    ) -> BlobUpload {
        BlobUpload::new(self, id, manifest, source, move || Ok(access()))
    }
}

trait Source: Read + Seek + Send {}

impl<T: Read + Seek + Send> Source for T {}

/// An upload that starts when you await it. It switches to another replica when one fails, lies or
/// is slow.
#[must_use = "an upload does nothing until you await it"]
pub struct BlobUpload {
    transfer: Transfer,
    manifest: Arc<Manifest>,
    source: Arc<Mutex<dyn Source>>,
    on_progress: Box<dyn FnMut(u64, u64) + Send>,
}

impl BlobUpload {
    /// Like [`Client::upload_blob`], for the typed client, whose queries may fail to encode.
    #[doc(hidden)]
    pub fn new(
        client: &Client,
        id: BlobId,
        manifest: Manifest,
        source: impl Read + Seek + Send + 'static,
        access: impl Fn() -> Result<Vec<u8>, String> + Send + Sync + 'static,
    ) -> Self {
        Self {
            transfer: Transfer::new(client, id, Arc::new(access)),
            manifest: Arc::new(manifest),
            source: Arc::new(Mutex::new(source)),
            on_progress: Box::new(|_, _| ()),
        }
    }

    /// Replaces the default settings.
    pub const fn options(mut self, options: BlobOptions) -> Self {
        self.transfer.options = options;
        self
    }

    /// Sets a callback that receives the number of bytes that a replica has confirmed, and the
    /// blob's size. The first number can decrease when the upload moves to another replica.
    pub fn on_progress(mut self, callback: impl FnMut(u64, u64) + Send + 'static) -> Self {
        self.on_progress = Box::new(callback);
        self
    }

    async fn run(self) -> Result<BlobCertificate, BlobError> {
        if self.manifest.digest() != self.transfer.id.digest() {
            return Err(BlobError::Mismatch { reason: "the manifest belongs to another blob".into() });
        }
        let replicas = Replicas::new(self.transfer.clone());
        let approvals = Approvals::new(self.transfer.id, &replicas.file().committee);
        Uploader { upload: self, replicas, approvals, confirmed: BTreeSet::new(), has_waited: false }
            .run()
            .await
    }
}

impl IntoFuture for BlobUpload {
    type Output = Result<BlobCertificate, BlobError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.run())
    }
}

impl fmt::Debug for BlobUpload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("BlobUpload").field(&self.transfer).finish()
    }
}

/// The state of a running upload.
struct Uploader {
    upload: BlobUpload,
    replicas: Replicas,
    approvals: Approvals,
    /// The pairs of a replica and a chunk that it has confirmed. Only a new pair counts as
    /// progress, so a liar cannot prolong the upload by asking for the same chunks again.
    confirmed: BTreeSet<(usize, u32)>,
    /// True once this committee has let the approval timeout pass.
    has_waited: bool,
}

impl Uploader {
    async fn run(mut self) -> Result<BlobCertificate, BlobError> {
        loop {
            let replica = self.replicas.choose().await?;
            let committee = &self.replicas.file().committee;
            if !self.approvals.is_for(committee) {
                self.approvals = Approvals::new(self.upload.transfer.id, committee);
                self.confirmed = BTreeSet::new();
                self.has_waited = false;
            }
            let result = self.upload_to(replica).await;
            if let Some(certificate) = self.approvals.certificate()
                && self.approvals.is_for(&self.upload.transfer.client.committee().committee)
            {
                let size = self.upload.manifest.size();
                (self.upload.on_progress)(size, size);
                return Ok(certificate);
            }
            if let Err(failure) = result {
                self.replicas.record_failure(failure)?;
            }
        }
    }

    /// Sends one replica the chunks that it lacks, and then waits for approvals. Returns early,
    /// without an error, to continue with a faster replica or a new committee.
    async fn upload_to(&mut self, replica: usize) -> Result<(), Failure> {
        let mut missing = self.missing_chunks().await?;
        if self.approvals.certificate().is_some() {
            return Ok(());
        }
        if self.has_waited && self.approvals.contains(replica) {
            return Err(Failure::other("it has approved the blob, but too few other replicas have"));
        }
        // Send the manifest even if the replica has it. A client that may only download then gets
        // a refusal, instead of waiting for approvals that it will never see.
        self.replicas.connection().put(None, self.upload.manifest.as_bytes().to_vec()).await?;
        self.report_progress(&missing);
        while let Some(chunk) = missing.pop_first() {
            self.send_chunk(replica, chunk).await?;
            self.report_progress(&missing);
            if !missing.is_empty()
                && (self.replicas.has_faster_replica() || self.replicas.has_new_committee())
            {
                return Ok(());
            }
        }
        if !self.missing_chunks().await?.is_empty() {
            return Err(Failure::other("it discarded chunks that it had confirmed"));
        }
        self.approvals.collect(&self.replicas).await;
        self.has_waited = true;
        Err(Failure::other("it claims to have the blob, but too few replicas approved it in time"))
    }

    /// Returns the chunks that the current replica lacks, and keeps the approvals it knows.
    async fn missing_chunks(&mut self) -> Result<BTreeSet<u32>, Failure> {
        let status = self.replicas.connection().status().await?;
        self.approvals.add(status.approvals.into_inner());
        let count = self.upload.manifest.chunk_count();
        Ok((0..count).filter(|chunk| !status.has_manifest || status.missing.contains(chunk)).collect())
    }

    async fn send_chunk(&mut self, replica: usize, chunk: u32) -> Result<(), Failure> {
        let source = Arc::clone(&self.upload.source);
        let manifest = Arc::clone(&self.upload.manifest);
        let reading = tokio::task::spawn_blocking(move || {
            read_chunk(&mut *source.lock().unwrap_or_else(PoisonError::into_inner), &manifest, chunk)
        });
        let bytes = reading.await.map_err(|error| BlobError::Source(error.into()))??;
        let started = Instant::now();
        self.replicas.connection().put(Some(chunk), bytes).await?;
        self.replicas.record_delay(started.elapsed());
        if self.confirmed.insert((replica, chunk)) {
            self.replicas.record_progress();
        }
        Ok(())
    }

    fn report_progress(&mut self, missing: &BTreeSet<u32>) {
        let BlobUpload { manifest, on_progress, .. } = &mut self.upload;
        let ranges = missing.iter().filter_map(|chunk| manifest.chunk_range(*chunk));
        let missing_bytes: u64 = ranges.map(|range| range.end - range.start).sum();
        on_progress(manifest.size() - missing_bytes, manifest.size());
    }
}

/// Reads a chunk and verifies it, so that a changed source is not blamed on the replicas.
fn read_chunk(source: &mut dyn Source, manifest: &Manifest, chunk: u32) -> Result<Vec<u8>, BlobError> {
    let range = manifest.chunk_range(chunk).unwrap_or_default();
    let length = range.end - range.start;
    let mut bytes = Vec::with_capacity(usize::try_from(length).unwrap_or_default());
    let mut read = || -> io::Result<usize> {
        source.seek(SeekFrom::Start(range.start))?;
        Read::take(&mut *source, length).read_to_end(&mut bytes)
    };
    read().map_err(BlobError::Source)?;
    let changed =
        |_| BlobError::Mismatch { reason: "the data has changed since its manifest was made".into() };
    manifest.verify_chunk(chunk, &bytes).map_err(changed)?;
    Ok(bytes)
}
