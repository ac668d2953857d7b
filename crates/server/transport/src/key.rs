//! Link keys: the Ed25519 keys that authenticate connections. They are separate from the keys that
//! sign votes.

use outvote_crypto::KeyPair;
use outvote_types::{PublicKey, Signature};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::sign::CertifiedKey;
use std::fmt;
use std::sync::Arc;
use zeroize::Zeroizing;

/// The DER prefix of an Ed25519 key in a SubjectPublicKeyInfo (RFC 8410).
const SPKI_PREFIX: [u8; 12] = [0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00];
/// The DER prefix of an Ed25519 seed in a PKCS #8 version 1 key (RFC 8410).
const PKCS8_PREFIX: [u8; 16] =
    [0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20];

/// A node's private key for TLS connections.
pub struct LinkKey {
    pair: KeyPair,
}

impl LinkKey {
    /// Wraps the key pair from the replica directory's link key file.
    #[must_use]
    pub const fn new(pair: KeyPair) -> Self {
        Self { pair }
    }

    /// Returns the public key, which the committee file lists.
    #[must_use]
    pub const fn public_key(&self) -> PublicKey {
        self.pair.public_key()
    }

    /// Returns a copy of the key.
    pub(crate) fn again(&self) -> Self {
        Self::new(KeyPair::from_seed(*self.pair.seed()))
    }

    /// Signs a duplicate-process statement (D27). Its prefix differs from anything that TLS signs.
    pub(crate) fn sign(&self, statement: &[u8; 65]) -> Signature {
        self.pair.sign_bytes(statement)
    }

    /// Converts the key for rustls, with the raw public key in place of a certificate.
    pub(crate) fn certified(&self, provider: &CryptoProvider) -> Result<Arc<CertifiedKey>, rustls::Error> {
        let mut der = Zeroizing::new(PKCS8_PREFIX.to_vec());
        der.reserve_exact(32);
        der.extend_from_slice(self.pair.seed().as_ref());
        // The provider keeps its own copy of the seed for the lifetime of the configuration.
        let private = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(der.as_slice())).clone_key();
        let key = provider.key_provider.load_private_key(private)?;
        let mut public = SPKI_PREFIX.to_vec();
        public.extend_from_slice(&self.public_key().0);
        Ok(Arc::new(CertifiedKey::new(vec![CertificateDer::from(public)], key)))
    }
}

impl fmt::Debug for LinkKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LinkKey({:?})", self.public_key())
    }
}

/// Extracts an Ed25519 key from a SubjectPublicKeyInfo. Returns `None` for any other content.
pub(crate) fn key_of(spki: &[u8]) -> Option<PublicKey> {
    let key = spki.strip_prefix(&SPKI_PREFIX)?;
    Some(PublicKey(key.try_into().ok()?))
}
