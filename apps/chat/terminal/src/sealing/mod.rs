//! Sealed rooms. Commands see none of it: all that they read passes `open`, and all that they send
//! passes `send`.
//!
//! `keyring` is what this device keeps, `lists` and `look` check what replicas say of devices and
//! rosters, `write` seals, `unsent` is what waits for that, and `names` is what people type for a
//! room whose name in the log is random. `tend` does what nobody asks for: this device's encryption
//! key, and `share`, the room keys that others lack. `notebook` keeps one's own devices alike,
//! and `guest` comes in by a link.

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

/// The first rules that know sealed rooms.
const SEALING_RULES: u16 = 5;

/// This terminal under one name.
pub(crate) struct Device {
    reader: Reader,
    keys: Arc<KeyPair>,
    keyring: Arc<Keyring>,
}

impl Device {
    /// None for a reader without a name.
    pub(crate) fn of(reader: &Reader) -> Option<Self> {
        Some(Self { keys: reader.keys.clone()?, keyring: reader.keyring.clone()?, reader: reader.clone() })
    }

    /// The speaker's, who must have a name.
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

    /// Whether the chat knows sealed rooms. Once it did, no replica's word changes that.
    pub(crate) async fn can_seal(&self) -> Result<bool, Failure> {
        let was_awake = self.keyring.read(|kept| kept.secrets.iter().any(|secret| secret.is_set));
        Ok(was_awake || self.reader.rules().await? >= SEALING_RULES)
    }
}
