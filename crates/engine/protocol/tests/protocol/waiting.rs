//! Tests waiting requests: their priority, and which replica is responsible for getting them
//! ordered.

use crate::cluster::{Cluster, request};
use outvote_protocol::{Note, Tunables};
use outvote_types::{BoundedVec, Message};

fn relays_for(message: &Message, client: u8) -> bool {
    let Message::Relay(requests) = message else { return false };
    requests.iter().any(|request| request.body.session.0[0] == client)
}

// V2, P2: a censor sends the next leader its victim's request before the victim does, or an earlier
// request that was executed long ago. That replica still watches its own client's request, because
// there is no quorum against the censor without it.
// Faults: F-L05
#[test]
fn a_censor_cannot_prevent_suspicion_by_relaying_its_victims_requests() {
    for relayed in [2, 1] {
        let mut cluster = Cluster::started(4);
        cluster.run_ms(10);
        cluster.loses = Box::new(|_, to, message| to == 0 && relays_for(message, 66));
        let shown = BoundedVec::truncated(vec![request(66, relayed, b"censored")]);
        cluster.give(0, 1, Message::Relay(shown));
        (1..4).for_each(|i| cluster.request(i, request(66, 2, b"censored")));
        cluster.request_every_ms(50, 0, 1..=40);
        assert!(cluster.view(1) >= 1, "the censor stays after it relayed request {relayed}");
        for i in 0..4 {
            assert!(cluster.ordered(i).contains(&(66, 2)), "replica {i}");
        }
    }
}

// P1, V2, N17: a restarted replica does not know what was ordered before. If its client repeats
// such a request, the leader orders it again, or it would be blamed forever.
// Faults: F-K04
#[test]
fn a_request_that_a_restarted_replica_has_forgotten_causes_no_suspicion() {
    let mut cluster = Cluster::running_with(4, 1024, Tunables { lease_slots: 4, ..Tunables::default() });
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(20);
    cluster.kill(1);
    cluster.restart(1);
    let order = |cluster: &mut Cluster, nonces: core::ops::RangeInclusive<u64>| {
        for nonce in nonces {
            cluster.request(0, request(8, nonce, b"x"));
            cluster.run_ms(50);
        }
    };
    order(&mut cluster, 1..=20);
    let status = cluster.replica(1).status();
    assert!(status.normal && !status.sitting_out, "it votes again");
    cluster.request(1, request(9, 1, b"x"));
    order(&mut cluster, 21..=60);
    assert_eq!(cluster.all_suspicions(), vec![]);
    assert_eq!(cluster.replica(1).status().pending, 0);
}

// P1: a large relay arrives after the STATUS that shows its request as committed. The next leader
// has no use for it. Only the current leader can order it again, so it would stay queued until the
// view ends.
// Faults: F-N03
#[test]
fn a_late_relay_of_a_committed_request_is_not_queued() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    cluster.request(2, request(9, 1, b"x"));
    cluster.request(0, request(9, 1, b"x"));
    cluster.run_ms(1_500);
    assert_eq!(cluster.ordered(1), [(9, 1)]);
    let late = || Message::Relay(BoundedVec::truncated(vec![request(9, 1, b"x")]));
    cluster.give(2, 1, late());
    cluster.run_ms(100);
    assert_eq!(cluster.replica(1).sizes().relayed_of_one, 0);
    // The leader cannot tell it from what a restarted replica has forgotten.
    cluster.give(2, 0, late());
    cluster.run_ms(100);
    assert_eq!(cluster.ordered(1), [(9, 1), (9, 1)]);
    assert_eq!(cluster.replica(0).sizes().relayed_of_one, 0);
}

// P2, P3: a liar sends its own request only to the next leader. The request is queued there, but
// does not count as work that waits while nothing commits.
#[test]
fn a_liars_relay_to_the_next_leader_does_not_count_as_waiting_work() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    cluster.give(2, 1, Message::Relay(BoundedVec::truncated(vec![request(9, 1, b"x")])));
    cluster.run_ms(1_000);
    assert_eq!((cluster.replica(1).status().pending, cluster.replica(1).sizes().relayed_of_one), (0, 1));
    // Once its own client asks for it, it is.
    cluster.loses = Box::new(|_, _, _| true);
    cluster.request(1, request(9, 1, b"x"));
    assert_eq!(cluster.replica(1).status().pending, 1);
}

// P3, B1: a liar keeps relaying requests to the next leader. It fills only its own 64 slots there.
// Faults: F-R25
#[test]
fn a_replica_that_relays_constantly_fills_only_its_own_slots() {
    let mut cluster = Cluster::started(4);
    cluster.run_ms(10);
    let relay = |client: u8| Message::Relay(BoundedVec::truncated(vec![request(client, 1, b"x")]));
    (1..=200).for_each(|client| cluster.give(2, 1, relay(client)));
    cluster.give(3, 1, relay(201));
    let refused = |peer: u16| {
        let is_refused = |note: &&Note| matches!(note, Note::Ignored { from, why } if from.0 == peer && why.starts_with("P3"));
        cluster.nodes[1].notes.iter().filter(is_refused).count()
    };
    assert_eq!((refused(2), refused(3)), (200 - 64, 0));
    assert_eq!(cluster.replica(1).sizes().relayed_of_one, 64);
}
