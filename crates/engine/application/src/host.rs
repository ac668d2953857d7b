//! The replica's side of the interface: the storage that it provides, and the record of an
//! operation's failure.

use crate::{Authorship, Members, StateReader, StateWriter, TimerId};
use outvote_types::{Answer, Digest, PublicKey, WallTime};
use std::cell::{Cell, RefCell};

/// How often an operation may use the state after a fault before it is stopped. Most operations
/// return well before that. A stopped operation is always concealed.
const MAX_ACCESSES_AFTER_FAULT: u32 = 256;

/// Keys with their values.
pub type Rows = Vec<(Vec<u8>, Vec<u8>)>;

/// The storage behind a [`StateReader`].
pub trait ReadStorage {
    /// Returns the value for `key`. The read counts against a read budget only if `is_counted`.
    ///
    /// # Errors
    /// Fails if the database fails.
    fn read(&self, key: &[u8], is_counted: bool) -> Result<Option<Vec<u8>>, Fault>;

    /// Returns at most `limit` rows from one end of a range. See [`StateReader::range`].
    ///
    /// # Errors
    /// Fails if the rows are too large, or if the database fails.
    fn read_range(&self, from: &[u8], to: &[u8], limit: usize, is_descending: bool) -> Result<Rows, Fault>;

    /// Returns true if the reader is a query that went through consensus.
    fn is_ordered(&self) -> bool;

    /// Returns the committee that runs the application.
    fn members(&self) -> Option<&Members>;

    /// Returns the verified key of the client that sent the query.
    fn caller(&self) -> Option<PublicKey> {
        None
    }

    /// Returns the agreed time of the state.
    fn time(&self) -> WallTime;
}

/// The storage behind a [`StateWriter`].
pub trait WriteStorage: ReadStorage {
    /// Stores `value` under `key`, or deletes the key, in a way that can be rolled back.
    ///
    /// # Errors
    /// Fails if the database fails.
    fn write_undoable(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<(), Fault>;

    /// Stores a timer, in a way that can be rolled back.
    ///
    /// # Errors
    /// Fails if too many timers are pending, or if the database fails.
    fn schedule(&mut self, time: WallTime, operation: &[u8]) -> Result<TimerId, Fault>;

    /// Removes a timer, in a way that can be rolled back. Returns true if it was pending.
    ///
    /// # Errors
    /// Fails if the database fails.
    fn cancel(&mut self, id: TimerId) -> Result<bool, Fault>;

    /// Counts a pending timer towards an account, and returns the account's number of timers.
    ///
    /// # Errors
    /// Fails if the database fails.
    fn charge_timer(&mut self, id: TimerId, account: Digest) -> Result<u64, Fault>;
}

/// An error during the application's access to the state.
#[derive(Debug)]
pub enum Fault {
    /// The operation exceeded a limit or called [`StateReader::reject`], so every replica gives it
    /// this result.
    Rejected(Answer),
    /// This replica's database failed with this message, so the replica must stop.
    Database(String),
    /// The program cannot execute the operation, and stops this replica with this message.
    Stop(String),
}

impl Fault {
    /// Returns a rejection. The code and the message are replicated, so they must never change.
    #[must_use]
    pub fn rejected(code: &str, message: &str) -> Self {
        Self::Rejected(Answer::refused(code, message))
    }
}

/// Holds an operation's first fault until the operation returns.
#[derive(Debug, Default)]
pub struct FaultCell {
    first: RefCell<Option<Fault>>,
    accesses_after_fault: Cell<u32>,
    /// Whether the default body of `Application::blobs` has run.
    pub(crate) has_no_blob_list: Cell<bool>,
}

impl FaultCell {
    /// Records `fault` unless an earlier one has been recorded.
    pub fn record(&self, fault: Fault) {
        self.first.borrow_mut().get_or_insert(fault);
    }

    /// Returns the first fault, if there was one.
    #[must_use]
    pub fn into_inner(self) -> Option<Fault> {
        self.first.into_inner()
    }

    /// Returns true if the operation was stopped because it kept using the state after a fault.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.accesses_after_fault.get() > MAX_ACCESSES_AFTER_FAULT
    }

    /// Called before each read and write. After a fault, writes may be ignored and reads may find
    /// nothing, so a loop that waits for the state to change would never end. This unwinds out of
    /// such a loop. The operation's result is its first fault, wherever it is stopped.
    pub(crate) fn on_access(&self) {
        if !self.has_fault() {
            return;
        }
        self.accesses_after_fault.update(|count| count.saturating_add(1));
        // A destructor may use the state, and unwinding out of it a second time would abort.
        if self.is_stopped() && !std::thread::panicking() {
            // Unlike `panic!`, this does not call the panic hook, so clients cannot flood the log.
            std::panic::resume_unwind(Box::new("the operation was stopped after its rejection"));
        }
    }

    pub(crate) fn has_fault(&self) -> bool {
        self.first.borrow().is_some()
    }
}

/// Creates the reader for one query.
#[must_use]
pub fn reader<'a>(storage: &'a dyn ReadStorage, faults: &'a FaultCell) -> StateReader<'a> {
    StateReader { storage, faults }
}

/// Creates the writer for one operation. [`StateWriter::conceal`] sets `is_concealed`.
#[must_use]
pub fn writer<'a>(
    storage: &'a mut (dyn WriteStorage + 'static),
    faults: &'a FaultCell,
    is_concealed: &'a Cell<bool>,
    authorship: Option<Authorship>,
) -> StateWriter<'a> {
    StateWriter { storage, faults, is_concealed, authorship, written_bytes: 0 }
}
