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
    // Bugs in encoding, signatures, quorums and evidence (`crates/engine/types`).
    QuorumOffByOne: "Q1", "A quorum is one vote short";
    RankBySequence: "Q5", "Certificates rank by sequence first";
    // Bugs in the verification of peer messages (`crates/engine/crypto`).
    VerifySaysYes: "M6", "Every signature is accepted";
    // Bugs in the consensus rules (`crates/engine/protocol`).
    CommitAfterPrepare: "N14", "A quorum of PREPAREs commits a block";
    SlowsDownUnasked: "T9", "An idle leader stops its heartbeats although a peer has not offered that";
    BusyLeaderSuspected: "P10", "A productive leader is suspected after one second of late proposals";
    OwnPauseIgnored: "V23", "A replica blames the leader for its own pause";
    EveryPauseExcused: "V23", "Each further pause postpones an overdue suspicion again";
    BlockedLeaderTimed: "V24", "A request's deadline runs while the leader may not propose";
    BlockedCensorExcused: "V24", "A full pipeline excuses a leader that keeps skipping a request";
    IdleLimitFixed: "V24", "The time for proposing any request does not allow for slow commits";
    StaleSuspectsCount: "V25", "A SUSPECT counts for four view timeouts";
    JoinsBeforeCommit: "V25", "A replica joins a suspicion without allowing for slow commits";
    LeaderGivesUpAlone: "V26", "A leader ends its view as soon as a commit is late for it alone";
    DebtsLostAtRestart: "P18", "A restart forgives all debts";
    OverdraftsForgiven: "P19", "Nobody pays for what exceeds a client's budget";
    OrderedQueriesFree: "R14", "A leader does not pay for the ordered queries that it proposes";
    LeaderPaysInFull: "P20", "A leader pays in full for the junk that its peers forward";
    ForwardersUnlimited: "P21", "A leader orders forwarded requests whatever their sender owes";
    ForwardedCostNotReserved: "P21", "A leader counts forwarded requests only once they are executed";
    DroppedBlocksFree: "P21", "Nobody pays for the requests that a leader takes from dropped blocks";
    FollowerIgnoresOwnBudget: "P22", "A follower forwards and times more than the leader has to accept";
    UntimedReservationKept: "P22", "A request that is no longer timed keeps others from being forwarded";
    ChargesNotAwaited: "P23", "A replica prepares any number of blocks that are not charged yet";
    LeadersUnlimited: "V27", "A leader stays in office whatever it owes";
    OverdrawnLeaderPrepared: "V27", "An overdrawn leader's blocks are prepared until its view ends";
    ReserveUsedForRequests: "D30", "The last disk space is used for clients' requests";
    PeersStayQuiet: "T10", "A quiet replica ignores a peer's wish for the normal pace";
    LockLostAtRestart: "D21", "The lock is forgotten at a restart";
    LeaseLostAtRestart: "D7", "The lease is forgotten at a restart";
    PrepareBeyondLease: "D3", "PREPAREs are sent without a lease";
    SaltDropped: "M19", "A replica forgets a request's salt when it decodes the request";
    SendBeforeDurable: "D1", "Messages are sent before their writes are durable";
    VotesAgainAfterRestart: "D7", "A restarted replica resumes voting instead of abstaining";
    NewViewAfterRestart: "V21", "A NEWVIEW is accepted after a restart in the same view";
    LockLoweredByTransfer: "C7", "A state transfer lowers the lock to the fetched checkpoint";
    UnprovenLockKept: "D23", "A lock without its certificate is not replaced by the last committed block";
    ViewChangeSentOnce: "T6", "VIEWCHANGE is never retransmitted";
    VotesSentOnce: "T6", "Votes and proposals are never retransmitted";
    ParentUnchecked: "N6", "A header need not extend the previously prepared block";
    EndorsedByTooFew: "C20", "The PREPAREs of f replicas replace the verification of a block's requests";
    EndorsedByOtherBlock: "C20", "PREPAREs for another block in the slot count towards an endorsement";
    TimestampUnchecked: "W2", "Header timestamps are not checked";
    NeverSuspects: "V1", "A replica never sends SUSPECT";
    RequestsForgotten: "P7", "Requests of a dropped block do not return to the pool, and are not relayed";
    RollbackUnnoticed: "D18", "A replica ignores its own signed messages that its disk has no record of";
    CacheUnbounded: "B1", "Committed blocks are never freed from memory";
    LeaseOffByOne: "D3", "A lease covers one more slot than was persisted";
    AncestorsNotCommitted: "N14", "A commit certificate does not commit its block's ancestors";
    CommitBeforeLock: "D1", "COMMIT is sent before its lock is durable";
    ViewChangeBeforeLock: "D2", "VIEWCHANGE is sent before its view and lock are durable";
    LockGoesDown: "Q7", "Any certificate replaces the lock, even one with a lower rank";
    ViewNotPromised: "V13", "A view is entered without persisting it";
    OldBlocksVotedFor: "N10", "COMMIT is sent for a certified block of an earlier view";
    SitsOutTooShort: "D9", "A certified block below the lease ends the abstention";
    ProposesOwnClock: "N3", "A leader whose clock stepped back proposes timestamps before the parent's";
    OpenSlotTolerated: "V3", "A slot that never gets its certificate does not time out";
    RelaysToLastLeader: "P1", "Requests are relayed to the previous view's leader";
    // Bugs in membership changes (`crates/engine/types`, `crates/engine/crypto` and
    // `crates/engine/protocol`).
    EndsOnPrepares: "H10", "A quorum of PREPAREs for a change ends the epoch";
    ProofOneCommitShort: "H10", "An epoch change proof is accepted with one COMMIT too few";
    CommitsAboveFinalBlock: "H9", "Blocks after the epoch's final block are executed";
    AnythingAboveChange: "H8", "Requests and a second change are allowed after a membership change";
    ChangeBelowUnseen: "H8", "A new view checks only its highest block for a membership change";
    NothingAboveEmptyBlock: "H8", "No block may extend an empty block that follows a membership change";
    FinalBlockClosesNextEpoch: "H8", "The epoch's final block counts as a change in the next epoch";
    EntersAtCertifiedBlock: "H9", "The next epoch starts from the certified block instead of the epoch's final block";
    FinalBlockRanksAsGenesis: "H15", "A lock on the epoch's final block has rank (0, 0)";
    OldKeysCount: "H11", "All epochs share one signing domain";
    OldQuorumCounts: "H11", "The next committee keeps the previous committee's mode and quorum";
    ChangeUnchecked: "H5", "In crash-tolerant mode, the leader's membership change is not verified";
    EntersBeforeState: "H13", "An epoch is entered before the previous epoch's final state is durable";
    VotesBeforeFirstLease: "H13", "Votes in a new epoch are sent before its voting state is persisted";
    OldLogStaysOpen: "H13", "A replica can keep voting with the previous epoch's log";
    NewEpochHealsLostDisk: "H14", "A new log gets a voting state even if the old log lost its own";
    EntersUnreminded: "H16", "A replica that enters an epoch votes at once";
    FinalRootUnchecked: "H41", "A final block is prepared whichever state root it names";
    // Bugs in holding messages back until state is durable, and in message intake
    // (`crates/engine/replica`).
    GateOffByOne: "D1", "A message is released one write too early";
    // Bugs in execution and state transfer (`crates/engine/ledger`).
    DuplicateExecuted: "E4", "A request is executed every time it is ordered";
    HeldOutOfOrder: "E3", "A request that is ordered before its predecessor is executed at once";
    BucketUnchecked: "C6", "Buckets of a fetched state are not verified";
    CheckpointBytesForgotten: "C1", "The byte count since the last checkpoint is reset at a restart";
    StuckTransferKept: "C11", "A state transfer that no peer can complete is never abandoned";
    SilentPeerAwaitedAgain: "C11", "A state transfer waits for a silent peer again whenever it starts over";
    SilenceForgiven: "C11", "A peer that has fallen silent is given three more timeouts when a state transfer starts over";
    AmbiguousGoneForgotten: "C10", "A request for a state is not repeated after a response that may have refused it";
    SnapshotDiesWithProcess: "C6", "A restart does not roll back to the last stable checkpoint, so its snapshot is lost";
    HeldNotReleased: "E3", "A request that waited for its predecessor is never executed";
    OnlyLeaderTicks: "E15", "Only the leader submits a tick when a timer is due";
    GracePeriodSkipped: "E17", "A quorum switches the rules without waiting for the other replicas";
    SavedWithoutSavepoint: "E18", "Saving the state overwrites the checkpoint at which a restart should begin";
    EarlyCheckpointSkipped: "C27", "A replica that starts between checkpoints waits for clients to cause the next";
    OtherLogicExecutes: "E23", "A program executes blocks that belong to another logic";
    SavepointOfOtherLogicRestored: "E23", "A new program discards the saved state that it cannot compute again";
    SwitchWithoutQuorum: "E24", "One declaration switches the logic";
    DeclarationOnlyToLeader: "E24", "Only the declaring replica notices that the leader skips a declaration";
    WaitingReplicaOrdersRequests: "E25", "A replica without the active logic votes for clients' requests";
    CheckpointNotEndorsed: "E26", "A replica that has skipped blocks votes for no checkpoint";
    StopsWithPendingBlocks: "E27", "A clean stop does not wait for the blocks that the replica has voted for";
    OrdersBeforeAdoption: "E28", "A cluster without a named logic orders commands while its programs differ";
    ForgetsWithoutCheckpoint: "C22", "Old blocks are discarded although no stable checkpoint covers them";
    ForgetsWithoutSavepoint: "C22", "A replica that has forgotten blocks cannot serve its checkpoint after a restart";
    CheckpointRequestsUnlimited: "C26", "Every checkpoint request causes a checkpoint";
    CheckpointSecondForgotten: "C26", "A restart forgets that the current second has a checkpoint";
    CheckpointRequestedOnce: "C27", "A replica waits for good if its requested checkpoint gets too few votes";
    IdleClusterNeverForgets: "C23", "Forgetting waits for clients to cause the next checkpoint";
    SessionsNotFlushed: "E8", "A flush omits the sessions, so requests run twice after a restart";
    OldValueStaysInSum: "E11", "The state digest still includes overwritten values";
    ExecutedMarkForgotten: "E11", "A flush omits the last executed block, so blocks run again";
    SnapshotBeforeFlush: "D5", "A checkpoint's snapshot is taken before the state is flushed";
    CheckpointBeforeLog: "D5", "A checkpoint is voted for before its commit certificate is durable";
    CheckpointToldEarly: "D5", "A checkpoint is voted for while the database is still writing it";
    BytesSinceCheckpointKept: "C1", "The byte count is not reset at a checkpoint";
    LateCheckpointReplacesServed: "C13", "A stable checkpoint without a snapshot replaces the one that is served";
    OlderStateRefused: "C14", "A lagging replica accepts no state below the latest stable checkpoint";
    SavepointPassesStable: "C15", "The savepoint moves to a checkpoint that is not stable";
    FirstSnapshotsDiscarded: "C16", "Snapshots are discarded before an epoch has a stable checkpoint";
    GossipedCheckpointIgnored: "C17", "A checkpoint whose certificate came only by gossip is not served";
    ChangeForgetsCheckpoint: "C17", "A gossiped checkpoint is no longer served after the next change";
    FinalStateWithheld: "C18", "The state after an epoch's final block is served only once it is stable";
    FinalStateFromOneMember: "C18", "One member's signature is enough for the state after a final block";
    OnlineMemberRejoins: "H34", "A request to rejoin is approved although the old replica is online";
    AnybodyRequestsRejoining: "H34", "A replacement is approved although the leaving member has not asked for it";
    EarlyRequestsDropped: "P13", "An early request that finds no room among the held ones is forgotten";
    // Bugs in the client's logic (`crates/client/session`).
    OneWordIsEnough: "R2", "A client accepts a result from a single replica";
    RetriesUnderNewNonce: "R3", "A rejected request's nonce is reused although it was consumed";
    LowestLockIsLatest: "R10", "A query for the latest state uses the replica that is furthest behind";
    MostHandoversWin: "H30", "A new client follows the chain with the most handovers, whoever signed them";
    // Bugs in the coordination of membership changes (`crates/engine/membership`).
    StrangerApprovalCounts: "H2", "An approval from a non-member counts";
    ApprovalOfOtherChangeCounts: "H2", "An approval that was verified for another change counts";
    ConsentsBeforeFlush: "H3", "A new machine consents before its copy is on disk";
    ConsentsUnreached: "H3", "A new machine consents although no quorum has reached it";
    UnreachableCountsAsReady: "H6", "A new machine that no longer answers counts as ready";
    ChangeIgnoresDiscardedBlocks: "H6", "A change is submitted although the next committee needs discarded blocks";
    ChangeForgetsEarlierGaps: "H6", "A member forgets which blocks it lacked when it started";
    LaggardCountsItself: "H6", "A member that is still fetching a state counts itself for the next quorum";
    ChangeWithoutCertifiedState: "H42", "A change is proposed in version 1, so that its block certifies no state";
    RemovalEscaped: "H43", "A member that rejoins cancels the approvals of its removal";
    // Bugs in handling the work that peers cause a replica (`crates/server/node`).
    LongJobsUndivided: "B3", "A frame with thousands of signatures is verified in one job, which delays all others";
    // Bugs in thread synchronisation (`crates/server/node` and `crates/server/transport`).
    EndHeardByOne: "row F-P12", "Shutdown wakes only one of the waiting threads";
    WokenTooEarly: "row F-P12", "A thread is woken before its job is queued";
    WokenForGood: "row F-P12", "A woken thread that finds no job exits as if shutting down";
    CommitNotAwaited: "row F-P12", "Closing the database does not wait for the commit in progress";
    PausedUnseen: "row F-P12", "A stream pauses although its queue was already drained";
    MarkClearedEarly: "row F-P12", "A stream's pause flag is cleared before its queue is short enough";
    WakeNotPassedOn: "row F-P12", "Taking only some of the frames does not wake a reader for the rest";
    FrameAnnouncedEarly: "row F-P12", "A frame is signalled before it is queued";
}
