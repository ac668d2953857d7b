//! Tests that each value has exactly one encoding, and that a decoder never trusts a length field.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::client::{Bundle, Hint, OperationOutcome, ProvenResult, ReceiptParts, StreamedOperation};
use outvote_types::merkle::Tree;
use outvote_types::reply::QueryResponses;
use outvote_types::{
    Answer, Author, Blob, BoundedVec, Certificate, Digest, Epoch, Header, Nonce, Operation, PayloadLeaf,
    Phase, PublicKey, ReplicaId, Reply, Request, RequestBody, ResponseStatement, ResultKind, ResultLeaf,
    Sequence, Signature, Signed, ToClient, ToReplica, View, WallTime, decode, encode, merkle,
};
use std::fmt::Debug;

// M1, B1
// Faults: F-M02
#[test]
fn a_false_length_is_rejected_before_anything_is_allocated() {
    let mut bytes = u32::MAX.to_le_bytes().to_vec();
    bytes.extend([0; 8]);
    assert!(decode::<Blob<1024>>(&bytes).is_err());
    assert!(decode::<BoundedVec<u64, 16>>(&bytes).is_err());
}

// Faults: F-M02
#[test]
fn a_blob_at_its_bound_decodes_and_one_byte_more_does_not() {
    let at = encode(&vec![7u8; 9000]);
    assert_eq!(decode::<Blob<9000>>(&at).unwrap().len(), 9000);
    assert!(decode::<Blob<8999>>(&at).is_err());
}

// M1
// Faults: F-M04, F-M05
#[test]
fn trailing_and_missing_bytes_are_errors() {
    let mut bytes = encode(&Digest::of(b"x"));
    bytes.push(0);
    assert!(decode::<Digest>(&bytes).is_err());
    assert!(decode::<Digest>(&bytes[..31]).is_err());
}

fn every_word_of_a_client() -> Vec<ToReplica> {
    let operation = Operation {
        author: Some(Author { key: PublicKey([3; 32]), signature: Signature([4; 64]) }.into()),
        query: false,
        payload: Blob::new(b"hello".to_vec()).unwrap(),
    };
    let operations = BoundedVec::new(vec![operation]).unwrap();
    let body = RequestBody { session: PublicKey([1; 32]), nonce: Nonce(7), salt: None, operations };
    let request = Request { body: body.into(), signature: Signature([2; 64]) };
    let session = PublicKey([1; 32]);
    let nonce = Nonce(7);
    vec![
        ToReplica::Submit(BoundedVec::new(vec![request.clone(), request]).unwrap()),
        ToReplica::Watch(BoundedVec::new(vec![session]).unwrap()),
        ToReplica::Ask { session, nonce },
        ToReplica::Session(session),
        ToReplica::Query { id: 1, min_sequence: Sequence(2), query: Blob::new(vec![9; 5]).unwrap() },
        ToReplica::Receipt { id: 1, session, nonce, index: 3 },
        ToReplica::ReceiptAt { id: 1, sequence: Sequence(2), position: 3 },
        ToReplica::Follow { from: Sequence(2) },
        ToReplica::More { upto: Sequence(2) },
        ToReplica::Inspect { id: 1, what: Blob::new(b"status".to_vec()).unwrap() },
        ToReplica::Behave { id: 1, behaviour: Blob::new(b"mute".to_vec()).unwrap() },
    ]
}

/// Every part of these words, and every word that differs in one byte: no message, or one that has
/// no other spelling.
fn assert_one_encoding<T: BorshSerialize + BorshDeserialize + Debug + PartialEq>(words: &[T]) {
    for word in words {
        let whole = encode(word);
        assert_eq!(decode::<T>(&whole).unwrap(), *word);
        for length in 0..whole.len() {
            assert!(decode::<T>(&whole[..length]).is_err(), "{word:?} cut to {length} bytes");
        }
        assert!(decode::<T>(&[&whole[..], &[0]].concat()).is_err(), "{word:?} and a byte");
        for (at, value) in (0..whole.len()).flat_map(|at| (0..=255).map(move |value| (at, value))) {
            let mut changed = whole.clone();
            changed[at] = value;
            if let Ok(other) = decode::<T>(&changed) {
                assert_eq!(encode(&other), changed, "two encodings of {other:?}");
            }
        }
    }
    let kinds = u8::try_from(words.len()).unwrap();
    assert!((kinds..=255u8).all(|kind| decode::<T>(&[&[kind][..], &[0; 200]].concat()).is_err()));
}

// M1, B4: at the gateway's decoder.
// Faults: F-M04, F-M05, F-M06, F-M19
#[test]
fn client_messages_have_one_encoding_and_no_prefix_decodes() {
    assert_one_encoding(&every_word_of_a_client());
}

// B1: the receiver reserves memory for the message first.
#[test]
fn whether_a_message_carries_requests_is_known_before_decoding() {
    for word in every_word_of_a_client() {
        let brings_requests = matches!(word, ToReplica::Submit(_));
        assert_eq!(ToReplica::is_submit(&encode(&word)), brings_requests, "{word:?}");
    }
    assert!(!ToReplica::is_submit(&[]));
}

fn leaf_and_answer() -> (ResultLeaf, Answer) {
    let answer = Answer::refused("no-such-room", "there is no room `lobby`");
    let leaf =
        ResultLeaf { request: Digest([5; 32]), index: 1, kind: ResultKind::Refused, answer: answer.digest() };
    (leaf, answer)
}

fn signed<B>(body: B) -> Signed<B> {
    Signed::new(body, Signature([6; 64]))
}

fn reply() -> Signed<Reply> {
    let id = Digest([7; 32]);
    let result_root = Digest([8; 32]);
    signed(Reply { sequence: Sequence(9), id, result_root, replica: ReplicaId(2) })
}

fn header() -> Signed<Header> {
    signed(Header {
        epoch: Epoch(0),
        view: View(2),
        sequence: Sequence(9),
        parent: Digest([1; 32]),
        time: WallTime(77),
        leader: ReplicaId(2),
        batches: BoundedVec::default(),
        payload_root: Digest([2; 32]),
        new_view_digest: Some(Digest([3; 32])),
        control: None,
    })
}

fn receipt_parts() -> ReceiptParts {
    let (result_leaf, answer) = leaf_and_answer();
    let path = merkle::path(&[merkle::leaf(b"a"), merkle::leaf(b"b"), merkle::leaf(b"c")], 1).unwrap();
    let headers = || BoundedVec::new(vec![header()]).unwrap();
    let votes = BoundedVec::new(vec![(ReplicaId(0), Signature([9; 64]))]).unwrap();
    let view = View(2);
    let sequence = Sequence(9);
    let id = Digest([7; 32]);
    let certificate = Certificate { phase: Phase::Commit, view, sequence, id, votes };
    let payload_leaf = PayloadLeaf {
        session: PublicKey([1; 32]),
        nonce: Nonce(7),
        index: 1,
        request: Digest([5; 32]),
        author: PublicKey([3; 32]),
        query: false,
        payload: Digest::of(b"hello"),
    };
    ReceiptParts {
        payload: Blob::new(b"hello".to_vec()).unwrap(),
        payload_leaf,
        payload_path: path.clone(),
        headers: headers(),
        certificate: certificate.clone(),
        released: Some((headers(), certificate)),
        result_leaf,
        result_path: path,
        answer,
        reply: reply(),
    }
}

fn every_word_of_a_replica() -> Vec<ToClient> {
    let session = PublicKey([1; 32]);
    let nonce = Nonce(7);
    let (leaf, answer) = leaf_and_answer();
    let hint = Hint { view: View(2), window_ms: 500, is_crowded: true };
    let operations = vec![OperationOutcome { kind: leaf.kind, answer: answer.clone() }];
    let request = leaf.request;
    let operations = BoundedVec::new(operations).unwrap();
    let result = ProvenResult { position: 1, session, nonce, request, operations };
    let paths = Tree::new(vec![merkle::leaf(b"a"), merkle::leaf(b"b")]).paths(&[1]).unwrap();
    let bundle = Bundle { results: BoundedVec::new(vec![result]).unwrap(), paths };
    let operation = StreamedOperation {
        position: 1,
        leaf,
        author: PublicKey([3; 32]),
        payload: Blob::new(b"hello".to_vec()).unwrap(),
        answer: Answer::done(vec![1, 2]),
    };
    let outcome = ResponseStatement {
        question: Digest([4; 32]),
        sequence: Sequence(9),
        answer: answer.digest(),
        replica: ReplicaId(2),
    };
    vec![
        ToClient::Results { reply: reply(), hint, bundle },
        ToClient::Busy { session, nonce, retry_after_ms: 50 },
        ToClient::Invalid { session, nonce, reason: Blob::new(b"a bad signature".to_vec()).unwrap() },
        ToClient::Session { session, next: nonce, sequence: Sequence(9) },
        ToClient::Answers {
            outcomes: signed(QueryResponses {
                each: BoundedVec::new(vec![(1, outcome)]).unwrap(),
                replica: ReplicaId(2),
            }),
            answers: BoundedVec::new(vec![answer.clone()]).unwrap(),
        },
        ToClient::Answer { id: 1, outcome: signed(outcome), answer },
        ToClient::Receipt { id: 1, parts: Some(Box::new(receipt_parts())) },
        ToClient::Block {
            header: Box::new(header()),
            reply: reply(),
            operations: BoundedVec::new(vec![operation]).unwrap(),
        },
        ToClient::StreamGone { oldest: Sequence(2) },
        ToClient::Report { id: 1, json: Blob::new(b"{}".to_vec()).unwrap() },
        ToClient::Behaved { id: 1, refusal: Blob::new(b"no demo".to_vec()).unwrap() },
        ToClient::Welcome { cluster: Digest([4; 32]), hint, executed: Sequence(9) },
        ToClient::NotYet(hint),
    ]
}

// M1, B4: at the client's decoder, where a lying replica chooses the bytes.
// Faults: F-M04, F-M05, F-M06, F-M19
#[test]
fn replica_messages_have_one_encoding_and_no_prefix_decodes() {
    assert_one_encoding(&every_word_of_a_replica());
}
