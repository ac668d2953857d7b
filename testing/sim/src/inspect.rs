//! Accessors that let checkers and tests inspect a simulated machine.

use crate::machine::{Machine, archive_of};
use outvote_ledger::{Executor, MemoryBackend};
use outvote_types::{Digest, Nonce, PublicKey, Sequence};

impl Machine {
    /// Describes the ledger's progress, for debugging stalls.
    #[must_use]
    pub fn describe_state(&self) -> String {
        let executed = self.executor().map(Executor::executed);
        let waiting = self.inputs.len();
        let is_fetching = self.is_fetching();
        format!("(state {executed:?}, {waiting} waiting, fetching {is_fetching}) ")
    }

    /// Whether its state shows that this nonce was used.
    #[must_use]
    pub fn has_executed(&self, key: &PublicKey, nonce: Nonce) -> bool {
        let standing = self.executor().and_then(|executor| executor.session(key).ok());
        standing.is_some_and(|standing| standing.next > nonce)
    }

    /// Returns true if the replica lacks the block with this request's result, because it installed
    /// a fetched state or has pruned the block.
    #[must_use]
    pub fn has_lost(&self, key: &PublicKey, nonce: Nonce) -> bool {
        match self.applied.get(&(nonce, *key)) {
            Some(at) => *at < self.archive.oldest(),
            None => !self.installed.is_empty(),
        }
    }

    /// Returns true if the replica can still report this request's result.
    #[must_use]
    pub fn knows_outcome(&self, key: &PublicKey, nonce: Nonce) -> bool {
        self.executed_in(key, nonce).is_some()
    }

    /// Whether a block, or the state after it, survives a crash here.
    #[must_use]
    pub fn holds(&self, id: &Digest) -> bool {
        let is_state = self.executor().is_some_and(|executor| executor.executed_id() == *id);
        is_state
            || self.installed.contains(id)
            || self.disk.has_block(id)
            // Several checkers call this for every block, so look up only its position.
            || self.archive.place_of(id).is_ok_and(|place| place.is_some())
    }

    /// Hides the archived blocks until the replica restarts.
    pub fn hide_archive(&mut self) {
        self.archive = archive_of(&MemoryBackend::new());
    }

    /// Whether its archive has this block.
    #[must_use]
    pub fn has_archived(&self, id: &Digest) -> bool {
        self.archive.block_by_id(id).is_ok_and(|block| block.is_some())
    }

    /// Returns true if the replica could serve this stable checkpoint after a restart (C6). Its
    /// durable state must not be past the checkpoint. If it is down, its log must also record that
    /// the checkpoint is stable, or replay would pass it without keeping a snapshot.
    #[must_use]
    pub(crate) fn serves_again(&self, checkpoint: Sequence) -> bool {
        let Some(ledger) = self.open_ledger(self.backend.copy()) else { return false };
        let state = ledger.executor();
        let is_on_the_way = state.interrupted_transfer().is_none() && state.executed() <= checkpoint;
        let is_known = self.disk.stable().is_some_and(|held| held.sequence >= checkpoint);
        is_on_the_way && (is_known || self.replica.is_some())
    }
}
