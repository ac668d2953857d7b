//! `outvote chat read` and `readers`: marks a room as read, and shows who has read a message.

use super::messages::MessageArgs;
use crate::context::CommandContext;
use crate::display::list_names;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote_chat::terminal::escape_name;
use outvote_chat_client::internal::Reading;
use serde_json::json;

/// Marks a room as read, for its members and for your other devices.
///
/// `outvote chat tui` does this for the room on its screen, but `history` and `tail` do not. To
/// tell only your own devices, run `outvote chat profile --read-marks off`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat read lobby")]
pub(crate) struct Read {
    /// The room, or @NAME for your direct messages with that person.
    pub(super) room: String,
}

/// Shows who has read a message, and who is typing in its room.
///
/// Only members of the room who have read marks switched on appear, and only such members see them.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat readers lobby 12")]
pub(crate) struct Readers {
    #[command(flatten)]
    target: MessageArgs,
}

impl Read {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        context.device_key()?;
        let room = context.resolve_room(&self.room).await?;
        let summary = context.reader().await?.summary(&room).await?;
        let mut reading = Reading::default();
        reading.next = summary.next_index;
        context.queue_mark(&summary.room, reading);
        context.send_marks(true).await?;
        let text = format!("{} is marked as read", escape_name(&self.room));
        Ok(CommandOutput::new(json!({"room": summary.room, "next_index": summary.next_index}), text))
    }
}

impl Readers {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room, message: index } = self.target;
        let room = context.resolve_room(&room).await?;
        let reader = context.reader().await?;
        let message = reader.message(&room, index).await?;
        let marks = context.room_marks(&room).await?;
        let readers = marks.readers(index, &message.key, message.time_us);
        let typists = marks.typists();
        let mut people = context.people_for_text(&reader).await;
        readers.iter().chain(&typists).for_each(|user| people.note(user.key, &user.name));
        let mut text = if !marks.is_visible {
            "you see read marks only in rooms that you have joined, and only while yours are switched on \
             (`outvote chat profile --read-marks on`)"
                .into()
        } else if readers.is_empty() {
            format!("nobody else has marked message {index} as read")
        } else {
            format!("read by {}", list_names(&readers, &people))
        };
        if !typists.is_empty() {
            text.push_str(&format!("\ntyping: {}", list_names(&typists, &people)));
        }
        let value = json!({"readers": readers, "typing": typists, "visible": marks.is_visible});
        Ok(CommandOutput::new(value, text))
    }
}
