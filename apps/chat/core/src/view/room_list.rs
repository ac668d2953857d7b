//! A client's list of the user's rooms, most recently active first, with unread counts.

use crate::formats::{Content, EditTag, EntryView, ReadMark, RoomSummary, edited_text, with_text};
use outvote_sdk::PublicKey;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// A user's rooms as the client knows them, with the read position in each.
#[derive(Clone, Debug)]
pub struct RoomList {
    me: PublicKey,
    rooms: BTreeMap<String, RoomSummary>,
    /// The room names, most recently active first.
    order: Vec<String>,
    read: BTreeMap<String, u64>,
}

impl RoomList {
    /// Creates an empty list for the user `me`, with previously saved read positions.
    #[must_use]
    pub fn new(me: PublicKey, marks: impl IntoIterator<Item = ReadMark>) -> Self {
        let read = marks.into_iter().map(|mark| (mark.room, mark.next)).collect();
        Self { me, rooms: BTreeMap::new(), order: Vec::new(), read }
    }

    /// Returns the read position in each room, to be saved and sent with the next query.
    #[must_use]
    pub fn marks(&self) -> Vec<ReadMark> {
        self.read.iter().map(|(room, next)| ReadMark { room: room.clone(), next: *next }).collect()
    }

    /// Replaces the rooms with the summaries from a replica. On first use, all rooms count as fully
    /// read. A room to which the user is added later starts as entirely unread.
    pub fn replace(&mut self, rooms: impl IntoIterator<Item = RoomSummary>) {
        self.rooms = rooms.into_iter().map(|room| (room.room.clone(), room)).collect();
        self.order = self.rooms.keys().cloned().collect();
        self.order.sort_by_key(|name| self.rooms.get(name).map(rank));
        let is_first = self.read.is_empty();
        for (name, room) in &self.rooms {
            let is_new = !is_first && room.role.is_some();
            self.read.entry(name.clone()).or_insert(if is_new { 0 } else { room.next_index });
        }
    }

    /// Updates a room's preview, unread count and rank for a newly received entry.
    pub fn take(&mut self, room: &str, entry: &EntryView) {
        let read = self.read.get(room).copied().unwrap_or(0);
        let Some(summary) = self.rooms.get_mut(room) else { return };
        if entry.index < summary.next_index {
            return;
        }
        summary.next_index = entry.index + 1;
        // G93: the preview keeps no text that an edit has replaced.
        if let Some(latest) = &mut summary.latest
            && let Some(content) =
                edited_text(latest, entry).and_then(|text| with_text(&latest.content, &text))
        {
            latest.content = Content::preview(&content);
            EditTag(entry.index).put_into(&mut latest.notify);
        }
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
        // Only this room's rank has changed, so the list needs no full sort.
        let own = self.rooms.get(room).map(rank);
        self.order.retain(|name| name != room);
        let at = self.order.partition_point(|name| self.rooms.get(name).map(rank) < own);
        self.order.insert(at, room.into());
    }

    /// Marks a room as fully read.
    pub fn read(&mut self, room: &str) {
        if let Some(summary) = self.rooms.get_mut(room) {
            summary.unread = 0;
            summary.mentions = 0;
            self.read.insert(room.into(), summary.next_index);
        }
    }

    /// Returns the rooms, most recently active first.
    #[must_use]
    pub fn rooms(&self) -> Vec<&RoomSummary> {
        self.order.iter().filter_map(|name| self.rooms.get(name)).collect()
    }

    /// Returns the summary of the named room.
    #[must_use]
    pub fn room(&self, name: &str) -> Option<&RoomSummary> {
        self.rooms.get(name)
    }
}

/// Returns a room's sort key: newest activity first, and then by name.
fn rank(room: &RoomSummary) -> (Reverse<u64>, &str) {
    (Reverse(room.latest.as_ref().map_or(room.created_us, |entry| entry.time_us)), &room.room)
}
