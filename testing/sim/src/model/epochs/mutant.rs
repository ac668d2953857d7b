//! Deliberate bugs for the model, each of which breaks one rule of membership changes.

/// A mistake that the search must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// H5: approvals are not checked.
    ApprovalsUnchecked,
    /// H8: requests are voted for above a change.
    PayloadAboveChange,
    /// H8: a second change is voted for above the first.
    SecondChange,
    /// H8: a member votes above blocks that it does not hold, and so misses a change.
    VoteAboveUnknown,
    /// H8: nothing may follow an empty block.
    NothingAboveEmpty,
    /// H9: the next epoch begins on the certified block, not on the change.
    EnterAtCertified,
    /// H10: PREPAREs prove a border.
    EnterAfterPrepares,
    /// H10: a proof has one COMMIT less.
    ProofOneShort,
    /// H11: the keys of the epoch before still count.
    OldKeys,
    /// H11: the quorum of the epoch before still counts.
    OldQuorum,
    /// H13: votes leave before the new promise is durable.
    VoteBeforePromise,
    /// H13: a member that has entered votes on in the old epoch.
    VoteInOldEpoch,
    /// H14: a lost disk gets its vote back at a border.
    WipedVotesAgain,
    /// H15: the border is taken for a change of the next epoch.
    BorderCountsAgain,
    /// H16: an old copy votes without asking the others.
    CopyVotesAtOnce,
    /// H21: a member leaves once `w'` have entered.
    LeaveEarly,
}
