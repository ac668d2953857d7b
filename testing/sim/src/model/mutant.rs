//! Deliberate protocol bugs that must each cause a fork in the model. If a bug causes no fork, the
//! model itself is wrong.

/// One rule broken on purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// Certificates are ranked by sequence first (against Q5).
    RankBySequence,
    /// A block counts as committed with a quorum of PREPAREs (against N14).
    CommitAfterPrepare,
    /// The lock does not survive a restart (against D1, D21).
    LockLostAtRestart,
    /// A restarted replica goes on voting in its view as if it had prepared nothing (against D7).
    VotesAgainAfterRestart,
    /// A NEWVIEW needs one VIEWCHANGE fewer than a quorum (against Q4).
    TooFewHeads,
    /// A quorum has one vote too few (against Q1).
    TooFewVotes,
    /// Votes for one place count together, whatever their views (against Q4).
    VotesOfAllViews,
    /// A NEWVIEW is accepted after a restart in its view (against D9, V21).
    NewViewAfterRestart,
    /// A NEWVIEW is accepted after a fast-forward (against V21).
    NewViewAfterFastForward,
    /// PREPAREs are sent beyond the durable lease (against D3).
    PrepareBeyondLease,
    /// The lease does not survive a restart (against D3, D7).
    LeaseForgotten,
    /// In one round: a leader opens its view again after a restart (against D7).
    LeadsAgainAfterRestart,
    /// COMMIT is sent for a block of an earlier view (against N10).
    CommitsToOldBlocks,
}

impl Mutant {
    /// The mutants that cause a fork in Byzantine mode.
    pub const ALL: [Self; 11] = [
        Self::RankBySequence,
        Self::CommitAfterPrepare,
        Self::LockLostAtRestart,
        Self::VotesAgainAfterRestart,
        Self::TooFewHeads,
        Self::TooFewVotes,
        Self::VotesOfAllViews,
        Self::NewViewAfterRestart,
        Self::NewViewAfterFastForward,
        Self::PrepareBeyondLease,
        Self::LeaseForgotten,
    ];

    /// The mutants that cause a fork in crash-tolerant mode.
    pub const ONE_ROUND: [Self; 6] = [
        Self::TooFewVotes,
        Self::LockLostAtRestart,
        Self::TooFewHeads,
        Self::VotesOfAllViews,
        Self::LeadsAgainAfterRestart,
        Self::CommitsToOldBlocks,
    ];

    /// The smallest number of views, and of blocks per view, in which the bug causes a fork.
    #[must_use]
    pub const fn size(self) -> (u8, u8) {
        match self {
            // A replica jumps to a certified block and votes a second time for a child of it: three
            // blocks in one view.
            Self::PrepareBeyondLease | Self::LeaseForgotten => (1, 3),
            Self::NewViewAfterFastForward => (2, 2),
            _ => (3, 2),
        }
    }
}
