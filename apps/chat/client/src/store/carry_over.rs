//! H40: lists what a keyring takes along to a new cluster, which may continue from an older state.
//!
//! Keys, removals, the user's own choices and the duty to encrypt are kept. Anything that is not
//! listed here describes the old cluster, and is fetched again.

use super::keyring::{Hex, KeyringData, RoomRecord};
use super::shared_record::SharedRecord;
use outvote_chat_core::sealed::{KeyHistory, TitleEntry, is_random_name};
use outvote_sdk::Digest;

impl KeyringData {
    pub(super) fn carry_over(mut self, cluster: &Digest) -> Self {
        self.remember_removals();
        self.pins.forget();
        self.signed_lists.checked = self.signed_lists.checked.and(Some(0));
        let rooms = self.rooms.into_iter().map(|(id, room)| {
            let record = RoomRecord::clone(&room).carry_over(&id);
            (id, SharedRecord::from(record))
        });
        Self {
            cluster: Hex::of(cluster),
            has_moved: true,
            // A new keyring names no cluster.
            has_inherited_lists: self.cluster != Hex::default(),
            read_in: if self.read_in == Hex::default() { self.cluster } else { self.read_in },
            person: self.person,
            secrets: self.secrets,
            key_version: self.key_version,
            signed_lists: self.signed_lists,
            rooms: rooms.collect(),
            labels: self.labels,
            pins: self.pins,
            redeemed: self.redeemed,
            removals: self.removals,
            unshared_code: self.unshared_code,
            replaced_code: self.replaced_code,
            was_asked_for_code: self.was_asked_for_code,
            ..Self::default()
        }
    }
}

impl RoomRecord {
    fn carry_over(self, room: &str) -> Self {
        // Replicas can announce a move at any time. Without the founder, they could follow it with
        // a history that no member has signed.
        let checked = self.progress.checked.read::<KeyHistory>().filter(|_| is_random_name(room));
        let founder = checked.and_then(|checked| Some(Hex::of(&checked.key(1)?.person)));
        // Like a title from a link, this one gives way to any that the new cluster has.
        let title = self.title().filter(|_| self.since.is_some());
        let title = title.map(|known| Hex::of(&(TitleEntry { number: 0, ..known }, 0_u64)));
        Self {
            founder: founder.unwrap_or(self.founder),
            title: title.unwrap_or(self.title),
            accepted: self.accepted.and(Some(0)),
            has_inherited_key: true,
            name: self.name,
            is_typed: self.is_typed,
            keys: self.keys,
            since: self.since,
            is_own: self.is_own,
            link: self.link,
            submitted: self.submitted,
            first_seen: self.first_seen,
            ..Self::default()
        }
    }
}
