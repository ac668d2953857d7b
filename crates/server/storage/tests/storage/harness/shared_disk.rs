//! A simulated disk that a test shares with the production code.

use outvote_storage::{Disk, Fault, SimDisk, StorageError};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A simulated disk that stays in the test's hands while the real code writes to it.
#[derive(Debug, Clone)]
pub struct SharedDisk(pub Arc<Mutex<SimDisk>>);

impl SharedDisk {
    /// A disk with this content.
    pub fn of(disk: SimDisk) -> Self {
        Self(Arc::new(Mutex::new(disk)))
    }

    fn lock(&self) -> MutexGuard<'_, SimDisk> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A copy of what it holds now.
    pub fn copy(&self) -> SimDisk {
        self.lock().clone()
    }

    /// Changing operations so far.
    pub fn operations(&self) -> u64 {
        self.lock().operations()
    }

    /// Lets the operation that is so many from now go wrong.
    pub fn fail_in(&self, operations: u64, fault: Fault) {
        let mut disk = self.lock();
        let now = disk.operations();
        disk.fail_at(now + operations, fault);
    }
}

impl Disk for SharedDisk {
    fn list(&self) -> Result<Vec<String>, StorageError> {
        self.lock().list()
    }
    fn length(&self, file: &str) -> Result<u64, StorageError> {
        self.lock().length(file)
    }
    fn read_at(&self, file: &str, offset: u64, buffer: &mut [u8]) -> Result<usize, StorageError> {
        self.lock().read_at(file, offset, buffer)
    }
    fn create(&mut self, file: &str) -> Result<(), StorageError> {
        self.lock().create(file)
    }
    fn write_at(&mut self, file: &str, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.lock().write_at(file, offset, bytes)
    }
    fn truncate(&mut self, file: &str, length: u64) -> Result<(), StorageError> {
        self.lock().truncate(file, length)
    }
    fn sync_data(&mut self, file: &str) -> Result<(), StorageError> {
        self.lock().sync_data(file)
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageError> {
        self.lock().rename(from, to)
    }
    fn remove(&mut self, file: &str) -> Result<(), StorageError> {
        self.lock().remove(file)
    }
    fn sync_directory(&mut self) -> Result<(), StorageError> {
        self.lock().sync_directory()
    }
}
