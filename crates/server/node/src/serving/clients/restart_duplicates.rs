//! Detects duplicates of requests that were executed before this process started, which the
//! replica's request pool no longer remembers.
//!
//! If a client resent such a request, this replica would relay it and then suspect the leader,
//! which remembers the request, for not ordering it again. Requests are therefore looked up in the
//! archive unless their nonce is known to be new.

use super::fresh_nonces::FreshNonces;
use outvote_ledger::Archive;
use outvote_types::{Nonce, PublicKey, Request};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Tracks which nonces of each session are known to be new since this process started.
#[derive(Clone)]
pub(crate) struct RestartDuplicates {
    archive: Archive,
    fresh: Arc<Mutex<FreshNonces>>,
}

impl RestartDuplicates {
    pub(crate) fn new(archive: Archive) -> Self {
        Self { archive, fresh: Arc::default() }
    }

    fn fresh(&self) -> MutexGuard<'_, FreshNonces> {
        // Entries are updated in single steps, so the table is valid even if the mutex is poisoned.
        self.fresh.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns true if the nonce is certainly new, so that the request needs no archive lookup.
    pub(super) fn is_new(&self, session: &PublicKey, nonce: Nonce) -> bool {
        self.fresh().has(session, nonce)
    }

    /// Returns true if the archive shows that exactly this request has already been executed.
    pub(super) fn was_executed(&self, request: &Request) -> bool {
        let session = request.body.session;
        let nonce = request.body.nonce;
        let Some(at) = self.archive.executed_at(&session, nonce).ok().flatten() else {
            self.fresh().add(session, nonce);
            return false;
        };
        let block = self.archive.block(at).ok().flatten();
        let digest = request.digest();
        block.is_some_and(|block| {
            let mut results = block.results.iter();
            results.any(|result| result.is_result_of(&session, nonce) && result.leaf.request == digest)
        })
    }
}
