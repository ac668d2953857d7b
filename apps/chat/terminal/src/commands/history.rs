//! `outvote chat history`: prints a room's messages, one page at a time.

use crate::context::CommandContext;
use crate::display::{DisplayedMessage, ShownItem, Transcript, items_of};
use crate::error::CommandError;
use clap::Args;
use outvote::protocol::Sequence;
use outvote_chat::terminal::escape_lines;
use outvote_chat::view::Item;
use outvote_chat::{ChatAnswer, ChatQuestion};
use outvote_chat_client::rooms::{Intent, Pages};
use outvote_chat_client::session::unexpected_response;
use outvote_operator::unstable::console::{self, Output};
use std::io::{ErrorKind, Write as _, stdout};

/// Shows the messages of a room, oldest first.
///
/// At a terminal, each message is shown with the number that other commands use to refer to it.
/// While too few replicas are running, the messages that wait for them follow, marked as not
/// confirmed.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat history lobby --limit 20 --output json")]
pub(crate) struct History {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
    /// The maximum number of messages to show. The most recent ones are selected.
    #[arg(long, default_value_t = 100)]
    limit: u64,
    /// Shows only the messages before the one with this number. To read a room page by page, pass
    /// the lowest `index` so far.
    #[arg(long, value_name = "MESSAGE")]
    before_message: Option<u64>,
    /// Shows only messages that were committed before the block with this number. A block can hold
    /// more than a page of messages, so use --before-message for paging.
    #[arg(long, value_name = "SEQUENCE", conflicts_with = "before_message")]
    before: Option<u64>,
}

impl History {
    pub(super) fn intent(&self) -> Intent {
        let is_latest = self.before.is_none() && self.before_message.is_none();
        if is_latest { Intent::ReadRoom(self.room.clone()) } else { Intent::Read }
    }

    pub(crate) async fn run(self, context: &CommandContext, output: Output) -> Result<(), CommandError> {
        let reader = context.reader().await?;
        let room = context.resolve_room(&self.room).await?;
        let before = match self.before {
            None => self.before_message,
            Some(sequence) => {
                let query = ChatQuestion::IndexAt { room: room.clone(), sequence: Sequence(sequence) };
                let (ChatAnswer::Head { next_index, .. }, _) = reader.query(&query).await? else {
                    return Err(unexpected_response().into());
                };
                Some(next_index)
            }
        };
        let mut pages = Pages::latest(&reader, &room, before, self.limit).await?;
        let mut transcript = Transcript::with_people(context.people_for_messages(&reader).await);
        pages.authors.iter().for_each(|(key, name)| transcript.record_name(*key, name));
        let (mut pending, between, ending) = match output {
            Output::Text => (String::new(), "\n", "\n"),
            Output::Json => ("{\"messages\":[".into(), ",", "]}\n"),
        };
        let mut separator = "";
        let mut is_last = false;
        while !is_last {
            let page = pages.next().await?;
            is_last = page.is_none();
            let items = match page {
                Some(page) => page.items,
                None if before.is_none() => unconfirmed_items(context, &room).await,
                None => break,
            };
            if is_last && !items.is_empty() && output == Output::Json {
                // Scripts rely on each of the `messages` being final and having a number.
                pending.push_str("],\"unconfirmed\":[");
                separator = "";
            }
            let names = context.room_names();
            items.iter().for_each(|item| transcript.record_author(item));
            for item in items {
                let item = ShownItem::load(&reader, &room, item).await;
                let text = match output {
                    Output::Text => escape_lines(&transcript.format_item(&item), 0),
                    Output::Json => match DisplayedMessage::with_details(&room, item, transcript.people()) {
                        Some(message) => console::json(&message.to_json(&names)?)?,
                        None => continue,
                    },
                };
                pending.extend([std::mem::replace(&mut separator, between), &text]);
            }
            // Only whole lines are printed, so that a warning on stderr cannot split one.
            let complete = if output == Output::Text {
                pending.rfind('\n').map_or(0, |at| at + 1)
            } else {
                pending.len()
            };
            if !print(pending.drain(..complete).as_str())? {
                return Ok(());
            }
        }
        print(&(pending + ending)).map(drop)
    }
}

/// Returns the messages that wait for the quorum. A failure does not spoil the confirmed history.
pub(super) async fn unconfirmed_items(context: &CommandContext, room: &str) -> Vec<Item> {
    match context.unconfirmed_entries(Some(room)).await {
        Ok(mut rooms) => items_of(rooms.remove(room).unwrap_or_default()),
        Err(error) => {
            console::note(&format!("messages that are not confirmed yet could not be loaded: {error}"));
            Vec::new()
        }
    }
}

/// Writes to standard output. Returns false if the reader has gone, as `head` does.
fn print(text: &str) -> Result<bool, CommandError> {
    let mut stdout = stdout().lock();
    match stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(false),
        Err(error) => {
            Err(CommandError::failed(format!("cannot write the result to standard output: {error}")))
        }
    }
}
