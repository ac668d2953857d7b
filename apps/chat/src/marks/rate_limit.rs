//! U30: limits the new marks of each account.

use outvote_types::PublicKey;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const WINDOW: Duration = Duration::from_secs(10);
const PER_ACCOUNT_MAX: u32 = 200;

#[derive(Default)]
pub(super) struct RateLimit {
    window_start: Option<Instant>,
    /// B1: only registered users have accounts, and the map is emptied with each window.
    counts: BTreeMap<PublicKey, u32>,
}

impl RateLimit {
    /// Counts a mark, and returns true if it is within the limit.
    pub(super) fn admit(&mut self, now: Instant, account: PublicKey) -> bool {
        if self.window_start.is_none_or(|start| now >= start + WINDOW) {
            *self = Self { window_start: Some(now), counts: BTreeMap::new() };
        }
        let count = self.counts.entry(account).or_default();
        *count = count.saturating_add(1);
        *count <= PER_ACCOUNT_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // U30
    #[test]
    fn an_account_that_floods_waits_for_the_next_window_and_delays_nobody_else() {
        let mut limit = RateLimit::default();
        let start = Instant::now();
        let [flooder, other] = [1, 2].map(|byte| PublicKey([byte; 32]));
        assert_eq!((0..300).filter(|_| limit.admit(start, flooder)).count(), 200);
        assert!(limit.admit(start, other));
        assert!(limit.admit(start + WINDOW, flooder));
    }
}
