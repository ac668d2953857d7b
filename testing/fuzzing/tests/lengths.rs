//! Tests decoding every message when it is truncated or extended, or has false lengths, unknown
//! tags or maximal numbers.
#![allow(clippy::unwrap_used, reason = "tests")]

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::Checker;
use outvote_fuzzing::allocation::bounded;
use outvote_fuzzing::canonical::read;
use outvote_fuzzing::{client_samples, samples};
use outvote_protocol::Record;
use outvote_sim::random::Random;
use outvote_types::client::{ToClient, ToReplica};
use outvote_types::merkle::{MultiProof, Path};
use outvote_types::{
    Blob, BoundedVec, Committee, Digest, Message, Mode, Nonce, Operation, PublicKey, Quorum, ReplicaId,
    Request, RequestBody, Signature, decode, encode,
};
use std::sync::Arc;

fn encoded<T: BorshSerialize>(values: &[T]) -> Vec<Vec<u8>> {
    values.iter().map(encode).collect()
}

fn each_cut_is_an_error<T: BorshDeserialize>(values: &[Vec<u8>]) {
    for whole in values {
        for length in 0..whole.len() {
            assert!(decode::<T>(&whole[..length]).is_err(), "cut to {length} of {}", whole.len());
        }
    }
}

// Faults: F-M04
#[test]
fn no_truncated_message_decodes() {
    each_cut_is_an_error::<Message>(&encoded(&samples::messages()));
    each_cut_is_an_error::<ToReplica>(&encoded(&client_samples::to_replica()));
    each_cut_is_an_error::<ToClient>(&encoded(&client_samples::to_client()));
    each_cut_is_an_error::<Committee>(&encoded(&[samples::committee()]));
    each_cut_is_an_error::<Record>(&encoded(&[Record::Block(samples::block().into()), Record::Retired]));
}

fn each_spelling_is_one<T: BorshSerialize + BorshDeserialize>(values: &[Vec<u8>]) {
    for whole in values {
        assert!(decode::<T>(&[&whole[..], &[0]].concat()).is_err(), "a byte behind it");
        // The longest messages are lists of digests, whose bytes are all alike, so try fewer
        // values.
        let tried: &[u8] =
            if whole.len() > 1_000 { &[2, 0xff] } else { &[0, 1, 2, 3, 0x7f, 0x80, 0xfe, 0xff] };
        for (at, value) in (0..whole.len()).flat_map(|at| tried.iter().map(move |value| (at, *value))) {
            let mut other = whole.clone();
            other[at] = value;
            if let Ok(found) = decode::<T>(&other) {
                assert_eq!(encode(&found), other, "byte {at} as {value}: two spellings");
            }
        }
    }
}

// Faults: F-M05, F-M19
#[test]
fn no_message_has_two_encodings() {
    each_spelling_is_one::<Message>(&encoded(&samples::messages()));
    each_spelling_is_one::<ToReplica>(&encoded(&client_samples::to_replica()));
    each_spelling_is_one::<ToClient>(&encoded(&client_samples::to_client()));
    each_spelling_is_one::<Committee>(&encoded(&[samples::committee()]));
}

// Faults: F-M06
#[test]
fn an_unknown_tag_is_refused() {
    let rest = [0; 4096];
    let with = |tag: u8| [&[tag][..], &rest].concat();
    for tag in 0..=u8::MAX {
        assert!(tag < 18 || decode::<Message>(&with(tag)).is_err());
        assert!(tag < 11 || decode::<ToReplica>(&with(tag)).is_err());
        assert!(tag < 12 || decode::<ToClient>(&with(tag)).is_err());
        assert!(tag < 8 || decode::<Record>(&with(tag)).is_err());
    }
}

fn each_lie_is_cheap<T: BorshDeserialize>(values: &[Vec<u8>]) {
    for whole in values {
        let step = if whole.len() > 1_000 { 7 } else { 1 };
        for at in (0..whole.len().saturating_sub(4)).step_by(step) {
            for lie in [0, 0xffff, 1 << 20, 1 << 31, u32::MAX] {
                let mut other = whole.clone();
                other[at..at + 4].copy_from_slice(&lie.to_le_bytes());
                let _ = bounded(other.len(), 4, 96 * 1024, || decode::<T>(&other).is_ok());
            }
        }
    }
}

// Faults: F-M02
#[test]
fn a_false_length_allocates_almost_nothing() {
    each_lie_is_cheap::<Message>(&encoded(&samples::messages()));
    each_lie_is_cheap::<ToReplica>(&encoded(&client_samples::to_replica()));
    each_lie_is_cheap::<ToClient>(&encoded(&client_samples::to_client()));
    each_lie_is_cheap::<Committee>(&encoded(&[samples::committee()]));
    // Also test the length of a string or byte array in the applications' operations.
    for lie in [5, 1 << 20, u32::MAX] {
        let operation = [&[0][..], &lie.to_le_bytes(), b"abcd"].concat();
        bounded(operation.len(), 4, 16 * 1024, || {
            assert!(outvote_chat::ChatOperation::decode(&operation).is_err());
            assert!(decode::<outvote_kv::KvOperation>(&operation).is_err());
        });
    }
}

// Faults: F-M02
#[test]
fn a_message_full_of_empty_operations_uses_proportional_memory() {
    let empty = Operation { author: None, query: false, payload: Blob::default() };
    let operations = BoundedVec::new(vec![empty; 1024]).unwrap();
    let body = RequestBody { session: PublicKey([1; 32]), nonce: Nonce(1), salt: None, operations };
    let request = Request { body: body.into(), signature: Signature::default() };
    let relay = Message::Relay(BoundedVec::new(vec![request; 64]).unwrap());
    let bytes = encode(&relay);
    let found = bounded(bytes.len(), 8, 256 * 1024, || decode::<Message>(&bytes));
    assert_eq!(found.unwrap(), relay);
}

// No message type is recursive, so no input can make a decoder recurse deeply.
// Faults: F-M03
#[test]
fn a_message_of_one_repeated_byte_is_soon_refused() {
    for byte in 0..=u8::MAX {
        let bytes = vec![byte; 1 << 20];
        assert!(read::<Message>(&bytes).is_none() && read::<ToClient>(&bytes).is_none());
    }
}

// Faults: F-M17
#[test]
fn maximum_values_in_every_field_cause_no_overflow() {
    let mut checker = Checker::new(samples::committee(), Arc::new(samples::scheme(0)));
    let quorum = Quorum::of(Mode::Byzantine, 4).unwrap();
    for message in encoded(&samples::messages()) {
        let step = if message.len() > 1_000 { 11 } else { 1 };
        for at in (1..message.len().saturating_sub(8)).step_by(step) {
            for number in [u64::MAX, u64::MAX - 1, 1 << 63] {
                let mut other = message.clone();
                other[at..at + 8].copy_from_slice(&number.to_le_bytes());
                let Ok(message) = decode::<Message>(&other) else { continue };
                if let Message::Evidence(evidence) = &message {
                    let _ = evidence.charge(quorum, samples::committee().epoch());
                }
                let _ = checker.check(message);
            }
        }
    }
    let mut committee = samples::committee();
    committee.parameters.checkpoint_interval = u64::MAX;
    committee.parameters.checkpoint_bytes = u64::MAX;
    assert!(committee.leader(outvote_types::View(u64::MAX)).is_some());
    assert!(!committee.parameters.is_checkpoint(outvote_types::Sequence(u64::MAX - 1), 0));
}

// Faults: F-M18, F-M19
#[test]
fn a_merkle_path_with_any_index_and_count_gives_one_root_or_none() {
    let mut random = Random::new(3);
    let edges = [0, 1, 2, 3, 0x7fff_ffff, 0x8000_0000, u32::MAX - 1, u32::MAX];
    for _ in 0..20_000 {
        let siblings = (0..random.below(34)).map(|at| Digest([at as u8; 32])).collect();
        let Some(siblings) = BoundedVec::new(siblings) else { continue };
        let index = *random.pick(&edges);
        let count = *random.pick(&edges);
        let path = Path { index, count, siblings };
        let root = path.root_from(Digest::ZERO);
        assert!(root.is_none() || index < count, "a place beyond the leaves proves nothing");
        let paths = MultiProof { count, siblings: BoundedVec::truncated(path.siblings.to_vec()) };
        assert_eq!(paths.root_from([(index, Digest::ZERO)]), root, "the path of one leaf, either way");
        let other = *random.pick(&edges);
        let both = paths.root_from([(index, Digest::ZERO), (other, Digest::ZERO)]);
        assert!(both.is_none() || (index < other && other < count), "nor do places that do not rise");
    }
}

// Faults: F-M18, F-R10
#[test]
fn an_index_beyond_the_committee_is_not_a_member() {
    let committee = samples::committee();
    let quorum = committee.quorum().unwrap();
    for index in [4, 5, 127, 128, 255, 256, u16::MAX] {
        assert!(committee.member(ReplicaId(index)).is_none() && !quorum.has(ReplicaId(index)));
    }
}
