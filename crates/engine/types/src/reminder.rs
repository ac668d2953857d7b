//! REMINDER: shows a replica its own earlier signed statements, so that it can detect that it has
//! lost data.

use crate::id::ReplicaId;
use crate::signing::Signed;
use crate::view_change::ViewChangeHead;
use crate::vote::{Phase, Vote};
use borsh::{BorshDeserialize, BorshSerialize};

/// The highest binding statements of one replica that the sender has verified. The reminder itself
/// is unsigned, because each statement has its own signature. Only the replica that signed them can
/// tell whether they reveal data loss.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Reminder {
    /// The replica's highest-ranked PREPARE vote.
    pub prepare: Option<Signed<Vote>>,
    /// The replica's highest-ranked COMMIT vote.
    pub commit: Option<Signed<Vote>>,
    /// The replica's VIEWCHANGE head with the highest view.
    pub head: Option<Signed<ViewChangeHead>>,
}

impl Reminder {
    /// Returns the replica that signed the statements. Returns `None` if there are no statements,
    /// if they have different signers, or if a vote is in the field for the wrong phase.
    #[must_use]
    pub fn signer(&self) -> Option<ReplicaId> {
        let votes = [(Phase::Prepare, &self.prepare), (Phase::Commit, &self.commit)];
        if votes.iter().any(|(phase, vote)| vote.as_ref().is_some_and(|vote| vote.body.phase != *phase)) {
            return None;
        }
        let votes = votes.into_iter().filter_map(|(_, vote)| vote.as_ref().map(|vote| vote.body.replica));
        let mut signers = votes.chain(self.head.as_ref().map(|head| head.body.replica));
        let first = signers.next()?;
        signers.all(|signer| signer == first).then_some(first)
    }
}
