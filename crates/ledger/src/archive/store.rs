//! Where the archive's rows lie: in tables beside the state, which change in the same commits.

use crate::state::BackendError;
use std::ops::Bound;

/// Some rows of a table, in the order of their keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// Keys and values.
    pub rows: Vec<(Vec<u8>, Vec<u8>)>,
    /// Where the next page begins; `None` if this is the last one.
    pub next: Option<Vec<u8>>,
}

/// Reads the archive's tables, from any thread. Whoever writes them is the state's
/// [`Backend`](crate::Backend), which takes a [`PendingBlocks`](super::PendingBlocks) along.
pub trait ArchiveStore: Send + Sync {
    /// The tables as they are now, unchanged by later commits.
    ///
    /// # Errors
    /// When the database cannot be read.
    fn snapshot(&self) -> Result<Box<dyn ArchiveSnapshot>, BackendError>;
}

/// The archive's tables at one moment. To be let go of soon: what is replaced meanwhile stays.
pub trait ArchiveSnapshot {
    /// The value under a key; a table that was never written is empty.
    ///
    /// # Errors
    /// When the database cannot be read.
    fn get(&self, table: &'static str, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError>;

    /// The first rows of a range, `limit` at most and at least one if there is one.
    ///
    /// # Errors
    /// When the database cannot be read.
    fn range(
        &self,
        table: &'static str,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        limit: usize,
    ) -> Result<Page, BackendError>;
}
