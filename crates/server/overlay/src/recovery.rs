//! Decides when to replace iroh's endpoint, which can stay stuck after a change of network.

use std::cell::Cell;
use std::sync::Once;
use std::time::{Duration, Instant, SystemTime};

/// A longer gap between two ticks means that the machine slept or the process was frozen.
const SLEEP_MIN: Duration = Duration::from_secs(10);
/// How long dialling may fail while there is no link at all.
const ISOLATION_MAX: Duration = Duration::from_secs(60);
/// A dial normally takes less than this.
const SLOW_DIAL: Duration = Duration::from_secs(1);
/// A failed dial counts as recent for this long.
const RECENT: Duration = Duration::from_secs(10);

thread_local! {
    static HAS_PANICKED: Cell<bool> = const { Cell::new(false) };
}

/// Watches one endpoint, on the thread that runs all of its tasks.
#[derive(Debug)]
pub(crate) struct Watchdog {
    /// The monotonic clock stops during sleep on some systems, and the wall clock can be set back.
    last_tick: (Instant, SystemTime),
    /// The first and the latest failed dial since there was a link.
    failures: Option<(Instant, Instant)>,
    /// The latest failed dial, even if there are links to other replicas.
    last_failure: Option<Instant>,
}

impl Watchdog {
    pub(crate) fn new() -> Self {
        // Tokio catches a panic in one of iroh's tasks, and only the hook learns of it.
        static HOOK: Once = Once::new();
        HOOK.call_once(|| {
            let previous = std::panic::take_hook();
            std::panic::set_hook(Box::new(move |info| {
                HAS_PANICKED.set(true);
                previous(info);
            }));
        });
        HAS_PANICKED.set(false);
        Self { last_tick: (Instant::now(), SystemTime::now()), failures: None, last_failure: None }
    }

    pub(crate) fn dial_failed(&mut self) {
        let now = Instant::now();
        self.failures = Some((self.failures.map_or(now, |(first, _)| first), now));
        self.last_failure = Some(now);
    }

    /// Returns true if a dial has failed recently, or if the oldest one under way is slow.
    pub(crate) fn is_dial_stuck(&self, oldest_start: Option<Instant>) -> bool {
        self.last_failure.is_some_and(|last| last.elapsed() < RECENT)
            || oldest_start.is_some_and(|start| start.elapsed() >= SLOW_DIAL)
    }

    /// Returns the reason to replace the endpoint, if there is one. Call this once per second.
    pub(crate) fn tick(&mut self, has_link: bool) -> Option<&'static str> {
        let (monotonic, wall) = std::mem::replace(&mut self.last_tick, (Instant::now(), SystemTime::now()));
        if has_link {
            self.failures = None;
        }
        if HAS_PANICKED.get() {
            Some("one of its tasks panicked")
        } else if monotonic.elapsed().max(wall.elapsed().unwrap_or_default()) > SLEEP_MIN {
            Some("this machine was asleep")
        } else if self.failures.is_some_and(|(first, latest)| latest - first > ISOLATION_MAX) {
            Some("no replica has been reachable for a minute")
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Watchdog;
    use std::time::{Duration, Instant, SystemTime};

    const ASLEEP: Option<&str> = Some("this machine was asleep");

    fn ago(seconds: u64) -> Instant {
        Instant::now() - Duration::from_secs(seconds)
    }

    #[test]
    fn a_panic_that_tokio_catches_replaces_only_the_endpoint_of_its_thread() {
        let mut watchdog = Watchdog::new();
        std::thread::spawn(|| panic!("another thread fails")).join().unwrap_err();
        assert_eq!(watchdog.tick(true), None);

        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(runtime.spawn(async { panic!("a task fails") })).unwrap_err();
        assert_eq!(watchdog.tick(true), Some("one of its tasks panicked"));
        assert_eq!(Watchdog::new().tick(true), None, "the next endpoint is not replaced");
    }

    #[test]
    fn a_gap_on_either_clock_counts_as_sleep() {
        let wall = SystemTime::now();
        let minute = Duration::from_secs(60);
        for (case, last_tick, expected) in [
            ("an ordinary tick", (ago(1), wall), None),
            ("the monotonic clock stopped during sleep", (ago(1), wall - minute), ASLEEP),
            ("the wall clock was set back", (ago(1), wall + minute), None),
            ("the wall clock was set back during sleep", (ago(11), wall + minute), ASLEEP),
        ] {
            let mut watchdog = Watchdog::new();
            watchdog.last_tick = last_tick;
            assert_eq!(watchdog.tick(true), expected, "{case}");
            assert_eq!(watchdog.tick(true), None, "{case}: the gap counts once");
        }
    }

    #[test]
    fn dials_must_keep_failing_for_a_minute_without_any_link() {
        let failed_once = |seconds| {
            let mut watchdog = Watchdog::new();
            watchdog.failures = Some((ago(seconds), ago(seconds)));
            assert_eq!(watchdog.tick(false), None, "an idle endpoint is not replaced");
            watchdog
        };
        for (seconds, expected) in [(30, None), (61, Some("no replica has been reachable for a minute"))] {
            let mut watchdog = failed_once(seconds);
            watchdog.dial_failed();
            assert_eq!(watchdog.tick(false), expected);
        }

        let mut watchdog = failed_once(61);
        assert_eq!(watchdog.tick(true), None);
        watchdog.dial_failed();
        assert_eq!(watchdog.tick(false), None, "a link restarts the minute");
    }

    #[test]
    fn dialling_is_stuck_after_a_recent_failure_or_during_a_slow_dial() {
        let mut watchdog = Watchdog::new();
        assert!(!watchdog.is_dial_stuck(None) && watchdog.is_dial_stuck(Some(ago(1))));
        watchdog.dial_failed();
        assert_eq!(watchdog.tick(true), None);
        assert!(watchdog.is_dial_stuck(None), "a link to another replica does not hide the failure");
        watchdog.last_failure = Some(ago(10));
        assert!(!watchdog.is_dial_stuck(None));
    }
}
