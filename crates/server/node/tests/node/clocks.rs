//! Tests detecting a wrong clock by majority, even if one replica lies about its time.

use outvote_node::clocks::{ClockComparison, ClockReading, compare, prevents_voting};
use std::time::Duration;

const MINUTE_US: i64 = 60_000_000;
/// Of four replicas one may lie.
const F: usize = 1;

/// Clocks that were read within two milliseconds each.
fn compared(ahead_us: &[Option<i64>]) -> ClockComparison {
    let readings: Vec<_> = ahead_us
        .iter()
        .map(|ahead| ahead.map(|ahead_us| ClockReading { ahead_us, error_us: 1_000 }))
        .collect();
    compare(&readings, F)
}

/// Whose clocks are off, by their places.
fn off(compared: &ClockComparison) -> Vec<usize> {
    let is_off = |at: &usize| compared.clocks[*at].is_some_and(|clock| clock.is_off);
    (0..compared.clocks.len()).filter(is_off).collect()
}

// W2
#[test]
fn every_replica_identifies_the_one_wrong_clock() {
    let found = compared(&[Some(0), Some(300), Some(-MINUTE_US), Some(-200)]);
    assert!(found.has_majority && off(&found) == [2], "{found:?}");
    assert_eq!(found.clocks[2].unwrap().ahead_us / 1_000_000, -59, "less the one in the middle");
    assert_eq!(found.clocks[1].unwrap().ahead_us, 0, "so little cannot be measured");
    // The reader's own clock is the wrong one: all others are off to it, and none of them is.
    let found = compared(&[Some(0), Some(MINUTE_US), Some(MINUTE_US), Some(MINUTE_US + 500)]);
    assert!(found.has_majority && off(&found) == [0], "{found:?}");
    // The largest offset that the protocol tolerates.
    assert!(off(&compared(&[Some(0), Some(0), Some(90_000), Some(-90_000)])).is_empty());
}

#[test]
fn a_liar_cannot_make_a_correct_clock_look_wrong() {
    for reported_us in [0, 1, u64::MAX] {
        let lie = ClockReading::new(reported_us, 1_700_000_000_000_000, Duration::from_millis(1));
        let found = compare(&[Some(ClockReading::OWN), Some(lie), Some(ClockReading::OWN), None], F);
        assert!(found.has_majority && off(&found) == [1], "{reported_us}: {found:?}");
        // Beside one other alone, nobody knows who is right.
        let found = compare(&[Some(ClockReading::OWN), Some(lie), None, None], F);
        assert!(!found.has_majority, "{reported_us}: {found:?}");
    }
}

#[test]
fn two_against_two_have_no_majority() {
    let found = compared(&[Some(3_000_000), Some(3_000_000), Some(0), Some(0)]);
    assert!(!found.has_majority, "{found:?}");
    assert_eq!(
        found.clocks.iter().map(|clock| clock.unwrap().ahead_us).collect::<Vec<_>>(),
        [3_000_000, 3_000_000, 0, 0]
    );
}

#[test]
fn at_most_f_clock_readings_give_no_comparison() {
    let found = compared(&[Some(0), None, None, None]);
    assert_eq!(found, ClockComparison { clocks: vec![None; 4], has_majority: true });
}

#[test]
fn a_slow_response_does_not_mark_a_clock_as_wrong() {
    // It was on its way for two seconds, nobody knows in which direction.
    let late = ClockReading::new(1_000_900_000, 1_000_000_000, Duration::from_secs(2));
    assert_eq!((late.ahead_us, late.error_us), (-100_000, 1_000_000));
    let found = compare(&[Some(ClockReading::OWN), Some(ClockReading::OWN), Some(late), None], F);
    assert!(off(&found).is_empty(), "{found:?}");
}

// W2, W4
#[test]
fn a_clock_that_is_behind_costs_the_vote_sooner_than_one_that_is_ahead() {
    assert!(prevents_voting(-200_000) && !prevents_voting(-50_000));
    assert!(prevents_voting(MINUTE_US) && !prevents_voting(200_000));
}
