//! Decides when other replicas' PREPARE votes can replace the verification of a block's client
//! signatures (C20).
//!
//! An honest replica prepares a block only after verifying it, or after the block is endorsed. An
//! endorsement includes an honest replica's earlier PREPARE, so the first honest replica to prepare
//! the block has verified it. Its verdict holds for every replica: the block's ID covers the
//! signatures (M9), and their validity depends only on the bytes (N8, M6).

use crate::replica::Replica;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Digest, Rank};

impl Replica {
    /// C20: returns true if so many replicas have prepared block `id` that one of them is honest.
    #[must_use]
    pub fn is_endorsed(&self, rank: Rank, id: Digest) -> bool {
        let Some(slot) = self.slots.get(rank) else { return false };
        let is_any = injected_bugs::is_on(Bug::EndorsedByOtherBlock);
        let votes = slot.prepares.iter().filter(|(_, (voted, _))| *voted == id || is_any).count();
        // A weak quorum would be too few. Clusters of five or eight stay safe with `f + 1` liars,
        // who must not be able to forge a request either.
        let missing = usize::from(injected_bugs::is_on(Bug::EndorsedByTooFew));
        votes >= self.quorum.overlap().saturating_sub(missing)
    }
}
