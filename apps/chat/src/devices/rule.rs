//! The conditions of `lists.rs` by name.
//!
//! The model (`tests/app/devices/model`) compiles that file once more, with a `keeps` of its own
//! that leaves out one condition at a time. The program has no such switch.

/// One condition.
#[derive(Clone, Copy)]
pub(super) enum Rule {
    Follows,
    KeepsKind,
    KeepsEncryptionKey,
    StruckKeysWait,
    ReturnsByVote,
    TwoDevices,
    BothAsked,
    CodeVotes,
    YoungerCounts,
    OlderWins,
    TiesLose,
    LaterVotesCount,
    SevenDays,
    OnlyDevice,
    NinetyDays,
}

/// All of them hold.
pub(super) const fn keeps(_: Rule) -> bool {
    true
}
