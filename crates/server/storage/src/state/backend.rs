//! Runs the database on one file of a [`Disk`], so that tests and the simulator can crash it.

use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use redb::{BackendError, StorageBackend};

use crate::disk::Disk;
use crate::error::{Cause, StorageError};

/// A database backend that uses a file on a shared disk. Do not use it with a [`crate::RealDisk`],
/// which excludes trailing zeros from a file's length. Open a real database by its path instead.
#[derive(Debug)]
pub struct DiskFile<D> {
    disk: Arc<Mutex<D>>,
    name: String,
}

impl<D: Disk> DiskFile<D> {
    /// Opens the named file, and durably creates it if it is missing.
    pub fn open(disk: Arc<Mutex<D>>, name: &str) -> Result<Self, StorageError> {
        {
            let mut disk = disk.lock().unwrap_or_else(PoisonError::into_inner);
            if !disk.list()?.iter().any(|other| other == name) {
                disk.create(name)?;
                disk.sync_directory()?;
            }
        }
        Ok(Self { disk, name: name.to_owned() })
    }

    fn with<T>(
        &self,
        action: impl FnOnce(&mut D, &str) -> Result<T, StorageError>,
    ) -> Result<T, BackendError> {
        let mut disk = self.disk.lock().unwrap_or_else(PoisonError::into_inner);
        action(&mut disk, &self.name).map_err(|error| match &error {
            StorageError::Io { cause: Cause::Full, .. } => {
                io::Error::new(io::ErrorKind::StorageFull, error).into()
            }
            _ => io::Error::other(error).into(),
        })
    }
}

impl<D: Disk + Send + std::fmt::Debug + 'static> StorageBackend for DiskFile<D> {
    fn len(&self) -> Result<u64, BackendError> {
        self.with(|disk, name| disk.length(name))
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let count = self.with(|disk, name| disk.read_at(name, offset, out))?;
        if count < out.len() {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.with(|disk, name| disk.truncate(name, len))
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.with(|disk, name| disk.sync_data(name))
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.with(|disk, name| disk.write_at(name, offset, data))
    }
}
