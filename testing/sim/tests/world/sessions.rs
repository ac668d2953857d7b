//! Tests the production client protocol under liars, crashes and partitions: it never accepts a
//! false response, and no request is lost or executed twice.

use crate::common::*;
use outvote_adversary::Behaviour;
use outvote_sim::{Fault, Kind, Plan, RuleEffect, World};

/// Starts a cluster with `sessions` client sessions and the given liars.
fn with_sessions(replicas: usize, sessions: usize, liars: &[(usize, Behaviour)]) -> World {
    let mut plan = Plan { sessions, requests_per_client: 40, ..Plan::quiet(11, replicas) };
    plan.liars = liars.iter().map(|(index, behaviour)| (id(*index), *behaviour)).collect();
    with(plan)
}

fn all_get_their_answers(world: &mut World, us: u64) {
    assert!(world.run_until(us, World::all_clients_done), "{} requests wait", world.requests_waiting());
    has_no_violation(world);
    for session in &world.sessions {
        assert_eq!((session.done, session.refused), (40, 4), "every ninth operation is refused, for good");
        assert!(session.answered > 0, "questions are answered too");
    }
}

/// R2, R3, R7
// Faults: F-R20
#[test]
fn sessions_accept_no_false_response_from_liars() {
    for (replicas, liars) in [(4, vec![1]), (7, vec![0, 3])] {
        let liars: Vec<_> = liars.into_iter().map(|liar| (liar, Behaviour::CorruptAnswers)).collect();
        let mut world = with_sessions(replicas, 3, &liars);
        all_get_their_answers(&mut world, 60 * SECOND);
    }
}

/// R3, R4, E4
// Faults: F-P16
#[test]
fn sessions_survive_the_restart_of_every_replica() {
    let mut world = with_sessions(4, 3, &[]);
    for round in 0..12 {
        let index = round % 4;
        crash(&mut world, index);
        world.run_for(15_000);
        restart(&mut world, index);
        world.run_for(25_000);
    }
    all_get_their_answers(&mut world, 60 * SECOND);
}

/// R3: a missed deadline is not an error, and a retry executes nothing twice.
// Faults: F-K04
#[test]
fn sessions_retry_after_an_outage_longer_than_their_deadline() {
    let mut world = with_sessions(4, 3, &[]);
    world.inject_fault(&Fault::Partition(vec![id(0), id(1)]));
    world.run_for(15 * SECOND);
    world.heal();
    all_get_their_answers(&mut world, 60 * SECOND);
    assert!(world.sessions.iter().any(|session| session.asked_again > 0), "nobody lost patience");
}

/// R2: the replicas order and execute, but only one replica's response for each block reaches the
/// sessions.
// Faults: F-R20
#[test]
fn a_single_response_is_not_accepted() {
    let mut world = with_sessions(4, 2, &[]);
    for machine in &mut world.machines[1..4] {
        machine.adversary.lie(Box::new(Silent));
    }
    // Let responses that were already sent arrive.
    world.run_for(10_000);
    let outcomes = |world: &World| world.sessions.iter().map(|session| session.done).collect::<Vec<_>>();
    let before = outcomes(&world);
    world.run_for(5 * SECOND);
    let told: u64 = before.iter().sum();
    assert!(world.checkers.committed_operations() > told, "operations run of which nobody is told");
    assert_eq!(outcomes(&world), before, "an answer rests on one word");
    has_no_violation(&world);
}

/// Never responds to clients.
struct Silent;
impl outvote_adversary::Liar for Silent {
    fn act(
        &mut self,
        _: &mut outvote_adversary::LiarContext,
        _: outvote_types::Instant,
        action: outvote_replica::Action,
        out: &mut Vec<outvote_replica::Action>,
    ) {
        out.push(action);
    }

    fn answer(
        &mut self,
        _: &mut outvote_adversary::LiarContext,
        _: outvote_types::ToClient,
    ) -> Option<outvote_types::ToClient> {
        None
    }
}

/// R4: the session's first choice of replica never relays, so the session must send to all.
#[test]
fn sessions_succeed_when_their_first_choice_of_replica_is_isolated() {
    let mut world = with_sessions(4, 2, &[]);
    world.rule(Some(1), None, Some(Kind::Relay), RuleEffect::Drop);
    world.inject_fault(&Fault::Partition(vec![id(1)]));
    all_get_their_answers(&mut world, 60 * SECOND);
}

/// R4, V5: even with one operation in flight at a time, every replica gets to see the delay of a
/// deliberately slow leader. At that leader's pace, the 40 requests would take 18 seconds. In seed
/// 2339 with four replicas, only the same `f + 1` ever saw it.
// Faults: F-L03
#[test]
fn a_deliberately_slow_leader_is_replaced_even_with_one_operation_at_a_time() {
    let mut plan = Plan { sessions: 1, requests_per_client: 40, window: 1, ..Plan::quiet(11, 4) };
    plan.liars = vec![(id(0), Behaviour::Slow)];
    let mut world = with(plan);
    all_get_their_answers(&mut world, 9 * SECOND);
    assert!(top_view(&world) > 0);
}
