//! K14: collects the pins in a user's notebook.
//!
//! The web app has the same logic, and both are tested against `vectors/pins.json`.

use crate::formats::Pin;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::{Digest, PublicKey};
use std::collections::BTreeMap;

/// The pins that a device has read or written, each with the index of its latest notebook entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PinSet {
    rooms: BTreeMap<String, (u64, Digest, u64)>,
    names: BTreeMap<PublicKey, (String, u64)>,
}

impl PinSet {
    /// How many of the latest notebook entries a new device reads. A pin is written again once half
    /// as many entries follow it.
    pub const READ_ENTRIES: u64 = 1000;

    /// Returns the number and the ID of a room's pinned rotation.
    #[must_use]
    pub fn room(&self, room: &str) -> Option<(u64, Digest)> {
        self.rooms.get(room).map(|(number, id, _)| (*number, *id))
    }

    /// Returns the pinned names, ordered by key.
    pub fn names(&self) -> impl Iterator<Item = (&PublicKey, &str)> {
        self.names.iter().map(|(person, (name, _))| (person, name.as_str()))
    }

    /// Adds a pin from the notebook entry with this index. A room keeps its highest rotation, and
    /// any other conflict is decided for the earlier pin.
    pub fn insert(&mut self, pin: &Pin, index: u64) {
        if !self.is_replaced_by(pin, u64::MAX) {
            return;
        }
        match pin {
            Pin::Room { room, number, id } => {
                self.rooms.insert(room.clone(), (*number, *id, index));
            }
            Pin::Name { name, person } => {
                self.names.insert(*person, (name.clone(), index));
            }
        }
    }

    /// Returns true if this pin should be written to a notebook that has `length` entries, because
    /// it is new or because a new device would soon not find it.
    #[must_use]
    pub fn is_due(&self, pin: &Pin, length: u64) -> bool {
        self.is_replaced_by(pin, length.saturating_sub(Self::READ_ENTRIES / 2))
    }

    /// Returns true if the pin is new, or repeats a pin whose index is below `before`.
    fn is_replaced_by(&self, pin: &Pin, before: u64) -> bool {
        match pin {
            Pin::Room { room, number, id } => self.rooms.get(room).is_none_or(|(known, known_id, index)| {
                known < number || (known, known_id) == (number, id) && *index < before
            }),
            Pin::Name { name, person } => match self.names.get(person) {
                Some((known, index)) => known == name && *index < before,
                None => self.names().all(|(_, known)| known != name),
            },
        }
    }
}
