//! `outvote chat notify`: selects the messages that trigger a notification in `chat tui`.

use crate::speaker::Speaker;
use crate::told::Told;
use crate::{rooms, sealing};
use clap::{Args, ValueEnum};
use outvote_chat::RoomSummary;
use outvote_chat::terminal::escape_name;
use outvote_command::failure::Failure;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;

/// In rooms with at most this many members, every message triggers a notification by default.
const SMALL_ROOM: u64 = 20;

/// Shows or sets which messages in a room trigger a notification in `chat tui`.
///
/// By default, you are notified of every direct message and of every message in your rooms of up to
/// 20 people. In other rooms, you are notified only when you are mentioned. Your terminal must
/// support notifications; otherwise use `chat tui --bell`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat notify lobby always")]
pub(super) struct Notify {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
    /// The new setting. Omit it to show the current setting.
    level: Option<Level>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Level {
    /// Notify me of every message.
    Always,
    /// Notify me only of messages that mention me.
    Mentions,
    /// Never notify me.
    Never,
}

/// The notification level that the user chose for each room.
pub(super) type Levels = BTreeMap<String, Level>;

impl Level {
    /// Returns the default level for a room in which the user has chosen none.
    pub(super) fn usual(room: &RoomSummary) -> Self {
        let is_small = room.role.is_some() && room.members <= SMALL_ROOM;
        if room.direct.is_some() || is_small { Self::Always } else { Self::Mentions }
    }
}

impl Notify {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        // Fail early if no identity exists, because the setting is stored per user.
        speaker.sender()?;
        if self.level.is_none() {
            sealing::learn_news(speaker).await?;
        }
        let (room, mut levels) = (speaker.room(&self.room).await?, speaker.levels()?);
        if let Some(level) = self.level {
            levels.insert(room.clone(), level);
            speaker.keep_levels(&levels)?;
        }
        let level = match levels.get(&room) {
            Some(level) => *level,
            None => {
                let known = rooms::all(&speaker.reader().await?, &[])
                    .await?
                    .into_iter()
                    .find(|known| known.room == room);
                // A direct message room does not exist before its first message.
                let unknown = if room.starts_with('@') { Level::Always } else { Level::Mentions };
                known.as_ref().map_or(unknown, Level::usual)
            }
        };
        let what = match level {
            Level::Always => "each message",
            Level::Mentions => "messages that name you",
            Level::Never => "no message",
        };
        let words = format!("you are told of {what} in {}", escape_name(&self.room));
        Ok(Told::new(json!({"room": room, "level": level}), words))
    }
}
