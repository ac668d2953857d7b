//! W8: decides from readings of the clocks which time to trust.

use serde::{Deserialize, Serialize};

pub(super) const MINUTE_US: u64 = 60_000_000;
const HOUR_US: u64 = 60 * MINUTE_US;
const DAY_US: u64 = 24 * HOUR_US;
/// A step of the clock up to this size is an ordinary correction.
pub(super) const TOLERANCE_US: u64 = 10 * MINUTE_US;
/// The longest time for which a machine is believed at once to have been switched off.
const SWITCHED_OFF_MAX_US: u64 = 90 * DAY_US;
/// A machine without a battery for its clock learns only after booting how long it was off.
const BOOTING_US: u64 = 15 * MINUTE_US;
/// The start of 2025. A clock that shows an earlier time has never been set.
const EARLIEST_US: u64 = 1_735_689_600_000_000;

/// The machine's clocks at one moment.
pub(super) struct Reading {
    /// Identifies the boot, if the uptime counts from it and includes sleep.
    pub(super) boot: Option<String>,
    pub(super) uptime_us: u64,
    pub(super) wall_us: u64,
}

/// The time that was trusted at the last reading.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Timeline {
    boot: Option<String>,
    uptime_us: u64,
    pub(super) trusted_us: u64,
    pub(super) jump: Option<Jump>,
}

/// A jump that has not lasted long enough to be trusted. A jump backwards counts too, so that
/// correcting it is no jump ahead.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Jump {
    /// 0 for a jump backwards.
    ahead_us: u64,
    lasted_us: u64,
}

impl Jump {
    const fn remaining_us(self) -> u64 {
        let wait_us = if self.ahead_us > SWITCHED_OFF_MAX_US { DAY_US } else { HOUR_US };
        wait_us.saturating_sub(self.lasted_us)
    }
}

impl Timeline {
    pub(super) fn advance(&mut self, Reading { boot, uptime_us, wall_us }: Reading, is_confirmed: bool) {
        let elapsed_us = uptime_us.checked_sub(self.uptime_us).filter(|_| boot == self.boot);
        let is_gap_unknown = elapsed_us.is_none() || boot.is_none();
        // A reboot does not excuse a jump that was noticed before it.
        let may_have_been_off = (is_gap_unknown || uptime_us < BOOTING_US) && self.ignored_jump().is_none();
        let elapsed_us = elapsed_us.unwrap_or(0);
        let expected_us = self.trusted_us.saturating_add(elapsed_us);
        let ahead_us = wall_us.saturating_sub(expected_us);
        let is_plausible = expected_us < EARLIEST_US
            || wall_us.abs_diff(expected_us) <= TOLERANCE_US
            || may_have_been_off && (1..=SWITCHED_OFF_MAX_US).contains(&ahead_us);
        let earlier = self.jump.filter(|jump| (jump.ahead_us > 0) == (ahead_us > 0));
        // A further jump has to last by itself.
        let growth_max_us = if is_gap_unknown { SWITCHED_OFF_MAX_US } else { TOLERANCE_US };
        let earlier = earlier.filter(|jump| ahead_us.saturating_sub(jump.ahead_us) <= growth_max_us);
        let lasted_us = earlier.map_or(0, |jump| jump.lasted_us.saturating_add(elapsed_us));
        let jump = Some(Jump { ahead_us, lasted_us })
            .filter(|jump| !is_plausible && !is_confirmed && jump.remaining_us() > 0);
        *self =
            Self { boot, uptime_us, trusted_us: if jump.is_some() { expected_us } else { wall_us }, jump };
    }

    /// Returns how far the clock has jumped ahead, and how much longer that is ignored.
    pub(super) fn ignored_jump(&self) -> Option<(u64, u64)> {
        self.jump.filter(|jump| jump.ahead_us > 0).map(|jump| (jump.ahead_us, jump.remaining_us()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WEEKS: u64 = 21 * 24;
    const YEAR: u64 = 365 * 24;

    /// Returns the trusted time after each reading of a boot ID, the uptime and the clock, all in
    /// hours. An empty ID stands for a system that reports no uptime.
    fn trusted<const N: usize>(readings: [(&str, u64, u64); N]) -> [u64; N] {
        let mut timeline = Timeline::default();
        readings.map(|(boot, uptime, wall)| {
            let boot = (!boot.is_empty()).then(|| boot.into());
            timeline.advance(
                Reading { boot, uptime_us: uptime * HOUR_US, wall_us: EARLIEST_US + wall * HOUR_US },
                false,
            );
            (timeline.trusted_us - EARLIEST_US) / HOUR_US
        })
    }

    // W8
    #[test]
    fn a_machine_that_was_off_or_asleep_for_weeks_trusts_its_clock_at_once() {
        assert_eq!(trusted([("a", 1, 0), ("b", 2, WEEKS)]), [0, WEEKS]);
        assert_eq!(trusted([("a", 1, 0), ("a", 1 + YEAR, YEAR)]), [0, YEAR]);
        assert_eq!(trusted([("", 1, 0), ("", 1, WEEKS)]), [0, WEEKS]);
        // This machine boots with an old date, and then asks a time server.
        assert_eq!(trusted([("a", 1, 9), ("b", 0, 0), ("b", 0, WEEKS)]), [9, 9, WEEKS]);
    }

    // W8
    #[test]
    fn a_jump_is_trusted_only_if_it_lasts() {
        assert_eq!(trusted([("a", 1, 0), ("a", 1, WEEKS), ("a", 2, 1)]), [0, 0, 1]);
        assert_eq!(trusted([("a", 1, 0), ("a", 1, WEEKS), ("a", 2, WEEKS + 1)]), [0, 0, WEEKS + 1]);
        assert_eq!(trusted([("a", 1, 0), ("a", 1, WEEKS), ("b", 0, WEEKS)]), [0, 0, 0]);
        assert_eq!(trusted([("a", 1, 0), ("a", 1, 2), ("a", 2, WEEKS)]), [0, 0, 1]);
        let rebooted =
            [("a", 1, 0), ("b", 0, YEAR), ("b", 23, YEAR + 23), ("c", 0, YEAR + 30), ("c", 1, YEAR + 31)];
        assert_eq!(trusted(rebooted), [0, 0, 23, 23, YEAR + 31]);
    }

    #[test]
    fn correcting_a_clock_that_was_set_back_is_no_jump() {
        assert_eq!(trusted([("a", 1, YEAR), ("a", 1, 0), ("a", 1, YEAR)]), [YEAR; 3]);
    }
}
