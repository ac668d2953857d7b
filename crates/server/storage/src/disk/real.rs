//! The `Disk` implementation for a real directory.

use outvote_util::os::{self, FileAt as _, UnixMode as _};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::{Poison, StorageError};

/// The number of files kept open at once. Others are opened and closed as needed.
const OPEN_FILES_MAX: usize = 16;
/// The preallocation unit. Once a file is this long, a small append pads it with zeros to the next
/// multiple. Later appends then land in allocated space, so their fsync need not also write the
/// file's block map and length.
const ROOM_BYTES: u64 = 256 << 10;
/// Larger writes do not preallocate. Their metadata cost is relatively small, and the zeros would
/// double the bytes written.
const SMALL_WRITE_BYTES: usize = 16 << 10;
/// Synced data is dropped from the page cache in units of this size.
const UNCACHE_BYTES: u64 = 2 << 20;

/// An open file. It stays open while it has unsynced writes, because the operating system reports a
/// failed write-back only to open handles.
#[derive(Debug)]
struct Handle {
    file: File,
    /// The physical length, including preallocated zeros.
    length: u64,
    has_unsynced_writes: bool,
    /// The length of the part that has been dropped from the page cache.
    uncached: u64,
}

impl Handle {
    /// Updates the length after a write of `written` bytes ending at `end`, and preallocates if
    /// useful.
    fn reached(&mut self, end: u64, written: usize) -> io::Result<()> {
        if end <= self.length {
            return Ok(());
        }
        let has_room = self.length >= ROOM_BYTES && written <= SMALL_WRITE_BYTES;
        self.length = end;
        if has_room {
            let room = end.next_multiple_of(ROOM_BYTES) - end;
            self.file.write_all_at(&vec![0; room as usize], end)?;
            self.length += room;
        }
        Ok(())
    }

    /// Drops synced data from Linux's page cache, except near the end, where the next write lands.
    /// A log is rarely read, and the kernel reuses its pages faster than it provides new ones.
    fn uncache(&mut self) {
        let end = self.length.saturating_sub(ROOM_BYTES) / UNCACHE_BYTES * UNCACHE_BYTES;
        if end > std::mem::replace(&mut self.uncached, end) {
            os::drop_cached_pages(&self.file, end);
        }
    }

    /// Returns the end of the last sector that is not all zeros.
    fn content_end(&self) -> io::Result<u64> {
        let mut end = self.file.metadata()?.len();
        let mut page = [0; 8 * SECTOR_BYTES];
        while end > 0 {
            let start = (end - 1) / page.len() as u64 * page.len() as u64;
            let piece = &mut page[..(end - start) as usize];
            if self.file.read_exact_at(piece, start).is_err() {
                // An unreadable sector may contain data, so count it.
                return Ok(end);
            }
            let last = piece.chunks(SECTOR_BYTES).rposition(|sector| sector.iter().any(|byte| *byte != 0));
            if let Some(last) = last {
                return Ok(end.min(start + ((last + 1) * SECTOR_BYTES) as u64));
            }
            end = start;
        }
        Ok(0)
    }
}

/// A real directory. It takes no lock, because [`crate::DataDir`] locks all of a replica's data.
///
/// A file's content ends with its last sector that is not all zeros. Any zeros after that are
/// preallocated space and do not count towards its length, even after a partial write.
///
/// A failed write, sync, create, rename or remove poisons the disk: every later call returns the
/// same error.
#[derive(Debug)]
pub struct RealDisk {
    directory: PathBuf,
    files: RefCell<BTreeMap<String, Handle>>,
    poison: Poison,
    is_read_only: bool,
}

impl RealDisk {
    /// Opens a directory, creating it if necessary. Fails immediately if it is not writable.
    pub fn open(directory: impl AsRef<Path>) -> Result<Self, StorageError> {
        let directory = directory.as_ref().to_path_buf();
        create_dir_durably(&directory)?;
        let disk =
            Self { directory, files: RefCell::default(), poison: Poison::default(), is_read_only: false };
        disk.probe()?;
        Ok(disk)
    }

    /// Refers to a directory in order to read its files. A missing directory counts as empty.
    pub fn read_only(directory: impl AsRef<Path>) -> Self {
        let directory = directory.as_ref().to_path_buf();
        Self { directory, files: RefCell::default(), poison: Poison::default(), is_read_only: true }
    }

    /// Returns a second handle to the directory for a reading thread. It is poisoned together with
    /// this one.
    pub fn reader(&self) -> Self {
        Self {
            directory: self.directory.clone(),
            files: RefCell::default(),
            poison: self.poison.clone(),
            ..*self
        }
    }

    /// Returns the directory's path.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the number of bytes available to this user on the directory's file system.
    pub fn free_bytes(&self) -> Result<u64, StorageError> {
        let space = os::disk_space(&self.directory)
            .map_err(|error| StorageError::io("measure", self.directory.display(), &error))?;
        Ok(space.free_bytes)
    }

    /// Checks that the directory is writable, so that a problem shows at startup and not at the
    /// first vote.
    fn probe(&self) -> Result<(), StorageError> {
        let path = self.directory.join(".probe");
        let result = OpenOptions::new().write(true).create(true).truncate(true).open(&path);
        result.map_err(|error| StorageError::io("write to", self.directory.display(), &error))?;
        os::remove_file(&path).map_err(|error| StorageError::io("write to", self.directory.display(), &error))
    }

    fn path(&self, file: &str) -> PathBuf {
        self.directory.join(file)
    }

    fn error(&self, operation: &'static str, file: &str, error: &io::Error) -> StorageError {
        StorageError::io(operation, self.path(file).display(), error)
    }

    /// Runs `action` on the file, opening it first if necessary.
    fn with_file<T>(
        &self,
        operation: &'static str,
        file: &str,
        action: impl FnOnce(&mut Handle) -> io::Result<T>,
    ) -> Result<T, StorageError> {
        self.poison.check()?;
        let mut files = self.files.borrow_mut();
        if !files.contains_key(file) {
            let opened = OpenOptions::new().read(true).write(!self.is_read_only).open(self.path(file));
            let opened = opened.and_then(|opened| Ok((opened.metadata()?.len(), opened)));
            let (length, opened) = opened.map_err(|error| self.error("open", file, &error))?;
            close_idle(&mut files);
            files.insert(
                file.to_owned(),
                Handle { file: opened, length, has_unsynced_writes: false, uncached: 0 },
            );
        }
        let handle = files.get_mut(file);
        let handle = handle.ok_or_else(|| self.error("open", file, &io::ErrorKind::NotFound.into()))?;
        action(handle).map_err(|error| self.error(operation, file, &error))
    }
}

/// Closes files without unsynced writes until another file can be opened.
fn close_idle(files: &mut BTreeMap<String, Handle>) {
    while files.len() >= OPEN_FILES_MAX {
        let Some(idle) =
            files.iter().find(|(_, handle)| !handle.has_unsynced_writes).map(|(name, _)| name.clone())
        else {
            return;
        };
        files.remove(&idle);
    }
}

/// Creates a directory and any missing parents, and makes their entries durable.
pub(crate) fn create_dir_durably(directory: &Path) -> Result<(), StorageError> {
    if directory.is_dir() {
        return Ok(());
    }
    let mut missing: Vec<&Path> = directory.ancestors().take_while(|path| !path.is_dir()).collect();
    missing.retain(|path| !path.as_os_str().is_empty());
    fs::create_dir_all(directory).map_err(|error| StorageError::io("create", directory.display(), &error))?;
    for created in missing {
        let above = created.parent().filter(|path| !path.as_os_str().is_empty()).unwrap_or(Path::new("."));
        sync_dir(above)?;
    }
    Ok(())
}

/// Makes a directory's entries durable (fsync).
#[allow(clippy::disallowed_methods, reason = "replica data needs a full flush, with no fallback")]
pub(crate) fn sync_dir(directory: &Path) -> Result<(), StorageError> {
    let result = os::open_to_flush(directory).and_then(|open| open.sync_all());
    result.map_err(|error| StorageError::io("sync", directory.display(), &error))
}

impl Disk for RealDisk {
    fn is_read_only(&self) -> bool {
        self.is_read_only
    }

    fn list(&self) -> Result<Vec<String>, StorageError> {
        self.poison.check()?;
        if self.is_read_only && matches!(self.directory.try_exists(), Ok(false)) {
            return Ok(Vec::new());
        }
        let read = |error: io::Error| StorageError::io("list", self.directory.display(), &error);
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.directory).map_err(read)? {
            let entry = entry.map_err(read)?;
            // Skip names that are not UTF-8, because this program never creates any.
            if let Ok(name) = entry.file_name().into_string()
                && entry.file_type().map_err(read)?.is_file()
            {
                names.push(name);
            }
        }
        names.sort();
        Ok(names)
    }

    fn length(&self, file: &str) -> Result<u64, StorageError> {
        self.with_file("measure", file, |handle| handle.content_end())
    }

    fn read_at(&self, file: &str, offset: u64, buffer: &mut [u8]) -> Result<usize, StorageError> {
        self.with_file("read", file, |handle| handle.file.read_up_to_at(buffer, offset))
    }

    fn create(&mut self, file: &str) -> Result<(), StorageError> {
        self.poison.check()?;
        let opened =
            OpenOptions::new().read(true).write(true).create_new(true).unix_mode(0o600).open(self.path(file));
        let opened = self.poison.keep(opened.map_err(|error| self.error("create", file, &error)))?;
        let mut files = self.files.borrow_mut();
        close_idle(&mut files);
        files.insert(
            file.to_owned(),
            Handle { file: opened, length: 0, has_unsynced_writes: true, uncached: 0 },
        );
        Ok(())
    }

    fn write_at(&mut self, file: &str, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        // `write_all_at` retries after short and interrupted writes.
        let result = self.with_file("write", file, |handle| {
            handle.has_unsynced_writes = true;
            handle.file.write_all_at(bytes, offset)?;
            handle.reached(offset + bytes.len() as u64, bytes.len())
        });
        self.poison.keep(result)
    }

    fn truncate(&mut self, file: &str, length: u64) -> Result<(), StorageError> {
        let result = self.with_file("cut", file, |handle| {
            handle.has_unsynced_writes = true;
            handle.length = length;
            handle.file.set_len(length)
        });
        self.poison.keep(result)
    }

    #[allow(clippy::disallowed_methods, reason = "replica data needs a full flush, with no fallback")]
    fn sync_data(&mut self, file: &str) -> Result<(), StorageError> {
        let result = self.with_file("sync", file, |handle| {
            handle.file.sync_data()?;
            handle.has_unsynced_writes = false;
            handle.uncache();
            Ok(())
        });
        self.poison.keep(result)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageError> {
        self.poison.check()?;
        // Not every file system on Windows can replace an open file.
        self.files.borrow_mut().remove(to);
        let result = os::rename(self.path(from), self.path(to));
        self.poison.keep(result.map_err(|error| self.error("rename", from, &error)))?;
        let mut files = self.files.borrow_mut();
        if let Some(handle) = files.remove(from) {
            files.insert(to.to_owned(), handle);
        }
        Ok(())
    }

    fn remove(&mut self, file: &str) -> Result<(), StorageError> {
        self.poison.check()?;
        self.files.borrow_mut().remove(file);
        let result = os::remove_file(self.path(file));
        self.poison.keep(result.map_err(|error| self.error("remove", file, &error)))
    }

    fn sync_directory(&mut self) -> Result<(), StorageError> {
        self.poison.check()?;
        self.poison.keep(sync_dir(&self.directory))
    }
}
