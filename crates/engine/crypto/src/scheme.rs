//! The trait for signing and verifying. Production uses Ed25519, and the simulator uses a cheap
//! substitute.

use crate::key::KeyPair;
use crate::key_rules;
use crate::verify::Verifier;
use outvote_types::{PublicKey, Signature};
use std::slice;

/// One signature to verify, with the key and the message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// The public key of the claimed signer.
    pub key: PublicKey,
    /// The bytes that were supposedly signed.
    pub bytes: [u8; 65],
    /// The signature.
    pub signature: Signature,
}

/// A signature scheme together with this process's own key.
pub trait Scheme: Send + Sync {
    /// Signs with this process's own key.
    fn sign(&self, bytes: &[u8; 65]) -> Signature;

    /// Returns this process's public key.
    fn public_key(&self) -> PublicKey;

    /// Verifies the signatures and returns one verdict for each, in order. A verdict never depends
    /// on the other signatures in the batch.
    fn verify(&self, checks: &[Check]) -> Vec<bool>;

    /// Verifies a single signature. Gives the same verdict as `verify`, but lets implementations
    /// avoid allocating.
    fn verify_one(&self, check: &Check) -> bool {
        self.verify(slice::from_ref(check)) == [true]
    }

    /// Returns true if the key is acceptable for a session or an author. Only inspects the key's
    /// bytes and does no curve arithmetic.
    fn is_usable_key(&self, key: &PublicKey) -> bool {
        !key_rules::is_weak_encoding(key)
    }

    /// Returns true if the key is acceptable for a committee member.
    fn is_member_key(&self, key: &PublicKey) -> bool {
        key_rules::is_member_key(key)
    }
}

/// A signer: either a key pair or a scheme with its own key.
pub trait Sign {
    /// Signs `bytes`.
    fn sign(&self, bytes: &[u8; 65]) -> Signature;
    /// Returns the signer's public key.
    fn public_key(&self) -> PublicKey;
    /// Makes a valid signature on `bytes` that differs for each `salt`, and is always the same for
    /// the same salt. An outbox calls this only for requests that a release before 0.2 stored,
    /// which it must sign exactly as that release did. A new signer does not need it.
    fn sign_salted(&self, _bytes: &[u8; 65], _salt: &[u8]) -> Option<Signature> {
        None
    }
}

impl Sign for KeyPair {
    fn sign_salted(&self, bytes: &[u8; 65], salt: &[u8]) -> Option<Signature> {
        Some(self.sign_bytes_salted(bytes, salt))
    }
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        self.sign_bytes(bytes)
    }
    fn public_key(&self) -> PublicKey {
        KeyPair::public_key(self)
    }
}

impl<S: Scheme + ?Sized> Sign for S {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        Scheme::sign(self, bytes)
    }
    fn public_key(&self) -> PublicKey {
        Scheme::public_key(self)
    }
}

/// A signature verifier: either a scheme or a plain [`Verifier`], which needs no key of its own.
pub trait Verify {
    /// Returns true if the key is acceptable for a committee member.
    fn is_member_key(&self, key: &PublicKey) -> bool {
        key_rules::is_member_key(key)
    }
    /// Verifies the signatures and returns one verdict for each, in order.
    fn verify(&self, checks: &[Check]) -> Vec<bool>;
    /// Verifies a single signature. Gives the same verdict as `verify`, but lets implementations
    /// avoid allocating.
    fn verify_one(&self, check: &Check) -> bool {
        self.verify(slice::from_ref(check)) == [true]
    }
    /// Returns true if the key is acceptable for a session or an author. Only inspects the key's
    /// bytes and does no curve arithmetic.
    fn is_usable_key(&self, key: &PublicKey) -> bool;
}

impl Verify for Verifier {
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        self.verify_all(checks)
    }
    fn verify_one(&self, check: &Check) -> bool {
        Verifier::verify_one(self, check)
    }
    fn is_usable_key(&self, key: &PublicKey) -> bool {
        !key_rules::is_weak_encoding(key)
    }
}

impl<S: Scheme + ?Sized> Verify for S {
    fn is_member_key(&self, key: &PublicKey) -> bool {
        Scheme::is_member_key(self, key)
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        Scheme::verify(self, checks)
    }
    fn verify_one(&self, check: &Check) -> bool {
        Scheme::verify_one(self, check)
    }
    fn is_usable_key(&self, key: &PublicKey) -> bool {
        Scheme::is_usable_key(self, key)
    }
}

/// The production scheme. It signs with aws-lc and verifies according to ZIP-215.
#[derive(Debug)]
pub struct Ed25519 {
    keys: KeyPair,
    verifier: Verifier,
}

impl Ed25519 {
    /// Creates a scheme that signs with `keys`.
    #[must_use]
    pub fn new(keys: KeyPair) -> Self {
        Self { keys, verifier: Verifier::default() }
    }

    /// Creates a scheme with a newly generated key.
    ///
    /// # Errors
    /// Fails if the operating system cannot provide randomness.
    pub fn generate() -> Result<Self, getrandom::Error> {
        KeyPair::generate().map(Self::new)
    }

    /// Returns the scheme's key pair.
    #[must_use]
    pub const fn keys(&self) -> &KeyPair {
        &self.keys
    }
}

impl Scheme for Ed25519 {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        self.keys.sign_bytes(bytes)
    }
    fn public_key(&self) -> PublicKey {
        self.keys.public_key()
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        self.verifier.verify_all(checks)
    }
    fn verify_one(&self, check: &Check) -> bool {
        self.verifier.verify_one(check)
    }
}
