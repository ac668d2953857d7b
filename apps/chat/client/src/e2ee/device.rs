//! The handle through which a device encrypts and decrypts.

use crate::error::Error;
use crate::session::{ChatSession, Reader, no_identity};
use crate::store::Keyring;
use outvote_sdk::{KeyPair, PublicKey};
use std::sync::Arc;

/// This client as one of a user's devices, with its signing key and keyring.
pub struct Device {
    pub(crate) reader: Reader,
    pub(crate) keys: Arc<KeyPair>,
    pub(crate) keyring: Arc<Keyring>,
}

impl Device {
    /// Returns the reader's device, or `None` if the reader has no user.
    pub fn of(reader: &Reader) -> Option<Self> {
        Some(Self { keys: reader.keys.clone()?, keyring: reader.keyring.clone()?, reader: reader.clone() })
    }

    /// Returns the current user's device. Fails if there is no user.
    pub async fn for_session(session: &ChatSession) -> Result<Self, Error> {
        session.sender()?;
        Self::of(&session.reader().await?).ok_or_else(no_identity)
    }

    pub(crate) fn key(&self) -> PublicKey {
        self.keys.public_key()
    }

    /// Returns the device's keyring.
    pub fn keyring(&self) -> &Keyring {
        &self.keyring
    }

    /// Returns the key that identifies the device's user.
    pub async fn person(&self) -> Result<PublicKey, Error> {
        Ok(self.reader.person().await?.unwrap_or(self.key()))
    }
}
