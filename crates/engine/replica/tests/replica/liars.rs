//! Tests validly signed lies: a replica keeps the evidence and suspects the liar.

use crate::alone::Alone;
use crate::family::{Family, replica_id};
use outvote_types::evidence::Rule;
use outvote_types::{Digest, Epoch, Message, Mode, Phase, Propose, Quorum, Sequence, View, Vote};

fn proposal(propose: Propose) -> Message {
    Message::Propose(Box::new(propose))
}

// N8, V4: the batch is named by a header that the leader signed.
// Faults: F-L08
#[test]
fn a_bad_request_inside_a_proposal_is_the_leaders_fault() {
    let family = Family::of(4);
    let mut alone = Alone::new(&family, 1);
    let mut forged = family.request(1, 1, b"never signed");
    forged.signature.0[5] ^= 1;
    alone.hear(0, &proposal(family.propose(1, vec![forged])));
    alone.flush();
    assert!(alone.suspects(), "{:?}", alone.notes);
    assert!(!alone.said.iter().any(|message| matches!(message, Message::Prepare(_))), "it does not vote");
}

// X1, X4, N4: two headers for one slot, seen by two replicas, meet in the echoes of their PREPAREs.
// Faults: F-L01
#[test]
fn an_equivocating_leader_is_caught_by_its_own_signatures() {
    let family = Family::of(4);
    let mut alone = Alone::new(&family, 1);
    let [one, other] = [b"one", b"two"].map(|text| family.propose(1, vec![family.request(1, 1, text)]));
    alone.hear(0, &proposal(one));
    alone.hear(2, &family.prepare(2, &other.header));
    alone.flush();
    let quorum = Quorum::of(Mode::Byzantine, 4).unwrap();
    let charges: Vec<_> =
        alone.accused.iter().map(|evidence| evidence.charge(quorum, Epoch(0)).unwrap()).collect();
    assert!(charges.iter().any(|charge| charge.rule == Rule::TwoProposals), "{charges:?}");
    assert!(charges.iter().all(|charge| charge.accused == replica_id(0)), "{charges:?}");
    assert!(alone.suspects(), "{:?}", alone.notes);
}

// X1: one forbidden signed body is enough. Here it is a header for a slot that does not exist.
#[test]
fn a_forbidden_header_is_evidence_by_itself() {
    let family = Family::of(4);
    let mut alone = Alone::new(&family, 1);
    alone.hear(0, &proposal(family.propose(0, Vec::new())));
    alone.flush();
    assert!(alone.suspects(), "{:?}", alone.notes);
    assert!(!alone.accused.is_empty());
}

// Faults: F-R08
#[test]
fn a_vote_in_another_members_name_has_no_effect() {
    let family = Family::of(4);
    let mut alone = Alone::new(&family, 1);
    let before = alone.replica.status();
    let id = Digest::of(b"no block");
    let replica = replica_id(3);
    let vote = Vote { phase: Phase::Commit, view: View(0), sequence: Sequence(1), id, replica };
    let forged = Message::Commit(family.sign(2, vote));
    for _ in 0..1_000 {
        alone.hear(2, &forged);
    }
    assert_eq!(alone.replica.status(), before);
    assert!(alone.accused.is_empty(), "and frames nobody");
}
