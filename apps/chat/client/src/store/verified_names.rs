//! K13: stores the names that verified rosters bind to users' keys.

use super::keyring::KeyringData;
use super::keyring_handle::Keyring;
use crate::error::Error;
use outvote_chat_core::sealed::VerifiedNames;
use outvote_sdk::PublicKey;

impl KeyringData {
    pub(crate) fn verified_names(&self) -> VerifiedNames {
        let mut names = VerifiedNames::default();
        for (key, name) in &self.names {
            PublicKey::from_hex(key).into_iter().for_each(|person| names.insert(person, name));
        }
        names
    }

    /// Stores the names that contradict none of the stored ones.
    pub(crate) fn store_names<'a>(&mut self, more: impl IntoIterator<Item = (&'a PublicKey, &'a str)>) {
        let mut names = self.verified_names();
        more.into_iter().for_each(|(person, name)| names.insert(*person, name));
        self.names = names.iter().map(|(person, name)| (person.to_hex(), name.into())).collect();
    }
}

impl Keyring {
    /// Returns the names that verified rosters bind to users' keys.
    pub(crate) fn verified_names(&self) -> VerifiedNames {
        self.read(KeyringData::verified_names)
    }

    /// Binds a name to a key at first contact. Every later roster must agree with it.
    pub(crate) fn pin_name(&self, person: &PublicKey, name: &str) -> Result<(), Error> {
        self.cache(|data| data.store_names([(person, name)]))
    }
}
