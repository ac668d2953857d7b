//! The schedule of ACME orders, under a simulated clock.

use outvote_https::{Failure, Fields, Schedule, Step};

const HOUR: u64 = 60 * 60;
const DAY: u64 = 24 * HOUR;
const START: u64 = 1_800_000_000;

fn certificate(lifetime: u64) -> Fields {
    let mut fields = Fields::default();
    fields.not_before = START;
    fields.not_after = START + lifetime;
    fields.serial = vec![128];
    fields
}

/// Returns the time of the next order, if the authority's renewal window is `window`.
fn next_order(
    schedule: &mut Schedule,
    current: Option<&Fields>,
    window: Option<(u64, u64)>,
    mut now: u64,
) -> u64 {
    loop {
        match schedule.next_step(current, now) {
            Step::Order => return now,
            Step::WaitUntil(time) => now = time,
            Step::CheckRenewalInfo => {
                if let Some((current, window)) = current.zip(window) {
                    schedule.on_renewal_window(current, window);
                }
                schedule.on_checked(None, now);
            }
        }
    }
}

#[test]
fn a_certificate_is_renewed_in_the_suggested_window_or_at_half_its_lifetime() {
    let current = certificate(90 * DAY);
    for (window, expected) in [
        (None, 45 * DAY),
        (Some((START + 60 * DAY, START + 62 * DAY)), 61 * DAY),
        // A window after the expiry leaves time for retries.
        (Some((START + 100 * DAY, START + 101 * DAY)), 81 * DAY),
        // A window in the past does not cause a loop of orders.
        (Some((0, 1)), 4 * HOUR),
    ] {
        let mut schedule = Schedule::default();
        schedule.on_issued(&current, START);
        assert_eq!(next_order(&mut schedule, Some(&current), window, START) - START, expected);
    }
}

#[test]
fn at_most_four_orders_fail_in_an_hour_even_if_each_one_crashes_the_replica() {
    let mut schedule = Schedule::default();
    let mut times = vec![START];
    for _ in 0..100 {
        let now = times[times.len() - 1];
        schedule.on_order_started(now);
        times.push(next_order(&mut schedule, None, None, now));
    }
    assert!(times.windows(5).all(|five| five[4] - five[0] > HOUR));
    assert!(times.windows(2).all(|two| two[1] - two[0] <= 4 * HOUR));
}

#[test]
fn a_requested_pause_is_kept_but_a_pause_from_a_wrong_clock_is_not() {
    let mut schedule = Schedule::default();
    schedule.on_order_started(START);
    schedule.on_failure(Failure::new("rate limit", "wait"), 2 * DAY, START);
    assert_eq!(schedule.next_step(None, START), Step::WaitUntil(START + 2 * DAY));
    assert_eq!(schedule.next_step(None, START - 365 * DAY), Step::Order);
}
