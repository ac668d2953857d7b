//! `outvote chat notify`: selects the messages that trigger a notification in `chat tui`.

use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::{Args, ValueEnum};
use outvote_chat::terminal::escape_name;
use outvote_chat_client::session::NotifyLevel;
use serde_json::json;

/// Shows or sets which messages in a room trigger a notification, in `chat tui` and on your
/// other devices.
///
/// By default, you are notified of every direct message and of every message in your rooms of up to
/// 20 people. In other rooms, you are notified only when you are mentioned. Your terminal must
/// support notifications; otherwise use `chat tui --bell`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat notify lobby always")]
pub(crate) struct Notify {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
    /// The new setting. Omit it to show the current setting.
    level: Option<Level>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Level {
    /// Notify me of every message.
    Always,
    /// Notify me only of messages that mention me.
    Mentions,
    /// Never notify me.
    Never,
}

impl Notify {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        // Fail early if no identity exists, because the setting is stored per user.
        context.device_key()?;
        if self.level.is_none() {
            context.sync_from_other_devices().await?;
        }
        let room = context.resolve_room(&self.room).await?;
        let mut levels = context.notify_levels()?;
        if let Some(level) = self.level {
            let level = match level {
                Level::Always => NotifyLevel::Always,
                Level::Mentions => NotifyLevel::Mentions,
                Level::Never => NotifyLevel::Never,
            };
            levels.insert(room.clone(), level);
            context.save_notify_levels(&levels)?;
        }
        let level = match levels.get(&room) {
            Some(level) => *level,
            None => {
                let known = context
                    .reader()
                    .await?
                    .all_rooms(&[])
                    .await?
                    .into_iter()
                    .find(|known| known.room == room);
                // A direct message room does not exist before its first message.
                let unknown = if room.starts_with('@') { NotifyLevel::Always } else { NotifyLevel::Mentions };
                known.as_ref().map_or(unknown, NotifyLevel::default_for)
            }
        };
        let description = match level {
            NotifyLevel::Always => "every message",
            NotifyLevel::Mentions => "messages that mention you",
            _ => "no messages",
        };
        let text = format!("you will be notified of {description} in {}", escape_name(&self.room));
        Ok(CommandOutput::new(json!({"room": room, "level": level}), text))
    }
}
