//! K14: stores the pins from the user's notebook.

use super::keyring::{Hex, KeyringData};
use super::keyring_handle::Keyring;
use outvote_chat_core::sealed::{Pin, PinSet};
use serde::{Deserialize, Serialize};
use std::sync::{Arc, PoisonError};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct PinRecord {
    /// True for a device that was linked or recovered. Any other device has seen the user's rooms
    /// itself, and reads pins only to avoid repeating them.
    pub(crate) is_enforced: bool,
    /// When this device was linked, by its own clock. It is 0 after a recovery.
    pub(crate) linked_us: u64,
    /// The index of the first notebook entry that has not been searched for pins.
    pub(crate) next: u64,
    set: Hex,
}

/// The pins in their stored and their decoded form. Each room's check needs all of them.
#[derive(Default)]
pub(super) struct DecodedPins {
    stored: Hex,
    set: Arc<PinSet>,
}

impl PinRecord {
    /// Forgets the pins after a move, because the notebook may be older in the new cluster too.
    pub(super) fn forget(&mut self) {
        self.next = 0;
        self.set = Hex::default();
    }
}

impl KeyringData {
    /// Stores the pins of the notebook entry with this index.
    pub(crate) fn store_pins(&mut self, pins: &[Pin], index: u64) {
        if pins.is_empty() {
            return;
        }
        let mut set: PinSet = self.pins.set.read().unwrap_or_default();
        pins.iter().for_each(|pin| set.insert(pin, index));
        self.pins.set = Hex::of(&set);
        if !self.pins.is_enforced {
            return;
        }
        // Pinned names replace those that this device has taken from the replicas' rosters.
        let earlier = self.verified_names();
        self.names.clear();
        self.store_names(set.names().chain(earlier.iter()));
        for pin in pins {
            if let Pin::Room { room, .. } = pin {
                // The replicas can no longer claim that the room is unencrypted.
                self.room(room).since.get_or_insert(u64::MAX);
            }
        }
    }

    /// Stores the pins that this device has written to the notebook entry with this index. That
    /// entry has no notes, so it counts as read if all earlier ones are.
    pub(crate) fn store_own_pins(&mut self, pins: &[Pin], index: u64) {
        self.store_pins(pins, index);
        for next in [&mut self.pins.next, &mut self.notebook] {
            if *next == index {
                *next = index.saturating_add(1);
            }
        }
    }
}

impl Keyring {
    pub(crate) fn pins(&self) -> Arc<PinSet> {
        self.read(|data| {
            let stored = &data.pins.set;
            let mut decoded = self.decoded_pins.lock().unwrap_or_else(PoisonError::into_inner);
            if decoded.stored != *stored {
                *decoded =
                    DecodedPins { stored: stored.clone(), set: Arc::new(stored.read().unwrap_or_default()) };
            }
            Arc::clone(&decoded.set)
        })
    }

    /// Returns the pins if this device was linked or recovered.
    pub(crate) fn enforced_pins(&self) -> Option<Arc<PinSet>> {
        self.read(|data| data.pins.is_enforced).then(|| self.pins())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_pins_are_not_read_back_and_hide_no_entry_of_another_device() {
        let mut data = KeyringData::default();
        data.store_own_pins(&[], 0);
        assert_eq!([data.pins.next, data.notebook], [1, 1]);
        data.store_own_pins(&[], 2);
        assert_eq!([data.pins.next, data.notebook], [1, 1]);
    }
}
