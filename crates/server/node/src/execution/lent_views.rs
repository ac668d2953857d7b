//! Lends views of the state to feeds (R18), and closes them when the database must be replaced.

use outvote_ledger::{ExecutionError, Ledger, ReadView, Reading};
use outvote_types::Digest;
use std::sync::{Arc, Weak};
use tokio::sync::oneshot;

/// Receives a view with the digest of its state. It is dropped if there is no state to read.
pub(crate) type Borrower = oneshot::Sender<(Arc<ReadView>, Digest)>;

/// The state that a feed asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LendAt {
    /// The current state.
    Now,
    /// The state after the next block that all replicas hash.
    NextSample,
}

/// The open views, and the feeds that wait for one. Dropping this closes the views.
#[derive(Default)]
pub(crate) struct LentViews {
    waiting: Vec<Borrower>,
    lent: Vec<Weak<ReadView>>,
}

impl LentViews {
    pub(super) fn add(&mut self, borrower: Borrower) {
        self.waiting.retain(|earlier| !earlier.is_closed());
        self.waiting.push(borrower);
    }

    /// Gives the current state to the feeds that wait for a sample.
    pub(super) fn on_sample<T>(&mut self, ledger: &mut Ledger<T>) -> Result<(), ExecutionError> {
        std::mem::take(&mut self.waiting).into_iter().try_for_each(|borrower| self.lend(ledger, borrower))
    }

    pub(super) fn lend<T>(
        &mut self,
        ledger: &mut Ledger<T>,
        borrower: Borrower,
    ) -> Result<(), ExecutionError> {
        // E23: another logic may not read the state.
        if ledger.needs_views_closed() || ledger.executor().lacks_logic() {
            return Ok(());
        }
        let Some((_, digest)) = ledger.state_digest() else { return Ok(()) };
        let view = ledger.read_view(&Reading::Anonymous)?;
        self.lent.retain(|earlier| earlier.strong_count() > 0);
        self.lent.push(Arc::downgrade(&view));
        // The feed may have stopped waiting.
        drop(borrower.send((view, digest)));
        Ok(())
    }

    pub(super) fn close(&mut self) {
        self.lent.drain(..).filter_map(|view| view.upgrade()).for_each(|view| view.close());
    }
}

impl Drop for LentViews {
    fn drop(&mut self) {
        self.close();
    }
}
