//! The file system calls that the store makes.

use outvote_util::fs::{sync_all, sync_directory};
use outvote_util::os::{self, FileAt as _, UnixMode as _};
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};

/// The step at which [`Files::write_and_sync`] failed.
#[doc(hidden)]
#[derive(Debug)]
pub enum WriteError {
    /// The file could not be opened or written. The data that was synced earlier is intact.
    BeforeSync(io::Error),
    /// The sync failed. The kernel may now return data that never reached the disk, and report
    /// success for the next sync.
    Sync(io::Error),
}

/// A directory without subdirectories. Tests implement this trait to simulate crashes.
///
/// Every method returns the operating system's error, which is `NotFound` for a missing file.
#[doc(hidden)]
pub trait Files {
    /// Returns the directory's path, for error messages.
    fn path(&self) -> &Path;
    /// Calls `visit` with the name of each file.
    fn for_each_name(&self, visit: impl FnMut(&str)) -> io::Result<()>;
    /// Returns the length of a file.
    fn length(&self, name: &str) -> io::Result<u64>;
    /// Reads `length` bytes from `offset`, or fewer at the end of the file.
    fn read(&self, name: &str, offset: u64, length: usize) -> io::Result<Vec<u8>>;
    /// Creates an empty file, unless the file exists.
    fn create(&mut self, name: &str) -> io::Result<()>;
    /// Writes into an existing file, and makes all of that file's content durable.
    fn write_and_sync(&mut self, name: &str, offset: u64, bytes: &[u8]) -> Result<(), WriteError>;
    /// Renames a file, and replaces any file named `to`.
    fn rename(&mut self, from: &str, to: &str) -> io::Result<()>;
    /// Removes a file.
    fn remove(&mut self, name: &str) -> io::Result<()>;
    /// Makes all creations, renames and removals durable.
    fn sync_directory(&mut self) -> io::Result<()>;
    /// Returns the free space on the disk.
    fn free_bytes(&self) -> io::Result<u64>;
}

/// A directory on a real disk. It keeps no file open.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct Directory(pub(super) PathBuf);

impl Directory {
    /// Durably creates the directory, unless it exists.
    pub(super) fn create_if_missing(&self) -> io::Result<()> {
        DirBuilder::new().recursive(true).unix_mode(0o700).create(&self.0)?;
        let parent = self.0.parent().filter(|parent| !parent.as_os_str().is_empty());
        sync_directory(parent.unwrap_or(Path::new(".")))
    }
}

impl Files for Directory {
    fn path(&self) -> &Path {
        &self.0
    }

    fn for_each_name(&self, mut visit: impl FnMut(&str)) -> io::Result<()> {
        for entry in fs::read_dir(&self.0)? {
            visit(&entry?.file_name().to_string_lossy());
        }
        Ok(())
    }

    fn length(&self, name: &str) -> io::Result<u64> {
        Ok(fs::metadata(self.0.join(name))?.len())
    }

    fn read(&self, name: &str, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut file = File::open(self.0.join(name))?;
        file.seek(SeekFrom::Start(offset))?;
        let mut bytes = Vec::with_capacity(length);
        file.take(length as u64).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn create(&mut self, name: &str) -> io::Result<()> {
        // An operator may have deleted the whole directory while the replica was running.
        if !self.0.is_dir() {
            self.create_if_missing()?;
        }
        OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(false)
            .unix_mode(0o600)
            .open(self.0.join(name))
            .map(drop)
    }

    fn write_and_sync(&mut self, name: &str, offset: u64, bytes: &[u8]) -> Result<(), WriteError> {
        let file = OpenOptions::new().write(true).open(self.0.join(name)).map_err(WriteError::BeforeSync)?;
        file.write_all_at(bytes, offset).map_err(WriteError::BeforeSync)?;
        sync_all(&file).map_err(WriteError::Sync)
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        os::rename(self.0.join(from), self.0.join(to))
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        os::remove_file(self.0.join(name))
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        sync_directory(&self.0)
    }

    fn free_bytes(&self) -> io::Result<u64> {
        let existing = self.0.ancestors().find(|path| path.exists()).unwrap_or(Path::new("."));
        Ok(os::disk_space(existing)?.free_bytes)
    }
}
