//! Persists the voting state (`VotingState`), and makes messages wait until it is durable (D1 to
//! D6).
//!
//! The voting state consists of the view, the lock and the *lease*. The lease is the highest
//! sequence number that the replica may prepare in the view. Recording it in advance saves a disk
//! flush for every PREPARE.

use crate::output::{Output, WriteId};
use crate::record::{Record, VotingState};
use crate::replica::Replica;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Certificate, Digest, EpochBase, Rank, Sequence};

/// The highest-ranked certificate whose block and ancestors this replica has stored.
#[derive(Clone, Debug)]
pub(crate) struct Lock {
    /// The certificate's view and sequence number. The rank never decreases (D21).
    pub(crate) rank: Rank,
    pub(crate) id: Digest,
    /// `None` for the epoch's starting block, or if the disk lost the certificate (D23).
    pub(crate) certificate: Option<Certificate>,
    /// The rank of the epoch's starting block, which needs no certificate (H15).
    base: Rank,
}

impl Lock {
    /// Creates the initial lock of an epoch.
    pub(crate) fn on_base(base: &EpochBase) -> Self {
        Self { rank: base.rank(), id: base.id, certificate: None, base: base.rank() }
    }

    pub(crate) fn set(&mut self, rank: Rank, id: Digest, certificate: Option<Certificate>) {
        self.rank = rank;
        self.id = id;
        self.certificate = certificate;
    }

    /// D23: returns true if the lock is known from the voting state but its certificate is missing.
    pub(crate) fn lacks_proof(&self) -> bool {
        self.certificate.is_none() && self.rank != self.base
    }

    /// D23: returns true if `certificate` is the lock's missing certificate.
    pub(crate) fn lacks(&self, certificate: &Certificate) -> bool {
        self.lacks_proof() && certificate.rank() == self.rank && certificate.id == self.id
    }

    /// Returns the rank to report in STATUS. A lock without its certificate is not reported, so
    /// that a peer sends the certificate (T5).
    pub(crate) fn claimed_rank(&self) -> Rank {
        if self.lacks_proof() { self.base } else { self.rank }
    }
}

/// Tracks which queued writes have become durable.
#[derive(Debug)]
pub(crate) struct Disk {
    /// The ticket of the most recently queued write.
    pub(crate) last: WriteId,
    /// All writes up to this ticket are durable.
    pub(crate) durable: WriteId,
    /// The most recently queued voting state.
    pub(crate) promise: VotingState,
    /// The ticket of the write that contains the latest voting state.
    pub(crate) promise_ticket: WriteId,
    /// The ticket of the write that recorded entering the current view.
    pub(crate) view_ticket: WriteId,
    /// The highest durable lease in this view.
    pub(crate) durable_lease: Sequence,
    /// This view's leases that are not durable yet, in ascending order.
    pub(crate) leases: VecDeque<(WriteId, Sequence)>,
}

impl Disk {
    pub(crate) const fn new(promise: VotingState) -> Self {
        Self {
            last: WriteId(0),
            durable: WriteId(0),
            promise,
            promise_ticket: WriteId(0),
            view_ticket: WriteId(0),
            durable_lease: promise.lease,
            leases: VecDeque::new(),
        }
    }

    /// Records that all writes up to `ticket` are durable.
    pub(crate) fn on_durable(&mut self, ticket: WriteId) {
        self.durable = self.durable.max(ticket.min(self.last));
        while let Some((due, lease)) = self.leases.front().copied() {
            if due > self.durable {
                break;
            }
            self.durable_lease = lease;
            self.leases.pop_front();
        }
    }

    /// Returns the ticket that a dependent message must wait for, or `None` if it is already
    /// durable.
    pub(crate) fn gate(&self, ticket: WriteId) -> Option<WriteId> {
        (ticket > self.durable && !injected_bugs::is_on(Bug::SendBeforeDurable)).then_some(ticket)
    }

    /// Returns the ticket of a lease that covers `sequence`. Returns `Some(None)` if that lease is
    /// already durable, and `None` if no such lease has been queued.
    fn lease_for(&self, sequence: Sequence) -> Option<Option<WriteId>> {
        let beyond = u64::from(injected_bugs::is_on(Bug::LeaseOffByOne));
        if sequence <= self.durable_lease.plus(beyond) && self.view_ticket <= self.durable {
            return Some(None);
        }
        self.leases.iter().find(|(_, lease)| *lease >= sequence).map(|(ticket, _)| Some(*ticket))
    }
}

impl Replica {
    /// Queues records to be appended to the log as one group.
    pub(crate) fn persist(&mut self, records: Vec<Record>) -> WriteId {
        if records.is_empty() {
            return self.disk.last;
        }
        // D6: groups are cheap, because the I/O layer flushes all pending groups together.
        self.disk.last = WriteId(self.disk.last.0.saturating_add(1));
        let ticket = self.disk.last;
        self.out.push_back(Output::Persist { records, ticket });
        ticket
    }

    /// Queues `records`, followed by a voting state record with the current view, lease and lock.
    pub(crate) fn persist_voting_state(&mut self, mut records: Vec<Record>, lease: Sequence) -> WriteId {
        if !self.may_vote() || self.entering.is_some() {
            // D17: an observer writes no voting state. H16: while the replica is entering an epoch,
            // a restart must still find only the first record.
            return self.persist(records);
        }
        let same_view = self.disk.promise.view == self.current.view;
        let lease = if same_view { lease.max(self.disk.promise.lease) } else { lease };
        // D12: the counter identifies the latest record during recovery.
        let promise = VotingState {
            counter: self.disk.promise.counter.saturating_add(1),
            epoch: self.config.committee.epoch(),
            view: self.current.view,
            lease,
            high_rank: self.lock.rank,
            high_id: self.lock.id,
        };
        if same_view || !injected_bugs::is_on(Bug::ViewNotPromised) {
            records.push(Record::Promise(promise));
        }
        let rises = !same_view || lease > self.disk.promise.lease;
        let ticket = self.persist(records);
        self.disk.promise = promise;
        self.disk.promise_ticket = ticket;
        if !same_view {
            // V13: no message of the new view may be sent until this write is durable.
            self.disk.view_ticket = ticket;
            self.disk.leases.clear();
            self.disk.durable_lease = Sequence(0);
        }
        if rises {
            self.disk.leases.push_back((ticket, lease));
        }
        ticket
    }

    /// D2: returns the write that any message of this view must wait for, if it is still pending.
    pub(crate) fn view_gate(&self) -> Option<WriteId> {
        self.disk.gate(self.disk.view_ticket)
    }

    /// D3: returns the write that a PREPARE or PROPOSE at `sequence` must wait for. Queues a new
    /// lease if none covers `sequence`.
    pub(crate) fn lease_gate(&mut self, sequence: Sequence) -> Option<WriteId> {
        if injected_bugs::is_on(Bug::PrepareBeyondLease) {
            return None;
        }
        if let Some(gate) = self.disk.lease_for(sequence) {
            return gate;
        }
        let lease = sequence.plus(self.config.tunables.lease_slots);
        let ticket = self.persist_voting_state(Vec::new(), lease);
        self.disk.gate(ticket)
    }

    /// D4: returns the lease for the next voting state record, extended if half of it is used.
    pub(crate) fn next_lease(&self) -> Sequence {
        let slots = self.config.tunables.lease_slots.max(1);
        let used = self.current.voted.map_or(Sequence(0), |tip| tip.sequence);
        let lease = self.disk.promise.lease;
        // D7: while the replica abstains, the lease marks the blocks that it may have prepared
        // before the restart, and must not move.
        if self.current.sitting_out || lease.since(used) > slots / 2 { lease } else { used.plus(slots) }
    }

    /// Returns records for the unwritten blocks up to `id`, lowest first, and marks them as
    /// written.
    pub(crate) fn unwritten_blocks(&mut self, id: Digest) -> Vec<Record> {
        let mut records = Vec::new();
        // D6: usually every block has already been written on arrival.
        for id in self.chain.path_to(id, |entry| !entry.written) {
            if let Some(entry) = self.chain.entries.get_mut(&id)
                && let Some(block) = &entry.block
            {
                entry.written = true;
                records.push(Record::Block(Arc::clone(block)));
            }
        }
        records
    }

    /// N11, D1, D15: raises the lock to `certificate`, and persists it in one write with any
    /// unwritten blocks. The block and its ancestors must be stored, or already committed.
    pub(crate) fn raise_lock(&mut self, certificate: &Certificate) -> WriteId {
        // Q5: ranks compare by view, then by sequence number. D21: the lock never decreases.
        let mut records = self.unwritten_blocks(certificate.id);
        if certificate.rank() == self.lock.rank
            || (certificate.rank() < self.lock.rank && !injected_bugs::is_on(Bug::LockGoesDown))
        {
            // D1: the existing lock's blocks may only just have been refetched (C7, D23).
            return self.persist(records);
        }
        records.push(Record::Certificate(certificate.clone()));
        self.lock.set(certificate.rank(), certificate.id, Some(certificate.clone()));
        let lease = self.next_lease();
        self.persist_voting_state(records, lease)
    }
}
