//! Tests liars and clients that do as much harm as possible without breaking any rule.

use crate::cluster::{Cluster, EPOCH_US, HOP_US, block, propose, request, signed};
use outvote_protocol::{Suspicion, Tunables};
use outvote_types::{
    Batch, BoundedVec, Data, Fetch, Hashed, Message, ReplicaId, Request, Sequence, Suspect, View,
};
use std::cell::RefCell;
use std::rc::Rc;

// P6: a client that uses a new session for each request, with consecutive keys, delays no other
// client for long. Otherwise, replicas would blame the leader for the waiting requests.
// Faults: F-K08
#[test]
fn a_stream_of_new_sessions_delays_no_other_client_for_long() {
    let tunables = Tunables { in_flight_max: 1, batch_count_max: 4, batch_growth: 1, ..Tunables::default() };
    let mut cluster = Cluster::started_with(4, 1024, tunables);
    cluster.run_ms(10);
    cluster.request(0, request(1, 1, b"keeps the pipeline busy"));
    cluster.request(0, request(250, 1, b"waits"));
    let mut newcomers = (2..250).map(|client| request(client, 1, b"x"));
    newcomers.by_ref().take(20).for_each(|newcomer| cluster.request(0, newcomer));
    for _ in 0..40 {
        // As many as a block takes.
        newcomers.by_ref().take(4).for_each(|newcomer| cluster.request(0, newcomer));
        cluster.run_us(3 * HOP_US);
    }
    assert!(cluster.ordered(0).len() > 100, "the others are served");
    assert!(cluster.ordered(0).contains(&(250, 1)));
}

// P2, V2: the leader has all requests of a session except the last, and the others have only the
// last. It is ordered in its turn, after the earlier ones and among many sessions, and the leader
// is not blamed for what the client did.
// Faults: F-K07
#[test]
fn a_request_queued_behind_its_own_session_causes_no_suspicion() {
    let tunables = Tunables { in_flight_max: 1, batch_count_max: 4, batch_growth: 1, ..Tunables::default() };
    let mut cluster = Cluster::running_with(4, 1024, tunables);
    for client in 101..=112 {
        (1..=60).for_each(|nonce| cluster.request(0, request(client, nonce, b"x")));
    }
    (1..=20).for_each(|nonce| cluster.request(0, request(9, nonce, b"x")));
    (1..4).for_each(|i| cluster.request(i, request(9, 21, b"x")));
    // A block takes 50 ms, so the last one waits for more than three seconds.
    cluster.nodes.iter_mut().for_each(|node| node.holds_disk = true);
    for _ in 0..90 {
        cluster.run_ms(50);
        (0..4).for_each(|i| cluster.sync(i));
        cluster.run_ms(1);
    }
    assert!(cluster.ordered(2).contains(&(9, 21)));
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new());
}

// V3: a leader cannot keep extending its timeout by making each commit a little slower than the
// previous ones.
// Faults: F-L16
#[test]
fn gradually_slower_slots_do_not_extend_the_timeout_indefinitely() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(100);
    // Disks stand here for those who decide how long a slot takes.
    cluster.nodes.iter_mut().for_each(|node| node.holds_disk = true);
    let mut nonce = 0;
    let mut commit_after = |cluster: &mut Cluster, ms: u64| {
        nonce += 1;
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_ms(ms);
        (0..4).for_each(|i| cluster.sync(i));
        cluster.run_ms(2);
    };
    (0..20).for_each(|_| commit_after(&mut cluster, 480));
    [1_500, 2_000, 2_700, 3_600].into_iter().for_each(|ms| commit_after(&mut cluster, ms));
    assert_eq!(cluster.ordered(2).len(), 24);
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new(), "commits have become slow by and by");
    commit_after(&mut cluster, 4_900);
    assert!(cluster.all_suspicions().contains(&Suspicion::BlockStuck), "{:?}", cluster.all_suspicions());
}

/// Replica 0 leads and beats, and hears nobody. What else it says is up to the test.
pub(crate) fn led_by_the_test(tunables: Tunables) -> Cluster {
    let mut cluster = Cluster::running_with(4, 1024, tunables);
    cluster.loses =
        Box::new(|from, to, message| to == 0 || (from == 0 && !matches!(message, Message::Heartbeat(_))));
    cluster
}

/// This leader orders all work 200 ms late, and proposes a block with these requests every two
/// milliseconds meanwhile. It is deposed.
fn hide_behind(filler: &[Request]) {
    // One request fills a block.
    let tunables = Tunables { in_flight_max: 1, batch_count_max: 1, ..Tunables::default() };
    let mut cluster = led_by_the_test(tunables);
    let status = cluster.replica(1).status();
    let mut next = status.committed.0 + 1;
    let mut parent = status.committed_id;
    let mut nonce = 0;
    while cluster.now < 5_000_000 && cluster.view(1) == 0 {
        nonce += 1;
        let work = [1, 2, 3].map(|i| request(10 + i, nonce, b"x"));
        (1..4).zip(work.clone()).for_each(|(i, request)| cluster.request(i, request));
        for turn in 1..=100 {
            let requests = if turn == 100 { &work[..] } else { filler };
            let (header, batches) = block(0, 0, next, parent, EPOCH_US + cluster.now, requests);
            (1..4).for_each(|to| cluster.give(0, to, propose(&header, &batches)));
            next += 1;
            parent = header.body.id();
            cluster.run_us(2_000);
        }
    }
    assert!(cluster.all_suspicions().contains(&Suspicion::LeaderSlow), "{:?}", cluster.all_suspicions());
    assert!(cluster.view(1) >= 1);
}

// P10: a pipeline full of empty blocks does not excuse the leader.
// Faults: F-L16
#[test]
fn a_leader_that_hides_behind_empty_blocks_is_replaced() {
    hide_behind(&[]);
}

// P11, N17: full blocks without new requests do not excuse the leader. Repeats are legal, but do
// not count as work.
// Faults: F-L08, F-L16
#[test]
fn a_leader_that_hides_behind_old_requests_is_replaced() {
    hide_behind(&[request(99, 1, b"ordered long ago")]);
}

// P11, V11: a quorum must suspect a leader. If it serves one replica well and makes all others
// wait, that replica eventually suspects it too, but not early.
// Faults: F-L16
#[test]
fn a_favoured_replica_eventually_joins_the_others_suspicion_of_the_leader() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(600);
    let grumble = |cluster: &mut Cluster, times: usize| {
        for _ in 0..times {
            for sender in [2u16, 3] {
                let suspect = Suspect { view: View(0), replica: ReplicaId(sender) };
                cluster.give(usize::from(sender), 1, Message::Suspect(signed(suspect)));
            }
            cluster.run_ms(250);
        }
    };
    grumble(&mut cluster, 38);
    assert_eq!((cluster.suspicions(1), cluster.view(1)), (vec![], 0), "nine seconds and a half");
    grumble(&mut cluster, 8);
    assert!(cluster.suspicions(1).starts_with(&[Suspicion::LeaderSlow]), "{:?}", cluster.suspicions(1));
    assert_eq!(cluster.view(1), 1);
}

// N9: the leader sends a block to one replica, and its bare header to the others. They ask the
// leader last.
// Faults: F-L09
#[test]
fn batches_that_a_leader_withholds_are_requested_from_the_others() {
    let mut cluster = led_by_the_test(Tunables::default());
    let parent = cluster.replica(1).status().committed_id;
    let (header, batches) = block(0, 0, 2, parent, EPOCH_US + cluster.now, &[request(9, 1, b"x")]);
    cluster.give(0, 1, propose(&header, &batches));
    (2..4).for_each(|to| cluster.give(0, to, propose(&header, &[])));
    cluster.run_ms(40);
    (1..4).for_each(|i| assert_eq!(cluster.ordered(i), vec![(9, 1)], "replica {i}"));
}

// C10, B3: while a batch is missing, any peer may send other batches with thousands of valid
// signatures each.
// Faults: F-R25
#[test]
fn no_signature_is_checked_in_unrequested_batches() {
    let mut cluster = Cluster::running(4);
    let parent = cluster.replica(1).status().committed_id;
    let now = EPOCH_US + cluster.now;
    let (header, named) = block(0, 0, 2, parent, now, &[request(9, 1, b"x")]);
    let (_, unnamed) = block(3, 3, 2, parent, now, &[request(8, 1, b"y")]);
    cluster.give(0, 1, propose(&header, &[]));
    let is_worth_verifying = |batches: Vec<Hashed<Batch>>| {
        let message = Message::Data(Data::Batches(BoundedVec::truncated(batches)));
        cluster.replica(1).is_worth_verifying(ReplicaId(3), &message)
    };
    assert!(is_worth_verifying(named.clone()));
    assert!(!is_worth_verifying(unnamed.clone()));
    assert!(!is_worth_verifying([named, unnamed].concat()), "not beside it either");
}

// C5, C10: one liar trickles single blocks after its turn, and another liar, whose turn it is,
// sends nothing. They cannot keep a replica behind.
// Faults: F-R02
#[test]
fn a_trickling_peer_does_not_extend_the_turn_of_a_silent_one() {
    let mut cluster = Cluster::running(7);
    cluster.loses = Box::new(|from, to, _| from == 6 || to == 6);
    cluster.request_every_us(1_000, 0, 1..=150);
    // Those who are asked first.
    let liars = Rc::new(RefCell::new(Vec::new()));
    let asked = Rc::clone(&liars);
    cluster.loses = Box::new(move |from, to, message| {
        let mut asked = asked.borrow_mut();
        let is_asked = matches!(message, Message::Fetch(fetch) if matches!(fetch.body, Fetch::Range { .. }));
        if from == 6 && is_asked && asked.len() < 2 && !asked.contains(&to) {
            asked.push(to);
        }
        to == 6 && matches!(message, Message::Data(_)) && asked.contains(&from)
    });
    while liars.borrow().len() < 2 {
        cluster.run_ms(1);
        assert!(cluster.now < 10_000_000, "nobody else is asked");
    }
    let dripper = liars.borrow()[0];
    for _ in 0..10 {
        let next = Sequence(cluster.committed(6) + 1);
        let Some(block) = cluster.nodes[dripper].archive.get(&next).cloned() else { break };
        let blocks = BoundedVec::truncated(vec![(*block.block).clone()]);
        let certificate = block.certificate.clone().unwrap();
        cluster.give(dripper, 6, Message::Data(Data::Range { blocks, certificate }));
        cluster.run_ms(400);
    }
    assert_eq!(cluster.committed(6), cluster.committed(0));
}

/// What slow links still have, and for whom.
pub(crate) type Late = Rc<RefCell<Vec<(usize, Message)>>>;

// N13: a liar sends its votes only to a replica that gets each proposal last. That replica has a
// certificate before it can vote, and the two others need its vote. They get it immediately,
// without waiting for a timer.
// Faults: F-R02
#[test]
fn a_replica_votes_even_if_the_certificate_arrives_first() {
    let mut cluster = Cluster::running(4);
    let late = Late::default();
    let link = Rc::clone(&late);
    cluster.loses = Box::new(move |from, to, message| match message {
        Message::Propose(_) if to == 2 => {
            link.borrow_mut().push((to, message.clone()));
            true
        }
        Message::Prepare(_) => from == 3 && to != 2,
        Message::Commit(_) => from == 3,
        _ => false,
    });
    for nonce in 1..=5 {
        cluster.request(0, request(9, nonce, b"x"));
        cluster.run_us(3 * HOP_US);
        late.take().into_iter().for_each(|(to, message)| cluster.give(0, to, message));
        cluster.run_us(3 * HOP_US);
        (0..3).for_each(|i| assert_eq!(cluster.ordered(i).len() as u64, nonce, "replica {i}"));
    }
}

// N13, P11: the leader's connection to one replica is slow, so the others' votes arrive before each
// proposal. The replica still votes, takes no measurement from that, and does not blame the leader.
#[test]
fn a_replica_that_votes_late_does_not_blame_the_leader() {
    let mut cluster = Cluster::new(4);
    let late = Late::default();
    let link = Rc::clone(&late);
    cluster.loses = Box::new(move |from, to, message| {
        let is_slow = (from, to) == (0, 2);
        if is_slow {
            link.borrow_mut().push((to, message.clone()));
        }
        is_slow
    });
    cluster.start_all();
    let mut nonce = 0;
    while cluster.now < 8_000_000 {
        // What was measured of the view's first block, which is empty and here with the first vote,
        // is forgotten by then.
        if cluster.now >= 3_000_000 && cluster.ordered(2).len() as u64 == nonce {
            nonce += 1;
            cluster.request(2, request(9, nonce, b"x"));
        }
        cluster.run_ms(20);
        late.take().into_iter().for_each(|(to, message)| cluster.give(0, to, message));
    }
    assert!(cluster.prepares(2).len() > 5, "it votes");
    assert_eq!(cluster.all_suspicions(), Vec::<Suspicion>::new());
}
