//! Checkers that verify invariants of the replicas' behaviour. They share only the message types
//! with the code under test, and compute quorum sizes, chains and orderings independently.

mod bounds;
mod chain;
mod clients;
mod disk;
mod epoch_change;
mod epochs;
mod log_writes;
mod monotonicity;
mod raft;
mod rollback;
mod votes;
mod waste;

use crate::client::Accepted;
use crate::disk::Disk;
use outvote_ledger::{ArchivedBlock, ExecutionError};
use outvote_replica::{Record, Sizes, Status, Tunables};
use outvote_types::{
    CheckpointVote, Digest, Message, Mode, Nonce, OrderedBlock, PublicKey, Reminder, ReplicaId, Request,
    Sequence,
};
use std::collections::{BTreeMap, BTreeSet};

/// A violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The simulated time, in microseconds.
    pub at_us: u64,
    /// The name of the check that failed.
    pub name: &'static str,
    /// A description of the violation.
    pub detail: String,
}

/// All checkers of one run.
pub struct Checkers {
    members: usize,
    liars: BTreeSet<ReplicaId>,
    now_us: u64,
    epoch_change: epoch_change::EpochChangeChecker,
    bounds: bounds::BoundsChecker,
    chain: chain::ChainChecker,
    votes: votes::VoteChecker,
    clients: clients::ClientChecker,
    waste: waste::WasteChecker,
    standing: monotonicity::MonotonicityChecker,
    is_federated: bool,
    /// Present only in crash-tolerant mode without liars.
    terms: Option<raft::RaftChecker>,
    written: log_writes::LogWriteChecker,
    rollback: rollback::RollbackChecker,
    /// The counter of the voting state that each process found on its disk.
    promises: BTreeMap<ReplicaId, u64>,
    /// The highest sequence number at which each replica's state has been durable.
    durable: BTreeMap<ReplicaId, Sequence>,
    /// The checkpoints that an honest replica has voted for, if the programs name their logic.
    checkpoints: BTreeSet<(Sequence, Digest)>,
    found: Vec<Violation>,
    /// The number of messages that honest replicas sent.
    pub messages: u64,
}

/// The maximum number of violations to keep. One bug usually causes many.
const MAX_VIOLATIONS: usize = 32;

impl Checkers {
    /// Creates the checkers for a committee of `n` replicas with the given mode and liars.
    #[must_use]
    pub fn new(
        trust: Mode,
        n: usize,
        genesis: Digest,
        liars: BTreeSet<ReplicaId>,
        tunables: &Tunables,
    ) -> Self {
        let is_federated = trust == Mode::Federated;
        let survived = if is_federated { 0 } else { (n - 1) / 3 };
        Self {
            members: n,
            epoch_change: epoch_change::EpochChangeChecker::default(),
            bounds: bounds::BoundsChecker::new(n, tunables),
            chain: chain::ChainChecker::new(n, survived, liars.len(), genesis),
            is_federated,
            terms: (is_federated && liars.is_empty()).then(raft::RaftChecker::default),
            votes: votes::VoteChecker::default(),
            clients: clients::ClientChecker::default(),
            waste: waste::WasteChecker::default(),
            standing: monotonicity::MonotonicityChecker::default(),
            written: log_writes::LogWriteChecker::default(),
            rollback: rollback::RollbackChecker::default(),
            promises: BTreeMap::new(),
            durable: BTreeMap::new(),
            checkpoints: BTreeSet::new(),
            liars,
            now_us: 0,
            found: Vec::new(),
            messages: 0,
        }
    }

    /// Returns the violations found so far.
    #[must_use]
    pub fn found(&self) -> &[Violation] {
        &self.found
    }

    /// Committed operations so far.
    #[must_use]
    pub fn committed_operations(&self) -> u64 {
        self.clients.applied_count()
    }

    /// Returns the estimated disk space of everything that was not a successful command.
    #[must_use]
    pub const fn wasted_bytes(&self) -> u64 {
        self.waste.bytes
    }

    /// Returns the highest sequence number that an honest replica has executed.
    #[must_use]
    pub fn height(&self) -> u64 {
        self.chain.height()
    }

    /// Returns the ID of the first block that was committed at each sequence number.
    #[must_use]
    pub const fn committed(&self) -> &BTreeMap<Sequence, Digest> {
        self.chain.blocks()
    }

    /// Sets the current simulated time.
    pub const fn at(&mut self, now_us: u64) {
        self.now_us = now_us;
    }

    /// Records a violation.
    pub fn report(&mut self, name: &'static str, detail: String) {
        if self.found.len() < MAX_VIOLATIONS {
            self.found.push(Violation { at_us: self.now_us, name, detail });
        }
    }

    fn take(&mut self, verdict: Result<(), (&'static str, String)>) {
        if let Err((name, detail)) = verdict {
            self.report(name, detail);
        }
    }

    /// Indexes beyond the committee are the second instances of twins, which count as liars.
    fn is_correct(&self, replica: ReplicaId) -> bool {
        replica.index() < self.members && !self.liars.contains(&replica)
    }

    /// A client signed a request.
    pub fn on_signed(&mut self, request: &Request) {
        self.clients.on_signed(request.digest());
    }

    /// A replica sends a message.
    pub fn on_message(
        &mut self,
        from: ReplicaId,
        message: &Message,
        disk: &Disk,
        has_block: impl Fn(&Digest) -> bool,
    ) {
        if !self.is_correct(from) {
            return;
        }
        self.messages += 1;
        let verdict = self.standing.on_message(from, message);
        // A replica that was rolled back is expected to forget, and the rollback checker covers it.
        if !self.rollback.has(from) {
            self.take(verdict);
        }
        let verdict = self.votes.on_message(from, message);
        self.take(verdict);
        let verdict = self.epoch_change.on_message(from, message);
        self.take(verdict);
        if let Some(terms) = &mut self.terms
            && let Message::Propose(propose) = message
        {
            let verdict = terms.on_propose(&propose.header.body);
            self.take(verdict);
        }
        let found = self.promises.get(&from).copied();
        let verdict = disk::on_message(from, message, disk, found, has_block);
        self.take(verdict);
    }

    /// D5: checks that a replica votes for a checkpoint only after its state is durable up to
    /// there. E26: if it `may_endorse`, it suffices that another honest replica has that state.
    pub fn on_checkpoint(
        &mut self,
        from: ReplicaId,
        vote: &CheckpointVote,
        durable: Option<Sequence>,
        may_endorse: bool,
    ) {
        if !self.is_correct(from) || vote.replica != from {
            return;
        }
        if may_endorse && !self.checkpoints.insert((vote.sequence, vote.state_root)) {
            return;
        }
        // Use the maximum, because votes are resent and a state transfer may have rolled the state
        // back.
        let max = self.durable.entry(from).or_default();
        *max = (*max).max(durable.unwrap_or_default());
        if vote.sequence > *max {
            let what = format!("{from} votes for the checkpoint at {}, durable up to {max}", vote.sequence);
            self.report("send-before-durable", what);
        }
    }

    /// A replica hands records to its log.
    pub fn on_write(&mut self, replica: ReplicaId, records: &[Record]) {
        if self.is_correct(replica) {
            let verdict = self.written.on_write(replica, records, &self.votes);
            self.take(verdict);
            let verdict = self.terms.as_mut().map_or(Ok(()), |terms| terms.on_write(replica, records));
            self.take(verdict);
            // C20: a replica logs a block before it prepares it, and must never log a forgery.
            let verdict = if self.is_federated { Ok(()) } else { self.clients.on_write(records) };
            self.take(verdict);
        }
    }

    /// D20: reports a failure of execution or of the state database. The simulator injects no such
    /// failure, so it is always a bug.
    pub fn on_failure(&mut self, replica: ReplicaId, error: &ExecutionError) {
        if self.is_correct(replica) {
            self.report("execution", format!("{replica}: {error}"));
        }
    }

    /// Records that a replica's state database was lost.
    pub fn on_state_lost(&mut self, replica: ReplicaId) {
        self.durable.remove(&replica);
    }

    /// Records a reading of a replica's wall clock.
    pub fn on_clock(&mut self, replica: ReplicaId, wall: outvote_types::WallTime) {
        if self.is_correct(replica) {
            self.chain.on_clock(wall);
        }
    }

    /// Checks a committed block. `holders` counts the honest replicas that have it on disk.
    pub fn on_commit(
        &mut self,
        replica: ReplicaId,
        block: &OrderedBlock,
        holders: impl Fn(&Digest) -> usize,
    ) {
        if !self.is_correct(replica) {
            return;
        }
        let verdict = self.chain.on_time(block);
        self.take(verdict);
        let verdict = self.epoch_change.on_commit(replica, block.header());
        self.take(verdict);
        let verdict = self.chain.on_commit(replica, block, holders);
        self.take(verdict);
        let verdict = self.terms.as_mut().map_or(Ok(()), |terms| terms.on_commit(block));
        self.take(verdict);
        if let Some(certificate) = &block.certificate {
            if self.is_federated {
                let verdict = self.votes.on_certificate(replica, certificate);
                self.take(verdict);
            }
            let verdict = self.chain.on_certificate(certificate, &self.votes, &self.liars);
            self.take(verdict);
            self.rollback.on_certificate(replica, certificate);
        }
        for batch in block.block.batches.iter() {
            for request in batch.requests.iter() {
                let verdict = self.clients.on_ordered(request);
                self.take(verdict);
            }
        }
    }

    /// A replica executed a block.
    pub fn on_executed(&mut self, replica: ReplicaId, block: &ArchivedBlock) {
        if !self.is_correct(replica) {
            return;
        }
        let verdict = self.terms.as_mut().map_or(Ok(()), |terms| terms.on_executed(replica, block));
        self.take(verdict);
        let verdict = self.chain.on_executed(replica, block);
        self.take(verdict);
        let verdict = self.clients.on_executed(block);
        self.take(verdict);
        let verdict = self.waste.on_executed(block, self.members, &self.liars);
        self.take(verdict);
    }

    /// Checks a replica's state root after a block. It is `None` if the block has no checkpoint.
    pub fn on_state_root(&mut self, replica: ReplicaId, sequence: Sequence, state_root: Option<Digest>) {
        if self.is_correct(replica) {
            let verdict = self.chain.on_state_root(replica, sequence, state_root);
            self.take(verdict);
        }
    }

    /// Checks a result that a client has accepted.
    pub fn on_accepted(&mut self, accepted: &Accepted) {
        let verdict = self.chain.on_accepted(accepted);
        self.take(verdict);
        let verdict = self.clients.on_accepted(accepted);
        self.take(verdict);
    }

    /// Checks a refusal that a client has accepted.
    pub fn on_refused(&mut self, session: PublicKey, nonce: Nonce, request: Digest) {
        let verdict = self.clients.on_refused(session, nonce, request);
        self.take(verdict);
    }

    /// A replica accuses another.
    pub fn on_accused(&mut self, by: ReplicaId, accused: ReplicaId, rule: &str) {
        if self.is_correct(by) && !self.liars.contains(&accused) {
            self.report("honest-accused", format!("{by} accuses {accused}, which is correct, of {rule}"));
        }
    }

    /// Records that a replica has installed or restored a state (C11), which its next step
    /// reflects.
    pub fn on_state(&mut self, replica: ReplicaId, at: Sequence) {
        self.standing.on_state(replica, at);
        self.written.on_state(replica);
    }

    /// A replica took a step.
    pub fn on_step(&mut self, replica: ReplicaId, status: &Status, sizes: &Sizes) {
        // Bounds apply to liars too, because each wraps an unmodified replica.
        let verdict = self.bounds.on_step(replica, sizes);
        self.take(verdict);
        if self.is_correct(replica) {
            self.written.on_step(replica, status.view);
            let verdict = self.standing.on_step(replica, status);
            self.take(verdict);
        }
    }

    /// Checks a starting replica against the voting state on its disk.
    pub fn on_start(&mut self, replica: ReplicaId, status: &Status, disk: &Disk, is_first: bool) {
        self.rollback.on_start(replica, disk, self.now_us);
        if let Some(terms) = &mut self.terms {
            terms.on_start(replica);
        }
        if self.is_correct(replica) {
            if let Some(promise) = disk.promise().filter(|_| !is_first) {
                self.votes.on_restart(replica, promise.view, promise.lease);
                self.promises.insert(replica, promise.counter);
            }
            self.written.on_start(replica, status.view);
            let verdict = self.standing.on_start(replica, status, disk, self.rollback.has(replica));
            self.take(verdict);
        }
    }

    /// Records that a replica has crashed.
    pub fn on_crash(&mut self, replica: ReplicaId) {
        self.rollback.on_crash(replica);
    }

    /// Records that a replica's disk was replaced with an old copy.
    pub fn on_old_copy(&mut self, replica: ReplicaId, disk: &Disk) {
        self.rollback.on_old_copy(replica, disk);
    }

    /// Whether a replica runs on an old copy.
    #[must_use]
    pub fn has_old_copy(&self, replica: ReplicaId) -> bool {
        self.rollback.has(replica)
    }

    /// A replica with an old copy sends a message.
    pub fn on_old_copy_message(&mut self, from: ReplicaId, message: &Message) {
        let verdict = self.rollback.on_sent(from, message, self.now_us);
        self.take(verdict);
    }

    /// Records the arrival of a reminder, which may oblige the receiver to stop voting.
    pub fn on_reminder(&mut self, from: ReplicaId, to: ReplicaId, reminder: &Reminder, is_observer: bool) {
        self.rollback.on_reminder(from, to, reminder, is_observer, self.now_us);
    }

    /// Checks that a replica that stops voting permanently has really lost data.
    pub fn on_observer(&mut self, replica: ReplicaId, reason: &str) {
        self.rollback.on_rollback_detected(replica);
        if self.is_correct(replica) && !self.rollback.has(replica) {
            self.report("silenced", format!("{replica} votes no more although it lost nothing: {reason}"));
        }
    }

    /// Runs the final checks.
    pub fn on_end(&mut self) {
        let verdict = self.rollback.on_end(self.now_us);
        self.take(verdict);
    }
}

/// A checker's verdict. An error holds the check's name and a description.
type CheckResult = Result<(), (&'static str, String)>;
