//! Tests which messages wait for a disk write, and which replies to clients do not.

use crate::alone::Alone;
use crate::family::{Family, replica_id};
use outvote_replica::ReplySigner;
use outvote_types::{Answer, Digest, Message, Phase, Reply, ResponseStatement, Sequence, View, Vote};

// R1, R7
#[test]
fn replies_to_clients_are_signed_with_the_replicas_own_index() {
    let family = Family::of(4);
    let replica = replica_id(2);
    let sequence = Sequence(3);
    let word = ReplySigner::new(family.scheme(2), &family.committee, replica);
    let id = Digest::of(b"block");
    let result_root = Digest::of(b"results");
    let reply = Reply { sequence, id, result_root, replica };
    assert_eq!(word.on_block(sequence, id, result_root), family.sign(2, reply));
    let query = Digest::of(b"question");
    let answer = Answer::done(b"7".to_vec());
    let outcome = ResponseStatement { question: query, sequence, answer: answer.digest(), replica };
    assert_eq!(word.sign_query_response(query, sequence, &answer), family.sign(2, outcome));
}

/// Replica 3, whose COMMIT waits for its disk, and nothing else does.
fn with_a_commit_that_waits(family: &Family) -> Alone {
    let mut alone = Alone::new(family, 3);
    let propose = family.propose(1, vec![family.request(1, 1, b"x")]);
    let header = propose.header.clone();
    alone.hear(0, &Message::Propose(Box::new(propose)));
    alone.flush();
    assert!(alone.said.iter().any(|message| matches!(message, Message::Prepare(_))), "{:?}", alone.said);
    alone.hear(1, &family.prepare(1, &header));
    assert_eq!(alone.replica.withheld(), 1, "its COMMIT waits: {:?}", alone.said);
    alone
}

fn is_commit(message: &Message) -> bool {
    matches!(message, Message::Commit(_))
}

// D1: the vote is signed once, and is sent when the write is durable.
// Faults: F-P15
#[test]
fn a_commit_may_be_signed_while_the_disk_writes() {
    let said = |signs_ahead: bool| {
        let mut alone = with_a_commit_that_waits(&Family::of(4));
        let made = alone.replica.counters().signatures_made;
        if signs_ahead {
            (0..2).for_each(|_| alone.replica.sign_ahead());
            assert_eq!(alone.replica.counters().signatures_made, made + 1);
        }
        assert!(!alone.said.iter().any(is_commit));
        alone.flush();
        assert!(alone.said.iter().any(is_commit));
        (alone.said, alone.replica.counters().signatures_made)
    };
    assert_eq!(said(true), said(false));
}

// D17, D18: votes that are waiting for the disk when their signer learns that it is an old copy are
// never sent.
// Faults: F-S14
#[test]
fn votes_waiting_for_the_disk_are_dropped_when_the_right_to_vote_is_lost() {
    let family = Family::of(4);
    let mut alone = with_a_commit_that_waits(&family);
    // Signed or not.
    alone.replica.sign_ahead();
    let id = Digest::of(b"forgotten");
    let replica = replica_id(3);
    let forgotten = Vote { phase: Phase::Commit, view: View(0), sequence: Sequence(100), id, replica };
    alone.hear(1, &Message::Commit(family.sign(3, forgotten)));
    assert!(alone.replica.status().observer);
    assert!(alone.replica.withheld() > 0, "it still waits");
    alone.flush();
    assert!(!alone.said.iter().any(is_commit), "{:?}", alone.said);
}
