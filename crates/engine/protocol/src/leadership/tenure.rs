//! Scheduled leader rotation, which replaces a leader without any fault (P12). Off by default.

use crate::replica::Replica;
use outvote_types::committee::Parameters;
use outvote_types::{Instant, Sequence, View};

/// Every view starts with one block, even when idle. That block does not count towards the leader's
/// turn, or an idle cluster would rotate forever.
const OPENING_BLOCKS: u64 = 1;

/// The progress of the current leader's turn.
#[derive(Debug, Default)]
pub(crate) struct Tenure {
    /// The number of this view's blocks that this replica has committed.
    blocks: u64,
    /// When the leader's turn ends.
    ends_at: Option<Instant>,
}

impl Tenure {
    /// Resets the turn for a new view.
    pub(crate) fn begin(&mut self) {
        *self = Self::default();
    }

    /// Returns true if the turn is over, counting `open` proposed but uncommitted blocks.
    fn is_over(&self, parameters: &Parameters, open: u64, now: Instant) -> bool {
        let max = parameters.tenure_blocks;
        let blocks = self.blocks.saturating_add(open).saturating_sub(OPENING_BLOCKS);
        (max > 0 && blocks >= max) || self.ends_at.is_some_and(|at| at <= now)
    }

    /// Counts one more committed block of this view.
    pub(crate) fn count(&mut self, parameters: &Parameters, now: Instant) {
        self.blocks = self.blocks.saturating_add(1);
        let blocks = self.blocks.saturating_sub(OPENING_BLOCKS);
        if blocks == 1 && parameters.tenure_ms > 0 {
            // P12: the turn's timer starts with the first real block, so an idle cluster keeps its
            // leader.
            self.ends_at = Some(now.plus(parameters.tenure_ms.saturating_mul(1_000)));
        }
        if parameters.tenure_blocks > 0 && blocks >= parameters.tenure_blocks {
            self.ends_at = Some(self.ends_at.map_or(now, |by_time| by_time.min(now)));
        }
    }
}

impl Replica {
    /// P12: returns true if this leader's blocks up to `tip` complete its turn. It then stops
    /// proposing, so that the slots in flight can finish.
    pub(crate) fn is_tenure_over(&self, tip: Sequence) -> bool {
        let open = tip.since(self.chain.committed.max(self.current.base));
        self.tenure.is_over(&self.config.committee.parameters, open, self.now)
    }

    /// P12: returns when to suspect a leader whose turn is over. Slots in flight may finish first,
    /// but a leader that keeps proposing gains at most one view timeout.
    pub(super) fn tenure_over_at(&self) -> Option<Instant> {
        // An abstaining replica (D8) counts blocks too, because a quorum may need its SUSPECT.
        let at = self.tenure.ends_at?;
        let open = self.current.voted.is_some_and(|tip| tip.sequence > self.chain.committed);
        Some(if open { at.plus(self.view_timeout_us()) } else { at })
    }

    /// P12: returns true if this replica led the previous view and a request has been pending since
    /// then. It relays such a request immediately, so that rotation does not delay its clients.
    pub(crate) fn forwards_requests(&self, since: Instant) -> bool {
        let rotates = self.config.committee.parameters.rotates();
        let before = View(self.current.view.0.saturating_sub(1));
        let led = self.quorum.leader(before) == self.config.me;
        rotates && led && self.current.view.0 > 0 && since < self.current.entered_at
    }
}
