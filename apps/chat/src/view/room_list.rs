//! A person's rooms, that with the latest message first, and what was not read there.

use crate::content::Content;
use crate::question::ReadMark;
use crate::views::{EntryView, RoomSummary};
use outvote_types::PublicKey;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The rooms of one person as they are known, and how far they were read.
#[derive(Clone, Debug)]
pub struct RoomList {
    me: PublicKey,
    rooms: BTreeMap<String, RoomSummary>,
    /// Their names, that with the latest message first.
    order: Vec<String>,
    read: BTreeMap<String, u64>,
}

impl RoomList {
    /// Of this person, who has read so far.
    #[must_use]
    pub fn new(me: PublicKey, marks: impl IntoIterator<Item = ReadMark>) -> Self {
        let read = marks.into_iter().map(|mark| (mark.room, mark.next)).collect();
        Self { me, rooms: BTreeMap::new(), order: Vec::new(), read }
    }

    /// How far each room was read: for the next question, and to be kept.
    #[must_use]
    pub fn marks(&self) -> Vec<ReadMark> {
        self.read.iter().map(|(room, next)| ReadMark { room: room.clone(), next: *next }).collect()
    }

    /// Takes the rooms as a replica counted them. At first all of them were read up to their ends;
    /// in what somebody opens to the reader later, nothing was.
    pub fn replace(&mut self, rooms: impl IntoIterator<Item = RoomSummary>) {
        self.rooms = rooms.into_iter().map(|room| (room.room.clone(), room)).collect();
        self.order = self.rooms.keys().cloned().collect();
        self.order.sort_by_key(|name| self.rooms.get(name).map(rank));
        let is_first = self.read.is_empty();
        for (name, room) in &self.rooms {
            let is_news = !is_first && room.role.is_some();
            self.read.entry(name.clone()).or_insert(if is_news { 0 } else { room.next_index });
        }
    }

    /// Takes an entry that came since.
    pub fn take(&mut self, room: &str, entry: &EntryView) {
        let read = self.read.get(room).copied().unwrap_or(0);
        let Some(summary) = self.rooms.get_mut(room) else { return };
        if entry.index < summary.next_index {
            return;
        }
        summary.next_index = entry.index + 1;
        let is_named_by_edit =
            entry.notify.contains(&self.me) && Content::edited_index(&entry.content).is_some();
        if entry.hidden || !(entry.is_message() || is_named_by_edit) {
            return;
        }
        if entry.is_message() {
            summary.latest = Some(EntryView { content: Content::preview(&entry.content), ..entry.clone() });
        }
        if entry.key != self.me && entry.index >= read {
            summary.unread = summary.unread.saturating_add(1);
            summary.mentions = summary.mentions.saturating_add(u32::from(entry.notify.contains(&self.me)));
        }
        // Only this room moves.
        let own = self.rooms.get(room).map(rank);
        self.order.retain(|name| name != room);
        let at = self.order.partition_point(|name| self.rooms.get(name).map(rank) < own);
        self.order.insert(at, room.into());
    }

    /// The room was read up to its end.
    pub fn read(&mut self, room: &str) {
        if let Some(summary) = self.rooms.get_mut(room) {
            (summary.unread, summary.mentions) = (0, 0);
            self.read.insert(room.into(), summary.next_index);
        }
    }

    /// The rooms, that with the latest message first.
    #[must_use]
    pub fn rooms(&self) -> Vec<&RoomSummary> {
        self.order.iter().filter_map(|name| self.rooms.get(name)).collect()
    }

    /// The room of this name.
    #[must_use]
    pub fn room(&self, name: &str) -> Option<&RoomSummary> {
        self.rooms.get(name)
    }
}

/// Where a room stands in the list.
fn rank(room: &RoomSummary) -> (Reverse<u64>, &str) {
    (Reverse(room.latest.as_ref().map_or(room.created_us, |entry| entry.time_us)), &room.room)
}
