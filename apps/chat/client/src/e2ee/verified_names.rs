//! K13: people's names come from verified rosters first, and from the replicas only after that.

use super::Device;
use super::keyring::{Kept, Keyring};
use crate::reader::Reader;
use crate::speaker::Speaker;
use outvote_chat::sealed::VerifiedNames;
use outvote_chat::view::People;
use outvote_chat::{ChatAnswer, ChatQuestion, EntryView, composed};
use outvote_command::failure::Failure;
use outvote_command::identities::Identities;
use outvote_types::PublicKey;
use std::sync::PoisonError;

const FALSE_NAMES: &str = "warning: the replicas lie about names: they contradict the member list of an encrypted room. The \
                           verified names are shown instead. Tell the people who run the replicas";

impl Kept {
    pub(super) fn verified_names(&self) -> VerifiedNames {
        let mut names = VerifiedNames::default();
        for (key, name) in &self.names {
            PublicKey::from_hex(key).into_iter().for_each(|person| names.insert(person, name));
        }
        names
    }

    /// Stores the names that contradict none of the stored ones.
    pub(super) fn keep_names<'a>(&mut self, more: impl IntoIterator<Item = (&'a PublicKey, &'a str)>) {
        let mut names = self.verified_names();
        more.into_iter().for_each(|(person, name)| names.insert(*person, name));
        self.names = names.iter().map(|(person, name)| (person.to_hex(), name.into())).collect();
    }
}

impl Keyring {
    pub(crate) fn verified_names(&self) -> VerifiedNames {
        self.read(Kept::verified_names)
    }

    /// Binds a name to a key at first contact. Every later roster must agree with it.
    pub(crate) fn pin_name(&self, person: &PublicKey, name: &str) -> Result<(), Failure> {
        self.cache(|kept| kept.keep_names([(person, name)]))
    }
}

impl Reader {
    pub(crate) fn verified_names(&self) -> VerifiedNames {
        self.keyring.as_ref().map(|keyring| keyring.verified_names()).unwrap_or_default()
    }

    /// Returns everybody with a verified name, so that a look-alike of any of them gets a tag.
    pub(crate) fn known_people(&self) -> People {
        let mut people = People::default();
        self.verified_names().iter().for_each(|(person, name)| people.note(*person, name));
        people
    }

    /// Replaces the names in a response that contradict verified ones, and warns about them.
    pub(crate) fn with_verified_names(&self, mut answer: ChatAnswer) -> ChatAnswer {
        if let Some(device) = Device::of(self)
            && device.keyring.verified_names().correct_answer(&mut answer)
        {
            device.tell_once("names", FALSE_NAMES);
        }
        answer
    }
}

impl Device {
    /// Replaces false names in entries. After a false name this process stops writing to the room,
    /// if the room is encrypted.
    pub(super) fn correct_names(&self, room: &str, entries: &mut [EntryView]) {
        let (names, mut is_false) = (self.keyring.verified_names(), false);
        for entry in entries {
            is_false |= names.correct_entry(entry);
        }
        if is_false {
            self.reader.met.lock().unwrap_or_else(PoisonError::into_inner).misnamed.insert(room.into());
            self.tell_once("names", FALSE_NAMES);
        }
    }

    /// Returns true if this process has seen a false name in the room.
    pub(super) fn is_misnamed(&self, room: &str) -> bool {
        self.reader.met.lock().unwrap_or_else(PoisonError::into_inner).misnamed.contains(room)
    }

    /// Pins the user's own name, so that no roster can give it to somebody else. The replicas must
    /// confirm it once, because the key file may have been renamed.
    pub(super) async fn pin_own_name(&self, speaker: &Speaker) -> Result<(), Failure> {
        let key = self.person().await?;
        if self.keyring.verified_names().name_of(&key).is_some() {
            return Ok(());
        }
        let own = Identities::of(&speaker.folder).load(speaker.name.as_deref())?.name;
        match self.reader.ask(&ChatQuestion::Identity { key }).await?.0 {
            ChatAnswer::Identity { identity } if composed(&identity.name) == composed(&own) => {
                self.keyring.pin_name(&key, &identity.name)
            }
            _ => Ok(()),
        }
    }
}
