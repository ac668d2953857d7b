//! Tests the priority of established sessions over a crowd of newcomers.

use crate::common::storms::{ESTABLISHED, LATECOMER, NEWCOMERS, Storm};
use crate::common::*;
use outvote_replica::Suspicion;

/// P15
#[test]
fn established_sessions_get_nine_turns_in_ten_and_newcomers_get_the_unused_ones() {
    let mut storm = Storm::begin(false);
    storm.run_for_ms(100);
    let before = storm.done(ESTABLISHED) + storm.done(NEWCOMERS);
    let newcomers_before = storm.done(NEWCOMERS);
    storm.run_for_ms(400);
    let all = storm.done(ESTABLISHED) + storm.done(NEWCOMERS) - before;
    let newcomers = storm.done(NEWCOMERS) - newcomers_before;
    assert!(all > 400 && (8..=12).contains(&(100 * newcomers / all)), "newcomers got {newcomers} of {all}");
    // With a tenth of the turns, the remaining newcomers would need several seconds.
    assert!(storm.world.run_until(SECOND, outvote_sim::World::all_clients_done));
    assert_eq!(top_view(&storm.world), 0);
    has_no_violation(&storm.world);
}

/// P15, V2
#[test]
fn a_leader_that_gives_priority_is_replaced_only_if_it_censors() {
    let honest = Storm::begin(false).with_latecomer();
    assert_eq!(honest.world.clients[LATECOMER].done, 1);
    assert!(honest.done(NEWCOMERS) < NEWCOMERS.len() as u64 / 2, "most newcomers are still waiting");
    assert!((1..4).all(|follower| !suspected(&honest.world, follower, Suspicion::RequestBypassed)));
    assert_eq!(top_view(&honest.world), 0);
    has_no_violation(&honest.world);

    let mut censored = Storm::begin(true).with_latecomer();
    assert!(censored.world.run_until(10 * SECOND, |world| world.clients[LATECOMER].is_done()));
    assert!(top_view(&censored.world) > 0);
    has_no_violation(&censored.world);
}
