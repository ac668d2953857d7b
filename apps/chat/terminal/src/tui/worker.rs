//! The interface's background tasks, which poll the current room, the room list and the replicas'
//! status, and send messages.

use super::command_results::{CommandResult, TypedCommand};
use super::marks::follow_marks;
use super::polls::DuePolls;
use super::slash_commands;
use crate::context::{CommandContext, Listener};
use crate::error::CommandError;
use outvote_chat::view::{DeliveryStatus, MessageId, People};
use outvote_chat::{ChatAnswer, EntryView, MAX_PAGE, ReadMark, RoomSummary};
use outvote_chat_client::PollResult;
use outvote_chat_client::e2ee::Device;
use outvote_chat_client::internal::RoomMarks;
use outvote_chat_client::rooms::RoomNames;
use outvote_chat_client::session::Reader;
use outvote_operator::unstable::commands::ClusterStatus;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

/// How often the current room is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// How often the replicas' status and the room list are polled.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);
/// A message that is not confirmed within this time is shown as pending.
const PROMPT: Duration = Duration::from_secs(2);

/// An update from a background task to the interface.
pub(super) enum Update {
    /// The list of rooms.
    Rooms {
        /// The rooms that the user may enter.
        rooms: Vec<RoomSummary>,
        /// The titles of the encrypted rooms.
        names: RoomNames,
        /// The ids of the encrypted rooms.
        encrypted: Vec<String>,
    },
    /// Entries of a room, either new ones or older ones loaded for scrolling.
    Entries {
        /// The room that the entries belong to.
        room: String,
        /// The decrypted entries.
        entries: Vec<EntryView>,
    },
    /// The current result of a poll.
    Poll {
        /// The poll's room.
        room: String,
        /// The index of the poll's message.
        index: u64,
        /// The result, or `None` if the message is an ordinary text.
        result: Option<PollResult>,
    },
    /// The read marks of a room's other members.
    Marks {
        /// The room that the marks belong to.
        room: String,
        /// The verified marks.
        marks: RoomMarks,
    },
    /// The users who have a profile, with their display names.
    Profiles(People),
    /// The messages that wait for the quorum, by room.
    Unconfirmed(BTreeMap<String, Vec<EntryView>>),
    /// The cluster's status report, as used by `outvote status`.
    Status(ClusterStatus),
    /// The delivery status of one of the user's messages has changed.
    Delivery {
        /// The message's ID in the outbox.
        id: u64,
        /// The new delivery status.
        sending: DeliveryStatus,
    },
    /// An error from polling, which is shown until polling succeeds again.
    PollError(String),
    /// A note for the user.
    Note {
        /// The text to display.
        text: String,
        /// True if the note reports a failure.
        is_error: bool,
    },
    /// A slash command has ended.
    Command {
        /// The command as it was entered.
        command: TypedCommand,
        /// Its output, or the reason for its failure.
        text: String,
        /// The way in which it has ended.
        result: CommandResult,
    },
}

impl Update {
    /// Creates an update that reports a failure.
    fn refused(error: impl ToString) -> Self {
        Self::Note { text: error.to_string(), is_error: true }
    }

    /// Creates an update with an informational note.
    pub(super) fn note(text: impl Into<String>) -> Self {
        Self::Note { text: text.into(), is_error: false }
    }
}

/// Returns a listener for the outcomes of messages that earlier commands left pending. It reports
/// only rejections, because committed messages appear in their rooms.
pub(super) fn listener(updates: &mpsc::Sender<Update>) -> Listener {
    let updates = updates.clone();
    Arc::new(move |is_rejected, text| {
        if is_rejected {
            // Drop the update if the queue is full: the screen already has a backlog to display.
            let _ = updates.try_send(Update::refused(text));
        }
    })
}

/// Talks to the cluster on background tasks, so that the interface never blocks.
pub(super) struct Worker {
    pub(super) context: Arc<CommandContext>,
    reader: Reader,
    room: watch::Sender<Option<String>>,
    marks: watch::Sender<Vec<ReadMark>>,
    updates: mpsc::Sender<Update>,
}

impl Worker {
    pub(super) fn start(
        context: Arc<CommandContext>,
        reader: Reader,
        first: Option<String>,
        updates: mpsc::Sender<Update>,
    ) -> Self {
        let (room, shown_room) = watch::channel(first);
        let (marks, read) = watch::channel(Vec::new());
        tokio::spawn(follow_marks(Arc::clone(&context), shown_room.clone(), updates.clone()));
        tokio::spawn(follow(reader.clone(), shown_room, updates.clone()));
        tokio::spawn(gather(reader.clone(), context.folder.machine_names(), read, updates.clone()));
        tokio::spawn(follow_unconfirmed(Arc::clone(&context), updates.clone()));
        let maintenance_context = Arc::clone(&context);
        tokio::spawn(async move {
            let resume = async {
                // Without a quorum, this hands the messages over. Otherwise the loop does its work.
                let _ = maintenance_context.send_or_hand_over_queued().await;
                while maintenance_context.send_queued().await.is_err() {
                    tokio::time::sleep(STATUS_INTERVAL).await;
                }
            };
            tokio::select! {
                never = maintenance_context.maintain_keys_during(resume) => never,
                never = maintenance_context.send_marks_forever() => never,
            }
        });
        Self { context, reader, room, marks, updates }
    }

    /// Switches polling to another room.
    pub(super) fn show_room(&self, room: String) {
        self.room.send_replace(Some(room));
    }

    /// Sets the read positions from which the next room list counts unread messages.
    pub(super) fn mark_read(&self, marks: Vec<ReadMark>) {
        self.marks.send_if_modified(|known| (*known != marks).then(|| *known = marks).is_some());
    }

    /// Fetches the page of entries before the index `before`.
    pub(super) fn load_earlier(&self, room: String, before: u64) {
        let reader = self.reader.clone();
        let updates = self.updates.clone();
        tokio::spawn(async move {
            let mut polls = DuePolls::default();
            let update = match reader.entries(&room, (Some(before), None), MAX_PAGE).await {
                Ok((entries, ..)) => {
                    polls.note(&entries);
                    Update::Entries { room: room.clone(), entries }
                }
                Err(failure) => Update::refused(failure),
            };
            // Sending fails only if the interface has already closed.
            let _ = updates.send(update).await;
            polls.fetch(&reader, &room, &updates).await;
        });
    }

    /// Runs a slash command. `title` is that of the room on screen.
    pub(super) fn run_slash_command(&self, command: TypedCommand, title: Option<String>) {
        let context = Arc::clone(&self.context);
        let updates = self.updates.clone();
        tokio::spawn(async move {
            // Replace a direct message room's internal name with its title in the output.
            let in_titles = |text: String| match (&command.room, &title) {
                (Some(room), Some(title)) if room.starts_with('@') => text.replace(room, title),
                _ => text,
            };
            let room = command.room.as_ref().map(|room| context.room_names().unambiguous_id(room));
            let (text, result) = match slash_commands::read(&command.line, room.as_deref()) {
                Ok(parsed) => match parsed.run(&context).await {
                    Ok(output) => {
                        let field = |name: &str| output.value[name].as_str().map(String::from);
                        let room = field("room_id").or_else(|| field("room"));
                        let result = CommandResult::Done { room, link: field("link") };
                        (in_titles(output.text), result)
                    }
                    Err(failure) if failure.is_pending() => {
                        (in_titles(failure.to_string()), CommandResult::Pending)
                    }
                    Err(failure) => (in_titles(failure.to_string()), CommandResult::Failed),
                },
                Err(usage) => (usage, CommandResult::Usage),
            };
            let _ = updates.send(Update::Command { command, text, result }).await;
        });
    }

    /// Sends a message. Its delivery status arrives as an `Update::Delivery`.
    pub(super) fn send(&self, id: u64, room: String, text: String, quoted: Option<MessageId>) {
        let context = Arc::clone(&self.context);
        let updates = self.updates.clone();
        tokio::spawn(async move {
            let composed = match quoted {
                Some(quoted) => context.compose_quote(room, text, quoted).await,
                None => Ok(context.compose_text(room, text).await),
            };
            let mut submitted = pin!(async { context.send_without_deadline(&composed?).await });
            let finished = match timeout(PROMPT, &mut submitted).await {
                Ok(finished) => finished,
                Err(_) => {
                    let _ = updates.send(Update::Delivery { id, sending: DeliveryStatus::Waiting }).await;
                    submitted.await
                }
            };
            let sending = match finished.map(|sent| sent.answer).map_err(CommandError::from) {
                Ok(ChatAnswer::Posted { index, .. }) => DeliveryStatus::Agreed { index },
                // A newer chat may respond differently. With index 0, the message counts as
                // displayed at the room's next update.
                Ok(_) => DeliveryStatus::Agreed { index: 0 },
                Err(failure) => {
                    let reason = failure.rejection_reason().map_or_else(|| failure.to_string(), String::from);
                    DeliveryStatus::Refused { reason: context.room_names().replace_in_text(&reason) }
                }
            };
            let _ = updates.send(Update::Delivery { id, sending }).await;
        });
    }
}

async fn follow(
    reader: Reader,
    mut shown_room: watch::Receiver<Option<String>>,
    updates: mpsc::Sender<Update>,
) {
    // `next` is the index after the last entry that was fetched.
    let mut next = None;
    let mut keys = 0;
    let mut polls = DuePolls::default();
    loop {
        let room = shown_room.borrow().clone();
        if let Some(room) = room {
            // When more room keys arrive, reload the entries that could not be decrypted before.
            let key_count_now = reader.keyring().map_or(0, |keyring| keyring.key_count(&room));
            if std::mem::replace(&mut keys, key_count_now) < key_count_now {
                next = None;
            }
            let after = next.map(|next: u64| next.wrapping_sub(1));
            let update = match reader.entries(&room, (None, after), MAX_PAGE).await {
                Ok((entries, next_index, _)) => {
                    next = entries.last().map(|entry| entry.index + 1).or(next).or(Some(next_index));
                    polls.note(&entries);
                    Update::Entries { room: room.clone(), entries }
                }
                Err(failure) => Update::PollError(reader.room_names().replace_in_text(&failure.to_string())),
            };
            if updates.send(update).await.is_err() {
                return;
            }
            polls.fetch(&reader, &room, &updates).await;
        }
        tokio::select! {
            biased;
            changed = shown_room.changed() => {
                if changed.is_err() {
                    return;
                }
                // Reload from scratch on every room switch, even for a room that the user only just
                // left.
                next = None;
                polls = DuePolls::default();
            }
            () = tokio::time::sleep(POLL_INTERVAL) => {}
        }
    }
}

async fn follow_unconfirmed(context: Arc<CommandContext>, updates: mpsc::Sender<Update>) {
    while updates.send(Update::Unconfirmed(context.next_unconfirmed(None).await)).await.is_ok() {}
}

async fn gather(
    reader: Reader,
    machines: Vec<String>,
    read: watch::Receiver<Vec<ReadMark>>,
    updates: mpsc::Sender<Update>,
) {
    loop {
        let started = Instant::now();
        let status = ClusterStatus::fetch(reader.client(), &machines).await;
        let marks = read.borrow().clone();
        let listing = async {
            if let Some(device) = Device::of(&reader) {
                device.sync_rooms().await?;
            }
            let rooms = reader.all_rooms(&marks).await?;
            let is_encrypted =
                |room: &String| reader.keyring().is_some_and(|keyring| keyring.is_encrypted(room));
            let encrypted = rooms.iter().map(|room| room.room.clone()).filter(is_encrypted).collect();
            Ok(Update::Rooms { rooms, names: reader.room_names(), encrypted })
        };
        let new_events = [listing.await, status.map(Update::Status).map_err(CommandError::from)];
        let has_responded = new_events[0].is_ok();
        for update in new_events {
            let update = update.unwrap_or_else(|failure| Update::PollError(failure.to_string()));
            if updates.send(update).await.is_err() {
                return;
            }
        }
        if has_responded {
            let _ = updates.send(Update::Profiles(reader.people_with_profiles().await)).await;
        }
        tokio::time::sleep(STATUS_INTERVAL.saturating_sub(started.elapsed())).await;
    }
}
