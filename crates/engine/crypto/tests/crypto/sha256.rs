//! Tests that replicas agree on digests whichever SHA-256 implementation their processors select.

use outvote_crypto::sha256::with_aws_lc;
use outvote_types::Digest;

// M5
#[test]
fn both_implementations_give_the_same_digest_for_every_length_and_split() {
    let bytes: Vec<u8> = (0..1_200usize).map(|at| (at * 7 + at / 251).to_le_bytes()[0]).collect();
    for length in 0..bytes.len() {
        let whole = &bytes[..length];
        let expected = Digest::of_parts_with(None, &[whole]);
        for piece in [1, 63, 64, 192, 193, 512, 513, bytes.len()] {
            let parts: Vec<&[u8]> = whole.chunks(piece).collect();
            let found = Digest::of_parts_with(Some(with_aws_lc), &parts);
            assert_eq!(found, expected, "{length} bytes in pieces of {piece}");
        }
    }
}
