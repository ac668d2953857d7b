//! An idle cluster slows down, and the first request restores its pace (T8 to T11).

use crate::common::quiet::*;
use crate::common::*;
use outvote_replica::{Event, Note};
use outvote_sim::{Fault, Plan, RuleEffect, World};
use outvote_types::{Message, Mode, Pace, encode};

const CLUSTERS: [(Mode, usize); 3] = [(Mode::Byzantine, 4), (Mode::Byzantine, 7), (Mode::Federated, 3)];

fn quiet_cluster(trust: Mode, replicas: usize) -> World {
    let mut world = pacing_cluster(trust, replicas, &[]);
    world.run_for(SILENCE_US);
    assert_eq!(quiet_count(&world), replicas);
    world
}

fn has_no_suspicion(world: &World) -> bool {
    !world.notes.iter().any(|(.., note)| matches!(note, Note::Suspected { .. }))
}

fn send_pace(world: &mut World, from: usize, to: usize, pace: Pace) {
    world.feed(id(to), Event::Frame { from: id(from), bytes: encode(&Message::Pace(pace)) });
}

/// T8, T9
#[test]
fn an_idle_cluster_sends_one_message_per_connection_every_four_seconds() {
    for (trust, replicas) in CLUSTERS {
        let mut world = quiet_cluster(trust, replicas);
        let before = world.frames;
        world.run_for(120 * SECOND);
        let each = (world.frames - before) / (replicas * (replicas - 1)) as u64;
        assert!((29..=32).contains(&each), "{each} messages in two minutes");
        world.request(0, 2, b"after the silence", &[0, 1]);
        world.run_for(SECOND / 20);
        assert!(world.clients[0].is_done() && quiet_count(&world) == 0);
        world.run_for(SILENCE_US);
        assert_eq!(quiet_count(&world), replicas);
        assert!(has_no_suspicion(&world), "{:?}", world.notes);
    }
}

/// T9
#[test]
fn one_older_program_keeps_the_cluster_at_the_normal_pace() {
    assert_eq!(an_idle_leader_beside_older_programs(), None);
    for older in [0, 2] {
        let mut world = pacing_cluster(Mode::Byzantine, 4, &[older]);
        world.run_for(3 * SILENCE_US);
        assert!(quiet_count(&world) == 0 && has_no_suspicion(&world));
        world.inject_fault(&Fault::Pause(id(0)));
        world.run_for(SECOND * 6 / 10);
        assert_eq!(top_view(&world), 1);
    }
}

/// T10. The client is the shipped one, which sends only to the leader in crash-tolerant mode.
#[test]
fn a_write_after_a_silence_waits_one_view_timeout_for_a_frozen_leader() {
    assert_eq!(a_request_for_a_frozen_quiet_leader(), None);
    for (trust, replicas) in CLUSTERS {
        let mut world = pacing_cluster(trust, replicas, &[]);
        world.plan.think_us = SILENCE_US;
        let session = world.add_session(2).unwrap();
        // Freeze the leader just before the session's second request.
        world.run_for(SILENCE_US);
        assert_eq!(world.sessions[session].done, 1);
        assert_eq!(quiet_count(&world), replicas, "{trust:?}");
        world.inject_fault(&Fault::Pause(id(0)));
        world.run_for(SECOND * 55 / 100);
        assert_eq!((world.sessions[session].done, top_view(&world)), (2, 1), "{trust:?}");
    }
}

/// V9, T10
#[test]
fn a_quiet_cluster_replaces_its_leader_without_a_request() {
    for (trust, replicas) in CLUSTERS {
        let mut world = quiet_cluster(trust, replicas);
        crash(&mut world, 0);
        world.run_for(SECOND / 5);
        assert_eq!(top_view(&world), 1, "a closed connection is noticed at once");
        world.run_for(SILENCE_US);
        assert_eq!(quiet_count(&world), replicas - 1, "an offline replica keeps nobody awake");
        restart(&mut world, 0);
        world.run_for(SILENCE_US);
        crash(&mut world, 2);
        restart(&mut world, 2);
        world.run_for(SILENCE_US);
        assert_eq!(quiet_count(&world), replicas, "nor does a restarted one: {:?}", world.notes);
        let view = top_view(&world);
        world.inject_fault(&Fault::Pause(status(&world, 0).leader));
        world.run_for(5 * SECOND);
        assert!(top_view(&world) > view, "a frozen leader is noticed at its next PACE");
        has_no_violation(&world);
    }
}

/// T10
#[test]
fn a_quiet_leader_that_missed_a_view_change_catches_up_without_a_request() {
    for lost_us in [6 * SECOND, 3 * SILENCE_US] {
        let mut world = quiet_cluster(Mode::Byzantine, 4);
        world.rule(Some(0), None, None, RuleEffect::Drop);
        world.rule(None, Some(0), None, RuleEffect::Drop);
        world.run_for(lost_us);
        world.links.rules.clear();
        world.run_for(SILENCE_US);
        assert_eq!(views(&world), [1; 4]);
    }
}

/// T10
#[test]
fn a_liar_that_wakes_only_the_followers_causes_no_view_change() {
    let mut world = quiet_cluster(Mode::Byzantine, 4);
    for _ in 0..3 {
        [1, 2].into_iter().for_each(|to| send_pace(&mut world, 3, to, Pace::Normal));
        world.run_for(SILENCE_US);
    }
    assert!(has_no_suspicion(&world), "{:?}", world.notes);
}

/// T9, T10
#[test]
fn a_lying_leader_cannot_keep_followers_slow_while_a_request_waits() {
    let mut world = quiet_cluster(Mode::Byzantine, 4);
    world.inject_fault(&Fault::Pause(id(0)));
    world.request(0, 2, b"after the silence", &[2]);
    for _ in 0..55 {
        (1..4).for_each(|to| send_pace(&mut world, 0, to, Pace::Slow));
        world.run_for(SECOND / 100);
    }
    assert_eq!(top_view(&world), 1);
}

/// Leaves a request with the replicas `awake`, while the others first freeze for `frozen_us` and
/// then lose their connections, as a laptop does that falls asleep.
fn night(replicas: usize, awake: &[usize], frozen_us: u64) -> World {
    let mut world = quiet_cluster(Mode::Byzantine, replicas);
    let asleep = || (0..replicas).filter(|index| !awake.contains(index));
    asleep().for_each(|index| world.inject_fault(&Fault::Pause(id(index))));
    world.request(0, 2, b"is anybody awake?", awake);
    world.run_for(frozen_us);
    asleep().for_each(|index| crash(&mut world, index));
    world.run_for(2 * SILENCE_US);
    world
}

/// T11
#[test]
fn replicas_without_a_quorum_slow_down_and_commit_as_soon_as_it_returns() {
    for (replicas, awake) in [(4, &[0, 1][..]), (4, &[0, 3]), (4, &[2, 3]), (7, &[0, 1, 2, 3])] {
        for frozen_us in [0, 15 * SECOND] {
            let case = format!("{awake:?} of {replicas}, {frozen_us} us");
            let mut world = night(replicas, awake, frozen_us);
            assert_eq!(quiet_count(&world), awake.len(), "{case}");
            let before = world.frames;
            world.run_for(120 * SECOND);
            let each = (world.frames - before) / (awake.len() * (replicas - 1)) as u64;
            assert!(each <= 45, "{case}: {each} messages in two minutes");
            assert!(!world.clients[0].is_done());

            restart(&mut world, (0..replicas).rfind(|index| !awake.contains(index)).unwrap());
            assert!(world.run_until(2 * SECOND, World::all_clients_done), "{case}: {:?}", world.notes);
            has_no_violation(&world);
        }
    }
}

/// T11
#[test]
fn an_older_program_keeps_a_replica_without_a_quorum_at_the_normal_pace() {
    let mut world = pacing_cluster(Mode::Byzantine, 4, &[1]);
    [2, 3].into_iter().for_each(|index| crash(&mut world, index));
    world.run_for(SILENCE_US);
    world.request(0, 2, b"is anybody awake?", &[0, 1]);
    world.run_for(3 * SILENCE_US);
    assert!(quiet_count(&world) == 0 && has_no_suspicion(&world));
}

/// T11
#[test]
fn a_peer_with_work_wakes_a_stranded_replica() {
    let mut world = night(4, &[0, 1], 0);
    assert_eq!(quiet_count(&world), 2);
    send_pace(&mut world, 1, 0, Pace::Normal);
    world.run_for(SECOND / 10);
    assert_eq!(quiet_count(&world), 0);
}

/// The replicas slow down in every short pause between the requests and faults of a random plan.
#[test]
fn random_faults_and_liars_neither_fork_nor_stall_a_cluster_that_slows_down() {
    for seed in 0..8 {
        let (trust, replicas) = if seed % 4 == 3 { (Mode::Federated, 3) } else { (Mode::Byzantine, 4) };
        let mut plan = Plan::among(trust, seed, replicas);
        plan.tunables.idle_after_us = Some(10_000);
        assert_plan_passes(plan);
    }
}
