//! U30: the latest mark of each device and room, and the content of the file that saves them.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_chat_core::Mark;
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::{decode, encode};
use outvote_sdk::{Digest, PublicKey};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const MARKS_MAX: usize = 32_768;
/// The first bytes of the file, which name its format.
const FORMAT: [u8; 16] = *b"outvote-marks/1\n";

/// A mark whose signature has been verified.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub(crate) struct Record {
    pub(crate) mark: Mark,
    pub(super) signature: Signature,
    /// The users who share their limits with the mark's user.
    pub(super) group: Digest,
    /// False if another replica has sent it, and so has sent it to the others too.
    #[borsh(skip)]
    pub(super) is_from_client: bool,
}

impl Record {
    /// Returns the mark followed by its signature.
    pub(crate) fn signed(&self) -> Vec<u8> {
        encode(&(&self.mark, &self.signature))
    }

    fn name(&self) -> (String, PublicKey) {
        (self.mark.room.clone(), self.mark.device)
    }
}

#[derive(Default)]
pub(super) struct Store {
    /// The marks by their position in the order of arrival.
    records: BTreeMap<u64, Arc<Record>>,
    by_name: BTreeMap<(String, PublicKey), u64>,
    by_group: BTreeMap<Digest, BTreeSet<u64>>,
    next_order: u64,
}

impl Store {
    /// Reads a file's content. Returns `None` if it is damaged, and drops another cluster's marks.
    pub(super) fn decode(bytes: &[u8], cluster: Digest) -> Option<Self> {
        let (saved_for, records): (Digest, Vec<Record>) = decode(bytes.strip_prefix(&FORMAT)?).ok()?;
        let mut store = Self::default();
        for record in records.into_iter().filter(|_| saved_for == cluster) {
            store.insert(Arc::new(record));
        }
        Some(store)
    }

    pub(super) fn encode(records: &[Arc<Record>], cluster: Digest) -> Vec<u8> {
        let records: Vec<&Record> = records.iter().map(Arc::as_ref).collect();
        encode(&(FORMAT, cluster, records))
    }

    /// Returns true unless the store has a mark of that device and room that is at least as late.
    pub(super) fn is_new(&self, mark: &Mark) -> bool {
        let order = self.by_name.get(&(mark.room.clone(), mark.device));
        order.and_then(|order| self.records.get(order)).is_none_or(|known| known.mark.time < mark.time)
    }

    pub(super) fn insert(&mut self, record: Arc<Record>) {
        if let Some(order) = self.by_name.get(&record.name()).copied().or_else(|| self.surplus()) {
            self.remove(order);
        }
        self.by_name.insert(record.name(), self.next_order);
        self.by_group.entry(record.group).or_default().insert(self.next_order);
        self.records.insert(self.next_order, record);
        self.next_order += 1;
    }

    /// Returns the mark that must make room for another one, if the store is full.
    fn surplus(&self) -> Option<u64> {
        if self.records.len() < MARKS_MAX {
            return None;
        }
        self.by_group.values().max_by_key(|orders| orders.len())?.first().copied()
    }

    fn remove(&mut self, order: u64) {
        let Some(record) = self.records.remove(&order) else { return };
        self.by_name.remove(&record.name());
        let orders = self.by_group.entry(record.group).or_default();
        orders.remove(&order);
        if orders.is_empty() {
            self.by_group.remove(&record.group);
        }
    }

    /// Returns the marks from this position on, and the position after them.
    pub(super) fn since(&self, order: u64) -> (Vec<Arc<Record>>, u64) {
        (self.records.range(order..).map(|(_, record)| Arc::clone(record)).collect(), self.next_order)
    }

    /// Returns a room's marks, the last to arrive first.
    pub(super) fn in_room(&self, room: &str) -> Vec<Arc<Record>> {
        let names = (room.to_owned(), PublicKey([0; 32]))..=(room.to_owned(), PublicKey([0xff; 32]));
        self.latest_first(&self.by_name.range(names).map(|(_, order)| *order).collect())
    }

    /// Returns a group's marks, the last to arrive first.
    pub(super) fn of_group(&self, group: &Digest) -> Vec<Arc<Record>> {
        self.by_group.get(group).map_or_else(Vec::new, |orders| self.latest_first(orders))
    }

    fn latest_first(&self, orders: &BTreeSet<u64>) -> Vec<Arc<Record>> {
        orders.iter().rev().filter_map(|order| self.records.get(order)).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_sdk::protocol::WallTime;

    fn record(user: u8, room: &str, time: u64) -> Arc<Record> {
        let key = PublicKey([user; 32]);
        let mark = Mark {
            device: key,
            user: key,
            room: room.into(),
            time: WallTime(time),
            next: time,
            waiting: None,
            is_shared: true,
            is_typing: false,
        };
        Arc::new(Record {
            mark,
            signature: Signature([user; 64]),
            group: Digest(key.0),
            is_from_client: true,
        })
    }

    // U30
    #[test]
    fn a_group_that_fills_the_store_loses_only_its_own_oldest_marks() {
        let mut store = Store::default();
        store.insert(record(1, "lobby", 1));
        for room in 0..MARKS_MAX + 5 {
            store.insert(record(2, &room.to_string(), 1));
        }
        store.insert(record(3, "lobby", 1));
        assert_eq!(store.since(0).0.len(), MARKS_MAX);
        assert_eq!(store.in_room("lobby").len(), 2);
        assert_eq!(["6", "7"].map(|room| store.in_room(room).len()), [0, 1]);
    }

    // U30
    #[test]
    fn the_file_restores_the_latest_marks_of_its_own_cluster_and_a_cut_file_is_noticed() {
        let mut store = Store::default();
        store.insert(record(1, "lobby", 1));
        store.insert(record(1, "lobby", 5));
        let cluster = Digest([7; 32]);
        let file = Store::encode(&store.since(0).0, cluster);
        let restored = Store::decode(&file, cluster).unwrap();
        assert_eq!(restored.in_room("lobby").len(), 1);
        assert_eq!(
            [4, 5, 6].map(|time| restored.is_new(&record(1, "lobby", time).mark)),
            [false, false, true]
        );
        assert!(Store::decode(&file, Digest::ZERO).unwrap().in_room("lobby").is_empty());
        assert!((0..file.len()).all(|length| Store::decode(&file[..length], cluster).is_none()));
    }
}
