//! Chooses the followers that verify a proposal's client signatures for the others (C21).
//!
//! The waiting itself happens in `outvote-replica`, so this crate never sees a batch that is
//! neither verified nor endorsed. Nothing here can break safety.

use crate::replica::Replica;
use alloc::vec::Vec;
use outvote_types::{Digest, Header, Rank, ReplicaId};

/// The number of consecutive blocks that have the same verifiers, which is a full pipeline. A new
/// verifier prepares its block only after the parent's endorsement has reached it (N6), so each
/// change of verifiers delays the blocks in flight by one network trip.
const BLOCKS_PER_TURN: u64 = 8;

impl Replica {
    /// C21: returns the followers whose PREPARE votes, together with the leader's, would endorse
    /// this block. Returns `None` if this replica must verify the block at once, because it is one
    /// of them or is not taking part in the block's view.
    #[must_use]
    pub fn other_verifiers(&self, header: &Header) -> Option<Vec<ReplicaId>> {
        if header.view != self.current.view || self.is_leader() || self.entering.is_some() {
            return None;
        }
        let followers: Vec<ReplicaId> = self.quorum.members().filter(|id| *id != header.leader).collect();
        let turn = header.sequence.0 / BLOCKS_PER_TURN;
        let first = turn.checked_rem(u64::try_from(followers.len()).ok()?)?;
        let rotated = followers.iter().copied().cycle().skip(usize::try_from(first).ok()?);
        let verifiers: Vec<ReplicaId> = rotated.take(self.quorum.overlap().saturating_sub(1)).collect();
        (!verifiers.contains(&self.config.me)).then_some(verifiers)
    }

    /// C21: returns true unless this replica is timing the leader. The leader's rounds end with
    /// this replica's PREPARE (P10), so a slow verifier could otherwise make the leader look slow.
    #[must_use]
    pub fn may_await_endorsement(&self) -> bool {
        self.relays.len() == 0
    }

    /// Returns true if `peer` leads this replica's current view.
    #[must_use]
    pub fn is_led_by(&self, peer: ReplicaId) -> bool {
        self.quorum.leader(self.current.view) == peer
    }

    /// Returns true if a PREPARE from `voter` for block `id` has been counted.
    #[must_use]
    pub fn has_prepare_from(&self, voter: ReplicaId, rank: Rank, id: Digest) -> bool {
        let vote = self.slots.get(rank).and_then(|slot| slot.prepares.get(&voter));
        vote.is_some_and(|(voted, _)| *voted == id)
    }

    /// Returns true if the header of block `id` is stored, and its batches are still missing.
    #[must_use]
    pub fn lacks_batches(&self, id: &Digest) -> bool {
        self.chain.entries.get(id).is_some_and(|entry| entry.block.is_none() && !entry.invalid)
    }

    /// N9: suspends or resumes fetching a block's batches.
    pub(crate) fn on_batches_deferred(&mut self, id: &Digest, is_deferred: bool) {
        if let Some(entry) = self.chain.entries.get_mut(id) {
            entry.is_deferred = is_deferred;
        }
    }
}
