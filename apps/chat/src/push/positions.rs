//! U19: puts unconfirmed messages and blocks on one scale, so that one schedule serves both.
//!
//! A block's position is its number times 65,536. An unconfirmed message gets the next free
//! position after the last executed block. Positions are local, so devices name such a message by
//! the index of its withdrawal.

use outvote_sdk::PublicKey;
use outvote_sdk::protocol::Sequence;
use std::collections::{BTreeMap, VecDeque};

const POSITIONS_PER_BLOCK: u64 = 1 << 16;
/// B1: the number of remembered messages, which is twice as many as a replica stores.
const MESSAGES_MAX: usize = 8192;
/// B1: the number of devices whose acknowledgements are remembered.
const DEVICES_MAX: usize = 4096;

pub(super) const fn of_block(block: Sequence) -> Sequence {
    Sequence(block.0.saturating_mul(POSITIONS_PER_BLOCK))
}

#[derive(Debug)]
struct Message {
    position: Sequence,
    /// The block that has confirmed it.
    block: Option<Sequence>,
}

#[derive(Debug, Default)]
pub(super) struct Positions {
    messages: BTreeMap<u64, Message>,
    /// The keys of `messages`, oldest first.
    names: VecDeque<u64>,
    last: Sequence,
    /// For each device, the position of the last unconfirmed message that it has acknowledged.
    acknowledged: BTreeMap<PublicKey, Sequence>,
    /// Each device's last signed acknowledgement, with the message that it names.
    signed: BTreeMap<PublicKey, (u64, Vec<u8>)>,
}

impl Positions {
    /// Returns the position of a message that has arrived after this block, unless it is known.
    pub(super) fn on_stored(&mut self, name: u64, block: Sequence) -> Option<Sequence> {
        if self.messages.contains_key(&name) {
            return None;
        }
        if self.names.len() == MESSAGES_MAX {
            self.names.pop_front().and_then(|oldest| self.messages.remove(&oldest));
        }
        self.last = self.last.max(of_block(block)).next();
        self.names.push_back(name);
        self.messages.insert(name, Message { position: self.last, block: None });
        Some(self.last)
    }

    /// Records a confirmation, and returns the devices that have acknowledged the message before.
    pub(super) fn on_confirmed(&mut self, name: u64, block: Sequence) -> Vec<PublicKey> {
        // A replica that has just woken up may learn of the acknowledgement only afterwards.
        self.on_stored(name, Sequence(block.0.saturating_sub(1)));
        let Some(message) = self.messages.get_mut(&name) else { return Vec::new() };
        if message.block.replace(block).is_some() {
            return Vec::new();
        }
        let earlier = self.acknowledged.iter().filter(|(_, position)| **position >= message.position);
        earlier.map(|(device, _)| *device).collect()
    }

    /// Records that a device has seen the unconfirmed messages up to this one. If that is news,
    /// returns the position up to which the device needs no push.
    pub(super) fn on_seen(&mut self, device: PublicKey, name: u64) -> Option<Sequence> {
        let message = self.messages.get(&name)?;
        if self.acknowledged.get(&device) >= Some(&message.position) {
            return None;
        }
        make_room(&mut self.acknowledged);
        self.acknowledged.insert(device, message.position);
        let seen = self.messages.values().filter(|other| other.position <= message.position);
        seen.filter_map(|other| other.block.map(of_block)).chain([message.position]).max()
    }

    /// Keeps an acknowledgement for the replicas that are offline.
    pub(super) fn keep(&mut self, device: PublicKey, name: u64, signed: Vec<u8>) {
        make_room(&mut self.signed);
        self.signed.insert(device, (name, signed));
    }

    /// Returns the kept acknowledgements, and forgets those whose message is confirmed.
    pub(super) fn take_kept(&mut self) -> Vec<Vec<u8>> {
        let kept = self.signed.values().map(|(_, signed)| signed.clone()).collect();
        self.signed
            .retain(|_, (name, _)| self.messages.get(name).is_some_and(|message| message.block.is_none()));
        kept
    }
}

/// A forgotten acknowledgement costs one push.
fn make_room<T>(table: &mut BTreeMap<PublicKey, T>) {
    if table.len() >= DEVICES_MAX {
        table.pop_first();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PHONE: PublicKey = PublicKey([1; 32]);

    // U19
    #[test]
    fn an_acknowledgement_covers_the_confirmations_of_the_messages_up_to_the_named_one() {
        let mut positions = Positions::default();
        let stored = [10, 11, 12].map(|name| positions.on_stored(name, Sequence(5)).unwrap());
        assert!(of_block(Sequence(5)) < stored[0] && stored[2] < of_block(Sequence(6)));
        assert_eq!(positions.on_stored(11, Sequence(5)), None);
        assert_eq!(positions.on_seen(PHONE, 11), Some(stored[1]));
        assert_eq!([10, 11, 99].map(|name| positions.on_seen(PHONE, name)), [None; 3], "replayed or unknown");
        let covered =
            [(10, 6), (11, 7), (12, 8)].map(|(name, block)| positions.on_confirmed(name, Sequence(block)));
        assert_eq!(covered, [vec![PHONE], vec![PHONE], vec![]]);
    }

    // U19
    #[test]
    fn a_replica_that_slept_applies_an_acknowledgement_after_the_confirmation() {
        let mut positions = Positions::default();
        for (name, block) in [(10, 6), (11, 7), (12, 8)] {
            assert_eq!(positions.on_confirmed(name, Sequence(block)), []);
        }
        assert_eq!(positions.on_seen(PHONE, 11), Some(of_block(Sequence(7))));
    }
}
