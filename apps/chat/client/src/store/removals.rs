//! H40: remembers removals and revocations across a move to a new cluster, which may have continued
//! from a state before them.

use super::keyring::{Hex, KeyringData};
use super::keyring_handle::Keyring;
use crate::error::Error;
use outvote_chat_core::devices::Chain;
use outvote_chat_core::sealed::{KeyHistory, RotationPlan};
use outvote_chat_core::terminal::escape_name;
use outvote_sdk::{Digest, PublicKey};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What this device had verified in earlier clusters.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Removals {
    /// The revoked devices and recovery codes, in hexadecimal.
    revoked: BTreeSet<String>,
    /// For each room, the ID of its last verified rotation, and the users who had left by then.
    rooms: BTreeMap<String, Hex>,
    /// The IDs of all rotations of those rooms.
    rotations: BTreeMap<String, Hex>,
    /// The keys of those rooms' invitation links, in hexadecimal. A move can make them valid again.
    links: BTreeSet<String>,
}

type Departures = (Digest, Vec<PublicKey>);

impl Removals {
    pub(super) fn is_empty(&self) -> bool {
        self.revoked.is_empty() && self.rooms.is_empty()
    }

    /// Returns the users whose departure from a room is missing from `checked`. `plan` has the
    /// admissions since the last rotation.
    fn undone(&self, room: &str, checked: &KeyHistory, plan: Option<&RotationPlan>) -> Departures {
        let known = self.rooms.get(room).and_then(Hex::read::<Departures>);
        let (last, mut gone) =
            known.filter(|(last, _)| checked.number_of(last).is_none()).unwrap_or_default();
        if let Some(old) =
            self.rotations.get(room).filter(|_| !gone.is_empty()).and_then(Hex::read::<BTreeSet<Digest>>)
        {
            // A user whom a new rotation has left out is back through a new invitation, or through
            // an old link. An old link is nobody's new decision, so its guest must leave again.
            let mut old_links = plan.map_or_else(|| checked.link_guests(), RotationPlan::link_guests);
            old_links.retain(|link, _| self.links.contains(&link.to_hex()));
            let is_new = |number: &u64| checked.key(*number).is_some_and(|key| !old.contains(&key.id));
            gone.retain(|person| {
                let has_old_link = old_links.values().any(|guests| guests.contains(person));
                let is_out = |number| {
                    !checked.had_member(number, person)
                        && (!has_old_link || checked.had_member(number - 1, person))
                };
                !(1..=checked.number()).filter(is_new).any(is_out)
            });
        }
        (last, gone)
    }

    /// Remembers the revoked keys in an earlier cluster's device lists.
    pub(crate) fn remember_revoked(&mut self, chain: &Chain) {
        let revoked = chain.keys().filter(|(_, known)| known.struck.is_some());
        self.revoked.extend(revoked.map(|(key, _)| key.to_hex()));
    }
}

impl KeyringData {
    /// Call this before the verified rotations and device lists are forgotten.
    pub(super) fn remember_removals(&mut self) {
        for chain in self.lists.values().filter_map(Hex::read::<Chain>) {
            self.removals.remember_revoked(&chain);
        }
        for (room, record) in &self.rooms {
            let Some(checked) = record.progress.checked.read::<KeyHistory>() else { continue };
            let (earlier, mut gone) = self.removals.undone(room, &checked, None);
            // A departure that is still undone stays so, even if the next cluster loses nothing.
            let last = if gone.is_empty() { checked.id() } else { earlier };
            gone.extend(checked.former_members());
            if !gone.is_empty() {
                self.removals.rooms.insert(room.clone(), Hex::of(&(last, gone)));
                let stored = self.removals.rotations.entry(room.clone()).or_default();
                let mut ids: BTreeSet<Digest> = stored.read().unwrap_or_default();
                ids.extend((1..=checked.number()).filter_map(|number| Some(checked.key(number)?.id)));
                *stored = Hex::of(&ids);
                self.removals.links.extend(checked.link_guests().into_keys().map(|link| link.to_hex()));
            }
        }
    }
}

impl Keyring {
    /// Returns true if the room's key may come from an earlier cluster, where it could have reached
    /// a member or a device that was removed afterwards.
    pub(crate) fn may_have_exposed_key(&self, room: &str) -> bool {
        self.room(room, |data| data.has_inherited_key)
            && self.read(|data| data.removals.rooms.contains_key(room) || !data.removals.revoked.is_empty())
    }

    /// Like `check_removals`, for the room's current roster. A user who is not on it is out in this
    /// cluster too. Unless an old link is open, that user can return only by a new decision.
    pub(crate) fn check_recipients(
        &self,
        room: &str,
        checked: &KeyHistory,
        plan: &RotationPlan,
    ) -> Result<(), Error> {
        let (last, mut gone) = self.read(|data| data.removals.undone(room, checked, Some(plan)));
        let count = gone.len();
        let roster = plan.roster();
        let has_old_link =
            self.read(|data| roster.links.iter().any(|link| data.removals.links.contains(&link.to_hex())));
        gone.retain(|person| has_old_link || roster.seat(person).is_some());
        if gone.len() < count {
            self.cache(|data| data.removals.rooms.insert(room.into(), Hex::of(&(last, &gone))))?;
        }
        self.check_removals(room, checked, Some(plan))
    }

    /// Fails if `plan`, or else the last rotation, has a member or a device that this device knows
    /// to be removed. `checked` are the room's rotations in the present cluster.
    pub(crate) fn check_removals(
        &self,
        room: &str,
        checked: &KeyHistory,
        plan: Option<&RotationPlan>,
    ) -> Result<(), Error> {
        let (_, gone) = self.read(|data| data.removals.undone(room, checked, plan));
        for entry in &plan.map_or_else(|| checked.roster(), RotationPlan::roster).seats {
            let name = escape_name(&entry.name);
            let is_revoked =
                |key: &PublicKey| self.read(|data| data.removals.revoked.contains(&key.to_hex()));
            let undone = if gone.contains(&entry.person) {
                format!("{name} is back in this room. An owner or a moderator must remove {name} again")
            } else if entry.keys.iter().any(is_revoked) {
                format!("a revoked device of {name} is listed again. {name} must revoke it again")
            } else {
                continue;
            };
            return Err(Error::refused(format!(
                "nothing was sent, because the chat continues from an older state, and {undone}"
            )));
        }
        Ok(())
    }
}
