//! What is promised on disk, and what has to wait for it (D1 to D6).

use crate::output::{Output, Ticket};
use crate::record::{Promise, Record};
use crate::replica::Replica;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::planted::{self, Bug};
use outvote_types::{Base, Certificate, Digest, Rank, Sequence};

/// The highest-ranked certificate whose block and ancestors are held.
#[derive(Clone, Debug)]
pub(crate) struct Lock {
    /// Never goes down (D21).
    pub(crate) rank: Rank,
    pub(crate) id: Digest,
    /// `None` for the epoch's base, and for a lock whose certificate the disk has lost (D23).
    pub(crate) certificate: Option<Certificate>,
    /// The rank of that base, which needs no certificate (H15).
    base: Rank,
}

impl Lock {
    /// The lock with which an epoch begins.
    pub(crate) fn on_base(base: &Base) -> Self {
        Self { rank: base.rank(), id: base.id, certificate: None, base: base.rank() }
    }

    pub(crate) fn set(&mut self, rank: Rank, id: Digest, certificate: Option<Certificate>) {
        (self.rank, self.id, self.certificate) = (rank, id, certificate);
    }

    /// D23: how high it is we know from the promise, and the proof is still to come.
    pub(crate) fn lacks_proof(&self) -> bool {
        self.certificate.is_none() && self.rank != self.base
    }

    /// D23: whether this is the proof that it lacks.
    pub(crate) fn lacks(&self, certificate: &Certificate) -> bool {
        self.lacks_proof() && certificate.rank() == self.rank && certificate.id == self.id
    }

    /// What STATUS claims: a lock without its proof is none yet, so that a peer with the proof
    /// sends it (T5).
    pub(crate) fn claimed_rank(&self) -> Rank {
        if self.lacks_proof() { self.base } else { self.rank }
    }
}

/// What was handed to the disk and how much of it has arrived there.
#[derive(Debug)]
pub(crate) struct Disk {
    /// The last ticket handed out.
    pub(crate) last: Ticket,
    /// All tickets up to this one are durable.
    pub(crate) durable: Ticket,
    /// The last promise handed out.
    pub(crate) promise: Promise,
    /// The ticket of the last promise.
    pub(crate) promise_ticket: Ticket,
    /// The ticket of the promise that entered the current view.
    pub(crate) view_ticket: Ticket,
    /// The lease of this view that is durable.
    pub(crate) durable_lease: Sequence,
    /// Leases of this view that are on their way, rising.
    pub(crate) leases: VecDeque<(Ticket, Sequence)>,
}

impl Disk {
    pub(crate) const fn new(promise: Promise) -> Self {
        Self {
            last: Ticket(0),
            durable: Ticket(0),
            promise,
            promise_ticket: Ticket(0),
            view_ticket: Ticket(0),
            durable_lease: promise.lease,
            leases: VecDeque::new(),
        }
    }

    /// Everything up to this ticket is on disk.
    pub(crate) fn on_durable(&mut self, ticket: Ticket) {
        self.durable = self.durable.max(ticket.min(self.last));
        while let Some((due, lease)) = self.leases.front().copied() {
            if due > self.durable {
                break;
            }
            self.durable_lease = lease;
            self.leases.pop_front();
        }
    }

    /// What a message that rests on this ticket has to wait for.
    pub(crate) fn gate(&self, ticket: Ticket) -> Option<Ticket> {
        (ticket > self.durable && !planted::is_on(Bug::SendBeforeDurable)).then_some(ticket)
    }

    /// The ticket of a lease that covers `sequence`: `Some(None)` if one is durable already, `None`
    /// if none was written.
    fn lease_for(&self, sequence: Sequence) -> Option<Option<Ticket>> {
        let beyond = u64::from(planted::is_on(Bug::LeaseOffByOne));
        if sequence <= self.durable_lease.plus(beyond) && self.view_ticket <= self.durable {
            return Some(None);
        }
        self.leases.iter().find(|(_, lease)| *lease >= sequence).map(|(ticket, _)| Some(*ticket))
    }
}

impl Replica {
    /// Appends records as one group.
    pub(crate) fn persist(&mut self, records: Vec<Record>) -> Ticket {
        if records.is_empty() {
            return self.disk.last;
        }
        // D6: groups are cheap; ring 3 flushes what waits together.
        self.disk.last = Ticket(self.disk.last.0.saturating_add(1));
        let ticket = self.disk.last;
        self.out.push_back(Output::Persist { records, ticket });
        ticket
    }

    /// Appends records and a promise that names the view, the lease and the lock as they are now.
    pub(crate) fn persist_promise(&mut self, mut records: Vec<Record>, lease: Sequence) -> Ticket {
        if !self.may_vote() || self.entering.is_some() {
            // D17: an observer promises nothing. H16: a restart is to find the first promise.
            return self.persist(records);
        }
        let same_view = self.disk.promise.view == self.current.view;
        let lease = if same_view { lease.max(self.disk.promise.lease) } else { lease };
        // D12: the counter tells a later promise from an earlier one.
        let promise = Promise {
            counter: self.disk.promise.counter.saturating_add(1),
            epoch: self.config.committee.epoch(),
            view: self.current.view,
            lease,
            high_rank: self.lock.rank,
            high_id: self.lock.id,
        };
        if same_view || !planted::is_on(Bug::ViewNotPromised) {
            records.push(Record::Promise(promise));
        }
        let rises = !same_view || lease > self.disk.promise.lease;
        let ticket = self.persist(records);
        self.disk.promise = promise;
        self.disk.promise_ticket = ticket;
        if !same_view {
            // V13: nothing of the new view leaves before this is durable.
            self.disk.view_ticket = ticket;
            self.disk.leases.clear();
            self.disk.durable_lease = Sequence(0);
        }
        if rises {
            self.disk.leases.push_back((ticket, lease));
        }
        ticket
    }

    /// D2: what a message of this view has to wait for.
    pub(crate) fn view_gate(&self) -> Option<Ticket> {
        self.disk.gate(self.disk.view_ticket)
    }

    /// D3: what a PREPARE or PROPOSE at `sequence` has to wait for; writes a lease if none covers
    /// it.
    pub(crate) fn lease_gate(&mut self, sequence: Sequence) -> Option<Ticket> {
        if planted::is_on(Bug::PrepareBeyondLease) {
            return None;
        }
        if let Some(gate) = self.disk.lease_for(sequence) {
            return gate;
        }
        let lease = sequence.plus(self.config.tunables.lease_slots);
        let ticket = self.persist_promise(Vec::new(), lease);
        self.disk.gate(ticket)
    }

    /// D4: the lease to put into the next promise; extended when half of it is used.
    pub(crate) fn next_lease(&self) -> Sequence {
        let slots = self.config.tunables.lease_slots.max(1);
        let used = self.current.voted.map_or(Sequence(0), |tip| tip.sequence);
        let lease = self.disk.promise.lease;
        // D7: while it sits out, the lease marks what may have been prepared and does not move.
        if self.current.sitting_out || lease.since(used) > slots / 2 { lease } else { used.plus(slots) }
    }

    /// The chain's blocks up to `id` that are not handed to the disk yet, lowest first.
    pub(crate) fn unwritten_blocks(&mut self, id: Digest) -> Vec<Record> {
        let mut records = Vec::new();
        // D6: as a rule there are none.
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

    /// N11, D1, D15: raises the lock to a certificate whose block and ancestors are held, in one
    /// write with them.
    pub(crate) fn raise_lock(&mut self, certificate: &Certificate) -> Ticket {
        // Q5: view first, then sequence; D21: never downwards.
        let mut records = self.unwritten_blocks(certificate.id);
        if certificate.rank() == self.lock.rank
            || (certificate.rank() < self.lock.rank && !planted::is_on(Bug::LockGoesDown))
        {
            // D1: a lock that was there already may have got its blocks back only now (C7, D23).
            return self.persist(records);
        }
        records.push(Record::Certificate(certificate.clone()));
        self.lock.set(certificate.rank(), certificate.id, Some(certificate.clone()));
        let lease = self.next_lease();
        self.persist_promise(records, lease)
    }
}
