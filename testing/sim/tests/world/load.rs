//! Scenarios of `testing/scenarios.txt` about overload, including honest leaders that
//! are wrongly suspected and slow leaders that use the load as an excuse.

use crate::common::*;
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Event, Suspicion};
use outvote_sim::{Plan, World};
use outvote_types::{Instant, Message, Phase, Prepare, Vote, decode};

fn suspicions(world: &World) -> Vec<(usize, Suspicion)> {
    let notes = world.notes.iter();
    let suspicions = notes.filter_map(|(_, at, note)| match note {
        outvote_replica::Note::Suspected { reason, .. } => Some((at.index(), *reason)),
        _ => None,
    });
    suspicions.collect()
}

/// Scenario 38: excess requests are refused immediately, with no other effect. B1, P11
// Faults: F-X08
#[test]
fn overload_and_a_step_in_load_cause_no_leader_change() {
    let mut plan = Plan::quiet(38, 4);
    plan.window = 64;
    plan.think_us = 2_000;
    plan.execute_us = 500;
    plan.tunables.pool_requests_max = 100;
    let mut world = with(plan);
    for _ in 0..7 {
        world.add_client(100);
    }
    world.run_for(3 * SECOND);
    let before: u64 = world.busy.values().sum();
    for _ in 0..24 {
        world.add_client(100);
    }
    world.run_for(SECOND);
    let refused = world.busy.values().sum::<u64>() - before;
    assert!(refused > 0, "it was overload");
    assert!(world.run_until(60 * SECOND, |w| w.clients.iter().all(outvote_sim::client::Client::is_done)));
    has_no_violation(&world);
    assert_eq!(top_view(&world), 0);
}

/// Scenario 38: ten times more requests are in flight than all pools together can hold. P3, P11
// Faults: F-X08
#[test]
#[ignore = "slow"]
fn ten_times_the_pool_capacity_causes_no_leader_change() {
    let mut plan = Plan::quiet(38, 4);
    plan.window = 1;
    plan.think_us = 10_000;
    plan.tunables.pool_requests_max = 50;
    let mut world = with(plan);
    // Each request is first sent to two replicas.
    for _ in 0..1_000 {
        world.add_client(u64::MAX / 2);
    }
    world.run_for(SECOND);
    let refused = world.busy.values().sum::<u64>();
    let committed = world.checkers.committed_operations();
    world.run_for(2 * SECOND);
    let refused = world.busy.values().sum::<u64>() - refused;
    let committed = world.checkers.committed_operations() - committed;
    assert!(refused > 1_000 && world.busy.len() == 4, "all pools were full: {:?}", world.busy);
    assert!(committed > 2_000, "{committed} were ordered meanwhile");
    has_no_violation(&world);
    assert_eq!(suspicions(&world), vec![]);
    assert_eq!(views(&world), [0; 4]);
}

/// Scenario 44, first half. P2, P3, P11
// Faults: F-K07
#[test]
fn a_client_that_avoids_the_leader_causes_no_leader_change() {
    let mut world = cluster(4);
    for nonce in 1..=10 {
        world.request(0, nonce, format!("operation {nonce}").as_bytes(), &[1, 2, 3]);
        world.run_for(300_000);
    }
    assert!(world.run_until(20 * SECOND, |w| w.clients[0].waiting() == 0));
    has_no_violation(&world);
    assert_eq!(top_view(&world), 0);
}

/// Scenario 44, second half. V2
// Faults: F-L05
#[test]
fn a_censor_is_caught_while_others_are_served() {
    let mut world = with_liars(4, &[(0, Behaviour::Honest)]);
    let victim = world.clients[0].key();
    world.machines[0].adversary.censor(victim);
    let other = world.add_client(200);
    world.add_requests(0, 3);
    assert!(world.run_until(20 * SECOND, |w| w.clients[0].is_done()), "the censor was never deposed");
    assert!(top_view(&world) >= 1);
    assert!(world.run_until(30 * SECOND, |w| w.clients[other].is_done()));
    has_no_violation(&world);
}

/// Scenario 44: 2,500 clients each have one request in flight, and rotate through the replicas. P2,
/// P3, P11
// Faults: F-K07
#[test]
fn two_and_a_half_thousand_rotating_clients_cause_no_leader_change() {
    let mut plan = Plan::quiet(44, 4);
    plan.window = 1;
    plan.think_us = 50_000;
    let mut world = with(plan);
    for _ in 0..2_500 {
        world.add_client(3);
    }
    assert!(world.run_until(60 * SECOND, World::all_clients_done), "{} wait", world.requests_waiting());
    has_no_violation(&world);
    assert_eq!(world.checkers.committed_operations(), 7_500);
    assert_eq!(suspicions(&world), vec![]);
    assert_eq!(top_view(&world), 0);
}

/// Votes for every proposal immediately, without validating it.
#[derive(Default)]
struct InstantVoter {
    votes: Vec<Message>,
}
impl Liar for InstantVoter {
    fn on_event(&mut self, context: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        if let Some(bytes) = event.bytes()
            && let Ok(Message::Propose(propose)) = decode::<Message>(bytes)
        {
            let header = propose.header;
            let vote = Vote { replica: context.me, ..propose.prepare.body };
            let commit = Vote { phase: Phase::Commit, ..vote };
            self.votes.push(Message::Prepare(Box::new(Prepare { vote: context.sign(vote), header })));
            self.votes.push(Message::Commit(context.sign(commit)));
        }
        Some(event)
    }

    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        out.extend(self.votes.drain(..).map(|vote| to_all(&vote)));
        let is_vote = matches!(read(&action), Some(Message::Prepare(_) | Message::Commit(_)));
        if !is_vote {
            out.push(action);
        }
    }
}

/// Scenario 44: a follower that votes instantly does not make the leader look slow. P11
// Faults: F-L21
#[test]
fn a_liar_that_votes_instantly_causes_no_leader_change() {
    for (delay_us, disk_us) in [(1_000, 500), (30_000, 500), (5_000, 20_000)] {
        let mut plan = Plan::quiet(44, 4);
        plan.liars = vec![(id(3), Behaviour::Honest)];
        plan.window = 8;
        plan.think_us = 10_000;
        plan.disk_us = disk_us;
        plan.network.delay_min_us = delay_us / 2;
        plan.network.delay_max_us = delay_us;
        let mut world = with(plan);
        world.machines[3].adversary.lie(Box::new(InstantVoter::default()));
        for _ in 0..20 {
            world.add_client(100);
        }
        assert!(world.run_until(60 * SECOND, World::all_clients_done), "{} wait", world.requests_waiting());
        has_no_violation(&world);
        let of_correct: Vec<_> = suspicions(&world).into_iter().filter(|(at, _)| *at != 3).collect();
        assert_eq!(of_correct, vec![], "delays of {delay_us} us");
        assert_eq!(top_view(&world), 0);
    }
}

/// Half of the leader's rounds are on time, but they account for almost none of the elapsed time.
/// P10
// Faults: F-L16
#[test]
#[ignore = "slow"]
fn a_leader_whose_every_other_proposal_is_late_is_replaced() {
    for clients in [4, 40] {
        let mut plan = Plan::quiet(16, 4);
        plan.liars = vec![(id(0), Behaviour::Smart)];
        plan.window = 1;
        plan.think_us = 5_000;
        let mut world = with(plan);
        for _ in 0..clients {
            world.add_client(u64::MAX / 2);
        }
        world.run_for(5 * SECOND);
        has_no_violation(&world);
        let reasons: Vec<Suspicion> = suspicions(&world).into_iter().map(|(_, reason)| reason).collect();
        assert!(reasons.contains(&Suspicion::LeaderSlow), "{clients} clients: {reasons:?}");
        assert!(top_view(&world) >= 1, "{clients} clients");
    }
}

// P10
// Faults: F-L04, F-X08
#[test]
fn a_late_leader_is_replaced_only_if_it_stays_late_or_orders_few_requests() {
    assert!(!busy_leaders::is_replaced(800_000, 8));
    assert!(busy_leaders::is_replaced(1_800_000, 8), "it stays late");
    assert!(busy_leaders::is_replaced(800_000, 30), "it orders few requests");
}

/// P11: all links slow down at once, at various points in the second over which the leader is
/// measured. Rounds are compared with measurements from the same second. Against the previous
/// second, all would be late.
// Faults: F-N20
#[test]
fn links_that_all_slow_down_at_once_cause_no_leader_change() {
    for offset_ms in [50, 300, 550, 800] {
        let mut plan = Plan::quiet(20, 4);
        plan.window = 1;
        plan.think_us = 80_000;
        let mut world = with(plan);
        for _ in 0..12 {
            world.add_client(u64::MAX / 2);
        }
        world.run_for(3 * SECOND + offset_ms * 1_000);
        let before = world.checkers.committed_operations();
        world.links.conditions.delay_min_us = 60_000;
        world.links.conditions.delay_max_us = 80_000;
        world.run_for(4 * SECOND);
        assert!(world.checkers.committed_operations() > before + 100, "work went on");
        has_no_violation(&world);
        assert_eq!(suspicions(&world), vec![], "{offset_ms} ms into the second");
        assert_eq!(top_view(&world), 0);
    }
}

/// Scenario 38: a leader that cannot order all relayed requests within one window serves the relays
/// in turn, and is not treated as a censor. V2
#[test]
#[ignore = "slow"]
fn an_overloaded_leader_is_not_replaced_if_its_backlog_exceeds_a_view_timeout() {
    for batch in [4, 5, 20] {
        let mut plan = Plan::quiet(38, 4);
        plan.window = 1;
        plan.think_us = 1_000;
        plan.disk_us = 10_000;
        plan.tunables.pool_requests_max = 64;
        plan.tunables.batch_count_max = batch;
        plan.tunables.batch_growth = 1;
        plan.tunables.in_flight_max = 2;
        let mut world = with(plan);
        for _ in 0..600 {
            world.add_client(1_000);
        }
        world.run_for(30 * SECOND);
        assert!(!world.busy.is_empty(), "more was asked than there was room for");
        assert!(world.checkers.committed_operations() > 1_000);
        assert_eq!(top_view(&world), 0, "batches of {batch}");
        assert_eq!(suspicions(&world), vec![], "batches of {batch}");
        has_no_violation(&world);
    }
}

/// Scenario 44: clients colluding with a censor fill every pool, so that the victim's request is
/// either refused or hidden by the backlog. P3, V2
// Faults: F-L05, F-K13
#[test]
#[ignore = "slow"]
fn a_censor_is_caught_behind_clients_that_fill_the_pools() {
    let mut plan = Plan::quiet(44, 4);
    plan.liars = vec![(id(0), Behaviour::Honest)];
    plan.window = 1;
    plan.think_us = 1_000;
    plan.disk_us = 10_000;
    plan.tunables.pool_requests_max = 64;
    plan.tunables.batch_count_max = 20;
    plan.tunables.batch_growth = 1;
    plan.tunables.in_flight_max = 2;
    let mut world = with(plan);
    // Use the production client, which retries soon after "busy" (R4). With only a few tries,
    // seconds apart, none might get into the pools of the three replicas that must suspect the
    // censor.
    let victim = world.add_session(0).unwrap();
    let key = world.sessions[victim].key();
    world.machines[0].adversary.censor(key);
    for _ in 0..400 {
        world.add_client(1_000);
    }
    world.run_for(SECOND);
    let before = world.busy.clone();
    world.sessions[victim].add_requests(3);
    world.on_session(victim);
    assert!(world.run_until(20 * SECOND, |w| w.sessions[victim].is_done()), "the censor was never deposed");
    let view = top_view(&world);
    assert!(view >= 1);
    assert!(
        suspicions(&world).iter().any(|(at, why)| *at != 0 && *why == Suspicion::RequestBypassed),
        "{:?}",
        suspicions(&world)
    );
    for follower in 1..4 {
        let full = world.busy.get(&id(follower)).copied() > before.get(&id(follower)).copied();
        assert!(full, "the pool of {follower} was full meanwhile");
    }
    world.run_for(10 * SECOND);
    assert_eq!(top_view(&world), view, "its honest successor bears the same load");
    has_no_violation(&world);
}
