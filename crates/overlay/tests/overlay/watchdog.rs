//! When an endpoint is replaced. These tests move the watchdog's timestamps instead of waiting.

use crate::recovery::Watchdog;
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
    let (wall, minute) = (SystemTime::now(), Duration::from_secs(60));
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
