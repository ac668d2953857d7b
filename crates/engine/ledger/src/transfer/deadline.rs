//! The overall timeout for a transfer that is served by so few peers that all of them may be liars
//! (C11).

use outvote_types::Instant;

/// The longest allowed time without progress, in microseconds.
const GRACE_US: u64 = 20_000_000;
/// The extra time granted for each installed piece, in microseconds.
const PER_PIECE_US: u64 = 1_000_000;
/// The number of received bytes that grant one extra second.
const BYTES_PER_SECOND: u64 = 262_144;

/// A deadline that expires unless the state arrives at a minimum rate.
#[derive(Default)]
pub(crate) struct ProgressDeadline {
    until: Instant,
}

impl ProgressDeadline {
    pub(crate) const fn begin(now: Instant) -> Self {
        Self { until: now.plus(GRACE_US) }
    }

    /// Returns true if the deadline has passed. The deadline keeps being reset while enough peers
    /// are serving for one of them to be honest.
    pub(crate) fn is_over(&mut self, now: Instant, is_one_honest: bool) -> bool {
        if is_one_honest {
            *self = Self::begin(now);
        }
        self.until <= now
    }

    /// Extends the deadline for `bytes` of received data.
    pub(crate) fn on_bytes(&mut self, now: Instant, bytes: usize) {
        self.add(now, bytes as u64 * 1_000_000 / BYTES_PER_SECOND);
    }

    /// Extends the deadline for an installed piece.
    pub(crate) fn on_piece(&mut self, now: Instant) {
        self.add(now, PER_PIECE_US);
    }

    /// Extends the deadline, but never beyond `GRACE_US` from now, so that fast progress cannot
    /// be saved up. An expired deadline is not extended, or a liar could keep reviving it with a
    /// single byte.
    fn add(&mut self, now: Instant, us: u64) {
        if self.until > now {
            self.until = self.until.max(now).plus(us).min(now.plus(GRACE_US));
        }
    }
}
