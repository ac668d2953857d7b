//! A signing key pair. The public key is always derived from the secret key and never supplied
//! separately, because signing with a mismatched public key would leak the secret.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair as _};
use ed25519_compact::{Noise, SecretKey};
use outvote_types::{Digest, PublicKey, Signature};
use std::fmt;
use zeroize::Zeroizing;

/// An Ed25519 key pair. The seed is wiped from memory when the pair is dropped.
pub struct KeyPair {
    seed: Zeroizing<[u8; 32]>,
    inner: Ed25519KeyPair,
    public: PublicKey,
}

impl KeyPair {
    /// Generates a key pair from the operating system's random number generator.
    ///
    /// # Errors
    /// Fails if the operating system cannot provide randomness.
    pub fn generate() -> Result<Self, getrandom::Error> {
        let mut seed = Zeroizing::new([0u8; 32]);
        getrandom::fill(seed.as_mut())?;
        Ok(Self::from_seed(*seed))
    }

    /// Derives the key pair from `seed`. Any 32 bytes are a valid seed.
    #[must_use]
    pub fn from_seed(seed: [u8; 32]) -> Self {
        crate::sha256::select();
        let seed = Zeroizing::new(seed);
        let Ok(inner) = Ed25519KeyPair::from_seed_unchecked(seed.as_ref()) else {
            unreachable!("any 32 bytes are a valid Ed25519 seed");
        };
        let mut public = [0u8; 32];
        public.copy_from_slice(inner.public_key().as_ref());
        Self { seed, inner, public: PublicKey(public) }
    }

    /// Returns the public key.
    #[must_use]
    pub const fn public_key(&self) -> PublicKey {
        self.public
    }

    /// Returns a copy of the secret seed, for key files and TLS. The copy is wiped from memory on
    /// drop.
    #[must_use]
    pub fn seed(&self) -> Zeroizing<[u8; 32]> {
        self.seed.clone()
    }

    /// Signs arbitrary bytes. Signing is deterministic: the same key and bytes always give the same
    /// signature.
    #[must_use]
    pub fn sign_bytes(&self, bytes: &[u8]) -> Signature {
        let mut signature = [0u8; 64];
        signature.copy_from_slice(self.inner.sign(bytes).as_ref());
        Signature(signature)
    }

    /// Makes an ordinary Ed25519 signature that differs for each `salt`. The same key, bytes and
    /// salt always give the same signature.
    pub(crate) fn sign_bytes_salted(&self, bytes: &[u8], salt: &[u8]) -> Signature {
        let mut key = Zeroizing::new([0; SecretKey::BYTES]);
        let mut noise = [0; Noise::BYTES];
        key[..32].copy_from_slice(self.seed.as_ref());
        key[32..].copy_from_slice(&self.public.0);
        // The library wants a salt of a fixed length, which need not be secret or unique.
        noise.copy_from_slice(&Digest::of(salt).0[..Noise::BYTES]);
        Signature(*SecretKey::new(*key).sign(bytes, Some(Noise::new(noise))))
    }
}

impl fmt::Debug for KeyPair {
    /// Prints only the public key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KeyPair({:?})", self.public)
    }
}
