//! Sends the user's read marks, and fetches those of the other members of the room on screen.

use super::attention::Attention;
use super::state::State;
use super::worker::Update;
use crate::context::CommandContext;
use crate::display::list_names;
use outvote_chat::PersonName;
use outvote_chat::view::Item;
use outvote_chat_client::internal::Reading;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};

/// How often the marks of the room on screen are fetched while the user is looking.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// U28: how often typing is announced again, and how long after the last key it ends.
const TYPING_INTERVAL: Duration = Duration::from_secs(4);
/// How many readers or typists are named.
const NAMED_MAX: usize = 5;

/// The last mark that was queued, and when.
#[derive(Default)]
pub(super) struct OwnMarks {
    last: Option<(String, Reading, Instant)>,
}

impl OwnMarks {
    /// U28: queues a mark if the user has seen more of the room on screen, or is typing in it.
    pub(super) fn update(&mut self, state: &State, context: &CommandContext) {
        // The room list spells a room as the replicas store it.
        let Some(room) = state.room.as_ref().filter(|room| state.rooms.room(room).is_some()) else { return };
        if self.last.as_ref().is_some_and(|(other, ..)| other != room) {
            self.stop_typing(context);
            self.last = None;
        }
        let before = self.last.as_ref().map(|(_, reading, _)| *reading).unwrap_or_default();
        let mut reading = before;
        reading.next = state.visit.read_to.unwrap_or(0);
        if state.is_end_seen() {
            reading.waiting = state.last_withdrawal_index;
        }
        let text = state.input.text();
        let is_message = !text.is_empty() && !text.starts_with('/');
        reading.is_typing = is_message && state.typed_at.is_some_and(|at| at.elapsed() < TYPING_INTERVAL);
        let is_due = match &self.last {
            Some((_, last, at)) => *last != reading || reading.is_typing && at.elapsed() >= TYPING_INTERVAL,
            None => reading != Reading::default(),
        };
        if is_due {
            // U29: a position that was reached without sharing must not be shared later.
            let has_read = (reading.next, reading.waiting) != (before.next, before.waiting);
            let mut news = if has_read { reading } else { Reading::default() };
            news.is_typing = reading.is_typing;
            context.queue_mark(room, news);
            self.last = Some((room.clone(), reading, Instant::now()));
        }
    }

    /// Queues a mark that ends the user's typing, if the last one announced it.
    pub(super) fn stop_typing(&self, context: &CommandContext) {
        if let Some((room, ..)) = self.last.as_ref().filter(|(_, reading, _)| reading.is_typing) {
            context.queue_mark(room, Reading::default());
        }
    }
}

/// Fetches the marks of the room on screen until the interface closes.
pub(super) async fn follow_marks(
    context: Arc<CommandContext>,
    mut shown_room: watch::Receiver<Option<String>>,
    attention: Attention,
    updates: mpsc::Sender<Update>,
) {
    loop {
        let room = shown_room.borrow_and_update().clone();
        // The chat works without marks, so a failure is not reported.
        if let Some(room) = room
            && let Ok(marks) = context.room_marks(&room).await
        {
            if !marks.typists().is_empty() {
                attention.renew();
            }
            let _ = updates.send(Update::Marks { room, marks }).await;
        }
        tokio::select! {
            changed = shown_room.changed() => if changed.is_err() { return },
            () = attention.pause(POLL_INTERVAL) => {}
        }
    }
}

/// Returns the lines that say who has read the room's last message, and who is typing.
pub(super) fn mark_lines(state: &State) -> Vec<String> {
    let readers = last_readers(state).unwrap_or_default();
    let lists = [("read by", readers), ("typing:", state.marks.typists())];
    let line = |(label, users): (&str, Vec<PersonName>)| {
        let named = list_names(&users[..users.len().min(NAMED_MAX)], &state.people);
        match users.len().saturating_sub(NAMED_MAX) {
            0 => format!("{label} {named}"),
            others => format!("{label} {named} and {others} more"),
        }
    };
    lists.into_iter().filter(|(_, users)| !users.is_empty()).map(line).collect()
}

fn last_readers(state: &State) -> Option<Vec<PersonName>> {
    if let Some(entry) = state.unconfirmed.last(state.room.as_ref()?) {
        return Some(state.marks.readers(state.last_withdrawal_index?, &entry.key, entry.time_us));
    }
    let (first, last) = state.timeline.span()?;
    (first..=last).rev().find_map(|index| match state.timeline.item(index)? {
        Item::Message(message) => Some(state.marks.readers(index, &message.key, message.time_us)),
        Item::Change(_) => None,
    })
}
