//! The replica's side of the interface: the storage that it provides, and the record of an
//! operation's failure.

use crate::{Authorship, Members, StateReader, StateWriter};
use outvote_types::Answer;
use std::cell::{Cell, RefCell};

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
}

/// The storage behind a [`StateWriter`].
pub trait WriteStorage: ReadStorage {
    /// Stores `value` under `key`, or deletes the key, in a way that can be rolled back.
    ///
    /// # Errors
    /// Fails if the database fails.
    fn write_undoable(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<(), Fault>;
}

/// An error during the application's access to the state.
#[derive(Debug)]
pub enum Fault {
    /// The operation exceeded a limit or called [`StateReader::reject`], so every replica gives it
    /// this result.
    Rejected(Answer),
    /// This replica's database failed with this message, so the replica must stop.
    Database(String),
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
