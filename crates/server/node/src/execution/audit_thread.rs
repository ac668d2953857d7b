//! X6: the thread that verifies the client signatures which this replica skipped when it voted
//! (C20). It reads the blocks from the archive, so a long backlog takes no memory.

use crate::process::{Activity, AuditRecord, Forgery, Identity, NodeError, lower_priority};
use outvote_crypto::{Checker, Scheme};
use outvote_ledger::{Archive, ExecutionError};
use outvote_types::{Block, Sequence};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

/// How often to look for work. It is also the shortest interval between two writes of the record.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// While the replica executes blocks, the thread pauses this many times as long as it has worked.
/// It never stops completely, or liars could hide a forgery by keeping the cluster busy.
const BUSY_PAUSE_FACTOR: u32 = 100;

/// The state of the thread that verifies skipped signatures.
pub(crate) struct AuditThread {
    pub(crate) archive: Archive,
    pub(crate) record: Arc<AuditRecord>,
    pub(crate) identity: Arc<Identity>,
    pub(crate) scheme: Arc<dyn Scheme>,
    pub(crate) activity: Arc<Activity>,
}

impl AuditThread {
    /// Runs until `stop` receives a message or is closed, or the database fails. `last_logged` is
    /// the last committed block in the log.
    pub(crate) fn run(&self, last_logged: Sequence, stop: &Receiver<()>) -> Result<(), NodeError> {
        lower_priority();
        self.record.load(&self.identity.home, last_logged);
        let checker = Checker::new(self.identity.committee.committee.clone(), Arc::clone(&self.scheme));
        let mut due = Instant::now();
        let mut saved_at = Instant::now();
        let mut can_save = true;
        loop {
            let pause = due.saturating_duration_since(Instant::now()).min(POLL_INTERVAL);
            let is_stopping = stop.recv_timeout(pause) != Err(RecvTimeoutError::Timeout);
            if is_stopping || saved_at.elapsed() >= POLL_INTERVAL {
                can_save = self.save(can_save);
                saved_at = Instant::now();
            }
            if is_stopping {
                return Ok(());
            }
            let started = Instant::now();
            let is_busy = self.activity.is_at_work();
            if started < due && is_busy {
                continue;
            }
            due = match self.audit_next(&checker)? {
                true if is_busy => Instant::now() + started.elapsed() * BUSY_PAUSE_FACTOR,
                true => started,
                false => started + POLL_INTERVAL,
            };
        }
    }

    /// Returns true if the record was saved. Only the first of several failures is logged.
    fn save(&self, was_saved: bool) -> bool {
        let saved = self.record.save(&self.identity.home);
        if let Err(error) = &saved
            && was_saved
        {
            tracing::warn!(%error, "cannot save which blocks have unverified client signatures");
        }
        saved.is_ok()
    }

    /// Verifies the oldest unverified block. Returns false if there is none, or if it has not been
    /// executed yet.
    pub(super) fn audit_next(&self, checker: &Checker) -> Result<bool, NodeError> {
        let Some(first) = self.record.first_unverified() else { return Ok(false) };
        let found = match self.archive.block(first) {
            // Stopping would not help, because every start would come back to this block.
            Err(error @ ExecutionError::Archive { .. }) => {
                tracing::error!(block = first.0, %error, "cannot verify the signatures of a damaged block");
                self.record.advance(first, first.next());
                return Ok(true);
            }
            found => found?,
        };
        let Some(archived) = found else {
            // The block may have been pruned, or skipped by a state transfer. There is no block 0.
            let oldest = self.archive.oldest().max(Sequence(1));
            self.record.advance(first, oldest.max(first));
            return Ok(first < oldest);
        };
        if self.has_forgery(checker, archived.block()) {
            let header = &archived.block().header.body;
            self.record.add_forgery(Forgery::new(header.epoch, first, header.leader));
        }
        self.record.advance(first, first.next());
        Ok(true)
    }

    fn has_forgery(&self, checker: &Checker, block: &Block) -> bool {
        let requests = block.batches.iter().flat_map(|batch| batch.requests.iter().cloned());
        let pending = checker.prepare_requests(requests.collect());
        self.scheme.verify(&pending.checks).contains(&false)
    }
}
