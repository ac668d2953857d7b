//! A fake signature scheme that is very cheap to compute.
//!
//! A signature ("tag") is a keyed hash of the signed bytes. Anyone who knows the key's number can
//! compute it, so the scheme is insecure outside the simulator. It suffices here because every
//! simulated actor signs only through the [`Scheme`] that it was given.

use crate::random::little_endian;
use outvote_crypto::{Check, Ed25519, KeyPair, Scheme};
use outvote_session::{SessionKey, SharedVerify};
use outvote_types::{PublicKey, Signature};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The size at which a thread's verification cache is cleared.
const VERDICTS_MAX: usize = 4_096;

/// The stand-in for Ed25519.
#[derive(Clone, Copy, Debug)]
pub struct TagScheme {
    key: PublicKey,
}

impl TagScheme {
    /// The scheme of the actor with this number.
    #[must_use]
    pub fn new(seed: u64, actor: u64) -> Self {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&actor.to_le_bytes());
        key[8..16].copy_from_slice(&seed.to_le_bytes());
        key[31] = 1;
        Self { key: PublicKey(key) }
    }
}

fn tag(key: &PublicKey, bytes: &[u8; 65]) -> Signature {
    let mut a = 0x243f_6a88_85a3_08d3u64;
    let mut b = 0x1319_8a2e_0370_7344u64;
    // `for_each` is faster than `for` here, which would check at each word which half of the chain
    // it is in.
    little_endian(&key.0).chain(little_endian(bytes)).for_each(|word| {
        a = (a ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        a ^= a >> 29;
        b = b.rotate_left(23) ^ a.wrapping_mul(0xbf58_476d_1ce4_e5b9);
    });
    let mut signature = [0; 64];
    signature[..8].copy_from_slice(&a.to_le_bytes());
    signature[8..16].copy_from_slice(&b.to_le_bytes());
    Signature(signature)
}

/// Compares word by word, which is faster than a call to `memcmp`.
fn is_same(one: &Signature, other: &Signature) -> bool {
    let words = one.0.as_chunks::<8>().0.iter().zip(other.0.as_chunks::<8>().0);
    words.fold(0, |apart, (one, other)| apart | (u64::from_ne_bytes(*one) ^ u64::from_ne_bytes(*other))) == 0
}

impl Scheme for TagScheme {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        tag(&self.key, bytes)
    }
    fn public_key(&self) -> PublicKey {
        self.key
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        checks.iter().map(|check| self.verify_one(check)).collect()
    }
    fn verify_one(&self, check: &Check) -> bool {
        is_same(&tag(&check.key, &check.bytes), &check.signature)
    }
    fn is_usable_key(&self, key: &PublicKey) -> bool {
        key.0[31] == 1
    }
    fn is_member_key(&self, key: &PublicKey) -> bool {
        key.0[31] == 1
    }
}

/// Larger batches of signatures are not cached.
const CACHED_BATCH_MAX: usize = 8;

/// Maps a batch of (key, message, signature) triples to its verification results.
type SignatureCache = BTreeMap<Vec<(PublicKey, [u8; 65], [u8; 64])>, Vec<bool>>;

thread_local! {
    /// Caches verification, because every replica verifies the same votes, which took two thirds of
    /// the time of a seed with real signatures. The key is the whole batch, so the cache cannot
    /// hide a bug in which a result depends on the other signatures in its batch.
    static VERDICTS: RefCell<SignatureCache> = const { RefCell::new(SignatureCache::new()) };
}

/// The production Ed25519 implementation, with a cache.
struct RealScheme(Ed25519);

impl Scheme for RealScheme {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        self.0.sign(bytes)
    }
    fn public_key(&self) -> PublicKey {
        self.0.public_key()
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        if checks.len() > CACHED_BATCH_MAX {
            return self.0.verify(checks);
        }
        let names = checks.iter().map(|check| (check.key, check.bytes, check.signature.0)).collect();
        VERDICTS.with_borrow_mut(|verdicts| {
            if verdicts.len() >= VERDICTS_MAX {
                verdicts.clear();
            }
            verdicts.entry(names).or_insert_with(|| self.0.verify(checks)).clone()
        })
    }
}

/// Returns a session's key and its verifier for replicas' signatures.
#[must_use]
pub fn session(seed: u64, actor: u64, real: bool) -> (SessionKey, SharedVerify) {
    if real {
        let scheme = Arc::new(ed25519(seed, actor));
        (scheme.clone(), scheme)
    } else {
        let scheme = Arc::new(TagScheme::new(seed, actor));
        (scheme.clone(), scheme)
    }
}

fn ed25519(seed: u64, actor: u64) -> RealScheme {
    RealScheme(uncached(seed, actor))
}

/// Returns an actor's real Ed25519 scheme without the simulator's cache of verdicts.
#[must_use]
pub fn uncached(seed: u64, actor: u64) -> Ed25519 {
    let mut bytes = [7; 32];
    bytes[..8].copy_from_slice(&seed.to_le_bytes());
    bytes[8..16].copy_from_slice(&actor.to_le_bytes());
    Ed25519::new(KeyPair::from_seed(bytes))
}

/// An actor's scheme: real Ed25519 or the stand-in.
#[must_use]
pub fn scheme(seed: u64, actor: u64, real: bool) -> Arc<dyn Scheme> {
    if !real {
        return Arc::new(TagScheme::new(seed, actor));
    }
    Arc::new(ed25519(seed, actor))
}
