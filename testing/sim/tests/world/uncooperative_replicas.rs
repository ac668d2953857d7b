//! Tests uncooperative replicas: a leader that ignores checkpoints, a liar that sends no COMMIT,
//! simultaneous timeouts, and a lying observer.

use crate::common::*;
use outvote_adversary::omitter::Omitter;
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Event, Record, Voting};
use outvote_sim::plan::START_US;
use outvote_sim::{Fault, Kind, Network, Plan, World};
use outvote_types::{Instant, ReplicaId, Sequence};
use std::collections::{BTreeMap, BTreeSet};

/// The initial view timeout.
const WINDOW_US: u64 = 500_000;

/// Neither signs nor relays checkpoints. If `is_deaf`, it also ignores incoming ones, so its own
/// window never advances.
struct CheckpointRefuser {
    is_deaf: bool,
}

fn is_checkpoint(frame: &[u8]) -> bool {
    matches!(Kind::of(frame), Some(Kind::Checkpoint | Kind::Stable))
}

impl Liar for CheckpointRefuser {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        let is_unheard = self.is_deaf && event.bytes().is_some_and(is_checkpoint);
        (!is_unheard).then_some(event)
    }

    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if !matches!(&action, Action::Send { frame, .. } if is_checkpoint(frame)) {
            out.push(action);
        }
    }
}

/// Runs 200 requests, with a checkpoint every four blocks, under a first leader that refuses
/// checkpoints. Returns the world and the longest time without a block.
fn run_with_checkpoint_refuser(is_deaf: bool) -> (World, u64) {
    let mut plan = Plan::with_checkpoints(18, 4, 4);
    plan.liars = vec![(id(0), Behaviour::Honest)];
    let mut world = World::new(plan);
    world.machines[0].adversary.lie(Box::new(CheckpointRefuser { is_deaf }));
    world.add_client(200);
    let mut height = 0;
    let mut since = START_US;
    let mut longest_us = 0;
    let done = world.run_until(30 * SECOND, |world| {
        if world.checkers.height() > height {
            height = world.checkers.height();
            since = world.now_us;
        }
        longest_us = longest_us.max(world.now_us - since);
        world.clients[0].is_done()
    });
    assert!(done, "not done: {:?}", (0..4).map(|index| world.status(index)).collect::<Vec<_>>());
    has_no_violation(&world);
    (world, longest_us)
}

/// The leader's checkpoint vote is one of four. The others form a quorum without it, so nothing is
/// delayed. C1
// Faults: F-L18
#[test]
fn a_leader_that_signs_no_checkpoint_delays_nothing() {
    let (world, _) = run_with_checkpoint_refuser(false);
    assert_eq!(top_view(&world), 0, "there was no reason to depose it");
    for index in 1..4 {
        let status = status(&world, index);
        assert!(status.stable.0 + 8 > status.executed.0, "checkpoints become stable: {status:?}");
    }
}

/// A leader that ignores checkpoints reaches the end of its window and cannot propose. The waiting
/// replicas then replace it. C2, V6
// Faults: F-L18
#[test]
fn a_leader_that_ignores_checkpoints_is_replaced_when_its_window_closes() {
    let (mut world, longest_us) = run_with_checkpoint_refuser(true);
    assert!(top_view(&world) >= 1, "it was deposed");
    assert_eq!(status(&world, 0).stable, Sequence(0), "its window never moved");
    println!("the longest time without a block: {longest_us} us");
    assert!(longest_us <= 2 * WINDOW_US, "nothing for {longest_us} us");
    commits(&mut world, 20);
    assert!((1..4).all(|index| status(&world, index).stable > Sequence(16)));
}

/// While a correct replica is away, a liar votes for each block but sends no COMMIT and no data.
/// Each view therefore leaves certified but uncommitted blocks, more than are normally fetched one
/// by one, and the liar never reports that it cannot serve them as a range. N7, C9, D23
// Faults: F-R31
#[test]
fn an_absent_replica_rejoins_despite_a_liar_that_sends_no_commit() {
    let liars = vec![(id(3), Behaviour::Honest)];
    let mut world = with(Plan { liars, window: 32, think_us: 5_000, ..Plan::quiet(31, 4) });
    commits(&mut world, 3);
    converges(&mut world);
    world.machines[3].adversary.lie(Box::new(Omitter::new(0, u64::MAX)));
    world.inject_fault(&Fault::Partition(vec![id(2)]));
    let committed = status(&world, 0).committed;
    world.add_requests(0, 60);
    let certified = |world: &World| status(world, 0).high_rank.sequence.since(committed);
    let is_behind = world.run_until(60 * SECOND, |world| certified(world) >= 12);
    assert!(is_behind, "{} blocks are certified", certified(&world));
    assert!((0..2).all(|index| status(&world, index).committed == committed), "the COMMITs were needed");
    world.links.heal_links();
    let done = world.run_until(60 * SECOND, |world| world.clients[0].is_done());
    assert!(done, "not done: {:?}", (0..4).map(|index| world.status(index)).collect::<Vec<_>>());
    converges(&mut world);
}

/// Collects all view change messages in a trace, grouped by the view being entered.
fn view_change_messages(trace: &str) -> BTreeMap<u64, BTreeSet<(String, String)>> {
    let mut said: BTreeMap<u64, BTreeSet<(String, String)>> = BTreeMap::new();
    for line in trace.lines().skip(1) {
        let words: Vec<&str> = line.split(' ').collect();
        let &[_, _, from, _, what, view, ..] = &words[..] else { continue };
        let Some(view) = view.strip_prefix('v').and_then(|view| view.parse::<u64>().ok()) else {
            continue;
        };
        // A SUSPECT names the view that should end, and a VIEWCHANGE names the one that should
        // begin.
        let entered = match what {
            "SUSPECT" => view + 1,
            "VIEWCHANGE" => view,
            _ => continue,
        };
        said.entry(entered)
            .or_default()
            .insert((from.to_owned(), line[line.find(what).unwrap()..].to_owned()));
    }
    said
}

/// The leader crashes, and all others receive a request in the same microsecond. Their timers and
/// all message delays are equal, so they all suspect the leader at once. V1, V6, V8, T4
// Faults: F-C09
#[test]
fn simultaneous_timeouts_start_one_view_with_two_messages_per_replica() {
    for n in [4, 7, 10] {
        let mut plan = Plan::quiet(9, n);
        plan.network = Network { delay_min_us: 300, delay_max_us: 300, ..Network::calm() };
        let mut world = with(plan);
        commits(&mut world, 5);
        // The others detect the crash only through their timers.
        world.trace.keep_text();
        crash(&mut world, 0);
        let everybody: Vec<usize> = (1..n).collect();
        let client = world.add_client(0);
        world.request(client, 1, b"all of them wait for it", &everybody);
        assert!(world.run_until(5 * SECOND, |world| world.clients[client].waiting() == 0), "n = {n}");
        world.run_for(5 * SECOND);
        has_no_violation(&world);
        assert!((1..n).all(|index| status(&world, index).view.0 == 1), "one new view: {:?}", views(&world));
        let (_, text) = std::mem::take(&mut world.trace).finish();
        let said = view_change_messages(&text.unwrap());
        assert_eq!(said.keys().collect::<Vec<_>>(), [&1], "n = {n}: {said:?}");
        println!("n = {n}: {} messages for the new view", said[&1].len());
        assert!(said[&1].len() <= 2 * n, "n = {n}: {} messages: {said:?}", said[&1].len());
        let senders: BTreeSet<_> = said[&1].iter().map(|(from, _)| from).collect();
        assert_eq!(senders.len(), n - 1, "each that lives said something");
    }
}

/// Returns the signers of the certificates on this replica's disk.
fn voters(world: &World, index: usize) -> BTreeSet<ReplicaId> {
    let mut voters = BTreeSet::new();
    for record in world.machines[index].disk.records() {
        match record {
            Record::Certificate(certificate) => voters.extend(certificate.votes.iter().map(|vote| vote.0)),
            Record::Stable(certificate) => voters.extend(certificate.votes.iter().map(|vote| vote.0)),
            _ => {}
        }
    }
    voters
}

/// An observer has no vote, whatever it sends: no certificate includes it, and none forms if its
/// vote would be needed. Q1, Q4, D17
// Faults: F-R28
#[test]
fn an_observer_that_lies_is_part_of_no_quorum() {
    for behaviour in Behaviour::ALL {
        let mut plan = Plan::with_checkpoints(28, 4, 8);
        plan.liars = vec![(id(3), Behaviour::Honest)];
        let mut world = World::new(plan);
        world.add_client(0);
        // It is an observer from the first block on.
        crash(&mut world, 3);
        world.machines[3].disk.wipe();
        world.machines[3].wipe_state();
        world.machines[3].voting = Voting::Observer { why: "the disk was wiped" };
        world.machines[3].adversary.behave(behaviour);
        restart(&mut world, 3);
        commits(&mut world, 40);
        for index in 0..3 {
            let voters = voters(&world, index);
            assert!(voters.contains(&id(2)) && !voters.contains(&id(3)), "{behaviour:?}: {voters:?}");
        }
        crash(&mut world, 2);
        world.run_for(SECOND / 10);
        let height = world.checkers.height();
        world.add_requests(0, 1);
        world.run_for(5 * SECOND);
        assert_eq!(
            world.checkers.height(),
            height,
            "{behaviour:?}: two voters and an observer are no quorum"
        );
        restart(&mut world, 2);
        assert!(world.run_until(30 * SECOND, |world| world.clients[0].is_done()), "{behaviour:?}");
        has_no_violation(&world);
    }
}
