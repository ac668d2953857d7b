//! P25: records the authors that have had a successful command.
//!
//! The record is local data, because a field in the hashed state would make older releases compute
//! other state roots. It is flushed with the state, and forgetting does not erase it.

use crate::result::ExecutedOperation;
use crate::state::{Backend, BackendError, Row, Value, layout};
use outvote_types::{Digest, Nonce, PublicKey, ResultKind};
use std::collections::{BTreeMap, BTreeSet};

/// A flush empties the cache if it has more authors than this.
const CACHED_MAX: usize = 16_384;
/// The number of sessions whose latest trial is remembered.
const TRIALS_MAX: usize = 65_536;

/// The in-memory part of the record.
#[derive(Default)]
pub(crate) struct Successes {
    /// Authors whose rows need not be written again. Includes those whose rows are not durable yet.
    cached: BTreeSet<PublicKey>,
    unflushed: Vec<PublicKey>,
    /// P26: the nonce of each session's latest trial, and the request's digest if it succeeded.
    trials: BTreeMap<PublicKey, (Nonce, Option<Digest>)>,
}

impl Successes {
    pub(crate) fn on_executed(&mut self, results: &[ExecutedOperation]) {
        let mut last = None;
        for result in results.iter().filter(|result| result.leaf.kind == ResultKind::Applied && !result.query)
        {
            if last.replace(result.author) != Some(result.author) && self.cached.insert(result.author) {
                self.unflushed.push(result.author);
            }
        }
    }

    /// Returns the rows for a flush. The previous flush must be durable.
    pub(crate) fn take_rows(&mut self) -> Vec<Row> {
        if self.cached.len() > CACHED_MAX {
            self.forget_flushed();
        }
        let present = Value::from(&[][..]);
        let authors = std::mem::take(&mut self.unflushed).into_iter();
        authors.map(|author| (layout::success(&author), Some(Value::clone(&present)))).collect()
    }

    /// Stops assuming that earlier rows are in the database, which may have been rolled back.
    pub(crate) fn forget_flushed(&mut self) {
        self.cached = self.unflushed.iter().copied().collect();
    }

    pub(crate) fn has(&self, backend: &dyn Backend, author: &PublicKey) -> Result<bool, BackendError> {
        Ok(self.cached.contains(author) || backend.get(&layout::success(author))?.is_some())
    }

    /// Returns the nonce of the session's latest trial, and the request's digest if it succeeded.
    pub(crate) fn trial(&self, session: &PublicKey) -> Option<(Nonce, Option<Digest>)> {
        self.trials.get(session).copied()
    }

    pub(crate) fn on_trial(&mut self, session: PublicKey, nonce: Nonce, passed: Option<Digest>) {
        if self.trials.len() >= TRIALS_MAX {
            self.trials.clear();
        }
        self.trials.insert(session, (nonce, passed));
    }
}
