//! Invariants that must hold after every step. A failure is a bug in this crate, and no peer should
//! be able to cause one.

use crate::agreement::Mode;
use crate::limits::{NEEDS_MAX, RELAY_PLACES, SLOTS_AHEAD};
use crate::replica::Replica;

impl Replica {
    /// Checks the replica's invariants, and panics if one is violated.
    pub fn assert_invariants(&self) {
        let promise = &self.disk.promise;
        if self.may_vote() {
            // D2, D15: the latest voting state record matches the state in memory.
            assert_eq!(promise.view, self.current.view, "the current view is persisted");
            assert_eq!(
                (promise.high_rank, promise.high_id),
                (self.lock.rank, self.lock.id),
                "the lock is persisted"
            );
        }
        // N18: in crash-tolerant mode, only the leader needs a lease.
        let prepares = !self.quorum.prepares_alone() || self.current.leads;
        if let Some(voted) =
            self.current.voted.filter(|_| self.may_vote() && !self.current.sitting_out && prepares)
        {
            // D3: nothing was prepared above the lease, although a certified or base block may be
            // higher.
            let prepared =
                self.slots.above(self.current.view, promise.lease).any(|slot| slot.voted_at.is_some());
            assert!(!prepared, "a slot above the lease was prepared");
            assert!(voted.sequence.0 > 0 || voted.id == self.chain.genesis(), "only genesis has sequence 0");
        }
        // V20, N13: a view in normal mode has a block to build on.
        let observes = !self.may_vote();
        assert!(
            self.current.mode == Mode::Changing || self.current.voted.is_some() || observes,
            "an open view has a base"
        );
        // D23: the lock has its certificate, or is marked as waiting for it.
        let proven =
            self.lock.certificate.as_ref().map_or(self.config.base.rank(), outvote_types::Certificate::rank);
        assert!(proven == self.lock.rank || self.lock.lacks_proof(), "the lock has its certificate");
        // H9: the epoch's final block is the last one committed.
        let is_last = |final_block: &outvote_types::Header| final_block.sequence == self.chain.committed;
        assert!(
            self.chain.final_block.as_deref().is_none_or(is_last),
            "nothing is committed after the epoch's final block"
        );
        assert!(self.chain.executed <= self.chain.committed, "only committed blocks are executed");
        let lacks_any = self.chain.entries.values().any(|entry| entry.block.is_none());
        assert_eq!(self.chain.has_incomplete(), lacks_any, "incomplete blocks are counted");
        assert_eq!(
            self.chain.ids.get(self.chain.committed),
            Some(&self.chain.committed_id),
            "the committed block is the last of the chain"
        );
        // N12: the lock covers every COMMIT vote.
        let covered = self.lock.rank.view != self.current.view
            || self.current.committed_vote <= self.lock.rank.sequence;
        assert!(covered, "a COMMIT was requested above the lock");
        self.assert_bounds();
    }

    /// B1: checks that every table is within its limit.
    fn assert_bounds(&self) {
        let n = self.quorum.n();
        assert!(self.catch_up.needs.len() <= NEEDS_MAX, "blocks being fetched");
        assert!(self.relays.len() <= RELAY_PLACES, "relays outstanding on the link to the leader");
        assert!(
            self.view_change.suspects.len() <= n && self.view_change.overtaken.len() <= n,
            "two SUSPECTs per sender"
        );
        assert!(self.view_change.received.len() <= n, "one VIEWCHANGE per sender");
        let slots =
            usize::try_from(3 * (SLOTS_AHEAD + crate::limits::SLOTS_BEHIND + 1)).unwrap_or(usize::MAX);
        assert!(self.slots.len() <= slots, "slots near the committed one in three views");
        self.pool.assert_invariants();
    }
}
