//! The application's interface to the state, which is an ordered key-value store.

use crate::host::{Fault, FaultCell, ReadStorage, Rows, WriteStorage};
use crate::{Authorship, Members};
use outvote_types::limits::{MAX_KEY_BYTES, MAX_VALUE_BYTES};
use outvote_types::{PublicKey, WallTime};
use std::cell::Cell;

/// Maximum length in bytes of an application's key. It is one less than the wire limit, because
/// each key gets a one-byte prefix.
pub const MAX_APPLICATION_KEY_BYTES: usize = MAX_KEY_BYTES - 1;
/// Maximum number of bytes that one operation may write, counting both keys and values.
pub const MAX_OPERATION_WRITE_BYTES: usize = 16 * 1024 * 1024;
/// Maximum number of bytes that one range read may return.
pub const MAX_RANGE_BYTES: usize = 16 * 1024 * 1024;

/// Read-only access to the application's state, which is a key-value store. Keys are byte strings
/// in lexicographic order.
#[derive(Clone, Copy)]
pub struct StateReader<'a> {
    pub(crate) storage: &'a dyn ReadStorage,
    pub(crate) faults: &'a FaultCell,
}

impl<'a> StateReader<'a> {
    /// Returns the committee that runs the application, including its public keys. Like the state,
    /// it is the same on every replica. Returns `None` in a `Sandbox` that was not given
    /// a committee.
    #[must_use]
    pub fn members(&self) -> Option<&'a Members> {
        self.storage.members()
    }

    /// Returns the verified public key of the client that sent this query or asks for this blob.
    ///
    /// Returns `None` for an anonymous client, and while a block is executed: `apply` has
    /// `context.author` instead. A client names itself with `Client::as_caller`, which the typed
    /// client of a private application calls by itself.
    #[must_use]
    pub fn caller(&self) -> Option<PublicKey> {
        self.storage.caller()
    }

    /// Returns the agreed time of the last block in this state. In `apply`, that is `context.time`.
    ///
    /// The time stands still while the cluster is idle. Replicas run a watched query that reads it
    /// again after every block, so prefer to delete expired data with a timer.
    #[must_use]
    pub fn time(&self) -> WallTime {
        self.storage.time()
    }

    /// Returns true while answering a query that went through consensus. Clients cannot send one,
    /// but stored blocks and a lying leader's blocks may contain it.
    #[must_use]
    pub fn is_ordered(&self) -> bool {
        self.storage.is_ordered()
    }

    /// Returns the value stored under `key`, if there is one.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.read(key, true)
    }

    /// Like [`get`](Self::get), but does not count against the read limit for queries that go
    /// through consensus.
    ///
    /// Use it only for one short value that determines how to respond, such as your rules version.
    /// A newer program that reads this value then still responds exactly like an older program that
    /// does not.
    #[must_use]
    pub fn get_uncounted(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.read(key, false)
    }

    fn read(&self, key: &[u8], is_counted: bool) -> Option<Vec<u8>> {
        self.faults.on_access();
        if key.len() > MAX_APPLICATION_KEY_BYTES {
            return None;
        }
        self.checked(self.storage.read(key, is_counted))?
    }

    /// Returns the first `limit` key-value pairs with `from <= key < to`, in ascending key order.
    /// An empty `to` means that there is no upper bound.
    ///
    /// If fewer than `limit` pairs are returned, the range has no more. If the pairs exceed
    /// [`MAX_RANGE_BYTES`], the whole operation or query is rejected with the code
    /// `range-too-large`. Use a smaller `limit` to avoid that.
    #[must_use]
    pub fn range(&self, from: &[u8], to: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.read_range(from, to, limit, false)
    }

    /// Like [`range`](Self::range), but returns the last `limit` pairs, in descending key order.
    #[must_use]
    pub fn range_rev(&self, from: &[u8], to: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.read_range(from, to, limit, true)
    }

    fn read_range(&self, from: &[u8], to: &[u8], limit: usize, is_descending: bool) -> Rows {
        self.faults.on_access();
        // A rejected operation's result is already decided, so skip the work. Ordered queries are
        // still charged for their reads.
        if self.faults.has_fault() && !self.is_ordered() {
            return Vec::new();
        }
        self.checked(self.storage.read_range(from, to, limit, is_descending)).unwrap_or_default()
    }

    /// Returns the first `limit` key-value pairs whose keys start with `prefix`, in ascending key
    /// order.
    #[must_use]
    pub fn prefix(&self, prefix: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.range(prefix, &after_prefix(prefix), limit)
    }

    /// Rejects the current operation or query and rolls back its writes, whatever result it goes on
    /// to return. This is for helper functions that cannot return an error to their caller. If it
    /// is called several times, or a limit was exceeded before, the first rejection is used.
    pub fn reject(&self, code: &str, message: &str) {
        self.faults.record(Fault::rejected(code, message));
    }

    /// Stops this replica with `message`, so that the current operation gets no result here.
    #[doc(hidden)]
    pub fn stop_replica(&self, message: String) {
        self.faults.record(Fault::Stop(message));
    }

    fn checked<T>(&self, result: Result<T, Fault>) -> Option<T> {
        // After an error the application sees no value. That is harmless, because the recorded
        // fault discards the operation's result.
        result.map_err(|fault| self.faults.record(fault)).ok()
    }
}

/// Returns the smallest key greater than every key that starts with `prefix`, or an empty key if
/// there is none.
fn after_prefix(prefix: &[u8]) -> Vec<u8> {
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
///
/// After such a rejection your code keeps running, but its writes may be ignored. If it uses the
/// state more than 256 further times, the replica stops it by unwinding, as a panic would. A loop
/// that waits for one of its own writes therefore cannot hang the replicas. The replica reports the
/// first rejection, and [conceals](Self::conceal) an operation that it has stopped.
pub struct StateWriter<'a> {
    // The `'static` bound keeps this type covariant in `'a`.
    pub(crate) storage: &'a mut (dyn WriteStorage + 'static),
    pub(crate) faults: &'a FaultCell,
    pub(crate) is_concealed: &'a Cell<bool>,
    pub(crate) authorship: Option<Authorship>,
    pub(crate) written_bytes: usize,
}

impl<'a> StateWriter<'a> {
    /// Returns the author's signature on this operation, if it carries one. Store the signature if
    /// readers must be able to verify for themselves who wrote something. Clients before 0.2 also
    /// added one, made with the session's key, to some operations whose caller supplied none.
    #[must_use]
    pub const fn authorship(&self) -> Option<Authorship> {
        self.authorship
    }

    /// Hides this operation's payload from other clients. Replicas return the payload to the client
    /// that submitted it, but omit it from everyone else's block streams and receipts.
    ///
    /// This is not encryption: replicas still see the payload, and the operation's result stays
    /// visible to everyone. The setting is not part of the state, so it applies even if the
    /// operation is rejected. Call this before any early return. A
    /// [private](crate::Application::is_private) application hides everything without it.
    ///
    /// A block can also contain operations that never reach `apply`, because they arrived twice or
    /// ahead of an earlier one. A `StateMachine` always conceals those. An `Application` must
    /// return true from [`conceals`](crate::Application::conceals), **or other clients can read
    /// them.** A command that a `StateMachine` cannot decode or has not enabled stays visible.
    ///
    /// A replica that discards old blocks can mistake a concealed operation for a query. This
    /// happens if the operation had to wait for an earlier request of its client, and the replica
    /// has discarded the block that contained the operation. The replica then streams the operation
    /// as rejected with the code `withheld` although it was applied, and does not report its
    /// outcome.
    ///
    /// Typed clients subscribe to such an application with `subscribe_outputs`.
    pub fn conceal(&mut self) {
        self.is_concealed.set(true);
    }

    /// Returns a read-only view of the state, so that operations and queries can share code.
    #[must_use]
    pub fn reader(&self) -> StateReader<'_> {
        StateReader { storage: &*self.storage, faults: self.faults }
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
        self.write(key, Some(value));
    }

    /// Removes `key`. Does nothing if the key does not exist.
    pub fn delete(&mut self, key: &[u8]) {
        self.write(key, None);
    }

    /// Counts `bytes` against the write limit. Rejects the operation and returns false if they
    /// exceed it.
    pub(crate) fn try_charge(&mut self, bytes: usize) -> bool {
        self.written_bytes += bytes;
        let fits = self.written_bytes <= MAX_OPERATION_WRITE_BYTES;
        if !fits {
            self.faults.record(Fault::rejected("too-much-written", "one operation writes more than 16 MiB"));
        }
        fits
    }

    fn write(&mut self, key: &[u8], value: Option<&[u8]>) {
        self.faults.on_access();
        if value.is_some_and(|value| value.len() > MAX_VALUE_BYTES) {
            self.faults.record(Fault::rejected("value-too-long", "a value exceeds 1 MiB"));
            return;
        }
        if key.len() > MAX_APPLICATION_KEY_BYTES {
            self.faults.record(Fault::rejected("key-too-long", "a key exceeds 1023 bytes"));
            return;
        }
        if !self.try_charge(key.len() + value.map_or(0, <[u8]>::len)) {
            return;
        }
        if let Err(fault) = self.storage.write_undoable(key, value) {
            self.faults.record(fault);
        }
    }
}
