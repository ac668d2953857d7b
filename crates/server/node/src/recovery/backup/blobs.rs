//! Copies and verifies the blobs of a backup. Their directory has the layout of `data/blobs/`.
//!
//! `outvote-node` depends on `outvote-blobs` so that it can verify each chunk that it copies.

use super::Pace;
use super::error::{BackupError, Cause, cannot};
use super::files;
use crate::text_file;
use outvote_blobs::{BlobReader, StoreError};
use outvote_types::{BlobId, decode};
use std::fs;
use std::path::{Path, PathBuf};

/// The file of a generation that lists its blobs.
pub(super) const LIST: &str = "blob-list";
const LIST_BYTES_MAX: u64 = 1 << 30;

/// A blob's ID and size.
pub(super) type Listed = (BlobId, u64);

impl From<StoreError> for BackupError {
    fn from(error: StoreError) -> Self {
        Self::new(Cause::Failed, error)
    }
}

/// Returns the paths of a blob's manifest and content.
fn paths(dir: &Path, id: BlobId) -> [PathBuf; 2] {
    ["manifest", "blob"].map(|extension| dir.join(format!("{id}.{extension}")))
}

pub(super) fn read_list(generation: &Path) -> Result<Vec<Listed>, BackupError> {
    let path = generation.join(LIST);
    let bytes = text_file::read_bytes(&path, LIST_BYTES_MAX)
        .map_err(|error| BackupError::damaged(&path, format!("cannot be read ({error})")))?;
    decode(&bytes).map_err(|_| BackupError::damaged(&path, "is not a list of blobs"))
}

/// Lists the blobs in `dir`, for a backup that has lost its list.
pub(super) fn find(dir: &Path) -> Result<Vec<Listed>, BackupError> {
    let size = |id| fs::metadata(&paths(dir, id)[1]).map_or(0, |file| file.len());
    Ok(BlobReader::new(dir).list(BlobId::MIN, usize::MAX)?.into_iter().map(|id| (id, size(id))).collect())
}

/// The result of copying a blob.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Copied {
    Intact,
    /// The target had a damaged copy, which was replaced.
    Repaired,
    /// Neither directory has a good copy.
    Missing,
}

/// Copies a blob, unless `to` has a good copy of it.
pub(super) fn copy(
    from: &Path,
    to: &Path,
    (id, size): Listed,
    pace: Pace<'_>,
) -> Result<Copied, BackupError> {
    let [manifest_path, path] = paths(to, id);
    let source = BlobReader::new(from);
    pace().map_err(cannot("write", &path))?;
    if damaged_file(to, (id, size), pace)?.is_none() {
        return Ok(Copied::Intact);
    }
    let outcome = if path.exists() { Copied::Repaired } else { Copied::Intact };
    let Some(manifest) = source.complete_manifest(id)?.filter(|manifest| manifest.size() == size) else {
        return Ok(Copied::Missing);
    };
    files::write_bytes(&manifest_path, manifest.as_bytes())?;
    let copied = files::write(&path, pace, |file| {
        for chunk in 0..manifest.chunk_count() {
            let bytes = source.read_chunk(id, &manifest, chunk)?;
            let bytes = bytes.ok_or_else(|| BackupError::damaged(from, "lacks a chunk"))?;
            file.write_all(&bytes).map_err(cannot("write", &path))?;
        }
        Ok(())
    });
    match copied {
        Err(error) if error.cause() == Cause::Damaged => Ok(Copied::Missing),
        copied => copied.map(|()| outcome),
    }
}

/// Reads a whole blob, and returns the file that is missing or does not match the blob's ID.
pub(super) fn damaged_file(
    dir: &Path,
    (id, size): Listed,
    pace: Pace<'_>,
) -> Result<Option<PathBuf>, BackupError> {
    let [manifest_path, path] = paths(dir, id);
    let reader = BlobReader::new(dir);
    let Some(manifest) = reader.manifest(id)? else { return Ok(Some(manifest_path)) };
    if manifest.size() != size || !fs::metadata(&path).is_ok_and(|file| file.len() == size) {
        return Ok(Some(path));
    }
    for chunk in 0..manifest.chunk_count() {
        pace().map_err(cannot("read", &path))?;
        if reader.read_chunk(id, &manifest, chunk)?.is_none() {
            return Ok(Some(path));
        }
    }
    Ok(None)
}

/// Deletes all files that do not belong to the blobs in `kept`, which is in ascending order.
pub(super) fn remove_others(dir: &Path, kept: &[Listed]) -> Result<(), BackupError> {
    files::remove_stale(dir, |name| {
        let Some((stem, extension)) = name.split_once('.') else { return false };
        let Ok(id) = stem.parse::<BlobId>() else { return false };
        !["manifest", "blob"].contains(&extension) || kept.binary_search_by_key(&id, |blob| blob.0).is_err()
    })
}
