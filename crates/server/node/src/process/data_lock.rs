//! The lock on the data directory, shared by everything that has a file open in it.

use outvote_storage::{DataDir, StorageError};
use std::ops::Deref;
use std::path::Path;
use tokio::sync::oneshot;

/// The locked data directory. It is shared, and is unlocked when the last holder drops it. A
/// stopping node waits for that, so the next node, in this process or another, finds no files open.
#[derive(Debug)]
pub struct DataLock {
    data_dir: DataDir,
    /// Signals `Released`. Declared last, so that it is dropped after the lock.
    _held: oneshot::Sender<()>,
}

/// Completes when the data directory has been unlocked.
pub(crate) type Released = oneshot::Receiver<()>;

impl DataLock {
    /// Locks the data directory of `home`. The receiver completes when the lock is released.
    ///
    /// # Errors
    /// Fails if the directory is in use or cannot be opened.
    pub fn open(home: &Path) -> Result<(Self, Released), StorageError> {
        let data_dir = DataDir::open(home)?;
        let (held, released) = oneshot::channel();
        Ok((Self { data_dir, _held: held }, released))
    }
}

impl Deref for DataLock {
    type Target = DataDir;

    fn deref(&self) -> &DataDir {
        &self.data_dir
    }
}
