//! Finds the new messages that may trigger a notification, each only once.

use super::state::{Notification, State};
use crate::display::room_title;
use outvote_chat::{EntryView, RoomSummary};
use outvote_chat_client::session::NotifyLevel;

impl State {
    /// Queues a notification for an entry, unless it was seen before or is the user's own.
    pub(super) fn queue_notification(&mut self, room: &RoomSummary, entry: &EntryView, is_to_me: bool) {
        let notified_up_to = self.notified_up_to.entry(room.room.clone()).or_default();
        if entry.index < *notified_up_to {
            return;
        }
        *notified_up_to = entry.index + 1;
        if self.unconfirmed.confirm(entry) {
            return;
        }
        // An edit notifies only the users whom it mentions.
        if (entry.is_message() || entry.notify.contains(&self.key)) && !entry.hidden && entry.key != self.key
        {
            self.push_notification(room, Some(entry), is_to_me);
        }
    }

    pub(super) fn push_notification(
        &mut self,
        room: &RoomSummary,
        entry: Option<&EntryView>,
        is_to_me: bool,
    ) {
        let title = room_title(room, &self.people, &self.names);
        let is_direct = room.direct.is_some();
        let default_level = NotifyLevel::default_for(room);
        let entry = entry.cloned();
        self.new_events.push(Notification {
            room: room.room.clone(),
            title,
            is_direct,
            default_level,
            is_to_me,
            entry,
        });
    }

    /// Queues notifications for the activity that a new room list shows.
    pub(super) fn compare(&mut self, rooms: &[RoomSummary]) {
        for room in rooms {
            let notified_up_to = self.notified_up_to.get(&room.room).copied();
            if notified_up_to.is_some() && self.room.as_ref() == Some(&room.room) {
                // The current room's entries arrive individually through `Update::Entries`.
                continue;
            }
            // In a newly listed room, only direct messages trigger a notification.
            if let Some(notified_up_to) =
                notified_up_to.or((self.is_listed && room.direct.is_some()).then_some(0))
            {
                let is_named = room.mentions > self.summary_of(&room.room).map_or(0, |known| known.mentions);
                match &room.latest {
                    Some(latest) if latest.index >= notified_up_to => {
                        self.queue_notification(room, latest, is_named || latest.notify.contains(&self.key));
                    }
                    _ if is_named && room.next_index > notified_up_to => {
                        self.push_notification(room, None, true)
                    }
                    _ => {}
                }
            }
            let notified_up_to = self.notified_up_to.entry(room.room.clone()).or_default();
            *notified_up_to = (*notified_up_to).max(room.next_index);
        }
    }
}
