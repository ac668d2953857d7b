//! Where the state lives between two starts: an ordered key-value space with atomic, durable
//! commits.

use crate::state::key::Key;
use std::sync::Arc;

/// A stored value; shared, never changed.
pub type Value = Arc<[u8]>;

/// Buckets whose sums share a row on a disk. In a busy cluster all of them change between two
/// flushes: a row each would cost a page of the database each, and more than 15 would not fit into
/// 32 KiB with the row's key.
pub const SUMS_PER_DISK_ROW: u8 = 15;

/// What a commit puts under a key: a value, or `None` for a deletion.
pub(crate) type Row = (Key, Option<Value>);

/// What one commit changes, in ascending order of the keys. It is made of pairs of a key and a
/// value, or `None` for a deletion; of several under one key the last one counts.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Writes(Vec<Row>);

impl Writes {
    pub(crate) fn of(mut rows: Vec<Row>) -> Self {
        // Those of one key stay in their order.
        rows.sort_by(|(one, _), (other, _)| one.cmp(other));
        rows.dedup_by(|(key, later), (before, value)| {
            let is_same = key == before;
            if is_same {
                *value = later.take();
            }
            is_same
        });
        Self(rows)
    }

    /// Each key with its new value, or with `None` if it is deleted.
    pub fn rows(&self) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        self.0.iter().map(|(key, value)| (&key[..], value.as_deref()))
    }

    pub(crate) fn into_rows(self) -> Vec<Row> {
        self.0
    }

    /// How many keys are changed.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether nothing is changed.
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

/// The state's database failed. After that nobody knows what it holds, so the node stops (D20).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the state database failed: {0}")]
pub struct BackendError(pub String);

/// An ordered key-value space. Keys are at most [`MAX_BACKEND_KEY_BYTES`] long.
pub trait Backend: Send {
    /// The value under `key`.
    ///
    /// # Errors
    /// When the database cannot be read.
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError>;

    /// The first `limit` pairs with `from <= key < to` (no upper end if `to` is `None`), in
    /// ascending order of keys.
    ///
    /// # Errors
    /// When the database cannot be read.
    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError>;

    /// How many buckets' sums share a row; always the same number for the same contents.
    /// [`SUMS_PER_DISK_ROW`] in a database of pages, and 1 where a change of one row costs nothing
    /// but its bytes.
    fn sums_per_row(&self) -> u8;

    /// Applies all of `writes` or, if it fails or the power goes, none of them. They are durable
    /// when it returns.
    ///
    /// # Errors
    /// When the database cannot be written.
    fn commit(&mut self, writes: Writes) -> Result<(), BackendError>;

    /// As [`commit`](Self::commit), but may return while the database is still at it. Until
    /// [`is_settled`](Self::is_settled) says that it is done, a read finds each of these keys as it
    /// was or as it will be, and power that goes may take the whole commit along.
    /// [`settle`](Self::settle) before anything but [`get`](Self::get) and [`range`](Self::range)
    /// is asked for.
    ///
    /// # Errors
    /// When the database cannot be written.
    fn begin_commit(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.commit(Arc::unwrap_or_clone(writes))
    }

    /// As [`begin_commit`](Self::begin_commit), for a checkpoint: all replicas have the same to
    /// write at the same moment, and had better take turns.
    ///
    /// # Errors
    /// When the database cannot be written.
    fn begin_checkpoint(&mut self, writes: Arc<Writes>) -> Result<(), BackendError> {
        self.begin_commit(writes)
    }

    /// Whether every commit that was begun is durable.
    ///
    /// # Errors
    /// When one of them failed.
    fn is_settled(&mut self) -> Result<bool, BackendError> {
        Ok(true)
    }

    /// Waits until every commit that was begun is durable.
    ///
    /// # Errors
    /// When one of them failed.
    fn settle(&mut self) -> Result<(), BackendError> {
        Ok(())
    }

    /// The contents as they are now, unchanged by later commits.
    ///
    /// # Errors
    /// When the database cannot be read.
    fn snapshot(&self) -> Result<Box<dyn BackendSnapshot>, BackendError>;

    /// Remembers durably what is here now, instead of what was marked before.
    ///
    /// # Errors
    /// When the database cannot be written.
    fn mark(&mut self) -> Result<(), BackendError>;

    /// Forgets the mark, if there is one.
    ///
    /// # Errors
    /// When the database cannot be written.
    fn unmark(&mut self) -> Result<(), BackendError>;

    /// Whether something is marked.
    ///
    /// # Errors
    /// When the database cannot be read.
    fn is_marked(&self) -> Result<bool, BackendError>;

    /// Restores what was marked and forgets the mark, all or, if it fails or the power goes,
    /// nothing of it; says whether anything was marked.
    ///
    /// # Errors
    /// When the database cannot be written.
    fn go_back(&mut self) -> Result<bool, BackendError>;
}

/// A frozen view of a [`Backend`]; may be read from any thread.
pub trait BackendSnapshot: Send + Sync {
    /// Like [`Backend::get`].
    ///
    /// # Errors
    /// When the database cannot be read.
    fn get(&self, key: &[u8]) -> Result<Option<Value>, BackendError>;

    /// Like [`Backend::range`].
    ///
    /// # Errors
    /// When the database cannot be read.
    fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
    ) -> Result<Vec<(Vec<u8>, Value)>, BackendError>;
}

/// Bytes of a key in a [`Backend`] at most: the longest digested key behind the prefix of the index
/// by bucket.
pub const MAX_BACKEND_KEY_BYTES: usize = outvote_types::limits::MAX_KEY_BYTES + 3;
