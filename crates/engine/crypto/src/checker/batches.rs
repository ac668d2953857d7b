//! Separates a proposal's batches from its header, so that their client signatures can be verified
//! later, or be left to the replicas that endorse the block (C20).

use super::PendingMessage;
use super::gather::{Item, Verification};
use crate::scheme::Check;
use outvote_types::{Data, Digest, Message, Rank, Verified};

/// A proposal's batches, which are well-formed and match its header, but whose client signatures
/// have not been verified.
#[derive(Debug)]
pub struct PendingBatches {
    rank: Rank,
    id: Digest,
    /// The batches as a `Data::Batches` message, with their signatures.
    pending: PendingMessage,
}

impl PendingMessage {
    /// Returns the number of unverified client signatures in a proposal. Returns 0 for any other
    /// message, and for a proposal that is already known to be invalid.
    #[must_use]
    pub fn client_signatures(&self) -> usize {
        let Verification { message, items, bad, rejection, .. } = &*self.0;
        if !matches!(message, Some(Message::Propose(_))) || !bad.is_empty() || rejection.is_some() {
            return 0;
        }
        // The leader's signatures come first.
        items.len() - items.iter().take_while(|item| !matches!(item, Item::Part(_))).count()
    }

    /// Removes a proposal's batches and their signatures, which leaves a proposal whose batches are
    /// not inline. Returns `None` if [`Self::client_signatures`] is 0, or after `take_checks`.
    pub fn split_off_batches(&mut self) -> Option<PendingBatches> {
        let count = self.client_signatures();
        let Verification { message: Some(Message::Propose(propose)), checks, names, items, .. } =
            &mut *self.0
        else {
            return None;
        };
        let first = checks.len().checked_sub(count).filter(|_| count > 0)?;
        let batches = Verification {
            message: Some(Message::Data(Data::Batches(std::mem::take(&mut propose.batches)))),
            checks: checks.split_off(first),
            names: names.split_off(first),
            items: items.split_off(first),
            ..Verification::default()
        };
        // N4, C10: `Checker::prepare` has checked that this vote contains the header's ID, and that
        // the header lists exactly these batches.
        let vote = &propose.prepare.body;
        Some(PendingBatches { rank: vote.rank(), id: vote.id, pending: PendingMessage(Box::new(batches)) })
    }
}

impl PendingBatches {
    /// Returns the slot and the ID of the block whose header lists these batches.
    #[must_use]
    pub const fn block(&self) -> (Rank, Digest) {
        (self.rank, self.id)
    }

    /// Returns the number of signatures that have not been handed out by `take_checks`.
    #[must_use]
    pub fn unchecked(&self) -> usize {
        self.pending.checks().len()
    }

    /// Moves the signatures out, so that they can be verified on another thread.
    #[must_use]
    pub fn take_checks(&mut self) -> Vec<Check> {
        self.pending.take_checks()
    }

    /// Returns the batches as a message for `Checker::finish`.
    #[must_use]
    pub fn into_message(self) -> PendingMessage {
        self.pending
    }

    /// C20: accepts the batches without verifying them. The caller must have seen an endorsement of
    /// [`Self::block`]. The signatures are not cached, so a cache only ever holds signatures that
    /// this process has verified.
    #[must_use]
    pub fn accept_endorsed(self) -> Option<Verified<Message>> {
        self.pending.0.message.map(Verified::assume_verified)
    }
}
