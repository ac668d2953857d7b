//! The messages that wait for the quorum, until their rooms' timelines show them.

use crate::display::items_of;
use outvote::PublicKey;
use outvote_chat::view::{Item, MessageId, Outgoing};
use outvote_chat::{Content, EntryView};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub(super) struct Unconfirmed {
    rooms: BTreeMap<String, Vec<EntryView>>,
    /// Every message that was shown here, so that none notifies twice.
    known: BTreeSet<MessageId>,
    /// Those that were on the screen.
    read: BTreeSet<MessageId>,
    /// Those that have since arrived as confirmed entries.
    confirmed: BTreeSet<MessageId>,
}

fn id_of(entry: &EntryView) -> MessageId {
    MessageId::of(&entry.key, &entry.content)
}

impl Unconfirmed {
    /// Takes the replicas' current messages, and returns the new ones with their rooms.
    pub(super) fn replace(&mut self, rooms: BTreeMap<String, Vec<EntryView>>) -> Vec<(String, EntryView)> {
        self.rooms = rooms;
        let all =
            self.rooms.iter().flat_map(|(room, entries)| entries.iter().map(move |entry| (room, entry)));
        let new = all.filter(|(_, entry)| self.known.insert(id_of(entry)));
        new.map(|(room, entry)| (room.clone(), entry.clone())).collect()
    }

    /// Records a confirmed entry. Returns true if it was shown here before.
    pub(super) fn confirm(&mut self, entry: &EntryView) -> bool {
        let is_known = !self.known.is_empty() && self.known.contains(&id_of(entry));
        if is_known {
            self.confirmed.insert(id_of(entry));
        }
        is_known
    }

    fn of_room(&self, room: &str) -> impl Iterator<Item = &EntryView> {
        self.rooms.get(room).into_iter().flatten().filter(|entry| !self.confirmed.contains(&id_of(entry)))
    }

    pub(super) fn last(&self, room: &str) -> Option<&EntryView> {
        self.of_room(room).last()
    }

    /// Returns the ID of another user's last message in a room.
    pub(super) fn last_of_others(&self, room: &str, me: &PublicKey) -> Option<MessageId> {
        self.of_room(room).filter(|entry| entry.key != *me).last().map(id_of)
    }

    pub(super) fn items(&self, room: &str) -> Vec<Item> {
        items_of(self.of_room(room).cloned().collect())
    }

    pub(super) fn mark_read(&mut self, room: &str) {
        self.read.extend(self.rooms.get(room).into_iter().flatten().map(id_of));
    }

    /// Returns the number of other users' messages in a room that were not on the screen yet.
    pub(super) fn unread(&self, room: &str, me: &PublicKey) -> u32 {
        let unread =
            self.of_room(room).filter(|entry| entry.key != *me && !self.read.contains(&id_of(entry)));
        unread.count().try_into().unwrap_or(u32::MAX)
    }

    /// Returns the user's outgoing messages that are not among the room's unconfirmed ones.
    pub(super) fn not_shown<'a>(
        &self,
        room: &str,
        me: &PublicKey,
        outgoing: impl Iterator<Item = &'a Outgoing>,
    ) -> Vec<&'a Outgoing> {
        let mut outgoing: Vec<&Outgoing> = outgoing.collect();
        for entry in self.rooms.get(room).into_iter().flatten().filter(|entry| entry.key == *me) {
            let text = Content::as_text(&entry.content);
            if let Some(at) = outgoing.iter().position(|one| one.is_open() && one.text == text) {
                outgoing.remove(at);
            }
        }
        outgoing
    }
}
