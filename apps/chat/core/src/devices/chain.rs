//! A client's verification of a user's device lists, which relies only on signatures.

use super::{
    DeviceEntry, DeviceList, DeviceRecord, DeviceRefusal, DeviceState, ListOutcome, ListsAfter,
    PersonDevices, ProposedList, SignedList,
};
use crate::formats::{ChatOperation, SignedOperation};
use crate::injected_bugs;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{BoundedVec, WallTime};
use outvote_sdk::{Digest, PublicKey};

/// The reason why a user's device lists failed verification. Every variant except
/// [`DeviceChainError::Older`] implies that more than `f` replicas are lying.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DeviceChainError {
    /// The response is about a different user.
    #[error("the replicas returned the device list of a different user")]
    OtherPerson,
    /// A list or an encryption key is older than one that the client has already seen. The replicas
    /// may be lagging, so retry.
    #[error("the replicas returned an older device list than they did before")]
    Older,
    /// The list with this number has an invalid signature, or was signed for another chat.
    #[error("the replicas returned a device list (number {0}) without a valid signature")]
    Unsigned(u32),
    /// The list with this number is not a permitted successor of the previous lists.
    #[error("the replicas returned a device list (number {0}) that breaks the chat's rules")]
    Refused(u32),
    /// An encryption key is not signed by one of this user's devices.
    #[error("the replicas returned an encryption key that its device did not sign")]
    FalseKey,
}

/// A record that a recovery code signed a device list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CodeUse {
    /// The number of the signed list.
    pub list: u32,
    /// When the list took effect, according to the replicas. This time is not signed.
    pub time: WallTime,
    /// The recovery code's public key.
    pub code: PublicKey,
    /// The keys that this list added.
    pub brought: Vec<PublicKey>,
}

/// The verified history of one user's device lists. The lists are checked in order with the same
/// rules as on the replicas (K2). Each encryption key is authenticated by a list or by its own
/// device (K6).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Chain {
    person: PublicKey,
    lists: DeviceState,
    /// The ID and the keys of each list, indexed by list number.
    history: Vec<(Digest, Vec<PublicKey>)>,
    code_uses: Vec<CodeUse>,
}

impl Chain {
    /// Creates the initial chain of a user, in which the user's first key is the only device.
    #[must_use]
    pub fn new(person: PublicKey) -> Self {
        let lists = DeviceState::first(person);
        Self { person, history: vec![(lists.head.id, vec![person])], lists, code_uses: Vec::new() }
    }

    /// Returns the query parameter that fetches the lists after the newest verified one.
    #[must_use]
    pub const fn wanted(&self) -> ListsAfter {
        ListsAfter { person: self.person, after: self.number() }
    }

    /// Verifies the lists in a response and appends them atomically. If [`Chain::number`] is still
    /// below the response's number afterwards, more lists must be fetched.
    ///
    /// `clusters` are the IDs of this cluster and its predecessors. Signatures for other clusters
    /// are rejected, because the same key may have signed lists in another chat.
    ///
    /// # Errors
    /// Fails, leaving the chain unchanged, if any list or key in the response cannot be verified.
    pub fn extend(&mut self, received: &PersonDevices, clusters: &[Digest]) -> Result<(), DeviceChainError> {
        if received.person != self.person {
            return Err(DeviceChainError::OtherPerson);
        }
        let mut next = self.clone();
        received.lists.iter().try_for_each(|list| next.take_list(list, clusters))?;
        if received.number < next.number() {
            return Err(DeviceChainError::Older);
        }
        received.encryption_keys.iter().try_for_each(|signed| next.take_encryption_key(signed, clusters))?;
        *self = next;
        Ok(())
    }

    fn take_list(&mut self, received: &SignedList, clusters: &[Digest]) -> Result<(), DeviceChainError> {
        let unsigned = DeviceChainError::Unsigned(self.number().saturating_add(1));
        let Some(ChatOperation::SetDevices { list }) = verified_operation(&received.signed, clusters) else {
            return Err(unsigned);
        };
        let is_same = |second: &SignedOperation| {
            second.payload == received.signed.payload && verified_operation(second, clusters).is_some()
        };
        if !received.second.iter().all(is_same) {
            return Err(unsigned);
        }
        let signer = received.signed.author;
        let second = received.second.as_ref().map(|second| second.author);
        let refused = DeviceChainError::Refused(list.number);
        if let Some((id, _)) = self.history.get(list.number as usize) {
            return if *id == list.id(&signer, second.as_ref()) { Ok(()) } else { Err(refused) };
        }
        let before = self.lists.head.listed.clone();
        if self.lists.take(ProposedList { list: &list, signer, second, time: received.time })
            != Ok(ListOutcome::Applied)
        {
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

    fn take_encryption_key(
        &mut self,
        signed: &SignedOperation,
        clusters: &[Digest],
    ) -> Result<(), DeviceChainError> {
        let device = self.lists.keys.get_mut(&signed.author).filter(|known| !known.is_code);
        let Some(ChatOperation::SetEncryptionKey { key, version }) = verified_operation(signed, clusters)
        else {
            return Err(DeviceChainError::FalseKey);
        };
        let Some(device) = device else { return Err(DeviceChainError::FalseKey) };
        if version < device.version {
            return Err(DeviceChainError::Older);
        }
        if version == device.version && key != device.encryption_key {
            return Err(DeviceChainError::FalseKey);
        }
        device.encryption_key = key;
        device.version = version;
        Ok(())
    }

    /// Returns the user to whom the lists belong.
    #[must_use]
    pub const fn person(&self) -> PublicKey {
        self.person
    }

    /// Returns the number of the newest verified list.
    #[must_use]
    pub const fn number(&self) -> u32 {
        self.lists.head.number
    }

    /// Returns the devices and recovery codes on the list with this number, in ascending order of
    /// key.
    #[must_use]
    pub fn keys_at(&self, number: u32) -> Option<&[PublicKey]> {
        self.history.get(number as usize).map(|(_, keys)| &keys[..])
    }

    /// Returns true if the key was on any of the lists, so that its signatures can be attributed to
    /// this user.
    #[must_use]
    pub fn ever_had(&self, key: &PublicKey) -> bool {
        self.lists.keys.contains_key(key)
    }

    /// Returns the record of a current or revoked key.
    #[must_use]
    pub fn key(&self, key: &PublicKey) -> Option<&DeviceRecord> {
        self.lists.keys.get(key)
    }

    /// Returns all current and revoked keys, in ascending order.
    pub fn keys(&self) -> impl Iterator<Item = (&PublicKey, &DeviceRecord)> {
        self.lists.keys.iter()
    }

    /// Returns the devices and recovery codes on the newest list, in ascending order of key.
    pub fn listed(&self) -> impl Iterator<Item = (&PublicKey, &DeviceRecord)> {
        self.keys().filter(|(_, known)| known.struck.is_none())
    }

    /// Returns every use of a recovery code, even if a later list undid its changes.
    #[must_use]
    pub fn code_uses(&self) -> &[CodeUse] {
        &self.code_uses
    }

    /// Returns true if the key can still take part in a successful recovery override.
    #[must_use]
    pub fn has_vote(&self, key: &PublicKey, now: WallTime) -> bool {
        self.lists.has_vote(key, now)
    }

    /// Returns the current keys that `key` added to the list, directly or through other keys that
    /// it added.
    #[must_use]
    pub fn let_in_by(&self, key: &PublicKey) -> Vec<PublicKey> {
        // A key is always younger than the key that added it, so this walk ends at the user's first
        // key.
        let added_by = |known: &&DeviceRecord| self.key(&known.added_by).filter(|_| known.age > 0);
        let is_by_it = |known| {
            std::iter::successors(Some(known), added_by).any(|item| item.age > 0 && item.added_by == *key)
        };
        self.listed().filter(|(_, known)| is_by_it(known)).map(|(key, _)| *key).collect()
    }

    /// Builds the next device list from the current or revoked keys for which `is_kept` returns
    /// true, plus `devices` and `codes`. Those two may include an existing key, in order to give it
    /// its first label.
    ///
    /// # Errors
    /// Fails if the list would have no device, or too many devices or recovery codes.
    pub fn next(
        &self,
        is_kept: impl Fn(&PublicKey, &DeviceRecord) -> bool,
        devices: Vec<DeviceEntry>,
        codes: Vec<DeviceEntry>,
    ) -> Result<DeviceList, DeviceRefusal> {
        let with = |mut keys: Vec<DeviceEntry>, is_code: bool| {
            let old = self.keys().filter(|(key, known)| known.is_code == is_code && is_kept(key, known));
            keys.extend(old.map(|(key, _)| DeviceEntry::again(*key)));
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

/// Verifies a signed operation and decodes it, provided that it was signed for one of this chat's
/// clusters.
fn verified_operation(signed: &SignedOperation, clusters: &[Digest]) -> Option<ChatOperation> {
    if injected_bugs::is_on("chain-signatures") {
        return ChatOperation::decode(&signed.payload).ok();
    }
    (clusters.contains(&signed.cluster) || injected_bugs::is_on("chain-this-chat"))
        .then(|| signed.verify())?
}
