//! Tests how a session derives outcomes from the replies of four replicas, one of which may lie.

use crate::support::single::{CLIENT, is_committed, one_in_flight, session};
use crate::support::{Cluster, answer, at, distrusted, forged, key, operation, outcomes, result};
use outvote_crypto::sign_body;
use outvote_session::{Outcome, Output, Session};
use outvote_types::client::{Bundle, Hint, OperationOutcome, ProvenResult, ToClient, ToReplica};
use outvote_types::{Answer, Blob, BoundedVec, Nonce, ReplicaId, Reply, Request, ResultKind, Sequence, View};

// R2, Q2: two different members, never one twice.
// Faults: F-R20
#[test]
fn two_equal_signed_results_commit_and_one_does_not() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let block = cluster.applied(&[request]);
    session.on_message(at(5), ReplicaId(2), cluster.results(2, &block));
    session.on_message(at(5), ReplicaId(2), cluster.results(2, &block));
    assert!(outcomes(&session.drain()).is_empty(), "one replica's word, even twice, is not enough");
    session.on_message(at(6), ReplicaId(1), cluster.results(1, &block));
    let ended = outcomes(&session.drain());
    let [(1, Outcome::Committed(committed))] = &ended[..] else { panic!("{ended:?}") };
    assert_eq!(committed.answer(), Some(&answer("done")));
    assert_eq!(committed.proof.len(), 2);
    assert_eq!(committed.sequence, block.header.sequence);
    session.on_message(at(7), ReplicaId(0), cluster.results(0, &block));
    assert!(outcomes(&session.drain()).is_empty(), "an outcome is reported once");
    assert_eq!(session.seen(), block.header.sequence);
}

// Faults: F-R20
#[test]
fn a_liar_cannot_fake_a_commit_or_change_a_result() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let tip = (cluster.tip, cluster.sequence);
    let lie = cluster.block(
        core::slice::from_ref(&request),
        vec![result(&request, 0, ResultKind::Applied, answer("all your money is mine"))],
    );
    (cluster.tip, cluster.sequence) = tip;
    let truth = cluster.applied(&[request]);
    // The liar speaks first, often, and in the names of others.
    for claimed in 0..4 {
        session.on_message(at(1), ReplicaId(3), cluster.results(claimed, &lie));
    }
    assert!(outcomes(&session.drain()).is_empty());
    session.on_message(at(2), ReplicaId(0), cluster.results(0, &truth));
    assert!(outcomes(&session.drain()).is_empty());
    session.on_message(at(3), ReplicaId(1), cluster.results(1, &truth));
    let ended = outcomes(&session.drain());
    let [(1, Outcome::Committed(committed))] = &ended[..] else { panic!("{ended:?}") };
    assert_eq!(committed.answer(), Some(&answer("done")));
}

// Faults: F-R20, F-R08
#[test]
fn a_reply_in_another_replicas_name_or_with_a_bad_signature_is_distrusted() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let block = cluster.applied(&[request]);
    session.on_message(at(1), ReplicaId(3), cluster.results(1, &block));
    assert_eq!(distrusted(&session.drain()), [3]);
    let ToClient::Results { mut reply, hint, bundle } = cluster.results(2, &block) else { panic!() };
    reply.signature.0[5] ^= 1;
    session.on_message(at(1), ReplicaId(2), ToClient::Results { reply, hint, bundle });
    assert_eq!(distrusted(&session.drain()), [2]);
    session.on_message(at(2), ReplicaId(0), cluster.results(0, &block));
    assert!(outcomes(&session.drain()).is_empty(), "only one good word so far");
}

/// The same results, but for the first of them.
fn changed(results: ToClient, change: impl FnOnce(&mut ProvenResult)) -> ToClient {
    let ToClient::Results { reply, hint, bundle } = results else { panic!() };
    let mut results = bundle.results.into_inner();
    change(&mut results[0]);
    let bundle = Bundle { results: BoundedVec::new(results).unwrap(), ..bundle };
    ToClient::Results { reply, hint, bundle }
}

/// The same request's results, but for its last operation's.
fn falsify(result: &mut ProvenResult, change: impl FnOnce(&mut OperationOutcome)) {
    let mut operations = result.operations.to_vec();
    change(operations.last_mut().unwrap());
    result.operations = BoundedVec::new(operations).unwrap();
}

// R2: the path must lead to the root that was signed.
// Faults: F-R20
#[test]
fn a_result_that_the_signed_root_does_not_cover_is_distrusted() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let block = cluster.applied(core::slice::from_ref(&request));
    let forged = changed(cluster.results(3, &block), |first| {
        falsify(first, |operation| operation.answer = answer("another"));
    });
    session.on_message(at(1), ReplicaId(3), forged);
    assert_eq!(distrusted(&session.drain()), [3]);
}

// R2: one replica's valid proof says nothing about another's, and a true result proves nothing if
// it comes with a false one.
// Faults: F-R20
#[test]
fn each_replicas_proof_is_checked_against_all_results_that_come_with_it() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let other = crate::support::request(&cluster, &key(CLIENT + 1), 1, &["beside it"]);
    let block = cluster.applied(&[other, request]);
    session.on_message(at(1), ReplicaId(2), cluster.results(2, &block));
    let forged = [
        changed(cluster.results(3, &block), |first| first.position = 1),
        changed(cluster.results(3, &block), |first| first.position = 7),
        changed(cluster.results(3, &block), |first| {
            falsify(first, |operation| operation.kind = ResultKind::Refused);
        }),
    ];
    for forged in forged {
        session.on_message(at(2), ReplicaId(3), forged);
        let outputs = session.drain();
        assert_eq!((distrusted(&outputs), outcomes(&outputs).len()), (vec![3], 0));
    }
    // Nor do results that stand under one root stand under another.
    let ToClient::Results { reply, hint, bundle } = cluster.results(3, &block) else { panic!() };
    let body = Reply { result_root: block.header.id(), ..reply.body };
    let reply = sign_body(&cluster.replicas[3], cluster.keyring.replica_domain(), body);
    session.on_message(at(2), ReplicaId(3), ToClient::Results { reply, hint, bundle });
    assert_eq!(distrusted(&session.drain()), [3]);
    session.on_message(at(3), ReplicaId(1), cluster.results(1, &block));
    assert!(is_committed(&outcomes(&session.drain())[0].1));
}

/// A session with a request of two operations in flight, and that request.
fn two_in_flight(cluster: &Cluster) -> (Session, Request) {
    let mut session = session(cluster);
    let _ = session.submit(at(0), vec![operation("a"), operation("b")]).unwrap();
    let _ = session.drain();
    (session, crate::support::request(cluster, &key(CLIENT), 1, &["a", "b"]))
}

// R2: this also holds if the previous result was the proven one.
// Faults: F-R20
#[test]
fn a_result_that_does_not_match_its_digest_is_distrusted() {
    let mut cluster = Cluster::new(4);
    let (mut session, request) = two_in_flight(&cluster);
    let block = cluster.applied(&[request]);
    let forged = changed(cluster.results(3, &block), |first| {
        falsify(first, |operation| operation.answer = answer("another"));
    });
    session.on_message(at(1), ReplicaId(3), forged);
    assert_eq!(distrusted(&session.drain()), [3]);
}

// R2: the results of a request are accepted only as a whole.
// Faults: F-R20
#[test]
fn partial_results_of_a_multi_operation_request_are_not_an_outcome() {
    let mut cluster = Cluster::new(4);
    let (mut session, request) = two_in_flight(&cluster);
    let block = cluster.applied(&[request]);
    for replica in [0, 3] {
        let reply = cluster.reply(replica, &block);
        let bundle = cluster.bundle(&block, 0..1);
        assert_eq!(bundle.result_root(), Some(reply.body.result_root), "it is true");
        let message = ToClient::Results { reply, hint: Hint::default(), bundle };
        session.on_message(at(1), ReplicaId(replica), message);
    }
    assert!(outcomes(&session.drain()).is_empty());
    session.on_message(at(2), ReplicaId(0), cluster.results(0, &block));
    assert!(outcomes(&session.drain()).is_empty(), "one of the two has not said the rest");
    session.on_message(at(2), ReplicaId(1), cluster.results(1, &block));
    let ended = outcomes(&session.drain());
    assert!(matches!(&ended[..], [(1, Outcome::Committed(all))] if all.results.len() == 2), "{ended:?}");
}

// R3: rejected only with a reason that `f + 1` replicas gave.
// Faults: F-R20
#[test]
fn a_rejection_needs_two_replicas_and_includes_the_reason() {
    // E2: also where the application's word is one that replicas have for bytes that are no
    // request, or for new sessions.
    for code in ["no-such-account", "invalid", "too-many-new-sessions"] {
        let mut cluster = Cluster::new(4);
        let (mut session, _, request) = one_in_flight(&cluster);
        let no = Answer::refused(code, "there is no room of that name");
        let refused = vec![result(&request, 0, ResultKind::Refused, no)];
        let block = cluster.block(&[request], refused);
        session.on_message(at(1), ReplicaId(3), cluster.results(3, &block));
        assert!(outcomes(&session.drain()).is_empty());
        session.on_message(at(2), ReplicaId(1), cluster.results(1, &block));
        let ended = outcomes(&session.drain());
        let [(1, Outcome::Rejected(rejected))] = &ended[..] else { panic!("{ended:?}") };
        assert_eq!((&*rejected.code, &*rejected.reason), (code, "there is no room of that name"));
        assert_eq!(session.next_nonce(), Some(Nonce(2)), "a refusal by the application uses the nonce up");
        assert_eq!(session.seen(), block.header.sequence, "later queries must not predate the rejection");
    }
}

// E5: this holds whether replicas report it for the request itself, or name the request that was
// executed.
// Faults: F-K03
#[test]
fn a_reused_nonce_gives_a_rejection_and_never_another_requests_result() {
    let mut cluster = Cluster::new(4);
    let (_, _, request) = one_in_flight(&cluster);
    let other =
        crate::support::request(&cluster, &key(CLIENT), 1, &["somebody else's text under the same key"]);
    let first = cluster.applied(&[other]);
    let reused = result(&request, 0, ResultKind::NonceReused, Answer::refused("nonce-reused", "used before"));
    let second = cluster.block(&[request], vec![reused]);
    for block in [first, second] {
        let (mut session, ..) = one_in_flight(&cluster);
        session.on_message(at(1), ReplicaId(0), cluster.results(0, &block));
        session.on_message(at(1), ReplicaId(0), cluster.results(0, &block));
        assert!(outcomes(&session.drain()).is_empty(), "one replica's word, even twice, is not enough");
        session.on_message(at(2), ReplicaId(2), cluster.results(2, &block));
        let ended = outcomes(&session.drain());
        let [(1, Outcome::Rejected(rejected))] = &ended[..] else { panic!("{ended:?}") };
        assert_eq!(rejected.code, "nonce-reused");
        assert!(
            rejected.reason.contains("only one program uses this key"),
            "it says what to do: {}",
            rejected.reason
        );
    }
}

// E4, E5: replicas remember too little about old requests to report the nonce as reused. The
// request and all later ones would otherwise stay pending forever.
// Faults: F-K03
#[test]
fn a_client_far_behind_its_session_is_told_so_and_continues_at_the_current_nonce() {
    let mut cluster = Cluster::new(4);
    let (mut session, ticket, request) = one_in_flight(&cluster);
    let other = crate::support::request(&cluster, &key(CLIENT), 1, &["of another program with this key"]);
    let original = cluster.applied(&[other]);
    let double = Answer::refused("duplicate", "this request was executed before");
    let late = cluster
        .block(core::slice::from_ref(&request), vec![result(&request, 0, ResultKind::Duplicate, double)]);
    for replica in 0..4 {
        session.on_message(at(1), ReplicaId(replica), cluster.results(replica, &late));
    }
    assert!(outcomes(&session.drain()).is_empty(), "the original is asked for");
    for replica in [1, 3] {
        session.on_message(at(2), ReplicaId(replica), cluster.results(replica, &original));
    }
    let outputs = session.drain();
    let ended = outcomes(&outputs);
    assert!(matches!(&ended[..], [(1, Outcome::Rejected(why))] if why.code == "nonce-reused"), "{ended:?}");
    let asks = |output: &&Output| matches!(output, Output::Send { message: ToReplica::Session(_), .. });
    assert_eq!(outputs.iter().filter(asks).count(), 4);
    let standing = ToClient::Session { session: ticket.session, next: Nonce(300), sequence: Sequence(300) };
    (0..4).for_each(|replica| session.on_message(at(3), ReplicaId(replica), standing.clone()));
    assert_eq!(session.next_nonce(), Some(Nonce(300)));
}

// R6: only "applied" proves execution; "held" and "duplicate" prove none.
#[test]
fn a_held_result_is_awaited_and_a_duplicate_requests_the_original_result() {
    let mut cluster = Cluster::new(4);
    let (mut session, ticket, request) = one_in_flight(&cluster);
    let held = Answer::refused("held", "waits for an earlier nonce");
    let block =
        cluster.block(core::slice::from_ref(&request), vec![result(&request, 0, ResultKind::Held, held)]);
    for replica in 0..4 {
        session.on_message(at(1), ReplicaId(replica), cluster.results(replica, &block));
    }
    assert!(outcomes(&session.drain()).is_empty());
    let original = cluster.applied(core::slice::from_ref(&request));
    let double = Answer::refused("duplicate", "this request was executed before");
    let again = cluster
        .block(core::slice::from_ref(&request), vec![result(&request, 0, ResultKind::Duplicate, double)]);
    for replica in 0..4 {
        session.on_message(at(2), ReplicaId(replica), cluster.results(replica, &again));
    }
    let outputs = session.drain();
    assert!(outcomes(&outputs).is_empty(), "a duplicate proves nothing yet");
    let asks = outputs.iter().filter(|output| {
        matches!(output, Output::Send { message: ToReplica::Ask { nonce, .. }, .. } if *nonce == ticket.nonce)
    });
    assert_eq!(asks.count(), 4);
    session.on_message(at(3), ReplicaId(0), cluster.results(0, &original));
    session.on_message(at(3), ReplicaId(1), cluster.results(1, &original));
    assert!(is_committed(&outcomes(&session.drain())[0].1));
}

// R2: replies count together only if their sequence number, block and result root agree.
// Faults: F-R20
#[test]
fn replies_for_different_blocks_or_roots_do_not_add_up() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let one = cluster.applied(core::slice::from_ref(&request));
    let two = cluster.applied(&[request]);
    session.on_message(at(1), ReplicaId(0), cluster.results(0, &one));
    session.on_message(at(1), ReplicaId(1), cluster.results(1, &two));
    assert!(outcomes(&session.drain()).is_empty());
}

#[test]
fn all_operations_of_a_request_share_one_outcome_in_order() {
    let mut cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let _ = session.submit(at(0), vec![operation("a"), operation("b"), operation("c")]).unwrap();
    let request = crate::support::request(&cluster, &key(CLIENT), 1, &["a", "b", "c"]);
    let results = vec![
        result(&request, 0, ResultKind::Applied, answer("1")),
        result(&request, 1, ResultKind::Refused, Answer::refused("no", "not this one")),
        result(&request, 2, ResultKind::Applied, answer("3")),
    ];
    let block = cluster.block(&[request], results);
    session.on_message(at(1), ReplicaId(0), cluster.results(0, &block));
    session.on_message(at(1), ReplicaId(3), cluster.results(3, &block));
    let ended = outcomes(&session.drain());
    let [(1, Outcome::Committed(committed))] = &ended[..] else { panic!("{ended:?}") };
    let kinds: Vec<ResultKind> = committed.results.iter().map(|result| result.kind).collect();
    assert_eq!(kinds, [ResultKind::Applied, ResultKind::Refused, ResultKind::Applied]);
    assert_eq!(committed.results[2].answer, answer("3"));
}

#[test]
fn an_invalid_verdict_needs_two_replicas_and_frees_the_nonce() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let ticket = session.submit(at(0), vec![forged()]).unwrap();
    let invalid = |reason: &str| ToClient::Invalid {
        session: ticket.session,
        nonce: ticket.nonce,
        reason: Blob::new(reason.as_bytes().to_vec()).unwrap(),
    };
    session.on_message(at(1), ReplicaId(3), invalid("lies"));
    session.on_message(at(1), ReplicaId(3), invalid("more lies"));
    assert!(outcomes(&session.drain()).is_empty());
    session.on_message(at(2), ReplicaId(1), invalid("the key is unusable"));
    let ended = outcomes(&session.drain());
    assert!(
        matches!(&ended[..], [(1, Outcome::Rejected(rejected))] if rejected.code == "invalid"),
        "{ended:?}"
    );
    assert_eq!(session.next_nonce(), Some(Nonce(1)));
}

#[test]
fn a_replica_of_another_cluster_is_reported() {
    let cluster = Cluster::new(4);
    let mut session = session(&cluster);
    let welcome = ToClient::Welcome {
        cluster: outvote_types::Digest([9; 32]),
        hint: Hint::new(View(5), 500_000, false),
        executed: Sequence(0),
    };
    session.on_message(at(0), ReplicaId(2), welcome);
    assert_eq!(distrusted(&session.drain()), [2]);
}

// Faults: F-R07
#[test]
fn a_reply_signed_for_another_cluster_is_ignored() {
    let mut cluster = Cluster::new(4);
    let (mut session, _, request) = one_in_flight(&cluster);
    let block = cluster.applied(&[request]);
    let foreign = outvote_types::Domain::clients(&cluster.committee.cluster_id());
    for replica in 0..4u16 {
        let ToClient::Results { reply, hint, bundle } = cluster.results(replica, &block) else { panic!() };
        let body: Reply = reply.body;
        let reply = sign_body(&cluster.replicas[usize::from(replica)], &foreign, body);
        session.on_message(at(1), ReplicaId(replica), ToClient::Results { reply, hint, bundle });
    }
    let outputs = session.drain();
    assert!(outcomes(&outputs).is_empty());
    assert_eq!(distrusted(&outputs), [0, 1, 2, 3]);
}
