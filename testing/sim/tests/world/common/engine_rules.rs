//! Scenarios with the engine's rules version (M12 to M16).

use super::{SECOND, crash, restart, status, top_view};
use outvote_replica::Record;
use outvote_sim::disk::Disk;
use outvote_sim::{Plan, World};
use outvote_types::batch_digest::version_of_block;
use outvote_types::{BoundedVec, EngineCertificate, EngineRules, Signature};

/// Starts a cluster with an idle client. The `older` replicas know only version 1.
pub fn mixed_cluster(mut plan: Plan, older: &[usize]) -> World {
    plan.tunables.engine_rules_max = EngineRules::V2;
    let mut world = World::prepared(plan, |machine| {
        if older.contains(&machine.id.index()) {
            machine.tunables.engine_rules_max = EngineRules::V1;
        }
    });
    world.add_client(0);
    world.run_for(SECOND / 20);
    world
}

/// Replica 3 runs an older program. Replica 1 has forged a certificate, and proposes blocks of
/// version 2. Returns a failure unless the older replica executes the client's request, and an
/// honest replica's log stays readable for older programs.
pub fn a_leader_that_switches_unapproved() -> Option<String> {
    let mut world = World::prepared(Plan::quiet(1, 4), |machine| {
        if machine.id.index() != 3 {
            machine.tunables.engine_rules_max = EngineRules::V2;
        }
        if machine.id.index() == 1 {
            let signatures = BoundedVec::truncated(vec![Signature::default(); 4]);
            let forged = EngineCertificate { version: EngineRules::V2, signatures };
            let promise = Record::Promise(*machine.disk.promise().unwrap());
            machine.disk = Disk::with(vec![promise, Record::EngineCertificate(forged)]);
        }
    });
    world.add_client(0);
    // The liar's log makes its start a restart, so it can lead only in a later view.
    world.run_for(SECOND / 10);
    crash(&mut world, 0);
    restart(&mut world, 0);
    world.run_for(SECOND / 10);
    let liar = status(&world, 1);
    assert_eq!((liar.leader.index(), liar.normal, liar.engine_rules), (1, true, EngineRules::V2));
    world.add_requests(0, 1);
    if !world.run_until(10 * SECOND, |world| world.clients[0].is_done()) {
        return Some("the request is not executed".into());
    }
    world.run_for(3 * SECOND);
    let is_cut_off = status(&world, 3).executed < status(&world, 2).executed;
    if is_cut_off {
        return Some("the older replica is cut off".into());
    }
    let is_unreadable = world.machines[2].disk.records().iter().any(|record| match record {
        Record::Block(block) => version_of_block(block) == EngineRules::V2,
        _ => false,
    });
    is_unreadable.then(|| "an honest replica cannot go back to an older program".into())
}

/// Replica 3 runs an older program, and a client sends a nested request to the others. Returns a
/// failure unless they ignore it, keep their leader, and execute its flat form.
pub fn a_nested_request_before_the_switch() -> Option<String> {
    let mut world = mixed_cluster(Plan::quiet(1, 4), &[3]);
    let request = world.clients[0].nested(&world.clients[0].sign(1, b"operation 1"));
    world.submit_to(&request, &[0, 1, 2]);
    world.run_for(3 * SECOND);
    if top_view(&world) > 0 {
        return Some("the request has unseated an honest leader".into());
    }
    world.add_requests(0, 1);
    let is_done = world.run_until(SECOND, |world| world.clients[0].is_done());
    world.run_for(SECOND);
    let is_level = status(&world, 3).executed == status(&world, 0).executed;
    (!is_done || !is_level).then(|| "the flat form is not executed everywhere".into())
}
