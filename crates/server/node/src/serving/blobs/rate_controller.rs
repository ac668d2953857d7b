//! Chooses the rate limit for blobs from the round-trip times to the peers.
//!
//! A transfer that exceeds a connection's capacity fills a router's queue, in which votes then wait
//! too. That shows as a rise in the round-trip time, long before any packet is lost.

use std::collections::BTreeMap;
use std::time::Duration;

/// The rate is halved when the median round-trip time has risen by three times its baseline, but by
/// at least the first of these values and at most the second. The threshold is lower between close
/// replicas, because they expect their leader to respond sooner (P10).
const CONGESTED_RISE: (Duration, Duration) = (Duration::from_millis(15), Duration::from_millis(50));
/// The rate grows only while the rise is below this percentage of that threshold.
const CLEAR_PERCENT: u128 = 40;
/// The rate stays unchanged for this long after it was halved, so that the queue can drain.
const DRAIN_TIME: Duration = Duration::from_millis(500);
/// A peer that has not responded for this long is left out of the median.
const SAMPLE_LIFETIME: Duration = Duration::from_secs(2);
/// A peer's baseline is its lowest round-trip time in the last one or two such periods, so that it
/// follows a lasting change of route.
const BASELINE_PERIOD: Duration = Duration::from_secs(300);
/// Each adjustment adds this fraction of the rate: a small one while it recovers from a halving,
/// and a large one otherwise.
const FAST_GROWTH_DIVISOR: u64 = 4;
const RECOVERY_DIVISOR: u64 = 256;
/// The smallest step, so that a very low rate does not take much longer to recover.
const STEP_MIN: u64 = 2 << 10;
/// This many small steps double the rate, and so undo a halving. If there is still no congestion,
/// the halving had a passing cause, and the step doubles after every `STEPS_PER_DOUBLING` more.
const CAUTIOUS_STEPS: u64 = 180;
const STEPS_PER_DOUBLING: u64 = 40;
/// For this many steps after a halving, the limit grows slowly enough to be judged by the lowest of
/// `SAMPLES` round trips. A queue delays all of them, whereas a busy processor delays only some.
const FILTERED_STEPS: u64 = CAUTIOUS_STEPS + STEPS_PER_DOUBLING;
const SAMPLES: usize = 8;
/// If a low limit can neither fall nor grow for this long, the transfers are not what has raised
/// the round-trip times, and the raised times become the baselines.
const STUCK_TIME: Duration = Duration::from_secs(5);
/// The number of intervals in half a second.
const HALF_SECOND: usize = 20;

/// The rate limit for blobs. It reads no clock: every `now` is the time since a fixed moment.
#[derive(Debug)]
pub(crate) struct RateController {
    bytes_per_second: u64,
    halved_at: Option<Duration>,
    /// The time of the last large step.
    grown_at: Duration,
    /// The number of adjustments since the last halving that found no congestion at the limit.
    clear_steps: u64,
    /// The time since which transfers have been waiting for a low limit that has not changed.
    stuck_since: Option<Duration>,
    /// The bytes that were transferred in each interval of the last half second.
    transferred: [u64; HALF_SECOND],
    /// The recently measured peers, by any number that identifies them.
    peers: BTreeMap<u64, RoundTrips>,
}

#[derive(Debug)]
struct RoundTrips {
    /// The last samples, newest first.
    recent: [Duration; SAMPLES],
    sampled_at: Duration,
    /// The lowest samples of the current and the previous period.
    lowest: [Duration; 2],
    period_began_at: Duration,
}

impl RoundTrips {
    fn lowest_recent(&self) -> Duration {
        self.recent.into_iter().fold(Duration::MAX, Duration::min)
    }

    fn baseline(&self) -> Duration {
        self.lowest[0].min(self.lowest[1])
    }

    /// Returns the rise that a round trip shows, as a percentage of the threshold for congestion.
    fn congestion(&self, round_trip: Duration) -> u128 {
        let threshold = (3 * self.baseline()).clamp(CONGESTED_RISE.0, CONGESTED_RISE.1);
        100 * round_trip.saturating_sub(self.baseline()).as_micros() / threshold.as_micros()
    }
}

impl Default for RateController {
    fn default() -> Self {
        Self {
            bytes_per_second: Self::INITIAL_RATE,
            halved_at: None,
            grown_at: Duration::ZERO,
            clear_steps: 0,
            stuck_since: None,
            transferred: [0; HALF_SECOND],
            peers: BTreeMap::new(),
        }
    }
}

impl RateController {
    /// The interval at which to measure and to call [`adjust`](Self::adjust).
    pub(crate) const INTERVAL: Duration = Duration::from_millis(25);
    /// The lowest limit, in bytes per second.
    pub(crate) const MIN_RATE: u64 = 64 << 10;
    /// The limit after a start.
    pub(crate) const INITIAL_RATE: u64 = 1 << 20;
    /// The highest limit.
    pub(crate) const MAX_RATE: u64 = 1 << 30;

    /// Returns the current limit.
    #[must_use]
    pub(crate) const fn bytes_per_second(&self) -> u64 {
        self.bytes_per_second
    }

    /// Records one round trip to `peer`.
    pub(crate) fn record(&mut self, now: Duration, peer: u64, round_trip: Duration) {
        let recent = [round_trip; SAMPLES];
        let lowest = [round_trip; 2];
        let new = RoundTrips { recent, sampled_at: now, lowest, period_began_at: now };
        let trips = self.peers.entry(peer).or_insert(new);
        if now.saturating_sub(trips.period_began_at) >= BASELINE_PERIOD {
            trips.lowest = [round_trip, trips.lowest[0]];
            trips.period_began_at = now;
        }
        trips.lowest[0] = trips.lowest[0].min(round_trip);
        trips.recent.rotate_right(1);
        trips.recent[0] = round_trip;
        trips.sampled_at = now;
    }

    /// Returns true if a ping to `peer` that is unanswered after `waited` already shows congestion.
    #[must_use]
    pub(crate) fn is_ping_late(&self, peer: u64, waited: Duration) -> bool {
        let is_late = |trips: &RoundTrips| trips.congestion(waited) >= 100;
        // A peer that has gone silent is not evidence of a queue.
        waited < SAMPLE_LIFETIME && self.peers.get(&peer).is_some_and(is_late)
    }

    /// Lowers the limit to its initial value after a pause in the transfers. The next transfer may
    /// take a much slower route than the last, and would fill the queues before any rise is seen.
    pub(crate) fn restart(&mut self) {
        self.bytes_per_second = self.bytes_per_second.min(Self::INITIAL_RATE);
        self.stuck_since = None;
    }

    /// Updates the limit, given the bytes that were transferred since the last call, and whether a
    /// transfer had to wait. An unused limit does not grow, because nothing shows that a higher one
    /// is safe.
    pub(crate) fn adjust(&mut self, now: Duration, transferred: u64, was_reached: bool) {
        self.peers.retain(|_, trips| now.saturating_sub(trips.sampled_at) < 2 * BASELINE_PERIOD);
        self.transferred.rotate_right(1);
        self.transferred[0] = transferred;
        let since_halving = self.halved_at.map_or(Duration::MAX, |at| now.saturating_sub(at));
        let rate = self.bytes_per_second;
        let used = 2 * self.transferred.iter().sum::<u64>();
        // Without transfers, any congestion has another cause.
        if since_halving < DRAIN_TIME || used == 0 {
            return;
        }
        let is_filtered = since_halving < BASELINE_PERIOD && self.clear_steps < FILTERED_STEPS;
        let congestion = |pick: fn(Duration, Duration) -> Duration| {
            self.median(now, |trips| {
                let latest = pick(trips.recent[0], trips.recent[1]);
                trips.congestion(if is_filtered { trips.lowest_recent() } else { latest })
            })
        };
        // The last two samples must agree, so that a single late response changes nothing.
        if congestion(Duration::min) >= 100 {
            // Halving a limit that is far above the actual rate would have no effect.
            let halved = (rate.min(used.max(Self::INITIAL_RATE)) / 2).max(Self::MIN_RATE);
            self.bytes_per_second = halved;
            self.clear_steps = 0;
            self.halved_at = Some(now);
        } else if congestion(Duration::max) < CLEAR_PERCENT && was_reached {
            self.grow(now, since_halving);
        }
        if self.bytes_per_second != rate || rate >= Self::INITIAL_RATE {
            self.stuck_since = None;
        } else if was_reached && now.saturating_sub(*self.stuck_since.get_or_insert(now)) >= STUCK_TIME {
            self.stuck_since = None;
            for trips in self.peers.values_mut() {
                trips.lowest = [trips.lowest_recent(); 2];
            }
        }
    }

    fn grow(&mut self, now: Duration, since_halving: Duration) {
        self.clear_steps += 1;
        let rate = self.bytes_per_second;
        let is_recovering = since_halving < BASELINE_PERIOD;
        // The effect of a large step shows only after a round trip.
        let may_leap = now.saturating_sub(self.grown_at) >= self.median(now, RoundTrips::baseline);
        let divisor = match (may_leap, is_recovering) {
            (false, false) => return,
            (false, true) => RECOVERY_DIVISOR,
            (true, false) => FAST_GROWTH_DIVISOR,
            (true, true) => {
                let doublings = self.clear_steps.saturating_sub(CAUTIOUS_STEPS).div_ceil(STEPS_PER_DOUBLING);
                (RECOVERY_DIVISOR >> doublings.min(RECOVERY_DIVISOR.ilog2().into())).max(FAST_GROWTH_DIVISOR)
            }
        };
        if may_leap {
            self.grown_at = now;
        }
        self.bytes_per_second = (rate + (rate / divisor).max(STEP_MIN)).min(Self::MAX_RATE);
    }

    /// Returns the lower median among the peers, so that one slow or lying peer cannot throttle the
    /// others.
    fn median<T: Ord + Copy + Default>(&self, now: Duration, value: impl Fn(&RoundTrips) -> T) -> T {
        let fresh =
            self.peers.values().filter(|trips| now.saturating_sub(trips.sampled_at) < SAMPLE_LIFETIME);
        let mut values: Vec<_> = fresh.map(value).collect();
        values.sort_unstable();
        values.get(values.len().saturating_sub(1) / 2).copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::RateController;
    use std::time::Duration;

    const INITIAL: u64 = RateController::INITIAL_RATE;
    /// The number of intervals in a second.
    const SECOND: u64 = 40;

    /// A controller with a simulated clock.
    #[derive(Default)]
    struct Run {
        controller: RateController,
        now: Duration,
        /// The bytes per second that are really transferred, if that is less than the limit.
        link: Option<u64>,
    }

    impl Run {
        /// Runs `steps` intervals with these round-trip times, and returns the limit afterwards.
        fn with(&mut self, steps: u64, round_trips_ms: &[u64], was_reached: bool) -> u64 {
            for _ in 0..steps {
                self.now += RateController::INTERVAL;
                for (peer, ms) in (0..).zip(round_trips_ms) {
                    self.controller.record(self.now, peer, Duration::from_millis(*ms));
                }
                let rate = self.controller.bytes_per_second().min(self.link.unwrap_or(u64::MAX));
                self.controller.adjust(self.now, rate / SECOND, was_reached);
            }
            self.controller.bytes_per_second()
        }
    }

    #[test]
    fn the_limit_halves_when_the_median_rises_by_50_ms_and_recovers_gradually() {
        let mut run = Run::default();
        assert_eq!(run.with(10, &[20, 80, 300], false), INITIAL, "an unused limit does not grow");
        assert_eq!(run.with(10, &[69, 129, 349], true), INITIAL);
        assert_eq!(run.with(2, &[70, 130, 300], true), INITIAL / 2);
        assert_eq!(
            run.with(SECOND / 2 - 1, &[70, 130, 300], true),
            INITIAL / 2,
            "the queue gets time to drain"
        );
        let after_a_second = run.with(SECOND, &[20, 80, 300], true);
        assert!((INITIAL / 2 + 1..INITIAL * 3 / 4).contains(&after_a_second), "{after_a_second}");
        assert!(run.with(4 * SECOND, &[20, 80, 300], true) > INITIAL);
    }

    #[test]
    fn close_replicas_halve_sooner_and_distant_ones_grow_once_per_round_trip() {
        let mut close = Run::default();
        close.with(2, &[1; 3], false);
        assert_eq!((close.with(9, &[15; 3], false), close.with(2, &[16; 3], false)), (INITIAL, INITIAL / 2));
        assert_eq!(Run::default().with(SECOND / 4, &[1, 200, 200], true), INITIAL * 5 / 4);
    }

    #[test]
    fn one_slow_peer_one_late_sample_or_a_lost_peer_changes_nothing() {
        let mut run = Run::default();
        run.with(5, &[200, 10, 10], false);
        assert_eq!(run.with(20, &[200, 10, 5000], false), INITIAL);
        assert_eq!(run.with(1, &[900, 900, 900], false), INITIAL);
        assert_eq!(run.with(5 * SECOND, &[200], false), INITIAL);
    }

    #[test]
    fn the_limit_stays_in_its_range_and_follows_a_slower_route() {
        let mut run = Run::default();
        assert_eq!(run.with(50, &[], true), RateController::MAX_RATE, "a replica may have no peers");
        run.with(1, &[10, 10, 10], true);
        assert_eq!(run.with(10 * SECOND, &[90, 90, 90], true), RateController::MIN_RATE);
        assert!(run.with(620 * SECOND, &[90, 90, 90], true) > INITIAL);
    }

    #[test]
    fn a_simulated_10_mbit_uplink_is_used_well_and_its_queue_stays_short() {
        const CAPACITY: u64 = 1_250_000;
        let mut run = Run::default();
        let mut rate = run.with(1, &[30; 3], false);
        let mut queued = 0;
        let mut sent = 0;
        let mut longest_ms = 0;
        for step in 0..60 * SECOND {
            // Each sample shows the queue as it was one interval earlier.
            let delay_ms = queued * 1000 / CAPACITY;
            let leaving = (queued + rate / SECOND).min(CAPACITY / SECOND);
            queued = queued + rate / SECOND - leaving;
            sent += leaving;
            rate = run.with(1, &[30 + delay_ms; 3], true);
            // The first overshoot is larger, because the limit grows fast until then.
            longest_ms = if step < 3 * SECOND { 0 } else { longest_ms.max(delay_ms) };
        }
        assert!(longest_ms < 100, "{longest_ms}");
        assert!(sent > 60 * CAPACITY * 7 / 10, "{sent}");
    }

    #[test]
    fn a_limit_from_a_fast_route_does_not_outlast_a_pause_or_a_slow_route() {
        let mut run = Run::default();
        assert_eq!(run.with(50, &[10; 3], true), RateController::MAX_RATE);
        assert!(run.controller.is_ping_late(0, Duration::from_millis(40)));
        assert!(!run.controller.is_ping_late(0, Duration::from_millis(39)));
        run.controller.restart();
        assert_eq!(run.controller.bytes_per_second(), INITIAL);

        assert_eq!(run.with(50, &[10; 3], true), RateController::MAX_RATE);
        run.link = Some(1_250_000);
        run.with(SECOND, &[10; 3], false);
        assert_eq!(run.with(2, &[260; 3], false), 625_000);
        run.link = Some(0);
        assert_eq!(run.with(50, &[260; 3], false), 625_000, "other traffic does not lower an unused limit");
    }

    #[test]
    fn the_limit_recovers_within_seconds_after_a_hiccup() {
        let mut run = Run::default();
        run.with(10, &[2; 3], true);
        assert_eq!(run.with(6 * SECOND, &[150; 3], true), RateController::MIN_RATE);
        assert!(run.with(6 * SECOND, &[2; 3], true) > INITIAL / 2);
        assert!(run.with(4 * SECOND, &[2; 3], true) > 10 * INITIAL);
    }

    #[test]
    fn a_lasting_rise_that_the_transfers_do_not_cause_stops_throttling_them() {
        // The first rise counts as congestion, and the second only prevents growth.
        for lasting_ms in [150, 12] {
            let mut run = Run::default();
            run.with(10, &[2; 3], false);
            assert_eq!(run.with(3 * SECOND, &[150; 3], true), RateController::MIN_RATE);
            assert!(run.with(15 * SECOND, &[lasting_ms; 3], true) > INITIAL, "{lasting_ms}");
        }
    }

    #[test]
    fn a_busy_processor_that_delays_most_pings_does_not_keep_the_limit_low() {
        let mut run = Run::default();
        let mut rate = 0;
        for _ in 0..30 * SECOND / 5 {
            run.with(1, &[1; 3], true);
            rate = run.with(4, &[60; 3], true);
        }
        assert!(rate > 2 * INITIAL, "{rate}");
    }
}
