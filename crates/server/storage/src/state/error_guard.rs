//! Translates redb's errors and panics into `StorageError`, and checksums stored values.

use std::fs::{self, File};
use std::io::Read as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::blocks::{BLOCK_PREFIX, NO_CHECKSUMS};
use crate::error::StorageError;

/// The size of the checksum at the end of each stored value.
const CHECKSUM_BYTES: usize = 4;
const REMEDY: &str = "move the file away and keep it; the state will be rebuilt from the log and the other \
    replicas. If there are no other replicas, the next start then says how to recover";

/// The prefix of redb's error message for a file in a newer format.
const LATER_FORMAT: &str = "Expected file format version";

/// The suffix of the marker file that records damage until the database has been fully checked.
const DAMAGE_MARKER_SUFFIX: &str = ".suspect";
/// The maximum number of bytes read from the marker file.
const DAMAGE_MARKER_MAX_BYTES: u64 = 4096;

/// Adds the database's name to errors, and remembers the first error.
#[derive(Debug, Clone)]
pub(crate) struct Guard {
    name: String,
    /// The path of the damage marker, or `None` if the database is not a real file.
    suspect: Option<PathBuf>,
    /// The first error. redb's later errors say only that an earlier call failed.
    first: Arc<OnceLock<StorageError>>,
}

impl Guard {
    pub(crate) fn new(name: String) -> Self {
        Self { name, suspect: None, first: Arc::default() }
    }

    pub(crate) fn of_file(path: &Path) -> Self {
        let mut suspect = path.as_os_str().to_owned();
        suspect.push(DAMAGE_MARKER_SUFFIX);
        Self { suspect: Some(suspect.into()), ..Self::new(path.display().to_string()) }
    }

    /// Returns the damage recorded since the last full check, if any.
    pub(crate) fn recorded_damage(&self) -> Option<String> {
        let file = File::open(self.suspect.as_ref()?).ok()?;
        let mut what = String::new();
        // Ignore read errors, because only the marker's existence is essential.
        let _ = file.take(DAMAGE_MARKER_MAX_BYTES).read_to_string(&mut what);
        Some(what)
    }

    /// Clears the damage marker after a full check found every block intact. Fails if the recorded
    /// damage was of another kind, such as a wrongly written value, because the check cannot detect
    /// that and it would recur.
    pub(crate) fn clear_damage_marker(&self, suspicion: Option<String>) -> Result<(), StorageError> {
        self.check_suspicion(suspicion)?;
        self.remove_damage_marker();
        Ok(())
    }

    /// Fails if a full check could not have detected the recorded damage.
    pub(crate) fn check_suspicion(&self, suspicion: Option<String>) -> Result<(), StorageError> {
        match suspicion {
            Some(what) if !what.is_empty() && !what.starts_with(BLOCK_PREFIX) => Err(self.damaged(what)),
            _ => Ok(()),
        }
    }

    /// Removes the damage marker.
    pub(crate) fn remove_damage_marker(&self) {
        // If the marker cannot be removed, the only cost is another full check.
        let _ = self.suspect.as_ref().map(fs::remove_file);
    }

    /// Runs a redb call and translates its error. A panic is reported as damage, because some
    /// corruption makes redb panic.
    pub(crate) fn run<T, E: Into<redb::Error>>(
        &self,
        operation: &'static str,
        call: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, StorageError> {
        match catch_unwind(AssertUnwindSafe(call)) {
            Ok(result) => result.map_err(|error| self.keep(self.error(operation, error.into()))),
            Err(_) => Err(self.keep(self.damaged("the database library panicked while using it".to_owned()))),
        }
    }

    fn keep(&self, error: StorageError) -> StorageError {
        let _ = self.first.set(error.clone());
        error
    }

    /// Returns a damage error and writes the marker, because other parts of the file may be damaged
    /// too. If the marker cannot be written, the next read finds the damage again.
    pub(crate) fn damaged(&self, what: String) -> StorageError {
        if let Some(suspect) = &self.suspect {
            let _ = fs::write(suspect, &what);
        }
        StorageError::Damaged { file: self.name.clone(), offset: 0, what, cure: REMEDY }
    }

    fn error(&self, operation: &'static str, error: redb::Error) -> StorageError {
        match error {
            redb::Error::Io(error) if error.kind() == std::io::ErrorKind::InvalidData => {
                self.damaged(error.to_string())
            }
            redb::Error::Io(error) if error.to_string() == NO_CHECKSUMS => {
                StorageError::OtherFormat { file: self.name.clone(), what: NO_CHECKSUMS.to_owned() }
            }
            redb::Error::Io(error) => StorageError::io(operation, &self.name, &error),
            redb::Error::PreviousIo | redb::Error::DatabaseClosed => {
                self.first.get().cloned().unwrap_or_else(|| {
                    StorageError::io(
                        operation,
                        &self.name,
                        &std::io::Error::other("an earlier operation failed"),
                    )
                })
            }
            redb::Error::DatabaseAlreadyOpen => {
                StorageError::Locked { folder: self.name.clone(), holder: "another process".to_owned() }
            }
            // This is not damage. Another version can read the file, so it must not be set aside.
            redb::Error::Corrupted(what) if what.starts_with(LATER_FORMAT) => {
                StorageError::OtherFormat { file: self.name.clone(), what }
            }
            redb::Error::UpgradeRequired(version) => {
                StorageError::OtherFormat { file: self.name.clone(), what: format!("format {version}") }
            }
            redb::Error::Corrupted(what) => self.damaged(what),
            other => self.damaged(other.to_string()),
        }
    }
}

/// Computes the checksum over a table name, key and value.
pub(crate) fn checksum(table: &str, key: &[u8], value: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let mut hasher = crc32fast::Hasher::new();
    for part in [table.as_bytes(), key] {
        hasher.update(&(part.len() as u64).to_le_bytes());
        hasher.update(part);
    }
    hasher.update(value);
    hasher.finalize().to_le_bytes()
}

/// Verifies a stored value's checksum, and returns the value without it.
pub(crate) fn checked(
    guard: &Guard,
    table: &str,
    key: &[u8],
    mut stored: Vec<u8>,
) -> Result<Vec<u8>, StorageError> {
    let length = stored.len().checked_sub(CHECKSUM_BYTES);
    let is_intact = length.is_some_and(|length| stored[length..] == checksum(table, key, &stored[..length]));
    match length {
        Some(length) if is_intact => {
            stored.truncate(length);
            Ok(stored)
        }
        _ => Err(guard.damaged(format!("a value in table {table} has the wrong checksum"))),
    }
}
