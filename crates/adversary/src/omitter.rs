//! Takes part, but leaves out one kind of message, and after a while another one.

use crate::liar::Liar;
use crate::toolkit::Toolkit;
use outvote_replica::{Action, Event};
use outvote_types::{Instant, ToClient};

/// For how long it leaves out the same, microseconds: several views fail in this time while a
/// correct replica is away.
pub const TURN_US: u64 = 10_000_000;
/// Clients get so many results, and then so many are left out.
const RESULTS: u64 = 32;

/// How a COMMIT begins.
const COMMIT: u8 = 2;

/// What is left out together, by the first bytes of frames.
const TURNS: [&[u8]; 11] = [
    // COMMIT and DATA: what is certified and not agreed on piles up, and it never says that it has
    // no more of it than others.
    &[COMMIT, 15],
    // DATA, the answer to each question.
    &[15],
    // CHECKPOINT, and that one is stable.
    &[10, 11],
    // SUSPECT.
    &[4],
    // What it has put together of votes: CERTIFICATE and TIMEOUT.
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
    // What it has from others, or lacks: EVIDENCE, RELAY, FETCH and REMINDER.
    &[12, 13, 14, 16],
];

/// The omitter: all that it says is true, and it does not say all.
pub struct Omitter {
    /// The turn with which it begins.
    first: u64,
    turn_us: u64,
    /// Since when it has been at it.
    since: Option<Instant>,
    results: u64,
}

impl Default for Omitter {
    fn default() -> Self {
        Self::new(0, TURN_US)
    }
}

impl Omitter {
    /// One that begins so many turns after the one without COMMIT, each of which lasts so many
    /// microseconds.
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
    fn hear(&mut self, _: &mut Toolkit, now: Instant, event: Event) -> Option<Event> {
        // Where it sends no COMMIT it hears none: else its replica would be content while the
        // others are stuck, and no view would end.
        let is_deaf = self.left_out(now).contains(&COMMIT);
        let is_unheard = is_deaf && event.bytes().is_some_and(|bytes| bytes.first() == Some(&COMMIT));
        (!is_unheard).then_some(event)
    }

    fn act(&mut self, _: &mut Toolkit, now: Instant, action: Action, out: &mut Vec<Action>) {
        let left_out = self.left_out(now);
        let is_left_out = match &action {
            Action::Send { frame, .. } => frame.first().is_some_and(|kind| left_out.contains(kind)),
            _ => false,
        };
        if !is_left_out {
            out.push(action);
        }
    }

    fn answer(&mut self, _: &mut Toolkit, answer: ToClient) -> Option<ToClient> {
        if !matches!(answer, ToClient::Results { .. } | ToClient::Answer { .. } | ToClient::Answers { .. }) {
            return Some(answer);
        }
        // What tells clients has no clock here, so results are counted.
        let is_told = self.results % (2 * RESULTS) < RESULTS;
        self.results = self.results.wrapping_add(1);
        is_told.then_some(answer)
    }
}
