//! The cryptographic primitives for encrypted rooms, each with fixed parameters. HPKE comes from
//! rustls, and the rest from aws-lc. They are tested against the published vectors in
//! `vectors/primitives.json`.

use aws_lc_rs::{aead, agreement, hkdf, hmac, rand};
use rustls::crypto::aws_lc_rs::hpke::DH_KEM_X25519_HKDF_SHA256_AES_256 as SUITE;
use rustls::crypto::hpke::{EncapsulatedSecret, Hpke as _, HpkePublicKey};
use zeroize::Zeroizing;

/// The size in bytes of the authentication tag that AES-GCM appends.
pub const GCM_TAG_BYTES: usize = 16;

/// Returns bytes from the system's secure random number generator.
#[must_use]
pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    assert!(rand::fill(&mut bytes).is_ok(), "aws-lc aborts the process if it cannot get random bytes");
    bytes
}

/// Computes HKDF-Extract with SHA-256.
#[must_use]
pub fn extract(salt: &[u8], secret: &[u8]) -> [u8; 32] {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, salt), secret);
    std::array::from_fn(|at| tag.as_ref()[at])
}

/// Computes HKDF-Expand with SHA-256.
#[must_use]
pub fn expand<const N: usize>(key: &[u8; 32], info: &[u8]) -> [u8; N] {
    struct Length(usize);
    impl hkdf::KeyType for Length {
        fn len(&self) -> usize {
            self.0
        }
    }
    let key = hkdf::Prk::new_less_safe(hkdf::HKDF_SHA256, key);
    let mut bytes = [0; N];
    let filled = key.expand(&[info], Length(N)).and_then(|output| output.fill(&mut bytes));
    assert!(filled.is_ok(), "HKDF can output up to 8160 bytes");
    bytes
}

/// Derives a 32-byte key with HKDF-SHA-256 and no salt.
#[must_use]
pub fn derive(secret: &[u8], info: &[u8]) -> [u8; 32] {
    expand(&Zeroizing::new(extract(&[], secret)), info)
}

fn cipher(key: &[u8; 32]) -> aead::LessSafeKey {
    let Ok(key) = aead::UnboundKey::new(&aead::AES_256_GCM, key) else {
        unreachable!("any 32 bytes are a valid AES-256 key");
    };
    aead::LessSafeKey::new(key)
}

/// Encrypts with AES-256-GCM. A nonce must never be reused with the same key.
#[must_use]
pub fn encrypt(key: &[u8; 32], nonce: [u8; 12], data: &[u8], mut plain: Vec<u8>) -> Vec<u8> {
    let nonce = aead::Nonce::assume_unique_for_key(nonce);
    let sealed = cipher(key).seal_in_place_append_tag(nonce, aead::Aad::from(data), &mut plain);
    assert!(sealed.is_ok(), "AES-GCM accepts up to 64 GiB");
    plain
}

/// Decrypts the output of [`encrypt`]. Returns `None` if authentication fails.
#[must_use]
pub fn decrypt(key: &[u8; 32], nonce: [u8; 12], data: &[u8], encrypted: &[u8]) -> Option<Vec<u8>> {
    let nonce = aead::Nonce::assume_unique_for_key(nonce);
    let mut bytes = encrypted.to_vec();
    let length = cipher(key).open_in_place(nonce, aead::Aad::from(data), &mut bytes).ok()?.len();
    bytes.truncate(length);
    Some(bytes)
}

fn x25519_key(secret: &[u8; 32]) -> agreement::PrivateKey {
    let Ok(key) = agreement::PrivateKey::from_private_key(&agreement::X25519, secret) else {
        unreachable!("any 32 bytes are a valid X25519 secret");
    };
    key
}

/// Returns the X25519 public key for a secret key.
#[must_use]
pub fn x25519_public(secret: &[u8; 32]) -> [u8; 32] {
    let Ok(public) = x25519_key(secret).compute_public_key() else {
        unreachable!("every X25519 secret has a public key");
    };
    std::array::from_fn(|at| public.as_ref()[at])
}

/// Computes the X25519 shared secret, as HPKE does internally. Returns `None` for a public key of
/// small order.
#[must_use]
pub fn x25519(secret: &[u8; 32], public: &[u8; 32]) -> Option<Vec<u8>> {
    let public = agreement::UnparsedPublicKey::new(&agreement::X25519, public);
    agreement::agree(&x25519_key(secret), public, (), |shared| Ok(shared.to_vec())).ok()
}

/// Encrypts with HPKE in base mode, and returns the encapsulated key followed by the ciphertext.
/// Returns `None` for a public key of small order.
#[must_use]
pub fn hpke_seal(public: &[u8; 32], info: &[u8], plain: &[u8]) -> Option<Vec<u8>> {
    let (encapsulated, encrypted) = SUITE.seal(info, &[], plain, &HpkePublicKey(public.to_vec())).ok()?;
    Some([encapsulated.0, encrypted].concat())
}

/// Decrypts an HPKE message. For the output of [`hpke_seal`], the associated `data` must be empty.
#[must_use]
pub fn hpke_open(secret: &[u8; 32], info: &[u8], data: &[u8], sealed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let (encapsulated, encrypted) = sealed.split_at_checked(32)?;
    let encapsulated = EncapsulatedSecret(encapsulated.to_vec());
    SUITE.open(&encapsulated, info, data, encrypted, &secret.to_vec().into()).ok().map(Zeroizing::new)
}
