//! Builds the forged responses that colluding replicas can show a room member, using the keys of
//! users outside the room.

use super::client::{Device, drawn};
use outvote_chat::sealed::{
    Admission, NextRoster, Roster, RosterDiff, RosterEntry, Rotation, RotationHeader,
};
use outvote_chat::{ChatOperation, SignedOperation};
use outvote_sdk::PublicKey;

/// The roster that a step leads to, unchecked.
pub(super) fn after(before: &Roster, step: &RosterDiff) -> Roster {
    let is_kept = |entry: &&RosterEntry| !step.gone.contains(&entry.person);
    let all = before.seats.iter().filter(is_kept).chain(&step.seats);
    let entries: std::collections::BTreeMap<_, _> = all.map(|entry| (entry.person, entry.clone())).collect();
    Roster { seats: entries.into_values().collect(), links: step.links.clone() }
}

/// A true answer about the next roster, which is being changed.
#[derive(Clone)]
pub(super) struct Forgery {
    /// Who is told it. It has taken all rotations.
    pub(super) victim: Device,
    pub(super) admissions: Vec<Admission>,
    pub(super) roster: Roster,
}

impl Forgery {
    pub(super) fn of(victim: &Device, truth: &NextRoster) -> Self {
        let roster = after(victim.checked.roster(), &truth.step);
        Self { victim: victim.clone(), admissions: truth.step.admissions.clone(), roster }
    }

    /// Adds or replaces a user's roster entry, with a device list that is really theirs.
    pub(super) fn set_entry(&mut self, person: PublicKey, list: u32, first_key: u64) -> &mut RosterEntry {
        let keys = self.victim.chains[&person].keys_at(list).unwrap().to_vec();
        let name = self.roster.seat(&person).map_or(person.to_hex(), |entry| entry.name.clone());
        self.roster.seats.retain(|entry| entry.person != person);
        let at = self.roster.seats.partition_point(|entry| entry.person < person);
        self.roster.seats.insert(at, RosterEntry { person, name, first_key, list, keys });
        &mut self.roster.seats[at]
    }

    /// An `Admit` for the newest rotation.
    pub(super) fn admit(&self, person: PublicKey, first_key: u64) -> ChatOperation {
        let room = self.victim.room.clone();
        let previous = self.victim.checked.id();
        ChatOperation::Admit { room, previous, person, list: 0, first_key }
    }

    pub(super) fn add(&mut self, signed: SignedOperation, person: PublicKey, list: u32) {
        self.admissions.push(Admission { signed, person, list });
    }

    fn step(&self) -> RosterDiff {
        self.victim.checked.roster().step_to(&self.roster, self.admissions.clone())
    }

    /// As the answer to a member who is about to rotate.
    pub(super) fn as_next(&self) -> NextRoster {
        let keys_of = |entry: &RosterEntry| {
            let known = |key| Some(self.victim.chains.get(&entry.person)?.key(key)?.encryption_key);
            entry.keys.iter().map(|key| known(key).unwrap_or_default()).collect::<Vec<_>>()
        };
        let readers = self.roster.seats.iter().flat_map(keys_of).collect();
        NextRoster { number: self.victim.checked.number(), step: self.step(), readers }
    }

    /// As a rotation that `signer` made, and that names this person and device as its author.
    pub(super) fn as_rotation(&self, signer: &Device, (person, device): (PublicKey, PublicKey)) -> Rotation {
        let room = self.victim.room.as_str();
        let previous = self.victim.checked.id();
        let roster = self.roster.digest();
        let commitment = drawn("forged", 0);
        let header = RotationHeader { device, room, previous, roster, commitment };
        let signature = signer.keys().sign_bytes(&header.signing_bytes());
        Rotation {
            step: self.step(),
            person,
            device,
            commitment,
            signature,
            index: 0,
            time_us: 0,
            wrapped: None,
        }
    }
}
