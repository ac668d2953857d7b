//! Scenarios of `testing/scenarios.txt` about liars, clients, clocks and load.

use crate::common::*;
use outvote_adversary::omitter::TURN_US;
use outvote_adversary::{Adversary, Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Recipients};
use outvote_sim::trace::Trace;
use outvote_sim::{Fault, Kind, Plan, World};
use outvote_types::{
    Digest, Instant, Message, ReplicaId, ResultKind, Sequence, Signature, Signed, Suspect, View, Vote,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A leader that proposes invalid blocks.
struct InvalidProposer;
impl Liar for InvalidProposer {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        match read(&action) {
            Some(Message::Propose(mut propose)) => {
                propose.header.body.control = outvote_types::Blob::new(vec![1]);
                let vote = Vote { id: propose.header.body.id(), ..propose.prepare.body };
                propose.header = context.sign(propose.header.body);
                propose.prepare = context.sign(vote);
                out.push(to_all(&Message::Propose(propose)));
            }
            _ => out.push(action),
        }
    }
}

/// Scenario 5. V4, X1
// Faults: F-L08
#[test]
fn an_invalid_proposal_causes_an_immediate_view_change() {
    let mut world = with_liars(4, &[(0, Behaviour::Honest)]);
    commits(&mut world, 1);
    world.machines[0].adversary.lie(Box::new(InvalidProposer));
    let before = world.now_us;
    let client = world.add_client(0);
    world.request(client, 1, b"straight to the leader", &[0, 1]);
    assert!(world.run_until(SECOND, |w| status(w, 2).view == View(1) && status(w, 2).normal));
    assert!(world.now_us - before < 100_000, "it took {} us", world.now_us - before);
    commits(&mut world, 3);
    assert!(!world.accused.is_empty());
}

/// Scenario 26. M4, M8
// Faults: F-R08, F-L14, F-C02
#[test]
fn votes_in_others_names_and_impossible_times_change_nothing() {
    let mut world = with_liars(4, &[(0, Behaviour::Forge)]);
    commits(&mut world, 30);
    converges(&mut world);
}

/// Scenario 27. C8
// Faults: F-R17
#[test]
fn a_peer_that_repeats_old_heights_does_not_end_catching_up() {
    let mut world = with_liars(4, &[(1, Behaviour::Replay)]);
    crash(&mut world, 3);
    commits(&mut world, 30);
    restart(&mut world, 3);
    converges(&mut world);
}

/// Scenario 28. C6
// Faults: F-S21, F-R17
#[test]
fn a_snapshot_from_a_liar_is_refused_and_another_peer_asked() {
    let mut plan = Plan::with_checkpoints(3, 4, 4);
    plan.liars = vec![(id(1), Behaviour::CorruptAnswers)];
    let mut world = with(plan);
    world.inject_fault(&Fault::Partition(vec![id(3)]));
    for _ in 0..60 {
        commits(&mut world, 1);
    }
    world.links.heal_links();
    commits(&mut world, 5);
    converges(&mut world);
    assert_eq!(status(&world, 3).executed.0, world.checkers.height());
    assert!(world.faults.contains_key("state_transfer"), "the laggard needed the state");
}

/// Constantly suspects the leader.
struct ConstantSuspecter;
impl Liar for ConstantSuspecter {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        for view in 0..3 {
            let suspect = Suspect { view: View(view), replica: context.me };
            out.push(to_all(&Message::Suspect(context.sign(suspect))));
        }
        out.push(action);
    }
}

/// Scenario 50. V8, V9, V10
// Faults: F-L20, F-L21
#[test]
fn false_suspicions_and_a_flapping_link_cause_no_view_change() {
    let mut world = with_liars(7, &[(5, Behaviour::Honest), (6, Behaviour::Honest)]);
    world.machines[5].adversary.lie(Box::new(ConstantSuspecter));
    world.machines[6].adversary.lie(Box::new(ConstantSuspecter));
    for _ in 0..10 {
        world.inject_fault(&Fault::Link(id(1), id(0), false));
        world.run_for(400_000);
        world.inject_fault(&Fault::Link(id(1), id(0), true));
        world.run_for(600_000);
    }
    has_no_violation(&world);
    assert_eq!(views(&world), [0; 7]);
}

/// Scenarios 39 and 45. E3, E5, E6, N17, R6
// Faults: F-K03, F-K05
#[test]
fn conflicting_requests_with_one_nonce_and_extreme_nonces_cause_no_suspicion() {
    let mut world = with(Plan { execute_us: 50_000, ..Plan::quiet(39, 4) });
    let other = world.clients[0].sign(1, b"Y under the same nonce");
    let first = world.request(0, 1, b"X under a nonce", &[0, 1]);
    // X is now ordered but not executed, so no replica can tell yet whether its nonce is used.
    world.run_for(20_000);
    world.submit_to(&other, &[0, 1, 2, 3]);
    let far = world.clients[0].sign(900, b"far outside the window");
    world.submit_to(&far, &[0, 1, 2, 3]);
    let refused = world.add_client(0);
    let no = world.request(refused, 1, b"no, refuse this", &[0, 1]);
    world.run_for(5 * SECOND);
    has_no_violation(&world);
    assert_eq!(top_view(&world), 0, "nobody is blamed");
    assert!(world.accused.is_empty());
    // Exactly one of the two was executed. If it was X, its client has the result.
    assert_eq!(world.checkers.committed_operations(), 2);
    assert_ne!(first.digest(), other.digest());
    for index in 0..4 {
        let x = leaves_of(&world, index, first.digest());
        let y = leaves_of(&world, index, other.digest());
        let applied =
            |leaves: &[ResultKind]| leaves.iter().filter(|kind| **kind == ResultKind::Applied).count();
        assert_eq!(applied(&x) + applied(&y), 1, "{x:?} and {y:?}");
        let loser = if applied(&x) == 1 { &y } else { &x };
        assert!(!loser.is_empty() && loser.iter().all(|kind| *kind == ResultKind::NonceReused), "{loser:?}");
        assert_eq!(leaves_of(&world, index, far.digest()), [ResultKind::TooFar]);
        assert_eq!(leaves_of(&world, index, no.digest()), [ResultKind::Refused]);
    }
}

/// Returns the results that a replica recorded for a request, in block order.
fn leaves_of(world: &World, index: usize, request: Digest) -> Vec<ResultKind> {
    let archive = &world.machines[index].archive;
    let blocks = (1..).map_while(|at| archive.block(Sequence(at)).unwrap());
    let leaves = blocks.flat_map(|block| block.results.clone()).map(|result| result.leaf);
    leaves.filter(|leaf| leaf.request == request).map(|leaf| leaf.kind).collect()
}

/// Scenario 45, second half: a held request has two result leaves, but is executed once. E3, R6
#[test]
fn a_request_that_is_held_and_released_has_both_leaves_and_runs_once() {
    let mut world = cluster(4);
    let held = world.request(0, 2, b"comes too early", &[0, 1, 2, 3]);
    world.run_for(100_000);
    for index in 0..4 {
        assert_eq!(leaves_of(&world, index, held.digest()), [ResultKind::Held]);
    }
    let first = world.request(0, 1, b"the one it waits for", &[0, 1, 2, 3]);
    assert!(world.run_until(5 * SECOND, |w| w.clients[0].waiting() == 0));
    world.run_for(SECOND);
    has_no_violation(&world);
    for index in 0..4 {
        assert_eq!(leaves_of(&world, index, held.digest()), [ResultKind::Held, ResultKind::Applied]);
        assert_eq!(leaves_of(&world, index, first.digest()), [ResultKind::Applied]);
    }
    assert_eq!(world.checkers.committed_operations(), 2);
}

/// A request that arrived too early did not change its session, so it is ordered again when the
/// client resends it. E3, E6
// Faults: F-K05
#[test]
fn a_request_that_came_too_early_is_ordered_again_when_resent() {
    let mut world = cluster(4);
    let early = world.clients[0].sign(66, b"just outside the window");
    world.submit_to(&early, &[0]);
    world.run_for(100_000);
    world.request(0, 1, b"the first", &[0, 1]);
    assert!(world.run_until(5 * SECOND, |w| w.clients[0].waiting() == 0));
    world.submit_to(&early, &[0]);
    world.run_for(100_000);
    has_no_violation(&world);
    for index in 0..4 {
        assert_eq!(leaves_of(&world, index, early.digest()), [ResultKind::TooFar, ResultKind::Held]);
    }
}

/// Scenario 70. E3, P13
#[test]
fn an_early_request_is_executed_although_other_sessions_have_filled_the_space_for_held_ones() {
    let (mut world, early) = stalls::a_request_is_early_while_the_space_for_held_requests_is_full();
    assert_eq!(leaves_of(&world, 0, early.digest()).first(), Some(&ResultKind::TooFar), "there is room");
    assert!(stalls::is_executed_everywhere(&mut world, &early));
    assert_eq!(leaves_of(&world, 0, early.digest()), [ResultKind::TooFar, ResultKind::Applied]);
    world.run_for(5 * SECOND);
    has_no_violation(&world);
    assert_eq!(top_view(&world), 0, "nobody is blamed");
}

/// Scenario 42. E2, E3, E8
// Faults: F-K05
#[test]
fn nonces_out_of_order_run_in_order_and_held_ones_survive_restarts() {
    let mut world = cluster(4);
    for nonce in [3, 2, 5] {
        world.request(0, nonce, format!("operation {nonce}").as_bytes(), &[0, 1, 2, 3]);
        world.run_for(100_000);
    }
    assert_eq!(world.checkers.committed_operations(), 0, "they wait for the first");
    (0..4).for_each(|index| crash(&mut world, index));
    (0..4).for_each(|index| restart(&mut world, index));
    world.run_for(3 * SECOND);
    for nonce in [4, 1] {
        world.request(0, nonce, format!("operation {nonce}").as_bytes(), &[0, 1, 2, 3]);
    }
    assert!(world.run_until(20 * SECOND, |w| w.clients[0].waiting() == 0), "{}", world.clients[0].waiting());
    has_no_violation(&world);
    assert_eq!(world.checkers.committed_operations(), 5);
}

/// Scenario 40. W3
// Faults: F-C05
#[test]
fn the_log_continues_when_all_clocks_step_back() {
    let mut world = cluster(4);
    commits(&mut world, 5);
    for index in 0..4 {
        world.inject_fault(&Fault::Clock(id(index), -3_600_000_000));
    }
    commits_within(&mut world, 50, 5 * SECOND);
    assert_eq!(top_view(&world), 0);
}

/// The same seed gives the same trace, with and without its text.
#[test]
fn the_same_seed_gives_the_same_trace() {
    let first = outvote_sim::run(7, 4, false);
    let second = outvote_sim::run(7, 4, false);
    assert_eq!(first.trace_hash, second.trace_hash);
    let a = outvote_sim::replay(7, Some(4));
    let b = outvote_sim::replay(7, Some(4));
    assert_eq!(a.trace, b.trace);
    assert_eq!(a.trace_hash, first.trace_hash);
    assert!(a.trace.is_some_and(|text| text.lines().count() > 1_000));
}

/// Any difference between two runs changes the hash: the time, the recipient, the kind, any byte,
/// or the order.
#[test]
fn the_trace_hash_covers_every_detail() {
    let hash = |notes: &[(u64, u16, &str, &[u8])]| {
        let mut trace = Trace::default();
        notes.iter().for_each(|(at, to, what, bytes)| trace.note(*at, &"somebody", *to, what, bytes));
        trace.finish().0
    };
    let bytes: Vec<u8> = (0..77).collect();
    let one = (5, 1, "this", &bytes[..]);
    let two = (5, 2, "that", &bytes[..9]);
    let mut hashes = vec![hash(&[]), hash(&[one]), hash(&[one, one]), hash(&[one, two]), hash(&[two, one])];
    hashes.push(hash(&[(5, 2, "this", &bytes[..]), (5, 1, "that", &bytes[..9])]));
    hashes.extend([hash(&[(6, 1, "this", &bytes[..])]), hash(&[(5, 1, "thus", &bytes[..])])]);
    for place in 0..bytes.len() {
        let mut other = bytes.clone();
        other[place] ^= 128;
        hashes.extend([hash(&[(5, 1, "this", &other[..])]), hash(&[(5, 1, "this", &bytes[..place])])]);
    }
    let different: BTreeSet<_> = hashes.iter().collect();
    assert_eq!(different.len(), hashes.len());
}

/// Results, order and hash of a campaign do not depend on how many threads it runs on.
#[test]
fn the_number_of_threads_changes_nothing() {
    let campaign = |jobs| {
        let mut order = Vec::new();
        let options = outvote_sim::Options {
            seeds: 9,
            first_seed: 20,
            replicas: Some(4),
            jobs,
            ..outvote_sim::Options::default()
        };
        let report = outvote_sim::campaign(&options, |_, outcome| order.push(outcome.seed));
        (order, report.trace_hash, report.committed_ops, report.faults)
    };
    let alone = campaign(1);
    assert_eq!(alone.0, (20..29).collect::<Vec<_>>());
    assert_eq!(campaign(5), alone);
}

/// Fault counters use the names that the command documents, and a liar in the initial plan is
/// counted.
#[test]
fn an_initial_liar_is_counted_under_its_behaviour() {
    let faults = |liars: &[(u16, Behaviour)]| {
        let mut plan = Plan::quiet(3, 4);
        plan.liars = liars.iter().map(|(liar, behaviour)| (ReplicaId(*liar), *behaviour)).collect();
        assert_plan_passes(plan).faults
    };
    let none = faults(&[]);
    assert_eq!(["loss", "crash", "equivocation"].map(|word| none.get(word)), [Some(&0); 3], "{none:?}");
    let one = faults(&[(2, Behaviour::Equivocate)]);
    assert_eq!((one.get("equivocation"), one.get("equivocate")), (Some(&1), None), "{one:?}");
    assert_eq!(faults(&[(2, Behaviour::Forge)]).get("forge"), Some(&1));
    assert_eq!(Fault::Behave(ReplicaId(1), Behaviour::Equivocate).word(), "equivocation");
}

/// A simulated flooder floods on only every fourth message, but then as heavily as a real one does
/// on each.
#[test]
fn simulated_flooders_periodically_match_real_ones() {
    for behaviour in [Behaviour::Flood, Behaviour::Storm, Behaviour::Jump, Behaviour::AskForState] {
        let mut world = with_liars(4, &[(3, behaviour)]);
        let suspect = Suspect { view: View(0), replica: id(3) };
        let own = Message::Suspect(Signed::new(suspect, Signature::default()));
        let said = |liar: &mut Adversary| -> Vec<usize> {
            (0..4).map(|_| liar.act(Instant(0), vec![to_all(&own)]).len()).collect()
        };
        let scheme = Arc::clone(&world.machines[3].scheme);
        let mut real = Adversary::new(behaviour, scheme, &world.committee, id(3), 1).unwrap();
        let loud = said(&mut real);
        assert!(loud[0] > 1 && loud == [loud[0]; 4], "{behaviour:?}: {loud:?}");
        let mut simulated = said(&mut world.machines[3].adversary);
        simulated.sort_unstable();
        assert_eq!(simulated, [1, 1, 1, loud[0]], "{behaviour:?}");
    }
}

/// A liar that omits one kind of message at a time starts with COMMIT, and eventually omits every
/// kind.
// Faults: F-R31
#[test]
fn an_omitting_liar_cycles_through_all_message_kinds() {
    let world = with_liars(4, &[(3, Behaviour::Honest)]);
    let scheme = Arc::clone(&world.machines[3].scheme);
    let mut liar = Adversary::new(Behaviour::Omit, scheme, &world.committee, id(3), 1).unwrap();
    let mut left_out = |at_us: u64| -> BTreeSet<Kind> {
        let is_left_out = |kind: &Kind| {
            let frame = Arc::from([*kind as u8]);
            let action = Action::Send { to: Recipients::Others, urgent: true, frame };
            liar.act(Instant(at_us), vec![action]).is_empty()
        };
        Kind::ALL.into_iter().filter(is_left_out).collect()
    };
    let first = left_out(0);
    assert!(first.contains(&Kind::Commit) && !first.contains(&Kind::Prepare), "{first:?}");
    assert_eq!(left_out(TURN_US - 1), first);
    let turns: Vec<BTreeSet<Kind>> = (0..11).map(|turn| left_out(turn * TURN_US)).collect();
    assert!(turns.iter().all(|kinds| (1..=4).contains(&kinds.len())), "{turns:?}");
    assert_eq!(turns.into_iter().flatten().collect::<BTreeSet<_>>(), BTreeSet::from(Kind::ALL));
}
