//! The encoding is deterministic, matches BCS, and is safe on hostile input.

use outvote_sdk::codec::{Codec, CodecError, MAX_DEPTH};
use outvote_sdk::prelude::*;
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap, HashSet};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Value {
    Unit,
    Numbers(u8, i16, u32, i64, u128, bool),
    Text(String),
    Post { author: PublicKey, time: WallTime, reply: Option<Box<Value>> },
    List(Vec<Value>),
    Map(BTreeMap<String, Value>),
}

fn values() -> impl Strategy<Value = Value> {
    let numbers = any::<(u8, i16, u32, i64, u128, bool)>();
    let leaf = prop_oneof![
        Just(Value::Unit),
        numbers.prop_map(|(a, b, c, d, e, f)| Value::Numbers(a, b, c, d, e, f)),
        ".{0,200}".prop_map(Value::Text),
    ];
    leaf.prop_recursive(3, 20, 4, |inner| {
        let post = (any::<[u8; 32]>(), any::<u64>(), prop::option::of(inner.clone().prop_map(Box::new)));
        prop_oneof![
            post.prop_map(|(key, time, reply)| Value::Post {
                author: PublicKey(key),
                time: WallTime(time),
                reply
            }),
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::List),
            prop::collection::btree_map("[a-c]{0,3}", inner, 0..4).prop_map(Value::Map),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn values_round_trip_and_match_the_reference_implementation(value in values()) {
        let bytes = value.to_bytes().unwrap();
        prop_assert_eq!(&bytes, &bcs::to_bytes(&value).unwrap());
        prop_assert_eq!(Value::from_bytes(&bytes), Ok(value));
        prop_assert_eq!(Value::from_bytes(&bytes[..bytes.len() - 1]), Err(CodecError::Truncated));
        prop_assert_eq!(Value::from_bytes(&[bytes, vec![0]].concat()), Err(CodecError::TrailingBytes));
    }

    #[test]
    fn damaged_input_is_judged_like_the_reference_implementation(
        value in values(),
        at in any::<prop::sample::Index>(),
        byte in any::<u8>(),
    ) {
        let mut bytes = value.to_bytes().unwrap();
        *at.get_mut(&mut bytes) = byte;
        let ours = Value::from_bytes(&bytes).ok();
        match bcs::from_bytes::<Value>(&bytes) {
            // Unsorted maps are accepted, and every replica decodes them in the same way.
            Err(bcs::Error::NonCanonicalMap) => {}
            theirs => prop_assert_eq!(ours, theirs.ok()),
        }
    }
}

#[test]
fn unordered_collections_have_one_encoding() {
    let sorted = (0..100u8).collect::<BTreeSet<_>>().to_bytes();
    let sorted_map = (0..100u8).zip(100..200u8).collect::<BTreeMap<_, _>>().to_bytes();
    assert_eq!((0..100u8).collect::<HashSet<_>>().to_bytes(), sorted);
    assert_eq!((0..100u8).zip(100..200u8).collect::<HashMap<_, _>>().to_bytes(), sorted_map);
    assert_eq!((0..100u8).collect::<BinaryHeap<_>>().to_bytes(), sorted);
    // Only the set is sorted, and not a list that contains sets.
    assert_eq!(vec![HashSet::from([9u8, 8]), HashSet::new()].to_bytes().unwrap(), [2, 2, 8, 9, 0]);
}

#[test]
fn floats_and_characters_have_one_encoding() {
    let odd_nan = f64::from_bits(0xfff8_0000_0000_0001);
    assert_eq!(odd_nan.to_bytes().unwrap(), [0, 0, 0, 0, 0, 0, 0xf8, 0x7f]);
    assert_eq!((-f32::NAN).to_bytes().unwrap(), [0, 0, 0xc0, 0x7f]);
    let bytes = (1.5f32, 'é').to_bytes().unwrap();
    assert_eq!(bytes, [0, 0, 0xc0, 0x3f, 0xe9, 0, 0, 0]);
    assert_eq!(Codec::from_bytes(&bytes), Ok((1.5f32, 'é')));
    assert!(char::from_bytes(&[0, 0xd8, 0, 0]).is_err());
}

/// A recursive type without a named level.
#[derive(Debug, Serialize, Deserialize)]
#[serde(transparent)]
struct Tree(Vec<Tree>);

#[test]
fn deep_recursion_is_rejected_at_the_same_depth_in_both_directions() {
    let nested = |depth| [vec![1; depth - 1], vec![0]].concat();
    let deepest = Tree::from_bytes(&nested(MAX_DEPTH)).unwrap();
    assert_eq!(deepest.to_bytes().unwrap(), nested(MAX_DEPTH));
    assert_eq!(Tree(vec![deepest]).to_bytes(), Err(CodecError::TooDeep));
    assert_eq!(Tree::from_bytes(&nested(MAX_DEPTH + 1)).unwrap_err(), CodecError::TooDeep);
    assert_eq!(Tree::from_bytes(&nested(68 * 1024)).unwrap_err(), CodecError::TooDeep);
    assert_eq!(Value::from_bytes(&[4, 1].repeat(34 * 1024)), Err(CodecError::TooDeep));
}

#[test]
fn forged_lengths_reserve_little_memory() {
    let huge = [0xff, 0xff, 0xff, 0xff, 0x07];
    assert_eq!(Vec::<u64>::from_bytes(&huge), Err(CodecError::Truncated));
    assert_eq!(String::from_bytes(&huge), Err(CodecError::Truncated));
    // Every level claims 49,152 items, which the remaining input could hold.
    let greedy = [0x80, 0x80, 0x03].repeat(20_000);
    let memory = allocation_counter::measure(|| assert!(Tree::from_bytes(&greedy).is_err()));
    assert!(memory.bytes_max < 4 << 20, "{memory:?}");
    for length in [&[0x80, 0][..], &[0xff, 0xff, 0xff, 0xff, 0x10], &[0x80; 9]] {
        assert!(matches!(Vec::<u8>::from_bytes(length), Err(CodecError::Invalid(_))), "{length:?}");
    }
}

#[test]
fn collections_of_zero_sized_items_are_rejected() {
    assert_eq!(Vec::<()>::from_bytes(&[0xff, 0xff, 0xff, 0xff, 0x07]), Err(CodecError::Truncated));
    assert_eq!(Vec::<Vec<()>>::from_bytes(&[100; 200]), Err(CodecError::ZeroSizedItem));
    assert_eq!(BTreeMap::<(), ()>::from_bytes(&[100; 200]), Err(CodecError::ZeroSizedItem));
    assert_eq!(vec![()].to_bytes(), Err(CodecError::ZeroSizedItem));
    let keys = BTreeMap::from([(7u8, ())]);
    assert_eq!(Codec::from_bytes(&keys.to_bytes().unwrap()), Ok(keys));
}

#[test]
fn unsupported_attributes_are_reported() {
    #[derive(Serialize, Deserialize)]
    struct Optional {
        #[serde(skip_serializing_if = "Option::is_none")]
        note: Option<u8>,
    }
    #[derive(Serialize, Deserialize)]
    struct Flat {
        #[serde(flatten)]
        inner: Optional,
    }
    assert_eq!(Optional { note: None }.to_bytes(), Err(CodecError::Unsupported));
    assert_eq!(Flat { inner: Optional { note: Some(1) } }.to_bytes(), Err(CodecError::Unsupported));
    assert_eq!(serde_json::Value::from_bytes(&[0]), Err(CodecError::Unsupported));
}

#[test]
fn the_documented_type_changes_keep_data_readable() {
    #[derive(Serialize, Deserialize)]
    enum Old {
        Post((u8, u8), BTreeMap<u8, u8>, u8),
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Point {
        x: u8,
        y: u8,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Count(Box<u8>);
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum New {
        Message { at: Point, votes: HashMap<u8, u8>, count: Count },
        Added,
    }
    let old = Old::Post((1, 2), [(3, 4)].into(), 5).to_bytes().unwrap();
    let new = New::Message { at: Point { x: 1, y: 2 }, votes: [(3, 4)].into(), count: Count(5.into()) };
    assert_eq!(New::from_bytes(&old), Ok(new));
}

#[test]
fn keys_and_cursors_are_strings_in_json() {
    let key = PublicKey([0xab; 32]);
    let json = serde_json::to_string(&(key, Cursor::START)).unwrap();
    assert_eq!(json, format!(r#"["{}","1-0-0000000000000000"]"#, key.to_hex()));
    assert_eq!(serde_json::from_str::<(PublicKey, Cursor)>(&json).unwrap(), (key, Cursor::START));
    assert!(serde_json::from_str::<PublicKey>(r#""abc""#).is_err());
    for text in ["", "1-0", "1-0-00", "0-0-0000000000000000", "1-x-0000000000000000"] {
        assert!(text.parse::<Cursor>().is_err(), "{text}");
    }
}
