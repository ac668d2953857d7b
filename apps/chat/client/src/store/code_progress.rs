//! Remembers which rooms a new recovery code already has, so that interrupted sharing continues
//! where it stopped.

use super::keyring::{Hex, KeyringData};
use outvote_chat_core::devices::RecoveryCode;
use outvote_chat_core::sealed::DecryptionKey;
use outvote_sdk::PublicKey;
use std::collections::BTreeSet;

/// The sharing that a new code has interrupted.
pub(crate) struct EarlierSharing {
    unshared_code: Hex,
    replaced_code: Hex,
}

impl KeyringData {
    /// Records that the recovery code with this key needs the keys of all rooms.
    fn begin_sharing(&mut self, code: PublicKey) {
        self.unshared_code = Hex::of(&code);
        self.rooms_of_unshared_code.clear();
    }

    /// Records that the code `new` needs the keys of all rooms, which must come from `old` first
    /// if this is a recovery.
    pub(crate) fn begin_replacing(&mut self, old: Option<&RecoveryCode>, new: PublicKey) -> EarlierSharing {
        let earlier = EarlierSharing {
            unshared_code: self.unshared_code.clone(),
            replaced_code: self.replaced_code.clone(),
        };
        self.begin_sharing(new);
        if let Some(old) = old {
            self.replaced_code = Hex::of(&(old.keys().public_key(), *old.decryption_key().secret()));
        }
        earlier
    }

    /// Records that the code `new` was rejected. The old code stays valid, so its secret must not
    /// stay on this device, and an earlier code may still need the room keys.
    pub(crate) fn cancel_replacing(&mut self, new: PublicKey, earlier: EarlierSharing) {
        if self.is_unshared_code(new) {
            self.unshared_code = earlier.unshared_code;
            self.replaced_code = earlier.replaced_code;
        }
    }

    /// Returns the key and the secret of a replaced code whose room keys this device may lack.
    pub(crate) fn replaced_code(&self) -> Option<(PublicKey, DecryptionKey)> {
        let (code, secret) = self.replaced_code.read::<(PublicKey, [u8; 32])>()?;
        Some((code, DecryptionKey::from_secret(secret)))
    }

    /// Records that this device has all room keys of the code with this key.
    pub(crate) fn end_fetching(&mut self, code: PublicKey) {
        if self.replaced_code().is_some_and(|(replaced, _)| replaced == code) {
            self.replaced_code = Hex::default();
        }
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
            self.replaced_code = Hex::default();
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

    #[test]
    fn a_rejected_code_leaves_no_secret_and_ends_no_earlier_sharing() {
        let rejected = PublicKey([2; 32]);
        let mut interrupted = KeyringData::default();
        interrupted.begin_replacing(Some(&RecoveryCode::generate()), PublicKey([1; 32]));
        for before in [KeyringData::default(), interrupted] {
            let mut data = before.clone();
            let earlier = data.begin_replacing(Some(&RecoveryCode::generate()), rejected);
            data.cancel_replacing(rejected, earlier);
            assert_eq!(data, before);
        }
    }

    #[test]
    fn a_replaced_code_is_kept_until_its_keys_are_fetched_or_the_newest_code_has_them() {
        let old = RecoveryCode::generate();
        let first = PublicKey([1; 32]);
        let second = PublicKey([2; 32]);
        let mut data = KeyringData::default();
        data.begin_replacing(Some(&old), first);
        data.begin_sharing(second);
        data.end_sharing(first);
        data.end_fetching(first);
        let (code, secret) = data.replaced_code().unwrap();
        assert_eq!(secret.secret(), old.decryption_key().secret());

        let mut fetched = data.clone();
        fetched.end_fetching(code);
        assert!(fetched.replaced_code().is_none());
        data.end_sharing(second);
        assert_eq!(data, KeyringData::default());
    }
}
