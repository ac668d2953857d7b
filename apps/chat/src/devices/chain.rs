//! What a client knows of a person's keys, by signatures alone.

use super::{
    DeviceList, DeviceRefusal, Known, Listed, Lists, ListsAfter, PersonDevices, SignedList, Step, Verdict,
};
use crate::operation::ChatOperation;
use crate::planted;
use crate::signed_operation::SignedOperation;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{BoundedVec, Digest, PublicKey, WallTime};

/// Why lists are not believed. All but [`Broken::Older`] take more than `f` replicas that lie.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Broken {
    /// The answer is about somebody else.
    #[error("the machines show the devices of somebody else")]
    OtherPerson,
    /// A list or an encryption key is older than one that was seen. Replicas may lag: ask again.
    #[error("the machines show older devices than they did before")]
    Older,
    /// The list of this number is not signed as it says, or for another chat.
    #[error("the machines show a list of devices (number {0}) that nobody signed")]
    Unsigned(u32),
    /// The list of this number may not follow those before it.
    #[error("the machines show a list of devices (number {0}) that they had to refuse")]
    Refused(u32),
    /// An encryption key is not signed by a device of this person.
    #[error("the machines show an encryption key that its device did not set")]
    FalseKey,
}

/// A list that a recovery code signed.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CodeUse {
    /// Its number.
    pub list: u32,
    /// When, by the replicas' word.
    pub time: WallTime,
    /// The code.
    pub code: PublicKey,
    /// The keys that the list before it did not have.
    pub brought: Vec<PublicKey>,
}

/// All lists of one person, checked in their order as replicas do (K2), with the encryption keys
/// that these or the devices themselves vouch for (K6).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Chain {
    person: PublicKey,
    lists: Lists,
    /// The id and the keys of each list, from 0.
    history: Vec<(Digest, Vec<PublicKey>)>,
    code_uses: Vec<CodeUse>,
}

impl Chain {
    /// What is known of anybody: their first key is their one device.
    #[must_use]
    pub fn new(person: PublicKey) -> Self {
        let lists = Lists::first(person);
        Self { person, history: vec![(lists.head.id, vec![person])], lists, code_uses: Vec::new() }
    }

    /// What to ask for to go on.
    #[must_use]
    pub const fn wanted(&self) -> ListsAfter {
        ListsAfter { person: self.person, after: self.number() }
    }

    /// Goes on with an answer, all or nothing. If [`Chain::number`] is below the answer's then,
    /// there is more to ask for. `clusters` are this one and those from which it went on: a key may
    /// have signed lists in another chat.
    ///
    /// # Errors
    /// When something in it is not vouched for.
    pub fn extend(&mut self, told: &PersonDevices, clusters: &[Digest]) -> Result<(), Broken> {
        if told.person != self.person {
            return Err(Broken::OtherPerson);
        }
        let mut next = self.clone();
        told.lists.iter().try_for_each(|list| next.take_list(list, clusters))?;
        if told.number < next.number() {
            return Err(Broken::Older);
        }
        told.encryption_keys.iter().try_for_each(|signed| next.take_encryption_key(signed, clusters))?;
        *self = next;
        Ok(())
    }

    fn take_list(&mut self, told: &SignedList, clusters: &[Digest]) -> Result<(), Broken> {
        let unsigned = Broken::Unsigned(self.number().saturating_add(1));
        let Some(ChatOperation::SetDevices { list }) = said(&told.signed, clusters) else {
            return Err(unsigned);
        };
        let is_same = |second: &SignedOperation| {
            second.payload == told.signed.payload && said(second, clusters).is_some()
        };
        if !told.second.iter().all(is_same) {
            return Err(unsigned);
        }
        let (signer, second) = (told.signed.author, told.second.as_ref().map(|second| second.author));
        let refused = Broken::Refused(list.number);
        if let Some((id, _)) = self.history.get(list.number as usize) {
            return if *id == list.id(&signer, second.as_ref()) { Ok(()) } else { Err(refused) };
        }
        let before = self.lists.head.listed.clone();
        if self.lists.take(Step { list: &list, signer, second, time: told.time }) != Ok(Verdict::Stands) {
            return Err(refused);
        }
        let head = &self.lists.head;
        if self.key(&signer).is_some_and(|known| known.is_code) {
            let brought = head.listed.iter().filter(|key| !before.contains(key)).copied().collect();
            self.code_uses.push(CodeUse { list: head.number, time: head.time, code: signer, brought });
        }
        self.history.push((head.id, head.listed.clone()));
        Ok(())
    }

    fn take_encryption_key(&mut self, signed: &SignedOperation, clusters: &[Digest]) -> Result<(), Broken> {
        let device = self.lists.keys.get_mut(&signed.author).filter(|known| !known.is_code);
        let (Some(ChatOperation::SetEncryptionKey { key, version }), Some(device)) =
            (said(signed, clusters), device)
        else {
            return Err(Broken::FalseKey);
        };
        if version < device.version {
            return Err(Broken::Older);
        }
        if version == device.version && key != device.encryption_key {
            return Err(Broken::FalseKey);
        }
        (device.encryption_key, device.version) = (key, version);
        Ok(())
    }

    /// Whose lists they are.
    #[must_use]
    pub const fn person(&self) -> PublicKey {
        self.person
    }

    /// The number of the newest list.
    #[must_use]
    pub const fn number(&self) -> u32 {
        self.lists.head.number
    }

    /// The devices and codes of the list with this number, by rising key.
    #[must_use]
    pub fn keys_at(&self, number: u32) -> Option<&[PublicKey]> {
        self.history.get(number as usize).map(|(_, keys)| &keys[..])
    }

    /// Whether any list had this key: what it signed is this person's.
    #[must_use]
    pub fn ever_had(&self, key: &PublicKey) -> bool {
        self.lists.keys.contains_key(key)
    }

    /// What is known of a key that any list had.
    #[must_use]
    pub fn key(&self, key: &PublicKey) -> Option<&Known> {
        self.lists.keys.get(key)
    }

    /// All keys that any list had, by rising key.
    pub fn keys(&self) -> impl Iterator<Item = (&PublicKey, &Known)> {
        self.lists.keys.iter()
    }

    /// The devices and codes of the newest list, by rising key.
    pub fn listed(&self) -> impl Iterator<Item = (&PublicKey, &Known)> {
        self.keys().filter(|(_, known)| known.struck.is_none())
    }

    /// Each use of a recovery code, also where a later list hides it.
    #[must_use]
    pub fn code_uses(&self) -> &[CodeUse] {
        &self.code_uses
    }

    /// Whether a key can still take part in a vote that wins.
    #[must_use]
    pub fn has_vote(&self, key: &PublicKey, now: WallTime) -> bool {
        self.lists.has_vote(key, now)
    }

    /// The listed keys that this one let in, or that those let in, and so on.
    #[must_use]
    pub fn let_in_by(&self, key: &PublicKey) -> Vec<PublicKey> {
        // Who brought a key is older than it, so this ends at the first key.
        let bringer = |known: &&Known| self.key(&known.brought_by).filter(|_| known.age > 0);
        let is_by_it = |known| {
            std::iter::successors(Some(known), bringer).any(|one| one.age > 0 && one.brought_by == *key)
        };
        self.listed().filter(|(_, known)| is_by_it(known)).map(|(key, _)| *key).collect()
    }

    /// The next list: those of the keys that lists had for which `stays` holds, and these devices
    /// and codes. A key that is known may be among them, to get its first label.
    ///
    /// # Errors
    /// When that makes no device, or too many devices or codes.
    pub fn next(
        &self,
        stays: impl Fn(&PublicKey, &Known) -> bool,
        devices: Vec<Listed>,
        codes: Vec<Listed>,
    ) -> Result<DeviceList, DeviceRefusal> {
        let with = |mut keys: Vec<Listed>, is_code: bool| {
            let old = self.keys().filter(|(key, known)| known.is_code == is_code && stays(key, known));
            keys.extend(old.map(|(key, _)| Listed::again(*key)));
            keys.sort_by_key(|listed| listed.key);
            keys.dedup_by_key(|listed| listed.key);
            keys
        };
        let list = DeviceList {
            number: self.number().saturating_add(1),
            previous: self.lists.head.id,
            devices: BoundedVec::new(with(devices, false)).ok_or(DeviceRefusal::BadList)?,
            codes: BoundedVec::new(with(codes, true)).ok_or(DeviceRefusal::BadList)?,
        };
        if list.is_sound() { Ok(list) } else { Err(DeviceRefusal::BadList) }
    }
}

/// What was signed, if that was for this chat.
fn said(signed: &SignedOperation, clusters: &[Digest]) -> Option<ChatOperation> {
    if planted::is_on("chain-signatures") {
        return ChatOperation::decode(&signed.payload).ok();
    }
    (clusters.contains(&signed.cluster) || planted::is_on("chain-this-chat")).then(|| signed.verify())?
}
