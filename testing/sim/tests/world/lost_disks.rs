//! Scenarios of `testing/scenarios.txt` about disks that are wiped or restored from an
//! old copy.

use crate::common::*;
use outvote_adversary::Behaviour;
use outvote_replica::Voting;
use outvote_sim::disk::Disk;
use outvote_sim::plan::START_US;
use outvote_sim::{Fault, RuleEffect};

// Faults: F-S12
/// Scenario 25. D16, D17
// Faults: F-S12
#[test]
fn a_wiped_disk_makes_an_observer() {
    let mut world = cluster(4);
    commits(&mut world, 10);
    crash(&mut world, 3);
    world.machines[3].disk.wipe();
    world.machines[3].wipe_state();
    world.machines[3].voting = Voting::Observer { why: "the disk was wiped" };
    restart(&mut world, 3);
    commits(&mut world, 10);
    converges(&mut world);
    assert!(status(&world, 3).observer);
    assert_eq!(status(&world, 3).executed.0, world.checkers.height(), "it follows");
    // The observer's vote must not count.
    crash(&mut world, 2);
    let height = world.checkers.height();
    world.add_requests(0, 1);
    world.run_for(5 * SECOND);
    assert_eq!(world.checkers.height(), height, "two voters and an observer are no quorum");
}

// Faults: F-S12
/// Scenario 25: a replica with a wiped disk keeps voting with its key, as it would from a new
/// directory, and equivocates at every opportunity. The others tolerate it like any liar, and prove
/// its equivocation. D16, D17, X1
// Faults: F-S12, F-R24
#[test]
fn peers_survive_the_equivocation_of_a_wiped_key() {
    for behaviour in [Behaviour::Honest, Behaviour::Equivocate] {
        let mut world = with_liars(4, &[(0, Behaviour::Honest)]);
        commits(&mut world, 10);
        crash(&mut world, 0);
        let wiped = Disk::first(&world.committee);
        world.machines[0].disk = wiped;
        world.machines[0].wipe_state();
        world.machines[0].incarnation = 0;
        world.machines[0].adversary.behave(behaviour);
        // Make it lead from the first slot again before any peer can show it what it signed there.
        world.rule(None, Some(0), None, RuleEffect::Drop);
        restart(&mut world, 0);
        let client = world.add_client(0);
        world.request(client, 1, b"another first block", &[0]);
        world.run_for(SECOND / 5);
        world.links.rules.clear();
        commits(&mut world, 20);
        world.run_for(3 * SECOND);
        converges(&mut world);
        assert!(
            world.accused.iter().any(|(by, whom, _)| *by != id(0) && *whom == id(0)),
            "{:?}",
            world.accused
        );
        assert!((1..4).all(|index| !status(&world, index).observer));
    }
}

// Faults: F-S14
/// D18, D22: as soon as it returns, peers show it what it forgot, so it does not even send its
/// first VIEWCHANGE.
// Faults: F-S14, F-O06
#[test]
fn an_old_copy_of_a_disk_is_detected_before_it_votes() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.inject_fault(&Fault::CopyDisk(id(3)));
    for victim in [0, 1] {
        crash(&mut world, victim);
        commits(&mut world, 3);
        restart(&mut world, victim);
    }
    let height = world.checkers.height();
    world.inject_fault(&Fault::OldCopy(id(3)));
    assert!(status(&world, 3).executed.0 < height, "it has forgotten");
    commits(&mut world, 3);
    converges(&mut world);
    assert!(status(&world, 3).observer);
    // It remains an observer after a restart, without another reminder.
    crash(&mut world, 3);
    world.rule(None, Some(3), None, RuleEffect::Drop);
    restart(&mut world, 3);
    assert!(status(&world, 3).observer);
}

/// D18: a copy that is restored before anything else was signed has lost nothing.
#[test]
fn an_up_to_date_copy_does_not_silence_the_replica() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.run_for(SECOND);
    world.inject_fault(&Fault::CopyDisk(id(3)));
    world.inject_fault(&Fault::OldCopy(id(3)));
    commits(&mut world, 30);
    crash(&mut world, 0);
    commits(&mut world, 3);
    converges(&mut world);
    assert!((1..4).all(|index| !status(&world, index).observer));
}

// Faults: F-S14
/// D18, D22: whenever the copy is taken and restored, no other replica is harmed, and peers that
/// relied on its votes show them to it.
// Faults: F-S14, F-R24
#[test]
fn an_old_copy_restored_at_any_moment_does_no_harm() {
    for step in 0..40u64 {
        let mut plan = busy(700 + step);
        let victim = id(usize::try_from(step % 4).unwrap());
        plan.liars = vec![(victim, Behaviour::Honest)];
        let copied = START_US + 2_000 + step * 311;
        plan.faults =
            vec![(copied, Fault::CopyDisk(victim)), (copied + 10_000 + step * 7_000, Fault::OldCopy(victim))];
        assert_plan_passes(plan);
    }
}
