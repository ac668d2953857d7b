//! The file system interface that the log needs: one directory without subdirectories.

pub(crate) mod crash;
pub(crate) mod real;
pub(crate) mod sim;

use crate::error::StorageError;

/// The number of bytes that a disk writes atomically.
pub const SECTOR_BYTES: usize = 512;

/// A directory of named files. Changes are not durable until they are synced: file contents with
/// [`Disk::sync_data`], and file names with [`Disk::sync_directory`].
pub trait Disk {
    /// Returns true if this handle only reads, so that opening a log makes nothing durable.
    fn is_read_only(&self) -> bool {
        false
    }
    /// Returns the names of all files, sorted.
    fn list(&self) -> Result<Vec<String>, StorageError>;
    /// Returns a file's length in bytes. Trailing all-zero sectors may be excluded, so this is
    /// reliable only for files that end in other data, as log segments do.
    fn length(&self, file: &str) -> Result<u64, StorageError>;
    /// Reads into `buffer` from `offset`, and returns the byte count, which is short only at the
    /// end of the file. A failed read does not make the disk unusable.
    fn read_at(&self, file: &str, offset: u64, buffer: &mut [u8]) -> Result<usize, StorageError>;
    /// Creates an empty file. Fails if the file already exists.
    fn create(&mut self, file: &str) -> Result<(), StorageError>;
    /// Writes all of `bytes` at `offset`, extending the file with zeros if necessary.
    fn write_at(&mut self, file: &str, offset: u64, bytes: &[u8]) -> Result<(), StorageError>;
    /// Shortens or extends a file to `length` bytes.
    fn truncate(&mut self, file: &str, length: u64) -> Result<(), StorageError>;
    /// Makes a file's contents and length durable (fsync).
    fn sync_data(&mut self, file: &str) -> Result<(), StorageError>;
    /// Renames a file, atomically replacing any file named `to`.
    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageError>;
    /// Removes a file.
    fn remove(&mut self, file: &str) -> Result<(), StorageError>;
    /// Makes all file creations, renames and removals durable.
    fn sync_directory(&mut self) -> Result<(), StorageError>;
}
