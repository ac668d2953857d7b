//! What a client believes about a sealed room: only what its members signed.
//!
//! `vectors/rosters.json` holds the page to the same outcomes.

use super::keys::RoomKey;
use super::roster::{Roster, RotationHeader, readers_digest, room_digits};
use super::step::{Chains, Lie, Members, Stop, is_device, require};
use super::views::{NextRoster, Rotation, Seal};
use crate::devices::Chain;
use crate::operation::ChatOperation;
use crate::planted;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::KeyPair;
use outvote_types::{Blob, Digest, PublicKey, WallTime};
use std::collections::BTreeMap;

/// A rotation that was checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CheckedKey {
    /// What messages name it by.
    pub id: Digest,
    /// What the room key must match.
    pub commitment: Digest,
    /// Who made it.
    pub person: PublicKey,
    /// The index of the room's next entry at the time, by the replicas' word.
    pub index: u64,
}

/// All rotations of a room so far, checked in order. A client keeps it between runs.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Checked {
    room: String,
    keys: Vec<CheckedKey>,
    members: Members,
    /// For each person: from which rotation on they had which list, or no seat.
    stays: BTreeMap<PublicKey, Vec<(u64, Option<u32>)>>,
}

/// What a writer does next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Look {
    /// There are rotations to take first.
    More,
    /// The key is outdated.
    Rotate,
    /// The key of the rotation with this id is good.
    Write(Digest),
}

/// The roster of the next rotation, checked, with encryption keys that their devices vouch for.
#[derive(Clone, Debug)]
pub struct Plan {
    room: String,
    previous: Digest,
    members: Members,
    readers: Vec<[u8; 32]>,
}

impl Checked {
    /// Nothing is known of this room. Its name is the one that replicas store.
    #[must_use]
    pub fn new(room: impl Into<String>) -> Self {
        Self { room: room.into(), keys: Vec::new(), members: Members::default(), stays: BTreeMap::new() }
    }

    /// The number of the newest rotation; 0 if there is none.
    #[must_use]
    pub const fn number(&self) -> u64 {
        self.keys.len() as u64
    }

    /// Its id; zeros if there is none.
    #[must_use]
    pub fn id(&self) -> Digest {
        self.keys.last().map_or(Digest::ZERO, |key| key.id)
    }

    /// Its roster.
    #[must_use]
    pub const fn roster(&self) -> &Roster {
        &self.members.roster
    }

    /// The rotation of this number.
    #[must_use]
    pub fn key(&self, number: u64) -> Option<&CheckedKey> {
        self.keys.get(usize::try_from(number.checked_sub(1)?).ok()?)
    }

    /// The number of the rotation with this id.
    #[must_use]
    pub fn number_of(&self, id: &Digest) -> Option<u64> {
        self.keys.iter().rposition(|key| key.id == *id).map(|at| at as u64 + 1)
    }

    /// Returns true if one of the two chains of rotations continues the other.
    #[must_use]
    pub fn agrees_with(&self, other: &Self) -> bool {
        self.keys.iter().zip(&other.keys).next_back().is_none_or(|(own, other)| own.id == other.id)
    }

    /// K12: what members compare. They are equal for all who were told the same.
    #[must_use]
    pub fn digits(&self) -> String {
        room_digits(&self.id())
    }

    /// K1: takes the next rotation.
    ///
    /// # Errors
    /// See [`Stop`]. Nothing changes then.
    pub fn take(&mut self, rotation: &Rotation, chains: &Chains) -> Result<(), Stop> {
        let Rotation { step, person, device, commitment, signature, index, .. } = rotation;
        let members = self.members.after(step, (&self.room, self.number(), self.id()), chains)?;
        // The author knows the key, so a seat on the roster before is not enough.
        let seat = members.roster.seat(person);
        require(seat.is_some_and(|seat| is_device(chains, person, seat.list, device)), Lie::Author)?;
        let (room, previous, roster) = (self.room.as_str(), self.id(), members.roster.digest());
        let header = RotationHeader { device: *device, room, previous, roster, commitment: *commitment };
        require(header.is_signed(*signature), Lie::Signature)?;
        let commitment = Digest(*commitment);
        self.keys.push(CheckedKey { id: header.id(), commitment, person: *person, index: *index });
        let (number, gone) = (self.number(), step.gone.iter().map(|person| (*person, None)));
        for (person, list) in gone.chain(step.seats.iter().map(|seat| (seat.person, Some(seat.list)))) {
            self.stays.entry(person).or_default().push((number, list));
        }
        self.members = members;
        Ok(())
    }

    /// What to do before a line is sealed, by a fresh answer (K4) and this device's clock.
    ///
    /// # Errors
    /// See [`Stop`].
    pub fn look(&self, seal: &Seal, now: WallTime, chains: &Chains) -> Result<Look, Stop> {
        let Some(key) = self.key(seal.number) else { return Ok(Look::More) };
        require(key.id == seal.id, Lie::Fork)?;
        if seal.number < self.number() {
            return Err(Stop::Behind(Vec::new()));
        }
        // What this device knows of a lost phone, no answer takes back.
        let is_struck = self.roster().seats.iter().any(|seat| {
            let listed =
                chains.get(&seat.person).and_then(|chain| chain.keys_at(chain.number().max(seat.list)));
            listed.is_some_and(|listed| seat.keys.iter().any(|key| !listed.contains(key)))
        });
        let is_struck = is_struck && !planted::is_on("known-struck");
        let is_outdated = seal.is_outdated || seal.until_us <= now.0 || is_struck;
        Ok(if is_outdated { Look::Rotate } else { Look::Write(key.id) })
    }

    /// K1, K6: checks for whom the next key would be wrapped.
    ///
    /// # Errors
    /// See [`Stop`].
    pub fn plan(&self, next: &NextRoster, chains: &Chains) -> Result<Plan, Stop> {
        if next.number != self.number() {
            return Err(Stop::Behind(Vec::new()));
        }
        let members = self.members.after(&next.step, (&self.room, self.number(), self.id()), chains)?;
        let seats = &members.roster.seats;
        let keys = seats.iter().flat_map(|seat| seat.keys.iter().map(move |key| (seat.person, key)));
        require(keys.clone().count() == next.readers.len(), Lie::Keys)?;
        let vouched = |person, key| Some(chains.get(&person)?.key(key)?.encryption_key);
        let mut unsure: Vec<PublicKey> = (keys.zip(&next.readers))
            .filter(|((person, key), reader)| **reader != [0; 32] && vouched(*person, key) != Some(**reader))
            .map(|((person, _), _)| person)
            .collect();
        unsure.dedup();
        if !unsure.is_empty() && !planted::is_on("encryption-key") {
            return Err(Stop::Behind(unsure));
        }
        let is_old = seats.iter().any(|seat| chains.get(&seat.person).map_or(0, Chain::number) > seat.list);
        if is_old && !planted::is_on("newest-list") {
            return Err(Stop::Behind(Vec::new()));
        }
        Ok(Plan { room: self.room.clone(), previous: self.id(), members, readers: next.readers.clone() })
    }

    /// K10: whether this device could write for this person under the key of that number. A no may
    /// come of lists that are not the newest.
    #[must_use]
    pub fn vouches(&self, number: u64, person: &PublicKey, device: &PublicKey, chains: &Chains) -> bool {
        let stay = self.stays.get(person).and_then(|stays| stays.iter().rfind(|(from, _)| *from <= number));
        let Some((_, Some(list))) = stay.filter(|_| number <= self.number()) else { return false };
        let newest = chains.get(person).map_or(0, Chain::number);
        (*list..=newest).any(|list| is_device(chains, person, list, device))
    }

    /// K3: a room that this person opened has its first key from them.
    ///
    /// # Errors
    /// When it has one from somebody else.
    pub fn check_founder(&self, person: &PublicKey) -> Result<(), Stop> {
        require(self.keys.first().is_none_or(|key| key.person == *person), Lie::Inviter)
    }
}

impl Plan {
    /// Who is in the room now.
    #[must_use]
    pub const fn roster(&self) -> &Roster {
        &self.members.roster
    }

    /// Each key that is awake, with its person's `first_key` and its encryption key.
    pub fn readers(&self) -> impl Iterator<Item = (PublicKey, u64, &[u8; 32])> {
        let seats = self.roster().seats.iter();
        let keys = seats.flat_map(|seat| seat.keys.iter().map(|key| (*key, seat.first_key)));
        let readers = keys.zip(&self.readers).filter(|(_, reader)| **reader != [0; 32]);
        readers.map(|((key, first_key), reader)| (key, first_key, reader))
    }

    /// Returns the devices and recovery codes of one person that have an encryption key, each with
    /// that key. Two people can list the same device, so a device alone does not identify a reader.
    pub fn readers_of(&self, person: PublicKey) -> impl Iterator<Item = (PublicKey, &[u8; 32])> {
        let seats = self.roster().seats.iter();
        let keys = seats.flat_map(|seat| seat.keys.iter().map(|key| (seat.person, *key)));
        let readers = keys.zip(&self.readers).filter(|(_, reader)| **reader != [0; 32]);
        readers.filter(move |((owner, _), _)| *owner == person).map(|((_, key), reader)| (key, reader))
    }

    /// K3: the person whom a link names made it for this room. They signed the id of a rotation,
    /// which proves all rosters up to there.
    ///
    /// # Errors
    /// When nobody did, or somebody else.
    pub fn check_link(&self, link: &PublicKey, inviter: &PublicKey) -> Result<(), Stop> {
        require(self.members.maker_of(link) == Some(*inviter), Lie::Inviter)
    }

    /// The rotation that brings this key, and its id. `None` if more readers are awake than
    /// replicas ever name.
    #[must_use]
    pub fn rotate(&self, device: &KeyPair, key: &RoomKey) -> Option<(Digest, ChatOperation)> {
        let (previous, roster, commitment) = (self.previous, self.roster().digest(), key.commitment().0);
        let header =
            RotationHeader { device: device.public_key(), room: &self.room, previous, roster, commitment };
        let (id, signature) = (header.id(), device.sign_bytes(&header.signing_bytes()));
        let wrapped = Blob::new(self.readers().flat_map(|(_, _, reader)| key.wrap(&id, reader)).collect())?;
        let (room, readers) = (self.room.clone(), readers_digest(&self.readers));
        Some((
            id,
            ChatOperation::RotateKey { room, previous, readers, roster, commitment, signature, wrapped },
        ))
    }
}
