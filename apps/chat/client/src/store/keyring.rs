//! The keys and verified state that a device stores for encrypted rooms, in one file next to its
//! signing key.

use super::pins::PinRecord;
use super::removals::Removals;
use super::shared_record::SharedRecord;
use super::signed_lists::SignedLists;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_chat_core::sealed::{DecryptionKey, EncryptionStatus, KeyHistory, RoomKey, TitleEntry};
use outvote_sdk::{Digest, PublicKey};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How many of a room's submitted rotations are remembered. Only the latest can still be committed.
const SUBMITTED_ROTATIONS: usize = 8;

/// The contents of the keyring file, as JSON. For compatibility, fields are only ever added.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct KeyringData {
    /// The ID of the cluster in which the rosters and device lists were verified.
    pub(super) cluster: Hex,
    /// The identity key of this device's user, once it is known.
    pub(super) person: Hex,
    /// This device's decryption keys, newest last.
    pub(crate) secrets: Vec<OwnSecret>,
    /// K11: the highest version of its encryption key that this device has submitted or reported.
    pub(crate) key_version: Option<u32>,
    /// True from a move to a new cluster until `key_version` is lowered to that cluster's version.
    pub(crate) has_moved: bool,
    /// True while the file of the user's own device lists still comes from an earlier cluster.
    pub(crate) has_inherited_lists: bool,
    /// The earlier cluster to which the read positions still refer, if there is one.
    pub(crate) read_in: Hex,
    pub(crate) signed_lists: SignedLists,
    /// The version of the last encryption key that was reported as the work of a copy.
    pub(crate) reported_version: Option<u32>,
    /// The encrypted rooms, by the names under which replicas know them.
    pub(crate) rooms: BTreeMap<String, SharedRecord>,
    /// The public rooms that this device has used. A public room never becomes private.
    pub(crate) public: BTreeSet<String>,
    /// Each user's verified device lists, by the user's key.
    pub(crate) lists: BTreeMap<String, Hex>,
    /// K13: the verified names, by key in hexadecimal.
    pub(crate) names: BTreeMap<String, String>,
    /// The labels of invitation links that this device created, by the link's key.
    pub(crate) labels: BTreeMap<String, String>,
    /// The index of the first unread entry in the notebook, which synchronises the user's devices.
    pub(crate) notebook: u64,
    /// The notes that are already synchronised between the user's devices, by kind and room.
    #[serde(rename = "noted")]
    pub(crate) synced_notes: BTreeMap<String, Hex>,
    pub(crate) pins: PinRecord,
    /// The keys of the invitation links with which `ChatClient::open_or_join` has joined.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) redeemed: BTreeSet<String>,
    #[serde(skip_serializing_if = "Removals::is_empty")]
    pub(crate) removals: Removals,
    /// The key of a recovery code that this device has created, until it has got the room keys.
    pub(crate) unshared_code: Hex,
    /// The rooms whose keys that code has got so far.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) rooms_of_unshared_code: BTreeSet<String>,
    /// The key and the decryption secret of the code that a recovery has replaced, until its room
    /// keys are fetched. That code is cancelled, so the recovery cannot be repeated.
    pub(super) replaced_code: Hex,
    /// True once the user has been asked whether to create a recovery code.
    pub(crate) was_asked_for_code: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) deletions: Vec<Deletion>,
}

/// A message that the user has deleted or edited, and whose file or earlier texts may still exist.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Deletion {
    pub(crate) room: String,
    pub(crate) index: u64,
    /// The digest of the message's file, if the replicas keep that file in their state.
    pub(crate) file: Hex,
    /// When the user asked for the deletion, in microseconds since the Unix epoch.
    pub(crate) time_us: u64,
    /// G95: the room's record of the deletion, if the message was imported.
    #[serde(default)]
    pub(crate) import: Hex,
    /// G93: true if an edit is committed, and only the texts before it are to be deleted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_edit: bool,
}

/// The secret half of one of this device's encryption keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct OwnSecret {
    secret: Hex,
    /// The creation time, in microseconds since the Unix epoch.
    #[serde(rename = "made_us")]
    pub(crate) created_us: u64,
    /// True once the replicas have been seen to list the public half.
    pub(crate) is_set: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RoomRecord {
    /// The local name that the user types for a room whose ID is random.
    pub(crate) name: Option<String>,
    /// True once the user has used the local name, after which it is not reassigned automatically.
    pub(crate) is_typed: bool,
    /// The room's current title entry, and that entry's index.
    pub(super) title: Hex,
    /// The room keys, by the ID of the rotation that introduced each.
    pub(super) keys: BTreeMap<String, Hex>,
    /// The lowest entry index from which the room is known to be encrypted. Once set, it is never
    /// cleared.
    pub(crate) since: Option<u64>,
    /// K3: true if this device created the room.
    pub(crate) is_own: bool,
    /// K3: the key of the link through which this device joined, and the inviter that the link
    /// names.
    pub(crate) link: Hex,
    /// K3: the founder of an ID-named room, as verified before the chat moved to a new cluster.
    pub(crate) founder: Hex,
    /// K14: set if this device joined the room or gave it its first key, or if the user accepted
    /// it. The value is the number of the pinned rotation that the user chose to do without, or 0.
    pub(crate) accepted: Option<u64>,
    /// K11: the IDs of the latest rotations that this device has submitted.
    pub(super) submitted: Vec<Hex>,
    /// K4: the ID of the newest rotation, and when this device first saw it, by its own clock.
    pub(super) first_seen: (Hex, u64),
    /// True from a move to a new cluster until this device has replaced the room's key there.
    pub(crate) has_inherited_key: bool,
    pub(crate) progress: Progress,
}

/// How much of a room's key history has been processed. All of this can be fetched again.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    /// The verified key rotations. `rotations` is their number.
    pub(crate) checked: Hex,
    pub(crate) rotations: u64,
    /// The number of rotations whose names are stored. Older versions stored none.
    pub(crate) named: u64,
    /// The number of the oldest room key that this user is entitled to.
    pub(crate) first_key: u64,
    /// The room's count of key shares when this device last fetched them all.
    pub(crate) shares: u64,
    /// The room's count of key requests, and this device's count of keys, when it last answered all
    /// the requests that it could.
    pub(crate) answered: (u64, usize),
    /// The values of `first_key` and `rotations`, and this device's count of keys, when the device
    /// last had every key that it is entitled to.
    complete: (u64, u64, usize),
    /// The number of the newest rotation after which a title entry was found.
    pub(crate) titled: u64,
    /// The number of the newest rotation that has a title entry, and the highest number of a title
    /// under that rotation's key.
    pub(crate) last_title: (u64, u32),
    /// The time and the key range of this device's last key request. Cleared when some keys arrive.
    #[serde(rename = "asked")]
    pub(crate) last_key_request: Option<(u64, u64, u64)>,
    /// K7: the numbers of the keys that came in a share, until this device has passed them on to
    /// the user's other devices. It is `None` if the origin of the stored keys is unknown, as in
    /// the file of an older version or after a move.
    late_keys: Option<BTreeSet<u64>>,
    /// When an attempt to pass those keys on was last refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) late_keys_refused_us: Option<u64>,
}

/// A value in its canonical encoding, as hexadecimal text.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Hex(String);

impl Hex {
    pub(crate) fn of(value: &impl BorshSerialize) -> Self {
        Self(hex::encode(outvote_sdk::protocol::encode(value)))
    }

    pub(crate) fn read<T: BorshDeserialize>(&self) -> Option<T> {
        // This is faster than `hex::decode`, which grows its result byte by byte.
        let mut bytes = vec![0; self.0.len() / 2];
        hex::decode_to_slice(&self.0, &mut bytes).ok()?;
        borsh::from_slice(&bytes).ok()
    }
}

impl OwnSecret {
    pub(crate) fn generate(created_us: u64) -> Self {
        Self { secret: Hex::of(DecryptionKey::generate().secret()), created_us, is_set: false }
    }

    pub(crate) fn key(&self) -> Option<DecryptionKey> {
        self.secret.read().map(DecryptionKey::from_secret)
    }

    pub(crate) fn encryption_key(&self) -> Option<[u8; 32]> {
        self.key().map(|key| key.encryption_key())
    }
}

impl KeyringData {
    pub(crate) fn room(&mut self, room: &str) -> &mut RoomRecord {
        self.rooms.entry(room.into()).or_default()
    }

    /// Erases the titles and the labels of links, and the notes, which repeat the drafts.
    pub(crate) fn forget_texts(&mut self) {
        self.labels.clear();
        self.synced_notes.clear();
        for room in self.rooms.values_mut() {
            room.name = None;
            room.title = Hex::default();
            // A device that is added again looks for the title.
            room.progress.titled = 0;
        }
    }
}

impl RoomRecord {
    /// Returns true if the room must be encrypted, but none of its rotations has been verified in
    /// this cluster. A successor may lack the room, or its first key.
    pub(crate) const fn may_be_lost(&self) -> bool {
        self.since.is_some() && self.progress.rotations == 0
    }

    pub(crate) fn key(&self, rotation: &Digest) -> Option<RoomKey> {
        self.keys.get(&rotation.to_hex())?.read().map(RoomKey::from_secret)
    }

    pub(crate) fn store_key(&mut self, rotation: &Digest, key: &RoomKey) {
        if self.keys.is_empty() {
            self.progress.late_keys = Some(BTreeSet::new());
        }
        self.keys.insert(rotation.to_hex(), Hex::of(key.secret()));
    }

    /// K9: stores only keys that match their rotation's commitment, which is the same for all
    /// members.
    pub(crate) fn store_verified_keys(&mut self, checked: &KeyHistory, keys: Vec<(u64, RoomKey)>) {
        for (number, key) in keys {
            if let Some(rotation) =
                checked.key(number).filter(|rotation| rotation.commitment == key.commitment())
            {
                self.store_key(&rotation.id, &key);
            }
        }
        let first_key = self.progress.first_key;
        let mut entitled = (first_key..=checked.number()).filter_map(|number| checked.key(number));
        if entitled.all(|rotation| self.keys.contains_key(&rotation.id.to_hex())) {
            self.progress.complete = (first_key, checked.number(), self.key_count());
        }
    }

    fn has_key(&self, checked: &KeyHistory, number: u64) -> bool {
        checked.key(number).is_some_and(|rotation| self.keys.contains_key(&rotation.id.to_hex()))
    }

    /// K7: stores the keys of a share, and records that they must be passed on. A key that this
    /// device had before is not recorded, or two devices would pass it back and forth forever.
    pub(crate) fn store_late_keys(&mut self, checked: &KeyHistory, keys: Vec<(u64, RoomKey)>) {
        let mut numbers: Vec<u64> = keys.iter().map(|(number, _)| *number).collect();
        numbers.retain(|number| !self.has_key(checked, *number));
        self.store_verified_keys(checked, keys);
        numbers.retain(|number| self.has_key(checked, *number));
        self.late_keys(checked).extend(numbers);
    }

    /// Returns the numbers of the keys to pass on. Keys of unknown origin are among them.
    pub(crate) fn late_keys(&mut self, checked: &KeyHistory) -> &mut BTreeSet<u64> {
        let recorded = self.progress.late_keys.take();
        let stored = || (1..=checked.number()).filter(|number| self.has_key(checked, *number)).collect();
        let numbers: BTreeSet<u64> = recorded.unwrap_or_else(stored);
        self.progress.late_keys.insert(numbers)
    }

    /// Returns false if this device is known to have no keys to pass on.
    pub(crate) fn may_have_late_keys(&self) -> bool {
        self.progress.late_keys.as_ref().map_or(self.progress.shares > 0, |numbers| !numbers.is_empty())
    }

    /// Returns false if this device is known to have the keys of all verified rotations from number
    /// `first_key` on. This is much cheaper than decoding the rotations.
    pub(crate) fn may_lack_keys(&self, first_key: u64) -> bool {
        self.progress.complete != (first_key, self.progress.rotations, self.key_count())
    }

    /// Returns true if [`RoomRecord::record_status`] would change nothing.
    pub(crate) fn has_status(&self, status: &EncryptionStatus) -> bool {
        self.since.is_some_and(|since| since <= status.since) && self.progress.first_key == status.first_key
    }

    /// Records from which entry the room is encrypted, and which keys the user is entitled to.
    pub(crate) fn record_status(&mut self, status: &EncryptionStatus) {
        self.since = Some(self.since.map_or(status.since, |since| since.min(status.since)));
        self.progress.first_key = status.first_key;
    }

    pub(crate) fn record_submitted(&mut self, rotation: &Digest) {
        self.submitted.drain(..self.submitted.len().saturating_sub(SUBMITTED_ROTATIONS - 1));
        self.submitted.push(Hex::of(rotation));
    }

    pub(crate) fn has_submitted(&self, rotation: &Digest) -> bool {
        self.submitted.contains(&Hex::of(rotation))
    }

    /// Returns when this device first saw a rotation, if it is the room's newest.
    pub(crate) fn first_seen_us(&self, rotation: &Digest) -> Option<u64> {
        (self.first_seen.0 == Hex::of(rotation)).then_some(self.first_seen.1)
    }

    pub(crate) fn record_seen(&mut self, rotation: &Digest, now_us: u64) {
        self.first_seen = (Hex::of(rotation), self.first_seen_us(rotation).unwrap_or(now_us));
    }

    /// Returns true if the names of some verified rotations have not been stored yet.
    pub(crate) const fn lacks_names(&self) -> bool {
        self.progress.named < self.progress.rotations
    }

    pub(crate) fn key_count(&self) -> usize {
        self.keys.len()
    }

    pub(crate) fn title(&self) -> Option<TitleEntry> {
        self.title.read::<(TitleEntry, u64)>().map(|(message, _)| message)
    }

    /// Returns true if the title comes from a title entry, and not only from an invitation link.
    pub(crate) fn has_numbered_title(&self) -> bool {
        self.title().is_some_and(|title| title.number > 0)
    }

    /// Returns true if a title entry at this index supersedes the known title.
    pub(crate) fn is_newer_title(&self, message: &TitleEntry, index: u64) -> bool {
        self.title
            .read::<(TitleEntry, u64)>()
            .is_none_or(|(old, at)| (old.number, at) < (message.number, index))
    }

    pub(crate) fn update_title(&mut self, message: &TitleEntry, index: u64) {
        if self.is_newer_title(message, index) {
            self.title = Hex::of(&(message, index));
        }
    }

    pub(crate) fn link(&self) -> Option<(PublicKey, PublicKey)> {
        self.link.read()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_room_is_searched_for_missing_keys_only_after_a_change() {
        let mut record = RoomRecord::default();
        record.progress.first_key = 1;
        assert!(record.may_lack_keys(1), "older versions kept no record");
        record.store_verified_keys(&KeyHistory::new("attic"), Vec::new());
        assert!(!record.may_lack_keys(1));
        assert!(record.may_lack_keys(2));
        record.progress.rotations = 1;
        assert!(record.may_lack_keys(1));
    }
}
