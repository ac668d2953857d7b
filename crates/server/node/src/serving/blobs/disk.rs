//! Reads and writes the parts of a blob in this replica's store.

use super::BlobService;
use outvote_blobs::Manifest;
use outvote_ledger::KeptBlob;
use outvote_types::blob_transfer::{BlobAction, BlobRefusal};
use outvote_types::{BLOB_CHUNK_BYTES, BlobId};

/// The unit in which blobs are transferred.
#[derive(Clone, Copy, Debug)]
pub(super) enum Part {
    Manifest,
    Chunk(u32),
}

impl Part {
    /// Returns the action that downloads this part.
    pub(super) const fn download(self) -> BlobAction {
        match self {
            Self::Manifest => BlobAction::GetManifest,
            Self::Chunk(chunk) => BlobAction::GetChunk(chunk),
        }
    }
}

/// Returns the numbers of all of a blob's chunks.
pub(super) fn chunks_of(blob: &KeptBlob) -> std::ops::Range<u32> {
    let size = blob.size.min(outvote_types::MAX_BLOB_BYTES);
    0..u32::try_from(size.div_ceil(BLOB_CHUNK_BYTES as u64)).unwrap_or(0)
}

impl BlobService {
    /// Verifies and stores a part, and then waits for the rate limit.
    pub(super) async fn write_part(
        &self,
        blob: KeptBlob,
        part: Part,
        bytes: Vec<u8>,
    ) -> Result<(), BlobRefusal> {
        let id = blob.id;
        let length = bytes.len();
        let written = match part {
            // D29: `blobs.min_free` may be lower than `disk.min_free`.
            _ if self.state.status.space.is_nearly_full() => Err(BlobRefusal::DiskFull),
            Part::Manifest => {
                let manifest = Manifest::parse_for(id, &bytes).ok();
                // Quotas are charged for the listed size, so no other size is accepted.
                let manifest =
                    manifest.filter(|manifest| manifest.size() == blob.size).ok_or(BlobRefusal::Invalid)?;
                self.workers.on_disk(move |store| store.put_manifest(id, &manifest)).await
            }
            Part::Chunk(chunk) => self.workers.on_disk(move |store| store.put_chunk(id, chunk, &bytes)).await,
        };
        if written == Err(BlobRefusal::DiskFull) {
            self.state
                .blob_counts
                .send_modify(|counts| counts.iter_mut().for_each(|counts| counts.disk_full = true));
        }
        written?;
        self.pacer.after_receiving(length).await;
        Ok(())
    }

    /// Reads a part. The store verifies it, and a damaged part counts as missing from then on.
    pub(super) async fn read_part(&self, id: BlobId, part: Part) -> Result<Vec<u8>, BlobRefusal> {
        let reading = self.workers.on_disk(move |store| match part {
            Part::Manifest => Ok(store.manifest(id)?.map(|manifest| manifest.as_bytes().to_vec())),
            Part::Chunk(chunk) => store.read_chunk(id, chunk),
        });
        reading.await?.ok_or(BlobRefusal::Missing)
    }

    /// Returns the chunks that are not durable yet, or `None` if the manifest is missing too.
    pub(super) async fn missing_chunks(&self, id: BlobId) -> Result<Option<Vec<u32>>, BlobRefusal> {
        self.workers.on_disk(move |store| store.missing_chunks(id)).await
    }
}
