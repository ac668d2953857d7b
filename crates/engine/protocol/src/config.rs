//! A replica's configuration, which is fixed at startup.

use outvote_types::{Committee, EpochBase, ReplicaId};

/// A replica's identity, committee and tuning.
#[derive(Clone, Debug)]
pub struct Config {
    /// The committee, which must be identical on all replicas.
    pub committee: Committee,
    /// The block from which the committee's epoch starts.
    pub base: EpochBase,
    /// This replica's index in the committee.
    pub me: ReplicaId,
    /// Local tuning, which cannot affect safety.
    pub tunables: Tunables,
}

/// Local tuning. Replicas may use different values, because safety never depends on them.
#[derive(Clone, Debug)]
pub struct Tunables {
    /// The number of requests at which a batch is full.
    pub batch_count_max: usize,
    /// The factor by which a batch may exceed `batch_count_max` under load. 1 disables growth.
    pub batch_growth: usize,
    /// The size in bytes at which a batch is full.
    pub batch_bytes_max: usize,
    /// How long a batch waits for more requests while other blocks are in flight, in microseconds.
    pub linger_us: u64,
    /// The maximum number of proposed but uncommitted blocks (K).
    pub in_flight_max: u64,
    /// The initial view timeout (T0), in microseconds.
    pub timeout_base_us: u64,
    /// The maximum view timeout, in microseconds.
    pub timeout_max_us: u64,
    /// The maximum number of requests in the pool. Further requests are rejected as busy.
    pub pool_requests_max: usize,
    /// The maximum total size of the requests in the pool.
    pub pool_bytes_max: usize,
    /// Proposals pause when more than this many committed blocks are waiting for execution (E).
    pub execution_lag_max: u64,
    /// How far a header's timestamp may be in the past (D), in microseconds.
    pub time_behind_us: u64,
    /// How far a header's timestamp may be in the future (P), in microseconds.
    pub time_ahead_us: u64,
    /// The number of sequence numbers by which the voting lease is extended at a time (L).
    pub lease_slots: u64,
    /// How long the replica must be idle before it offers the slow pace (T8), in microseconds. With
    /// `None` it sends no PACE, and so keeps the whole cluster at the normal pace.
    pub idle_after_us: Option<u64>,
    /// The number of unverified client signatures from which a follower may leave a proposal to its
    /// verifiers (C21). With `None` it verifies every proposal.
    pub delegation_signatures_min: Option<usize>,
    /// The part of the wait for a proposal's verifiers that allows for the network (C21), in
    /// microseconds.
    pub delegation_slack_us: u64,
}

impl Default for Tunables {
    fn default() -> Self {
        Self {
            batch_count_max: 50,
            batch_growth: 16,
            batch_bytes_max: 1024 * 1024,
            linger_us: 1_000,
            in_flight_max: 8,
            timeout_base_us: 500_000,
            timeout_max_us: 10_000_000,
            pool_requests_max: 8_192,
            pool_bytes_max: 16 * 1024 * 1024,
            execution_lag_max: 256,
            time_behind_us: 500_000,
            time_ahead_us: 100_000,
            lease_slots: 256,
            idle_after_us: None,
            delegation_signatures_min: None,
            delegation_slack_us: 1_000,
        }
    }
}
