//! Questions for a block that is still to come (R11). Under load replicas stand at different
//! blocks, and keep no earlier state: so a client that needs equal answers asks all for a later
//! one.

use super::Asker;
use outvote_types::{Instant, Sequence};

/// Questions that wait at most (B1).
const WAITING_MAX: usize = 1024;
/// After so long without a block the others stand at the same one, microseconds.
const CALM_US: u64 = 25_000;
/// How long a question waits for its block at most, microseconds.
const PATIENCE_US: u64 = 500_000;
/// B3: their answers keep blocks waiting, and have one part in so many of the time.
const PARTS: u64 = 8;
/// How much of that time they may use ahead: 5 ms of answers in one go.
const AHEAD_US: u64 = 5_000 * PARTS;

/// A question as the ledger takes it, and the block at which it is to be answered.
pub(crate) struct LeadingQuestion {
    pub(super) asker: Option<u64>,
    pub(super) question: Vec<u8>,
    pub(super) min_sequence: Sequence,
    pub(super) at: Sequence,
    pub(super) to: Asker,
}

/// Those that wait, each with the moment at which it came, the oldest first.
#[derive(Default)]
pub(crate) struct LeadingQuestions {
    waiting: Vec<(Instant, LeadingQuestion)>,
    /// From when on no block is expected.
    calm_at: Instant,
    /// Until when their share of the time is used up.
    used_until: Instant,
}

impl LeadingQuestions {
    pub(super) fn add(&mut self, now: Instant, question: LeadingQuestion) {
        self.waiting.push((now, question));
    }

    pub(super) fn on_block(&mut self, now: Instant) {
        self.calm_at = now.plus(CALM_US);
    }

    /// Those whose block is executed, and those that wait for it no longer.
    pub(super) fn take_due(&mut self, now: Instant, executed: Sequence) -> Vec<LeadingQuestion> {
        let are_all_due = now >= self.calm_at || self.waiting.len() > WAITING_MAX;
        let is_due = |(came, question): &mut (Instant, LeadingQuestion)| {
            are_all_due || question.at <= executed || came.plus(PATIENCE_US) <= now
        };
        self.waiting.extract_if(.., is_due).map(|(_, question)| question).collect()
    }

    /// When some are due although no block comes.
    pub(super) fn wake_at(&self) -> Option<Instant> {
        self.waiting.first().map(|(came, _)| came.plus(PATIENCE_US).min(self.calm_at))
    }

    pub(super) fn has_time(&self, now: Instant) -> bool {
        self.used_until <= now.plus(AHEAD_US)
    }

    pub(super) fn answered(&mut self, begun: Instant, now: Instant) {
        self.used_until = self.used_until.max(begun).plus(now.since(begun).saturating_mul(PARTS));
    }
}
