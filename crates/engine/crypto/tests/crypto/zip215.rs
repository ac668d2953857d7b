//! Tests that single, batched and cached verification and the message verifier all agree on the
//! same bytes (M6).

use crate::common::{World, committee_of, key};
use curve25519_dalek::constants::{ED25519_BASEPOINT_POINT, EIGHT_TORSION};
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::VartimeMultiscalarMul as _;
use ed25519_consensus::VerificationKey;
use outvote_crypto::{Check, Checker, Ed25519, Scheme as _, Verifier, check_committee, is_usable_key};
use outvote_types::{Kind, Message, PublicKey, ReplicaId, Signable as _, Signature, Signed, Suspect, View};
use sha2::{Digest as _, Sha512};
use std::sync::Arc;

/// Every encoding of a point of small order: the eight canonical ones and the six that spell them
/// otherwise.
fn small_order_encodings() -> Vec<[u8; 32]> {
    let mut all: Vec<[u8; 32]> = EIGHT_TORSION.iter().map(|point| point.compress().0).collect();
    let with = |first: u8, rest: u8, last: u8| {
        let mut bytes = [rest; 32];
        bytes[0] = first;
        bytes[31] = last;
        bytes
    };
    all.extend([with(1, 0, 0x80), with(0xec, 0xff, 0xff)]);
    all.extend([
        with(0xee, 0xff, 0x7f),
        with(0xee, 0xff, 0xff),
        with(0xed, 0xff, 0x7f),
        with(0xed, 0xff, 0xff),
    ]);
    all
}

fn signature(r: [u8; 32], s: [u8; 32]) -> Signature {
    let mut bytes = [0; 64];
    bytes[..32].copy_from_slice(&r);
    bytes[32..].copy_from_slice(&s);
    Signature(bytes)
}

pub(crate) fn reference(check: &Check) -> bool {
    let signature = ed25519_consensus::Signature::from(check.signature.0);
    VerificationKey::try_from(check.key.0).is_ok_and(|key| key.verify(&signature, &check.bytes).is_ok())
}

fn honest(seed: u8, byte: u8) -> Check {
    let bytes = [byte; 65];
    Check { key: key(seed).public_key(), bytes, signature: key(seed).sign_bytes(&bytes) }
}

/// A signature over `bytes` by secret `a` whose key and commitment carry these torsion parts.
fn crafted(a: u64, key_torsion: EdwardsPoint, commitment_torsion: EdwardsPoint, bytes: [u8; 65]) -> Check {
    let a = Scalar::from(a);
    let r = Scalar::from(987_654_321u64);
    let key = (ED25519_BASEPOINT_POINT * a + key_torsion).compress().0;
    let commitment = (ED25519_BASEPOINT_POINT * r + commitment_torsion).compress().0;
    let hash = Sha512::new().chain_update(commitment).chain_update(key).chain_update(bytes).finalize();
    let k = Scalar::from_bytes_mod_order_wide(&hash.into());
    Check { key: PublicKey(key), bytes, signature: signature(commitment, (r + k * a).to_bytes()) }
}

fn edge_cases() -> Vec<(Check, bool)> {
    let mut cases = Vec::new();
    for a in small_order_encodings() {
        for r in small_order_encodings() {
            let check = Check { key: PublicKey(a), bytes: [0x5a; 65], signature: signature(r, [0; 32]) };
            cases.push((check, true));
        }
    }
    for key_torsion in EIGHT_TORSION {
        for commitment_torsion in EIGHT_TORSION {
            let good = crafted(7, key_torsion, commitment_torsion, [3; 65]);
            let mut bad = good.clone();
            bad.bytes[64] ^= 1;
            cases.extend([(good, true), (bad, false)]);
        }
    }
    // s + l signs the same under a rule that forgets to bound s.
    let good = honest(9, 1);
    let order = "edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010";
    let mut l = [0u8; 32];
    hex::decode_to_slice(order, &mut l).unwrap();
    let mut malleable = good.clone();
    let mut carry = 0u16;
    for (byte, add) in malleable.signature.0[32..].iter_mut().zip(l) {
        let sum = u16::from(*byte) + u16::from(add) + carry;
        *byte = sum.to_le_bytes()[0];
        carry = sum >> 8;
    }
    let huge = Check { signature: signature([1; 32], [0xff; 32]), ..good.clone() };
    let exactly_l = Check {
        key: PublicKey(small_order_encodings()[0]),
        signature: signature(small_order_encodings()[0], l),
        ..good.clone()
    };
    // y = 2 is on no point of the curve: as a key and as a commitment.
    let mut nowhere = [0; 32];
    nowhere[0] = 2;
    let no_key = Check { key: PublicKey(nowhere), ..good.clone() };
    let no_commitment = Check { signature: signature(nowhere, [0; 32]), ..good.clone() };
    cases.push((good, true));
    cases.extend([malleable, huge, exactly_l, no_key, no_commitment].map(|check| (check, false)));
    cases
}

#[test]
fn the_fourteen_small_order_encodings_are_distinct() {
    let set: std::collections::BTreeSet<_> = small_order_encodings().into_iter().collect();
    assert_eq!(set.len(), 14);
}

// Scenario 32. M6
// Faults: F-R09
#[test]
fn every_edge_case_gets_the_zip_215_verdict_from_every_method() {
    let cases = edge_cases();
    assert!(cases.len() > 320);
    let (checks, expected): (Vec<_>, Vec<_>) = cases.into_iter().unzip();
    let verifier = Verifier::default();
    // All at once: batches with failures inside, which must be split.
    assert_eq!(verifier.verify_all(&checks), expected, "in one batch, with keys not cached");
    assert_eq!(verifier.verify_all(&checks), expected, "in one batch, with keys cached");
    for (check, expected) in checks.iter().zip(&expected) {
        assert_eq!(reference(check), *expected, "the reference, {check:?}");
        assert_eq!(verifier.verify_one(check), *expected, "single, {check:?}");
        assert_eq!(Verifier::default().verify_one(check), *expected, "single, not cached, {check:?}");
        let company = [honest(5, 5), check.clone(), honest(6, 6)];
        assert_eq!(verifier.verify_all(&company), [true, *expected, true], "in company, {check:?}");
    }
}

// M6: the verifier uses a faster form of the equation for a key that signs often.
#[test]
fn a_frequent_signer_gets_the_same_verdicts() {
    let verifier = Verifier::default();
    let forged = |seed| Check { bytes: [0xff; 65], ..honest(seed, 1) };
    let mut cases = edge_cases();
    cases.extend((1..20).flat_map(|seed| [(honest(seed, seed), true), (forged(seed), false)]));
    for round in 0..12 {
        for (check, expected) in &cases {
            assert_eq!(verifier.verify_one(check), *expected, "round {round}, {check:?}");
        }
    }
}

// M6: curve25519-dalek 5.0 combined these three points incorrectly on processors with AVX-512, and
// correctly on others. A signature with such points would split the replicas (reported by that
// crate's users, in its issue 934).
// Faults: F-R09
#[test]
fn point_addition_is_identical_on_every_processor() {
    let points = [
        "9fcf3efa6d9a76544361721c251451d40f9b8ddfb6e5fa7f2f259511cb593cdf",
        "bf3f1a1b1eeffe7b314612bc48d227fe6b4af13d7ee2e4abe3466ecda70ba0d0",
        "35d9a062e4f3baf9f2c050e43bd9acf67781133c5ce256e7f5abdc29419164de",
    ];
    let points = points.map(|point| {
        let bytes: [u8; 32] = hex::decode(point).unwrap().try_into().unwrap();
        CompressedEdwardsY(bytes).decompress().unwrap()
    });
    let together = EdwardsPoint::vartime_multiscalar_mul([Scalar::ONE; 3], points);
    assert_eq!(together, points[0] + points[1] + points[2]);
}

// M6
// Faults: F-R09
#[test]
fn one_changed_bit_invalidates_a_signature_alone_and_in_a_batch() {
    let verifier = Verifier::default();
    for seed in 1..=200 {
        // One bit of the signature, of what is signed or of the key is another.
        let good = honest(seed, seed ^ 0x55);
        let mut bad = good.clone();
        let bit = usize::from(seed) * 31 % (64 * 8);
        match seed % 4 {
            0 => bad.bytes[bit / 8] ^= 1 << (bit % 8),
            1 => bad.key.0[bit / 16] ^= 1 << (bit % 8),
            _ => bad.signature.0[bit / 8] ^= 1 << (bit % 8),
        }
        assert!(verifier.verify_one(&good) && !verifier.verify_one(&bad) && !reference(&bad), "{seed}");
        // Beside a key that is new.
        let company = [good, bad, honest(201 + seed % 50, 1), honest(seed, 1)];
        assert_eq!(verifier.verify_all(&company), [true, false, true, true], "{seed}");
    }
}

// Faults: F-R09
#[test]
fn the_valid_edge_cases_pass_as_one_batch() {
    let good: Vec<_> = edge_cases().into_iter().filter(|(_, good)| *good).map(|(check, _)| check).collect();
    assert!(good.len() > 256, "more than one equation");
    assert!(Verifier::default().verify_all(&good).into_iter().all(|verdict| verdict));
}

// Faults: F-R08, F-R09, F-R12
#[test]
fn each_bad_signature_is_found_wherever_it_hides_in_a_batch() {
    // M7: a batch that fails is split until each bad signature is found, and the good ones in it
    // count.
    let verifier = Verifier::default();
    for count in [1usize, 2, 3, 7, 64] {
        let good: Vec<_> =
            (0..count).map(|i| honest(u8::try_from(i % 4).unwrap() + 1, u8::try_from(i).unwrap())).collect();
        assert!(verifier.verify_all(&good).into_iter().all(|verdict| verdict));
        for bad in (0..count).step_by(5) {
            let mut checks = good.clone();
            checks[bad].signature.0[40] ^= 1;
            let expected: Vec<_> = (0..count).map(|i| i != bad).collect();
            assert_eq!(verifier.verify_all(&checks), expected);
        }
    }
    assert!(verifier.verify_all(&[]).is_empty());
}

// Faults: F-R09
#[test]
fn errors_that_cancel_each_other_do_not_pass_as_a_batch() {
    // The sum of the two equations holds when s moves from one signature to the other; random
    // coefficients notice.
    let mut a = honest(1, 1);
    let mut b = honest(1, 2);
    let scalar = |check: &Check| {
        let mut s = [0; 32];
        s.copy_from_slice(&check.signature.0[32..]);
        Option::<Scalar>::from(Scalar::from_canonical_bytes(s)).unwrap()
    };
    let one = Scalar::ONE;
    let s_a = scalar(&a);
    let s_b = scalar(&b);
    a.signature.0[32..].copy_from_slice(&(s_a + one).to_bytes());
    b.signature.0[32..].copy_from_slice(&(s_b - one).to_bytes());
    // Two alone would be judged one by one.
    assert_eq!(Verifier::default().verify_all(&[a, b, honest(1, 3)]), [false, false, true]);
}

// Faults: F-R09
#[test]
fn the_checker_gives_the_same_verdicts() {
    // A committee that no loader would accept, so that its small-order keys reach the checker at
    // all.
    let scheme = Arc::new(Ed25519::new(key(1)));
    for keys in small_order_encodings().chunks(7) {
        let keys: Vec<_> = keys.iter().map(|bytes| PublicKey(*bytes)).collect();
        let committee = committee_of(&keys, 1, 0);
        assert!(check_committee(&committee).is_err());
        let mut checker = Checker::new(committee.clone(), scheme.clone());
        for (replica, member) in (0..).map(ReplicaId).zip(committee.members.iter()) {
            for r in small_order_encodings() {
                let body = Suspect { view: View(4), replica };
                let bytes = committee.domain().signing_bytes(Kind::Suspect, &body.digest());
                for (s, expected) in [([0; 32], true), ([0xff; 32], false)] {
                    let signature = signature(r, s);
                    let check = Check { key: member.consensus_key, bytes, signature };
                    assert_eq!(scheme.verify(&[check]), [expected]);
                    for _ in 0..2 {
                        let message = Message::Suspect(Signed { body, signature });
                        assert_eq!(checker.check(message).is_ok(), expected, "first fresh, then remembered");
                    }
                }
            }
        }
    }
}

fn is_usable_by_its_bytes(key: &PublicKey) -> bool {
    outvote_crypto::Verify::is_usable_key(&Verifier::default(), key)
}

// Faults: F-R09, F-X16
#[test]
fn small_order_and_non_canonical_keys_are_rejected() {
    for bytes in small_order_encodings() {
        assert!(!is_usable_key(&PublicKey(bytes)));
        assert!(!is_usable_by_its_bytes(&PublicKey(bytes)));
        let mut world = World::new();
        let mut members = world.committee.members.clone().into_inner();
        members[2].link_key = PublicKey(bytes);
        world.committee.members = outvote_types::BoundedVec::new(members).unwrap();
        assert!(check_committee(&world.committee).unwrap_err().to_string().contains("link key of member 2"));
    }
    // The second form of a number below 19, with either sign.
    for (first, last) in (0xed..=0xff).flat_map(|first| [(first, 0x7f), (first, 0xff)]) {
        let mut bytes = [0xff; 32];
        bytes[0] = first;
        bytes[31] = last;
        assert!(!is_usable_key(&PublicKey(bytes)));
        assert!(!is_usable_by_its_bytes(&PublicKey(bytes)));
    }
    let mut nowhere = [0; 32];
    nowhere[0] = 2;
    assert!(!is_usable_key(&PublicKey(nowhere)));
    for seed in 1..=64 {
        let good = key(seed).public_key();
        assert!(is_usable_key(&good) && is_usable_by_its_bytes(&good));
    }
    // Close to a second form, and none: other bytes in the middle, or the highest bits of an honest
    // key.
    for (first, middle, last) in
        [(0xec, 0xff, 0x7f), (0xed, 0xfe, 0x7f), (0xff, 0xff, 0x7e), (5, 7, 0x7f), (5, 7, 0xff)]
    {
        let mut bytes = [middle; 32];
        bytes[0] = first;
        bytes[31] = last;
        // 2^255 - 20 is the `y` of a point of small order.
        assert_eq!(is_usable_by_its_bytes(&PublicKey(bytes)), first != 0xec, "{first} {middle} {last}");
    }
    let mixed = crafted(7, EIGHT_TORSION[1], EIGHT_TORSION[0], [0; 65]).key;
    let keys = [key(1).public_key(), key(2).public_key(), key(3).public_key(), mixed];
    assert!(check_committee(&committee_of(&keys, 0, 0)).is_err(), "a member's key has no torsion part");
    assert!(check_committee(&World::new().committee).is_ok());
}
