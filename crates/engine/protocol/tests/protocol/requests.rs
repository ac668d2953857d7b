//! Tests request batching, fairness, relaying, and leaders that propose too late.

use crate::cluster::{Cluster, EPOCH_US, block, first_of, propose, request, request_of, session};
use crate::rule_abiding_liars::led_by_the_test;
use outvote_protocol::{Input, Suspicion, Tunables};
use outvote_types::{FromLedger, Message};

// N2: slots hold at most one view timeout of work, or the leader would be suspected for the
// requests that it leaves waiting (V3).
// Faults: F-X08
#[test]
fn batches_grow_only_while_commits_are_quick() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    let mut sent = 0u64;
    let mut crowd = |cluster: &mut Cluster, count: u64| {
        for _ in 0..count {
            cluster.request(0, first_of(sent));
            sent += 1;
        }
    };
    let largest = |cluster: &Cluster, since: usize| {
        let blocks = cluster.nodes[2].commits.iter().skip(since);
        blocks.map(|block| block.block.header.body.requests()).max().unwrap_or(0)
    };
    for _ in 0..40 {
        crowd(&mut cluster, 900);
        cluster.run_ms(20);
    }
    assert!(largest(&cluster, 0) >= 800, "quick commits let batches grow: {}", largest(&cluster, 0));
    // Disks of which each write takes 300 ms.
    cluster.nodes.iter_mut().for_each(|node| node.holds_disk = true);
    let slow_round = |cluster: &mut Cluster| {
        cluster.run_ms(300);
        (0..4).for_each(|i| cluster.sync(i));
    };
    for _ in 0..20 {
        crowd(&mut cluster, 900);
        slow_round(&mut cluster);
    }
    let since = cluster.nodes[2].commits.len();
    for _ in 0..10 {
        crowd(&mut cluster, 900);
        slow_round(&mut cluster);
    }
    assert!(cluster.nodes[2].commits.len() > since + 5, "it goes on");
    assert!(largest(&cluster, since) <= 100, "slow commits make batches small: {}", largest(&cluster, since));
}

// P6: in order per client, in turn across clients.
#[test]
fn batches_take_clients_in_turn() {
    let mut cluster =
        Cluster::with(4, 1024, Tunables { in_flight_max: 1, batch_count_max: 6, ..Tunables::default() });
    cluster.start_all();
    cluster.run_ms(10);
    cluster.request(0, request(9, 1, b"keeps the pipeline busy"));
    for nonce in 1..=6 {
        cluster.request(0, request(1, nonce, b"x"));
    }
    cluster.request(0, request(3, 2, b"x"));
    cluster.request(0, request(3, 1, b"x"));
    cluster.request(0, request(2, 1, b"x"));
    cluster.run_ms(50);
    assert_eq!(cluster.ordered(2)[1..7], [(1, 1), (2, 1), (3, 1), (1, 2), (3, 2), (1, 3)]);
    assert_eq!(cluster.ordered(2).len(), 10);
}

// P1, P3: a request that only a follower knows reaches the leader.
// Faults: F-N07
#[test]
fn a_follower_relays_to_the_leader() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    cluster.request(2, request(9, 1, b"x"));
    cluster.run_ms(900);
    assert_eq!(cluster.ordered(2), vec![(9, 1)]);
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new());
}

// P16, P1: holding a request gives the leader no extra time, even behind a newer request.
#[test]
fn a_held_request_is_relayed_as_early_as_any_other() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(900);
    let relays = |cluster: &Cluster| cluster.count_sent(2, |message| matches!(message, Message::Relay(_)));
    assert_eq!(cluster.replica(0).request_hold_us(), 0, "the leader holds nothing");
    let hold_us = cluster.replica(2).request_hold_us();
    cluster.request(2, request(8, 1, b"newer"));
    assert_eq!(relays(&cluster), 0);
    let since = outvote_types::Instant(cluster.now - hold_us);
    let held = outvote_crypto::Checker::own_request(request(9, 1, b"held"));
    cluster.input(2, Input::HeldRequests(vec![(since, held)]));
    assert_eq!(relays(&cluster), 1);
    cluster.run_ms(900);
    assert_eq!(cluster.ordered(2), vec![(9, 1), (8, 1)]);
    assert_eq!(cluster.all_suspicions(), vec![]);
}

// V2, P2: a leader that proposes other requests but not this one is replaced, and the request is
// ordered.
// Faults: F-L05
#[test]
fn a_censoring_leader_is_replaced() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    // The leader never hears of client 66.
    cluster.loses = Box::new(|_, to, message| {
        to == 0
            && matches!(message, Message::Relay(requests) if requests.iter().any(|r| r.body.session.0[0] == 66))
    });
    for i in 1..4 {
        cluster.request(i, request(66, 1, b"censored"));
    }
    cluster.request_every_ms(50, 0, 1..=40);
    assert!(cluster.view(1) >= 1);
    assert!(cluster.all_suspicions().contains(&Suspicion::RequestBypassed));
    for i in 0..4 {
        assert!(cluster.ordered(i).contains(&(66, 1)), "replica {i}");
    }
}

// V2: each block reaches one replica after its commit certificate. Its clients' requests are
// ordered one after another, and it does not blame the leader for the last of them.
#[test]
fn a_replica_whose_blocks_arrive_late_does_not_suspect_a_working_leader() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(600);
    cluster.loses = Box::new(|_, to, message| match message {
        Message::Propose(_) | Message::Prepare(_) => to == 3,
        Message::Relay(_) => true,
        _ => false,
    });
    let work: Vec<_> = (1..=8).map(|client| request(client, 1, b"x")).collect();
    cluster.requests(3, work.clone());
    cluster.run_ms(500);
    for next in work {
        cluster.request(0, next);
        cluster.run_ms(100);
    }
    assert_eq!((cluster.ordered(3).len(), cluster.suspicions(3)), (8, vec![]));
}

// P10, V5: a leader that holds relayed work back for 100 ms each time is deposed by the performance
// rule.
// Faults: F-L04
#[test]
fn a_leader_slower_than_its_peers_is_replaced() {
    let mut cluster = Cluster::started_with(4, 1024, Tunables { linger_us: 1_000, ..Tunables::default() });
    cluster.run_ms(1_100);
    let mut waiting: u32 = 0;
    // The leader takes note of relays only now and then: each batch is 100 ms late.
    cluster.loses = Box::new(move |_, to, message| {
        if to == 0 && matches!(message, Message::Relay(_)) {
            waiting += 1;
            return !waiting.is_multiple_of(5);
        }
        false
    });
    let mut nonce = 0;
    while cluster.now < 6_000_000 && cluster.view(1) == 0 {
        nonce += 1;
        for i in 0..4 {
            cluster.request(i, request(10 + i as u8, nonce, b"x"));
        }
        cluster.run_ms(20);
    }
    assert!(cluster.all_suspicions().contains(&Suspicion::LeaderSlow), "{:?}", cluster.all_suspicions());
    assert!(cluster.view(1) >= 1);
}

// P10: most of this leader's rounds are punctual, but its late rounds take most of the time. It
// receives one request in four from each replica only when that is relayed again, at least half a
// view timeout later, and the others immediately.
// Faults: F-L16
#[test]
fn a_leader_whose_few_late_rounds_take_most_of_the_time_is_replaced() {
    let mut cluster = Cluster::started_with(4, 1024, Tunables { linger_us: 1_000, ..Tunables::default() });
    let mut relayed = std::collections::BTreeSet::new();
    cluster.loses = Box::new(move |from, to, message| match message {
        Message::Relay(requests) if to == 0 => {
            let mut late = requests.iter().map(|request| request.body.nonce.0).filter(|nonce| nonce % 4 == 0);
            late.any(|nonce| relayed.insert((from, nonce)))
        }
        _ => false,
    });
    let mut nonce = 0;
    while cluster.now < 12_000_000 && cluster.view(1) == 0 {
        nonce += 1;
        (1..4).for_each(|i| cluster.request(i, request(10 + i as u8, nonce, b"x")));
        while cluster.ordered(1).len() < 3 * nonce as usize && cluster.view(1) == 0 {
            cluster.run_ms(2);
        }
    }
    assert!(cluster.all_suspicions().contains(&Suspicion::LeaderSlow), "{:?}", cluster.all_suspicions());
    assert!(cluster.view(1) >= 1);
}

/// A cluster with a leader that hears late of some requests, and at once of the others.
struct Late {
    cluster: Cluster,
    is_deaf: std::rc::Rc<std::cell::Cell<bool>>,
    nonce: u64,
}

impl Late {
    fn begin(is_lost: fn(usize, usize, &Message) -> bool) -> Self {
        let mut cluster =
            Cluster::started_with(4, 1024, Tunables { linger_us: 1_000, ..Tunables::default() });
        let is_deaf = std::rc::Rc::new(std::cell::Cell::new(false));
        let deaf = std::rc::Rc::clone(&is_deaf);
        cluster.loses = Box::new(move |from, to, message| match message {
            Message::Relay(_) => to == 0 && deaf.get(),
            _ => is_lost(from, to, message),
        });
        Self { cluster, is_deaf, nonce: 0 }
    }

    fn is_suspected(&self) -> bool {
        !self.cluster.suspicions(3).is_empty()
    }

    /// Each of the others has a request, of which the leader hears after so long.
    fn round(&mut self, deaf_ms: u64) {
        self.nonce += 1;
        self.is_deaf.set(deaf_ms > 0);
        (1..4).for_each(|i| self.cluster.request(i, request(10 + i as u8, self.nonce, b"x")));
        self.cluster.run_ms(deaf_ms);
        if self.is_deaf.replace(false) {
            (1..4).for_each(|i| self.cluster.request(0, request(10 + i, self.nonce, b"x")));
        }
        while self.cluster.ordered(3).len() < 3 * self.nonce as usize && !self.is_suspected() {
            self.cluster.run_ms(2);
        }
    }

    /// Late by 420 ms, once or twice a second in turn.
    fn run(mut self) -> Cluster {
        for second in 1..10_u64 {
            (0..1 + second % 2).for_each(|_| self.round(420));
            while self.cluster.now < second * 1_000_000 && !self.is_suspected() {
                self.round(0);
                self.cluster.run_ms(10);
            }
        }
        self.cluster
    }
}

// P10: delays are summed over two seconds, so a leader gains nothing by being late intermittently.
// Faults: F-L16
#[test]
fn a_leader_that_is_late_intermittently_is_replaced() {
    assert_eq!(Late::begin(|_, _, _| false).run().suspicions(3), vec![Suspicion::LeaderSlow]);
}

// P11: a replica that never votes in time, because the leader withholds proposals from it, has no
// measurements. It joins the replicas that do.
// Faults: F-L16
#[test]
fn a_replica_starved_by_a_late_leader_joins_the_suspicion() {
    let mut late =
        Late::begin(|from, to, message| (from, to) == (0, 3) && matches!(message, Message::Propose(_)));
    while late.cluster.now < 8_000_000 && late.cluster.view(3) == 0 {
        late.round(150);
    }
    assert_eq!(
        (1..4).map(|i| late.cluster.suspicions(i)).collect::<Vec<_>>(),
        vec![vec![Suspicion::LeaderSlow]; 3]
    );
    assert_eq!(late.cluster.view(3), 1);
}

// P10, N2: a block has room for one large request, and the leader serves the relaying replicas in
// turn. Each sees its own request in one block of three, and all blocks are full.
#[test]
fn a_leader_whose_blocks_are_full_of_large_requests_is_not_late() {
    let tunables = Tunables { in_flight_max: 1, batch_bytes_max: 4_096, ..Tunables::default() };
    let mut cluster = led_by_the_test(tunables);
    let long = |number: u64| request_of(session(number), 1, &[0; 3_000]);
    let status = cluster.replica(1).status();
    let mut parent = status.committed_id;
    for ((turn, follower), next) in (0..1_750).zip((1..4).cycle()).zip(status.committed.0 + 1..) {
        // It is relayed long before its turn.
        cluster.request(follower, long(turn + 9));
        let (header, batches) = block(0, 0, next, parent, EPOCH_US + cluster.now, &[long(turn)]);
        (1..4).for_each(|to| cluster.give(0, to, propose(&header, &batches)));
        parent = header.body.id();
        cluster.run_us(2_000);
    }
    (1..4).for_each(|i| assert_eq!(cluster.suspicions(i), Vec::<Suspicion>::new(), "replica {i}"));
}

// N17, E4: an ordered request is not proposed again.
// Faults: F-K04
#[test]
fn an_ordered_request_is_not_proposed_again() {
    let mut cluster = Cluster::started(4);
    for _ in 0..3 {
        for i in 0..4 {
            cluster.request(i, request(9, 1, b"x"));
        }
        cluster.run_ms(50);
    }
    assert_eq!(cluster.ordered(0), vec![(9, 1)]);
    // Another content under the same nonce is ordered, so that its client learns that the nonce was
    // used.
    cluster.request(0, request(9, 1, b"another"));
    cluster.run_ms(50);
    assert_eq!(cluster.ordered(0), vec![(9, 1), (9, 1)]);
}

// E6, E9: a request that arrived too early, or started one session too many, changed nothing. Its
// client repeats it, and would otherwise wait forever.
// Faults: F-K05, F-K08
#[test]
fn a_deferred_request_is_ordered_again() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    let early = request(9, 2, b"x");
    let order = |cluster: &mut Cluster| {
        (0..4).for_each(|i| cluster.request(i, early.clone()));
        cluster.run_ms(50);
        cluster.ordered(1).len()
    };
    assert_eq!(order(&mut cluster), 1);
    let mut headers = cluster.nodes[0].commits.iter().map(|block| &block.block.header.body);
    let sequence = headers.find(|header| header.requests() > 0).unwrap().sequence;
    let put_off = |cluster: &mut Cluster| {
        let requests = vec![(early.body.session, early.body.nonce)];
        (0..4).for_each(|i| {
            cluster.input(i, Input::Ledger(FromLedger::PutOff { sequence, requests: requests.clone() }))
        });
    };
    put_off(&mut cluster);
    assert_eq!(order(&mut cluster), 2);
    // What came of it in the first block says nothing of the second.
    put_off(&mut cluster);
    assert_eq!(order(&mut cluster), 2);
}

// P13: a leader that keeps no early requests gets them from its peers.
#[test]
fn a_request_that_only_a_follower_resubmits_is_relayed_and_ordered() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    cluster.input(2, Input::Ledger(FromLedger::Resubmit(vec![request(9, 2, b"x")])));
    cluster.run_ms(2_000);
    assert_eq!((cluster.ordered(1), cluster.view(1)), (vec![(9, 2)], 0));
}

// P7: the requests of a dropped block are ordered in the next view.
#[test]
fn requests_of_a_dropped_block_are_ordered_in_the_next_view() {
    let mut cluster = Cluster::running(4);
    cluster.loses = Box::new(|_, _, message| matches!(message, Message::Prepare(_) | Message::Commit(_)));
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(10);
    cluster.kill(0);
    cluster.loses = Box::new(|_, _, _| false);
    cluster.run_ms(400);
    for i in 1..4 {
        assert_eq!(cluster.ordered(i), vec![(9, 1)], "replica {i}");
    }
}
