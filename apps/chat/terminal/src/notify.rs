//! `outvote chat notify`: of which messages `chat tui` tells while nobody looks at it.

use crate::speaker::Speaker;
use crate::told::Told;
use clap::{Args, ValueEnum};
use outvote_chat::terminal::escape_name;
use outvote_command::failure::Failure;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;

/// Says of which messages in a room `chat tui` tells while you look elsewhere.
///
/// Unless told otherwise these are the ones that name you, and all in direct rooms. The terminal
/// must be able to show notifications, or ring (`chat tui --bell`).
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat notify lobby always")]
pub(super) struct Notify {
    /// Which room, or @NAME for your direct room with somebody.
    room: String,
    /// Of which messages; without it the command says how it is.
    level: Option<Level>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Level {
    /// Of each.
    Always,
    /// Of those that name you.
    Mentions,
    /// Of none.
    Never,
}

/// What was wished for each room.
pub(super) type Levels = BTreeMap<String, Level>;

impl Level {
    /// What holds for a room.
    pub(super) fn of(levels: &Levels, room: &str, is_direct: bool) -> Self {
        let usual = if is_direct { Self::Always } else { Self::Mentions };
        levels.get(room).copied().unwrap_or(usual)
    }
}

impl Notify {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        // Without a name there is nobody to be told.
        speaker.sender()?;
        let (room, mut levels) = (speaker.room(&self.room).await?, speaker.levels()?);
        if let Some(level) = self.level {
            levels.insert(room.clone(), level);
            speaker.keep_levels(&levels)?;
        }
        let level = Level::of(&levels, &room, room.starts_with('@'));
        let what = match level {
            Level::Always => "each message",
            Level::Mentions => "messages that name you",
            Level::Never => "no message",
        };
        let words = format!("you are told of {what} in {}", escape_name(&self.room));
        Ok(Told::new(json!({"room": room, "level": level}), words))
    }
}
