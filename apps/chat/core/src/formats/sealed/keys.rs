//! Room keys and their distribution. A device receives a key either wrapped in a rotation, or
//! shared later by another member.

use super::primitives::{derive, hpke_open, hpke_seal, random, x25519_public};
use outvote_sdk::Digest;
use std::fmt;
use zeroize::Zeroizing;

/// The size in bytes of a room key that is wrapped for one device.
pub const WRAPPED_BYTES: usize = 80;
/// The maximum number of room keys that fit into one `ShareKeys` operation.
pub const MAX_SHARED_KEYS: usize = 1500;
const SHARED_INFO: &[u8] = b"outvote shared keys";

/// A device's secret X25519 key, with which it decrypts room keys.
#[derive(Clone)]
pub struct DecryptionKey(Zeroizing<[u8; 32]>);

/// The room key of one rotation. It is never used for encryption directly, but only to derive a
/// separate key for each message.
#[derive(Clone, PartialEq, Eq)]
pub struct RoomKey(Zeroizing<[u8; 32]>);

impl DecryptionKey {
    /// Generates a random key.
    #[must_use]
    pub fn generate() -> Self {
        Self::from_secret(random())
    }

    /// Creates a key from its secret bytes. Any 32 bytes are valid.
    #[must_use]
    pub fn from_secret(secret: [u8; 32]) -> Self {
        Self(Zeroizing::new(secret))
    }

    /// Returns the secret bytes, for storage on the device.
    #[must_use]
    pub fn secret(&self) -> &[u8; 32] {
        &self.0
    }

    /// Returns the public key, with which other devices encrypt for this one.
    #[must_use]
    pub fn encryption_key(&self) -> [u8; 32] {
        x25519_public(&self.0)
    }

    /// Decrypts the room key that a rotation wrapped for this device. K9: the caller must compare
    /// it with the rotation's commitment, because the author could have sent different keys to
    /// different members.
    #[must_use]
    pub fn unwrap_key(&self, rotation: &Digest, wrapped: &[u8]) -> Option<RoomKey> {
        let bytes = hpke_open(&self.0, &wrapping_info(rotation), &[], wrapped)?;
        Some(RoomKey::from_secret(bytes.as_slice().try_into().ok()?))
    }

    /// Decrypts the room keys that a member shared with this device, each with its rotation number.
    /// The caller must compare them with their commitments (K9).
    #[must_use]
    pub fn open_shared(&self, shared: &[u8]) -> Option<Vec<(u64, RoomKey)>> {
        let bytes = hpke_open(&self.0, SHARED_INFO, &[], shared)?;
        let keys: Vec<(u64, [u8; 32])> = borsh::from_slice(&bytes).ok()?;
        Some(keys.into_iter().map(|(number, key)| (number, RoomKey::from_secret(key))).collect())
    }
}

impl RoomKey {
    /// Generates a random room key.
    #[must_use]
    pub fn generate() -> Self {
        Self::from_secret(random())
    }

    /// Creates a room key from its secret bytes. Any 32 bytes are valid.
    #[must_use]
    pub fn from_secret(secret: [u8; 32]) -> Self {
        Self(Zeroizing::new(secret))
    }

    /// Returns the secret bytes, for storage on the device.
    #[must_use]
    pub fn secret(&self) -> &[u8; 32] {
        &self.0
    }

    /// Returns the hash of the key that its rotation publishes, so that all members can verify that
    /// they have the same key.
    #[must_use]
    pub fn commitment(&self) -> Digest {
        Digest(derive(self.secret(), b"outvote commitment"))
    }

    /// Encrypts the room key for one device. K6: if the device's encryption key is invalid, returns
    /// random bytes, so that one broken key cannot block the room.
    #[must_use]
    pub fn wrap(&self, rotation: &Digest, encryption_key: &[u8; 32]) -> [u8; WRAPPED_BYTES] {
        let wrapped = hpke_seal(encryption_key, &wrapping_info(rotation), self.secret());
        wrapped.and_then(|bytes| bytes.try_into().ok()).unwrap_or_else(random)
    }
}

/// Encrypts room keys and their rotation numbers for one device. Returns `None` if the device's
/// encryption key is invalid, or if there are more than [`MAX_SHARED_KEYS`] keys.
#[must_use]
pub fn share(keys: &[(u64, RoomKey)], encryption_key: &[u8; 32]) -> Option<Vec<u8>> {
    let keys: Vec<_> = keys.iter().map(|(number, key)| (*number, key.secret())).collect();
    let plain = Zeroizing::new(borsh::to_vec(&keys).ok().filter(|_| keys.len() <= MAX_SHARED_KEYS)?);
    hpke_seal(encryption_key, SHARED_INFO, &plain)
}

fn wrapping_info(rotation: &Digest) -> Vec<u8> {
    [b"outvote room key".as_slice(), &rotation.0].concat()
}

impl fmt::Debug for DecryptionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "DecryptionKey({:?})", Digest(self.encryption_key()))
    }
}

impl fmt::Debug for RoomKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RoomKey({:?})", self.commitment())
    }
}
