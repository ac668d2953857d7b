//! A client's verification of an encrypted room's key rotations. The client trusts only data that
//! the room's members have signed.
//!
//! The web app implements the same checks, and both are tested against `vectors/rosters.json`.

use super::step::{Chains, Lie, Members, VerificationError, is_device, require};
use crate::devices::Chain;
use crate::formats::{
    ChatOperation, EncryptionStatus, NextRoster, RoomKey, Roster, Rotation, RotationHeader, readers_digest,
    safety_number_of,
};
use crate::injected_bugs;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{Blob, WallTime};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use std::collections::{BTreeMap, BTreeSet};

/// A key rotation that the client has verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct VerifiedRotation {
    /// The rotation's ID, which encrypted messages use to identify their room key.
    pub id: Digest,
    /// The hash that the room key must match.
    pub commitment: Digest,
    /// The user who generated the room key.
    pub person: PublicKey,
    /// The index of the room's next entry at the time of the rotation. It comes from the replicas
    /// and is not signed.
    pub index: u64,
}

/// The verified history of a room's key rotations. Clients persist it between runs.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct KeyHistory {
    room: String,
    keys: Vec<VerifiedRotation>,
    members: Members,
    /// Each user's membership history, as pairs of a rotation number and the user's device list
    /// from that rotation on. `None` means that the user left the room.
    membership_history: BTreeMap<PublicKey, Vec<(u64, Option<u32>)>>,
}

/// The next step for a client that wants to send an encrypted message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyStatus {
    /// The client must first fetch and verify newer rotations.
    More,
    /// The room key is outdated, so the client must rotate it.
    Rotate,
    /// The client can encrypt with the key of the rotation that has this ID.
    Write(Digest),
}

/// The verified recipients of the next key rotation: the roster, and encryption keys that their
/// devices have authenticated.
#[derive(Clone, Debug)]
pub struct RotationPlan {
    room: String,
    previous: Digest,
    members: Members,
    readers: Vec<[u8; 32]>,
}

impl KeyHistory {
    /// Creates an empty history for a room. The name must be spelled as the replicas store it.
    #[must_use]
    pub fn new(room: impl Into<String>) -> Self {
        Self {
            room: room.into(),
            keys: Vec::new(),
            members: Members::default(),
            membership_history: BTreeMap::new(),
        }
    }

    /// Returns the number of the newest verified rotation, or 0 if there is none.
    #[must_use]
    pub const fn number(&self) -> u64 {
        self.keys.len() as u64
    }

    /// Returns the ID of the newest verified rotation, or zeros if there is none.
    #[must_use]
    pub fn id(&self) -> Digest {
        self.keys.last().map_or(Digest::ZERO, |key| key.id)
    }

    /// Returns the roster of the newest verified rotation.
    #[must_use]
    pub const fn roster(&self) -> &Roster {
        &self.members.roster
    }

    /// Returns the key of every link that was ever created for the room, with the link's guests.
    #[must_use]
    pub fn link_guests(&self) -> BTreeMap<PublicKey, &BTreeSet<PublicKey>> {
        self.members.link_guests()
    }

    /// Returns the users who were on an earlier roster, but are not on the newest one.
    pub fn former_members(&self) -> impl Iterator<Item = PublicKey> + '_ {
        self.membership_history.keys().copied().filter(|person| self.roster().seat(person).is_none())
    }

    /// Returns true if the user was on the roster of the verified rotation with this number.
    #[must_use]
    pub fn had_member(&self, number: u64, person: &PublicKey) -> bool {
        let mut changes = self.membership_history.get(person).into_iter().flatten();
        changes.rfind(|(from, _)| *from <= number).is_some_and(|(_, list)| list.is_some())
    }

    /// Returns the verified rotation with this number.
    #[must_use]
    pub fn key(&self, number: u64) -> Option<&VerifiedRotation> {
        self.keys.get(usize::try_from(number.checked_sub(1)?).ok()?)
    }

    /// Returns the number of the verified rotation with this ID.
    #[must_use]
    pub fn number_of(&self, id: &Digest) -> Option<u64> {
        self.keys.iter().rposition(|key| key.id == *id).map(|at| at as u64 + 1)
    }

    /// Returns true if one of the two histories is a prefix of the other.
    #[must_use]
    pub fn agrees_with(&self, other: &Self) -> bool {
        self.keys.iter().zip(&other.keys).next_back().is_none_or(|(own, other)| own.id == other.id)
    }

    /// K12: returns the room's safety number, which members compare. It is equal for all members
    /// who have verified the same rotations.
    #[must_use]
    pub fn safety_number(&self) -> String {
        safety_number_of(&self.id())
    }

    /// K1: verifies the next rotation and appends it to the history.
    ///
    /// # Errors
    /// Fails, leaving the history unchanged, if the rotation cannot be verified; see
    /// [`VerificationError`].
    pub fn take(&mut self, rotation: &Rotation, chains: &Chains) -> Result<(), VerificationError> {
        let Rotation { step, person, device, commitment, signature, index, .. } = rotation;
        let members = self.members.after(step, &self.room, self.number(), self.id(), chains)?;
        // The author knows the new key, so they must be on the new roster and not merely on the
        // previous one.
        let entry = members.roster.seat(person);
        require(entry.is_some_and(|entry| is_device(chains, person, entry.list, device)), Lie::Author)?;
        let room = self.room.as_str();
        let previous = self.id();
        let roster = members.roster.digest();
        let header = RotationHeader { device: *device, room, previous, roster, commitment: *commitment };
        require(header.is_signed(*signature), Lie::Signature)?;
        let commitment = Digest(*commitment);
        self.keys.push(VerifiedRotation { id: header.id(), commitment, person: *person, index: *index });
        let number = self.number();
        let gone = step.gone.iter().map(|person| (*person, None));
        for (person, list) in gone.chain(step.seats.iter().map(|entry| (entry.person, Some(entry.list)))) {
            self.membership_history.entry(person).or_default().push((number, list));
        }
        self.members = members;
        Ok(())
    }

    /// Decides what the client must do before it encrypts a message, based on a fresh room status
    /// (K4) and this device's clock.
    ///
    /// # Errors
    /// Fails if the status is older than the verified history or contradicts it; see
    /// [`VerificationError`].
    pub fn key_status(
        &self,
        seal: &EncryptionStatus,
        now: WallTime,
        chains: &Chains,
    ) -> Result<KeyStatus, VerificationError> {
        let Some(key) = self.key(seal.number) else { return Ok(KeyStatus::More) };
        require(key.id == seal.id, Lie::Fork)?;
        if seal.number < self.number() {
            return Err(VerificationError::Behind(Vec::new()));
        }
        // If this device knows that a key on the roster was revoked, treat the room key as outdated
        // whatever the replicas say.
        let has_revoked_device = self.roster().seats.iter().any(|entry| {
            let listed =
                chains.get(&entry.person).and_then(|chain| chain.keys_at(chain.number().max(entry.list)));
            listed.is_some_and(|listed| entry.keys.iter().any(|key| !listed.contains(key)))
        });
        let has_revoked_device = has_revoked_device && !injected_bugs::is_on("known-struck");
        let is_outdated = seal.is_outdated || seal.until_us <= now.0 || has_revoked_device;
        Ok(if is_outdated { KeyStatus::Rotate } else { KeyStatus::Write(key.id) })
    }

    /// K1, K6: verifies the roster and the encryption keys for which the next room key would be
    /// wrapped.
    ///
    /// # Errors
    /// Fails if the roster or an encryption key cannot be verified; see [`VerificationError`].
    pub fn plan(&self, next: &NextRoster, chains: &Chains) -> Result<RotationPlan, VerificationError> {
        if next.number != self.number() {
            return Err(VerificationError::Behind(Vec::new()));
        }
        let members = self.members.after(&next.step, &self.room, self.number(), self.id(), chains)?;
        let entries = &members.roster.seats;
        let keys = entries.iter().flat_map(|entry| entry.keys.iter().map(move |key| (entry.person, key)));
        require(keys.clone().count() == next.readers.len(), Lie::Keys)?;
        let listed_key = |person, key| Some(chains.get(&person)?.key(key)?.encryption_key);
        let mut unverified: Vec<PublicKey> = (keys.zip(&next.readers))
            .filter(|((person, key), reader)| {
                **reader != [0; 32] && listed_key(*person, key) != Some(**reader)
            })
            .map(|((person, _), _)| person)
            .collect();
        unverified.dedup();
        if !unverified.is_empty() && !injected_bugs::is_on("encryption-key") {
            return Err(VerificationError::Behind(unverified));
        }
        let is_old =
            entries.iter().any(|entry| chains.get(&entry.person).map_or(0, Chain::number) > entry.list);
        if is_old && !injected_bugs::is_on("newest-list") {
            return Err(VerificationError::Behind(Vec::new()));
        }
        Ok(RotationPlan {
            room: self.room.clone(),
            previous: self.id(),
            members,
            readers: next.readers.clone(),
        })
    }

    /// K10: returns true if `device` was allowed to write as `person` under the room key with this
    /// number. A false result can also mean that the client's device lists are out of date.
    #[must_use]
    pub fn vouches(&self, number: u64, person: &PublicKey, device: &PublicKey, chains: &Chains) -> bool {
        let stay = self
            .membership_history
            .get(person)
            .and_then(|history| history.iter().rfind(|(from, _)| *from <= number));
        let Some((_, Some(list))) = stay.filter(|_| number <= self.number()) else { return false };
        let newest = chains.get(person).map_or(0, Chain::number);
        (*list..=newest).any(|list| is_device(chains, person, list, device))
    }

    /// K3: checks that `person`, who created the room, also generated its first key.
    ///
    /// # Errors
    /// Fails if another user generated the first key.
    pub fn check_founder(&self, person: &PublicKey) -> Result<(), VerificationError> {
        require(self.keys.first().is_none_or(|key| key.person == *person), Lie::Inviter)
    }
}

impl RotationPlan {
    /// Returns the room's current, verified roster.
    #[must_use]
    pub const fn roster(&self) -> &Roster {
        &self.members.roster
    }

    /// Returns the key of every link that was ever created for the room, with the link's guests.
    #[must_use]
    pub fn link_guests(&self) -> BTreeMap<PublicKey, &BTreeSet<PublicKey>> {
        self.members.link_guests()
    }

    /// Returns each device and recovery code that has an encryption key, as its signing key, its
    /// user's `first_key` and its encryption key.
    pub fn readers(&self) -> impl Iterator<Item = (PublicKey, u64, &[u8; 32])> {
        let entries = self.roster().seats.iter();
        let keys = entries.flat_map(|entry| entry.keys.iter().map(|key| (*key, entry.first_key)));
        let readers = keys.zip(&self.readers).filter(|(_, reader)| **reader != [0; 32]);
        readers.map(|((key, first_key), reader)| (key, first_key, reader))
    }

    /// Returns the devices and recovery codes of one person that have an encryption key, each with
    /// that key. Two people can list the same device, so a device alone does not identify a reader.
    pub fn readers_of(&self, person: PublicKey) -> impl Iterator<Item = (PublicKey, &[u8; 32])> {
        let entries = self.roster().seats.iter();
        let keys = entries.flat_map(|entry| entry.keys.iter().map(|key| (entry.person, *key)));
        let readers = keys.zip(&self.readers).filter(|(_, reader)| **reader != [0; 32]);
        readers.filter(move |((owner, _), _)| *owner == person).map(|((_, key), reader)| (key, reader))
    }

    /// K3: checks that the inviter named in a link created that link for this room. The inviter's
    /// signature covers a rotation's ID, and therefore authenticates all rosters up to that
    /// rotation.
    ///
    /// # Errors
    /// Fails if no member created the link, or if a different member did.
    pub fn check_link(&self, link: &PublicKey, inviter: &PublicKey) -> Result<(), VerificationError> {
        require(self.members.creator_of(link) == Some(*inviter), Lie::Inviter)
    }

    /// Builds the `RotateKey` operation that introduces `key`, and returns it with the rotation's
    /// ID. Returns `None` if there are more recipients than honest replicas ever list.
    #[must_use]
    pub fn rotate(&self, device: &KeyPair, key: &RoomKey) -> Option<(Digest, ChatOperation)> {
        let previous = self.previous;
        let roster = self.roster().digest();
        let commitment = key.commitment().0;
        let header =
            RotationHeader { device: device.public_key(), room: &self.room, previous, roster, commitment };
        let id = header.id();
        let signature = device.sign_bytes(&header.signing_bytes());
        let wrapped = Blob::new(self.readers().flat_map(|(_, _, reader)| key.wrap(&id, reader)).collect())?;
        let room = self.room.clone();
        let readers = readers_digest(&self.readers);
        Some((
            id,
            ChatOperation::RotateKey { room, previous, readers, roster, commitment, signature, wrapped },
        ))
    }
}
