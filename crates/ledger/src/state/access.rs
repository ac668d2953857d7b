//! The application's interface to the state, which is an ordered key-value store.

use crate::state::authorship::Authorship;
use crate::state::backend::{BackendError, Value};
use crate::state::layout::{self, MAX_APPLICATION_KEY_BYTES};
use crate::state::members::Members;
use crate::state::merge::Extent;
use crate::state::state_source::StateSource;
use crate::state::store::Store;
use crate::state::undo::UndoLog;
use outvote_types::Answer;
use outvote_types::limits::MAX_VALUE_BYTES;
use std::cell::{Cell, RefCell};

/// Maximum number of bytes that one operation may write, counting both keys and values.
pub const MAX_OPERATION_WRITE_BYTES: usize = 16 * 1024 * 1024;
/// Maximum number of bytes that one range read may return.
pub const MAX_RANGE_BYTES: usize = 16 * 1024 * 1024;

/// An error during the application's access to the state. Only an operation's first error is kept.
pub(crate) enum Fault {
    /// The operation exceeded a limit, so every replica rejects it with this code and message.
    Limit(&'static str, &'static str),
    /// The application called [`StateReader::reject`] with this rejection.
    Rejected(Answer),
    /// This replica's database failed, so the replica must stop.
    Backend(BackendError),
}

impl Fault {
    /// Converts an exceeded limit to a rejection, and returns a database failure as an error.
    pub(crate) fn into_answer(self) -> Result<Answer, BackendError> {
        match self {
            Self::Limit(code, message) => Ok(Answer::refused(code, message)),
            Self::Rejected(answer) => Ok(answer),
            Self::Backend(error) => Err(error),
        }
    }
}

/// Holds an operation's first fault until the operation returns.
pub(crate) type FaultCell = RefCell<Option<Fault>>;

/// Records `fault` unless an earlier one has been recorded.
pub(crate) fn note(cell: &FaultCell, fault: Fault) {
    cell.borrow_mut().get_or_insert(fault);
}

/// Read-only access to the application's state, which is a key-value store. Keys are byte strings
/// in lexicographic order.
#[derive(Clone, Copy)]
pub struct StateReader<'a> {
    source: &'a dyn StateSource,
    faults: &'a FaultCell,
}

impl<'a> StateReader<'a> {
    pub(crate) fn new(source: &'a dyn StateSource, faults: &'a FaultCell) -> Self {
        Self { source, faults }
    }

    /// Returns the committee that runs the application, including its public keys. Like the state,
    /// it is the same on every replica. Returns `None` in a [`Sandbox`](crate::Sandbox) that was
    /// not given a committee.
    #[must_use]
    pub fn members(&self) -> Option<&'a Members> {
        self.source.members()
    }

    /// Returns true while answering a query that went through consensus. The response to such a
    /// query is stored in a block, where any client can read it for as long as the block is kept.
    #[must_use]
    pub fn is_ordered(&self) -> bool {
        self.source.is_ordered()
    }

    /// Returns the value stored under `key`, if there is one.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        if key.len() > MAX_APPLICATION_KEY_BYTES {
            return None;
        }
        self.checked(self.source.get(&layout::application(key)))?.map(|value| value.to_vec())
    }

    /// Like [`get`](Self::get), but does not count against the read limit for queries that go
    /// through consensus.
    ///
    /// Use it only for one short value that determines how to respond, such as your rules version.
    /// A newer program that reads this value then still responds exactly like an older program that
    /// does not.
    #[must_use]
    pub fn get_uncounted(&self, key: &[u8]) -> Option<Vec<u8>> {
        if key.len() > MAX_APPLICATION_KEY_BYTES {
            return None;
        }
        self.checked(self.source.get_uncounted(&layout::application(key)))?.map(|value| value.to_vec())
    }

    /// Returns the first `limit` key-value pairs with `from <= key < to`, in ascending key order.
    /// An empty `to` means that there is no upper bound.
    ///
    /// If fewer than `limit` pairs are returned, the range has no more. If the pairs exceed
    /// [`MAX_RANGE_BYTES`], the whole operation or query is rejected with the code
    /// `range-too-large`. Use a smaller `limit` to avoid that.
    #[must_use]
    pub fn range(&self, from: &[u8], to: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.read_range(from, to, Extent { limit, bytes_max: MAX_RANGE_BYTES, is_descending: false })
    }

    /// Like [`range`](Self::range), but returns the last `limit` pairs, in descending key order.
    #[must_use]
    pub fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.read_range(from, to, Extent { limit, bytes_max: MAX_RANGE_BYTES, is_descending: true })
    }

    fn read_range(&self, from: &[u8], to: &[u8], extent: Extent) -> Vec<(Vec<u8>, Vec<u8>)> {
        // A rejected operation's deletions may be ignored, so a loop that deletes the first entry
        // until none is left would never end. Ordered queries are still charged for their reads.
        if self.faults.borrow().is_some() && !self.is_ordered() {
            return Vec::new();
        }
        let upper = if to.is_empty() { layout::application_end() } else { layout::application_bound(to) };
        let found = self.source.range(&layout::application_bound(from), &upper, extent);
        let Some(pairs) = self.checked(found) else { return Vec::new() };
        if pairs.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>() > MAX_RANGE_BYTES {
            note(self.faults, Fault::Limit("range-too-large", "one range holds more than 16 MiB"));
            return Vec::new();
        }
        pairs.into_iter().map(|(key, value)| (key[1..].to_vec(), value.to_vec())).collect()
    }

    /// Returns the first `limit` key-value pairs whose keys start with `prefix`, in ascending key
    /// order.
    #[must_use]
    pub fn prefix(&self, prefix: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.range(prefix, &behind_prefix(prefix), limit)
    }

    /// Rejects the current operation or query and rolls back its writes, whatever result it goes on
    /// to return. This is for helper functions that cannot return an error to their caller. If it
    /// is called several times, or a limit was exceeded before, the first rejection is used.
    pub fn reject(&self, code: &str, message: &str) {
        note(self.faults, Fault::Rejected(Answer::refused(code, message)));
    }

    fn checked<T>(&self, result: Result<T, BackendError>) -> Option<T> {
        // On a database error the application sees no value. That is harmless, because the recorded
        // fault discards the operation's result.
        result.map_err(|error| note(self.faults, Fault::Backend(error))).ok()
    }
}

/// Returns the smallest key greater than every key that starts with `prefix`, or an empty key if
/// there is none.
fn behind_prefix(prefix: &[u8]) -> Vec<u8> {
    let mut end = prefix.to_vec();
    while let Some(last) = end.pop() {
        if last < u8::MAX {
            end.push(last + 1);
            break;
        }
    }
    end
}

/// Read and write access to the application's state during one operation. Reads see the operation's
/// own earlier writes.
///
/// A key may have at most [`MAX_APPLICATION_KEY_BYTES`] bytes and a value at most 1 MiB. One
/// operation may write at most [`MAX_OPERATION_WRITE_BYTES`] in total. An operation that exceeds a
/// limit is rejected and rolled back, whatever result it returns.
pub struct StateWriter<'a> {
    store: &'a mut Store,
    undo: &'a mut UndoLog,
    faults: &'a FaultCell,
    is_concealed: &'a Cell<bool>,
    authorship: Option<Authorship>,
    written_bytes: usize,
}

impl<'a> StateWriter<'a> {
    pub(crate) fn new(
        store: &'a mut Store,
        undo: &'a mut UndoLog,
        faults: &'a FaultCell,
        is_concealed: &'a Cell<bool>,
        authorship: Option<Authorship>,
    ) -> Self {
        Self { store, undo, faults, is_concealed, authorship, written_bytes: 0 }
    }

    /// Returns the author's signature on this operation, if it carries one. Store the signature if
    /// readers must be able to verify for themselves who wrote something.
    #[must_use]
    pub const fn authorship(&self) -> Option<Authorship> {
        self.authorship
    }

    /// Hides this operation's payload from other clients. Replicas return the payload to the client
    /// that submitted it, but omit it from everyone else's block streams and receipts.
    ///
    /// This is not encryption: replicas still see the payload, and the operation's result stays
    /// visible to everyone. The setting is not part of the state, so it applies even if the
    /// operation is rejected.
    pub fn conceal(&mut self) {
        self.is_concealed.set(true);
    }

    /// Returns a read-only view of the state, so that operations and queries can share code.
    #[must_use]
    pub fn reader(&self) -> StateReader<'_> {
        StateReader::new(&*self.store, self.faults)
    }

    /// Returns the value stored under `key`, if there is one.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.reader().get(key)
    }

    /// Returns the first `limit` key-value pairs with `from <= key < to`. See
    /// [`StateReader::range`].
    #[must_use]
    pub fn range(&self, from: &[u8], to: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.reader().range(from, to, limit)
    }

    /// Returns the last `limit` key-value pairs with `from <= key < to`. See
    /// [`StateReader::range_rev`].
    #[must_use]
    pub fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.reader().range_rev(from, to, limit)
    }

    /// Returns the first `limit` key-value pairs whose keys start with `prefix`. See
    /// [`StateReader::prefix`].
    #[must_use]
    pub fn prefix(&self, prefix: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.reader().prefix(prefix, limit)
    }

    /// Stores `value` under `key`, replacing any previous value.
    pub fn put(&mut self, key: &[u8], value: &[u8]) {
        if value.len() > MAX_VALUE_BYTES {
            note(self.faults, Fault::Limit("value-too-long", "a value exceeds 1 MiB"));
            return;
        }
        let value = self.undo.value(value);
        self.write(key, Some(value));
    }

    /// Removes `key`. Does nothing if the key does not exist.
    pub fn delete(&mut self, key: &[u8]) {
        self.write(key, None);
    }

    fn write(&mut self, key: &[u8], value: Option<Value>) {
        if key.len() > MAX_APPLICATION_KEY_BYTES {
            note(self.faults, Fault::Limit("key-too-long", "a key exceeds 1023 bytes"));
            return;
        }
        self.written_bytes += key.len() + value.as_ref().map_or(0, |value| value.len());
        if self.written_bytes > MAX_OPERATION_WRITE_BYTES {
            note(self.faults, Fault::Limit("too-much-written", "one operation writes more than 16 MiB"));
            return;
        }
        if let Err(error) = self.store.write(&layout::application(key), value, Some(self.undo)) {
            note(self.faults, Fault::Backend(error));
        }
    }
}
