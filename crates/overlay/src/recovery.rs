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
    pub(crate) last_tick: (Instant, SystemTime),
    /// The first and the latest failed dial since there was a link.
    pub(crate) failures: Option<(Instant, Instant)>,
    /// The latest failed dial, even if there are links to other replicas.
    pub(crate) last_failure: Option<Instant>,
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
