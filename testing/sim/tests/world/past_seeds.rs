//! Regression tests: seeds on which a campaign once failed. A change to the generators may alter
//! what a seed does, but they are cheap to keep.

use crate::common::*;
use outvote_adversary::Behaviour;
use outvote_sim::outcome::heal_and_check_liveness;
use outvote_sim::{Fault, Mode, Plan, Run};
use outvote_types::Mode as Trust;

/// Pairs of seed and replica count.
const PAST_FAILURES: [(u64, usize); 29] = [
    (1_008, 4),
    (2_339, 4),
    (3_864, 4),
    (20_624, 4),
    (60_116, 4),
    (100_202, 4),
    (300_215, 4),
    (301_419, 4),
    (302_885, 4),
    (1_014_305, 4),
    (1_031_657, 4),
    (1_605_226, 4),
    (1_607_012, 4),
    (1_702_407, 4),
    (1_712_430, 4),
    (1_754_553, 4),
    (1_800_800, 4),
    (1_806_307, 4),
    (2_058_937, 4),
    (2_082_967, 4),
    (2_113_759, 4),
    (2_163_789, 4),
    (1_011, 7),
    (1_127, 7),
    (200_547, 7),
    (2_343_863, 7),
    (2_350_611, 7),
    (2_701_231, 7),
    (2_435_669, 13),
];

/// The same for federated mode.
const PAST_FEDERATED_FAILURES: [(u64, usize); 10] = [
    (854, 5),
    (156_044, 5),
    (421, 1),
    (5_019, 1),
    (5_481, 1),
    (7_161, 1),
    (8_695, 1),
    (11_131, 1),
    (7_230, 3),
    (11_411, 3),
];

/// Seeds that choose their own mode and replica count.
const PAST_MIXED_FAILURES: [u64; 1] = [69_853];

#[test]
#[ignore = "slow"]
fn seeds_that_once_failed_still_pass() {
    let of = |trust| move |(seed, replicas)| Run::of(seed, Mode::default(), Some(trust), Some(replicas));
    let in_trust = PAST_FEDERATED_FAILURES.into_iter().map(of(Trust::Federated));
    let mixed = PAST_MIXED_FAILURES.into_iter().map(|seed| Run::of(seed, Mode::default(), None, None));
    for run in PAST_FAILURES.into_iter().map(of(Trust::Byzantine)).chain(in_trust).chain(mixed) {
        let outcome = run.simulate(false);
        assert!(outcome.passed(), "{}: {:?} {:?}", outcome.command(), outcome.violations, outcome.stall);
    }
}

/// One liar keeps offering a state that it never sends, and the other liar is silent.
// C11
#[test]
fn a_state_transfer_waits_only_once_for_a_silent_peer() {
    let outcome = Run::of(39_595, Mode::default(), Some(Trust::Byzantine), Some(7)).simulate(false);
    assert!(outcome.passed(), "{}: {:?} {:?}", outcome.command(), outcome.violations, outcome.stall);
}

/// The network is asynchronous while a replica fetches a state.
// Faults: F-N18
#[test]
fn a_state_transfer_survives_an_asynchronous_network() {
    for seed in [533, 982] {
        let outcome = Run::of(seed, Mode::default(), None, None).simulate(false);
        assert!(outcome.passed(), "{}: {:?} {:?}", outcome.command(), outcome.violations, outcome.stall);
        let mut pairs = outcome.coverage.triples().map(|(_, state, fault, _)| (state, fault));
        assert!(pairs.any(|pair| pair == ("fetching_state", "asynchrony")), "{}", outcome.command());
    }
}

/// Several peers report that a state is gone, after each has left a request for blocks unanswered.
// C10
#[test]
fn a_state_transfer_does_not_wait_after_an_ambiguous_refusal() {
    let outcome = Run::of(47_246, Mode::default(), None, None).simulate(false);
    assert!(outcome.passed(), "{}: {:?} {:?}", outcome.command(), outcome.violations, outcome.stall);
}

/// Seed 1006144. A request is ordered while one of three correct replicas is cut off, and another
/// later loses its state. Both fetch a later state, so only the third can report the request's
/// outcome, and the liar's answers match nothing. This is reported as a known limitation and does
/// not count as a stall.
#[test]
fn outcomes_that_too_few_replicas_know_stay_pending() {
    let mut plan = Plan::with_checkpoints(3, 4, 4);
    plan.liars = vec![(id(3), Behaviour::CorruptAnswers)];
    let mut world = with(plan);
    commits(&mut world, 3);
    world.inject_fault(&Fault::Partition(vec![id(2)]));
    // Its client is not listening yet.
    let client = world.add_client(0);
    let request = world.clients[client].sign(1, b"of which nobody is told");
    world.submit_to(&request, &[0, 1]);
    for _ in 0..60 {
        commits(&mut world, 1);
    }
    world.links.heal_links();
    commits(&mut world, 5);
    converges(&mut world);
    world.inject_fault(&Fault::LoseState(id(1)));
    restart(&mut world, 1);
    commits(&mut world, 5);
    converges(&mut world);
    assert_eq!(world.faults.get("state_transfer"), Some(&2), "{:?}", world.faults);
    let now_us = world.now_us;
    world.clients[client].track(request, now_us);
    world.wake(client);
    assert_eq!(heal_and_check_liveness(&mut world), None);
    assert_eq!((world.requests_waiting(), world.faults.get("outcomes_untold")), (1, Some(&1)));
    has_no_violation(&world);
}
