//! H36: the blocks that have a certificate, but are not known to be committed.
//!
//! A confirmed write is in the locks of a quorum, even if every replica that saw it commit is lost.
//! A successor therefore continues from the latest lock, as a new leader would.

use super::StoppedReplica;
use crate::recovery::backup::{BackupError, copy_stopped};
use crate::replica_dir::NodeDir;
use outvote_crypto::{Keyring, Verifier, check_certificate};
use outvote_ledger::Application;
use outvote_types::{Block, Certificate, Rank, Sequence};
use std::path::Path;
use std::sync::Arc;

/// A verified certificate, and the blocks that lead to it from a block that was executed.
pub(super) struct Lock {
    certificate: Certificate,
    blocks: Vec<Arc<Block>>,
}

impl StoppedReplica {
    /// Makes `certificate` the latest lock if it is valid, ranks highest, and has all its blocks.
    pub(super) fn try_lock(&mut self, certificate: Certificate) {
        let rank = certificate.rank();
        if !self.is_beyond_lock(rank)
            || !check_certificate(&Verifier::default(), &Keyring::new(self.committee().clone()), &certificate)
        {
            return;
        }
        match self.blocks(self.executed().1, certificate.id) {
            Some(blocks) => self.lock = Some(Lock { certificate, blocks }),
            None => self.incomplete_lock = self.incomplete_lock.max(Some(rank)),
        }
    }

    fn is_beyond_lock(&self, rank: Rank) -> bool {
        rank.sequence > self.executed().0
            && self.lock.as_ref().is_none_or(|lock| lock.certificate.rank() < rank)
    }

    /// Returns the block of the latest lock, if that lock cannot be executed because this replica
    /// lacks that block or an earlier one.
    #[doc(hidden)]
    #[must_use]
    pub fn incomplete_lock(&self) -> Option<Sequence> {
        let rank =
            self.incomplete_lock.filter(|rank| self.is_beyond_lock(*rank) && !self.has_epoch_ended())?;
        Some(rank.sequence)
    }

    /// Returns the latest lock's certificate and its unexecuted blocks, if those blocks continue
    /// the executed history and contain a request.
    #[doc(hidden)]
    #[must_use]
    pub fn locked_blocks(&self) -> Option<(&Certificate, &[Arc<Block>])> {
        let Lock { certificate, blocks } = self.lock.as_ref().filter(|_| !self.has_epoch_ended())?;
        let next = blocks.iter().position(|block| block.header.body.parent == self.executed().1)?;
        let blocks = &blocks[next..];
        blocks.iter().any(|block| !block.batches.is_empty()).then_some((certificate, blocks))
    }

    /// Executes the [locked blocks](Self::locked_blocks) on a copy of this replica in `scratch`,
    /// which the caller deletes afterwards. The replica's own state must not get those blocks,
    /// because its cluster could still come back and commit other ones.
    ///
    /// # Errors
    /// Fails if the copy cannot be written, or if the state database fails.
    #[doc(hidden)]
    pub fn into_locked_copy(
        mut self,
        scratch: &Path,
        application: Box<dyn Application>,
    ) -> Result<Self, BackupError> {
        let blocks = self.locked_blocks().map(|(_, blocks)| blocks.to_vec()).unwrap_or_default();
        self.state()?;
        let home = self.identity.home.clone();
        let folders = self.folders.clone();
        drop(self);
        copy_stopped(&home, scratch)?;
        let mut copy = Self::open_any(&NodeDir::new(scratch), application)?;
        copy.folders.extend(folders);
        for block in blocks {
            if !copy.has_epoch_ended() {
                copy.execute(Arc::unwrap_or_clone(block))?;
            }
        }
        Ok(copy)
    }
}
