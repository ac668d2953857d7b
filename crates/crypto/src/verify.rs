//! The one place where an Ed25519 signature is judged: ZIP-215, single, batched and with cached
//! keys alike.
//!
//! ZIP-215 asks for `[8][s]B = [8]R + [8][k]A` with `s` below the group's order and any encoding of
//! a point for `A` and `R`. The factor 8 is what makes batches agree with single checks. A rule
//! without it lets a crafted signature pass at one replica and fail at another, which splits
//! correct replicas.
//!
//! All arithmetic is that of `curve25519-dalek`, through its public API. This file only states the
//! two equations. ADR 0039 says why `ed25519-zebra`, which states the same two, cannot do it.

use crate::scheme::Check;
use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::{IsIdentity as _, VartimeMultiscalarMul as _};
use outvote_bounds::Recent;
use outvote_types::PublicKey;
use sha2::{Digest as _, Sha256, Sha512};
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// From this many on, one equation over all is cheaper than one each (measured: 2 signatures cost
/// the same either way, 3 take 14 % less).
const BATCH_MIN: usize = 3;
/// Signatures in one equation at most: beyond it the gain is small and a failure costs more to
/// find.
const BATCH_MAX: usize = 256;
/// Decompressed keys in one generation of the cache at most (about 200 bytes each, two
/// generations).
pub const KEY_CACHE_MAX: usize = 8192;
/// No tables of multiples are kept. Released programs may name this.
#[doc(hidden)]
pub const COMBS_MAX: usize = 0;

/// Judges signatures and remembers decompressed keys. Share one per process; it may be used by many
/// threads at once.
pub struct Verifier {
    keys: Mutex<Recent<PublicKey, EdwardsPoint>>,
}

impl Default for Verifier {
    fn default() -> Self {
        Self { keys: Mutex::new(Recent::new(KEY_CACHE_MAX)) }
    }
}

impl fmt::Debug for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Verifier")
    }
}

impl Verifier {
    /// The verdict on each signature, in order. A batch that fails is split until each bad
    /// signature is found.
    #[must_use]
    pub fn verify_all(&self, checks: &[Check]) -> Vec<bool> {
        if checks.len() < BATCH_MIN {
            return checks.iter().map(|check| self.verify_one(check)).collect();
        }
        let mut verdicts = vec![false; checks.len()];
        for (first, batch) in (0..).step_by(BATCH_MAX).zip(checks.chunks(BATCH_MAX)) {
            // A term is large: a vector that grows would copy it again and again.
            let mut terms = Vec::with_capacity(batch.len());
            terms.extend((first..).zip(batch).filter_map(|(at, check)| self.term(at, check)));
            judge(&terms, &mut verdicts);
        }
        verdicts
    }

    /// The verdict on one signature, by the single equation.
    #[must_use]
    pub fn verify_one(&self, check: &Check) -> bool {
        self.term(0, check).is_some_and(|term| term.is_valid())
    }

    /// Decodes a signature. Nothing if the key or `R` is no point, or `s` is not below the group's
    /// order: such a signature is invalid by its form alone.
    fn term(&self, at: usize, check: &Check) -> Option<Term> {
        let a = self.point_of(&check.key)?;
        let (r, s) = (check.signature.0.first_chunk()?, check.signature.0.last_chunk()?);
        let s = Scalar::from_canonical_bytes(*s).into_option()?;
        // ZIP-215 hashes the bytes as they came, not the canonical forms of their points.
        let mut hash = Sha512::new();
        [&r[..], &check.key.0, &check.bytes].into_iter().for_each(|part| hash.update(part));
        let k = Scalar::from_bytes_mod_order_wide(&hash.finalize().into());
        Some(Term { at, key: check.key, a, r: CompressedEdwardsY(*r).decompress()?, s, k })
    }

    fn keys(&self) -> MutexGuard<'_, Recent<PublicKey, EdwardsPoint>> {
        // A cache has no invariant that a panic elsewhere could have broken half-way.
        self.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Nothing for bytes that are no point. They are not remembered: they cost little, and there
    /// are many of them.
    fn point_of(&self, key: &PublicKey) -> Option<EdwardsPoint> {
        if let Some(known) = self.keys().renew(key) {
            return Some(*known);
        }
        // Computed outside the lock.
        let point = CompressedEdwardsY(key.0).decompress()?;
        self.keys().insert(*key, point);
        Some(point)
    }
}

/// One decoded signature, and its share in the batch equation.
struct Term {
    /// Its index among the verdicts.
    at: usize,
    key: PublicKey,
    a: EdwardsPoint,
    r: EdwardsPoint,
    s: Scalar,
    k: Scalar,
}

impl Term {
    /// `[8]( R + k A - s B ) = 0`
    fn is_valid(&self) -> bool {
        let sum = EdwardsPoint::vartime_double_scalar_mul_basepoint(&self.k, &self.a, &-self.s);
        (sum + self.r).mul_by_cofactor().is_identity()
    }
}

/// Judges the terms, all at once if they hold.
fn judge(terms: &[Term], verdicts: &mut [bool]) {
    if !all_hold(terms, verdicts) {
        find_bad(terms, verdicts);
    }
}

/// Whether the terms hold together. Says nothing of so few that each is judged alone.
fn all_hold(terms: &[Term], verdicts: &mut [bool]) -> bool {
    let holds = terms.len() >= BATCH_MIN && is_valid_batch(terms);
    if holds {
        terms.iter().for_each(|term| verdicts[term.at] = true);
    }
    holds
}

/// Judges terms that do not hold together.
fn find_bad(terms: &[Term], verdicts: &mut [bool]) {
    // M7: a batch that fails is split until each bad signature is found, and the good ones in it
    // count.
    let (left, right) = terms.split_at(terms.len() / 2);
    if all_hold(left, verdicts) {
        find_bad(right, verdicts);
    } else if all_hold(right, verdicts) {
        find_bad(left, verdicts);
    } else {
        // B3: where there are several, as a flooder sends them, halves of halves would cost more
        // than each alone.
        terms.iter().for_each(|term| verdicts[term.at] = term.is_valid());
    }
}

/// `[8]( sum(z_i s_i) B - sum(z_i R_i) - sum(z_i k_i A_i) ) = 0`, the terms of one key added up
/// first.
fn is_valid_batch(terms: &[Term]) -> bool {
    let coefficients = coefficients(terms);
    let base = terms.iter().zip(&coefficients).fold(Scalar::ZERO, |base, (term, z)| base - z * term.s);
    // A point is large: references are put in order, and not the points.
    let mut terms_by_key: Vec<(&Term, &Scalar)> = terms.iter().zip(&coefficients).collect();
    terms_by_key.sort_unstable_by_key(|(one, _)| one.key);
    let mut keys: Vec<(Scalar, &EdwardsPoint)> = Vec::with_capacity(terms.len());
    for same in terms_by_key.chunk_by(|(one, _), (next, _)| one.key == next.key) {
        keys.push((same.iter().map(|(term, z)| *z * term.k).sum(), &same[0].0.a));
    }
    let scalars = std::iter::once(&base).chain(keys.iter().map(|(k, _)| k)).chain(&coefficients);
    let points = std::iter::once(&ED25519_BASEPOINT_POINT)
        .chain(keys.iter().map(|(_, a)| *a))
        .chain(terms.iter().map(|term| &term.r));
    EdwardsPoint::vartime_multiscalar_mul(scalars, points).mul_by_cofactor().is_identity()
}

/// 128-bit coefficients, each a hash of every byte of the batch: no sender can choose signatures
/// whose errors cancel without trying 2^128 batches, and the same batch is judged in the same way
/// everywhere.
fn coefficients(terms: &[Term]) -> Vec<Scalar> {
    let mut transcript = Sha256::new();
    for term in terms {
        // `k` is a hash of the key, of what is signed, and of the signature's other half.
        transcript.update(term.k.as_bytes());
        transcript.update(term.s.as_bytes());
    }
    let seed: [u8; 32] = transcript.finalize().into();
    let mut coefficients = Vec::with_capacity(terms.len());
    for (pair, index) in terms.chunks(2).zip(0u64..) {
        let hash: [u8; 32] =
            Sha256::new().chain_update(seed).chain_update(index.to_le_bytes()).finalize().into();
        // A half of it for each of the two.
        for (_, half) in pair.iter().zip(hash.as_chunks::<16>().0) {
            let mut low = [0u8; 32];
            low[..16].copy_from_slice(half);
            // The lowest bit is set, so that no coefficient is zero.
            low[0] |= 1;
            coefficients.push(Scalar::from_bytes_mod_order(low));
        }
    }
    coefficients
}
