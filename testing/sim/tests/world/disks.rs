//! Tests disks that fail, corrupt data, fill up or lose writes. Within the tolerated limit
//! everything is repaired. Beyond it, replicas stop and report what is missing.

use crate::common::*;
use outvote_replica::{Note, Record, Voting, VotingState, WriteId};
use outvote_sim::disk::Disk;
use outvote_sim::plan::START_US;
use outvote_sim::random::Random;
use outvote_sim::{Fault, Mode, Options, Plan, World, campaign};
use outvote_types::{Data, Digest, Epoch, Fetch, Rank, Sequence, View};
use std::collections::BTreeSet;

// Faults: F-S01
#[test]
fn a_failed_flush_stops_the_replica_and_nothing_is_lost() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.inject_fault(&Fault::FlushFails(id(2), 500_000));
    commits(&mut world, 3);
    assert!(
        world.run_until(SECOND, |world| world.status(2).is_none()) || world.faults.contains_key("restart")
    );
    world.run_for(SECOND);
    assert!(world.status(2).is_some(), "it is started again");
    commits(&mut world, 10);
    converges(&mut world);
}

// Faults: F-S02
#[test]
fn a_full_disk_stops_its_replica_until_there_is_space() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.inject_fault(&Fault::DiskFull(id(1)));
    commits(&mut world, 5);
    assert!(world.status(1).is_none(), "nothing can be written, so nothing is said");
    world.inject_fault(&Fault::Restart(id(1)));
    commits(&mut world, 5);
    assert!(world.status(1).is_none(), "a start does not help");
    world.inject_fault(&Fault::DiskSpace(id(1)));
    commits(&mut world, 5);
    converges(&mut world);
}

// Faults: F-S07
#[test]
fn a_corrupt_record_in_the_middle_of_the_log_is_repaired_from_peers() {
    let mut repaired = 0;
    for index in 0..40 {
        let mut plan = Plan::with_checkpoints(8, 4, 64);
        plan.gives_up_blocks = true;
        let mut world = with(plan);
        commits(&mut world, 12);
        world.inject_fault(&Fault::Rot(id(2), index));
        world.run_for(10_000);
        restart(&mut world, 2);
        commits(&mut world, 5);
        converges(&mut world);
        assert!(!status(&world, 2).observer, "it lost nothing that it promised");
        repaired += u64::from(
            world.machines[2].disk.records().iter().any(|record| matches!(record, Record::Block(_))),
        );
    }
    assert!(repaired > 0);
}

/// D1: peers resend the locked block, and the replica sends COMMIT for it only after it is on disk
/// again.
// Faults: F-S07
#[test]
fn a_corrupt_block_is_durable_again_before_a_commit_vote_depends_on_it() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.run_for(SECOND);
    crash(&mut world, 2);
    let disk = &mut world.machines[2].disk;
    let locked = disk.promise().unwrap().high_id;
    let is_locked =
        |record: &Record| matches!(record, Record::Block(block) if block.header.body.id() == locked);
    assert!(disk.corrupt_records(is_locked) > 0 && !disk.has_block(&locked));
    restart(&mut world, 2);
    world.run_for(3 * SECOND);
    converges(&mut world);
    assert!(world.machines[2].disk.has_block(&locked));
}

/// C9: as in a real node, a block that is in neither memory nor the archive is served from the log
/// while it is there.
#[test]
fn a_block_that_is_only_in_the_log_is_served_to_peers() {
    let mut world = cluster(4);
    commits(&mut world, 3);
    world.run_for(SECOND);
    let machine = &mut world.machines[1];
    let of_block = |record: &Record| match record {
        Record::Block(block) => Some(block.header.body.id()),
        _ => None,
    };
    let wanted = machine.disk.records().iter().find_map(of_block).unwrap();
    let fetch = Fetch::Block { id: wanted, replica: id(3) };
    machine.hide_archive();
    assert!(
        matches!(machine.serve(&fetch), Some(Data::Block(block)) if block.header.body.id() == wanted),
        "it is in the log"
    );
    machine.disk.retain_from(Sequence(u64::MAX));
    assert!(matches!(machine.serve(&fetch), Some(Data::Gone { .. })), "the log has dropped it");
}

// Faults: F-S24
#[test]
fn records_corrupted_on_all_disks_at_once_are_all_recovered() {
    for seed in 0..10 {
        let mut plan = busy(300 + seed);
        plan.requests_per_client = 30;
        for index in 0..4usize {
            for number in 0..3 {
                let at = START_US + 300_000 + number;
                plan.faults.push((at, Fault::Rot(id(index), seed * 31 + index as u64 * 7 + number * 5)));
            }
            plan.faults.push((START_US + 400_000, Fault::Restart(id(index))));
        }
        plan.faults.sort_by_key(|(at, _)| *at);
        assert_plan_passes(plan);
    }
}

// Faults: F-S06
#[test]
fn any_part_of_a_write_may_have_arrived_when_power_fails() {
    for step in 0..40u64 {
        let mut plan = busy(400 + step);
        plan.scattered_writes = true;
        for (index, spread) in [(0u64, 0), (1, 137), (2, 411), (3, 739)] {
            let at = START_US + 100_000 + step * 1_711 + spread;
            let victim = id(usize::try_from(index).unwrap());
            plan.faults.push((at, Fault::Crash(victim)));
            plan.faults.push((at + 50_000, Fault::Restart(victim)));
        }
        plan.faults.sort_by_key(|(at, _)| *at);
        assert_plan_passes(plan);
    }
}

/// E11, C3: a state commit in progress at a power failure alternately survives and is lost. The log
/// supplies whatever is missing.
#[test]
fn a_state_commit_in_progress_survives_every_second_power_failure() {
    let mut plan = Plan::quiet(12, 4);
    plan.flush_blocks = 1;
    plan.flush_lasts_blocks = u32::MAX;
    let mut world = with(plan);
    let mut found = Vec::new();
    for _ in 0..3 {
        commits(&mut world, 3);
        converges(&mut world);
        crash(&mut world, 1);
        restart(&mut world, 1);
        found.push(status(&world, 1).executed.0);
    }
    // The first flush contains block 1, and the first one after a restart contains block 2.
    assert_eq!(found, [1, 1, 2]);
}

// Faults: F-S15
#[test]
fn a_slow_disk_does_not_slow_the_others() {
    let mut world = cluster(4);
    world.inject_fault(&Fault::Disk(id(3), 600_000));
    commits_within(&mut world, 50, 3 * SECOND);
    assert_eq!(top_view(&world), 0);
}

// Faults: F-S17
#[test]
fn a_peer_that_cannot_read_its_disk_is_not_waited_for() {
    let mut world = with(Plan::with_checkpoints(9, 4, 4));
    commits(&mut world, 5);
    crash(&mut world, 3);
    commits(&mut world, 40);
    world.inject_fault(&Fault::Unreadable(id(0)));
    world.inject_fault(&Fault::Unreadable(id(1)));
    restart(&mut world, 3);
    converges(&mut world);
}

// Faults: F-S09, F-S10
#[test]
fn a_lost_or_misdirected_write_does_no_harm() {
    for step in 0..40u64 {
        let mut plan = busy(500 + step);
        let victim = id(usize::try_from(step % 4).unwrap());
        plan.liars = vec![(victim, outvote_adversary::Behaviour::Honest)];
        let at = START_US + 50_000 + step * 9_000;
        let over = (step % 2 == 0).then_some(step * 13);
        plan.faults = vec![
            (at, Fault::LoseWrite(victim, over)),
            (at + step * 5_000, Fault::Crash(victim)),
            (at + step * 5_000 + 40_000, Fault::Restart(victim)),
        ];
        assert_plan_passes(plan);
    }
}

// Faults: F-S25
#[test]
fn a_committed_block_that_is_lost_everywhere_halts_the_cluster_and_is_reported() {
    let mut plan = Plan::with_checkpoints(10, 4, 64);
    plan.beyond_bound = true;
    plan.flush_blocks = u64::MAX;
    let mut world = with(plan);
    commits(&mut world, 8);
    world.run_for(SECOND);
    let mut lost = None;
    for index in 0..4 {
        crash(&mut world, index);
        world.machines[index].disk.corrupt_records(|record| match record {
            Record::Block(block) if block.header.body.sequence.0 == 4 => {
                lost = Some(block.header.body.id());
                true
            }
            _ => false,
        });
    }
    (0..4).for_each(|index| restart(&mut world, index));
    world.add_requests(0, 1);
    assert!(!world.run_until(30 * SECOND, |world| world.clients[0].is_done()), "there is a hole");
    let lost = lost.unwrap();
    let named = world
        .notes
        .iter()
        .filter(|(_, _, note)| matches!(note, Note::BlockMissing { id: Some(id), .. } if *id == lost));
    assert!(named.count() > 0, "{:?}", world.status(0));
    has_no_violation(&world);
}

// Faults: F-S24, F-S25
#[test]
#[ignore = "slow"]
fn damage_beyond_the_fault_bound_is_repaired_or_reported_and_nothing_diverges() {
    let options = Options { seeds: 200, mode: Mode::BeyondBound, replicas: Some(4), ..Options::default() };
    let report = campaign(&options, |_, _| ());
    let failing: Vec<_> =
        report.failures.iter().map(|outcome| (outcome.command(), outcome.failure())).collect();
    assert!(failing.is_empty(), "{failing:?}");
    let count = |word: &str| report.faults.get(word).copied().unwrap_or_default();
    assert!(count("repaired") > 0 && count("halted_and_named") > 0, "{:?}", report.faults);
}

fn promise(counter: u64) -> VotingState {
    VotingState {
        counter,
        epoch: Epoch(0),
        view: View(0),
        lease: Sequence(256),
        high_rank: Rank { view: View(0), sequence: Sequence(counter + 2) },
        high_id: Digest::of(b"block"),
    }
}

// D13, D23: old damage must not bind a replica to a lock that nobody acted on, because the voting
// state before the torn write is known. In seed 1712430, two of four logs had such damage, and
// nothing committed after a power failure.
// Faults: F-S06, F-S07
#[test]
fn old_damage_and_a_torn_write_keep_the_previous_lock() {
    let torn = |rots: u64| {
        let mut found = Vec::new();
        for dice in 0..64 {
            let mut disk = Disk::with(vec![Record::Promise(promise(1))]);
            for (ticket, records) in [
                (1, vec![Record::Promise(promise(2))]),
                (2, vec![Record::Retired]),
                (3, vec![Record::Retired, Record::Promise(promise(3))]),
            ] {
                disk.append(WriteId(ticket), records);
                if ticket < 3 {
                    disk.end_flush();
                }
            }
            disk.corrupt_voting_state(&promise(rots));
            disk.crash(&mut Random::new(dice), true, true);
            // The last voting state survived, but the record before it did not.
            if disk.records() == [Record::Retired, Record::Promise(promise(3))] {
                found.push(disk.voting());
            }
        }
        assert!(!found.is_empty(), "no write was torn between its records");
        found
    };
    let names = |voting: &Voting, counter| matches!(voting, Voting::AllowedAfterGap { before } if before.counter == counter);
    assert!(torn(0).iter().all(|voting| names(voting, 2)));
    assert!(torn(1).iter().all(|voting| names(voting, 2)), "what rotted was older");
    assert!(torn(2).iter().all(|voting| *voting == Voting::Allowed), "promise one was not the last");
}

/// The disk faults change real bytes, so check that the production log loses the intended records.
// Faults: F-S07, F-S09, F-S10
#[test]
fn broken_sectors_and_lost_writes_take_records_from_the_log() {
    let blocks = |world: &World| {
        let records = world.machines[3].disk.records();
        let blocks = records.iter().filter_map(|record| match record {
            Record::Block(block) => Some(block.header.body.sequence.0),
            _ => None,
        });
        blocks.collect::<BTreeSet<u64>>().len()
    };
    let lacks_blocks = |faults: &[Fault]| {
        let mut world = with_liars(4, &[(3, outvote_adversary::Behaviour::Honest)]);
        commits(&mut world, 8);
        converges(&mut world);
        faults.iter().for_each(|fault| world.inject_fault(fault));
        if world.status(3).is_some() {
            commits(&mut world, 1);
            world.run_for(SECOND);
        }
        blocks(&world) < usize::try_from(status(&world, 0).committed.0).unwrap()
    };
    assert!(!lacks_blocks(&[]));
    assert!(lacks_blocks(&Vec::from_iter((0..8).map(|number| Fault::Rot(id(3), number)))));
    assert!(lacks_blocks(&[Fault::LoseWrite(id(3), None)]));
    assert!(lacks_blocks(&[Fault::LoseWrite(id(3), Some(20_000))]));
    assert!(lacks_blocks(&[Fault::LoseSuffix(id(3), 40)]));
}
