//! Makes redb's header reach the disk only after the pages that it points to.
//!
//! Ordinary commits have two phases, which ensures that order. Compaction commits in one phase, and
//! expects to fall back to the previous commit if a power cut has torn a page. But the block
//! checksums would report that page as damage first.

use redb::StorageBackend;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

/// While it is enabled, holds back the writes to the header until the next sync.
#[derive(Debug, Default)]
pub(crate) struct HeaderBarrier {
    is_enabled: AtomicBool,
    held: Mutex<Vec<(u64, Vec<u8>)>>,
}

impl HeaderBarrier {
    pub(super) fn during<T>(&self, work: impl FnOnce() -> T) -> T {
        self.is_enabled.store(true, Ordering::SeqCst);
        let done = work();
        self.is_enabled.store(false, Ordering::SeqCst);
        done
    }

    pub(super) fn write(&self, file: &impl StorageBackend, offset: u64, header: &[u8]) -> io::Result<()> {
        let mut held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        if held.is_empty() && !self.is_enabled.load(Ordering::SeqCst) {
            return file.write(offset, header);
        }
        held.push((offset, header.to_vec()));
        Ok(())
    }

    pub(super) fn sync_data(&self, file: &impl StorageBackend) -> io::Result<()> {
        let held = std::mem::take(&mut *self.held.lock().unwrap_or_else(PoisonError::into_inner));
        if !held.is_empty() {
            file.sync_data()?;
            held.iter().try_for_each(|(offset, header)| file.write(*offset, header))?;
        }
        file.sync_data()
    }
}
