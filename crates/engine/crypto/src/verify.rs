//! Ed25519 signature verification. All verification goes through this module, which applies the
//! ZIP-215 rules identically to single signatures, batches and cached keys.
//!
//! ZIP-215 requires `[8][s]B = [8]R + [8][k]A`, where `s` is below the group order and `A` and `R`
//! may use any encoding of a point. The cofactor 8 makes batch verification agree with single
//! verification. Without it, a crafted signature could pass on one replica and fail on another, so
//! honest replicas would disagree.
//!
//! All arithmetic uses the public API of `curve25519-dalek`. This file only states the single and
//! the batch equation. `docs/adr/signatures.md#signatures-are-verified-with-curve25519-dalek`
//! explains why we do not use `ed25519-zebra`, which implements the same equations.

use crate::scheme::Check;
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::{HalfWidthScalar, Scalar};
use curve25519_dalek::traits::{IsIdentity as _, VartimeMultiscalarMul as _};
use outvote_types::PublicKey;
use outvote_util::bounds::RecentMap;
use sha2::{Digest as _, Sha256, Sha512};
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The smallest number of signatures for which batch verification is faster. In measurements, 2
/// signatures cost the same either way, and 3 took 14 % less time as a batch.
const BATCH_MIN: usize = 3;
/// Maximum number of signatures per batch. Larger batches gain little, and make it more expensive
/// to locate an invalid signature.
const BATCH_MAX: usize = 256;
/// Maximum number of decompressed keys in each of the key cache's two generations. An entry takes
/// about 200 bytes.
pub const KEY_CACHE_MAX: usize = 8192;
/// Maximum number of keys in each of the two generations of the cache for frequent signers.
const SIGNERS_MAX: usize = 512;
/// The number of valid signatures, each verified alone, after which a key counts as a frequent
/// signer. Preparing a key costs about one verification, so strangers must not get it for free.
const FREQUENT_AFTER: u8 = 8;

/// Verifies signatures and caches decompressed public keys. It is thread-safe, and a process should
/// share one instance.
pub struct Verifier {
    keys: Mutex<RecentMap<PublicKey, EdwardsPoint>>,
    signers: Mutex<RecentMap<PublicKey, Signer>>,
}

/// What is known about a key `A` whose signatures are verified alone, such as a replica's.
#[derive(Clone, Copy)]
enum Signer {
    /// The number of valid signatures so far.
    Rare(u8),
    /// The point `[2^128]A`.
    Frequent(EdwardsPoint),
}

impl Default for Verifier {
    fn default() -> Self {
        crate::sha256::select();
        Self {
            keys: Mutex::new(RecentMap::new(KEY_CACHE_MAX)),
            signers: Mutex::new(RecentMap::new(SIGNERS_MAX)),
        }
    }
}

impl fmt::Debug for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Verifier")
    }
}

impl Verifier {
    /// Verifies the signatures in batches and returns one verdict for each, in order. A failing
    /// batch is split until every invalid signature has been found.
    #[must_use]
    pub fn verify_all(&self, checks: &[Check]) -> Vec<bool> {
        if checks.len() < BATCH_MIN {
            return checks.iter().map(|check| self.verify_one(check)).collect();
        }
        let mut verdicts = vec![false; checks.len()];
        for (first, batch) in (0..).step_by(BATCH_MAX).zip(checks.chunks(BATCH_MAX)) {
            // Preallocate, because a `Term` is large and costly to copy when the vector grows.
            let mut terms = Vec::with_capacity(batch.len());
            terms.extend((first..).zip(batch).filter_map(|(at, check)| self.term(at, check)));
            verify_batch(&terms, &mut verdicts);
        }
        verdicts
    }

    /// Verifies one signature without batching.
    #[must_use]
    pub fn verify_one(&self, check: &Check) -> bool {
        let Some(term) = self.term(0, check) else { return false };
        let known = lock(&self.signers).renew(&term.key).copied();
        let count = match known {
            Some(Signer::Frequent(shifted)) => return term.is_valid_with(&shifted),
            Some(Signer::Rare(count)) => count + 1,
            None => 1,
        };
        let is_valid = term.is_valid();
        if is_valid {
            let signer = if count < FREQUENT_AFTER {
                Signer::Rare(count)
            } else {
                Signer::Frequent(term.shifted_key())
            };
            lock(&self.signers).insert(term.key, signer);
        }
        is_valid
    }

    /// Decodes a signature. Returns `None` if it is malformed: the key or `R` is not a curve point,
    /// or `s` is not below the group order.
    fn term(&self, at: usize, check: &Check) -> Option<Term> {
        let a = self.decompress(&check.key)?;
        let r = check.signature.0.first_chunk()?;
        let s = check.signature.0.last_chunk()?;
        let s = Scalar::from_canonical_bytes(*s).into_option()?;
        // ZIP-215 hashes the bytes as received, without converting the points to canonical form.
        let mut hash = Sha512::new();
        [&r[..], &check.key.0, &check.bytes].into_iter().for_each(|part| hash.update(part));
        let k = Scalar::from_bytes_mod_order_wide(&hash.finalize().into());
        Some(Term { at, key: check.key, a, r: CompressedEdwardsY(*r).decompress()?, s, k })
    }

    /// Decompresses a public key, using the cache. Returns `None` if the key is not a curve point.
    /// Such keys are not cached, because they are cheap to reject and an attacker has plenty of
    /// them.
    fn decompress(&self, key: &PublicKey) -> Option<EdwardsPoint> {
        if let Some(known) = lock(&self.keys).renew(key) {
            return Some(*known);
        }
        // Decompress without holding the lock.
        let point = CompressedEdwardsY(key.0).decompress()?;
        lock(&self.keys).insert(*key, point);
        Some(point)
    }
}

/// Ignores poisoning, because a cache has no invariant that a panic could break.
fn lock<T>(cache: &Mutex<T>) -> MutexGuard<'_, T> {
    cache.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A decoded signature, which contributes one term to the batch equation.
struct Term {
    /// The signature's index in the list of verdicts.
    at: usize,
    key: PublicKey,
    a: EdwardsPoint,
    r: EdwardsPoint,
    s: Scalar,
    k: Scalar,
}

impl Term {
    /// Checks the single-signature equation `[8]( R + k A - s B ) = 0`.
    fn is_valid(&self) -> bool {
        let sum = EdwardsPoint::vartime_double_scalar_mul_basepoint(&self.k, &self.a, &-self.s);
        (sum + self.r).mul_by_cofactor().is_identity()
    }

    /// Checks the same equation with `k = low + 2^128 high`, which needs half as many point
    /// doublings. `shifted` must be the result of [`Self::shifted_key`].
    fn is_valid_with(&self, shifted: &EdwardsPoint) -> bool {
        let halves = self.k.as_bytes().as_chunks().0;
        let low = HalfWidthScalar::from_bytes(halves[0]);
        let high = HalfWidthScalar::from_bytes(halves[1]);
        let sum = EdwardsPoint::vartime_triple_scalar_mul_basepoint(&low, &self.a, &high, shifted, &-self.s);
        (sum + self.r).mul_by_cofactor().is_identity()
    }

    /// Returns `[2^128]A`.
    fn shifted_key(&self) -> EdwardsPoint {
        let factor = Scalar::from(u128::MAX) + Scalar::ONE;
        EdwardsPoint::vartime_double_scalar_mul_basepoint(&factor, &self.a, &Scalar::ZERO)
    }
}

/// Verifies the terms as one batch, and searches for the invalid ones if the batch fails.
fn verify_batch(terms: &[Term], verdicts: &mut [bool]) {
    if !all_valid(terms, verdicts) {
        find_bad(terms, verdicts);
    }
}

/// Verifies the terms as one batch. On success, marks them all valid and returns true. Returns
/// false without checking if there are too few terms for a batch.
fn all_valid(terms: &[Term], verdicts: &mut [bool]) -> bool {
    let holds = terms.len() >= BATCH_MIN && is_valid_batch(terms);
    if holds {
        terms.iter().for_each(|term| verdicts[term.at] = true);
    }
    holds
}

/// Determines the verdict of each term in a batch that did not pass.
fn find_bad(terms: &[Term], verdicts: &mut [bool]) {
    // M7: bisect a failing batch to find the invalid signatures, so that the valid ones are still
    // accepted.
    let (left, right) = terms.split_at(terms.len() / 2);
    if all_valid(left, verdicts) {
        find_bad(right, verdicts);
    } else if all_valid(right, verdicts) {
        find_bad(left, verdicts);
    } else {
        // B3: if both halves fail, as in a flood of bad signatures, further bisection would cost
        // more than verifying each signature separately.
        terms.iter().for_each(|term| verdicts[term.at] = term.is_valid());
    }
}

/// Checks the batch equation `[8]( sum(z_i s_i) B - sum(z_i R_i) - sum(z_i k_i A_i) ) = 0`. Terms
/// with the same public key are combined first.
fn is_valid_batch(terms: &[Term]) -> bool {
    let coefficients = coefficients(terms);
    let base = terms.iter().zip(&coefficients).fold(Scalar::ZERO, |base, (term, z)| base - z * term.s);
    // Sort references, because the curve points are large and costly to move.
    let mut terms_by_key: Vec<(&Term, &Scalar)> = terms.iter().zip(&coefficients).collect();
    terms_by_key.sort_unstable_by_key(|(item, _)| item.key);
    let mut keys: Vec<(Scalar, &EdwardsPoint)> = Vec::with_capacity(terms.len());
    for same in terms_by_key.chunk_by(|(item, _), (next, _)| item.key == next.key) {
        keys.push((same.iter().map(|(term, z)| *z * term.k).sum(), &same[0].0.a));
    }
    let scalars = std::iter::once(&base).chain(keys.iter().map(|(k, _)| k)).chain(&coefficients);
    let points = std::iter::once(&ED25519_BASEPOINT_POINT)
        .chain(keys.iter().map(|(_, a)| *a))
        .chain(terms.iter().map(|term| &term.r));
    EdwardsPoint::vartime_multiscalar_mul(scalars, points).mul_by_cofactor().is_identity()
}

/// Derives the 128-bit batch coefficients from a hash of the entire batch. An attacker would have
/// to try about 2^128 batches to find invalid signatures whose errors cancel out. The derivation is
/// deterministic, so every replica reaches the same verdict on the same batch.
fn coefficients(terms: &[Term]) -> Vec<Scalar> {
    let mut transcript = Sha256::new();
    for term in terms {
        // `k` already hashes the public key, the message and `R`, so `k` and `s` cover the whole
        // input.
        transcript.update(term.k.as_bytes());
        transcript.update(term.s.as_bytes());
    }
    let seed: [u8; 32] = transcript.finalize().into();
    let mut coefficients = Vec::with_capacity(terms.len());
    for (pair, index) in terms.chunks(2).zip(0u64..) {
        let hash: [u8; 32] =
            Sha256::new().chain_update(seed).chain_update(index.to_le_bytes()).finalize().into();
        // Each 256-bit hash supplies two coefficients.
        for (_, half) in pair.iter().zip(hash.as_chunks::<16>().0) {
            let mut low = [0u8; 32];
            low[..16].copy_from_slice(half);
            // Set the lowest bit, so that no coefficient is zero.
            low[0] |= 1;
            coefficients.push(Scalar::from_bytes_mod_order(low));
        }
    }
    coefficients
}
