//! Stores the keys of imported nicks in one file with mode 0600. The file is written completely
//! before any key in it is used.

use crate::error::CommandError;
use outvote::{KeyPair, PublicKey};
use outvote_chat_client::internal::IMPORT_FOLDER;
use outvote_operator::unstable::commands::HomeDir;
use outvote_sdk::unstable::directory::{Identities, files};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::UNIX_EPOCH;

/// One entry of the key file. It does not implement `Debug`, because it contains the secret key.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct NickKey {
    secret: String,
    public: String,
    registered: bool,
}

/// The signing keys that imports have created, by nick.
pub(super) struct NickKeys {
    path: PathBuf,
    entries: BTreeMap<String, NickKey>,
    pairs: BTreeMap<String, Arc<KeyPair>>,
}

impl NickKeys {
    /// Reads the key file. A missing file means no keys. Like any key file, it is rejected if other
    /// users can read it.
    pub(super) fn load(path: &Path) -> Result<Self, CommandError> {
        let mut keys = Self { path: path.into(), entries: BTreeMap::new(), pairs: BTreeMap::new() };
        let Some(text) = files::read_secret(path)? else { return Ok(keys) };
        let damaged = |reason: String| {
            CommandError::usage(format!(
                "{} is not a valid file of imported users' keys: {reason}. Restore it from a backup. \
                 Without this file, later imports cannot post under the same names",
                path.display()
            ))
        };
        keys.entries = serde_json::from_str(&text).map_err(|error| damaged(error.to_string()))?;
        for (nick, entry) in &keys.entries {
            let pair = pair_of(entry).ok_or_else(|| damaged(format!("the key of `{nick}` is damaged")))?;
            keys.pairs.insert(nick.clone(), Arc::new(pair));
        }
        Ok(keys)
    }

    /// Generates and saves a key for each name that has none.
    pub(super) fn make<'n>(&mut self, names: impl Iterator<Item = &'n String>) -> Result<(), CommandError> {
        let mut is_new = false;
        for nick in names {
            if self.pairs.contains_key(nick) {
                continue;
            }
            let pair = KeyPair::generate().map_err(|error| {
                CommandError::failed(format!(
                    "the operating system's random number generator \
                    failed: {error}"
                ))
            })?;
            let secret = hex::encode(&pair.seed()[..]);
            let entry = NickKey { secret, public: pair.public_key().to_hex(), registered: false };
            self.entries.insert(nick.clone(), entry);
            self.pairs.insert(nick.clone(), Arc::new(pair));
            is_new = true;
        }
        if is_new { self.save() } else { Ok(()) }
    }

    /// Records that these nicks are registered, for later imports.
    pub(super) fn mark_registered(&mut self, nicks: &[String]) -> Result<(), CommandError> {
        let mut changed = false;
        for nick in nicks {
            if let Some(entry) = self.entries.get_mut(nick) {
                changed |= !entry.registered;
                entry.registered = true;
            }
        }
        if changed { self.save() } else { Ok(()) }
    }

    /// Returns the public key that an import created for this name, if any.
    pub(super) fn public_key(&self, name: &str) -> Option<PublicKey> {
        self.pairs.get(name).map(|pair| pair.public_key())
    }

    /// Returns all keys that imports created. Each comes with the time at which a person adopted
    /// it, in microseconds since the Unix epoch, or `u64::MAX` if nobody has.
    pub(super) fn used_by_imports(&self, identities: &Identities) -> BTreeMap<PublicKey, u64> {
        let adopted_us = |name: &String| {
            let modified = identities.path(name).metadata().and_then(|file| file.modified()).ok()?;
            u64::try_from(modified.duration_since(UNIX_EPOCH).ok()?.as_micros()).ok()
        };
        let keys = self.pairs.iter();
        keys.map(|(name, pair)| (pair.public_key(), adopted_us(name).unwrap_or(u64::MAX))).collect()
    }

    /// Returns the key pair of each nick.
    pub(super) fn signers(&self) -> BTreeMap<String, Arc<KeyPair>> {
        self.pairs.clone()
    }

    fn save(&self) -> Result<(), CommandError> {
        let text = serde_json::to_string_pretty(&self.entries).map_err(CommandError::failed)?;
        if text.len() as u64 > files::SECRETS_BYTES_MAX {
            // A larger file could be written, but `load` would reject it.
            return Err(CommandError::usage(format!(
                "{} imported users are too many for the key file {}. Import fewer logs from this directory",
                self.entries.len(),
                self.path.display()
            )));
        }
        Ok(files::replace(&self.path, text.as_bytes())?)
    }
}

/// Turns the key that an import created for this name into a normal identity, unless one exists.
/// Users who import their log before registering thus keep their name. Returns true if a key was
/// adopted.
pub(crate) fn adopt(folder: &HomeDir, name: &str) -> Result<bool, CommandError> {
    let identities = folder.dir().identities();
    if identities.path(name).exists() {
        return Ok(false);
    }
    let keys = NickKeys::load(&file(folder))?;
    let Some(pair) = keys.pairs.get(name) else { return Ok(false) };
    Ok(identities.save(name, pair)?)
}

/// Returns the path of the key file.
pub(super) fn file(folder: &HomeDir) -> PathBuf {
    folder.dir().application_path(IMPORT_FOLDER).join("nicks.json")
}

/// Decodes a key pair. Returns `None` unless the stored public key matches the secret.
fn pair_of(entry: &NickKey) -> Option<KeyPair> {
    let mut seed = [0; 32];
    hex::decode_to_slice(&entry.secret, &mut seed).ok()?;
    let pair = KeyPair::from_seed(seed);
    (Some(pair.public_key()) == PublicKey::from_hex(&entry.public)).then_some(pair)
}
