//! Limits how often an event stream sends the replicas' status statements to a quiet or idle
//! listener.

use outvote_sdk::proofs::{SignedStatement, StatusStatement};
use serde::Deserialize;
use std::time::Duration;
use tokio::time::Instant;

/// After this long without an event, a stream sends `alive`. The listener then knows that the
/// replica still works, and proxies keep the connection open.
const ALIVE_EVERY: Duration = Duration::from_secs(1);
/// How often a quiet or idle listener gets statements. nginx closes a stream after 60 silent
/// seconds.
const RARE_STATEMENTS_EVERY: Duration = Duration::from_secs(30);
/// After any other event, such a listener gets all statements for this long. It needs them to
/// check that the responses to its queries are current.
const AWAKE_FOR: Duration = Duration::from_secs(3);

/// How much a listener wants to hear while nothing happens.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    /// All statements.
    Active,
    /// A heartbeat, and statements rarely unless they have changed. This is for a visible tab.
    Quiet,
    /// Statements rarely. This is for a hidden tab.
    Idle,
}

/// The timers that decide when one listener's stream sends statements and keep-alive events.
pub(super) struct StreamTimers {
    pace: Pace,
    awake_until: Instant,
    statements_due: Instant,
}

impl StreamTimers {
    pub(super) fn new(pace: Pace) -> Self {
        let now = Instant::now();
        Self { pace, awake_until: now + AWAKE_FOR, statements_due: now }
    }

    /// Returns how long the stream may stay silent before it sends `alive`.
    pub(super) fn silence(&self) -> Duration {
        if self.is_idle() { RARE_STATEMENTS_EVERY + AWAKE_FOR } else { ALIVE_EVERY }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.pace == Pace::Idle
    }

    pub(super) fn on_event(&mut self) {
        self.awake_until = Instant::now() + AWAKE_FOR;
    }

    /// Returns true if the statements that have just arrived should be sent.
    pub(super) fn takes_statements(&mut self, have_changed: bool) -> bool {
        let now = Instant::now();
        let is_wanted = self.pace == Pace::Active || (self.pace == Pace::Quiet && have_changed);
        let is_due = is_wanted || now < self.awake_until || now >= self.statements_due;
        if is_due {
            self.statements_due = now + RARE_STATEMENTS_EVERY;
        }
        is_due
    }
}

/// Returns the statements in a round's JSON without their clock readings, which differ each time.
pub(super) fn without_clocks(json: &str) -> Vec<StatusStatement> {
    #[derive(Default, Deserialize)]
    struct Round {
        statements: Vec<SignedStatement>,
    }
    let round: Round = serde_json::from_str(json).unwrap_or_default();
    let time = StatusStatement::default().time;
    let mut statements: Vec<StatusStatement> = round
        .statements
        .iter()
        .filter_map(|signed| borsh::from_slice::<StatusStatement>(&signed.body.0).ok())
        .map(|statement| StatusStatement { time, clock_ahead_us: None, ..statement })
        .collect();
    statements.sort_by_key(|statement| statement.replica);
    statements
}
