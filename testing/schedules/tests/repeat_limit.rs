//! Tests a connection's credit for repeated requests under random thread schedules (fault F-P12).

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

#[path = "../../../crates/node/src/serving/clients/repeat_limit.rs"]
#[allow(dead_code, reason = "its other half is one lock, and the clock")]
mod repeat_limit;

use outvote_schedules::{explore, sync};
use repeat_limit::{RepeatLimit, Repeated, Repeats};
use std::time::{Duration, Instant};
use sync::Arc;

/// The credit that each verifier thread adds. It does so twice.
const EARNED: usize = 3;
/// The number of repeated requests that the reader charges. It does so twice.
const REPEATED: usize = 4;
/// The number of repeats that the limit allows without delay. Charging this many more turns any
/// missing credit into a measurable wait.
const FREE_REPEATS: usize = 20_000;

// Faults: F-P12
#[test]
fn credit_is_spent_exactly_once_despite_concurrent_additions() {
    let now = Instant::now();
    explore(move || {
        let line = RepeatLimit::new(now);
        let repeats = Arc::new(Repeats::new(&line));
        let adders = [0, 1].map(|_| {
            let earned = repeats.resend_credit().clone();
            sync::thread::spawn(move || (0..2).for_each(|_| earned.add(EARNED)))
        });
        let spender = {
            let repeats = Arc::clone(&repeats);
            sync::thread::spawn(move || {
                for _ in 0..2 {
                    let _ = repeats.charge(now, Repeated { executed: 0, others: REPEATED });
                }
            })
        };
        adders.into_iter().for_each(|thread| thread.join().unwrap());
        spender.join().unwrap();
        // Repeats that were charged before the credit arrived used up the shared limit instead, so
        // the total is the same in every schedule.
        let (all, spent) = (4 * EARNED, 2 * REPEATED);
        let wait_of = |count: usize| Duration::from_secs(1) * u32::try_from(count).unwrap() / 20_000;
        let in_line =
            repeats.charge(now, Repeated { executed: 0, others: all + FREE_REPEATS }).unwrap_or_default();
        assert_eq!(in_line, wait_of(spent), "nothing that was earned is lost or spent twice");
    });
}
