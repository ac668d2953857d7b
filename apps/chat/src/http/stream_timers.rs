//! Limits how often an event stream sends the replicas' status statements to an idle listener.

use std::time::Duration;
use tokio::time::Instant;

/// After this long without an event, a stream sends `alive`. The listener then knows that the
/// replica still works, and proxies keep the connection open.
const ALIVE_EVERY: Duration = Duration::from_secs(1);
/// How often an idle listener gets statements. nginx closes a stream after 60 silent seconds.
const IDLE_STATEMENTS_EVERY: Duration = Duration::from_secs(30);
/// After any other event, an idle listener gets all statements for this long. It needs them to
/// check that the responses to its queries are current.
const AWAKE_FOR: Duration = Duration::from_secs(3);

/// The timers that decide when one listener's stream sends statements and keep-alive events.
pub(super) struct StreamTimers {
    is_idle: bool,
    awake_until: Instant,
    statements_due: Instant,
}

impl StreamTimers {
    pub(super) fn new(is_idle: bool) -> Self {
        let now = Instant::now();
        Self { is_idle, awake_until: now + AWAKE_FOR, statements_due: now }
    }

    /// Returns how long the stream may stay silent before it sends `alive`.
    pub(super) fn silence(&self) -> Duration {
        if self.is_idle { IDLE_STATEMENTS_EVERY + AWAKE_FOR } else { ALIVE_EVERY }
    }

    pub(super) const fn is_idle(&self) -> bool {
        self.is_idle
    }

    pub(super) fn on_event(&mut self) {
        self.awake_until = Instant::now() + AWAKE_FOR;
    }

    /// Returns true if the statements that have just arrived should be sent.
    pub(super) fn takes_statements(&mut self) -> bool {
        let now = Instant::now();
        let is_due = !self.is_idle || now < self.awake_until || now >= self.statements_due;
        if is_due {
            self.statements_due = now + IDLE_STATEMENTS_EVERY;
        }
        is_due
    }
}
