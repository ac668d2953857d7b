//! The list of injected bugs. Each entry gives the rule that the bug breaks and describes its
//! effect. The rule is either from `docs/reference/protocol-rules.md` or a row of the fault
//! catalogue.

macro_rules! bugs {
    ($($name:ident: $rule:literal, $what:literal;)*) => {
        /// An injected bug.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u16)]
        pub enum Bug {
            $(#[doc = concat!($what, " (", $rule, ").")] $name,)*
        }

        impl Bug {
            /// All injected bugs.
            pub const ALL: &[Self] = &[$(Self::$name,)*];
        }
    };
}

bugs! {
    // Bugs in encoding, signatures, quorums and evidence (`crates/types`).
    QuorumOffByOne: "Q1", "A quorum is one vote short";
    RankBySequence: "Q5", "Certificates rank by sequence first";
    // Bugs in the verification of peer messages (`crates/crypto`).
    VerifySaysYes: "M6", "Every signature is good";
    // Bugs in the consensus rules (`crates/protocol`).
    CommitAfterPrepare: "N14", "A quorum of PREPAREs commits";
    LockLostAtRestart: "D21", "The lock is forgotten at a restart";
    LeaseLostAtRestart: "D7", "The lease is forgotten at a restart";
    PrepareBeyondLease: "D3", "PREPAREs leave without a lease";
    SendBeforeDurable: "D1", "Nothing waits for the disk";
    VotesAgainAfterRestart: "D7", "A restarted replica goes on voting where it was";
    NewViewAfterRestart: "V21", "A NEWVIEW counts after a restart in its view";
    LockLoweredByTransfer: "C7", "A state transfer sets the lock to what it brought";
    ViewChangeSentOnce: "T6", "VIEWCHANGE is sent once and never again";
    VotesSentOnce: "T6", "Votes and proposals are never sent again";
    ParentUnchecked: "N6", "A header need not extend what was prepared before";
    TimestampUnchecked: "W2", "Any header's time is timely";
    NeverSuspects: "V1", "A replica that suspects never says so";
    RequestsForgotten: "P7", "Requests of a dropped block do not return to the pool, and are not relayed";
    RollbackUnnoticed: "D18", "A replica takes no notice of its own words that its disk knows nothing of";
    CacheUnbounded: "B1", "Committed blocks stay in memory for ever";
    LeaseOffByOne: "D3", "A lease covers one slot more than was written";
    AncestorsNotCommitted: "N14", "A commit certificate commits its block alone";
    CommitBeforeLock: "D1", "COMMIT leaves before the lock that it rests on is durable";
    ViewChangeBeforeLock: "D2", "VIEWCHANGE leaves before the view and the lock that it names are durable";
    LockGoesDown: "Q7", "Any certificate replaces the lock, also one that ranks lower";
    ViewNotPromised: "V13", "A view is entered without a promise";
    OldBlocksVotedFor: "N10", "COMMIT is sent for a certified block of an earlier view";
    SitsOutTooShort: "D9", "A certified block below the lease ends the sitting out";
    ProposesOwnClock: "N3", "A leader whose clock stepped back proposes times before the parent's";
    OpenSlotTolerated: "V3", "A slot that never gets its certificate is waited for";
    RelaysToLastLeader: "P1", "Relays go to the leader of the view before";
    // Bugs in membership changes (`crates/types`, `crates/crypto` and `crates/protocol`).
    EndsOnPrepares: "H10", "A quorum of PREPAREs for a change ends the epoch";
    ProofOneCommitShort: "H10", "A border proof needs one COMMIT less";
    CommitsAboveBorder: "H9", "Blocks above the border are executed";
    AnythingAboveChange: "H8", "Payload and a second change may stand above a change";
    ChangeBelowUnseen: "H8", "Of the blocks that a view begins on, only the highest is looked at for a change";
    NothingAboveEmptyBlock: "H8", "Nothing may stand on an empty block above a change";
    BorderClosesNextEpoch: "H8", "The border counts as a change of the next epoch";
    EntersAtCertifiedBlock: "H9", "The next epoch begins on the certified block, and not on the border";
    BorderRanksAsGenesis: "H15", "A lock on the border ranks (0, 0)";
    OldKeysCount: "H11", "All epochs sign in one domain";
    OldQuorumCounts: "H11", "The next committee keeps the mode, and so the quorum, of the one before";
    ChangeUnchecked: "H5", "Where members trust each other, a leader is believed its change";
    EntersBeforeState: "H13", "An epoch is entered before the state behind its border is durable";
    VotesBeforeFirstLease: "H13", "Votes of a new epoch leave before its log has promised them";
    OldLogStaysOpen: "H13", "The log of the old epoch may go on voting";
    BorderHealsLostDisk: "H14", "A new log gets a promise whatever became of the old one";
    EntersUnreminded: "H16", "A replica that enters an epoch votes at once";
    // Bugs in holding messages back until state is durable, and in message intake
    // (`crates/replica`).
    GateOffByOne: "D1", "A message leaves one write too early";
    // Bugs in execution and state transfer (`crates/ledger`).
    DuplicateExecuted: "E4", "A request runs as often as it is ordered";
    HeldOutOfOrder: "E3", "A request that comes early runs at once";
    BucketUnchecked: "C6", "A bucket of a fetched state is taken as it comes";
    CheckpointBytesForgotten: "C1", "The count of bytes since the last checkpoint begins anew at a restart";
    StuckTransferKept: "C11", "A state transfer that nobody can finish is waited for";
    SnapshotDiesWithProcess: "C6", "A restart does not go back to the last stable checkpoint, so nobody has its snapshot any more";
    HeldNotReleased: "E3", "A request that waited for an earlier one waits for ever";
    SessionsNotFlushed: "E8", "A flush leaves the sessions out: after a restart requests run twice";
    OldValueStaysInSum: "E11", "The digest of the state still counts what was overwritten";
    ExecutedMarkForgotten: "E11", "A flush does not say how far execution has come: blocks run again";
    SnapshotBeforeFlush: "D5", "A checkpoint's snapshot is taken before the state is flushed";
    CheckpointToldEarly: "D5", "A checkpoint is voted for while the database is still writing it";
    BytesSinceCheckpointKept: "C1", "The count of bytes since a checkpoint goes on after it";
    // Bugs in the client's logic (`crates/session`).
    OneWordIsEnough: "R2", "A client takes one replica's word for an answer";
    RetriesUnderNewNonce: "R3", "A refused request's nonce is used again although it was used up";
    LowestLockIsLatest: "R10", "A question for the latest goes by the replica that is furthest behind";
    // Bugs in handling the work that peers cause a replica (`crates/node`).
    LongJobsUndivided: "B3", "A frame with thousands of signatures is judged in one go, and all others wait";
    // Bugs in thread synchronisation (`crates/node` and `crates/transport`).
    EndHeardByOne: "row F-P12", "The end is told to one of the threads that wait for it";
    WokenTooEarly: "row F-P12", "A thread is woken for a job before the job is there";
    WokenForGood: "row F-P12", "A thread that is woken and finds the job gone takes that for the end";
    CommitNotAwaited: "row F-P12", "Whoever lets the database go does not wait for the commit under way";
    PausedUnseen: "row F-P12", "A stream pauses although its queue was emptied before anybody could see that";
    MarkClearedEarly: "row F-P12", "A stream's mark is gone before its queue is short enough";
    WakeNotPassedOn: "row F-P12", "Whoever takes a part of the frames wakes nobody for the rest";
    FrameAnnouncedEarly: "row F-P12", "A frame is announced before it is there";
}
