//! Scenarios of `testing/scenarios.txt` about checkpoints, state transfer and block
//! retention.

use crate::common::*;
use outvote_replica::Suspicion;
use outvote_sim::{Fault, Kind, Plan, RuleEffect, World};
use outvote_types::{Data, Fetch, Sequence};

/// Scenario 37. C7, D21
#[test]
fn a_state_transfer_to_below_the_lock_keeps_the_lock_and_its_block() {
    let mut world = a_state_below_the_lock();
    assert!(world.faults.contains_key("state_transfer"), "the state came from peers");
    let lock = status(&world, 3).high_rank;
    assert!(lock.sequence > status(&world, 3).stable, "the lock lies above what was fetched");
    // The other holders of the block are fewer than a quorum, so the replica with the old lock must
    // supply it.
    crash(&mut world, 0);
    commits(&mut world, 5);
    assert!(top_view(&world) >= 1);
    assert!(status(&world, 3).high_rank > lock);
    restart(&mut world, 0);
    converges(&mut world);
}

/// C11
#[test]
fn a_laggard_aborts_a_transfer_that_cannot_finish_and_catches_up_through_blocks() {
    let mut world = a_transfer_that_nobody_can_finish();
    let last = status(&world, 1).stable;
    commits_within(&mut world, 40, 60 * SECOND);
    assert!(has_checkpoint_above(&mut world, last), "the next checkpoint needs the laggard");
    assert!(world.faults.contains_key("state_restored"), "{:?}", world.faults);
    restart(&mut world, 0);
    converges(&mut world);
}

/// C6: a process that starts with a partially transferred state first requests the rest.
// Faults: F-P13
#[test]
fn a_transfer_interrupted_by_a_crash_resumes_immediately() {
    let mut world = a_transfer_that_nobody_can_finish();
    crash(&mut world, 3);
    restart(&mut world, 3);
    world.run_for(0);
    let transfer = world.machines[3].ledger.as_ref().and_then(|ledger| ledger.transfer());
    assert!(transfer.is_some_and(|transfer| transfer.wake_at().is_some()), "it waits for no answer");
}

/// C6, D5: when old blocks are pruned, the last stable checkpoint survives a restart.
// Faults: F-X05
#[test]
fn a_laggard_fetches_the_state_from_replicas_that_have_all_restarted() {
    let mut world = all_who_have_the_state_restart();
    commits_within(&mut world, 10, 60 * SECOND);
    assert!(world.faults.contains_key("state_transfer"), "{:?}", world.faults);
    restart(&mut world, 0);
    converges(&mut world);
}

/// Scenario 68. C13, C14
#[test]
fn a_laggard_gets_a_state_although_a_liar_chose_the_stable_checkpoint() {
    let mut world = stalls::a_checkpoint_becomes_stable_after_its_snapshot_is_gone();
    let late = status(&world, 0).stable;
    commits_within(&mut world, 20, 60 * SECOND);
    assert!(world.faults.contains_key("state_transfer"), "{:?}", world.faults);
    converges(&mut world);
    // Pruning resumes as soon as a checkpoint becomes stable in time.
    assert!(stalls::HOLDERS.iter().all(|at| world.machines[*at].archive.oldest() > late));
}

/// Scenario 69. C15
#[test]
fn a_restart_long_after_the_last_stable_checkpoint_still_serves_it() {
    let mut world = stalls::the_holders_restart_long_after_the_last_stable_checkpoint();
    let stable = status(&world, 0).stable;
    commits_within(&mut world, 20, 60 * SECOND);
    assert!(world.faults.contains_key("state_transfer"), "{:?}", world.faults);
    converges(&mut world);
    // The savepoint advances again, so the next restart replays less.
    for at in stalls::HOLDERS {
        assert!(world.machines[at].ledger.as_ref().unwrap().executor().restarts_at() > stable);
    }
}

/// Scenario 69, in a cluster that prunes no blocks. C15
#[test]
fn replicas_that_once_fetched_a_state_can_serve_one_after_a_restart() {
    let mut world = stalls::the_holders_restart_with_gaps_in_their_archives();
    commits_within(&mut world, 10, 60 * SECOND);
    converges(&mut world);
}

/// Scenario 71. D5, C15
#[test]
fn a_power_loss_right_after_a_checkpoint_does_not_lose_its_state() {
    let mut world = stalls::the_holders_lose_power_right_after_a_checkpoint();
    commits_within(&mut world, 10, 60 * SECOND);
    assert!(world.faults.contains_key("state_transfer"), "{:?}", world.faults);
    converges(&mut world);
}

/// C5: a fetched range ends with a block's own certificate, so a restart must not lose the
/// certificates of replayed blocks.
#[test]
fn certificates_are_restored_from_the_log_with_their_blocks() {
    let mut plan = Plan::quiet(17, 4);
    plan.flush_blocks = u64::MAX;
    let mut world = with(plan);
    commits(&mut world, 12);
    let last = status(&world, 1).executed;
    // Lists the blocks that can be fetched with their own certificate.
    let certified = |world: &World| -> Vec<u64> {
        let has_own = |at: &u64| {
            let first = Sequence(*at);
            let last = Sequence(*at);
            let fetch = Fetch::Range { first, last, replica: id(3) };
            matches!(world.machines[1].serve(&fetch), Some(Data::Range { certificate, .. }) if certificate.sequence.0 == *at)
        };
        (1..=last.0).filter(has_own).collect()
    };
    let before = certified(&world);
    assert!(before.len() > 8, "{before:?} of {last:?}");
    crash(&mut world, 1);
    restart(&mut world, 1);
    world.run_until(10 * SECOND, |world| status(world, 1).executed >= last);
    assert_eq!(certified(&world), before);
}

/// However many checkpoints occur while the database is flushing one, it is only polled
/// occasionally.
#[test]
fn a_slow_database_is_not_polled_in_a_busy_loop() {
    let mut plan = Plan::with_checkpoints(9, 4, 4);
    plan.flush_lasts_blocks = u32::MAX;
    let mut world = with(plan);
    commits(&mut world, 30);
    let end = world.now_us + SECOND;
    let mut steps = 0;
    while world.now_us < end {
        world.step();
        steps += 1;
    }
    assert!(steps < 2_500, "{steps} steps of an idle cluster in a second");
}

/// Scenario 10: the replicas in a view change have different checkpoints. V16, C7
#[test]
fn replicas_with_different_checkpoints_change_the_view() {
    let mut world = with(Plan::with_checkpoints(9, 4, 4));
    world.inject_fault(&Fault::Partition(vec![id(3)]));
    commits(&mut world, 12);
    world.links.heal_links();
    crash(&mut world, 0);
    commits(&mut world, 5);
    converges(&mut world);
}

/// Scenario 11. N7
#[test]
fn a_replica_that_stabilises_late_causes_no_view_change() {
    let mut world = with(Plan::with_checkpoints(9, 4, 4));
    world.rule(None, Some(3), Some(Kind::Checkpoint), RuleEffect::Drop);
    world.rule(None, Some(3), Some(Kind::Stable), RuleEffect::Drop);
    commits(&mut world, 40);
    assert_eq!(top_view(&world), 0);
    world.links.rules.clear();
    commits(&mut world, 5);
    converges(&mut world);
}

/// Scenario 13. C2, V14
#[test]
fn a_checkpoint_that_stabilises_after_the_suspicion_does_no_harm() {
    let mut world = with(Plan::with_checkpoints(9, 4, 4));
    world.rule(None, None, Some(Kind::Checkpoint), RuleEffect::Hold);
    commits(&mut world, 6);
    crash(&mut world, 0);
    assert!(world.run_until(5 * SECOND, |w| suspected(w, 1, Suspicion::LinkDown)
        || suspected(w, 1, Suspicion::LeaderSilent)));
    world.clear_rules();
    commits(&mut world, 6);
    assert!(status(&world, 1).stable >= Sequence(4));
    restart(&mut world, 0);
    converges(&mut world);
}

/// Checkpoints triggered by size fall on the same blocks on every replica, despite restarts and a
/// state transfer, and each becomes stable. C1
#[test]
fn checkpoints_triggered_by_size_agree_across_restarts_and_transfers() {
    let mut plan = Plan::with_checkpoints(9, 4, 1_000);
    plan.parameters.checkpoint_bytes = 2_000;
    plan.flush_blocks = 1;
    let mut world = with(plan);
    commits(&mut world, 13);
    for index in [1, 2, 3, 0] {
        crash(&mut world, index);
        commits(&mut world, 3);
        restart(&mut world, index);
        commits(&mut world, 4);
    }
    world.inject_fault(&Fault::Partition(vec![id(3)]));
    commits(&mut world, 60);
    world.links.heal_links();
    assert!(world.run_until(30 * SECOND, |world| world.faults.contains_key("state_transfer")));
    converges(&mut world);
    commits(&mut world, 20);
    converges(&mut world);
    world.run_for(5 * SECOND);
    for index in 0..4 {
        let stable = status(&world, index).stable;
        let executed = status(&world, index).executed;
        assert!(stable.0 + 10 > executed.0, "replica {index}: {stable:?} of {executed:?}");
    }
}
