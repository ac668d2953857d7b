//! Tests which signatures are valid for which statements, and which are cached.

use crate::common::{World, key};
use crate::why;
use outvote_crypto::cache::{SIGNATURE_CACHE_MAX, SignatureCache, cache_key_of_signature};
use outvote_crypto::{
    Check, Checker, Keyring, Verifier, check_certificate, check_checkpoint, check_header, check_outcome,
    check_reply, check_request, sign_request,
};
use outvote_types::*;
use std::collections::BTreeSet;

#[test]
fn every_valid_message_is_verified_unchanged_and_only_once() {
    let world = World::new();
    let mut checker = world.checker();
    for message in world.every_message() {
        let checked = checker.check(message.clone()).unwrap();
        assert_eq!(checked.message.as_deref(), Some(&message));
        assert!(checked.invalid_batches.is_empty());
        assert!(checker.prepare(message).unwrap().checks().is_empty(), "its signatures are remembered");
    }
}

// Faults: F-K15, F-R07, F-R08
#[test]
fn a_signature_is_valid_in_no_other_cluster_epoch_or_kind() {
    // M2: the domain binds a signature to its cluster, epoch and configuration, and the kind to its
    // message.
    let world = World::new();
    for other in [World::with(1, 0), World::with(0, 1)] {
        let mut checker = other.checker();
        for message in world.every_message() {
            match message {
                // Unsigned answers, and parts that are taken out alone.
                Message::Data(Data::Gone { .. }) => {}
                Message::Relay(_) | Message::Data(Data::Batches(_)) => {
                    assert_eq!(checker.check(message).unwrap().message, None);
                }
                message => assert!(checker.check(message.clone()).is_err(), "{message:?}"),
            }
        }
    }
    // A SUSPECT's signature under a STATUS, and a PREPARE's under a COMMIT.
    let header = world.header(0, 1, world.committee.genesis_id(), &[]);
    let prepare = world.vote(Phase::Prepare, &header.body, 1);
    let commit = Signed { body: Vote { phase: Phase::Commit, ..prepare.body }, signature: prepare.signature };
    assert!(world.checker().check(Message::Commit(commit)).is_err());
    let mut checker = world.checker();
    assert!(why(checker.check(Message::Commit(prepare))).contains("wrong phase"));
}

// Faults: F-R08
#[test]
fn the_replica_index_in_the_body_selects_the_key() {
    let world = World::new();
    let mut checker = world.checker();
    let body = Suspect { view: View(0), replica: ReplicaId(1) };
    assert!(checker.check(Message::Suspect(world.sign_as(2, body))).is_err(), "M4: signed by another");
    let stranger = Suspect { view: View(0), replica: ReplicaId(4) };
    assert!(why(checker.check(Message::Suspect(world.sign_as(0, stranger)))).contains("not a member"));
    let heartbeat =
        Heartbeat { view: View(0), proposed: Sequence(0), committed: Sequence(0), replica: ReplicaId(1) };
    assert!(why(checker.check(Message::Heartbeat(world.sign(heartbeat)))).contains("not from the leader"));
}

// M7: every PREPARE repeats the header. The cache compares the whole header, including its
// signature, and the vote must still name it.
#[test]
fn a_repeated_header_is_recognised_only_if_it_is_identical() {
    let world = World::new();
    let mut checker = world.checker();
    let propose = world.propose(vec![world.batch(vec![world.request(9, 1, b"a")])]);
    let header = propose.header.clone();
    let echo = |header: &SignedHeader, replica| world.echo(header, replica);
    assert!(checker.check(Message::Propose(Box::new(propose.clone()))).is_ok());
    assert_eq!(checker.prepare(echo(&header, 1)).unwrap().checks().len(), 1, "the vote's own");
    let mut forged = header.clone();
    forged.signature.0[3] ^= 1;
    let mut altered = header.clone();
    altered.body.time = WallTime(77);
    for bad in [&forged, &altered, &forged] {
        assert!(why(checker.check(echo(bad, 1))).contains("invalid signature"));
    }
    let later = world.header(0, 17, header.body.id(), &[]);
    let vote = world.vote(Phase::Prepare, &later.body, 2);
    let mixed = Message::Prepare(Box::new(Prepare { vote, header: header.clone() }));
    assert!(why(checker.check(mixed)).contains("attached header"));
    // Others are known by now, and the first one's signature is remembered all the same.
    assert!(checker.check(echo(&later, 2)).is_ok());
    assert_eq!(checker.prepare(echo(&header, 3)).unwrap().checks().len(), 1);
    // The proposer knows the header from the start, and also by its signature once others are
    // known.
    let mut leader = world.checker();
    leader.remember_own(&propose);
    for _ in 0..2 {
        assert!(why(leader.check(echo(&forged, 1))).contains("invalid signature"));
        // The vote was found good beside the forged header, so nothing at all is open.
        assert_eq!(leader.prepare(echo(&header, 1)).unwrap().checks().len(), 0);
        assert!(leader.check(echo(&later, 2)).is_ok());
    }
}

// M7
#[test]
fn the_latest_headers_stay_cached_after_their_signatures_are_evicted() {
    let world = World::new();
    let mut checker = world.checker();
    let header = |sequence| world.header(0, sequence, world.committee.genesis_id(), &[]);
    let headers: Vec<SignedHeader> = (1..=40).map(header).collect();
    // By turns they come in a proposal and beside a vote.
    for pair in headers.chunks(2) {
        let prepare = world.vote(Phase::Prepare, &pair[0].body, 0);
        let header = pair[0].clone();
        let propose = Propose { prepare, header, batches: BoundedVec::default() };
        assert!(checker.check(Message::Propose(Box::new(propose))).is_ok());
        assert!(checker.check(world.echo(&pair[1], 1)).is_ok());
    }
    // So many signatures follow that theirs are evicted.
    let author = Author { key: key(2).public_key(), signature: Signature::default() };
    let operation = Operation { author: Some(author.into()), query: false, payload: Blob::default() };
    let operations = BoundedVec::new(vec![operation; limits::MAX_OPERATIONS_PER_REQUEST]).unwrap();
    for nonce in (1..).map(Nonce).take(SIGNATURE_CACHE_MAX / limits::MAX_OPERATIONS_PER_REQUEST) {
        let body =
            RequestBody { session: key(1).public_key(), nonce, salt: None, operations: operations.clone() };
        let request = Request { body: body.into(), signature: Signature::default() };
        checker.remember(&Checker::own_request(request));
    }
    let mut open = |header: &SignedHeader| checker.prepare(world.echo(header, 3)).unwrap().checks().len();
    assert_eq!(open(&headers[0]), 2, "the vote's and its own, which is forgotten");
    assert!(headers[32..].iter().all(|header| open(header) == 1), "the vote's alone");
}

// M7
#[test]
fn the_cache_key_of_a_signature_depends_on_its_kind_and_body() {
    let bytes = [0x5a; 65];
    let signature = Signature([0xa5; 64]);
    let mut names = BTreeSet::from([cache_key_of_signature(&bytes, &signature)]);
    // What all signed bytes of a committee begin with says nothing.
    for bit in 32 * 8..65 * 8 {
        let mut bytes = bytes;
        bytes[bit / 8] ^= 1 << (bit % 8);
        assert!(names.insert(cache_key_of_signature(&bytes, &signature)), "bit {bit} of what is signed");
    }
    for bit in 0..64 * 8 {
        let mut signature = signature;
        signature.0[bit / 8] ^= 1 << (bit % 8);
        assert!(names.insert(cache_key_of_signature(&bytes, &signature)), "bit {bit} of the signature");
    }
}

#[test]
fn the_signature_cache_is_bounded_and_never_holds_a_bad_signature() {
    // M7: found by key, message and signature together. B1: bounded.
    let mut cache = SignatureCache::default();
    assert!(cache.is_empty());
    let first = Check { key: key(1).public_key(), bytes: check_bytes(0), signature: Signature::default() };
    cache.insert(&first);
    assert!(!cache.is_empty() && cache.len() == 1);
    assert!(cache.has(&first) && !cache.has(&Check { bytes: check_bytes(1), ..first.clone() }));
    assert!(!cache.has(&Check { key: PublicKey([3; 32]), ..first.clone() }));
    assert!(!cache.has(&Check { signature: Signature([1; 64]), ..first.clone() }));
    let mut cache = SignatureCache::of(16_384);
    let other = |number| Check { bytes: check_bytes(number), ..first.clone() };
    for number in 0..1_000 {
        cache.insert(&other(number));
        cache.insert(&other(number));
    }
    assert!(cache.len() == 1_000 && (0..1_000).all(|number| cache.has(&other(number))), "few, each once");
    for number in 1_000..100_000 {
        cache.insert(&other(number));
    }
    assert_eq!(cache.len(), 16_384);
    assert!(!cache.has(&first) && (99_000..100_000).all(|number| cache.has(&other(number))), "the latest");
    let world = World::new();
    let mut checker = world.checker();
    let mut suspect = world.sign(Suspect { view: View(3), replica: ReplicaId(1) });
    suspect.signature.0[0] ^= 1;
    for _ in 0..2 {
        assert!(checker.check(Message::Suspect(suspect.clone())).is_err());
    }
}

#[test]
fn a_full_cache_row_evicts_its_oldest_entry() {
    let mut cache = SignatureCache::of(16_384);
    // All in one row, and alike but for their ends.
    let name = |number: u8| Digest([[7; 31].as_slice(), &[number]].concat().try_into().unwrap());
    let held = |cache: &SignatureCache| -> Vec<u8> {
        (0..30).filter(|number| cache.has_name(&name(*number))).collect()
    };
    for number in 0..19 {
        cache.insert_name(name(number));
        cache.insert_name(name(number));
    }
    assert_eq!(held(&cache), (3..19).collect::<Vec<u8>>());
    // So many others that there are more rows: none of them in this one, whose number is odd.
    for number in 1u64..2_000 {
        let mut other = [0; 32];
        other[..8].copy_from_slice(&(number * 2).to_le_bytes());
        cache.insert_name(Digest(other));
    }
    assert_eq!(held(&cache), (3..19).collect::<Vec<u8>>());
    cache.insert_name(name(19));
    assert_eq!(held(&cache), (4..20).collect::<Vec<u8>>(), "in the order in which they came");
}

fn check_bytes(number: u32) -> [u8; 65] {
    let mut bytes = [0; 65];
    bytes[..4].copy_from_slice(&number.to_le_bytes());
    bytes
}

#[test]
fn replies_and_certificates_can_be_verified_without_a_checker() {
    let world = World::new();
    let keyring = Keyring::new(world.committee.clone());
    let verifier = Verifier::default();
    let header = world.header(0, 1, world.committee.genesis_id(), &[]);
    let reply = Reply {
        sequence: Sequence(1),
        id: header.body.id(),
        result_root: Digest::ZERO,
        replica: ReplicaId(2),
    };
    let outcome = outvote_types::ResponseStatement {
        question: Digest::ZERO,
        sequence: Sequence(1),
        answer: Digest::ZERO,
        replica: ReplicaId(3),
    };
    assert!(check_reply(&verifier, &keyring, &world.sign(reply)));
    assert!(!check_reply(&verifier, &keyring, &world.sign_as(1, reply)));
    assert!(check_outcome(&verifier, &keyring, &world.sign(outcome)));
    assert!(!check_outcome(&verifier, &keyring, &world.sign_as(0, outcome)));
    let request = world.request(1, 1, b"hello");
    let forged = Request { signature: world.request(1, 2, b"hello").signature, ..request.clone() };
    let empty = RequestBody { operations: BoundedVec::default(), ..(*request.body).clone() };
    let empty = sign_request(&key(1), &world.clients(), empty);
    assert_eq!(
        [request, forged, empty].map(|r| check_request(&verifier, &keyring, &r)),
        [true, false, false]
    );
    assert!(check_header(&verifier, &keyring, &header));
    assert!(!check_header(&verifier, &keyring, &world.sign_as(2, header.body.clone())));
    let certificate = world.certificate(Phase::Commit, &header.body);
    assert!(check_certificate(&verifier, &keyring, &certificate));
    let other = Certificate { view: View(1), ..certificate.clone() };
    assert!(!check_certificate(&verifier, &keyring, &other));
    let checkpoint = world.checkpoint(&header.body);
    assert!(check_checkpoint(&verifier, &keyring, &checkpoint));
    assert!(!check_checkpoint(
        &verifier,
        &keyring,
        &CheckpointCertificate { id: Digest::ZERO, ..checkpoint }
    ));
    // The same words mean nothing in another cluster.
    let elsewhere = Keyring::new(World::with(1, 0).committee);
    assert!(!check_reply(&verifier, &elsewhere, &world.sign(reply)));
    assert!(!check_certificate(&*world.schemes[0], &elsewhere, &certificate));
}

#[test]
fn signature_checks_can_be_extracted_and_run_elsewhere() {
    let world = World::new();
    let mut checker = world.checker();
    for message in world.every_message() {
        let mut pending = checker.prepare(message.clone()).unwrap();
        let checks = pending.take_checks();
        assert_eq!((pending.message(), pending.count()), (&message, checks.len()));
        let checked = checker.finish(pending, &Verifier::default().verify_all(&checks)).unwrap();
        assert_eq!(checked.message.as_deref(), Some(&message));
    }
}

#[test]
fn a_missing_verdict_causes_a_panic() {
    let world = World::new();
    let mut checker = world.checker();
    let pending = checker.prepare(world.every_message().remove(0)).unwrap();
    let outcome = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| checker.finish(pending, &[])));
    assert!(outcome.is_err());
    assert!(matches!(*Checker::own(world.every_message().remove(0)), Message::Propose(_)));
}

/// An outbox signs a stored request again after an upgrade. Other bytes would be another request.
#[test]
fn a_salted_signature_has_the_same_bytes_in_every_release() {
    let signature =
        outvote_crypto::Sign::sign_salted(&outvote_crypto::KeyPair::from_seed([1; 32]), &[2; 65], b"salt");
    let expected = "f04f834b775e08e5619a8e3f583e154496d48fae3a607ba42a5ed27a4f0cff3a\
        583541b7675ac52f180e37de0aaa24dd094f08724cc783a8df7f76b301606e06";
    assert_eq!(hex::encode(signature.unwrap().0), expected);
}
