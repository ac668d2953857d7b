//! Fuzzes the typed layer's encodings: values against the `bcs` crate, and the order of table keys.

use super::{choice, chosen};
use crate::allocation::bounded;
use outvote_sdk::PublicKey;
use outvote_sdk::codec::{Codec, CodecError};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::table::{AsKey, Key};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::fmt::Debug;

/// The part of serde's data model that the `bcs` crate supports too.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Value {
    Unit,
    Numbers(u8, i16, u32, i64, u128, bool),
    Text(String),
    Bytes(Vec<u8>),
    Post { author: PublicKey, time: WallTime, reply: Option<Box<Value>> },
    List(Vec<Value>),
    Map(BTreeMap<String, Value>),
}

/// The types that only our codec supports or encodes deterministically.
type Extensions = (f32, f64, char, HashSet<u16>, HashMap<u8, Vec<f32>>);

type TextKey = (String, i64, bool);
type BytesKey = (Vec<u8>, Vec<u8>, i8, [u8; 2]);

pub(crate) fn run_values(input: &[u8]) {
    match choice(input, 2) {
        Some((0, bytes)) => compare_with_bcs(bytes),
        Some((_, bytes)) => check_extensions(bytes),
        None => {}
    }
}

/// Decodes with bounded memory. Each level of nesting may reserve room for up to 1,024 items.
fn decode<T: Codec>(bytes: &[u8]) -> Result<T, CodecError> {
    bounded(bytes.len(), 128 * size_of::<Value>(), 4096, || T::from_bytes(bytes))
}

fn compare_with_bcs(bytes: &[u8]) {
    let ours = decode::<Value>(bytes);
    // Our depth limit is lower, and protects the reference's stack too.
    if ours == Err(CodecError::TooDeep) {
        return;
    }
    match bcs::from_bytes::<Value>(bytes) {
        // We accept unsorted maps, because every replica decodes them in the same way.
        Err(bcs::Error::NonCanonicalMap) => {}
        theirs => assert_eq!(ours.as_ref().ok(), theirs.as_ref().ok(), "the decoders disagree"),
    }
    let Ok(value) = ours else { return };
    let encoded = value.to_bytes().ok();
    assert_eq!(encoded, bcs::to_bytes(&value).ok(), "the encoders disagree");
    assert_eq!(encoded.and_then(|bytes| Value::from_bytes(&bytes).ok()), Some(value));
}

/// Each decoded hash table has its own random order, which must not show in the encoding.
fn check_extensions(bytes: &[u8]) {
    let Ok(value) = decode::<Extensions>(bytes) else { return };
    let Ok(encoded) = value.to_bytes() else { panic!("a decoded value cannot be encoded") };
    assert_eq!(Extensions::from_bytes(&encoded).and_then(|again| again.to_bytes()), Ok(encoded));
}

pub(crate) fn value_seeds() -> Vec<Vec<u8>> {
    let post = |reply| Value::Post { author: PublicKey([1; 32]), time: WallTime(7), reply };
    let values = [
        Value::Numbers(1, -2, 3, i64::MIN, u128::MAX, true),
        Value::List(vec![Value::Text("h\u{e9}llo".into()), Value::Bytes(vec![0; 130]), Value::Unit]),
        post(Some(Box::new(post(None)))),
        Value::Map([("b".into(), Value::Unit), ("aa".into(), Value::List(Vec::new()))].into()),
        (0..63).fold(Value::Unit, |inner, _| Value::List(vec![inner])),
    ];
    let extensions: Extensions =
        (-0.0, f64::NAN, '\u{1f600}', (250..260).collect(), [(1, vec![1.5]), (2, Vec::new())].into());
    let values = values.iter().filter_map(|value| Some(chosen(0, value.to_bytes().ok()?)));
    values.chain(extensions.to_bytes().map(|bytes| chosen(1, bytes))).collect()
}

pub(crate) fn run_keys(input: &[u8]) {
    match choice(input, 3) {
        Some((0, bytes)) => decode_two_keys::<TextKey>(bytes),
        Some((1, bytes)) => decode_two_keys::<BytesKey>(bytes),
        Some((_, bytes)) => {
            // Any bytes are a valid key, so this also reaches values that a decoder would not.
            let mut parts = bytes.splitn(4, |byte| *byte == b'|').map(<[u8]>::to_vec);
            let mut key = || (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
            check_order(&key(), &key());
        }
        None => {}
    }
}

fn encode_key<K: Key>(key: &K) -> Vec<u8> {
    let mut bytes = Vec::new();
    AsKey::<K>::write_key(key, &mut bytes);
    bytes
}

fn decode_two_keys<K: Key + Ord + Debug>(input: &[u8]) {
    let mut rest = input;
    let Some(keys) = <(K, K)>::read_key(&mut rest) else { return };
    assert_eq!([&encode_key(&keys)[..], rest].concat(), input, "a key has a second encoding");
    check_order(&keys.0, &keys.1);
}

fn check_order<K: Key + Ord + Debug>(first: &K, second: &K) {
    let first_bytes = encode_key(first);
    let second_bytes = encode_key(second);
    assert_eq!(first_bytes.cmp(&second_bytes), first.cmp(second), "{first:?} and {second:?} change order");
    let is_prefix = first_bytes.starts_with(&second_bytes) || second_bytes.starts_with(&first_bytes);
    assert_eq!(is_prefix, first == second, "the encodings of {first:?} and {second:?} overlap");
    assert_eq!(K::read_key(&mut &first_bytes[..]).as_ref(), Some(first));
}

pub(crate) fn key_seeds() -> Vec<Vec<u8>> {
    let text: (TextKey, TextKey) = (("lobby".into(), -1, true), ("lobby\0".into(), 1, false));
    let bytes: (BytesKey, BytesKey) = ((vec![0], vec![], -1, [0, 255]), (vec![0], vec![], 0, [0, 0]));
    vec![
        chosen(0, encode_key(&text)),
        chosen(1, encode_key(&bytes)),
        chosen(2, b"a\0|\x01|a|\0\x01".to_vec()),
    ]
}
