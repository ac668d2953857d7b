//! H36: passes committed blocks from one stopped replica to another that has fewer.

use super::StoppedReplica;
use crate::process::NodeError;
use outvote_crypto::{Keyring, Verifier, check_certificate};
use outvote_types::{Block, Certificate, Phase, Sequence};
use std::sync::Arc;

/// The size from which a page takes no further block.
const PAGE_BYTES: u64 = 512 << 10;

impl StoppedReplica {
    /// Returns up to `count` consecutive blocks from `first` on, and the COMMIT certificate of the
    /// last one if it has its own. The list is empty if the archive lacks the block `first`.
    ///
    /// # Errors
    /// Fails if the state database fails.
    #[doc(hidden)]
    pub fn page_from(
        &self,
        first: Sequence,
        count: usize,
    ) -> Result<(Vec<Block>, Option<Certificate>), NodeError> {
        let archive = self.ledger.archive();
        let mut blocks = Vec::new();
        let mut bytes = 0;
        for sequence in (first.0..=self.executed().0.0).take(count) {
            let Some(archived) = archive.block(Sequence(sequence))? else { break };
            bytes += archived.block().header.body.block_bytes();
            if bytes > PAGE_BYTES && !blocks.is_empty() {
                break;
            }
            blocks.push(archived.block().clone());
        }
        let Some(last) = blocks.last().map(|block| block.header.body.sequence) else {
            return Ok((blocks, None));
        };
        Ok((blocks, archive.certificate(last)?.or_else(|| self.found.commits.get(&last).cloned())))
    }

    /// H9: no block after the final one of an epoch is executed, even if it has a certificate.
    pub(super) fn has_epoch_ended(&self) -> bool {
        let header = self.ledger.executor().executed_header();
        header.is_some_and(|last| last.body.is_change() && last.body.epoch == self.committee().epoch())
    }

    /// Executes the blocks that lead from the last executed one to the one that `commit` names.
    /// Does nothing unless a quorum of this replica's committee has signed `commit`, and `blocks`
    /// has all of those blocks. A prepare certificate only makes them the
    /// [locked blocks](Self::locked_blocks).
    ///
    /// # Errors
    /// Fails if the state database fails.
    #[doc(hidden)]
    pub fn extend(&mut self, blocks: Vec<Block>, commit: Certificate) -> Result<(), NodeError> {
        let keyring = Keyring::new(self.committee().clone());
        if self.has_epoch_ended() || !check_certificate(&Verifier::default(), &keyring, &commit) {
            return Ok(());
        }
        let sound = blocks.into_iter().filter(Block::is_consistent);
        self.found.blocks = sound.map(|block| (block.header.body.id(), Arc::new(block))).collect();
        if commit.phase != Phase::Commit {
            self.try_lock(commit);
            return Ok(());
        }
        let Some(path) = self.blocks(self.executed().1, commit.id) else { return Ok(()) };
        let final_block = path.iter().map(|block| &block.header.body).find(|header| header.is_change());
        let goal = final_block.map_or(commit.id, |header| header.id());
        self.found.commits = [(commit.sequence, commit)].into();
        self.execute_up_to(goal).map(drop)
    }
}
