//! Tests of manifests, and of the blob store on real disks and on simulated disks that crash.

#![allow(clippy::disallowed_methods, reason = "tests change files as other programs do")]
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod crashes;
mod manifest;
mod store;

use outvote_blobs::Manifest;
use outvote_types::{BLOB_CHUNK_BYTES, BlobId, Sequence};

/// A blob in which no two chunks are equal and no byte is zero.
struct Sample {
    id: BlobId,
    manifest: Manifest,
    bytes: Vec<u8>,
}

impl Sample {
    fn new(sequence: u64, size: usize) -> Self {
        let mut bytes = (1..=251).collect::<Vec<u8>>().repeat(size.div_ceil(251));
        bytes.truncate(size);
        let manifest = Manifest::of(&bytes).unwrap();
        Self { id: BlobId::new(Sequence(sequence), 0, manifest.digest()), manifest, bytes }
    }

    fn chunk(&self, chunk: u32) -> &[u8] {
        self.bytes.chunks(BLOB_CHUNK_BYTES).nth(chunk as usize).unwrap()
    }
}
