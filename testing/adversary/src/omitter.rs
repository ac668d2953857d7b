//! A liar that omits one kind of message, and periodically switches to another kind.

use crate::context::LiarContext;
use crate::liar::Liar;
use outvote_replica::{Action, Event};
use outvote_types::{Instant, ToClient};

/// How long each kind is omitted, in microseconds. If an honest replica is offline, several views
/// fail in this time.
pub const TURN_US: u64 = 10_000_000;
/// Results for clients are alternately sent and omitted in runs of this length.
const RESULTS: u64 = 32;

/// The first byte of a COMMIT frame.
const COMMIT: u8 = 2;

/// The groups of messages that are omitted together, identified by their frames' first bytes.
const TURNS: [&[u8]; 11] = [
    // COMMIT and DATA: certified but uncommitted blocks pile up, and peers never learn that it
    // lacks them too.
    &[COMMIT, 15],
    // DATA, the response to every fetch.
    &[15],
    // Checkpoint votes and checkpoint certificates.
    &[10, 11],
    // SUSPECT.
    &[4],
    // Certificates assembled from votes: CERTIFICATE and TIMEOUT.
    &[3, 5],
    // VIEWCHANGE.
    &[6],
    // NEWVIEW.
    &[7],
    // PREPARE.
    &[1],
    // PROPOSE.
    &[0],
    // HEARTBEAT and STATUS.
    &[8, 9],
    // Forwarded data and requests: EVIDENCE, RELAY, FETCH and REMINDER.
    &[12, 13, 14, 16],
];

/// Sends only truthful messages, but omits some of them.
pub struct Omitter {
    /// The index in `TURNS` at which to start.
    first: u64,
    turn_us: u64,
    /// When the first turn started.
    since: Option<Instant>,
    results: u64,
}

impl Default for Omitter {
    fn default() -> Self {
        Self::new(0, TURN_US)
    }
}

impl Omitter {
    /// Creates an omitter that starts with turn number `first`, where turn 0 omits COMMIT. Each
    /// turn lasts `turn_us` microseconds.
    #[must_use]
    pub const fn new(first: u64, turn_us: u64) -> Self {
        Self { first, turn_us, since: None, results: 0 }
    }

    fn left_out(&mut self, now: Instant) -> &'static [u8] {
        let since = *self.since.get_or_insert(now);
        let turn = self.first.wrapping_add(now.since(since) / self.turn_us.max(1));
        TURNS[usize::try_from(turn % TURNS.len() as u64).unwrap_or_default()]
    }
}

impl Liar for Omitter {
    fn on_event(&mut self, _: &mut LiarContext, now: Instant, event: Event) -> Option<Event> {
        // While omitting COMMIT, also drop incoming ones. Otherwise its replica would keep
        // committing while the others are stuck, and would never help to end the view.
        let is_deaf = self.left_out(now).contains(&COMMIT);
        let is_unheard = is_deaf && event.bytes().is_some_and(|bytes| bytes.first() == Some(&COMMIT));
        (!is_unheard).then_some(event)
    }

    fn act(&mut self, _: &mut LiarContext, now: Instant, action: Action, out: &mut Vec<Action>) {
        let left_out = self.left_out(now);
        let is_left_out = match &action {
            Action::Send { frame, .. } => frame.first().is_some_and(|kind| left_out.contains(kind)),
            _ => false,
        };
        if !is_left_out {
            out.push(action);
        }
    }

    fn answer(&mut self, _: &mut LiarContext, answer: ToClient) -> Option<ToClient> {
        if !matches!(answer, ToClient::Results { .. } | ToClient::Answer { .. } | ToClient::Answers { .. }) {
            return Some(answer);
        }
        // This method has no clock, so alternate by counting results.
        let is_reported = self.results % (2 * RESULTS) < RESULTS;
        self.results = self.results.wrapping_add(1);
        is_reported.then_some(answer)
    }
}
