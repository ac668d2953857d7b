//! The interface's background tasks, which send messages and start the tasks in `following`.

use super::attention::Attention;
use super::command_results::{CommandResult, TypedCommand};
use super::following::{follow_room, follow_room_list, follow_status, follow_unconfirmed};
use super::marks::follow_marks;
use super::polls::DuePolls;
use super::slash_commands;
use crate::context::{CommandContext, Listener};
use crate::error::CommandError;
use outvote_chat::view::{DeliveryStatus, MessageId, People};
use outvote_chat::{ChatAnswer, EntryView, MAX_PAGE, ReadMark, RoomSummary};
use outvote_chat_client::PollResult;
use outvote_chat_client::internal::RoomMarks;
use outvote_chat_client::rooms::RoomNames;
use outvote_chat_client::session::Reader;
use outvote_operator::unstable::commands::ClusterStatus;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

/// The delay before the messages that earlier commands have left are tried again.
const RESUME_DELAY: Duration = Duration::from_secs(1);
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
    /// An error from reading, which is shown until the room is read again.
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
    pub(super) attention: Attention,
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
        let attention = Attention::new();
        let machines = context.folder.machine_names();
        tokio::spawn(follow_marks(
            Arc::clone(&context),
            shown_room.clone(),
            attention.clone(),
            updates.clone(),
        ));
        tokio::spawn(follow_room(reader.clone(), shown_room, attention.clone(), updates.clone()));
        tokio::spawn(follow_room_list(Arc::clone(&context), reader.clone(), read, updates.clone()));
        tokio::spawn(follow_status(reader.clone(), machines, attention.clone(), updates.clone()));
        tokio::spawn(follow_unconfirmed(Arc::clone(&context), updates.clone()));
        let maintenance_context = Arc::clone(&context);
        tokio::spawn(async move {
            let resume = async {
                // Without a quorum, this hands the messages over. Otherwise the loop does its work.
                let _ = maintenance_context.send_or_hand_over_queued().await;
                while maintenance_context.send_queued().await.is_err() {
                    tokio::time::sleep(RESUME_DELAY).await;
                }
            };
            tokio::select! {
                never = maintenance_context.maintain_keys_during(resume) => never,
                never = maintenance_context.send_marks_forever() => never,
            }
        });
        Self { context, attention, reader, room, marks, updates }
    }

    /// Follows another room.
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
