//! End-to-end encryption of rooms, which the code calls sealing. It is transparent to commands:
//! everything they read passes through `open`, and everything they send through `send`.
//!
//! `keyring` stores this device's keys. `lists` and `look` verify the device lists and rosters that
//! replicas report. `write` encrypts, `unsent` queues operations until then, and `names` maps typed
//! names to random room IDs. `tend` does background maintenance: it renews this device's encryption
//! key, and uses `share` to send room keys to devices that lack them. `notebook` synchronises the
//! user's devices, and `guest` joins through a link.

mod admit;
mod freshness;
mod guest;
mod keyring;
mod lists;
mod look;
mod names;
mod notebook;
mod open;
mod people;
mod send;
mod share;
mod tend;
mod unsent;
mod write;

pub(crate) use freshness::FRESH;
pub(crate) use keyring::Keyring;
pub(crate) use names::Names;
pub(crate) use notebook::learn_news;
pub(crate) use open::{Met, NOTHING};
pub(crate) use send::{Sent, is_told_otherwise, note_refused, push, send, stand_in};
pub(crate) use tend::{after_command, keep_tending};

use crate::reader::Reader;
use crate::speaker::{Speaker, nobody};
use outvote::KeyPair;
use outvote_command::failure::Failure;
use outvote_types::PublicKey;
use std::sync::Arc;

/// The first rules version that supports encrypted rooms.
const SEALING_RULES: u16 = 5;

/// This client as one of a user's devices, with its signing key and keyring.
pub(crate) struct Device {
    reader: Reader,
    keys: Arc<KeyPair>,
    keyring: Arc<Keyring>,
}

impl Device {
    /// Returns the reader's device, or `None` if the reader has no user.
    pub(crate) fn of(reader: &Reader) -> Option<Self> {
        Some(Self { keys: reader.keys.clone()?, keyring: reader.keyring.clone()?, reader: reader.clone() })
    }

    /// Returns the current user's device. Fails if there is no user.
    pub(crate) async fn speaking(speaker: &Speaker) -> Result<Self, Failure> {
        speaker.sender()?;
        Self::of(&speaker.reader().await?).ok_or_else(nobody)
    }

    fn key(&self) -> PublicKey {
        self.keys.public_key()
    }

    pub(crate) fn keyring(&self) -> &Keyring {
        &self.keyring
    }

    pub(crate) async fn person(&self) -> Result<PublicKey, Failure> {
        Ok(self.reader.person().await?.unwrap_or(self.key()))
    }

    /// Returns true if the chat supports encrypted rooms. Once this device has seen that it does,
    /// replicas cannot downgrade it by claiming otherwise.
    pub(crate) async fn can_seal(&self) -> Result<bool, Failure> {
        let was_awake = self.keyring.read(|kept| kept.secrets.iter().any(|secret| secret.is_set));
        Ok(was_awake || self.reader.rules().await? >= SEALING_RULES)
    }
}
