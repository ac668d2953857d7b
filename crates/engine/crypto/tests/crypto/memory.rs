//! Tests properties that verification results do not reveal: whether batch verification succeeds in
//! one pass, and the size of the caches.

use crate::common::{World, key};
use allocation_counter::measure;
use outvote_crypto::cache::SignatureCache;
use outvote_crypto::verify::KEY_CACHE_MAX;
use outvote_crypto::{Check, Verifier};
use outvote_types::{BoundedVec, Digest, Message, PublicKey, ReplicaId, Signature, Suspect, View};

// M7: a failed batch is split, and each part allocates memory. A valid batch is not split. B3: a
// flooder's batch is not split all the way down either, because that takes several times as long as
// checking each signature.
#[test]
fn valid_signatures_need_one_batch_equation_and_many_invalid_ones_need_few() {
    let check = |number: u8| {
        let signer = key(number % 16 + 1);
        let bytes = [number; 65];
        Check { key: signer.public_key(), bytes, signature: signer.sign_bytes(&bytes) }
    };
    let good: Vec<Check> = (0..64).map(check).collect();
    let mut one_bad = good.clone();
    let mut bad = good.clone();
    one_bad[20].signature.0[40] ^= 1;
    bad.iter_mut().for_each(|check| check.signature.0[40] ^= 1);
    let verifier = Verifier::default();
    // The keys are known from here on.
    assert!(verifier.verify_all(&good).into_iter().all(|verdict| verdict));
    assert!(!verifier.verify_all(&bad).contains(&true));
    let allocations = |checks: &[Check]| measure(|| drop(verifier.verify_all(checks))).count_total;
    assert!(allocations(&good) < allocations(&one_bad));
    assert!(allocations(&bad) < 4 * allocations(&good), "one equation for all, and one for each half");
}

// B1: a client that keeps using new keys fills at most two generations of the cache.
#[test]
fn the_key_cache_is_bounded() {
    // About half of these are points. No signature of this form holds, so nothing else is computed.
    let check = |number: u32| {
        let mut key = [0; 32];
        key[..4].copy_from_slice(&number.to_le_bytes());
        Check { key: PublicKey(key), bytes: [0; 65], signature: Signature([0xff; 64]) }
    };
    let verifier = Verifier::default();
    let kept = measure(|| {
        for first in (0..80_000).step_by(1_000) {
            let checks: Vec<Check> = (first..first + 1_000).map(check).collect();
            assert!(!verifier.verify_all(&checks).contains(&true));
        }
    });
    // A key takes about 200 bytes. There are two tables, each with up to twice as many places as
    // keys.
    let least = KEY_CACHE_MAX * 190;
    let most = 2 * 2 * KEY_CACHE_MAX * 210;
    let bytes = usize::try_from(kept.bytes_current).unwrap();
    assert!((least..most).contains(&bytes), "{bytes} bytes are kept");
}

// A simulated replica sees few signatures, and there are many such replicas.
#[test]
fn a_small_signature_cache_uses_little_memory() {
    let mut known = SignatureCache::default();
    let names = (0..1_000u32).map(|number| Digest::of(&number.to_le_bytes()));
    let kept = measure(|| names.for_each(|name| known.insert_name(name)));
    // The names take 32 KiB, and the table of their marks half as much.
    let bytes = usize::try_from(kept.bytes_current).unwrap();
    assert!(known.len() == 1_000 && bytes <= 64 << 10, "{bytes} bytes are kept");
}

#[test]
fn the_checker_reuses_the_buffer_of_the_last_small_message() {
    let world = World::new();
    let mut checker = world.checker();
    let suspect = |view| Message::Suspect(world.sign(Suspect { view: View(view), replica: ReplicaId(1) }));
    let requests = (1..=40).map(|nonce| world.request(9, nonce, b"x")).collect();
    let large = Message::Relay(BoundedVec::new(requests).unwrap());
    let [first, second, _, last] = [suspect(1), suspect(2), large, suspect(3)].map(|message| {
        let mut pending = None;
        let taken = measure(|| pending = checker.prepare(message).ok());
        let pending = pending.unwrap();
        let verdicts = vec![true; pending.count()];
        assert!(checker.finish(pending, &verdicts).is_ok());
        taken.count_total
    });
    assert!(second < first);
    assert_eq!(last, first, "what a large one took is not kept");
}
