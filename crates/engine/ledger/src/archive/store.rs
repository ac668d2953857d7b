//! The storage interface of the archive. Its tables are in the state database, and change in the
//! same commits as the state.

use crate::state::BackendError;
use std::ops::Bound;

/// One page of a table's rows, in key order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// The rows, as key-value pairs.
    pub rows: Vec<(Vec<u8>, Vec<u8>)>,
    /// The first key of the next page, or `None` if this is the last page.
    pub next: Option<Vec<u8>>,
}

/// Read access to the archive's tables from any thread. The state's [`Backend`](crate::Backend)
/// writes them, by including the [`PendingBlocks`](super::PendingBlocks) in its commits.
pub trait ArchiveStore: Send + Sync {
    /// Returns a consistent view of the tables that later commits do not affect.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn snapshot(&self) -> Result<Box<dyn ArchiveSnapshot>, BackendError>;
}

/// A point-in-time view of the archive's tables. Drop it promptly, because the database cannot
/// reclaim overwritten data while it exists.
pub trait ArchiveSnapshot {
    /// Returns the value for `key`. A table that has never been written is treated as empty.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn get(&self, table: &'static str, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError>;

    /// Returns up to `limit` rows from the start of a range, and at least one if the range is not
    /// empty.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn range(
        &self,
        table: &'static str,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        limit: usize,
    ) -> Result<Page, BackendError>;
}
