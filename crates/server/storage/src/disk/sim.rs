//! An in-memory disk with deterministic fault and crash injection.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::{Cause, StorageError};

/// A fault to inject into one disk operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// The power fails before the operation. It and all later ones fail until [`SimDisk::crash`].
    Stop,
    /// The device reports an error. As on real systems, a failed sync loses its data, although
    /// reads still return that data and a second sync would report success.
    Device,
    /// The disk is full, so only half of a write succeeds.
    Full,
    /// The write reports success but has no effect.
    LostWrite,
    /// The write reports success but goes to a different offset in the same file.
    Misdirected {
        /// The byte offset that is actually written.
        offset: u64,
    },
}

/// A change to a file's content that is not durable yet.
#[derive(Debug, Clone, Hash)]
pub(crate) enum Change {
    Write { offset: u64, bytes: Arc<[u8]> },
    Truncate { length: u64 },
}

/// A change to the directory that is not durable yet.
#[derive(Debug, Clone, Hash)]
pub(crate) enum NameChange {
    Create { name: String, file: u64 },
    Rename { from: String, to: String },
    Remove { name: String },
}

/// A file's durable content, its visible content, and the ordered changes between them. Cloned
/// disks share content copy-on-write, because tests crash thousands of clones.
#[derive(Debug, Clone, Default)]
pub(crate) struct SimFile {
    pub(crate) durable: Arc<Vec<u8>>,
    pub(crate) seen: Arc<Vec<u8>>,
    pub(crate) changes: Vec<(u64, Change)>,
}

/// A deterministic in-memory disk that uses no clock or threads. A clone is an independent copy.
#[derive(Debug, Clone, Default)]
pub struct SimDisk {
    pub(crate) files: BTreeMap<u64, SimFile>,
    pub(crate) durable_names: BTreeMap<String, u64>,
    pub(crate) names: BTreeMap<String, u64>,
    pub(crate) name_changes: Vec<(u64, NameChange)>,
    next_file: u64,
    operations: u64,
    faults: BTreeMap<u64, Fault>,
    pub(crate) unreadable: BTreeSet<String>,
    pub(crate) unreadable_sectors: BTreeSet<(String, u64)>,
    pub(crate) capacity: Option<u64>,
    pub(crate) is_stopped: bool,
}

impl SimDisk {
    /// Creates an empty disk.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the number of mutating operations so far, which are all but list, length and read.
    pub fn operations(&self) -> u64 {
        self.operations
    }

    /// Schedules a fault for the mutating operation with this number, counted from 0.
    pub fn fail_at(&mut self, operation: u64, fault: Fault) {
        self.faults.insert(operation, fault);
    }

    /// Cancels all scheduled faults.
    pub fn clear_faults(&mut self) {
        self.faults.clear();
    }

    /// Limits the total size of all files, beyond which writes fail as "disk full". `None` removes
    /// the limit.
    pub fn set_capacity(&mut self, bytes: Option<u64>) {
        self.capacity = bytes;
    }

    /// Sets whether every read of this file fails.
    pub fn set_unreadable(&mut self, file: &str, is_unreadable: bool) {
        if is_unreadable {
            self.unreadable.insert(file.to_owned());
        } else {
            self.unreadable.remove(file);
        }
    }

    /// Makes every read of this sector fail, which is how corruption usually appears on a real
    /// disk. Sectors are counted from 0.
    pub fn set_unreadable_sector(&mut self, file: &str, sector: u64) {
        self.unreadable_sectors.insert((file.to_owned(), sector));
    }

    /// Returns true if the byte range overlaps an unreadable sector.
    fn touches_unreadable(&self, file: &str, offset: u64, count: usize) -> bool {
        let first = offset / SECTOR_BYTES as u64;
        let end = (offset + count as u64).div_ceil(SECTOR_BYTES as u64);
        let range = (file.to_owned(), first)..(file.to_owned(), end.max(first));
        self.unreadable_sectors.range(range).next().is_some()
    }

    /// Simulates bit rot by flipping the bits of `mask` in one byte. Returns true if that byte
    /// exists.
    pub fn flip(&mut self, file: &str, offset: u64, mask: u8) -> bool {
        let Some(content) = self.names.get(file).and_then(|id| self.files.get_mut(id)) else {
            return false;
        };
        let Ok(offset) = usize::try_from(offset) else { return false };
        for bytes in [&mut content.durable, &mut content.seen] {
            if let Some(byte) = Arc::make_mut(bytes).get_mut(offset) {
                *byte ^= mask;
            }
        }
        offset < content.seen.len()
    }

    /// Durably replaces a file's content, for tests that restore an old copy or insert a foreign
    /// file.
    pub fn overwrite(&mut self, file: &str, content: &[u8]) {
        let id = *self.names.entry(file.to_owned()).or_insert_with(|| {
            self.next_file += 1;
            self.next_file
        });
        self.durable_names.insert(file.to_owned(), id);
        let content = Arc::new(content.to_vec());
        self.files.insert(id, SimFile { durable: Arc::clone(&content), seen: content, changes: Vec::new() });
    }

    /// Returns a file's content as reads would see it.
    pub fn content(&self, file: &str) -> Option<&[u8]> {
        self.names.get(file).and_then(|id| self.files.get(id)).map(|content| content.seen.as_slice())
    }

    /// Durably removes a file, to simulate its loss.
    pub fn lose(&mut self, file: &str) {
        if let Some(id) = self.names.remove(file) {
            self.files.remove(&id);
        }
        self.durable_names.remove(file);
    }

    /// Counts an operation, and returns its number and any fault scheduled for it.
    fn begin(&mut self, operation: &'static str, file: &str) -> Result<(u64, Option<Fault>), StorageError> {
        let number = self.operations;
        self.operations += 1;
        let fault = self.faults.remove(&number);
        if fault == Some(Fault::Stop) {
            self.is_stopped = true;
        }
        if self.is_stopped {
            return Err(StorageError::cause(operation, file, Cause::Device("the power is off".to_owned())));
        }
        Ok((number, fault))
    }

    /// Counts an operation that can only succeed or fail completely.
    fn begin_simple(&mut self, operation: &'static str, file: &str) -> Result<u64, StorageError> {
        let (number, fault) = self.begin(operation, file)?;
        match fault {
            None => Ok(number),
            Some(Fault::Full) => Err(StorageError::cause(operation, file, Cause::Full)),
            Some(_) => Err(broken(operation, file)),
        }
    }

    fn id(&self, operation: &'static str, file: &str) -> Result<u64, StorageError> {
        self.names.get(file).copied().ok_or_else(|| StorageError::cause(operation, file, Cause::Missing))
    }

    fn file(&self, operation: &'static str, file: &str) -> Result<&SimFile, StorageError> {
        if self.is_stopped {
            return Err(StorageError::cause(operation, file, Cause::Device("the power is off".to_owned())));
        }
        let id = self.id(operation, file)?;
        self.files.get(&id).ok_or_else(|| StorageError::cause(operation, file, Cause::Missing))
    }

    fn file_mut(&mut self, operation: &'static str, file: &str) -> Result<&mut SimFile, StorageError> {
        let id = self.id(operation, file)?;
        self.files.get_mut(&id).ok_or_else(|| StorageError::cause(operation, file, Cause::Missing))
    }

    /// Returns how many bytes of a write fit within the capacity.
    fn room_for(&self, file: &str, offset: u64, length: usize) -> usize {
        let Some(capacity) = self.capacity else { return length };
        let used: u64 =
            self.names.values().filter_map(|id| self.files.get(id)).map(|f| f.seen.len() as u64).sum();
        let seen = self.content(file).map_or(0, |content| content.len() as u64);
        let free = capacity.saturating_sub(used) + seen.saturating_sub(offset);
        length.min(usize::try_from(free).unwrap_or(usize::MAX))
    }
}

fn broken(operation: &'static str, file: &str) -> StorageError {
    StorageError::cause(operation, file, Cause::Device("input/output error".to_owned()))
}

/// Applies a change to a file's bytes.
pub(crate) fn apply(content: &mut Arc<Vec<u8>>, change: &Change) {
    match change {
        Change::Write { offset, bytes } => write(content, *offset, bytes),
        Change::Truncate { length } => {
            Arc::make_mut(content).resize(usize::try_from(*length).unwrap_or(usize::MAX), 0);
        }
    }
}

/// Writes into a file's bytes, extending them with zeros if necessary.
pub(crate) fn write(content: &mut Arc<Vec<u8>>, offset: u64, bytes: &[u8]) {
    let content = Arc::make_mut(content);
    let start = usize::try_from(offset).unwrap_or(usize::MAX);
    let end = start.saturating_add(bytes.len());
    if content.len() < end {
        content.resize(end, 0);
    }
    content[start..end].copy_from_slice(bytes);
}

impl Disk for SimDisk {
    fn list(&self) -> Result<Vec<String>, StorageError> {
        if self.is_stopped {
            return Err(broken("list", "the disk"));
        }
        Ok(self.names.keys().cloned().collect())
    }

    fn length(&self, file: &str) -> Result<u64, StorageError> {
        Ok(self.file("measure", file)?.seen.len() as u64)
    }

    fn read_at(&self, file: &str, offset: u64, buffer: &mut [u8]) -> Result<usize, StorageError> {
        let content = self.file("read", file)?;
        if self.unreadable.contains(file) || self.touches_unreadable(file, offset, buffer.len()) {
            return Err(broken("read", file));
        }
        let start = usize::try_from(offset).unwrap_or(usize::MAX).min(content.seen.len());
        let count = buffer.len().min(content.seen.len() - start);
        buffer[..count].copy_from_slice(&content.seen[start..start + count]);
        Ok(count)
    }

    fn create(&mut self, file: &str) -> Result<(), StorageError> {
        let number = self.begin_simple("create", file)?;
        if self.names.contains_key(file) {
            return Err(StorageError::cause("create", file, Cause::Exists));
        }
        self.next_file += 1;
        let id = self.next_file;
        self.files.insert(id, SimFile::default());
        self.names.insert(file.to_owned(), id);
        self.name_changes.push((number, NameChange::Create { name: file.to_owned(), file: id }));
        Ok(())
    }

    fn write_at(&mut self, file: &str, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        let (number, fault) = self.begin("write", file)?;
        let mut offset = offset;
        let mut room = self.room_for(file, offset, bytes.len());
        match fault {
            None | Some(Fault::Stop) => {}
            Some(Fault::Device) => return Err(broken("write", file)),
            Some(Fault::Full) => room = room.min(bytes.len() / 2),
            Some(Fault::LostWrite) => return Ok(()),
            Some(Fault::Misdirected { offset: other }) => offset = other,
        }
        let content = self.file_mut("write", file)?;
        let change = Change::Write { offset, bytes: bytes[..room].into() };
        apply(&mut content.seen, &change);
        content.changes.push((number, change));
        if room < bytes.len() {
            return Err(StorageError::cause("write", file, Cause::Full));
        }
        Ok(())
    }

    fn truncate(&mut self, file: &str, length: u64) -> Result<(), StorageError> {
        let number = self.begin_simple("cut", file)?;
        let seen = self.content(file).map_or(0, |content| content.len() as u64);
        let more = usize::try_from(length.saturating_sub(seen)).unwrap_or(usize::MAX);
        if self.room_for(file, seen, more) < more {
            return Err(StorageError::cause("lengthen", file, Cause::Full));
        }
        let content = self.file_mut("cut", file)?;
        let change = Change::Truncate { length };
        apply(&mut content.seen, &change);
        content.changes.push((number, change));
        Ok(())
    }

    fn sync_data(&mut self, file: &str) -> Result<(), StorageError> {
        let (_, fault) = self.begin("sync", file)?;
        let content = self.file_mut("sync", file)?;
        let changes = std::mem::take(&mut content.changes);
        if fault.is_some() {
            return Err(broken("sync", file));
        }
        for (_, change) in &changes {
            apply(&mut content.durable, change);
        }
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageError> {
        let number = self.begin_simple("rename", from)?;
        let id = self.id("rename", from)?;
        self.names.remove(from);
        self.names.insert(to.to_owned(), id);
        self.name_changes.push((number, NameChange::Rename { from: from.to_owned(), to: to.to_owned() }));
        Ok(())
    }

    fn remove(&mut self, file: &str) -> Result<(), StorageError> {
        let number = self.begin_simple("remove", file)?;
        self.id("remove", file)?;
        self.names.remove(file);
        self.name_changes.push((number, NameChange::Remove { name: file.to_owned() }));
        Ok(())
    }

    fn sync_directory(&mut self) -> Result<(), StorageError> {
        self.begin_simple("sync", "the folder")?;
        self.name_changes.clear();
        self.durable_names = self.names.clone();
        let names = &self.names;
        let files = &mut self.files;
        files.retain(|id, _| names.values().any(|used| used == id));
        Ok(())
    }
}
