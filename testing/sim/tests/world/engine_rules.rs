//! Tests the versions of batches, the forms of requests, and upgrades of the wire version.

use crate::common::*;
use outvote_replica::Record;
use outvote_sim::disk::Disk;
use outvote_sim::{Plan, RuleEffect, World};
use outvote_types::nested::is_nested;
use outvote_types::{BoundedVec, Signature};

fn idle_cluster() -> World {
    let mut world = World::prepared(Plan::quiet(400, 4), |_| {});
    world.add_client(0);
    world.run_for(SECOND / 20);
    world
}

/// M12
#[test]
fn a_stored_engine_certificate_has_no_effect() {
    let mut world = World::prepared(Plan::quiet(1, 4), |machine| {
        let promise = Record::Promise(*machine.disk.promise().unwrap());
        let certificate = Record::EngineCertificate(2, BoundedVec::truncated(vec![Signature::default(); 4]));
        if machine.id.index() % 2 == 1 {
            machine.disk = Disk::with(vec![promise, certificate]);
        }
    });
    world.add_client(0);
    commits(&mut world, 3);
    converges(&mut world);
}

/// M18
#[test]
#[ignore = "slow"]
fn an_upgrade_pauses_writes_while_no_quorum_has_one_wire_version_and_loses_nothing() {
    for order in [[0, 1, 2, 3], [3, 2, 1, 0], [1, 3, 0, 2], [2, 0, 3, 1]] {
        let mut world = World::prepared(Plan { think_us: 20_000, ..Plan::quiet(1, 4) }, |_| {});
        world.add_client(0);
        world.add_requests(0, 400);
        for count in 1..=4 {
            let (new, old) = order.split_at(count);
            crash(&mut world, order[count - 1]);
            world.links.rules.clear();
            for (one, other) in new.iter().flat_map(|one| old.iter().map(move |other| (*one, *other))) {
                world.rule(Some(one), Some(other), None, RuleEffect::Drop);
                world.rule(Some(other), Some(one), None, RuleEffect::Drop);
            }
            restart(&mut world, order[count - 1]);
            world.run_for(SECOND);
            let top = |world: &World| (0..4).map(|index| status(world, index).executed).max();
            let before = top(&world);
            if count == 2 {
                world.run_for(3 * SECOND);
                assert_eq!(top(&world), before, "{order:?}");
            } else {
                assert!(world.run_until(30 * SECOND, |world| top(world) > before), "{order:?}: {count}");
            }
        }
        assert!(world.run_until(60 * SECOND, |world| world.clients[0].is_done()), "{order:?}");
        converges(&mut world);
    }
}

/// M15, M16
#[test]
fn nested_requests_are_relayed_logged_and_fetched_like_flat_ones() {
    let mut world = idle_cluster();
    crash(&mut world, 3);
    let request = world.clients[0].nested(&world.clients[0].sign(1, b"operation 1"));
    world.submit_to(&request, &[2]);
    world.run_for(SECOND);
    restart(&mut world, 3);
    // The client now sends the same request in the flat form, and then further ones.
    commits(&mut world, 4);
    crash(&mut world, 3);
    restart(&mut world, 3);
    converges(&mut world);
    let mut forms = Vec::new();
    for record in world.machines[3].disk.records() {
        if let Record::Block(block) = record {
            let requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
            forms.extend(requests.map(|request| (request.body.nonce.0, is_nested(request))));
        }
    }
    forms.sort_unstable();
    forms.dedup();
    assert_eq!(forms, [(1, true), (2, true), (3, false), (4, true)]);
}
