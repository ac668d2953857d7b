//! Scenarios in which operators change their programs (E23 to E28). Each returns the fault that it
//! finds.

use super::{SECOND, crash, id, restart, status, with};
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Event};
use outvote_sim::{Edition, Fault, Kind, Plan, RuleEffect, World};
use outvote_types::{Instant, Message, PublicKey};

pub const OLD: Edition = Edition(0);
pub const NEW: Edition = Edition(1);

pub fn plan(replicas: usize) -> Plan {
    let plan = Plan::with_checkpoints(3, replicas, 1024);
    Plan { first_edition: Some(OLD), saves_when_idle: true, gives_up_blocks: false, ..plan }
}

/// Starts a cluster that has executed a few requests with the old logic.
pub fn founded(plan: Plan) -> World {
    let mut world = with(plan);
    assert_eq!(completes(&mut world, 5), None);
    world
}

/// Submits more requests, and returns the first violation or a stall.
pub fn completes(world: &mut World, requests: u64) -> Option<String> {
    world.add_requests(0, requests);
    let is_done = world
        .run_until(30 * SECOND, |world| !world.checkers.found().is_empty() || world.clients[0].is_done());
    let violation = world.checkers.found().first().map(|violation| format!("{violation:?}"));
    violation.or_else(|| (!is_done).then(|| "stall".into()))
}

/// Upgrades these replicas one after another, while a client writes.
pub fn roll(world: &mut World, order: &[usize]) {
    for index in order {
        world.add_requests(0, 200);
        world.run_for(SECOND / 100);
        world.install(&[id(*index)], NEW);
        world.run_for(SECOND);
    }
}

/// Returns a failure unless the new logic becomes active, and all requests complete.
pub fn ends_upgraded(mut world: World) -> Option<String> {
    completes(&mut world, 3).or_else(|| {
        let is_upgraded = world.run_until(70 * SECOND, |world| world.all_run(NEW));
        world.compare_states();
        let violation = world.checkers.found().first().map(|violation| format!("{violation:?}"));
        violation.or_else(|| (!is_upgraded).then(|| "a replica lacks the new logic".into()))
    })
}

pub fn a_rolling_upgrade() -> Option<String> {
    let mut world = founded(plan(4));
    roll(&mut world, &[3, 2, 1, 0]);
    ends_upgraded(world)
}

/// Replica 0 stops for good just before the third upgrade. The first upgraded replica is far behind
/// by then, and only two others have the state.
pub fn a_rolling_upgrade_without_the_last_replica() -> Option<String> {
    let mut world = founded(Plan { liars: vec![(id(0), Behaviour::Honest)], ..plan(4) });
    roll(&mut world, &[3]);
    world.add_requests(0, 400);
    world.run_for(SECOND / 50);
    world.stop_cleanly(&[id(2)]);
    crash(&mut world, 0);
    world.install(&[id(1), id(2)], NEW);
    ends_upgraded(world)
}

/// All replicas stop at once under load, so no old program is left to execute a pending block. With
/// slow disks, a commit takes longer than a process needs to exit.
pub fn all_stop_at_once() -> Option<String> {
    (1..=8).find_map(|delay| {
        let mut world = founded(plan(4));
        (0..4).for_each(|index| world.inject_fault(&Fault::Disk(id(index), SECOND / 20)));
        world.add_requests(0, 50);
        world.run_for(delay * SECOND / 60);
        world.install(&[id(0), id(1), id(2), id(3)], NEW);
        ends_upgraded(world)
    })
}

/// Replica 3 asks for the new logic alone, and then stops. The others must keep theirs.
pub fn one_replica_declares_another_logic() -> Option<String> {
    let mut world = founded(Plan { liars: vec![(id(3), Behaviour::Honest)], ..plan(4) });
    let has_switched =
        |world: &World| (0..3).any(|index| world.logic_position(index).unwrap().active != Some(OLD.name()));
    world.install(&[id(3)], NEW);
    // A wrong switch would not last, because the others then declare their logic again.
    if world.run_until(2 * SECOND, has_switched) {
        return Some("the logic has switched".into());
    }
    crash(&mut world, 3);
    completes(&mut world, 3).or_else(|| has_switched(&world).then(|| "the logic has switched".into()))
}

/// A leader that orders no declaration of one replica.
struct Censor(PublicKey);

impl Liar for Censor {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        let is_censored = matches!(event.message().as_deref(), Some(Message::Relay(requests))
            if requests.iter().any(|request| request.body.session == self.0));
        (!is_censored).then_some(event)
    }

    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        out.push(action);
    }
}

/// The lying leader keeps the old program, and skips the declaration that would complete the
/// quorum. The cluster is idle, so nobody else has a reason to replace it.
pub fn a_leader_skips_the_last_declaration() -> Option<String> {
    let mut world = founded(Plan { liars: vec![(id(0), Behaviour::Honest)], ..plan(4) });
    world.install(&[id(3), id(2)], NEW);
    world.run_for(SECOND);
    // The restarts have changed the view, so the liar needs another turn.
    for _ in 0..4 {
        let leader = status(&world, 0).leader.index();
        if leader != 0 {
            world.rule(Some(leader), None, None, RuleEffect::Drop);
            assert!(world.run_until(10 * SECOND, |world| status(world, 0).leader.index() != leader));
            world.clear_rules();
            world.run_for(SECOND);
        }
    }
    assert_eq!(status(&world, 0).leader, id(0));
    let key = world.committee.members[1].consensus_key;
    world.machines[0].adversary.lie(Box::new(Censor(key)));
    world.install(&[id(1)], NEW);
    let is_upgraded = world.run_until(30 * SECOND, |world| world.all_run(NEW));
    (!is_upgraded).then(|| "the leader has prevented the switch".into())
}

/// The old leader has requests when the other three come back with the new program. None of them
/// can execute a further block of the old logic, and the leader alone cannot vouch for one.
pub fn three_return_to_a_busy_old_leader() -> Option<String> {
    let mut world = founded(Plan { liars: vec![(id(0), Behaviour::Honest)], ..plan(4) });
    world.stop_cleanly(&[id(1), id(2), id(3)]);
    world.add_requests(0, 4);
    // The requests reach the replicas before any declaration is ordered.
    world.rule(None, None, Some(Kind::Relay), RuleEffect::Drop);
    world.install(&[id(1), id(2), id(3)], NEW);
    world.run_for(5 * SECOND);
    world.clear_rules();
    ends_upgraded(world)
}

/// All replicas lose power with unsaved results, and come back with the new program.
pub fn after_a_power_cut() -> World {
    let mut world = founded(plan(4));
    (0..4).for_each(|index| crash(&mut world, index));
    for index in 0..4 {
        world.machines[index].edition = Some(NEW);
        restart(&mut world, index);
    }
    world
}

/// A cluster without a named logic restarts with two different programs, on two replicas each.
pub fn two_programs_start_a_cluster_without_a_name() -> Option<String> {
    let mut world = founded(Plan { first_edition: None, ..plan(4) });
    world.run_for(SECOND);
    world.stop_cleanly(&[id(0), id(1), id(2), id(3)]);
    world.install(&[id(0), id(1)], OLD);
    world.install(&[id(2), id(3)], NEW);
    world.add_requests(0, 3);
    world.run_for(5 * SECOND);
    world.install(&[id(0), id(1)], NEW);
    ends_upgraded(world)
}
