//! `outvote chat tail`: prints a room's messages as they arrive.

use crate::context::CommandContext;
use crate::display::{DisplayedMessage, ShownItem, Transcript, changed_items, items_of, latest_items};
use crate::error::CommandError;
use clap::Args;
use outvote_chat::EntryView;
use outvote_chat::view::MessageId;
use outvote_chat_client::rooms::NewEntries;
use outvote_chat_client::session::Reader;
use outvote_operator::unstable::commands::StopSignal;
use outvote_operator::unstable::console::{self, Output};
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::time::Duration;

/// How often display names are fetched while they cannot be watched.
const POLL_INTERVAL: Duration = Duration::from_secs(30);
/// How many earlier entries are remembered. Reactions to older entries are not shown.
const ENTRIES_MAX: usize = 10_000;

/// Shows new messages in a room as they arrive, until you press Ctrl-C.
///
/// With --output json, each message is printed as one JSON object per line. Otherwise, a message
/// that waits for more replicas is printed at once, and again with its number when it is confirmed.
/// A poll is printed again with its result whenever votes arrive. If this directory follows the
/// chat to a successor, the command ends with an error, so that it can be started again.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat tail lobby")]
pub(crate) struct Tail {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
    /// How many earlier messages to show first.
    #[arg(long, default_value_t = 10)]
    limit: u64,
}

impl Tail {
    pub(crate) async fn run(self, context: &CommandContext, output: Output) -> Result<(), CommandError> {
        tokio::select! {
            done = context.unless_moved(Box::pin(self.follow(context, output))) => done,
            never = context.maintain_keys_forever() => match never {},
        }
    }

    async fn follow(self, context: &CommandContext, output: Output) -> Result<(), CommandError> {
        let reader = context.reader().await?;
        let room = context.resolve_room(&self.room).await?;
        let (mut timeline, next, _) = reader.latest_messages(&room, None, self.limit.max(1)).await?;
        let mut transcript = Transcript::with_people(context.people_for_messages(&reader).await);
        let called = context.room_names().of(&room);
        for item in latest_items(&timeline, self.limit) {
            if !show(output, &called, ShownItem::load(&reader, &room, item).await, &mut transcript)? {
                return Ok(());
            }
        }
        // Use one signal listener for the whole loop, so that a Ctrl-C during printing is not
        // missed.
        let mut stop = StopSignal::listen()?;
        let mut is_offline = false;
        let mut new_entries = NewEntries::new(&reader, &room, next);
        let mut arriving = Box::pin(next_entries(&mut new_entries));
        let mut waiting = Box::pin(context.next_unconfirmed(Some(&room), false));
        let mut shown_waiting = BTreeSet::new();
        let mut profiles = reader.changes(vec![Reader::profile_changes()], POLL_INTERVAL);
        loop {
            let items = tokio::select! {
                biased;
                () = stop.recv() => return Ok(()),
                () = profiles.changed(), if context.shows_authors_display_names() => {
                    if reader.client().reaches_quorum() {
                        reader.note_profiles(transcript.people()).await;
                    }
                    continue;
                }
                (new_entries, found) = &mut arriving => {
                    arriving = Box::pin(next_entries(new_entries));
                    let was_offline = std::mem::replace(&mut is_offline, found.is_err());
                    match found {
                        Ok(entries) => changed_items(&mut timeline, entries),
                        // The user was removed from the room, or the room does not exist, so
                        // retrying would not help.
                        Err(failure) if failure.is_rejection() => return Err(failure),
                        Err(_) if was_offline => continue,
                        Err(failure) => {
                            console::note(&format!("{failure}; trying again"));
                            continue;
                        }
                    }
                }
                mut rooms = &mut waiting, if output == Output::Text => {
                    waiting = Box::pin(context.next_unconfirmed(Some(&room), false));
                    let mut entries = rooms.remove(&room).unwrap_or_default();
                    entries.retain(|entry| shown_waiting.insert(MessageId::of(&entry.key, &entry.content)));
                    items_of(entries)
                }
            };
            for item in items {
                if !show(output, &called, ShownItem::load(&reader, &room, item).await, &mut transcript)? {
                    return Ok(());
                }
            }
            timeline.keep_latest(ENTRIES_MAX);
        }
    }
}

/// Waits for the next entries, and hands `source` back for the next call.
async fn next_entries(source: &mut NewEntries) -> (&mut NewEntries, Result<Vec<EntryView>, CommandError>) {
    let found = source.next().await.map_err(CommandError::from);
    (source, found)
}

/// Prints one timeline item. JSON output includes only messages. Returns false if standard output
/// was closed.
fn show(
    output: Output,
    room: &str,
    item: ShownItem,
    transcript: &mut Transcript,
) -> Result<bool, CommandError> {
    let text = match output {
        Output::Text => transcript.format_item(&item),
        Output::Json => match DisplayedMessage::with_details(room, item, transcript.people()) {
            Some(message) => console::json(&message)?,
            None => return Ok(true),
        },
    };
    match console::try_line(&text) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(false),
        Err(error) => Err(CommandError::failed(error)),
    }
}
