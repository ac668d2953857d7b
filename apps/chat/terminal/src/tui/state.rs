//! The state of the full-screen interface.

use super::command_results::TypedCommand;
use super::input::Input;
use super::reading::Visit;
use super::unconfirmed::Unconfirmed;
use super::worker::Update;
use crate::display::{note_voters, room_title};
use outvote::PublicKey;
use outvote_chat::view::{DeliveryStatus, Outbox, People, RoomList, Timeline};
use outvote_chat::{EntryView, MAX_TEXT_BYTES, PollContent, ReadMark, RoomSummary};
use outvote_chat_client::PollResult;
use outvote_chat_client::internal::RoomMarks;
use outvote_chat_client::rooms::RoomNames;
use outvote_chat_client::session::NotifyLevel;
use outvote_operator::unstable::commands::ClusterStatus;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// The maximum number of entries kept in memory while the view is at the end of a room.
const ENTRIES_MAX: usize = 20_000;
/// How long after a key press the user is assumed to be watching the screen.
const WATCHED_AFTER_KEY: Duration = Duration::from_secs(5);

/// A status or error text, which is shown until the next key press.
#[derive(Debug)]
pub(super) struct Notice {
    pub(super) text: String,
    /// True if the notice reports a failure.
    pub(super) is_error: bool,
}

/// A new message from another user, which may trigger a notification.
#[derive(Debug)]
pub(super) struct Notification {
    pub(super) room: String,
    pub(super) title: String,
    pub(super) is_direct: bool,
    /// The room's default notification level, which applies unless the user chose another.
    pub(super) default_level: NotifyLevel,
    /// True if the message mentions the user.
    pub(super) is_to_me: bool,
    /// The message. `None` for an edit in a room that is not on screen, because the room list only
    /// counts those.
    pub(super) entry: Option<EntryView>,
}

/// All the data that the interface displays.
#[derive(Debug)]
pub(super) struct State {
    pub(super) me: String,
    pub(super) key: PublicKey,
    pub(super) rooms: RoomList,
    /// True once the first room list has arrived.
    pub(super) is_listed: bool,
    pub(super) room: Option<String>,
    pub(super) timeline: Timeline,
    pub(super) unconfirmed: Unconfirmed,
    /// The withdrawal index of the current room's last unconfirmed message.
    pub(super) last_withdrawal_index: Option<u64>,
    /// The current room's polls by index, each with its result once that has arrived.
    pub(super) polls: BTreeMap<u64, Option<PollResult>>,
    /// The read marks of the current room's other members.
    pub(super) marks: RoomMarks,
    pub(super) outbox: Outbox,
    pub(super) status: ClusterStatus,
    pub(super) input: Input,
    /// The command whose room is not open yet. Until it is, the input is not sent anywhere.
    pub(super) opening: Option<TypedCommand>,
    /// The drafts of the rooms that are not on screen.
    drafts: BTreeMap<String, Input>,
    /// Whether the terminal has the focus. `None` if it does not report focus, as with tmux by
    /// default.
    pub(super) has_focus: Option<bool>,
    /// When the last key was pressed.
    pub(super) typed_at: Option<Instant>,
    /// The index of the first entry that the user has not seen, in each room that they have read.
    pub(super) seen: BTreeMap<String, u64>,
    pub(super) visit: Visit,
    pub(super) people: People,
    pub(super) names: RoomNames,
    /// The rooms that this device knows to be end-to-end encrypted.
    pub(super) encrypted: BTreeSet<String>,
    /// For each room, the index after the last entry that was considered for a notification.
    pub(super) notified_up_to: BTreeMap<String, u64>,
    /// The new messages that `Notices` has not processed yet.
    pub(super) new_events: Vec<Notification>,
    /// An invitation link created in this session. It is printed on exit, because it cannot be
    /// copied from a multi-column screen.
    pub(super) link: Option<String>,
    pub(super) poll_error: Option<String>,
    pub(super) notice: Option<Notice>,
    /// How many rows the view is scrolled up from the end of the room.
    pub(super) back: usize,
    /// The number of rows that `PageUp` and `PageDown` scroll. It is set during drawing.
    pub(super) page: usize,
    /// The index after the last entry that was drawn.
    pub(super) drawn: u64,
    /// True if the view is scrolled close to the oldest loaded entry.
    pub(super) is_near_first: bool,
    /// The index before which older entries were last requested.
    requested_before: u64,
}

impl State {
    pub(super) fn new(me: String, key: PublicKey, marks: Vec<ReadMark>, room: Option<String>) -> Self {
        Self {
            me,
            key,
            seen: marks.iter().map(|mark| (mark.room.clone(), mark.next)).collect(),
            rooms: RoomList::new(key, marks),
            is_listed: false,
            room,
            timeline: Timeline::default(),
            unconfirmed: Unconfirmed::default(),
            last_withdrawal_index: None,
            polls: BTreeMap::new(),
            marks: RoomMarks::default(),
            outbox: Outbox::default(),
            status: ClusterStatus::default(),
            input: Input::default(),
            opening: None,
            drafts: BTreeMap::new(),
            has_focus: None,
            typed_at: None,
            visit: Visit::default(),
            people: People::default(),
            names: RoomNames::default(),
            encrypted: BTreeSet::new(),
            notified_up_to: BTreeMap::new(),
            new_events: Vec::new(),
            link: None,
            poll_error: None,
            notice: None,
            back: 0,
            page: 1,
            drawn: 0,
            is_near_first: false,
            requested_before: u64::MAX,
        }
    }

    /// Returns false if the screen would look the same after this update.
    pub(super) fn may_change_with(&self, update: &Update) -> bool {
        let is_empty_poll = matches!(update, Update::Entries { entries, .. } if entries.is_empty());
        !is_empty_poll || !self.visit.is_loaded || self.poll_error.is_some()
    }

    /// Applies an update from the background worker. Returns the room to switch to, if it changes.
    pub(super) fn apply_update(&mut self, update: Update) -> Option<String> {
        match update {
            Update::Rooms { rooms, names, encrypted } => {
                self.names = names;
                self.encrypted.extend(encrypted);
                rooms.iter().for_each(|room| self.people.note_room(room));
                self.compare(&rooms);
                self.rooms.replace(rooms);
                self.is_listed = true;
                if self.room.is_none() {
                    // Clear the error here, because without a room no entries will arrive to clear
                    // it.
                    self.poll_error = None;
                    let first = self.neighbour(0).filter(|_| self.opening.is_none());
                    return first.inspect(|first| self.enter(first));
                }
                self.mark_read();
            }
            Update::Entries { room, entries } if self.room.as_ref() == Some(&room) => {
                self.poll_error = None;
                if self.back == 0 && !entries.is_empty() {
                    self.timeline.keep_latest(ENTRIES_MAX);
                }
                self.note_arrival(&entries);
                for entry in entries {
                    self.people.note(entry.key, &entry.author);
                    if self
                        .notified_up_to
                        .get(&room)
                        .is_some_and(|notified_up_to| entry.index >= *notified_up_to)
                        && let Some(summary) = self.summary_of(&room).cloned()
                    {
                        self.queue_notification(&summary, &entry, entry.notify.contains(&self.key));
                    }
                    if PollContent::read(&entry.notify, &entry.content).is_some() {
                        self.polls.entry(entry.index).or_default();
                    }
                    self.unconfirmed.confirm(&entry);
                    self.rooms.take(&room, &entry);
                    self.timeline.take(entry);
                }
                self.mark_read();
                self.remove_delivered();
            }
            Update::Poll { room, index, result } if self.room.as_ref() == Some(&room) => {
                self.take_poll(index, result)
            }
            Update::Marks { room, marks } if self.room.as_ref() == Some(&room) => self.marks = marks,
            // Ignore updates for a room that is no longer on screen.
            Update::Entries { .. } | Update::Poll { .. } | Update::Marks { .. } => {}
            Update::Profiles(people) => self.people.update_from(people),
            Update::Unconfirmed(rooms) => self.take_unconfirmed(rooms),
            Update::Status(status) => self.status = status,
            Update::Delivery { id, sending } => {
                self.outbox.learn(id, sending);
                self.remove_delivered();
            }
            Update::PollError(poll_error) => self.poll_error = Some(poll_error),
            Update::Note { text, is_error } => self.notice = Some(Notice { text, is_error }),
            Update::Command { command, text, result } => return self.finish_command(&command, text, result),
        }
        None
    }

    fn take_poll(&mut self, index: u64, result: Option<PollResult>) {
        let Some(result) = result else { return drop(self.polls.remove(&index)) };
        note_voters(&result, &mut self.people);
        self.polls.insert(index, Some(result));
    }

    fn take_unconfirmed(&mut self, rooms: BTreeMap<String, Vec<EntryView>>) {
        for (room, entry) in self.unconfirmed.replace(rooms) {
            self.people.note(entry.key, &entry.author);
            if let Some(summary) = self.summary_of(&room).filter(|_| entry.key != self.key).cloned() {
                self.push_notification(&summary, Some(&entry), entry.notify.contains(&self.key));
            }
        }
        self.mark_read();
    }

    /// Returns the index after the last loaded entry of the current room.
    pub(super) fn next(&self) -> u64 {
        self.timeline.span().map_or(0, |(_, last)| last + 1)
    }

    pub(super) fn summary_of(&self, room: &str) -> Option<&RoomSummary> {
        self.rooms.room(room)
    }

    /// Returns the total number of unread messages in all rooms.
    pub(super) fn unread(&self) -> u32 {
        self.rooms.rooms().iter().map(|room| self.unread_in(room)).fold(0, u32::saturating_add)
    }

    /// Returns the number of a room's unread messages, whether or not they are confirmed.
    pub(super) fn unread_in(&self, room: &RoomSummary) -> u32 {
        room.unread.saturating_add(self.unconfirmed.unread(&room.room, &self.key))
    }

    /// Returns true if one of the user's messages is neither confirmed nor stored by the replicas.
    pub(super) fn has_unsent(&self) -> bool {
        let not_shown = |room| self.unconfirmed.not_shown(room, &self.key, self.outbox.of_room(room));
        self.outbox.messages().iter().flat_map(|one| not_shown(&one.room)).any(|one| one.is_open())
    }

    /// Returns true if the user is watching the screen. If the terminal does not report focus, a
    /// recent key press decides.
    pub(super) fn is_watched(&self) -> bool {
        self.has_focus.unwrap_or_else(|| self.typed_at.is_some_and(|at| at.elapsed() < WATCHED_AFTER_KEY))
    }

    /// Removes sent messages from the pending list once they appear in the timeline, and no
    /// earlier.
    fn remove_delivered(&mut self) {
        if let Some(room) = &self.room {
            self.outbox.settle(room, self.next());
        }
    }

    /// Returns the index before which to load older entries, if the view is near the oldest loaded
    /// one.
    pub(super) fn next_page_end(&mut self) -> Option<u64> {
        let (first, _) = self.timeline.span()?;
        let is_wanted = self.is_near_first && (1..self.requested_before).contains(&first);
        is_wanted.then(|| self.requested_before = first).map(|()| first)
    }

    /// Returns true if the room list has arrived and there is no room to write in.
    pub(super) fn has_no_room(&self) -> bool {
        self.is_listed && self.room.is_none()
    }

    /// Switches to another room.
    pub(super) fn enter(&mut self, room: &str) {
        self.opening = None;
        if self.room.as_deref() != Some(room) {
            self.timeline = Timeline::default();
            self.visit = Visit::default();
            self.polls.clear();
            self.marks = RoomMarks::default();
            self.poll_error = None;
            self.back = 0;
            self.drawn = 0;
            self.requested_before = u64::MAX;
            // Each room has its own draft, so that a text is not sent to the wrong room.
            let draft = self.drafts.remove(room).unwrap_or_default();
            let previous_draft = std::mem::replace(&mut self.input, draft);
            match self.room.replace(room.into()) {
                Some(left) => drop(self.drafts.insert(left, previous_draft)),
                // The text was typed before any room was open.
                None => self.take_along(previous_draft),
            }
        }
    }

    /// Continues with a text that was typed before the room on screen was open, below its draft.
    pub(super) fn take_along(&mut self, mut typed: Input) {
        if !typed.text().is_empty() {
            if !self.input.text().is_empty() {
                typed.prepend_line(self.input.text());
            }
            self.input = typed;
        }
    }

    /// Turns the rejected messages into drafts, so that they outlast the program. Returns true if
    /// there were any.
    pub(super) fn keep_rejected(&mut self) -> bool {
        let mut rejected = self.outbox.messages().to_vec();
        rejected.retain(|message| matches!(message.sending, DeliveryStatus::Refused { .. }));
        for message in rejected.iter().rev() {
            self.input_of(Some(&message.room)).prepend_line(&message.text);
        }
        !rejected.is_empty()
    }

    /// Restores drafts from an earlier session or from another device.
    pub(super) fn take_drafts(&mut self, drafts: BTreeMap<String, String>) {
        for (room, text) in drafts {
            // Unlike typing, this accepts a draft that is too long for one message.
            self.input_of(Some(&room)).prepend_line(&text);
        }
    }

    /// Returns the draft of a room, which is the text field if the room is on screen.
    pub(super) fn input_of(&mut self, room: Option<&str>) -> &mut Input {
        match room {
            Some(room) if self.room.as_deref() != Some(room) => self.drafts.entry(room.into()).or_default(),
            _ => &mut self.input,
        }
    }

    /// Returns each room's draft. A draft that was in `before` and is now gone is returned as an
    /// empty text.
    pub(super) fn drafts(&self, before: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let all = self.drafts.iter().chain(self.room.iter().map(|room| (room, &self.input)));
        let kept = all.filter(|(room, input)| !input.text().is_empty() || before.contains_key(*room));
        kept.map(|(room, input)| (room.clone(), input.text().into())).collect()
    }

    /// Returns the display name of the current room.
    pub(super) fn title(&self) -> Option<String> {
        let room = self.room.as_ref()?;
        let title = self.summary_of(room).map(|known| room_title(known, &self.people, &self.names));
        Some(title.unwrap_or_else(|| outvote_chat::terminal::escape_name(&self.names.of(room)).into()))
    }

    /// Returns the room `step` positions further down the list, wrapping around.
    pub(super) fn neighbour(&self, step: isize) -> Option<String> {
        let rooms = self.rooms.rooms();
        let count = isize::try_from(rooms.len()).ok().filter(|count| *count > 0)?;
        let at = rooms.iter().position(|room| Some(&room.room) == self.room.as_ref());
        let next = match at {
            Some(at) => (isize::try_from(at).unwrap_or(0) + step).rem_euclid(count),
            None => 0,
        };
        rooms.get(usize::try_from(next).unwrap_or(0)).map(|room| room.room.clone())
    }

    /// Inserts pasted text into the text field, keeping its line breaks.
    pub(super) fn paste(&mut self, text: &str) {
        // Terminals send pasted line breaks as carriage returns, like the Enter key.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        if !self.input.insert(text.trim_end_matches('\n')) {
            let text = format!("the pasted text is too long: a message is limited to {MAX_TEXT_BYTES} bytes");
            self.notice = Some(Notice { text, is_error: true });
        }
    }

    /// Moves the typed text into the outbox, and returns its ID, room and text.
    pub(super) fn submit(&mut self) -> Option<(u64, String, String)> {
        let room = self.room.clone()?;
        if self.input.text().trim().is_empty() {
            return None;
        }
        let text = self.input.take();
        // A leading `//` escapes a message that starts with a slash.
        let text = if text.starts_with("//") { text[1..].into() } else { text };
        self.back = 0;
        Some((self.outbox.add(&room, &text), room, text))
    }
}
