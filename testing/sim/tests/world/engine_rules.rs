//! A cluster switches to version 2 of the engine's rules once all replicas support it (M12 to M16).

use crate::common::engine_rules::*;
use crate::common::*;
use outvote_crypto::sign_body;
use outvote_replica::{Event, Record};
use outvote_sim::epochs::run_seed;
use outvote_sim::{Plan, RuleEffect, Run, World};
use outvote_types::EngineRules::{V1, V2};
use outvote_types::batch_digest::version_of_block;
use outvote_types::nested::is_nested;
use outvote_types::{EngineApproval, EngineRules, Message, Mode, encode};

/// Returns the version that each running replica reports.
fn versions(world: &World) -> Vec<EngineRules> {
    let statuses = (0..world.machines.len()).filter_map(|index| world.status(index));
    statuses.map(|status| status.engine_rules).collect()
}

/// Returns the versions of the blocks with requests in a replica's log, without repetitions.
fn logged_versions(world: &World, index: usize) -> Vec<EngineRules> {
    let mut found = Vec::new();
    for record in world.machines[index].disk.records() {
        if let Record::Block(block) = record
            && !block.batches.is_empty()
        {
            found.push(version_of_block(&block));
        }
    }
    found.dedup();
    found
}

fn has_logged_certificate(world: &World, index: usize) -> bool {
    world.machines[index].disk.records().iter().any(|record| matches!(record, Record::EngineCertificate(_)))
}

fn restart_with(world: &mut World, index: usize, version: EngineRules) {
    crash(world, index);
    world.machines[index].tunables.engine_rules_max = version;
    restart(world, index);
}

/// Sends `signer`'s approval over the connection from `from` to `to`.
fn send_approval(world: &mut World, signer: usize, from: usize, to: usize) {
    let approval = EngineApproval { version: V2, replica: id(signer) };
    let domain = world.committee.domain();
    let signed = sign_body(&*world.machines[signer].scheme, &domain, approval);
    world.feed(id(to), Event::Frame { from: id(from), bytes: encode(&Message::EngineApproval(signed)) });
    world.run_for(SECOND / 100);
}

/// M13, M14
#[test]
fn a_new_cluster_switches_by_itself_and_logs_that_with_its_first_request() {
    for (trust, replicas) in [(Mode::Byzantine, 4), (Mode::Federated, 3), (Mode::Federated, 1)] {
        let mut world = mixed_cluster(Plan { trust, ..Plan::quiet(1, replicas) }, &[]);
        assert_eq!(versions(&world), vec![V2; replicas]);
        assert!(!has_logged_certificate(&world, 0));
        commits(&mut world, 3);
        assert_eq!(logged_versions(&world, 0), [V2]);
        assert!(has_logged_certificate(&world, 0));
    }
}

/// M12, M13
#[test]
fn a_rolling_upgrade_switches_after_its_last_replica_while_blocks_are_in_flight() {
    let mut world = mixed_cluster(Plan { think_us: 20_000, ..Plan::quiet(1, 4) }, &[0, 1, 2, 3]);
    world.add_requests(0, 150);
    for index in [3, 0, 2, 1] {
        world.run_for(SECOND / 10);
        assert_eq!(versions(&world), [V1; 4]);
        assert!(!world.clients[0].is_done());
        restart_with(&mut world, index, V2);
    }
    commits(&mut world, 5);
    converges(&mut world);
    assert_eq!(versions(&world), [V2; 4]);
    assert_eq!(logged_versions(&world, 3), [V1, V2]);
}

/// M13
#[test]
fn a_replica_can_go_back_to_an_older_program_before_the_switch() {
    let mut world = mixed_cluster(Plan::quiet(1, 4), &[3]);
    restart_with(&mut world, 2, V1);
    world.run_for(SECOND / 10);
    restart_with(&mut world, 3, V2);
    world.run_for(2 * SECOND);
    // A liar forwards the approval that replica 2 gave earlier.
    send_approval(&mut world, 2, 1, 0);
    commits(&mut world, 3);
    converges(&mut world);
    assert_eq!(versions(&world), [V1; 4]);
}

/// M13
#[test]
fn an_approval_is_forgotten_when_a_new_connection_replaces_the_previous_one() {
    let mut world = mixed_cluster(Plan::quiet(1, 4), &[2, 3]);
    send_approval(&mut world, 2, 2, 0);
    world.feed(id(0), Event::Link { peer: id(2), up: true });
    send_approval(&mut world, 3, 3, 0);
    assert_eq!(versions(&world), [V1; 4]);
    send_approval(&mut world, 2, 2, 0);
    assert_eq!(versions(&world)[0], V2);
}

/// M13
#[test]
fn an_approval_counts_once_and_one_receiver_of_the_last_approval_is_enough() {
    let mut world = mixed_cluster(Plan::quiet(1, 4), &[3]);
    (0..3).for_each(|_| send_approval(&mut world, 2, 2, 0));
    assert_eq!(versions(&world), [V1; 4]);
    send_approval(&mut world, 3, 3, 0);
    commits(&mut world, 3);
    assert_eq!((versions(&world), top_view(&world)), (vec![V2, V2, V2, V1], 0));
}

/// M13, T6
#[test]
fn a_replica_that_missed_the_certificate_gets_it_in_response_to_its_approval() {
    let mut world = mixed_cluster(Plan::quiet(1, 4), &[3]);
    world.rule(None, Some(2), None, RuleEffect::Drop);
    send_approval(&mut world, 3, 3, 0);
    world.links.rules.clear();
    assert_eq!(versions(&world), [V2, V2, V1, V1]);
    world.run_for(2 * SECOND);
    assert_eq!(versions(&world), [V2, V2, V2, V1]);
}

/// M14
#[test]
fn the_version_survives_checkpoints_a_restart_of_all_and_a_state_transfer() {
    let mut world = mixed_cluster(Plan::with_checkpoints(3, 4, 4), &[]);
    crash(&mut world, 3);
    while status(&world, 0).stable.0 < 40 {
        commits(&mut world, 1);
    }
    (0..3).for_each(|index| crash(&mut world, index));
    (0..3).for_each(|index| restart(&mut world, index));
    assert_eq!(versions(&world), [V2; 3]);
    restart(&mut world, 3);
    commits(&mut world, 3);
    converges(&mut world);
    assert!(world.faults.contains_key("state_transfer"));
    assert_eq!(versions(&world), [V2; 4]);
}

/// M14
#[test]
fn a_lying_leader_cannot_cut_off_an_older_program() {
    assert_eq!(a_leader_that_switches_unapproved(), None);
}

/// M16
#[test]
fn a_nested_request_is_ignored_before_the_switch() {
    assert_eq!(a_nested_request_before_the_switch(), None);
}

/// M15, M16
#[test]
fn nested_requests_are_relayed_logged_and_fetched_like_flat_ones() {
    let mut world = mixed_cluster(Plan::quiet(1, 4), &[]);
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

/// M12 to M16. These seeds switch while their faults occur, and again after each membership change.
#[test]
fn random_faults_and_liars_neither_fork_nor_stall_a_cluster_that_switches() {
    for seed in [400, 401, 404, 405, 408, 409] {
        let outcome = Run::of(seed, outvote_sim::Mode::default(), None, None).simulate(false);
        assert!(outcome.passed(), "{}: {:?} {:?}", outcome.command(), outcome.violations, outcome.stall);
    }
    for seed in [400, 401] {
        assert_eq!(run_seed(seed).failures, []);
    }
}
