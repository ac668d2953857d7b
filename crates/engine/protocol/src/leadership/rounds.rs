//! Counts how often the leader proposes late (P10). A *round* lasts from when the leader is
//! required to propose until it does.

use crate::limits::PERFORMANCE_PERIOD_US;
use alloc::vec::Vec;
use outvote_types::Instant;
use outvote_types::injected_bugs::{self, Bug};

/// The minimum number of rounds for a verdict, so that a single delay is tolerated.
const ROUNDS_MIN: usize = 2;
/// The maximum number of rounds recorded per period.
const ROUNDS_MAX: usize = 1024;
/// The maximum delay counted for one round, in microseconds, so that one long pause is tolerated.
const LATE_MAX_US: u64 = PERFORMANCE_PERIOD_US / 4 * 3;

/// A completed round.
#[derive(Clone, Copy, Debug)]
struct Round {
    took_us: u64,
    /// Whether the round was already counted as late at the end of an earlier period.
    is_counted: bool,
}

/// The late rounds of one evaluation: their number, their total delay, and the time span covered.
#[derive(Clone, Copy, Debug)]
struct Lateness {
    rounds: usize,
    us: u64,
    of_us: u64,
}

impl Lateness {
    const fn and(self, other: Self) -> Self {
        Self {
            rounds: self.rounds.saturating_add(other.rounds),
            us: self.us.saturating_add(other.us),
            of_us: self.of_us.saturating_add(other.of_us),
        }
    }

    const fn is_half_the_time(self) -> bool {
        self.rounds >= ROUNDS_MIN && self.us.saturating_mul(2) > self.of_us
    }
}

/// The verdict on the leader's speed in one period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SpeedVerdict {
    /// There were too few rounds for a verdict, or a productive leader was late in only one period.
    Nothing,
    /// The leader proposes as fast as its peers vote.
    InTime,
    /// The leader is too slow.
    Late,
}

/// The rounds measured for the current leader.
#[derive(Debug)]
pub(super) struct Rounds {
    /// When the open round started.
    since: Option<Instant>,
    /// Whether the open round was already counted as late at the end of a period.
    is_counted: bool,
    /// The completed rounds. They are judged at the end of the period, against that period's
    /// measurements. With older measurements, all would seem late if every connection or disk
    /// slowed down at once.
    ended: Vec<Round>,
    /// How many periods ended with an open round that was already late.
    open_late: usize,
    /// When the last verdict was made.
    evaluated_at: Instant,
    /// The lateness found by the last verdict.
    before: Lateness,
    /// Whether the last verdict found that most rounds were late.
    were_most_late: bool,
}

impl Rounds {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            since: None,
            is_counted: false,
            ended: Vec::new(),
            open_late: 0,
            evaluated_at: now,
            before: Lateness { rounds: 0, us: 0, of_us: PERFORMANCE_PERIOD_US },
            were_most_late: false,
        }
    }

    /// Starts a round when the leader is required to propose. Cancels it when the leader no longer
    /// is, for example because the pipeline is full.
    pub(super) fn follow(&mut self, is_proposal_due: bool, now: Instant) {
        self.since = if is_proposal_due { self.since.or(Some(now)) } else { None };
        self.is_counted &= self.since.is_some();
    }

    /// Leaves `us` microseconds out of the open round.
    pub(super) fn skip(&mut self, us: u64) {
        self.since = self.since.map(|since| since.plus(us));
    }

    /// Completes the open round after a proposal. If `is_next_due`, the next round starts
    /// immediately.
    pub(super) fn end(&mut self, is_next_due: bool, now: Instant) {
        let Some(since) = self.since else { return };
        let is_counted = core::mem::take(&mut self.is_counted);
        if self.ended.len() < ROUNDS_MAX {
            self.ended.push(Round { took_us: now.since(since), is_counted });
        }
        self.since = is_next_due.then_some(now);
    }

    /// P10: judges a period's rounds against `allowance_us`, the time allowed for each round.
    /// A productive leader may be late in most rounds, but not in two verdicts in a row.
    pub(super) fn evaluate(
        &mut self,
        allowance_us: Option<u64>,
        is_productive: bool,
        now: Instant,
    ) -> SpeedVerdict {
        let late_by =
            |took_us: u64| allowance_us.map(|debt| took_us.saturating_sub(debt)).filter(|us| *us > 0);
        if self.since.is_some_and(|at| late_by(now.since(at)).is_some()) {
            self.open_late = self.open_late.saturating_add(1);
            self.is_counted = true;
        }
        let ended = self.ended.iter().filter(|round| !round.is_counted);
        let rounds = ended.count().saturating_add(self.open_late);
        if rounds < ROUNDS_MIN && rounds > 0 {
            // Too few rounds for a verdict, so carry them over to the next period.
            return SpeedVerdict::Nothing;
        }
        let ended = core::mem::take(&mut self.ended);
        let missed = ended.iter().filter(|round| !round.is_counted && late_by(round.took_us).is_some());
        let missed = missed.count().saturating_add(core::mem::take(&mut self.open_late));
        // A round's delay counts in the period in which the round ends.
        let late: Vec<u64> = ended.iter().filter_map(|round| late_by(round.took_us)).collect();
        let lateness = Lateness {
            rounds: late.len(),
            us: late.iter().fold(0, |sum, us| sum.saturating_add((*us).min(LATE_MAX_US))),
            of_us: now.since(core::mem::replace(&mut self.evaluated_at, now)),
        };
        let before = core::mem::replace(&mut self.before, lateness);
        let are_most_late = missed.saturating_mul(2) > rounds;
        let were_most_late = core::mem::replace(&mut self.were_most_late, are_most_late);
        let is_excused = is_productive && !were_most_late && !injected_bugs::is_on(Bug::BusyLeaderSuspected);
        // The leader is slow if most of this second's rounds were late, or if the delays add up to
        // more than half of the last two seconds.
        if (are_most_late && !is_excused) || lateness.and(before).is_half_the_time() {
            SpeedVerdict::Late
        } else if rounds > 0 && !are_most_late {
            SpeedVerdict::InTime
        } else {
            SpeedVerdict::Nothing
        }
    }
}
