//! Remembers which rooms a new recovery code already has, so that interrupted sharing continues
//! where it stopped.

use super::keyring::{Hex, KeyringData};
use outvote_sdk::PublicKey;
use std::collections::BTreeSet;

impl KeyringData {
    /// Records that the recovery code with this key needs the keys of all rooms.
    pub(crate) fn begin_sharing(&mut self, code: PublicKey) {
        self.unshared_code = Hex::of(&code);
        self.rooms_of_unshared_code.clear();
    }

    /// Returns the rooms that `device` already has, or `None` unless it is the unshared code.
    pub(crate) fn rooms_shared_with(&self, device: PublicKey) -> Option<BTreeSet<String>> {
        self.is_unshared_code(device).then(|| self.rooms_of_unshared_code.clone())
    }

    /// Records the rooms that `device` has, unless another code has replaced it meanwhile.
    pub(crate) fn record_shared(&mut self, device: PublicKey, rooms: &BTreeSet<String>) {
        if self.is_unshared_code(device) {
            self.rooms_of_unshared_code.extend(rooms.iter().cloned());
        }
    }

    /// Records that `device` has the keys of all rooms.
    pub(crate) fn end_sharing(&mut self, device: PublicKey) {
        if self.is_unshared_code(device) {
            self.unshared_code = Hex::default();
            self.rooms_of_unshared_code.clear();
        }
    }

    fn is_unshared_code(&self, device: PublicKey) -> bool {
        self.unshared_code.read() == Some(device)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_survives_a_restart_and_never_counts_for_another_code() {
        let first = PublicKey([1; 32]);
        let second = PublicKey([2; 32]);
        let rooms = BTreeSet::from(["attic".to_owned()]);
        let mut data = KeyringData::default();
        data.begin_sharing(first);
        data.record_shared(first, &rooms);
        let mut data: KeyringData = serde_json::from_str(&serde_json::to_string(&data).unwrap()).unwrap();
        assert_eq!(data.rooms_shared_with(first), Some(rooms.clone()));

        data.begin_sharing(second);
        data.record_shared(first, &rooms);
        data.end_sharing(first);
        assert_eq!(data.rooms_shared_with(second), Some(BTreeSet::new()));
        data.end_sharing(second);
        assert_eq!(data, KeyringData::default());
    }
}
