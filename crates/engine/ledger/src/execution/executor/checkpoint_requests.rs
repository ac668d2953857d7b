//! Decides whether a replica's request makes a checkpoint due after a block (C25, C26).

use super::{Executed, Executor};
use crate::state::{Backend, BackendError, Key, Row, layout};
use outvote_types::checkpoint::FIRST_CHECKPOINT_REQUEST_NONCE;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Block, Header, encode};

/// C26: returns the second of agreed time in which a block lies. Fixed seconds, unlike a minimum
/// distance, make replicas agree again after they have taken different checkpoints.
const fn second_of(header: &Header) -> u64 {
    header.time.0 / 1_000_000
}

impl Executed {
    /// Returns true if a checkpoint was due in the same second as the block that comes `next`.
    pub(super) fn has_checkpoint_in_second_of(&self, next: &Header) -> bool {
        self.has_recent_checkpoint
            && self.header.as_ref().is_some_and(|last| second_of(&last.body) == second_of(next))
    }

    /// Returns the row that keeps `has_recent_checkpoint` across a restart, if one is needed. The
    /// row names its block, so an outdated one needs no deletion.
    pub(crate) fn recent_checkpoint_row(&self) -> Option<Row> {
        let is_needed = self.has_recent_checkpoint
            && !self.is_checkpoint()
            && !injected_bugs::is_on(Bug::CheckpointSecondForgotten);
        is_needed.then(|| (Key::of(&[layout::RECENT_CHECKPOINT]), Some(encode(&self.sequence).into())))
    }

    /// Restores `has_recent_checkpoint` in a record that was read from `backend`.
    pub(super) fn with_recent_checkpoint(mut self, backend: &dyn Backend) -> Result<Self, BackendError> {
        self.has_recent_checkpoint = self.is_checkpoint()
            || backend
                .get(layout::RECENT_CHECKPOINT)?
                .is_some_and(|row| row[..] == encode(&self.sequence)[..]);
        Ok(self)
    }
}

impl Executor {
    /// Returns true if `block`, which follows the last executed one, has a checkpoint request that
    /// takes effect.
    pub(super) fn grants_checkpoint_request(&self, block: &Block) -> bool {
        let header = &block.header.body;
        if self.executed.has_checkpoint_in_second_of(header)
            && !injected_bugs::is_on(Bug::CheckpointRequestsUnlimited)
        {
            return false;
        }
        let Some(committee) = self.committee_of(header.sequence) else {
            return false;
        };
        block.batches.iter().flat_map(|batch| batch.requests.iter()).any(|request| {
            request.body.nonce >= FIRST_CHECKPOINT_REQUEST_NONCE
                && committee.members.iter().any(|member| member.consensus_key == request.body.session)
        })
    }
}
