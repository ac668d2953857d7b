//! Writes, repairs and removes stored blobs.

use super::{
    BlobReader, COMPLETE, Directory, EXTENSIONS, Files, MANIFEST, PARTIAL, StoreError, WriteError, file_name,
};
use crate::{MAX_BLOB_CHUNKS, Manifest, ManifestError};
use outvote_types::BlobId;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The free space that blobs leave for the log and the state, so that the replica can keep voting.
pub const DEFAULT_MIN_FREE_BYTES: u64 = 2 << 30;
/// The number of incomplete blobs whose missing chunks are remembered, in about 600 bytes each. The
/// partial file of any other blob is verified again when it is next used.
const MAX_TRACKED_BLOBS: usize = 4096;

/// For each chunk of a blob, whether it is missing.
type Missing = [bool; MAX_BLOB_CHUNKS as usize];

/// The blobs of one replica. Only one store may use a directory at a time.
///
/// A blob is *complete* when its manifest and all its chunks were verified and will survive a power
/// failure. It stops being complete when a read finds damage. The store accepts any blob, so the
/// caller must check that the application has reserved it.
///
/// Every method can fail with [`StoreError::Io`].
#[derive(Debug)]
pub struct BlobStore<F = Directory> {
    reader: BlobReader<F>,
    min_free_bytes: u64,
    missing: BTreeMap<BlobId, Missing>,
}

impl BlobStore {
    /// Opens a store, and creates its directory if necessary.
    pub fn open(directory: impl AsRef<Path>) -> Result<Self, StoreError> {
        let files = Directory(directory.as_ref().into());
        files.create_if_missing().map_err(|error| StoreError::io("create", files.path(), "", error))?;
        Ok(Self::with_files(files))
    }
}

impl<F: Files> BlobStore<F> {
    /// Opens a store on a simulated disk.
    #[doc(hidden)]
    pub const fn with_files(files: F) -> Self {
        Self {
            reader: BlobReader { files },
            min_free_bytes: DEFAULT_MIN_FREE_BYTES,
            missing: BTreeMap::new(),
        }
    }

    /// Sets the free space below which the store refuses manifests and chunks.
    pub const fn set_min_free_bytes(&mut self, bytes: u64) {
        self.min_free_bytes = bytes;
    }

    /// Returns the free space on the store's disk.
    pub fn free_bytes(&self) -> Result<u64, StoreError> {
        self.reader.files.free_bytes().map_err(|error| self.reader.error("measure", "", error))
    }

    /// Returns true if the disk is too full to accept manifests and chunks.
    pub fn is_full(&self) -> Result<bool, StoreError> {
        Ok(self.free_bytes()? < self.min_free_bytes)
    }

    /// Returns a blob's manifest, or `None` if it is missing or damaged.
    pub fn manifest(&self, id: BlobId) -> Result<Option<Manifest>, StoreError> {
        self.reader.manifest(id)
    }

    /// Returns true if a blob is complete. This does not read the chunks.
    pub fn is_complete(&self, id: BlobId) -> Result<bool, StoreError> {
        Ok(self.reader.complete_manifest(id)?.is_some())
    }

    /// Returns the lowest `limit` IDs, starting at `from`, of the blobs that have any file. Each
    /// call reads the whole directory.
    pub fn list(&self, from: BlobId, limit: usize) -> Result<Vec<BlobId>, StoreError> {
        self.reader.list(from, limit)
    }

    /// Stores a blob's manifest, unless it is stored already. Returns true if the blob is complete.
    ///
    /// # Errors
    /// Fails if the manifest belongs to another blob, or if the disk is full.
    pub fn put_manifest(&mut self, id: BlobId, manifest: &Manifest) -> Result<bool, StoreError> {
        if manifest.digest() != id.digest() {
            return Err(ManifestError::WrongManifest.into());
        }
        if self.manifest(id)?.is_none() {
            self.check_space()?;
            // The chunks may have outlived a damaged manifest. They are verified again, and the
            // blob must not look complete before the new manifest is durable.
            self.mark_incomplete(id)?;
            let name = file_name(id, MANIFEST);
            self.remove_file(&name)?;
            self.change("create", &name, |files| files.create(&name))?;
            self.write(id, MANIFEST, 0, manifest.as_bytes())?;
            let partial = file_name(id, PARTIAL);
            self.change("create", &partial, |files| files.create(&partial))?;
            self.sync_directory()?;
        }
        Ok(self.find_missing(id, manifest)?.is_none())
    }

    /// Verifies, writes and syncs a chunk, unless it is stored already. Returns true if the blob is
    /// complete.
    ///
    /// # Errors
    /// Fails if the manifest is missing, the chunk does not match it, or the disk is full.
    pub fn put_chunk(&mut self, id: BlobId, chunk: u32, bytes: &[u8]) -> Result<bool, StoreError> {
        let manifest = self.manifest(id)?.ok_or(StoreError::NoManifest)?;
        let range = manifest.chunk_range(chunk).ok_or(ManifestError::NoSuchChunk { chunk })?;
        manifest.verify_chunk(chunk, bytes)?;
        let Some(mut missing) = self.find_missing(id, &manifest)? else { return Ok(true) };
        if missing[chunk as usize] {
            self.check_space()?;
            self.write(id, PARTIAL, range.start, bytes)?;
            missing[chunk as usize] = false;
        }
        Ok(self.record(id, missing)?.is_none())
    }

    /// Returns the numbers of a blob's missing chunks, or `None` if its manifest is missing. The
    /// list is empty only if the blob is complete.
    pub fn missing_chunks(&mut self, id: BlobId) -> Result<Option<Vec<u32>>, StoreError> {
        let Some(manifest) = self.manifest(id)? else { return Ok(None) };
        let Some(missing) = self.find_missing(id, &manifest)? else { return Ok(Some(Vec::new())) };
        Ok(Some((0..manifest.chunk_count()).filter(|chunk| missing[*chunk as usize]).collect()))
    }

    /// Reads and verifies a chunk, even of an incomplete blob. Returns `None` if the chunk is
    /// missing. A damaged chunk counts as missing from then on.
    pub fn read_chunk(&mut self, id: BlobId, chunk: u32) -> Result<Option<Vec<u8>>, StoreError> {
        let manifest = self.manifest(id)?.filter(|manifest| chunk < manifest.chunk_count());
        let Some(manifest) = manifest else { return Ok(None) };
        let extension = match self.find_missing(id, &manifest)? {
            None => COMPLETE,
            Some(missing) if missing[chunk as usize] => return Ok(None),
            Some(_) => PARTIAL,
        };
        let bytes = self.reader.read_chunk_from(&file_name(id, extension), &manifest, chunk)?;
        if bytes.is_none() {
            self.mark_incomplete(id)?;
        }
        Ok(bytes)
    }

    /// Reads a whole blob, and returns true if it is complete and undamaged. Damaged chunks count
    /// as missing from then on.
    pub fn verify(&mut self, id: BlobId) -> Result<bool, StoreError> {
        let Some(manifest) = self.reader.complete_manifest(id)? else { return Ok(false) };
        for chunk in 0..manifest.chunk_count() {
            if self.reader.read_chunk(id, &manifest, chunk)?.is_none() {
                self.mark_incomplete(id)?;
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Removes all files of a blob. After a power failure, [`BlobStore::list`] may show it again.
    pub fn remove(&mut self, id: BlobId) -> Result<(), StoreError> {
        self.missing.remove(&id);
        EXTENSIONS.iter().try_for_each(|extension| self.remove_file(&file_name(id, extension)))
    }

    /// Returns the missing chunks, or `None` if the blob is complete.
    fn find_missing(&mut self, id: BlobId, manifest: &Manifest) -> Result<Option<Missing>, StoreError> {
        match self.reader.length(id, COMPLETE)? {
            Some(length) if length >= manifest.size() => return Ok(None),
            Some(_) => self.mark_incomplete(id)?,
            None => {}
        }
        let name = file_name(id, PARTIAL);
        match (self.reader.length(id, PARTIAL)?, self.missing.get(&id)) {
            (Some(_), Some(missing)) => return Ok(Some(*missing)),
            (Some(_), None) => {}
            (None, _) => self.change("create", &name, |files| files.create(&name))?,
        }
        let mut missing = [false; _];
        for chunk in 0..manifest.chunk_count() {
            missing[chunk as usize] = self.reader.read_chunk_from(&name, manifest, chunk)?.is_none();
        }
        self.record(id, missing)
    }

    /// Remembers and returns the missing chunks. If there are none, completes the blob instead.
    fn record(&mut self, id: BlobId, missing: Missing) -> Result<Option<Missing>, StoreError> {
        self.missing.remove(&id);
        if !missing.contains(&true) {
            return self.mark_complete(id).map(|()| None);
        }
        if self.missing.len() >= MAX_TRACKED_BLOBS {
            self.missing.pop_first();
        }
        self.missing.insert(id, missing);
        Ok(Some(missing))
    }

    fn mark_complete(&mut self, id: BlobId) -> Result<(), StoreError> {
        // A process that was killed before a sync leaves data that is readable but not durable, so
        // sync everything before the rename makes the blob look complete.
        self.write(id, MANIFEST, 0, &[])?;
        self.write(id, PARTIAL, 0, &[])?;
        self.sync_directory()?;
        let partial = file_name(id, PARTIAL);
        self.change("rename", &partial, |files| files.rename(&partial, &file_name(id, COMPLETE)))?;
        // If this rename is lost, the next use of the blob finds all chunks and repeats it.
        self.sync_directory()
    }

    /// Ensures that the next use of a blob verifies all its chunks again.
    fn mark_incomplete(&mut self, id: BlobId) -> Result<(), StoreError> {
        self.missing.remove(&id);
        let complete = file_name(id, COMPLETE);
        match self.reader.files.rename(&complete, &file_name(id, PARTIAL)) {
            Ok(()) => self.sync_directory(),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            Err(error) => Err(self.reader.error("rename", &complete, error)),
        }
    }

    /// Writes and syncs bytes. A failed sync removes the file, because reading it would no longer
    /// show what is on the disk. Other failures, such as too many open files, keep the file.
    fn write(&mut self, id: BlobId, extension: &str, offset: u64, bytes: &[u8]) -> Result<(), StoreError> {
        let name = file_name(id, extension);
        match self.reader.files.write_and_sync(&name, offset, bytes) {
            Ok(()) => Ok(()),
            Err(WriteError::BeforeSync(error)) => Err(self.reader.error("write", &name, error)),
            Err(WriteError::Sync(error)) => {
                self.missing.remove(&id);
                self.remove_file(&name)?;
                Err(self.reader.error("sync", &name, error))
            }
        }
    }

    fn remove_file(&mut self, name: &str) -> Result<(), StoreError> {
        match self.reader.files.remove(name) {
            Err(error) if error.kind() != ErrorKind::NotFound => {
                Err(self.reader.error("remove", name, error))
            }
            _ => Ok(()),
        }
    }

    fn sync_directory(&mut self) -> Result<(), StoreError> {
        self.change("sync", "", F::sync_directory)
    }

    fn change(
        &mut self,
        action: &'static str,
        name: &str,
        call: impl FnOnce(&mut F) -> io::Result<()>,
    ) -> Result<(), StoreError> {
        call(&mut self.reader.files).map_err(|error| self.reader.error(action, name, error))
    }

    fn check_space(&self) -> Result<(), StoreError> {
        match self.is_full()? {
            true => Err(StoreError::DiskFull { directory: self.reader.path().into() }),
            false => Ok(()),
        }
    }
}
