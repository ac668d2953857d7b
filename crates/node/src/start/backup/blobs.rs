//! Copies and verifies the blobs of a backup. Their directory has the layout of `data/blobs/`.
//!
//! `outvote-node` depends on `outvote-blobs` so that it can verify each chunk that it copies.

use super::Pace;
use super::error::{BackupError, Cause, cannot};
use super::files;
use outvote_blobs::{BlobReader, StoreError};
use outvote_types::{BlobId, decode};
use std::fs;
use std::path::{Path, PathBuf};

/// The file of a generation that lists its blobs.
pub(super) const LIST: &str = "blob-list";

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
    let bytes = fs::read(&path).map_err(cannot("read", &path))?;
    decode(&bytes).map_err(|_| BackupError::damaged(&path, "is not a list of blobs"))
}

/// Copies a blob unless `to` has it. Returns false if neither directory has a good copy.
pub(super) fn copy(from: &Path, to: &Path, (id, size): Listed, pace: Pace<'_>) -> Result<bool, BackupError> {
    let ([manifest_path, path], source) = (paths(to, id), BlobReader::new(from));
    pace().map_err(cannot("write", &path))?;
    if fs::metadata(&path).is_ok_and(|file| file.len() == size) && BlobReader::new(to).manifest(id)?.is_some()
    {
        return Ok(true);
    }
    let Some(manifest) = source.complete_manifest(id)?.filter(|manifest| manifest.size() == size) else {
        return Ok(false);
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
        Err(error) if error.cause() == Cause::Damaged => Ok(false),
        copied => copied.map(|()| true),
    }
}

/// Reads a whole blob, and checks it against its ID.
pub(super) fn verify(dir: &Path, (id, size): Listed) -> Result<(), BackupError> {
    let ([manifest_path, path], reader) = (paths(dir, id), BlobReader::new(dir));
    let damaged = |path: &Path| {
        let problem = if path.exists() { "was modified or truncated" } else { "is missing" };
        let message = format!(
            "the backup is damaged: {} {problem}. Use another copy. If the replica still exists, delete \
             that file and run `outvote backup` again",
            path.display()
        );
        BackupError::new(Cause::Damaged, message)
    };
    let manifest = reader.manifest(id)?.ok_or_else(|| damaged(&manifest_path))?;
    if manifest.size() != size || !fs::metadata(&path).is_ok_and(|file| file.len() == size) {
        return Err(damaged(&path));
    }
    for chunk in 0..manifest.chunk_count() {
        reader.read_chunk(id, &manifest, chunk)?.ok_or_else(|| damaged(&path))?;
    }
    Ok(())
}

/// Deletes all files that do not belong to the blobs in `kept`, which is in ascending order.
pub(super) fn remove_others(dir: &Path, kept: &[Listed]) -> Result<(), BackupError> {
    files::remove_stale(dir, |name| {
        let Some((stem, extension)) = name.split_once('.') else { return false };
        let Ok(id) = stem.parse::<BlobId>() else { return false };
        !["manifest", "blob"].contains(&extension) || kept.binary_search_by_key(&id, |blob| blob.0).is_err()
    })
}
