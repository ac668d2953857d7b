//! Scenarios of `testing/scenarios.txt` about disks, power and restarts.

use crate::common::*;
use outvote_replica::{Event, Suspicion};
use outvote_sim::plan::{START_US, STUCK_US};
use outvote_sim::{Fault, Kind, Plan, RuleEffect, World};
use outvote_types::View;

/// Scenario 23. D3, D7
// Faults: F-R24, F-S06
#[test]
fn a_crash_at_any_moment_leads_to_no_second_vote() {
    for step in 0..60u64 {
        let mut plan = busy(step);
        let victim = id(usize::try_from(step % 4).unwrap());
        let at = START_US + 3_000 + step * 217;
        plan.faults = vec![(at, Fault::Crash(victim)), (at + 30_000, Fault::Restart(victim))];
        assert_plan_passes(plan);
    }
}

/// Scenario 23: the power fails after each log record in turn, while more has been signed or
/// written but not flushed. D3, D7
// Faults: F-R24
#[test]
fn a_crash_after_any_record_of_the_log_leads_to_no_second_vote() {
    for (victim, torn_writes) in [(0, false), (0, true), (1, false), (1, true)] {
        for records in 1..40 {
            let mut world = with(Plan { torn_writes, disk_us: 2_000, ..Plan::quiet(records, 4) });
            world.add_requests(0, 20);
            let is_there =
                |world: &World| world.machines[victim].disk.len() >= usize::try_from(records).unwrap();
            while !is_there(&world) {
                assert!(world.step());
            }
            crash(&mut world, victim);
            world.run_for(3_000);
            restart(&mut world, victim);
            commits(&mut world, 3);
            converges(&mut world);
            assert!(world.accused.is_empty(), "{:?}", world.accused);
        }
    }
}

/// Scenario 24. D7, D9, V7
// Faults: F-P02, F-P06
#[test]
fn the_cluster_survives_partial_full_and_rolling_restarts() {
    let mut world = cluster(4);
    commits(&mut world, 10);
    for group in [vec![0, 1], vec![0, 1, 2, 3], vec![0], vec![1], vec![2], vec![3]] {
        group.iter().for_each(|index| crash(&mut world, *index));
        world.run_for(100_000);
        group.iter().for_each(|index| restart(&mut world, *index));
        commits(&mut world, 5);
        converges(&mut world);
    }
}

/// Scenario 35. D2, T4
// Faults: F-P13
#[test]
fn a_timeout_certificate_survives_a_power_failure() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    for to in [0, 3] {
        world.rule(None, Some(to), Some(Kind::Timeout), RuleEffect::Drop);
        world.rule(None, Some(to), Some(Kind::Suspect), RuleEffect::Drop);
        world.rule(None, Some(to), Some(Kind::ViewChange), RuleEffect::Drop);
        world.rule(None, Some(to), Some(Kind::NewView), RuleEffect::Drop);
    }
    // Replicas 1, 2 and 3 suspect the leader, but only 1 and 2 learn that they are a quorum.
    world.rule(Some(0), None, None, RuleEffect::Drop);
    assert!(world.run_until(20 * SECOND, |w| status(w, 1).view > View(0) || status(w, 2).view > View(0)));
    world.run_for(20_000);
    let is_in = |world: &World, wanted: u64| (1..3).all(|index| status(world, index).view == View(wanted));
    assert!(is_in(&world, 1) && status(&world, 3).view == View(0), "{:?}", views(&world));
    (0..4).for_each(|index| crash(&mut world, index));
    // Drop all other relevant messages, so that only the timeout certificate can bring replica 3
    // into view 1.
    world.links.rules.clear();
    for kind in [Kind::Suspect, Kind::ViewChange, Kind::NewView, Kind::Certificate] {
        world.rule(None, None, Some(kind), RuleEffect::Drop);
    }
    (0..4).for_each(|index| restart(&mut world, index));
    assert_eq!(views(&world), [0, 1, 1, 0], "what the disks say");
    let resent =
        world.run_until(2 * SECOND, |w| status(w, 0).view == View(1) && status(w, 3).view == View(1));
    assert!(resent, "the certificate is sent again: {:?}", views(&world));
    world.links.rules.clear();
    commits(&mut world, 3);
    converges(&mut world);
}

/// Scenario 36. D7, D9
// Faults: F-R24
#[test]
fn stopping_starting_and_killing_leads_to_no_second_prepare() {
    for step in 0..20u64 {
        let mut plan = busy(100 + step);
        let at = START_US + 10_000 + step * 400;
        plan.faults = vec![
            (at, Fault::Crash(id(1))),
            (at + 5_000, Fault::Restart(id(1))),
            (at + 6_000 + step * 150, Fault::Crash(id(1))),
            (at + 20_000, Fault::Restart(id(1))),
        ];
        assert_plan_passes(plan);
    }
}

/// Scenario 41. D10, V4
#[test]
fn a_leader_that_restarts_hands_over_at_once() {
    let mut world = cluster(4);
    commits(&mut world, 5);
    crash(&mut world, 0);
    world.run_for(5_000);
    restart(&mut world, 0);
    let before = world.now_us;
    assert!(world.run_until(SECOND, |w| status(w, 2).view == View(1) && status(w, 2).normal));
    assert!(world.now_us - before < 100_000, "it took {} us", world.now_us - before);
    has_no_violation(&world);
}

/// D10: the others do not have to wait for a timeout.
// Faults: F-P10
#[test]
fn a_leader_that_shuts_down_cleanly_hands_over_first() {
    let mut world = cluster(4);
    commits(&mut world, 5);
    world.feed(id(0), Event::Stopping);
    world.run_for(2_000);
    crash(&mut world, 0);
    let before = world.now_us;
    assert!(world.run_until(SECOND, |w| status(w, 2).view == View(1) && status(w, 2).normal));
    assert!(world.now_us - before < 20_000, "it took {} us", world.now_us - before);
    assert!((1..4).all(|other| suspected(&world, other, Suspicion::LeaderResigned)));
    commits(&mut world, 5);
    restart(&mut world, 0);
    converges(&mut world);
}

/// D28: a leader whose disk hangs hands over, and takes part normally once the disk recovers.
// Faults: F-S16
#[test]
fn a_leader_whose_disk_hangs_hands_over_and_leads_again_after_recovery() {
    let mut world = cluster(4);
    commits(&mut world, 5);
    world.feed(id(0), Event::Disk { is_stuck: true });
    let before = world.now_us;
    assert!(world.run_until(SECOND, |w| status(w, 2).view == View(1) && status(w, 2).normal));
    assert!(world.now_us - before < 20_000, "it took {} us", world.now_us - before);
    assert!((1..4).all(|other| suspected(&world, other, Suspicion::LeaderResigned)));
    commits(&mut world, 5);
    // While its disk hangs, it does not start a view, even as its leader.
    for leader in 1..4 {
        world.feed(id(leader), Event::Disk { is_stuck: true });
        world.run_for(50_000);
        world.feed(id(leader), Event::Disk { is_stuck: false });
    }
    assert!(world.run_until(5 * SECOND, |w| status(w, 1).view == View(4)));
    world.run_for(100_000);
    assert!(!status(&world, 0).normal);
    world.feed(id(0), Event::Disk { is_stuck: false });
    assert!(world.run_until(SECOND, |w| (0..4).all(|other| status(w, other).normal)));
    assert_eq!(status(&world, 0).leader, id(0));
    commits(&mut world, 5);
    has_no_violation(&world);
    assert!(world.accused.is_empty(), "{:?}", world.accused);
}

/// D28: the others notice nothing when a leader's disk hangs in the middle of its lease, so the
/// leader must detect it.
// Faults: F-S16
#[test]
fn a_leader_whose_flush_never_returns_detects_it_and_hands_over() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.inject_fault(&Fault::Disk(id(0), STUCK_US));
    commits(&mut world, 1);
    world.run_for(3 * SECOND);
    assert_eq!(top_view(&world), 0);
    world.run_for(2 * SECOND);
    assert!(
        (1..4).all(|other| status(&world, other).view == View(1)
            && suspected(&world, other, Suspicion::LeaderResigned))
    );
    commits(&mut world, 3);
}

/// D10, V18: resigning at any moment, even while starting a view, never makes the leader
/// equivocate.
// Faults: F-P10, F-P13
#[test]
fn a_leader_that_stops_during_a_view_change_starts_the_view_at_most_once() {
    for step in 0..60u64 {
        let mut world = with(Plan { seed: 700 + step, ..Plan::quiet(700 + step, 4) });
        commits(&mut world, 3);
        crash(&mut world, 0);
        assert!(world.run_until(5 * SECOND, |w| status(w, 1).view == View(1)));
        world.run_for(step * 30);
        world.feed(id(1), Event::Stopping);
        restart(&mut world, 0);
        world.run_for(10_000);
        crash(&mut world, 1);
        commits(&mut world, 3);
        restart(&mut world, 1);
        converges(&mut world);
        assert!(world.accused.is_empty(), "{:?}", world.accused);
    }
}

/// Scenario 46. X2, X3
// Faults: F-P13
#[test]
fn a_leader_that_crashes_between_its_new_view_and_the_flush_is_not_accused() {
    for step in 0..25u64 {
        let mut world = with(Plan { seed: 300 + step, ..Plan::quiet(300 + step, 4) });
        commits(&mut world, 3);
        crash(&mut world, 0);
        assert!(world.run_until(5 * SECOND, |w| status(w, 1).view == View(1)));
        world.run_for(step * 60);
        crash(&mut world, 1);
        restart(&mut world, 0);
        world.run_for(50_000);
        restart(&mut world, 1);
        commits(&mut world, 3);
        assert!(world.accused.is_empty(), "{:?}", world.accused);
    }
}

/// Scenario 47. D18
#[test]
fn a_suspicion_sent_before_it_was_durable_silences_no_replica() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.rule(Some(0), None, Some(Kind::Heartbeat), RuleEffect::Drop);
    world.rule(Some(0), None, Some(Kind::Propose), RuleEffect::Drop);
    assert!(world.run_until(5 * SECOND, |w| suspected(w, 1, Suspicion::LeaderSilent)
        || suspected(w, 2, Suspicion::LeaderSilent)));
    (0..4).for_each(|index| crash(&mut world, index));
    world.links.rules.clear();
    (0..4).for_each(|index| restart(&mut world, index));
    commits(&mut world, 5);
    world.run_for(3 * SECOND);
    assert!((0..4).all(|index| !status(&world, index).observer));
}

/// Scenario 47: a replica with a slow disk may forget what it reported in STATUS and REPLY, because
/// those are not promises. D18
#[test]
fn a_status_and_a_reply_sent_before_they_were_durable_silence_no_replica() {
    let mut plan = Plan::quiet(47, 4);
    plan.torn_writes = false;
    let mut world = with(plan);
    commits(&mut world, 3);
    world.machines[3].disk_us = 3 * SECOND;
    world.run_for(SECOND / 10);
    commits_within(&mut world, 20, 2 * SECOND);
    world.run_for(SECOND + SECOND / 10);
    let on_disk = world.machines[3].disk.promise().unwrap().high_rank.sequence;
    let said = world.machines[0]
        .replica
        .as_ref()
        .unwrap()
        .peer_statuses()
        .find(|peer| peer.replica == id(3))
        .copied()
        .unwrap();
    assert!(said.committed > on_disk && said.rank.sequence > on_disk, "{said:?} outran {on_disk}");
    let replied = status(&world, 3).executed;
    assert!(replied > on_disk, "a REPLY for {replied} outran {on_disk}");
    let height = world.checkers.height();
    crash(&mut world, 3);
    world.machines[3].disk_us = 500;
    restart(&mut world, 3);
    assert!(status(&world, 3).high_rank.sequence.0 < height, "it has forgotten");
    world.run_for(2 * SECOND);
    assert!(!status(&world, 3).observer);
    crash(&mut world, 1);
    commits(&mut world, 5);
    converges(&mut world);
    assert!([0, 2, 3].iter().all(|index| !status(&world, *index).observer), "its vote is needed and counts");
}

/// Scenario 48. V7, D7, T1
// Faults: F-P02
#[test]
fn a_power_loss_of_the_whole_cluster_costs_one_view_change() {
    let mut world = cluster(4);
    commits(&mut world, 20);
    (0..4).for_each(|index| crash(&mut world, index));
    world.run_for(SECOND);
    (0..4).for_each(|index| restart(&mut world, index));
    commits(&mut world, 20);
    world.run_for(4 * SECOND);
    commits(&mut world, 1);
    assert_eq!(views(&world), [1, 1, 1, 1]);
    assert_eq!(status(&world, 2).timeout_us, 500_000);
}

/// Scenario 49, together with the tests of that number in the storage crate (two voting states in
/// one write) and the protocol crate (epochs). D13, D15
// Faults: F-S06
#[test]
fn torn_groups_at_power_loss_leave_no_lock_without_its_block() {
    for step in 0..30u64 {
        let mut plan = busy(500 + step);
        plan.disk_us = 4_000;
        let at = START_US + 5_000 + step * 411;
        let all = (0..4).map(id);
        plan.faults = all.clone().map(|id| (at, Fault::Crash(id))).collect();
        plan.faults.extend(all.map(|id| (at + 50_000, Fault::Restart(id))));
        assert_plan_passes(plan);
    }
}

// E18
#[test]
fn replicas_that_have_saved_when_idle_still_serve_their_checkpoint_after_a_restart() {
    let mut world = with(Plan { saves_when_idle: true, ..Plan::with_checkpoints(1, 4, 4) });
    crash(&mut world, 3);
    while world.checkers.height() < 22 {
        commits(&mut world, 1);
    }
    world.run_for(3 * SECOND);
    for index in 0..3 {
        assert_eq!(world.machines[index].flushed().map(|flushed| flushed.0), Some(22));
        crash(&mut world, index);
    }
    (0..4).for_each(|index| restart(&mut world, index));
    assert!(world.run_until(30 * SECOND, |world| world.faults.contains_key("state_transfer")));
    commits(&mut world, 1);
    converges(&mut world);
}
