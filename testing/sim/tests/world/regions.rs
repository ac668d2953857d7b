//! Simulates replicas and clients in five geographic regions, to show where a request's latency
//! comes from and what shorter response paths would save. With `--nocapture` it prints the
//! latencies.
#![allow(clippy::print_stdout, reason = "the figures are what is wanted")]

use crate::common::*;
use outvote_replica::Tunables;
use outvote_sim::network::ZONES_US;
use outvote_sim::random::Random;
use outvote_sim::{Network, Plan, World};
use outvote_types::{Mode, Parameters};
use std::ops::Range;

const ZONES: usize = ZONES_US.len();
const SYNC_US: u64 = 1_000;
const EXECUTE_US: u64 = 100;
const CLUSTERS: [(Mode, usize); 5] = [
    (Mode::Byzantine, 4),
    (Mode::Byzantine, 5),
    (Mode::Byzantine, 7),
    (Mode::Federated, 3),
    (Mode::Federated, 5),
];

/// Places the leader in zone `first`, and the other replicas in the following zones.
fn spread((trust, replicas): (Mode, usize), first: usize, tunables: Tunables) -> World {
    let mut world = World::new(Plan {
        trust,
        zones: (0..replicas).map(|index| (first + index) % ZONES).collect(),
        network: Network { delay_min_us: 0, delay_max_us: 0, ..Network::calm() },
        parameters: Parameters::default(),
        tunables,
        disk_us: SYNC_US,
        execute_us: EXECUTE_US,
        ..Plan::quiet(1, replicas)
    });
    world.run_for(2 * SECOND);
    world
}

/// Connects a session in each of these zones. Add them just before their use, because a request
/// that ends a long silence takes another path in federated mode (T10).
fn add_sessions(world: &mut World, zones: Range<usize>) {
    for zone in zones {
        world.links.session_zones.push(zone);
        world.add_session(0).unwrap();
    }
    world.run_for(SECOND);
}

fn between(world: &World, from: usize, to: usize) -> u64 {
    if from == to { 0 } else { to_zone(world, from, world.links.zones[to]) }
}

fn to_zone(world: &World, replica: usize, zone: usize) -> u64 {
    ZONES_US[world.links.zones[replica]][zone]
}

/// Returns the time at which `count` replicas are done, given each replica's time.
fn when(world: &World, count: usize, time_of: impl Fn(usize) -> u64) -> u64 {
    let mut times: Vec<u64> = (0..world.plan.replicas).map(time_of).collect();
    times.sort_unstable();
    times[count - 1]
}

/// Predicts the latency from the table of network delays, the disk sync and the execution time.
fn trips_us(world: &World, zone: usize) -> u64 {
    let quorum = world.quorum.quorum();
    let proposed = |at| to_zone(world, 0, zone) + between(world, 0, at);
    let certified = |at| match world.plan.trust {
        Mode::Byzantine => when(world, quorum, |from| proposed(from) + between(world, from, at)),
        Mode::Federated => proposed(at),
    };
    // A federated follower receives the block and its certificate together. The simulated disk
    // starts syncing the block, and the certificate has to wait for that sync.
    let disk_us = if world.quorum.prepares_alone() { 2 * SYNC_US } else { SYNC_US };
    let committed = |at| when(world, quorum, |from| certified(from) + disk_us + between(world, from, at));
    let answered = |at| committed(at) + EXECUTE_US + to_zone(world, at, zone);
    // R2, R8: the client needs the first `f + 1` responses of any replicas, or the leader's.
    match world.plan.trust {
        Mode::Byzantine => when(world, world.quorum.weak(), answered),
        Mode::Federated => answered(0),
    }
}

/// Performs one write from this session, and returns its latency.
fn write(world: &mut World, session: usize, mut look: impl FnMut(&World)) -> u64 {
    let begun_us = world.now_us;
    let done = world.sessions[session].done;
    world.sessions[session].add_requests(1);
    world.on_session(session);
    while world.sessions[session].done == done {
        assert!(world.step() && world.now_us < begun_us + 2 * SECOND, "no answer");
        look(world);
    }
    world.now_us - begun_us
}

/// The arrival of a vote, in microseconds since the request was sent.
struct Arrival {
    is_commit: bool,
    from: usize,
    to: usize,
    after_us: u64,
}

fn votes(trace: &str, begun_us: u64) -> Vec<Arrival> {
    let number = |word: &str| word.trim_start_matches(char::is_alphabetic).parse().unwrap();
    let lines = trace.lines().map(|line| line.split(' ').collect::<Vec<_>>());
    // The leader's PREPARE comes with its proposal.
    let votes = lines.filter(|words| matches!(words[4], "PROPOSE" | "PREPARE" | "COMMIT"));
    let arrival = |words: Vec<&str>| Arrival {
        is_commit: words[4] == "COMMIT",
        from: number(words[2]),
        to: number(words[3]),
        after_us: words[1].parse::<u64>().unwrap() - begun_us,
    };
    votes.map(arrival).collect()
}

/// Measures one request in an idle cluster. Returns its latency, and the latencies that the same
/// message arrivals would give with early responses, with a decision on all PREPAREs, and with a
/// client that listens to all replicas. The fastest path counts, so no variant is slower than the
/// measured one.
fn alone(world: &mut World, zone: usize) -> [u64; 4] {
    let begun_us = world.now_us;
    let height = world.checkers.height();
    let mut executed = vec![u64::MAX; world.plan.replicas];
    let mut look = |world: &World| {
        for (at, us) in
            executed.iter_mut().enumerate().filter(|(at, _)| status(world, *at).executed.0 > height)
        {
            *us = (*us).min(world.now_us - begun_us + to_zone(world, at, zone));
        }
    };
    world.trace.keep_text();
    let waited_us = write(world, zone, &mut look);
    while world.now_us < begun_us + 2 * SECOND && world.step() {
        look(world);
    }
    assert_eq!(world.checkers.height(), height + 1, "all votes are for one block");
    let votes = votes(&std::mem::take(&mut world.trace).finish().1.unwrap(), begun_us);
    let weak = world.quorum.weak();
    let world = &*world;
    let early_us = when(world, world.quorum.quorum(), |at| {
        let commits = votes.iter().filter(|vote| vote.is_commit && vote.from == at);
        let left_us = commits.map(|vote| vote.after_us - between(world, at, vote.to)).min().unwrap();
        // The block is executed while the log is synced.
        left_us + to_zone(world, at, zone)
    });
    let at_once_us = when(world, weak, |at| {
        let first_of = |from| {
            let prepares = votes.iter().filter(|vote| !vote.is_commit && (vote.from, vote.to) == (from, at));
            prepares.map(|vote| vote.after_us).min()
        };
        let all: Option<Vec<u64>> =
            (0..world.plan.replicas).filter(|from| *from != at).map(first_of).collect();
        // The sync would come before PREPARE. Federated followers send none.
        let last_us =
            all.filter(|_| world.plan.trust == Mode::Byzantine).and_then(|all| all.into_iter().max());
        last_us.map_or(u64::MAX, |us| executed[at].min(us + SYNC_US + EXECUTE_US + to_zone(world, at, zone)))
    });
    [waited_us, early_us, at_once_us, when(world, weak, |at| executed[at])].map(|us| us.min(waited_us))
}

/// Returns the latencies beyond the predicted ones while a client next to the leader writes every
/// `every_us`.
fn beside_a_writer(mut world: World, every_us: u64) -> Vec<u64> {
    let first = world.links.zones[0];
    world.plan.window = 64;
    world.plan.think_us = every_us;
    world.links.session_zones.push(first);
    world.add_session(u64::MAX).unwrap();
    world.run_for(SECOND);
    add_sessions(&mut world, 0..ZONES);
    let mut random = Random::new(first as u64);
    let mut beyond = Vec::new();
    // Stop at four requests per session, because the fifth would include a query.
    for zone in (0..ZONES).cycle().take(4 * ZONES) {
        world.run_for(random.below(SECOND / 5));
        // The writer is session 0.
        beyond.push(write(&mut world, 1 + zone, |_| ()).checked_sub(trips_us(&world, zone)).unwrap());
    }
    has_no_violation(&world);
    assert_eq!(top_view(&world), 0);
    beyond
}

fn mean_ms(waits_us: impl Iterator<Item = u64>) -> u64 {
    let (count, sum) = waits_us.fold((0, 0), |(count, sum), us| (count + 1, sum + us));
    (sum / count + 500) / 1_000
}

// N2, R2, R4: the path is the request, PROPOSE, PREPARE, COMMIT and REPLY, with no relay, timer or
// later block. N18: federated members have no PREPARE to wait for.
#[test]
fn a_single_request_takes_five_message_delays_or_four_in_federated_mode() {
    for (trust, replicas) in CLUSTERS {
        let mut waits = Vec::new();
        for first in 0..ZONES {
            let mut world = spread((trust, replicas), first, Tunables::default());
            for zone in 0..ZONES {
                add_sessions(&mut world, zone..zone + 1);
                let wait = alone(&mut world, zone);
                assert_eq!(
                    wait[0],
                    trips_us(&world, zone),
                    "{replicas} {trust:?} from {first}, asked in {zone}"
                );
                waits.push(wait);
                // Only R8 prevents the faster path: a session accepts a follower's response if it
                // gets one.
                let key = world.sessions[zone].key();
                world.machines.iter_mut().for_each(|machine| _ = machine.watched.insert(key));
                assert_eq!(alone(&mut world, zone)[0], wait[3]);
            }
            has_no_violation(&world);
        }
        let [today, early, at_once, from_all] =
            [0, 1, 2, 3].map(|way| mean_ms(waits.iter().map(|us| us[way])));
        println!(
            "{replicas} {trust:?}, alone: {today} ms; with early answers {early}, deciding on all PREPAREs \
             {at_once}, listening to all {from_all}"
        );
    }
}

/// Returns the mean extra latency in milliseconds and the maximum in microseconds, over all leader
/// zones.
fn beyond_the_trips(cluster: (Mode, usize), a_second: u64, batch_growth: usize) -> (u64, u64) {
    let tunables = || Tunables { batch_growth, ..Tunables::default() };
    let of_leader = |first| beside_a_writer(spread(cluster, first, tunables()), SECOND / a_second);
    let beyond: Vec<u64> = (0..ZONES).flat_map(of_leader).collect();
    let mean_ms = mean_ms(beyond.iter().copied());
    let most_us = beyond.into_iter().max().unwrap();
    println!(
        "{cluster:?}, growth {batch_growth}, beside {a_second} writes a second: {mean_ms} ms more, \
         {most_us} µs at most"
    );
    (mean_ms, most_us)
}

// N1, N2: a request does not wait for the blocks in flight to commit. It waits only for other
// requests to share its batch: once while a block is in flight, and once more if that block commits
// meanwhile. There is no such pause while requests are rare, or without batch growth, where a busy
// leader runs out of slots.
#[test]
#[ignore = "slow"]
fn under_load_a_request_waits_for_its_batch_but_not_for_earlier_blocks() {
    let usual = Tunables::default();
    let pause_us = usual.linger_us + usual.timeout_base_us / 16;
    for cluster in CLUSTERS {
        let (mean_ms, most_us) = beyond_the_trips(cluster, 5, usual.batch_growth);
        assert!(mean_ms <= 5 && most_us <= 2 * pause_us, "{cluster:?}: {mean_ms} ms, at most {most_us} µs");
    }
    assert!(beyond_the_trips(CLUSTERS[0], 100, usual.batch_growth).1 <= 2 * pause_us);
    assert!(beyond_the_trips(CLUSTERS[0], 5, 1).1 <= usual.linger_us + 2 * SYNC_US);
    assert!(beyond_the_trips(CLUSTERS[0], 100, 1).1 > 2 * pause_us);
}
