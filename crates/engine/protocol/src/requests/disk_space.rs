//! Limits the disk space that a leader's blocks can take (P23, V27, D30).

use crate::replica::Replica;
use alloc::collections::BTreeMap;
use outvote_types::checkpoint::FIRST_TICK_NONCE;
use outvote_types::disk_budget::{MIB, REPLICA_BURST_BYTES, block_space};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Block, ReplicaId, Request, Sequence};

/// P23: the space that the blocks awaiting execution may take, normally and near a full disk. The
/// first is more than an honest leader has in progress (P14).
const UNEXECUTED_BYTES_MAX: u64 = 400 * MIB;
const SCARCE_UNEXECUTED_BYTES_MAX: u64 = 16 * MIB;
/// P23: smaller blocks are limited well enough by their number (E10).
const SMALL_BLOCK_BYTES: u64 = 64 << 10;
/// D30: the size limit of a tick, which is far above that of a declaration.
const TICK_BYTES_MAX: usize = 1_024;

/// How much disk space the cluster has left, as far as this replica knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Space {
    /// Writes are accepted.
    #[default]
    Enough,
    /// Too few replicas have space, so clients may only read and delete (D29).
    Scarce,
    /// In addition, this replica has only the space left that it needs to forget history and to
    /// replace a member (D30).
    Reserve,
}

/// The space that is left, and the space that the blocks in progress will take.
#[derive(Debug, Default)]
pub(crate) struct DiskSpace {
    level: Space,
    /// The large blocks that are ordered, and that the ledger has not charged yet.
    unexecuted: BTreeMap<Sequence, u64>,
}

impl DiskSpace {
    pub(super) fn on_ordered(&mut self, block: &Block) {
        let sequence = block.header.body.sequence;
        match block_space(block) {
            0..=SMALL_BLOCK_BYTES => self.unexecuted.remove(&sequence),
            bytes => self.unexecuted.insert(sequence, bytes),
        };
    }

    pub(crate) fn on_executed(&mut self, executed: Sequence) {
        while self.unexecuted.first_key_value().is_some_and(|(sequence, _)| *sequence <= executed) {
            self.unexecuted.pop_first();
        }
    }
}

impl Replica {
    pub(crate) fn on_space(&mut self, level: Space) {
        let before = core::mem::replace(&mut self.space.level, level);
        // D30: the replica must neither propose clients' requests, nor blame a leader for skipping
        // them.
        if level == Space::Reserve && before != level {
            self.drop_pending_requests();
        }
    }

    /// D30: returns true if the remaining space may be used for this request.
    pub(super) fn has_space_for(&self, request: &Request) -> bool {
        let members = &self.config.committee.members;
        self.space.level != Space::Reserve
            || injected_bugs::is_on(Bug::ReserveUsedForRequests)
            || (request.body.nonce >= FIRST_TICK_NONCE
                && request.encoded_bytes() <= TICK_BYTES_MAX
                && members.iter().any(|member| member.consensus_key == request.body.session))
    }

    /// V27, D30: returns true if this replica would store and prepare the block. It still accepts
    /// any block that a quorum has certified.
    pub(crate) fn accepts_contents(&self, block: &Block) -> bool {
        let mut requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
        let is_barred = self.is_overdrawn(block.header.body.leader)
            && !injected_bugs::is_on(Bug::OverdrawnLeaderPrepared);
        !is_barred
            && (self.space.level != Space::Reserve || requests.all(|request| self.has_space_for(request)))
    }

    /// P23: returns true if the block must wait until earlier ones are executed, because only their
    /// execution shows whether the leader has overdrawn its budget.
    pub(crate) fn must_await_charges(&self, block: &Block) -> bool {
        let sequence = block.header.body.sequence;
        // A view's first block may be needed to commit the earlier ones (N7).
        if self.space.unexecuted.is_empty()
            || sequence <= self.current.base.next()
            || injected_bugs::is_on(Bug::ChargesNotAwaited)
        {
            return false;
        }
        let earlier = self.space.unexecuted.range(..sequence).filter(|(at, _)| **at > self.chain.executed);
        let earlier = earlier.fold(0u64, |sum, (_, bytes)| sum.saturating_add(*bytes));
        let is_scarce = self.space.level != Space::Enough;
        let limit = if is_scarce { SCARCE_UNEXECUTED_BYTES_MAX } else { UNEXECUTED_BYTES_MAX };
        let bytes = block_space(block);
        earlier > 0 && bytes > SMALL_BLOCK_BYTES && earlier.saturating_add(bytes) > limit
    }

    /// V27: returns true if this replica refuses to be led by `leader`. That applies to at most `f`
    /// replicas, so that wrong charges could never leave the cluster without a leader.
    pub(crate) fn is_overdrawn(&self, leader: ReplicaId) -> bool {
        let now = self.agreed_now();
        let owed = |replica| self.forwarding.debts.leading_bytes(replica, now);
        let own = owed(leader);
        let worse = self.quorum.members().filter(|other| (owed(*other), *other) > (own, leader));
        own > REPLICA_BURST_BYTES
            && worse.count() < self.quorum.f()
            && !injected_bugs::is_on(Bug::LeadersUnlimited)
    }
}
