//! Scenarios that end in a permanent stall unless a particular rule holds. The tests of the rules
//! and the tests of the injected bugs share them.

use super::{SECOND, crash, id, restart, status, try_commits, with};
use outvote_adversary::Behaviour;
use outvote_crypto::sign_request;
use outvote_replica::Event;
use outvote_sim::{Fault, Kind, Plan, RuleEffect, World, keys};
use outvote_types::{
    Blob, BoundedVec, Domain, Message, Nonce, Operation, Request, RequestBody, Sequence, encode,
};

/// The replica that withholds its CHECKPOINT votes.
pub const LIAR: usize = 1;
/// The replica that needs a state.
pub const LAGGARD: usize = 3;
/// The honest replicas that have the state.
pub const HOLDERS: [usize; 2] = [0, 2];

/// Starts a cluster in which a checkpoint is due every few blocks because of their size. The
/// laggard is offline until the blocks that it lacks are pruned. The liar then stops sending
/// CHECKPOINT votes, so that further checkpoints become stable only on the liar.
fn a_liar_withholds_its_checkpoint_votes() -> World {
    let mut plan = Plan::with_checkpoints(7, 4, 64);
    plan.parameters.checkpoint_bytes = 1_000;
    plan.flush_blocks = 1;
    plan.window = 1;
    plan.liars = vec![(id(LIAR), Behaviour::Honest)];
    let mut world = with(plan);
    try_commits(&mut world, 3);
    crash(&mut world, LAGGARD);
    try_commits(&mut world, 20);
    world.run_for(SECOND);
    assert!(HOLDERS.iter().all(|at| world.machines[*at].archive.oldest() > Sequence(8)), "nothing is pruned");
    for kind in [Kind::Checkpoint, Kind::Stable] {
        world.rule(Some(LIAR), None, Some(kind), RuleEffect::Drop);
    }
    world
}

/// The liar makes a checkpoint stable long after the honest replicas have discarded its snapshot,
/// and then goes silent. Nothing can commit until the laggard has a state.
pub fn a_checkpoint_becomes_stable_after_its_snapshot_is_gone() -> World {
    let mut world = a_liar_withholds_its_checkpoint_votes();
    let mut late = Vec::new();
    // Three certificates move the limit for pruning (C2) past the last timely checkpoint.
    for _ in 0..3 {
        try_commits(&mut world, 5);
        late.push(world.machines[LIAR].disk.stable().expect("the liar has every vote").clone());
    }
    try_commits(&mut world, 40);
    crash(&mut world, LIAR);
    for certificate in late {
        for at in HOLDERS {
            let bytes = encode(&Message::Stable(certificate.clone()));
            world.feed(id(at), Event::Frame { from: id(LIAR), bytes });
            world.run_for(10_000);
            assert_eq!(status(&world, at).stable, certificate.sequence);
            let executor = world.machines[at].ledger.as_ref().expect("it runs").executor();
            assert!(executor.snapshots().iter().all(|kept| kept.sequence() != certificate.sequence));
        }
    }
    restart(&mut world, LAGGARD);
    world
}

/// The replicas that have the state restart many checkpoints after the last stable one. The liar is
/// gone, and the laggard has lost its state. Nothing can commit until it has another.
pub fn the_holders_restart_long_after_the_last_stable_checkpoint() -> World {
    let mut world = a_liar_withholds_its_checkpoint_votes();
    try_commits(&mut world, 40);
    crash(&mut world, LIAR);
    for at in HOLDERS {
        crash(&mut world, at);
        restart(&mut world, at);
    }
    world.machines[LAGGARD].wipe_state();
    restart(&mut world, LAGGARD);
    world
}

/// The holders' logs are slower than their databases. They lose power as soon as their votes have
/// made a checkpoint stable on the liar, which passes the certificate on and then goes silent.
/// Nothing can commit until the laggard has that checkpoint's state.
pub fn the_holders_lose_power_right_after_a_checkpoint() -> World {
    const INTERVAL: u64 = 4;
    const SLOW_FLUSH_US: u64 = 50_000;
    let mut plan = Plan::with_checkpoints(7, 4, INTERVAL);
    plan.flush_blocks = 1;
    plan.torn_writes = false;
    plan.window = 1;
    plan.liars = vec![(id(LIAR), Behaviour::Honest)];
    let mut world = with(plan);
    try_commits(&mut world, 3);
    crash(&mut world, LAGGARD);
    try_commits(&mut world, 30);
    while !status(&world, 0).executed.next().0.is_multiple_of(INTERVAL) {
        try_commits(&mut world, 1);
    }
    world.run_for(SECOND);
    let checkpoint = status(&world, 0).executed.next();
    HOLDERS.into_iter().for_each(|at| world.inject_fault(&Fault::Disk(id(at), SLOW_FLUSH_US)));
    world.add_requests(0, 1);
    let stable =
        |world: &World| world.machines[LIAR].disk.stable().filter(|it| it.sequence == checkpoint).cloned();
    world.run_until(SECOND, |world| stable(world).is_some());
    let bytes = encode(&Message::Stable(stable(&world).expect("the liar has every vote")));
    (0..LAGGARD).for_each(|at| crash(&mut world, at));
    for at in HOLDERS {
        restart(&mut world, at);
        world.feed(id(at), Event::Frame { from: id(LIAR), bytes: bytes.clone() });
    }
    world.run_for(SECOND);
    restart(&mut world, LAGGARD);
    world
}

/// Replicas keep all blocks, but the two that remain have each fetched a state and so lack the
/// first blocks. They restart between two checkpoints, and the laggard loses its state.
pub fn the_holders_restart_with_gaps_in_their_archives() -> World {
    let mut plan = Plan::with_checkpoints(5, 4, 4);
    plan.flush_blocks = 1;
    plan.gives_up_blocks = false;
    plan.window = 1;
    let mut world = with(plan);
    // Go on until the logs have dropped the first blocks.
    try_commits(&mut world, 70);
    for at in HOLDERS {
        crash(&mut world, at);
        world.machines[at].wipe_state();
        // Without the archives, the replica cannot catch up from blocks.
        (0..4).for_each(|other| world.machines[other].hide_archive());
        restart(&mut world, at);
        try_commits(&mut world, 10);
        let has_gap = world.run_until(30 * SECOND, |world| world.machines[at].archive.oldest() > Sequence(8));
        assert!(has_gap, "it fetches no state: {:?}", status(&world, at));
    }
    // Stop between two checkpoints, because a restart exactly at one would recreate it.
    let is_at_checkpoint = |world: &World, at: usize| {
        world.machines[at].flushed().is_some_and(|flushed| flushed.0.is_multiple_of(4))
    };
    while HOLDERS.iter().any(|at| is_at_checkpoint(&world, *at)) {
        try_commits(&mut world, 1);
        world.run_for(100_000);
    }
    (0..4).for_each(|at| crash(&mut world, at));
    world.machines[LAGGARD].wipe_state();
    HOLDERS.into_iter().chain([LAGGARD]).for_each(|at| restart(&mut world, at));
    world
}

/// Signs a request with `count` empty operations for the session with this number.
fn filler(world: &World, session: u64, nonce: u64, count: usize) -> Request {
    let scheme = keys::scheme(world.plan.seed, 5_000 + session, false);
    let operation =
        Operation { author: None, query: false, payload: Blob::new(b"invited".to_vec()).unwrap() };
    let operations = BoundedVec::truncated(vec![operation; count]);
    let body = RequestBody { session: scheme.public_key(), nonce: Nonce(nonce), salt: None, operations };
    sign_request(&*scheme, &Domain::clients(&world.committee.cluster_id()), body)
}

/// Eight sessions that never send their first request fill the space for held requests. Another
/// client's second request then overtakes its first, and is sent only once. Returns that request.
pub fn a_request_is_early_while_the_space_for_held_requests_is_full() -> (World, Request) {
    let mut world = with(Plan { gives_up_blocks: false, ..Plan::quiet(1, 4) });
    // Each operation is charged 256 bytes for its result. Ever smaller requests fill the rest.
    let counts = [1_024; 15].into_iter().chain((0..10).rev().map(|power| 1 << power));
    for (count, nonce) in counts.zip(2..) {
        for session in 0..8 {
            let request = filler(&world, session, nonce, count);
            world.submit_to(&request, &[0]);
        }
        world.run_for(20_000);
    }
    let early = world.clients[0].sign(2, &[b'x'; 16_000]);
    world.submit_to(&early, &[0, 1]);
    world.run_for(100_000);
    try_commits(&mut world, 1);
    (world, early)
}

/// Returns whether every replica executes `request` within ten seconds.
pub fn is_executed_everywhere(world: &mut World, request: &Request) -> bool {
    let session = request.body.session;
    let nonce = request.body.nonce;
    world.run_until(10 * SECOND, |world| world.machines.iter().all(|it| it.has_executed(&session, nonce)))
}
