//! Every bound of ring 1 that is not a tunable, in one place (B1).

/// How far above the committed block votes and headers are kept, in slots.
pub(crate) const SLOTS_AHEAD: u64 = 256;
/// How far below it votes are kept: late votes complete certificates and show liars.
pub(crate) const SLOTS_BEHIND: u64 = 64;
/// Bytes of batches above the committed block at most. Beyond it headers are kept alone, but for
/// certified blocks and those that may be voted for next; their batches are fetched again.
pub(crate) const UNCERTIFIED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Committed blocks kept in memory for peers that lag a little at most.
pub(crate) const CACHED_BLOCKS_MAX: usize = 64;
/// Their bytes at most.
pub(crate) const CACHED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Identities of committed blocks kept in memory at most.
pub(crate) const COMMITTED_IDS_MAX: usize = 8_192;
/// The window above the stable checkpoint, in checkpoint intervals (W = 4C).
pub(crate) const WINDOW_INTERVALS: u64 = 4;
/// Checkpoint intervals whose blocks stay for laggards.
pub(crate) const RETAINED_INTERVALS: usize = 2;
/// Checkpoint votes kept per sender at most.
pub(crate) const CHECKPOINT_VOTES_PER_PEER: usize = 4;
/// Digests of batches that were found invalid, kept at most.
pub(crate) const INVALID_BATCHES_MAX: usize = 256;
/// Blocks that are being obtained at the same time at most.
pub(crate) const NEEDS_MAX: usize = 64;
/// After so many rounds of all who are said to hold a block, it is reported as missing.
pub(crate) const ROUNDS_UNANSWERED: usize = 3;
/// After each round in vain a missing piece is waited for twice as long, up to so many times.
pub(crate) const ROUNDS_SLOWER_MAX: usize = 2;
/// From this distance on a laggard asks for ranges of committed blocks instead of single ones.
pub(crate) const RANGE_FROM_SLOTS: u64 = 8;
/// Committed blocks that a peer must send per base window to be asked for the next ones, too;
/// otherwise it is another one's turn.
pub(crate) const RANGE_PACE: u64 = 128;
/// Base windows that a peer may take for a range at most, where answers have come too late.
pub(crate) const RANGE_WINDOWS_MAX: u64 = 4;
/// Committed blocks that no peer has in a row are gathered one by one up to this distance.
pub(crate) const ONE_BY_ONE_MAX: u64 = 2_048;
/// Fetches of one peer that are answered per second at most, of single pieces and of ranges and
/// states each.
pub(crate) const FETCHES_PER_SECOND: u32 = 128;
/// Relays outstanding per link, and places reserved per peer (S).
pub(crate) const RELAY_PLACES: usize = 64;
/// So many requests may wait for a proposal, and for execution, however little was executed lately
/// (P5, E10).
pub(crate) const WAITING_MIN: usize = 1_024;
/// So many operations may wait, for a proposal and for execution: about a second of work where one
/// takes some microseconds. Only requests with several are refused for it (P5).
pub(crate) const OPERATIONS_WAITING_MAX: usize = 131_072;
/// A request counts there with so many times its operations: the longest leave a quarter of the
/// room to others.
pub(crate) const OPERATIONS_WEIGHT: usize = 32;
/// While more bytes of committed blocks wait for execution, nothing is proposed (E10):
/// `WAITING_MIN` requests of 64 KiB have as many.
pub(crate) const UNEXECUTED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// With so many nothing more is handed to execution: the slots in flight when the leader pauses
/// still fit, eight of 4 MiB.
pub(crate) const HANDED_BYTES_MAX: usize = 96 * 1024 * 1024;
/// Own requests of one session in the pool at most.
pub(crate) const REQUESTS_PER_SESSION: usize = 64;
/// Requests of one session that may wait for dropped blocks' requests to join them: four times as
/// many as it can have under way (E6). A liar's blocks may hold any number, and what waits of a
/// session is kept in one line.
pub(crate) const RETURNED_PER_SESSION: usize = 256;
/// The same of all sessions together: as many as eight slots hold, with a full batch in each. What
/// waits of one session is seen to for itself, and a liar can make up any number of sessions.
pub(crate) const RETURNED_MAX: usize = 32_768;
/// Sessions whose ordered nonces are remembered at most.
pub(crate) const SESSIONS_REMEMBERED: usize = 16_384;
/// Ordered nonces remembered per session.
pub(crate) const NONCES_REMEMBERED: usize = 64;
/// Sessions of which a refused request is remembered at most.
pub(crate) const REFUSALS_MAX: usize = 16_384;
/// For how long it is: a client that is told "busy" comes back within three seconds (R4).
pub(crate) const REFUSAL_LASTS_US: u64 = 3_500_000;
/// A long request that has been refused for so long is weighed no more (P5).
pub(crate) const REFUSAL_COUNTS_US: u64 = 1_000_000;
/// Entries of the queue of requests that are watched for a relay at most.
pub(crate) const WATCHED_MAX: usize = 65_536;
/// Up to this committee size a VIEWCHANGE goes to all.
pub(crate) const VIEW_CHANGE_TO_ALL: usize = 32;
/// How often a peer's STATUS is answered at most, microseconds.
pub(crate) const ANSWER_INTERVAL_US: u64 = 50_000;
/// STATUS is sent this often, microseconds.
pub(crate) const STATUS_INTERVAL_US: u64 = 1_000_000;
/// A leader that was silent for this long gets a short first window, microseconds.
pub(crate) const SILENT_LEADER_US: u64 = 2_000_000;
/// That window, microseconds.
pub(crate) const SILENT_LEADER_WINDOW_US: u64 = 100_000;
/// How far off the clock of a leader may be that is trusted (W7), microseconds, ...
pub(crate) const TRUSTED_TIME_US: u64 = 10_000_000;
/// ... and how often that doubles for one that is fast, while views fail: up to an hour and a half.
pub(crate) const TRUSTED_STEPS_MAX: u32 = 9;
/// Steady commits for this long bring the window back to its base, microseconds.
pub(crate) const STEADY_US: u64 = 2_000_000;
/// The time over which the performance rule counts rounds, and its grace in a new view,
/// microseconds.
pub(crate) const PERFORMANCE_PERIOD_US: u64 = 1_000_000;
/// Samples of PREPARE turnaround kept per replica and period at most.
pub(crate) const TURNAROUND_SAMPLES: usize = 64;
/// Failed views that still widen the tolerance of time; 1.1^80 is about 2000.
pub(crate) const TOLERANCE_STEPS_MAX: u32 = 80;
/// N19: how long after its COMMIT a leader tells followers of it, if it has nothing to propose,
/// microseconds: about as long as a client takes to ask for more.
pub(crate) const LEADER_SHARES_US: u64 = 2_000;
/// N19: how long after its COMMIT a follower tells other followers of it, microseconds.
pub(crate) const FOLLOWER_SHARES_US: u64 = 20_000;
/// Slots whose own votes are sent again at a time at most.
pub(crate) const RESENT_SLOTS: usize = 64;
/// D22: how often a peer is shown again what it was shown when its link came up.
pub(crate) const REMINDER_REPEATS: u32 = 3;
/// H7: for how long a leader may keep a complete change waiting, microseconds.
pub(crate) const CHANGE_PATIENCE_US: u64 = 10_000_000;
/// H16: messages of one peer that wait at a replica which is still entering its epoch.
pub(crate) const EARLY_MESSAGES_PER_PEER: usize = 32;
