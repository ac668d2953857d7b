//! The client's configurable timeouts and limits.

use outvote_types::PublicKey;
use outvote_types::limits::NONCE_WINDOW;

/// A client's timeouts and limits. All times are in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientConfig {
    /// How long to wait for an outcome before reporting a request as pending. The actual deadline
    /// is at least four view timeouts (R4), so that a view change never looks like an error.
    pub deadline_ms: u64,
    /// The retry timeout. After half of it, a request goes to all replicas instead of only `f + 1`,
    /// but never sooner than one view timeout (R4).
    pub patience_ms: u64,
    /// The initial retransmission interval. It doubles up to [`ClientConfig::retransmit_max_ms`].
    pub retransmit_ms: u64,
    /// The maximum retransmission interval.
    pub retransmit_max_ms: u64,
    /// The maximum backoff after a "busy" response, so that a liar cannot postpone a request
    /// forever.
    pub busy_max_ms: u64,
    /// How long a query waits for `f + 1` matching responses before it is repeated.
    pub query_patience_ms: u64,
    /// How long a lookup of a session's next nonce waits for further replicas, if the responses of
    /// a quorum differ.
    pub standing_grace_ms: u64,
    /// Maximum number of requests in flight per session. It is capped at [`NONCE_WINDOW`], because
    /// replicas do not hold requests that are further ahead.
    pub in_flight: u64,
    /// The seed for retry jitter, which keeps clients that were rejected together from retrying
    /// together. It also selects the replica that the client starts with. Each client should have
    /// its own seed. If this is 0, `Client` derives one from its key.
    pub seed: u64,
}

impl Default for ClientConfig {
    fn default() -> Self {
        Self {
            deadline_ms: 10_000,
            patience_ms: 1_500,
            retransmit_ms: 1_000,
            retransmit_max_ms: 4_000,
            busy_max_ms: 2_000,
            query_patience_ms: 600,
            standing_grace_ms: 250,
            in_flight: NONCE_WINDOW,
            seed: 0,
        }
    }
}

/// The replicas' initial view timeout (`T0`).
pub(crate) const BASE_VIEW_TIMEOUT_MS: u64 = 500;
/// The replicas' maximum view timeout (`T_MAX`). Larger reported values are capped at this.
pub(crate) const MAX_VIEW_TIMEOUT_MS: u64 = 10_000;
/// The minimum deadline, in view timeouts.
const DEADLINE_VIEW_TIMEOUTS: u64 = 4;
/// The minimum retry timeout, in view timeouts.
const RETRY_VIEW_TIMEOUTS: u64 = 2;

impl ClientConfig {
    /// Derives the seed from `key`, unless a non-zero seed is already set.
    #[doc(hidden)]
    #[must_use]
    pub fn seeded_by(mut self, key: &PublicKey) -> Self {
        if self.seed == 0 {
            self.seed = key.0.first_chunk::<8>().map_or(0, |bytes| u64::from_le_bytes(*bytes));
        }
        self
    }

    /// Clamps the values to the limits that the protocol requires.
    #[doc(hidden)]
    #[must_use]
    pub fn sane(mut self) -> Self {
        self.in_flight = self.in_flight.clamp(1, NONCE_WINDOW);
        self.retransmit_ms = self.retransmit_ms.max(10);
        self.retransmit_max_ms = self.retransmit_max_ms.max(self.retransmit_ms);
        self
    }

    /// R4: returns the deadline for a view timeout of `view_timeout_ms`.
    pub(crate) fn deadline_for(&self, view_timeout_ms: u64) -> u64 {
        self.deadline_ms.max(DEADLINE_VIEW_TIMEOUTS * view_timeout_ms)
    }

    /// R4: returns the retry timeout for a view timeout of `view_timeout_ms`.
    pub(crate) fn retry_timeout_for(&self, view_timeout_ms: u64) -> u64 {
        self.patience_ms.max(RETRY_VIEW_TIMEOUTS * view_timeout_ms)
    }
}
