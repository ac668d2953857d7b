//! Room keys, and how they reach a device: wrapped in a rotation, or shared by a member later.

use super::primitives::{derive, hpke_open, hpke_seal, random, x25519_public};
use outvote_types::Digest;
use std::fmt;
use zeroize::Zeroizing;

/// Bytes of a room key that is wrapped for one device.
pub const WRAPPED_BYTES: usize = 80;
/// Room keys that are shared at once at most: so many fit into one operation.
pub const MAX_SHARED_KEYS: usize = 1500;
const SHARED_INFO: &[u8] = b"outvote shared keys";

/// The secret half of a device's encryption key (X25519).
#[derive(Clone)]
pub struct DecryptionKey(Zeroizing<[u8; 32]>);

/// The key of one rotation of a room. It encrypts nothing itself: each message has its own.
#[derive(Clone, PartialEq, Eq)]
pub struct RoomKey(Zeroizing<[u8; 32]>);

impl DecryptionKey {
    /// A new one.
    #[must_use]
    pub fn generate() -> Self {
        Self::from_secret(random())
    }

    /// Every 32 bytes are one.
    #[must_use]
    pub fn from_secret(secret: [u8; 32]) -> Self {
        Self(Zeroizing::new(secret))
    }

    /// What a device stores.
    #[must_use]
    pub fn secret(&self) -> &[u8; 32] {
        &self.0
    }

    /// The public half, for which others encrypt.
    #[must_use]
    pub fn encryption_key(&self) -> [u8; 32] {
        x25519_public(&self.0)
    }

    /// The room key that was wrapped for this one in that rotation. K9: it may be another one than
    /// the others got, until it is compared with the commitment.
    #[must_use]
    pub fn unwrap_key(&self, rotation: &Digest, wrapped: &[u8]) -> Option<RoomKey> {
        let bytes = hpke_open(&self.0, &wrapping_info(rotation), &[], wrapped)?;
        Some(RoomKey::from_secret(bytes.as_slice().try_into().ok()?))
    }

    /// The room keys that were shared with this one, by their rotations' numbers. K9 holds for
    /// them too.
    #[must_use]
    pub fn open_shared(&self, shared: &[u8]) -> Option<Vec<(u64, RoomKey)>> {
        let bytes = hpke_open(&self.0, SHARED_INFO, &[], shared)?;
        let keys: Vec<(u64, [u8; 32])> = borsh::from_slice(&bytes).ok()?;
        Some(keys.into_iter().map(|(number, key)| (number, RoomKey::from_secret(key))).collect())
    }
}

impl RoomKey {
    /// A new one.
    #[must_use]
    pub fn generate() -> Self {
        Self::from_secret(random())
    }

    /// Every 32 bytes are one.
    #[must_use]
    pub fn from_secret(secret: [u8; 32]) -> Self {
        Self(Zeroizing::new(secret))
    }

    /// What a device stores.
    #[must_use]
    pub fn secret(&self) -> &[u8; 32] {
        &self.0
    }

    /// What the rotation says of it, so that all members have the same.
    #[must_use]
    pub fn commitment(&self) -> Digest {
        Digest(derive(self.secret(), b"outvote commitment"))
    }

    /// The key for one device alone. K6: an encryption key that is none gets random bytes, and
    /// stops no room.
    #[must_use]
    pub fn wrap(&self, rotation: &Digest, encryption_key: &[u8; 32]) -> [u8; WRAPPED_BYTES] {
        let wrapped = hpke_seal(encryption_key, &wrapping_info(rotation), self.secret());
        wrapped.and_then(|bytes| bytes.try_into().ok()).unwrap_or_else(random)
    }
}

/// Room keys with their rotations' numbers, for one device alone. `None` if its encryption key is
/// none, or if they are more than [`MAX_SHARED_KEYS`].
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
