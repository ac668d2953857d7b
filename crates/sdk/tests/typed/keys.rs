//! The order of encoded keys equals the order of the keys.

use outvote_sdk::PublicKey;
use outvote_sdk::table::Key;
use proptest::prelude::*;
use std::fmt::Debug;

fn encode<K: Key>(key: &K) -> Vec<u8> {
    let mut bytes = Vec::new();
    key.write_key(&mut bytes);
    bytes
}

fn check<K: Key + Ord + Debug>([one, other]: [K; 2]) {
    let bytes = encode(&one);
    let other_bytes = encode(&other);
    assert_eq!(bytes.cmp(&other_bytes), one.cmp(&other));
    assert_eq!(bytes.starts_with(&other_bytes), one == other);
    let mut rest = &bytes[..];
    assert_eq!(K::read_key(&mut rest), Some(one));
    assert!(rest.is_empty());
}

/// Short strings of the bytes that have a special meaning in the encoding.
fn awkward_bytes() -> impl Strategy<Value = Vec<u8>> {
    prop::collection::vec(prop::sample::select(&[0, 1, 255][..]), 0..4)
}

proptest! {
    #[test]
    fn fixed_width_keys_keep_their_order(
        small in any::<[(bool, i8); 2]>(),
        signed in any::<[i64; 2]>(),
        wide in any::<[i128; 2]>(),
        unsigned in any::<[u32; 2]>(),
        keys in any::<[[u8; 32]; 2]>(),
    ) {
        check(small);
        check(signed);
        check(wide);
        check(unsigned);
        check(keys.map(PublicKey));
    }

    #[test]
    fn strings_keep_their_order_inside_tuples(
        bytes in prop::array::uniform2((awkward_bytes(), awkward_bytes(), -1..=1i8)),
        strings in prop::array::uniform2(("[\\x00\\x01aé]{0,3}", any::<u8>())),
    ) {
        check(bytes);
        check(strings);
    }
}

#[test]
fn the_key_encoding_is_stable() {
    let key = ("a\0b".to_owned(), 258u16, -1i16, [7u8]);
    assert_eq!(encode(&key), b"a\x00\x01b\x00\x00\x01\x02\x7f\xff\x07");
}
