//! Reads and verifies stored blobs.

use super::{COMPLETE, Directory, EXTENSIONS, Files, MANIFEST, StoreError, file_name};
use crate::{MAX_MANIFEST_BYTES, Manifest};
use outvote_types::BlobId;
use outvote_util::os::ErrorClass;
use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Reads the complete blobs in a directory, and never changes a file. It therefore also works on a
/// read-only backup.
#[derive(Clone, Debug)]
pub struct BlobReader<F = Directory> {
    pub(super) files: F,
}

impl BlobReader {
    /// Returns a reader of `directory`. A directory that does not exist has no blobs.
    pub fn new(directory: impl AsRef<Path>) -> Self {
        Self { files: Directory(directory.as_ref().into()) }
    }
}

impl<F: Files> BlobReader<F> {
    /// Returns the directory's path.
    pub fn path(&self) -> &Path {
        self.files.path()
    }

    /// Returns a blob's manifest, or `None` if it is missing or damaged.
    ///
    /// # Errors
    /// Fails on an I/O error.
    pub fn manifest(&self, id: BlobId) -> Result<Option<Manifest>, StoreError> {
        let name = file_name(id, MANIFEST);
        let bytes = self.unless_lost(&name, self.files.read(&name, 0, MAX_MANIFEST_BYTES + 1))?;
        Ok(bytes.and_then(|bytes| Manifest::parse_for(id, &bytes).ok()))
    }

    /// Returns the manifest of a complete blob, or `None` if the blob is not complete.
    ///
    /// # Errors
    /// Fails on an I/O error.
    pub fn complete_manifest(&self, id: BlobId) -> Result<Option<Manifest>, StoreError> {
        let Some(length) = self.length(id, COMPLETE)? else { return Ok(None) };
        Ok(self.manifest(id)?.filter(|manifest| length >= manifest.size()))
    }

    /// Reads and verifies a chunk of a complete blob. Returns `None` if it is missing or damaged.
    ///
    /// # Errors
    /// Fails on an I/O error.
    pub fn read_chunk(
        &self,
        id: BlobId,
        manifest: &Manifest,
        chunk: u32,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        self.read_chunk_from(&file_name(id, COMPLETE), manifest, chunk)
    }

    /// Returns the lowest `limit` IDs, starting at `from`, of the blobs that have any file. Each
    /// call reads the whole directory.
    ///
    /// # Errors
    /// Fails on an I/O error.
    pub fn list(&self, from: BlobId, limit: usize) -> Result<Vec<BlobId>, StoreError> {
        let mut ids = BTreeSet::new();
        let listed = self.files.for_each_name(|name| {
            let stem = name.split_once('.').filter(|(_, extension)| EXTENSIONS.contains(extension));
            ids.extend(stem.and_then(|(stem, _)| stem.parse::<BlobId>().ok()).filter(|id| *id >= from));
            if ids.len() > limit {
                ids.pop_last();
            }
        });
        match listed {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(self.error("list", "", error)),
            _ => Ok(ids.into_iter().collect()),
        }
    }

    pub(super) fn read_chunk_from(
        &self,
        name: &str,
        manifest: &Manifest,
        chunk: u32,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let Some(range) = manifest.chunk_range(chunk) else { return Ok(None) };
        let read = self.files.read(name, range.start, (range.end - range.start) as usize);
        Ok(self.unless_lost(name, read)?.filter(|bytes| manifest.verify_chunk(chunk, bytes).is_ok()))
    }

    pub(super) fn length(&self, id: BlobId, extension: &str) -> Result<Option<u64>, StoreError> {
        let name = file_name(id, extension);
        self.unless_lost(&name, self.files.length(&name))
    }

    pub(super) fn error(&self, action: &'static str, name: &str, source: io::Error) -> StoreError {
        StoreError::io(action, self.files.path(), name, source)
    }

    /// Treats a missing file or an unreadable sector as missing data, which a peer can replace.
    /// Other errors, such as too many open files, say nothing about the data.
    fn unless_lost<T>(&self, name: &str, read: io::Result<T>) -> Result<Option<T>, StoreError> {
        match read {
            Ok(value) => Ok(Some(value)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) if ErrorClass::of(&error) == ErrorClass::Device => Ok(None),
            Err(error) => Err(self.error("read", name, error)),
        }
    }
}
