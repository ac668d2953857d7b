//! All fixed limits of the protocol (B1). The configurable ones are in `Tunables`.

/// How many slots above the committed block votes and headers are kept for.
pub(crate) const SLOTS_AHEAD: u64 = 256;
/// How many slots below the committed block votes are kept for. Late votes can still complete
/// certificates or expose liars.
pub(crate) const SLOTS_BEHIND: u64 = 64;
/// The memory budget for uncommitted batches. Beyond it, only headers are kept and their batches
/// are fetched later. Certified blocks and the next blocks to vote for are exempt.
pub(crate) const UNCERTIFIED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The maximum number of committed blocks cached for peers that lag slightly.
pub(crate) const CACHED_BLOCKS_MAX: usize = 64;
/// The maximum total size of the cached committed blocks.
pub(crate) const CACHED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum number of committed block IDs kept in memory.
pub(crate) const COMMITTED_IDS_MAX: usize = 8_192;
/// How many checkpoint intervals a block may be above the stable checkpoint (W = 4C).
pub(crate) const WINDOW_INTERVALS: u64 = 4;
/// The number of past checkpoint intervals whose blocks are retained for lagging replicas.
pub(crate) const RETAINED_INTERVALS: usize = 2;
/// The maximum number of checkpoint votes kept per sender.
pub(crate) const CHECKPOINT_VOTES_PER_PEER: usize = 4;
/// The maximum number of invalid batches whose digests are remembered.
pub(crate) const INVALID_BATCHES_MAX: usize = 256;
/// The maximum number of blocks being fetched at the same time.
pub(crate) const NEEDS_MAX: usize = 64;
/// A block is reported as missing after every source has been asked this many times.
pub(crate) const ROUNDS_UNANSWERED: usize = 3;
/// How many times a fetch's retry interval may double after unsuccessful rounds.
pub(crate) const ROUNDS_SLOWER_MAX: usize = 2;
/// A replica that lags by more than this many slots fetches ranges instead of single blocks.
pub(crate) const RANGE_FROM_SLOTS: u64 = 8;
/// The number of blocks that a peer must deliver per initial view timeout. The fetch moves on from
/// a slower peer.
pub(crate) const RANGE_PACE: u64 = 128;
/// The maximum timeout for a range response, as a multiple of the initial view timeout.
pub(crate) const RANGE_WINDOWS_MAX: u64 = 4;
/// The maximum number of committed blocks to fetch individually when no peer has the whole range.
pub(crate) const ONE_BY_ONE_MAX: u64 = 2_048;
/// The maximum number of fetches served per peer and second. The limit applies separately to single
/// blocks, and to ranges and state.
pub(crate) const FETCHES_PER_SECOND: u32 = 128;
/// The maximum number of outstanding relayed requests per connection, which is also the number of
/// pool places reserved for each peer (S).
pub(crate) const RELAY_PLACES: usize = 64;
/// The number of requests that may always wait for a proposal, and for execution, however low the
/// recent throughput is (P13, E10).
pub(crate) const WAITING_MIN: usize = 1_024;
/// Proposals pause while more than this many committed bytes are waiting for execution (E10). This
/// equals `WAITING_MIN` requests of 64 KiB.
pub(crate) const UNEXECUTED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The maximum number of bytes queued for execution. This leaves room for the eight 4 MiB blocks
/// that may be in flight when the leader pauses.
pub(crate) const QUEUED_BYTES_MAX: usize = 96 * 1024 * 1024;
/// The maximum number of pooled requests per session from this replica's own clients.
pub(crate) const REQUESTS_PER_SESSION: usize = 64;
/// Requests from dropped blocks return to the pool only while their session has fewer than this
/// many pending, which is four times its in-flight limit (E6). A liar's blocks could hold any
/// number, and a session's requests are kept in a single list.
pub(crate) const RETURNED_PER_SESSION: usize = 256;
/// The corresponding limit for all sessions together, equal to eight slots with a full batch each.
/// Each session adds work, and a liar can create any number of sessions.
pub(crate) const RETURNED_MAX: usize = 32_768;
/// The maximum number of sessions whose committed nonces are remembered.
pub(crate) const SESSIONS_REMEMBERED: usize = 16_384;
/// The maximum number of committed nonces remembered per session.
pub(crate) const NONCES_REMEMBERED: usize = 64;
/// The maximum length of the queue of requests that may need relaying to the leader.
pub(crate) const WATCHED_MAX: usize = 65_536;
/// Up to this committee size, VIEWCHANGE is broadcast instead of being sent only to the leader.
pub(crate) const VIEW_CHANGE_TO_ALL: usize = 32;
/// The minimum interval between responses to one peer's STATUS, in microseconds.
pub(crate) const ANSWER_INTERVAL_US: u64 = 50_000;
/// The interval between STATUS messages, in microseconds.
pub(crate) const STATUS_INTERVAL_US: u64 = 1_000_000;
/// The interval between the PACE messages of an idle replica, in microseconds. It must stay below
/// the times after which a peer counts as unresponsive, and an idle network path is closed.
pub(crate) const QUIET_INTERVAL_US: u64 = 4_000_000;
/// The interval between the STATUS messages of a quiet replica, in microseconds.
pub(crate) const QUIET_STATUS_INTERVAL_US: u64 = 300_000_000;
/// The interval between the retransmissions of a stranded replica (T11), in microseconds.
pub(crate) const STRANDED_RESEND_INTERVAL_US: u64 = 60_000_000;
/// A new leader that has been silent for this many microseconds gets a short first timeout.
pub(crate) const SILENT_LEADER_US: u64 = 2_000_000;
/// The first view timeout for a leader that has long been silent, in microseconds.
pub(crate) const SILENT_LEADER_TIMEOUT_US: u64 = 100_000;
/// The tolerated error of the leader's clock in crash-tolerant mode (W7), in microseconds.
pub(crate) const TRUSTED_TIME_US: u64 = 10_000_000;
/// How many times failed views may double that tolerance for a clock that is ahead. The result is
/// about an hour and a half.
pub(crate) const TRUSTED_STEPS_MAX: u32 = 9;
/// Steady commits for this many microseconds reset the view timeout to its initial value.
pub(crate) const STEADY_US: u64 = 2_000_000;
/// The period over which the leader's speed is measured, and its grace period in a new view, in
/// microseconds.
pub(crate) const PERFORMANCE_PERIOD_US: u64 = 1_000_000;
/// The maximum number of vote timing samples per replica and period.
pub(crate) const TURNAROUND_SAMPLES: usize = 64;
/// The maximum number of failed views that widen the timestamp tolerance. 1.1^80 is about 2000.
pub(crate) const TOLERANCE_STEPS_MAX: u32 = 80;
/// N19: how many microseconds a leader with nothing to propose delays its COMMIT. This is about the
/// time that a client takes to send its next request.
pub(crate) const LEADER_SHARES_US: u64 = 2_000;
/// N19: how many microseconds a follower delays its COMMIT to the other follower.
pub(crate) const FOLLOWER_SHARES_US: u64 = 20_000;
/// The maximum number of slots whose votes are retransmitted at once.
pub(crate) const RESENT_SLOTS: usize = 64;
/// D22: how many times the reminder sent on a new connection is repeated.
pub(crate) const REMINDER_REPEATS: u32 = 3;
/// H7: how long a leader may delay a fully signed membership change, in microseconds.
pub(crate) const CHANGE_TIMEOUT_US: u64 = 10_000_000;
/// H16: the maximum number of messages buffered per peer while entering an epoch.
pub(crate) const EARLY_MESSAGES_PER_PEER: usize = 32;
