//! `outvote chat history`: what was said in a room.

use crate::answers::misfit;
use crate::shown;
use crate::speaker::Speaker;
use crate::transcript::Transcript;
use clap::Args;
use outvote_chat::view::Timeline;
use outvote_chat::{ChatAnswer, ChatQuestion};
use outvote_command::failure::Failure;
use outvote_command::output::Output;
use outvote_types::Sequence;
use serde_json::json;

/// Shows what was said in a room, oldest first.
///
/// At a terminal each message has its number, by which other commands know it.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat history lobby --limit 20 --output json")]
pub(super) struct History {
    /// Which room, or @NAME for your direct room with somebody.
    room: String,
    /// At most so many messages, the latest ones.
    #[arg(long, default_value_t = 100)]
    limit: u64,
    /// Only messages of blocks before this one.
    #[arg(long, value_name = "SEQUENCE")]
    before: Option<u64>,
}

impl History {
    pub(super) async fn run(self, speaker: &Speaker, output: Output) -> Result<(), Failure> {
        let reader = speaker.reader().await?;
        let room = speaker.room(&self.room).await?;
        let before = match self.before {
            None => None,
            Some(sequence) => {
                let question = ChatQuestion::IndexAt { room: room.clone(), sequence: Sequence(sequence) };
                let (ChatAnswer::Head { next_index, .. }, _) = reader.ask(&question).await? else {
                    return Err(misfit());
                };
                Some(next_index)
            }
        };
        let timeline = match self.limit {
            0 => Timeline::default(),
            limit => shown::latest(&reader, &room, before, limit).await?.0,
        };
        let messages = shown::messages(&timeline, &room, self.limit);
        let mut value = json!({"messages": messages});
        speaker.names().in_json(&mut value);
        output.print(&value, |_| Transcript::default().tell_all(&shown::lines(&timeline, self.limit)))
    }
}
