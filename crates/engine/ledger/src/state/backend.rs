//! The storage interface for the state: an ordered key-value store with atomic, durable commits.

use crate::state::key::Key;
use std::sync::Arc;

/// A stored value, which is immutable and reference-counted.
pub type Value = Arc<[u8]>;

/// The number of bucket hashes stored per row on disk. In a busy cluster all of them change between
/// two flushes, and separate rows would cost one database page each. More than 15 would not fit in
/// 32 KiB together with the row's key.
pub const HASHES_PER_DISK_ROW: u8 = 15;

/// One change in a commit: a key and its new value, or `None` for a deletion.
pub(crate) type Row = (Key, Option<Value>);

/// The changes of one commit, in ascending key order. Build it from pairs of a key and a new value,
/// where `None` is a deletion. If a key occurs several times, the last value wins.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Writes(Vec<Row>);

impl Writes {
    pub(crate) fn of(mut rows: Vec<Row>) -> Self {
        // The sort is stable, so changes to the same key keep their order.
        rows.sort_by(|(item, _), (other, _)| item.cmp(other));
        rows.dedup_by(|(key, later), (before, value)| {
            let is_same = key == before;
            if is_same {
                *value = later.take();
            }
            is_same
        });
        Self(rows)
    }

    /// Returns each key with its new value, or with `None` if it is deleted.
    pub fn rows(&self) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        self.0.iter().map(|(key, value)| (&key[..], value.as_deref()))
    }

    pub(crate) fn into_rows(self) -> Vec<Row> {
        self.0
    }

    /// Returns the number of changed keys.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns true if there are no changes.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromIterator<(Vec<u8>, Option<Value>)> for Writes {
    fn from_iter<I: IntoIterator<Item = (Vec<u8>, Option<Value>)>>(rows: I) -> Self {
        Self::of(rows.into_iter().map(|(key, value)| (Key::of(&[&key]), value)).collect())
    }
}

impl<const COUNT: usize> From<[(Vec<u8>, Option<Value>); COUNT]> for Writes {
    fn from(rows: [(Vec<u8>, Option<Value>); COUNT]) -> Self {
        rows.into_iter().collect()
    }
}

/// A failure of the state database. The database's contents are unknown afterwards, so the node
/// stops (D20).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the state database failed: {0}")]
pub struct BackendError(pub String);

/// How far a backend has copied its live rows to a new file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RewriteProgress {
    /// Each commit without state changes copies some more rows.
    Copying,
    /// The copy is complete, and commits keep it so.
    Copied,
    /// The copy was given up, for example for lack of space. The database is unharmed.
    Failed,
}

/// An ordered key-value store that persists the state. Keys have at most [`MAX_BACKEND_KEY_BYTES`]
/// bytes.
pub trait Backend: Send {
    /// Returns the value stored under `key`, if there is one.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError>;

    /// Returns the first `limit` pairs with `from <= key < to`, in ascending key order. If `to` is
    /// `None`, there is no upper bound.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError>;

    /// Returns the last `limit` pairs with `from <= key < to`, in descending key order.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError>;

    /// Returns the number of bucket hashes to store per row, which must never change for a given
    /// database. Use [`HASHES_PER_DISK_ROW`] for a page-based database, and 1 if writing a row has
    /// no fixed cost.
    fn hashes_per_row(&self) -> u8;

    /// Applies `writes` atomically: after a failure or a power loss, either all or none of them are
    /// applied. They are durable when this returns.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn commit(&mut self, writes: Writes) -> Result<(), BackendError>;

    /// Like [`commit`](Self::commit), but may return before the write is complete.
    ///
    /// Until [`is_flush_done`](Self::is_flush_done) returns true, a read may see either the old or
    /// the new value of each key, and a power loss may undo the whole commit. Call
    /// [`wait_for_flush`](Self::wait_for_flush) before using any other method except
    /// [`get`](Self::get), [`range`](Self::range) and [`range_rev`](Self::range_rev).
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn begin_commit(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.commit(Arc::unwrap_or_clone(writes))
    }

    /// Like [`begin_commit`](Self::begin_commit), but for a checkpoint. All replicas write a
    /// checkpoint at the same moment, so an implementation should stagger these writes between
    /// replicas.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn begin_checkpoint(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.begin_commit(writes)
    }

    /// Returns true if every commit that has been started is durable.
    ///
    /// # Errors
    /// Fails if one of those commits failed.
    fn is_flush_done(&mut self) -> Result<bool, BackendError> {
        Ok(true)
    }

    /// Waits until every commit that has been started is durable.
    ///
    /// # Errors
    /// Fails if one of those commits failed.
    fn wait_for_flush(&mut self) -> Result<(), BackendError> {
        Ok(())
    }

    /// Returns a consistent view of the current contents that later commits do not affect.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError>;

    /// Like [`snapshot`](Self::snapshot), but also allowed while a commit is in progress. The
    /// snapshot may then include that commit or not.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn snapshot_during_commit(&self) -> Result<Box<dyn BackendSnapshot>, BackendError> {
        self.snapshot()
    }

    /// Sets a durable savepoint at the current contents, replacing all previous savepoints.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn set_savepoint(&mut self) -> Result<(), BackendError>;

    /// Adds a durable savepoint at the current contents, and keeps the previous ones.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn add_savepoint(&mut self) -> Result<(), BackendError>;

    /// Deletes all savepoints except the latest.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn keep_latest_savepoint(&mut self) -> Result<(), BackendError>;

    /// Deletes all savepoints.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn delete_savepoint(&mut self) -> Result<(), BackendError>;

    /// Gives back the disk space that was kept for the last savepoint, which has been deleted. The
    /// contents stay the same, even across a failure or a power loss. An open snapshot may prevent
    /// this.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn reclaim_space(&mut self) -> Result<(), BackendError> {
        Ok(())
    }

    /// Returns true if a [rewrite](Self::rewrite) would probably return much disk space.
    fn is_wasteful(&self) -> bool {
        false
    }

    /// Starts copying the live rows to a new file, or reports on the copy in progress.
    fn rewrite(&mut self) -> RewriteProgress {
        RewriteProgress::Copied
    }

    /// Atomically replaces the file with its complete copy. Returns false if the old file stays,
    /// for example because it has a savepoint or an open snapshot.
    ///
    /// # Errors
    /// Fails if the database cannot be used any more.
    fn finish_rewrite(&mut self) -> Result<bool, BackendError> {
        Ok(!self.has_savepoint()?)
    }

    /// Deletes the copy, if there is one.
    fn cancel_rewrite(&mut self) {}

    /// Returns true if a savepoint exists.
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn has_savepoint(&self) -> Result<bool, BackendError>;

    /// Rolls back to the oldest savepoint and deletes all of them. This is atomic, even across a
    /// failure or a power loss. Returns false if there was no savepoint.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    fn restore_savepoint(&mut self) -> Result<bool, BackendError>;
}

/// A point-in-time view of a [`Backend`], which may be read from any thread.
pub trait BackendSnapshot: Send + Sync {
    /// Like [`Backend::get`].
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError>;

    /// Like [`Backend::range`].
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError>;

    /// Like [`Backend::range_rev`].
    ///
    /// # Errors
    /// Fails if the database cannot be read.
    fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<(Vec<u8>, Value)>, BackendError>;
}

/// Maximum length of a key in a [`Backend`]: the longest replicated key plus the prefix of the
/// bucket index.
pub const MAX_BACKEND_KEY_BYTES: usize = outvote_types::limits::MAX_KEY_BYTES + 3;
