//! Tracks how far the user has read. A message counts as read only once it was on the screen while
//! the user was watching, and so were the unread messages before it.

use super::state::State;
use outvote_chat::view::Item;
use outvote_chat::{Change, Content, EntryView, ReadMark};
use std::ops::Range;

/// The reading of the room on screen, since the user has entered it.
#[derive(Debug, Default)]
pub(super) struct Visit {
    /// True once the room's entries have arrived.
    pub(super) is_loaded: bool,
    /// True once the view has moved to the first unread message.
    is_placed: bool,
    /// The index after the user's last own message or their arrival. Nothing before it is unread.
    caught_up: u64,
    /// The first message that was unread when the user entered.
    pub(super) new_from: Option<u64>,
    /// From the first item whose start was last drawn, to the first whose end was below the screen.
    visible: Option<Range<u64>>,
    /// A message that did not fit on the screen, and whose start the user has reached.
    started: Option<u64>,
    /// The position that the user has reached, if it is further than before the visit.
    pub(super) read_to: Option<u64>,
}

impl State {
    /// Notes the entries that have arrived for the room on screen.
    pub(super) fn note_arrival(&mut self, entries: &[EntryView]) {
        let is_own = |entry: &&EntryView| match Content::read(&entry.content) {
            Some(Content::Changed { person, change: Change::Joined | Change::Invited, .. }) => {
                person == self.key
            }
            _ => entry.key == self.key && entry.is_message(),
        };
        let caught_up = entries.iter().rfind(is_own).map_or(0, |entry| entry.index + 1);
        self.visit.caught_up = self.visit.caught_up.max(caught_up);
        self.visit.is_loaded = true;
    }

    /// Counts the whole room on screen as read, because the user has said so.
    pub(super) fn catch_up(&mut self) {
        self.visit.caught_up = self.next();
        self.back = 0;
    }

    /// Returns the message at which the view has to open, once for each visit.
    pub(super) fn take_first_unread(&mut self) -> Option<u64> {
        if self.visit.is_placed || !self.visit.is_loaded || !self.is_listed {
            return None;
        }
        self.visit.is_placed = true;
        let room = self.room.clone()?;
        let is_member = self.summary_of(&room).is_some_and(|summary| summary.role.is_some());
        let has_start = self.visit.caught_up > 0 || self.timeline.has(0);
        // A room that the user has never read opens at its end, unless their part of it is in view.
        let first_position = if is_member && has_start { 0 } else { self.next() };
        self.seen.entry(room).or_insert(first_position);
        self.visit.new_from = self.first_unread();
        self.visit.new_from
    }

    fn first_unread(&self) -> Option<u64> {
        let from = self.visit.caught_up.max(*self.seen.get(self.room.as_ref()?)?);
        let (first, last) = self.timeline.span()?;
        if from < first {
            return Some(from);
        }
        let is_unread = |item| matches!(item, Item::Message(message) if !message.is_deleted);
        (from..=last).find(|index| self.timeline.item(*index).is_some_and(is_unread))
    }

    /// Returns true if an unread message has passed the top of the screen unseen.
    pub(super) fn has_unread_above(&self) -> bool {
        let Some(first) = self.first_unread() else { return false };
        let Some(visible) = &self.visit.visible else { return false };
        first < visible.start && !(self.visit.started == Some(first) && visible.start <= first + 1)
    }

    /// Records the items that are on the screen now.
    pub(super) fn show(&mut self, visible: Range<u64>) {
        self.visit.visible = self.visit.is_placed.then_some(visible);
        self.mark_read();
    }

    /// Returns true if the room's end is on screen, and the terminal has not lost the focus.
    fn is_end_visible(&self) -> bool {
        self.visit.visible.is_some() && self.back == 0 && self.has_focus != Some(false)
    }

    /// Returns true if the user has read the room to its end, and is watching it.
    pub(super) fn is_end_seen(&self) -> bool {
        self.is_end_visible() && self.is_watched() && !self.has_unread_above()
    }

    /// Moves the position past the messages that the user sees. The room list counts no unread
    /// messages in a room whose end is on screen.
    pub(super) fn mark_read(&mut self) {
        let Some(room) = self.room.clone() else { return };
        let Some(visible) = self.visit.visible.clone() else { return };
        if self.is_watched() && !self.has_unread_above() {
            self.visit.started = (visible.end < self.next()).then_some(visible.end).filter(|_| self.back > 0);
            if self.seen.get(&room).is_none_or(|seen| *seen < visible.end) {
                self.seen.insert(room.clone(), visible.end);
                self.visit.read_to = Some(visible.end);
            }
        }
        if self.is_end_visible() {
            self.rooms.read(&room);
            self.unconfirmed.mark_read(&room);
        }
    }

    /// Returns the positions to save, which exclude the messages that nobody has seen.
    pub(super) fn seen_marks(&self) -> Vec<ReadMark> {
        let seen =
            |ReadMark { room, next }| ReadMark { next: self.seen.get(&room).copied().unwrap_or(next), room };
        self.rooms.marks().into_iter().map(seen).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::super::keyboard::on_event;
    use super::super::view::draw;
    use super::super::worker::Update;
    use super::*;
    use outvote::PublicKey;
    use ratatui::Terminal;
    use ratatui::backend::TestBackend;
    use ratatui::crossterm::event::{Event, KeyCode};

    /// Ada has read the lobby's first message, and watches it on a screen with ten free rows.
    fn watching() -> State {
        let marks = vec![ReadMark { room: "lobby".into(), next: 1 }];
        let mut state = State::new("ada".into(), PublicKey([1; 32]), marks, Some("lobby".into()));
        state.is_listed = true;
        state.has_focus = Some(true);
        state
    }

    /// Delivers messages of this many lines each, and returns the screen.
    fn receive(state: &mut State, indices: Range<u64>, lines: usize) -> String {
        let message = |index| EntryView {
            index,
            sequence: 1,
            position: 0,
            author: "ben".into(),
            key: PublicKey([2; 32]),
            time_us: 1,
            notify: Vec::new(),
            content: Content::text(format!("start {index}{}", "\nmore".repeat(lines - 1))).encode(),
            hidden: false,
        };
        state.apply_update(Update::Entries { room: "lobby".into(), entries: indices.map(message).collect() });
        screen(state)
    }

    fn screen(state: &mut State) -> String {
        let mut terminal = Terminal::new(TestBackend::new(60, 15)).unwrap();
        terminal.draw(|frame| draw(frame, state)).unwrap();
        terminal.backend().to_string()
    }

    fn press(state: &mut State, key: KeyCode, times: usize) {
        for _ in 0..times {
            on_event(state, &Event::Key(key.into()));
            screen(state);
        }
    }

    #[test]
    fn a_room_opens_at_its_first_unread_message_and_only_the_visible_ones_are_read() {
        let mut state = watching();
        let shown = receive(&mut state, 0..10, 4);
        assert!(shown.contains("new") && shown.contains("start 1") && !shown.contains("start 4"), "{shown}");
        assert_eq!(state.visit.read_to, Some(3));
        press(&mut state, KeyCode::PageDown, 4);
        assert_eq!(state.visit.read_to, Some(10));
    }

    #[test]
    fn messages_that_pass_the_screen_unseen_stay_unread_until_the_user_scrolls_to_them() {
        for (count, lines) in [(9, 4), (1, 30)] {
            let mut state = watching();
            receive(&mut state, 0..1, 1);
            let shown = receive(&mut state, 1..1 + count, lines);
            assert!(shown.contains("unread above"), "{shown}");
            assert_eq!((state.visit.read_to, state.seen_marks()[0].next), (None, 1));
            press(&mut state, KeyCode::PageUp, 5);
            press(&mut state, KeyCode::PageDown, 5);
            assert_eq!(state.visit.read_to, Some(1 + count));
        }
    }

    #[test]
    fn an_empty_poll_is_drawn_only_if_it_opens_the_room_or_ends_an_error() {
        let mut state = watching();
        let empty = || Update::Entries { room: "lobby".into(), entries: Vec::new() };
        assert!(state.may_change_with(&empty()));
        let shown = receive(&mut state, 0..3, 1);
        assert!(!state.may_change_with(&empty()));
        assert_eq!(receive(&mut state, 3..3, 1), shown);
        state.apply_update(Update::PollError("no replica responds".into()));
        assert!(state.may_change_with(&empty()));
    }

    #[test]
    fn without_focus_reports_only_a_recent_key_press_counts_as_reading() {
        let mut state = watching();
        state.has_focus = None;
        receive(&mut state, 0..2, 1);
        assert_eq!(state.visit.read_to, None);
        press(&mut state, KeyCode::Left, 1);
        assert_eq!(state.visit.read_to, Some(2));
        state.has_focus = Some(false);
        receive(&mut state, 2..3, 1);
        assert_eq!(state.visit.read_to, Some(2));
    }
}
