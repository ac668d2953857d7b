//! The newest address record of each replica, and their file.

use crate::error::OverlayError;
use crate::record::{RECORDS_MAX, Record, Routes};
use iroh::SecretKey;
use outvote_types::PublicKey;
use outvote_util::fs::{atomic_file, text_file};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;

const FILE_BYTES_MAX: u64 = 256 << 10;
/// iroh remembers every relay, so a replica's offers are ignored once it has made this many.
const RELAY_CHANGES_MAX: u32 = 16;

/// Verified address records, by link key. Anybody may pass a record on, because only its replica
/// can sign one, and an older record never replaces a newer one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AddressRecords {
    /// Each record, and how often its relay has changed.
    entries: BTreeMap<PublicKey, (Record, u32)>,
}

impl AddressRecords {
    /// Reads the file. A missing file and invalid lines are skipped.
    #[must_use]
    pub fn load(path: &Path) -> Self {
        let mut records = Self::default();
        records.add(&text_file::read(path, FILE_BYTES_MAX).unwrap_or_default());
        records
    }

    /// Adds the valid and newer records among these lines. Returns true if there was one.
    pub fn add(&mut self, text: &str) -> bool {
        Record::parse_all(text).fold(false, |is_changed, record| self.insert(record) | is_changed)
    }

    pub(crate) fn insert(&mut self, record: Record) -> bool {
        let held = self.entries.get(&record.key);
        // The text breaks ties, so that all endpoints keep the same record.
        let is_newer = held.map_or(self.entries.len() < RECORDS_MAX, |(held, _)| {
            (record.version, &record.text) > (held.version, &held.text)
        });
        if !is_newer || !record.is_signed() {
            return false;
        }
        let changes = held.map_or(0, |(held, changes)| {
            changes.saturating_add((held.routes.relay != record.routes.relay).into())
        });
        self.entries.insert(record.key, (record, changes));
        true
    }

    /// Signs a record unless the newest one says the same. Peers send a replica its own newest
    /// record, so the version rises even after a lost disk or with a wrong clock.
    pub(crate) fn sign(&mut self, secret: &SecretKey, routes: Routes, now_seconds: u64) {
        let held = self.entries.get(&PublicKey(*secret.public().as_bytes())).map(|(held, _)| held);
        if held.is_none_or(|held| held.routes != routes) {
            let version = held.map_or(0, |held| held.version.saturating_add(1)).max(now_seconds);
            self.insert(Record::sign(secret, version, routes));
        }
    }

    /// Forgets the records of all other keys.
    pub fn retain(&mut self, keys: &[PublicKey]) {
        self.entries.retain(|key, _| keys.contains(key));
    }

    /// Writes the records of `keys` to the file, and keeps any newer ones that it has for them.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn merge_into(&self, path: &Path, keys: &[PublicKey]) -> Result<(), OverlayError> {
        let saved = Self::load(path);
        let mut merged = saved.clone();
        merged.retain(keys);
        merged.add(&self.to_text());
        merged.retain(keys);
        if merged == saved {
            return Ok(());
        }
        // The owner must still be able to read the file after root has run a command.
        atomic_file::replace(path, merged.to_text().as_bytes(), 0o644)
            .map_err(|source| OverlayError::Peers { path: path.into(), source })
    }

    /// Returns the records, one per line.
    #[must_use]
    pub fn to_text(&self) -> String {
        self.entries.values().flat_map(|(record, _)| [record.text.as_str(), "\n"]).collect()
    }

    /// Returns the UDP addresses that a replica has signed, or `None` if it has no record.
    #[must_use]
    pub fn addresses_of(&self, key: &PublicKey) -> Option<&[SocketAddr]> {
        Some(&self.entries.get(key)?.0.routes.addresses)
    }

    /// Returns the URL of the relay that a replica serves.
    #[must_use]
    pub fn relay_of(&self, key: &PublicKey) -> Option<&str> {
        self.entries.get(key).filter(|(_, changes)| *changes < RELAY_CHANGES_MAX)?.0.routes.relay.as_deref()
    }
}

#[cfg(test)]
mod tests;
