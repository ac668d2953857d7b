//! The index of a backup, which names the current generation and has the checksums of its files.

use super::Pace;
use super::error::{BackupError, Cause, cannot};
use super::files;
use outvote_types::Digest;
use outvote_util::os;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Component, Path, PathBuf};

const INDEX: &str = "backup.index";
/// Marks a backup directory from before its first run is complete.
pub(super) const MARKER: &str = ".outvote-backup";
const GENERATION_PREFIX: &str = "generation-";
const FIRST_LINE: &str = "outvote backup 1";
const INDEX_BYTES_MAX: u64 = 16 << 20;

/// Returns true if `dir` is a backup directory, even a damaged or unfinished one.
#[must_use]
pub fn is_backup(dir: &Path) -> bool {
    [INDEX, MARKER].iter().any(|name| dir.join(name).exists())
}

/// Describes a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    /// The cluster's ID in hexadecimal.
    pub cluster: String,
    /// The epoch of the latest committee.
    pub epoch: u64,
    /// The replica's public consensus key in hexadecimal.
    pub key: String,
    /// The time at which the backup began, in microseconds since 1970.
    pub taken_us: u64,
    /// The last block, counted from this cluster's first one.
    pub sequence: u64,
    /// The last block as the application numbers it.
    pub block: u64,
    /// The last block's time in microseconds since 1970, or 0 without a block.
    pub time_us: u64,
    /// The sequence number of the stable checkpoint from which the backup starts.
    pub checkpoint: Option<u64>,
    /// False if only the replica itself vouches for the state.
    pub state_certified: bool,
    /// The number of blobs.
    pub blobs: usize,
    /// Their total size.
    pub blob_bytes: u64,
    /// The number of blobs that were left out, because the replica had no good copy.
    pub missing_blobs: usize,
    /// The number of blobs that were damaged on the backup's disk, and were copied again.
    #[serde(default)]
    pub repaired_blobs: usize,
    /// True if the backup has no `client/`.
    #[serde(default)]
    pub without_client_keys: bool,
}

impl Summary {
    /// Reads the description of the backup in `dir`, without verifying that backup.
    #[must_use]
    pub fn of(dir: &Path) -> Option<Self> {
        Some(Index::read(dir).ok()??.summary)
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Index {
    pub(super) generation: u64,
    pub(super) summary: Summary,
    pub(super) files: Vec<Entry>,
}

/// A file of the current generation.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Entry {
    /// The relative path, with `/` as the separator on every system.
    pub(super) name: PathBuf,
    pub(super) bytes: u64,
    checksum: String,
}

impl Entry {
    pub(crate) fn of(generation: &Path, name: PathBuf, pace: Pace<'_>) -> Result<Self, BackupError> {
        let path = generation.join(&name);
        let measured = File::open(&path).and_then(|file| files::measure(file, pace));
        let (bytes, checksum) = measured.map_err(cannot("read", &path))?;
        let name = os::with_slashes(&name).map_or(name, PathBuf::from);
        Ok(Self { name, bytes, checksum: checksum.to_hex() })
    }

    /// Returns true if `content` has the file's checksum.
    pub(super) fn matches(&self, content: impl Read, pace: Pace<'_>) -> io::Result<bool> {
        let (_, checksum) = files::measure(content, pace)?;
        Ok(checksum.to_hex() == self.checksum)
    }

    /// Returns the file's damage, as the end of a sentence about it.
    pub(super) fn problem(&self, generation: &Path, pace: Pace<'_>) -> Result<Option<String>, BackupError> {
        let path = generation.join(&self.name);
        let checked = std::fs::metadata(&path).and_then(|found| {
            if !found.is_file() || found.len() != self.bytes {
                return Ok(Some(format!("has {} bytes instead of {}", found.len(), self.bytes)));
            }
            Ok((!self.matches(File::open(&path)?, pace)?).then(|| "was modified".into()))
        });
        checked.or_else(|error| match error.kind() {
            ErrorKind::NotFound => Ok(Some("is missing".into())),
            ErrorKind::PermissionDenied => Err(cannot("read", &path)(error)),
            _ => Ok(Some(format!("cannot be read ({error})"))),
        })
    }
}

pub(super) fn generation_name(generation: u64) -> String {
    format!("{GENERATION_PREFIX}{generation}")
}

/// Returns the number of the generation that has exactly this name.
pub(super) fn generation_number(name: &str) -> Option<u64> {
    name.strip_prefix(GENERATION_PREFIX)?.parse().ok().filter(|number| name == generation_name(*number))
}

impl Index {
    pub(crate) fn path(dir: &Path) -> PathBuf {
        dir.join(INDEX)
    }

    /// Returns `None` if the directory has no index.
    pub(crate) fn read(dir: &Path) -> Result<Option<Self>, BackupError> {
        let path = Self::path(dir);
        let mut bytes = Vec::new();
        match File::open(&path).and_then(|file| file.take(INDEX_BYTES_MAX).read_to_end(&mut bytes)) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.map_err(cannot("read", &path))?,
        };
        let damaged = || BackupError::damaged(&path, "was modified or truncated");
        let text = String::from_utf8(bytes).map_err(|_| damaged())?;
        let parts = text.strip_suffix('\n').and_then(|text| text.rsplit_once('\n'));
        let intact = parts.filter(|(body, checksum)| Digest::of(body.as_bytes()).to_hex() == *checksum);
        let (format, json) = intact.and_then(|(body, _)| body.split_once('\n')).ok_or_else(damaged)?;
        if format != FIRST_LINE {
            let message = format!("{} has a newer format. Use the program that wrote it", path.display());
            return Err(BackupError::new(Cause::Refused, message));
        }
        let index: Self = serde_json::from_str(json).map_err(|_| damaged())?;
        let is_inside =
            |entry: &Entry| entry.name.components().all(|part| matches!(part, Component::Normal(_)));
        if index.files.iter().all(is_inside) { Ok(Some(index)) } else { Err(damaged()) }
    }

    /// Returns a digest of the index in hexadecimal. It covers the checksums of all files.
    pub(super) fn digest(&self) -> String {
        Digest::of(&serde_json::to_vec(self).unwrap_or_default()).to_hex()
    }

    /// Makes this generation the current one.
    pub(super) fn write(&self, dir: &Path) -> Result<(), BackupError> {
        let path = Self::path(dir);
        let json = serde_json::to_string(self).map_err(|error| cannot("write", &path)(error.into()))?;
        let body = format!("{FIRST_LINE}\n{json}");
        files::write_bytes(&path, format!("{body}\n{}\n", Digest::of(body.as_bytes()).to_hex()).as_bytes())
    }
}
