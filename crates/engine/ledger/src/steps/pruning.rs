//! Discards the blocks that a stable checkpoint has made unnecessary (C2, C3).

use super::{Ledger, Output};
use outvote_types::Sequence;

impl<T> Ledger<T> {
    /// Lets the log discard blocks that neither a restart nor any peer needs (C3).
    pub(super) fn release_log(&mut self) {
        let below = self.executor.restarts_at().next().min(self.retain_from);
        if below > self.released {
            self.released = below;
            self.out.push(Output::ReleaseLog { below });
        }
    }

    /// Prunes archived blocks that are beyond the configured retention and that no peer still
    /// needs.
    pub(super) fn prune_old_blocks(&self) {
        if self.config.retain_blocks > 0 {
            let below = Sequence((self.executor.executed().0 + 1).saturating_sub(self.config.retain_blocks));
            // C13: a peer that installs the served state needs every block after it. A peer that
            // gets no state needs all blocks.
            let served = self.executor.checkpoints.served().map_or(Sequence(0), |served| served.sequence);
            self.archive.give_up(below.min(self.retain_from).min(served.next()));
        }
    }
}
