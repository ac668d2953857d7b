//! Limits the disk space that forwarded requests can waste (P21, P22).
//!
//! A leader must order what its peers forward, and learns only later whether it was junk. It
//! therefore reserves the highest possible charge for each such request until it is executed. An
//! honest follower keeps the same account of itself, with a lower limit, so it is never refused.

use crate::output::Output;
use crate::replica::Replica;
use crate::requests::pool::RequestKey;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use outvote_types::disk_budget::{MIB, REPLICA_BURST_BYTES, ReplicaDebts, highest_charge};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Block, Digest, ReplicaId, Request, Sequence};

/// P22: the limit on a replica's own debt and reservations. The rest of the budget allows for a
/// leader that executes later than this replica.
const OWN_LIMIT_BYTES: u64 = 24 * MIB;
/// P22: the same limit for forwarding a *costly* request, which may be charged more than
/// `CHEAP_BYTES_MAX`. The rest remains for cheap ones.
const COSTLY_LIMIT_BYTES: u64 = 16 * MIB;
const CHEAP_BYTES_MAX: u64 = 64 << 10;
/// B1: the number of abandoned reservations that are remembered.
const ABANDONED_MAX: usize = 16_384;
/// P22: a follower empties its pool each time that its debt has grown by this much.
const DISTRUST_BYTES: u64 = MIB;

/// The highest charge for a request, which counts against the replica that has forwarded it.
#[derive(Clone, Copy, Debug)]
struct Reservation {
    forwarder: ReplicaId,
    digest: Digest,
    bytes: u64,
}

/// Whether this replica may forward one more request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Room {
    Enough,
    /// The request fits once the earlier ones have been executed.
    Soon,
    /// The request fits only once a part of the replica's debt is forgiven.
    Lacking,
}

/// The replicas' debts, and the forwarded requests that the ledger has not charged yet.
#[derive(Debug, Default)]
pub(crate) struct ForwardingBudget {
    pub(crate) debts: ReplicaDebts,
    /// The forwarded requests that are not committed yet.
    uncommitted: BTreeMap<RequestKey, Reservation>,
    /// Those that were given up, for example in an earlier view. They reserve nothing, but may
    /// still be committed.
    abandoned: BTreeMap<RequestKey, Reservation>,
    /// The forwarded requests that are committed, and wait for execution.
    unexecuted: VecDeque<(Sequence, Reservation)>,
    /// Each replica's total in `uncommitted` and `unexecuted`.
    reserved: BTreeMap<ReplicaId, u64>,
    /// The requests for which this replica had no budget. It tries them again regularly.
    pub(super) postponed: BTreeSet<RequestKey>,
    /// The requests that wait until earlier ones have been executed, oldest first.
    pub(super) queued: VecDeque<RequestKey>,
    /// This replica's lowest debt since it last emptied its pool.
    trusted_bytes: u64,
}

pub(super) fn is_costly(request: &Request) -> bool {
    highest_charge(request) > CHEAP_BYTES_MAX
}

impl ForwardingBudget {
    fn reserved_bytes(&self, forwarder: ReplicaId) -> u64 {
        self.reserved.get(&forwarder).copied().unwrap_or(0)
    }

    /// Counts a request against the replica that forwards it.
    pub(super) fn reserve(&mut self, forwarder: ReplicaId, request: &Request) {
        let reservation = Reservation { forwarder, digest: request.digest(), bytes: highest_charge(request) };
        let total = self.reserved.entry(forwarder).or_default();
        *total = total.saturating_add(reservation.bytes);
        let earlier = self.uncommitted.insert((request.body.session, request.body.nonce), reservation);
        earlier.into_iter().for_each(|earlier| self.release(earlier));
    }

    fn release(&mut self, reservation: Reservation) {
        if let Some(total) = self.reserved.get_mut(&reservation.forwarder) {
            *total = total.saturating_sub(reservation.bytes);
        }
    }

    /// Ends the reservations of the uncommitted requests that meet a condition, because the pool
    /// has dropped them or they will be forwarded again.
    pub(crate) fn abandon(&mut self, is_dropped: impl Fn(ReplicaId) -> bool) {
        self.postponed.clear();
        self.queued.clear();
        let dropped = self.uncommitted.iter().filter(|(_, reservation)| is_dropped(reservation.forwarder));
        let names: Vec<RequestKey> = dropped.map(|(name, _)| *name).collect();
        names.iter().for_each(|name| self.abandon_one(name));
    }

    /// Ends a request's reservation. A reservation must not outlast the request's timer (V2), or a
    /// leader could keep this replica from forwarding anything by ignoring a few requests.
    pub(super) fn abandon_one(&mut self, name: &RequestKey) {
        let Some(reservation) = self.uncommitted.remove(name) else { return };
        self.release(reservation);
        if self.abandoned.len() >= ABANDONED_MAX {
            self.abandoned.pop_first();
        }
        self.abandoned.insert(*name, reservation);
    }

    /// Ends the reservations of the blocks up to `executed`, which the ledger has now charged.
    pub(crate) fn on_executed(&mut self, executed: Sequence) {
        while let Some((_, reservation)) = self.unexecuted.pop_front_if(|(at, _)| *at <= executed) {
            self.release(reservation);
        }
    }
}

impl Replica {
    /// Returns true if replicas have budgets. In crash-tolerant mode, they trust each other.
    pub(crate) const fn limits_replicas(&self) -> bool {
        self.quorum.f() > 0
    }

    /// P21: returns true if the leader may accept this request from `peer`.
    pub(super) fn has_budget_for(&self, peer: ReplicaId, request: &Request) -> bool {
        self.stays_within(REPLICA_BURST_BYTES, peer, request)
    }

    /// P21: returns true if the leader may take this request from a dropped block of `proposer`.
    /// That replica does not know of this charge, so its own limit must remain free.
    pub(super) fn has_budget_for_returned(&self, proposer: ReplicaId, request: &Request) -> bool {
        self.stays_within(REPLICA_BURST_BYTES - OWN_LIMIT_BYTES, proposer, request)
    }

    fn stays_within(&self, limit_bytes: u64, peer: ReplicaId, request: &Request) -> bool {
        let is_reserved = !injected_bugs::is_on(Bug::ForwardedCostNotReserved);
        let reserved = if is_reserved { self.forwarding.reserved_bytes(peer) } else { 0 };
        let owed = self.forwarding.debts.forwarding_bytes(peer, self.agreed_now());
        owed.saturating_add(reserved).saturating_add(highest_charge(request)) <= limit_bytes
            || !self.limits_replicas()
            || injected_bugs::is_on(Bug::ForwardersUnlimited)
    }

    /// P22: returns whether this replica may forward a request, or propose its own tick.
    pub(super) fn room_for(&self, request: &Request) -> Room {
        if !self.limits_replicas() || injected_bugs::is_on(Bug::FollowerIgnoresOwnBudget) {
            return Room::Enough;
        }
        let bytes = highest_charge(request);
        let owed = self.forwarding.debts.forwarding_bytes(self.config.me, self.agreed_now());
        let reserved = self.forwarding.reserved_bytes(self.config.me);
        let room = if is_costly(request) { COSTLY_LIMIT_BYTES } else { OWN_LIMIT_BYTES }.saturating_sub(owed);
        if bytes > room {
            Room::Lacking
        } else if reserved.saturating_add(bytes) > room {
            Room::Soon
        } else {
            Room::Enough
        }
    }

    /// P20: tells the ledger who has forwarded the requests of a block that is being committed.
    pub(super) fn report_forwarders(&mut self, block: &Block) {
        let budget = &mut self.forwarding;
        if budget.uncommitted.is_empty() && budget.abandoned.is_empty() {
            return;
        }
        let sequence = block.header.body.sequence;
        let mut requests = Vec::new();
        for request in block.batches.iter().flat_map(|batch| batch.requests.iter()) {
            let name = (request.body.session, request.body.nonce);
            let current = budget.uncommitted.remove(&name);
            budget.unexecuted.extend(current.map(|reservation| (sequence, reservation)));
            // The ledger goes by the digest, because a client may have signed several requests
            // with one nonce.
            let found = budget.abandoned.remove(&name).into_iter().chain(current);
            requests.extend(found.map(|reservation| (reservation.digest, reservation.forwarder)));
        }
        if !requests.is_empty() {
            self.out.push_back(Output::Forwarded { sequence, requests });
        }
    }

    /// Takes over the ledger's report.
    pub(crate) fn on_debts(&mut self, debts: ReplicaDebts) {
        self.forwarding.debts = debts;
        let owed = self.forwarding.debts.forwarding_bytes(self.config.me, self.agreed_now());
        let trusted = self.forwarding.trusted_bytes.min(owed);
        self.forwarding.trusted_bytes = trusted;
        // P22: the pool has requests that were admitted before their budget ran out. Their clients
        // resend them, and admission control then keeps the others from using up this replica's.
        if owed > trusted.saturating_add(DISTRUST_BYTES) && !self.is_leader() && self.limits_replicas() {
            self.forwarding.trusted_bytes = owed;
            self.drop_pending_requests();
        }
    }

    /// Discards all pending requests. Clients that are still waiting resend theirs (R4).
    pub(crate) fn drop_pending_requests(&mut self) {
        self.pool.forget_waiting();
        self.relays.begin();
        self.forwarding.abandon(|_| true);
    }
}
